// One connection of the load generator. It sends one request at a time and waits for the response. When the connection
// breaks, it connects again. Owner: `hayward load`. The connection must outlive its port, because the kernel uses the
// buffers of the connection. Only one thread may use it.
#pragma once

#include <sys/uio.h>

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "engine/host/ring/ring.h"
#include "net/sasl/client_login.h"
#include "net/system/background.h"
#include "net/tls/stream.h"
#include "schemas/runtime/bytes.h"
#include "tools/commands/load/options.h"
#include "tools/commands/load/skimmer.h"

namespace hayward::tools {

// A few large receive buffers, which the observers of one thread use in turn. Large reads need few system calls, and
// few buffers stay in the processor's cache. They also limit the bytes that one iteration of the loop receives, so that
// heartbeats do not wait behind the downloads of thousands of observers.
// Must outlive its port. Only one thread may use it.
class BulkBuffers {
 public:
  class Borrower {
   public:
    virtual void on_buffer(MutableBytes buffer) = 0;

   protected:
    ~Borrower() = default;
  };

  // Calls on_buffer() now, or when it is the borrower's turn.
  void borrow(Borrower& borrower) {
    if (free_.empty() && all_.size() < most_buffers) free_.emplace_back(all_.emplace_back(buffer_bytes));
    if (free_.empty()) return waiting_.push_back(&borrower);
    const MutableBytes buffer = free_.back();
    free_.pop_back();
    borrower.on_buffer(buffer);
  }
  void give_back(MutableBytes buffer) {
    if (waiting_.empty()) return free_.push_back(buffer);
    Borrower* const next = waiting_.front();
    waiting_.pop_front();
    next->on_buffer(buffer);
  }
  void stop_waiting(Borrower& borrower) { std::erase(waiting_, &borrower); }

 private:
  static constexpr std::size_t most_buffers = 16;
  static constexpr std::size_t buffer_bytes = 256 << 10;

  std::deque<Buffer> all_;
  std::vector<MutableBytes> free_;
  std::deque<Borrower*> waiting_;
};

class LoadConnection;

// Receives the events of a connection. Called from the loop of the port.
class ConnectionUser {
 public:
  virtual void on_ready(LoadConnection& connection) = 0;                    // connected, and no request is in progress
  virtual void on_response(LoadConnection& connection, Bytes payload) = 0;  // `payload` is valid until the call returns
  // The connection is broken. `error` is an errno, or 0 if the peer has closed the connection. The LoadConnection
  // connects again by itself.
  virtual void on_lost(LoadConnection& connection, int error) = 0;

 protected:
  ~ConnectionUser() = default;
};

class LoadConnection final : private BulkBuffers::Borrower {
 public:
  // Logins may block, so they use the threads of `background`. Without `bulk`, it receives into the port's buffers.
  LoadConnection(ring::Port& port, net::Background& background, std::size_t slot, const LoadTarget& target,
                 BulkBuffers* bulk = nullptr);
  LoadConnection(const LoadConnection&) = delete;
  LoadConnection& operator=(const LoadConnection&) = delete;

  std::size_t slot() const { return slot_; }
  // Sets the object that gets the events of this connection from now on. nullptr: no object gets them.
  void use(ConnectionUser* user) { user_ = user; }
  // Call this before open().
  void set_receive_buffer(int bytes) { receive_buffer_bytes_ = bytes; }
  // Connects. Does nothing if it is connected or connecting.
  void open();
  // Closes the connection until open() is called again. Its ConnectionUser gets no more events.
  void close();
  bool closed() const { return state_ == State::closed; }
  bool is_open() const { return state_ == State::open; }
  bool ready() const { return is_open() && !busy_; }
  // The address from which the controller sees this connection come, unless there is NAT. Returns 0 or -errno.
  int local_address(sockaddr_storage& out) const { return port_.local_address(fd_, out); }
  // Sends a copy of `frame` with `correlation_id` in its header. The frame must begin with its size. Call this only
  // when ready() is true. With a `skimmer`, the response passes through it.
  void send(Bytes frame, std::int32_t correlation_id, Skimmer* skimmer = nullptr);
  // Like send(), but drops the response. The ConnectionUser gets on_ready() instead.
  void send_aside(Bytes frame);
  std::int64_t last_request_ns() const { return last_request_ns_; }

 private:
  enum class State : std::uint8_t { closed, connecting, handshake, login, open, closing };
  bool in_use() const { return state_ == State::handshake || state_ == State::login || state_ == State::open; }
  void on_connect(std::int32_t result);
  void on_send(std::int32_t result);
  void on_recv(const ring::Completion& completion);
  void on_close();
  void on_retry();
  void dial();
  void arm_recv();
  void on_buffer(MutableBytes buffer) override;
  void on_bulk_recv(std::int32_t result);
  void log_in();
  void login_ended(const std::string& error);
  void send_frame(Buffer frame);
  void send_rest();
  void begin_handshake();
  void send_encrypted();
  void receive_encrypted(Bytes bytes);
  void receive(Bytes bytes);
  void deliver(Bytes payload);
  void fail(int error);
  void close_when_idle();

  ring::Port& port_;
  net::Background& background_;
  std::size_t slot_;
  const LoadTarget target_;
  ConnectionUser* user_ = nullptr;
  int receive_buffer_bytes_ = 0;  // 0: the system chooses
  State state_ = State::closed;
  bool busy_ = false;
  bool aside_ = false;  // the request in progress is from send_aside()
  std::int64_t last_request_ns_ = 0;
  std::uint64_t responses_ = 0;
  Skimmer* skimmer_ = nullptr;  // for the response in progress
  bool shut_ = false;           // shutdown() was called for the present descriptor
  bool stay_closed_ = true;     // do not reconnect when this connection has ended
  ring::Fd fd_ = -1;
  std::unique_ptr<net::tls::TlsStream> tls_;       // null: the connection is not encrypted
  std::unique_ptr<net::sasl::ClientLogin> login_;  // null: the connection has no login
  int refused_logins_ = 0;                         // in a row
  std::int64_t next_login_ns_ = 0;
  Buffer out_;
  std::size_t sent_ = 0;
  iovec rest_{};
  Buffer in_;  // the beginning of an incomplete response
  BulkBuffers* bulk_;
  Buffer first_bytes_;     // with bulk_: the connection waits for bytes with this small buffer
  MutableBytes borrowed_;  // from bulk_, for the receive in progress
  ring::Operation connect_, send_, recv_, shutdown_, close_, retry_;
};

}  // namespace hayward::tools
