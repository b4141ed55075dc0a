// See connection.h.
#include "tools/commands/load/connection.h"

#include <cerrno>
#include <utility>

#include "net/wire/frame.h"
#include "net/wire/request_frame.h"
#include "schemas/runtime/assert.h"
#include "schemas/runtime/writer.h"
#include "tools/lib/client/login_gate.h"

namespace hayward::tools {
namespace {

using net::tls::TlsStream;

constexpr std::int64_t reconnect_ns = 100'000'000;
// An odd size, so that a peer that sends pieces of a round size never fills the small buffer with the end of a piece.
constexpr std::size_t first_bytes_size = 1021;
constexpr std::size_t correlation_at = 8;  // the correlation id comes after the size, the API key and the version
constexpr std::size_t correlation_bytes = 4;

}  // namespace

LoadConnection::LoadConnection(ring::Port& port, net::Background& background, std::size_t slot,
                               const LoadTarget& target, BulkBuffers* bulk)
    : port_(port),
      background_(background),
      slot_(slot),
      target_(target),
      bulk_(bulk),
      first_bytes_(bulk != nullptr ? first_bytes_size : 0) {
  const auto bind = [this](ring::Operation& operation, ring::Operation::Handler handler) {
    operation.owner = this;
    operation.handler = handler;
  };
  bind(connect_, [](ring::Operation& o, const ring::Completion& c) {
    static_cast<LoadConnection*>(o.owner)->on_connect(c.result);
  });
  bind(send_,
       [](ring::Operation& o, const ring::Completion& c) { static_cast<LoadConnection*>(o.owner)->on_send(c.result); });
  bind(recv_, [](ring::Operation& o, const ring::Completion& c) { static_cast<LoadConnection*>(o.owner)->on_recv(c); });
  bind(shutdown_,
       [](ring::Operation& o, const ring::Completion&) { static_cast<LoadConnection*>(o.owner)->close_when_idle(); });
  bind(close_, [](ring::Operation& o, const ring::Completion&) { static_cast<LoadConnection*>(o.owner)->on_close(); });
  bind(retry_, [](ring::Operation& o, const ring::Completion&) { static_cast<LoadConnection*>(o.owner)->on_retry(); });
}

void LoadConnection::open() {
  stay_closed_ = false;
  if (state_ == State::closed && !retry_.in_flight) dial();
}

void LoadConnection::close() {
  stay_closed_ = true;
  user_ = nullptr;
  if (state_ == State::connecting || in_use()) fail(0);
}

void LoadConnection::on_retry() {
  if (!stay_closed_) dial();
}

void LoadConnection::dial() {
  if (port_.now_ns() < next_login_ns_) return port_.timeout(retry_, port_.now_ns() + reconnect_ns);
  state_ = State::connecting;
  shut_ = false;
  fd_ = port_.make_socket(target_.address.ss_family);
  if (fd_ < 0) {  // no file descriptors left: handle it like a broken connection
    const int error = -fd_;
    on_close();
    if (user_ != nullptr) user_->on_lost(*this, error);
    return;
  }
  if (receive_buffer_bytes_ > 0) port_.set_receive_buffer(fd_, receive_buffer_bytes_);
  port_.connect(connect_, fd_, reinterpret_cast<const sockaddr*>(&target_.address), target_.length);
}

void LoadConnection::on_connect(std::int32_t result) {
  if (state_ != State::connecting) return close_when_idle();
  if (result < 0) return fail(-result);
  if (target_.tls != nullptr) return begin_handshake();
  log_in();
  arm_recv();
}

void LoadConnection::begin_handshake() {
  state_ = State::handshake;
  tls_ = std::make_unique<TlsStream>(target_.tls, target_.host);
  tls_->begin();
  send_encrypted();
  arm_recv();
}

// Sends the bytes that TLS has produced since the last call: encrypted requests, and TLS messages (handshake, alerts).
void LoadConnection::send_encrypted() {
  const Bytes bytes = tls_->output();
  if (send_.in_flight || bytes.empty()) return;  // when a send in progress ends, on_send() calls this function again
  out_.assign(bytes.begin(), bytes.end());
  tls_->clear_output();
  sent_ = 0;
  send_rest();
}

void LoadConnection::receive_encrypted(Bytes bytes) {
  Buffer text;
  text.reserve(bytes.size());
  const TlsStream::State state = tls_->receive(bytes, text);
  send_encrypted();  // after a failure, this sends a TLS alert
  if (state == TlsStream::State::failed) return fail(EPROTO);
  if (state == TlsStream::State::closed) return fail(0);
  if (state_ == State::handshake && state == TlsStream::State::open) log_in();
  if (in_use() && !text.empty()) receive(text);
}

void LoadConnection::log_in() {
  if (target_.login == nullptr) return login_ended("");
  state_ = State::login;
  login_ = std::make_unique<net::sasl::ClientLogin>(
      target_.login, target_.host, background_,
      net::sasl::ClientLogin::Events{.send =
                                         [this](std::int16_t key, std::int16_t version, Bytes body) {
                                           busy_ = true;
                                           send_frame(net::request_frame({key, version, 0}, "hayward-load", body));
                                         },
                                     .ended = [this](const std::string& error) { login_ended(error); }});
  login_->begin();
}

void LoadConnection::login_ended(const std::string& error) {
  if (!error.empty()) {
    next_login_ns_ = port_.now_ns() + std::chrono::nanoseconds(pause_after_refusals(++refused_logins_)).count();
    return fail(EACCES);
  }
  refused_logins_ = 0;
  state_ = State::open;
  if (user_ != nullptr) user_->on_ready(*this);
}

void LoadConnection::send(Bytes frame, std::int32_t correlation_id, Skimmer* skimmer) {
  HAYWARD_ASSERT(ready(), "one request at a time");
  busy_ = true;
  skimmer_ = skimmer;
  last_request_ns_ = port_.now_ns();
  Buffer request(frame.begin(), frame.end());
  Writer(MutableBytes(request).subspan(correlation_at, 4)).write_i32(correlation_id);
  send_frame(std::move(request));
}

void LoadConnection::send_aside(Bytes frame) {
  aside_ = true;
  send(frame, 0);
}

void LoadConnection::send_frame(Buffer frame) {
  if (tls_ != nullptr) {
    tls_->encrypt(frame);
    return send_encrypted();
  }
  out_ = std::move(frame);
  sent_ = 0;
  send_rest();
}

void LoadConnection::send_rest() {
  rest_ = {out_.data() + sent_, out_.size() - sent_};
  port_.send(send_, fd_, {&rest_, 1});
}

void LoadConnection::on_send(std::int32_t result) {
  if (!in_use()) return close_when_idle();
  if (result <= 0) return fail(-result);
  sent_ += static_cast<std::size_t>(result);
  if (sent_ < out_.size()) return send_rest();
  if (tls_ != nullptr) send_encrypted();
  if (!in_.empty()) receive({});
}

void LoadConnection::arm_recv() {
  if (bulk_ == nullptr) port_.recv_multishot(recv_, fd_);
  else port_.recv(recv_, fd_, first_bytes_);
}

void LoadConnection::on_buffer(MutableBytes buffer) {
  borrowed_ = buffer;
  port_.recv(recv_, fd_, buffer);
}

// A connection that waits for its peer must not keep a large buffer from the others. So it borrows one only for a
// single receive, and only if the response in progress has filled its small buffer.
void LoadConnection::on_bulk_recv(std::int32_t result) {
  const MutableBytes borrowed = std::exchange(borrowed_, {});
  const Bytes buffer = borrowed.empty() ? MutableBytes(first_bytes_) : borrowed;
  const Bytes bytes = buffer.first(result > 0 ? static_cast<std::size_t>(result) : 0);
  const std::uint64_t responses = responses_;
  if (in_use() && !bytes.empty()) tls_ != nullptr ? receive_encrypted(bytes) : receive(bytes);
  if (!borrowed.empty()) bulk_->give_back(borrowed);
  if (!in_use()) return close_when_idle();
  if (result <= 0) return fail(-result);
  if (busy_ && responses == responses_ && borrowed.empty() && bytes.size() == buffer.size()) bulk_->borrow(*this);
  else arm_recv();
}

void LoadConnection::on_recv(const ring::Completion& completion) {
  if (bulk_ != nullptr) return on_bulk_recv(completion.result);
  if (completion.result > 0) {
    if (in_use() && tls_ != nullptr) receive_encrypted(completion.buffer);
    else if (in_use()) receive(completion.buffer);
    port_.release_buffer(completion.buffer_id);
  }
  if (!in_use()) return close_when_idle();
  if (completion.result == -ENOBUFS || (completion.result > 0 && !completion.more)) return arm_recv();
  if (completion.result <= 0) fail(-completion.result);
}

void LoadConnection::receive(Bytes bytes) {
  if (skimmer_ != nullptr) {
    const Skimmer::Status status = skimmer_->feed(bytes);
    if (status == Skimmer::Status::incomplete) return;
    if (status == Skimmer::Status::malformed) return fail(EPROTO);
    bytes = std::exchange(skimmer_, nullptr)->frame();
  }
  if (!in_.empty()) {
    in_.insert(in_.end(), bytes.begin(), bytes.end());
    bytes = in_;
  }
  const net::Frame frame = net::next_frame(bytes, largest_load_response);
  if (frame.status == net::FrameStatus::incomplete) {
    if (!in_.empty()) return;
    // A Fetch response comes in many small parts. Each growth of the buffer would copy all earlier parts again.
    in_.reserve(net::frame_prefix_bytes + static_cast<std::size_t>(frame.size));
    in_.assign(bytes.begin(), bytes.end());
    return;
  }
  // Only one request is in progress. A response without a request, or bytes behind the response, violate Kafka's
  // protocol.
  const bool sound = frame.status == net::FrameStatus::complete && busy_ && frame.consumed == bytes.size();
  if (!sound) return fail(EPROTO);
  if (send_.in_flight) {  // the response came before the ring reported the send: wait for that report
    if (in_.empty()) in_.assign(bytes.begin(), bytes.end());
    return;
  }
  const Buffer kept = std::move(in_);  // keeps frame.payload valid, while in_ is free for the next response
  in_.clear();
  deliver(frame.payload);
}

void LoadConnection::deliver(Bytes payload) {
  ++responses_;
  busy_ = false;
  if (state_ == State::login) return login_->receive(payload.subspan(correlation_bytes));
  const bool aside = std::exchange(aside_, false);
  if (user_ == nullptr) return;
  if (aside) user_->on_ready(*this);
  else user_->on_response(*this, payload);
}

void LoadConnection::fail(int error) {
  state_ = State::closing;
  busy_ = aside_ = false;
  skimmer_ = nullptr;
  if (bulk_ != nullptr) bulk_->stop_waiting(*this);
  login_.reset();  // a step of the login may still be running; its result is then ignored
  close_when_idle();
  if (user_ != nullptr) user_->on_lost(*this, error);
}

// Closes the descriptor as soon as no operation uses it. Called after each completion while the connection is closing.
void LoadConnection::close_when_idle() {
  if (state_ != State::closing || close_.in_flight) return;
  if (connect_.in_flight || send_.in_flight || recv_.in_flight || shutdown_.in_flight) {
    if (!shut_) {
      shut_ = true;
      port_.shutdown(shutdown_, fd_, SHUT_RDWR);
    }
    return;
  }
  port_.close(close_, fd_);
}

void LoadConnection::on_close() {
  fd_ = -1;
  in_.clear();
  tls_.reset();
  login_.reset();
  state_ = State::closed;
  if (stay_closed_) return;
  port_.timeout(retry_, port_.now_ns() + reconnect_ns);
}

}  // namespace hayward::tools
