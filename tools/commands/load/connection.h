// One connection of the load generator. It logs in, sends one request at a time and waits for the response. When the
// connection breaks, it connects again. Owner: `hayward load`. The connection must outlive its port, because the kernel
// uses the buffers of the connection. Only one thread may use it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "net/outbound/peer_socket.h"
#include "net/sasl/client_login.h"
#include "net/system/background.h"
#include "tools/commands/load/options.h"
#include "tools/commands/load/skimmer.h"

namespace hayward::tools {

class LoadConnection;

// Receives the events of a connection. Called from the loop of the port.
class ConnectionUser {
 public:
  virtual void on_ready(LoadConnection& connection) = 0;                    // connected, and no request is in progress
  virtual void on_response(LoadConnection& connection, Bytes payload) = 0;  // `payload` is valid until the call returns
  virtual void on_lost(LoadConnection& connection) = 0;  // the connection is broken, and connects again by itself

 protected:
  ~ConnectionUser() = default;
};

class LoadConnection {
 public:
  // Logins may block, so they use the threads of `background`. `target` must outlive this object.
  LoadConnection(ring::Port& port, net::Background& background, std::size_t slot, const LoadTarget& target,
                 net::ReceiveBuffers buffers = {.of_port = true});

  std::size_t slot() const { return slot_; }
  // Sets the object that gets the events of this connection from now on. nullptr: no object gets them.
  void use(ConnectionUser* user) { user_ = user; }
  // Connects. Does nothing if it is connected or connecting.
  void open();
  // Closes the connection until open() is called again. Its ConnectionUser gets no more events.
  void close();
  bool closed() const { return socket_.is_closed(); }
  bool is_open() const { return is_open_; }
  bool ready() const { return is_open_ && !busy_; }
  int local_address(sockaddr_storage& out) const { return socket_.local_address(out); }
  // Sends a copy of `frame` with `correlation_id` in its header. The frame must begin with its size. Call this only
  // when ready() is true. With a `skimmer`, the response passes through it.
  void send(Bytes frame, std::int32_t correlation_id, Skimmer* skimmer = nullptr);
  // Like send(), but drops the response. The ConnectionUser gets on_ready() instead.
  void send_aside(Bytes frame);
  std::int64_t last_request_ns() const { return last_request_ns_; }

 private:
  void dial();
  void dial_later();
  void log_in();
  void login_ended(const std::string& error);
  std::size_t receive(Bytes text);
  void deliver(Bytes response);
  void fail();

  ring::Port& port_;
  net::Background& background_;
  std::size_t slot_;
  const LoadTarget& target_;
  ConnectionUser* user_ = nullptr;
  bool is_open_ = false;  // and logged in
  bool busy_ = false;
  bool aside_ = false;       // the request in progress is from send_aside()
  bool stay_closed_ = true;  // do not reconnect when this connection has ended
  std::int64_t last_request_ns_ = 0;
  Skimmer* skimmer_ = nullptr;                     // for the response in progress
  std::unique_ptr<net::sasl::ClientLogin> login_;  // null: the connection has no login
  int refused_logins_ = 0;                         // in a row
  std::int64_t next_login_ns_ = 0;
  ring::Operation retry_;
  metrics::PeerMetrics unused_metrics_;
  net::PeerSocket socket_;
};

}  // namespace hayward::tools
