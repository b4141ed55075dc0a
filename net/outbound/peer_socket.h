// PeerSocket: an outgoing TCP connection, encrypted or not. It moves bytes; its PeerLink decides when to connect, and
// what to send.
// Owner: one PeerLink. Runs on shard 0.
#pragma once

#include <array>
#include <cstdint>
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

class PeerSocket {
 public:
  // These callbacks may call all functions of the PeerSocket.
  struct Events {
    std::function<void()> opened;  // the connection is open; with TLS, the handshake is complete, too
    // `text` has the received bytes that are not handled yet. The callback removes the bytes that it handles.
    std::function<void(Buffer& text)> received;
    // The connection has ended, but not by a call of close(). `error` is the error of the operation that has failed,
    // for example -ECONNREFUSED, or 0 if no operation has failed.
    std::function<void(int error)> failed;
    std::function<void()> closed;  // the connection is closed, for whatever reason; open() is allowed again
  };

  PeerSocket(ring::Port& port, metrics::PeerMetrics& metrics, Events events);
  PeerSocket(const PeerSocket&) = delete;
  PeerSocket& operator=(const PeerSocket&) = delete;

  // Connects. `tls` is null for a connection without encryption. Returns false if the system allows no more sockets.
  [[nodiscard]] bool open(const ResolvedAddress& address, std::unique_ptr<tls::TlsStream> tls);
  // send() is allowed only after the callback `opened`, until the connection ends.
  void send(Bytes text);
  void close();

  bool is_closed() const { return state_ == State::closed; }
  // True if the last open() has connected to the peer, even if the TLS handshake has failed or the connection has
  // ended.
  bool has_connected() const { return has_connected_; }
  // Why TLS has failed; empty if it has not.
  std::string tls_error() const;

 private:
  enum class State : std::uint8_t { closed, connecting, handshake, open, closing };

  void on_connected(const ring::Completion& completion);
  void on_sent(const ring::Completion& completion);
  void on_received(const ring::Completion& completion);
  void on_cancelled(const ring::Completion& completion);
  void send_queued();
  void send_rest();
  void receive();
  bool decrypt(Bytes bytes);
  void fail(int error);
  void cancel_all();
  void close_when_unused();

  ring::Port& port_;
  metrics::PeerMetrics& metrics_;
  const Events events_;
  State state_ = State::closed;
  bool has_connected_ = false;
  ring::Fd fd_ = -1;
  ResolvedAddress address_;
  std::unique_ptr<tls::TlsStream> tls_;
  Buffer queued_;  // bytes to send after those in sending_; not used with TLS
  Buffer sending_;
  std::size_t sent_ = 0;
  iovec part_{};
  std::vector<std::byte> receiving_;
  Buffer received_;  // received bytes; with TLS, they are decrypted
  ring::Operation connect_;
  ring::Operation send_;
  ring::Operation recv_;
  ring::Operation close_;
  std::array<ring::Operation, 3> cancels_;
};

}  // namespace hayward::net
