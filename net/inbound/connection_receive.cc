// The part of Connection that receives bytes and splits them into requests.
#include <string>
#include <utility>

#include "engine/base/clear_buffer.h"
#include "engine/core/node/requests/envelope.h"
#include "net/inbound/connection.h"

namespace hayward::net {

void Connection::on_recv(const ring::Completion& completion) {
  if (!completion.buffer.empty()) {
    host_.stats.bytes_in += completion.buffer.size();
    if (is_open() && encryption_ != nullptr) receive_encrypted(completion.buffer);
    else if (is_open()) handle_received(completion.buffer);
    host_.port.release_buffer(completion.buffer_id);
  }
  // Two errors do not close the connection. -ENOBUFS: all receive buffers were in use, but some of them are free again
  // by now. -ECANCELED: this connection has cancelled the receive itself.
  const bool goes_on = completion.result > 0 || completion.result == -ENOBUFS || completion.result == -ECANCELED;
  if (!completion.more && !goes_on) close_on_result(completion.result);
  update_recv();
}

void Connection::receive_encrypted(Bytes bytes) {
  Buffer& text = host_.decrypted;
  clear_buffer(text);
  const tls::TlsStream::State state = encryption_->receive(bytes, text);
  if (!text.empty()) handle_received(text);
  if (!is_open()) return;
  if (state == tls::TlsStream::State::closed) return close(CloseReason::peer_closed);
  if (state == tls::TlsStream::State::failed)
    close_when_done_ = CloseReason::tls_error;  // close the connection after the TLS alert was sent to the client
  if (!send_.in_flight) send_rest();
  else if (encryption_->stream().output().size() > host_.config.read_ahead_bytes)
    return close(CloseReason::tls_error, "the client makes TLS answer, but does not read the answers");
  if (close_when_done_ && !send_.in_flight && !awaiting_reply_) close(*close_when_done_, encryption_->stream().error());
}

void Connection::handle_received(Bytes bytes) {
  host_.on_active(*this);
  const MonoTime now{host_.port.now_ns()};
  if (input_.empty()) bytes = handle_without_copy(bytes, now);
  if (is_open() && !bytes.empty()) store(bytes, now);
}

// Handles complete frames without copying them. Returns the bytes that must be stored.
Bytes Connection::handle_without_copy(Bytes bytes, MonoTime now) {
  while (is_open() && !must_wait()) {
    const Frame frame = next_frame(bytes, host_.config.request_max_bytes);
    if (frame.status == FrameStatus::bad_size) close_bad_size(frame, bytes);
    if (frame.status != FrameStatus::complete) break;
    if (!handle_frame({frame.payload, now}, /*reported=*/false)) break;
    bytes = bytes.subspan(frame.consumed);
  }
  return bytes;
}

std::uint64_t ConnectionHost::share_buffered_bytes() {
  if (config.buffered_on_all_shards == nullptr) return stats.buffered_bytes;
  return *config.buffered_on_all_shards += stats.buffered_bytes - std::exchange(shared_bytes, stats.buffered_bytes);
}

bool Connection::has_room_for(std::size_t more) {
  constexpr std::size_t always_allowed = 4096;  // enough for heartbeats, fetches and votes
  const std::size_t own = input_.size() + more;
  if (input_.is_dropping() || own <= always_allowed) return true;
  const ServerConfig& config = host_.config;
  const std::size_t spare = own <= config.read_ahead_bytes ? config.spare_bytes() : 0;
  return host_.share_buffered_bytes() + more <= config.buffered_bytes_max + spare;
}

void Connection::store(Bytes bytes, MonoTime now) {
  const std::size_t before = input_.size();
  if (!has_room_for(bytes.size())) return close_at_limit(Limit::request_memory, CloseReason::out_of_buffer_room);
  input_.append(bytes);
  while (const std::optional<Input::WaitingFrame> frame = input_.take_arrived_frame(now)) report_arrival(*frame);
  host_.stats.buffered_bytes += input_.size();
  host_.stats.buffered_bytes -= before;
  host_.share_buffered_bytes();
  handle_stored();
}

// Handles stored requests until one of them must wait.
void Connection::handle_stored() {
  while (is_open() && !must_wait()) {
    const std::optional<Input::WaitingFrame> waiting = input_.front();
    if (!waiting) {
      if (input_.bad()) close_bad_size(input_.next(), input_.held());
      return;
    }
    if (!handle_frame(*waiting, /*reported=*/true)) return;
    const std::size_t before = input_.size();
    input_.pop();
    host_.stats.buffered_bytes -= before - input_.size();
    host_.share_buffered_bytes();
  }
}

core::Request Connection::make_request(const RequestHeader& header, const Input::WaitingFrame& frame) const {
  std::shared_ptr<const core::Client> client;
  if (session_ != nullptr) client = session_->client();
  else if (encryption_ != nullptr) client = encryption_->client();
  return {.connection = id_,
          .api_key = header.api_key,
          .api_version = header.api_version,
          .correlation_id = header.correlation_id,
          .client_id = header.client_id,
          .body = header.body,
          .cut = frame.cut,
          .arrival = frame.arrival,
          .listener = listener_,
          .client_address = address_,
          .client = std::move(client),
          .window_scale = window_scale_};
}

void Connection::report_arrival(const Input::WaitingFrame& frame) {
  RequestHeader header;
  if (!host_.events.arrived || parse_request_header(frame.payload, host_.apis, header) != HeaderError::none) return;
  host_.events.arrived(make_request(header, frame));
}

const std::string& Connection::client_error() const {
  static const std::string none;
  if (session_ != nullptr) return session_->client_error();
  return encryption_ == nullptr ? none : encryption_->client_error();
}

// Returns true if the request needs no more work: it belonged to a new login, or the connection was closed because the
// session has ended.
bool Connection::handle_login(Bytes request) {
  ClientSession::Verdict verdict = session_->check(request, host_.port.now_ns(), host_.port.wall_ms());
  if (verdict.answer) {
    if (!verdict.refusal.empty()) {
      close_when_done_ = CloseReason::login_failed;
      close_detail_ = std::move(verdict.refusal);
    }
    awaiting_reply_ = true;
    arrival_.reset();
    reply(std::move(*verdict.answer));
  } else if (!verdict.refusal.empty()) {
    close(CloseReason::login_failed, verdict.refusal);
  }
  return verdict.is_login || !is_open();
}

bool Connection::handle_frame(const Input::WaitingFrame& frame, bool reported) {
  if (session_ != nullptr && handle_login(frame.payload)) return true;
  RequestHeader header;
  const HeaderError error = parse_request_header(frame.payload, host_.apis, header);
  if (error != HeaderError::none) {
    close_bad_header(error, header);
    return true;
  }
  if (!client_error().empty()) {
    close(CloseReason::no_user_name, client_error());
    return true;
  }
  const core::Request request = make_request(header, frame);
  if (!host_.may_handle(*this, request)) {
    postponed_ = true;
    return false;
  }
  if (host_.events.owner) new_shard_ = host_.events.owner(request);
  if (new_shard_) return false;
  if (host_.events.postponed && host_.events.postponed(request, host_.has_postponed())) {
    postponed_ = true;
    host_.on_postponed(*this);
    return false;
  }
  if (!reported && host_.events.arrived) host_.events.arrived(request);
  awaiting_reply_ = true;
  api_key_ = request.api_key;
  forwarded_key_ = core::forwarded_api_key(request);
  arrival_ = request.arrival;
  ++host_.stats.requests;
  host_.events.request(request);
  return true;
}

void Connection::close_bad_size(const Frame& frame, Bytes start) {
  std::string detail = "size " + std::to_string(frame.size);
  if (const char* protocol = guess_protocol(start)) detail += std::string("; the client seems to use ") + protocol;
  else if (frame.size > 0) return close_at_limit(Limit::frame_size, CloseReason::frame_too_large);
  close(CloseReason::bad_frame_size, detail);
}

void Connection::close_bad_header(HeaderError error, const RequestHeader& header) {
  if (error == HeaderError::malformed) return close(CloseReason::malformed_header);
  const std::string detail =
      "key " + std::to_string(header.api_key) + ", version " + std::to_string(header.api_version);
  close(error == HeaderError::unknown_api ? CloseReason::unknown_api : CloseReason::unsupported_version, detail);
}

// Starts or stops receiving. The connection receives while it can handle the next request, or while it stores few
// bytes. While the connection does not receive, TCP slows the client down.
void Connection::update_recv() {
  if (!is_open()) return close_when_unused();
  if (new_shard_) return move_to_other_shard();
  const bool wanted = !must_wait() || input_.size() < host_.config.read_ahead_bytes;
  if (wanted && !recv_.in_flight) {
    host_.port.recv_multishot(recv_, fd_);
  } else if (!wanted && recv_.in_flight && !recv_cancel_.in_flight) {
    ++host_.stats.receive_pauses;
    host_.port.cancel(recv_cancel_, recv_);
  }
}

}  // namespace hayward::net
