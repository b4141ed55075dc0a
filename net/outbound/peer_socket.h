// PeerSocket: an outgoing TCP connection, encrypted or not. It moves bytes; its owner decides when to connect, and what
// to send.
// Owner: a PeerLink, a probe of a broker, or a connection of `hayward load`. Runs on the thread of its port.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "engine/host/metrics/metrics.h"
#include "engine/host/ring/ring.h"
#include "net/system/resolver.h"
#include "net/tls/stream.h"
#include "schemas/runtime/bytes.h"

namespace hayward::net {

// A few large receive buffers, which the sockets of one thread use in turn. Large reads need few system calls, and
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

// Where a socket receives. By default it has a large buffer of its own, which thousands of sockets cannot afford.
struct ReceiveBuffers {
  bool of_port = false;         // the port's buffers, which cost the least for small responses
  BulkBuffers* bulk = nullptr;  // or a small buffer of its own, and these for the rest of a large response
  int kernel_bytes = 0;         // SO_RCVBUF; 0: the system chooses
};

class PeerSocket final : private BulkBuffers::Borrower {
 public:
  // These callbacks may call all functions of the PeerSocket.
  struct Events {
    std::function<void()> opened;  // the connection is open; with TLS, the handshake is complete, too
    // `text` has the received bytes that are not handled yet. The callback returns how many of them it has handled.
    std::function<std::size_t(Bytes text)> received;
    // The connection has ended, but not by a call of close(). `error` is the error of the operation that has failed,
    // for example -ECONNREFUSED, or 0 if no operation has failed.
    std::function<void(int error)> failed;
    std::function<void()> closed;  // the connection is closed, for whatever reason; open() is allowed again
  };

  PeerSocket(ring::Port& port, metrics::PeerMetrics& metrics, Events events, ReceiveBuffers buffers = {});
  PeerSocket(const PeerSocket&) = delete;
  PeerSocket& operator=(const PeerSocket&) = delete;

  // Connects. `tls` is null for a connection without encryption. Returns false if the system allows no more sockets.
  [[nodiscard]] bool open(const ResolvedAddress& address, std::unique_ptr<tls::TlsStream> tls);
  // send() is allowed only after the callback `opened`, until the connection ends.
  void send(Bytes text);
  // The callback `received` calls this at the end of a response, so that no bulk buffer waits for the next one.
  void expect_pause() { needs_bulk_buffer_ = false; }
  void close();

  bool is_closed() const { return state_ == State::closed; }
  // True if the last open() has connected to the peer, even if the TLS handshake has failed or the connection has
  // ended.
  bool has_connected() const { return has_connected_; }
  // Why TLS has failed; empty if it has not.
  std::string tls_error() const;
  // The address from which the peer sees this connection come, unless there is NAT. Returns 0 or -errno.
  int local_address(sockaddr_storage& out) const { return port_.local_address(fd_, out); }

 private:
  enum class State : std::uint8_t { closed, connecting, handshake, open, closing };

  void on_connected(const ring::Completion& completion);
  void on_sent(const ring::Completion& completion);
  void on_received(const ring::Completion& completion);
  void on_cancelled(const ring::Completion& completion);
  void send_queued();
  void send_rest();
  void receive();
  void on_buffer(MutableBytes buffer) override;
  void take(Bytes bytes);
  bool decrypt(Bytes bytes);
  void fail(int error);
  void cancel_all();
  void close_when_unused();

  ring::Port& port_;
  metrics::PeerMetrics& metrics_;
  const Events events_;
  const ReceiveBuffers buffers_;
  State state_ = State::closed;
  bool has_connected_ = false;
  bool needs_bulk_buffer_ = false;  // for the next receive
  ring::Fd fd_ = -1;
  ResolvedAddress address_;
  std::unique_ptr<tls::TlsStream> tls_;
  Buffer queued_;  // bytes to send after those in sending_; not used with TLS
  Buffer sending_;
  std::size_t sent_ = 0;
  iovec part_{};
  std::vector<std::byte> receiving_;
  MutableBytes borrowed_;  // from the bulk buffers, for the receive in progress
  Buffer received_;        // received bytes that are not handled yet; with TLS, they are decrypted
  ring::Operation connect_;
  ring::Operation send_;
  ring::Operation recv_;
  ring::Operation close_;
  std::array<ring::Operation, 3> cancels_;
};

}  // namespace hayward::net
