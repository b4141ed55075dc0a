#include "net/inbound/handshake.h"

#include "engine/host/ring/wall_clock.h"

namespace hayward::net {
namespace {

using TlsState = tls::TlsStream::State;

constexpr std::byte handshake_record{22};  // the first byte of every TLS connection

}  // namespace

bool Handshake::is_ready_for_login() const {
  return connection_.context == nullptr ||
         (connection_.stream != nullptr && connection_.stream->state() == TlsState::open);
}

void Handshake::receive(Bytes bytes, Buffer& to_send) {
  if (bytes.empty()) {
    error_ = "the client closed the connection during the handshake";
    if (!has_received_) connection_.reason = CloseReason::peer_closed;  // no error: health checks send no bytes
    return;
  }
  const bool is_first = !std::exchange(has_received_, true);
  Buffer& text = connection_.text;
  if (connection_.context == nullptr) {
    text.insert(text.end(), bytes.begin(), bytes.end());
  } else {
    // Send no TLS alert to a client that does not use TLS: a Kafka client would read the alert as the size of a
    // response, and run out of memory.
    if (is_first && bytes[0] != handshake_record) {
      error_ = "the client does not use TLS";
      return;
    }
    if (is_first) connection_.stream = std::make_unique<tls::TlsStream>(connection_.context);
    connection_.stream->receive(bytes, text);
  }
  Buffer answers;
  if (connection_.login != nullptr && is_ready_for_login())
    connection_.login->receive(text, answers, ring::system_wall_ms());
  answer(answers, to_send);
}

// Appends an answer to `to_send`. With TLS, encrypts the answer, and also appends the messages of TLS itself.
void Handshake::answer(Bytes text, Buffer& to_send) {
  tls::TlsStream* const stream = connection_.stream.get();
  if (stream != nullptr && !text.empty()) stream->encrypt(text);
  const Bytes bytes = stream != nullptr ? stream->output() : text;
  to_send.insert(to_send.end(), bytes.begin(), bytes.end());
  if (stream != nullptr) stream->clear_output();
}

void Handshake::refuse(Buffer& to_send) { answer(connection_.login->take_last_answer(), to_send); }

Handshake::State Handshake::state() const {
  if (!error_.empty()) return State::failed;
  if (connection_.stream != nullptr && !is_ready_for_login())
    return connection_.stream->state() == TlsState::handshake ? State::running : State::failed;
  if (connection_.login == nullptr) return State::complete;
  switch (connection_.login->state()) {
    case sasl::ServerLogin::State::running: return State::running;
    case sasl::ServerLogin::State::complete: return State::complete;
    case sasl::ServerLogin::State::refused: return State::refused;
    case sasl::ServerLogin::State::closed: break;
  }
  return State::failed;
}

std::string Handshake::error() const {
  if (!error_.empty()) return error_;
  if (is_ready_for_login()) return connection_.login->reason();
  return connection_.stream->state() == TlsState::failed ? connection_.stream->error()
                                                         : "the client closed the connection during the login";
}

NewConnection Handshake::end(std::string error) {
  if (connection_.login != nullptr && is_ready_for_login() && connection_.reason == CloseReason::tls_error)
    connection_.reason = CloseReason::login_failed;
  if (connection_.login != nullptr && connection_.login->got_too_large_request())
    connection_.limit = core::Limit::login_size;
  connection_.error = std::move(error);
  connection_.context.reset();  // it may have been replaced, and the shard should not have to free it
  return std::move(connection_);
}

}  // namespace hayward::net
