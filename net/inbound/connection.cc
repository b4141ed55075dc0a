// See connection.h.
#include "net/inbound/connection.h"

#include <cerrno>
#include <cstring>
#include <utility>

namespace hayward::net {
namespace {

// The TLS and SASL state of a connection that moves to another shard.
struct MovingProtection final : driver::ConnectionSecurity {
  explicit MovingProtection(Protection moving) : protection(std::move(moving)) {}
  Protection protection;
};

bool is_peer_close(std::int32_t result) { return result == 0 || result == -ECONNRESET || result == -EPIPE; }

}  // namespace

Connection::Connection(ConnectionHost& host, std::uint32_t slot)
    : host_(host),
      id_{slot, 1, host.config.shard},
      input_(host.config.request_max_bytes, host.config.kept_request_bytes, host.config.kept_config_request_bytes) {
  for (ring::Operation* op : {&recv_, &recv_cancel_, &send_, &send_cancel_, &close_}) op->owner = this;
  using ring::Completion;
  using ring::Operation;
  recv_.handler = [](Operation& op, const Completion& c) { static_cast<Connection*>(op.owner)->on_recv(c); };
  send_.handler = [](Operation& op, const Completion& c) { static_cast<Connection*>(op.owner)->on_send(c); };
  close_.handler = [](Operation& op, const Completion&) { static_cast<Connection*>(op.owner)->on_closed(); };
  recv_cancel_.handler = [](Operation& op, const Completion& c) {
    auto& self = *static_cast<Connection*>(op.owner);
    self.on_cancel(c, self.recv_);
  };
  send_cancel_.handler = [](Operation& op, const Completion& c) {
    auto& self = *static_cast<Connection*>(op.owner);
    self.on_cancel(c, self.send_);
  };
}

void Connection::open(ring::Fd fd, std::string_view listener, const core::ClientAddress& address, Protection protection,
                      Bytes text) {
  state_ = State::open;
  fd_ = fd;
  listener_ = listener;
  address_ = address;
  window_scale_ = host_.port.peer_window_scale(fd_);
  encryption_ = std::move(protection.encryption);
  session_ = std::move(protection.session);
  if (!text.empty()) handle_received(text);
  update_recv();
}

void Connection::adopt(driver::Handover&& handover) {
  state_ = State::open;
  adopted_ = true;
  fd_ = handover.fd;
  listener_ = handover.listener;
  address_ = handover.address;
  window_scale_ = host_.port.peer_window_scale(fd_);
  if (handover.security != nullptr) {
    Protection& protection = static_cast<MovingProtection&>(*handover.security).protection;
    encryption_ = std::move(protection.encryption);
    session_ = std::move(protection.session);
  }
  input_.append(handover.unread);
  host_.stats.buffered_bytes += handover.unread.size();
  for (const MonoTime arrival : handover.arrivals) {
    if (const std::optional<Input::WaitingFrame> frame = input_.take_arrived_frame(arrival)) report_arrival(*frame);
  }
  handle_stored();
  update_recv();
}

// --- moving and cancelling

// Moves the connection to another shard. At this point, no request waits for its response and no response is being
// sent. So only the receive must be cancelled.
void Connection::move_to_other_shard() {
  if (recv_.in_flight && !recv_cancel_.in_flight) host_.port.cancel(recv_cancel_, recv_);
  if (recv_.in_flight || recv_cancel_.in_flight || send_.in_flight) return;
  if (input_.has_too_large_frame()) {
    host_.limit_log->reached(Limit::request_size, host_.port.now_ns(), address_);
    return close(CloseReason::refused_request, "a request above the size limit followed a broker's request");
  }
  std::unique_ptr<MovingProtection> protection;
  if (encryption_ != nullptr || session_ != nullptr) {
    protection = std::make_unique<MovingProtection>(Protection{std::move(encryption_), std::move(session_)});
  }
  driver::Handover handover{.to = *new_shard_,
                            .fd = fd_,
                            .listener = listener_,
                            .address = address_,
                            .unread = Buffer(input_.held().begin(), input_.held().end()),
                            .arrivals = input_.arrivals(),
                            .security = std::move(protection)};
  host_.on_leaving(*this);
  free_slot();
  host_.events.handed_over(std::move(handover));
}

// If the cancel was successful, the cancelled operation also completes, and its handler does the next step. If the
// cancel has failed, update_recv() cancels again if necessary.
void Connection::on_cancel(const ring::Completion& completion, const ring::Operation& target) {
  if (completion.result >= 0 && target.in_flight) return;
  update_recv();
}

// --- sending

void Connection::reply(Buffer bytes) {
  if (!is_open() || !awaiting_reply_) return;
  output_.set(std::move(bytes));
  begin_send();
}

void Connection::reply_with_copy(Bytes bytes) {
  if (!is_open() || !awaiting_reply_) return;
  output_.set_copy_of(bytes);
  begin_send();
}

void Connection::reply(Buffer head, driver::LogBytes slice, Buffer tail, bool compact_length) {
  if (!is_open() || !awaiting_reply_) return;
  output_.set(std::move(head), std::move(slice), std::move(tail), compact_length);
  begin_send();
}

void Connection::begin_send() {
  awaiting_reply_ = false;
  responding_ = true;
  if (!output_.fits()) return close(CloseReason::refused_request, "response larger than 2 GiB");
  send_rest();
}

void Connection::send_rest() {
  if (send_.in_flight) return;  // TLS is sending a message of its own; on_send() sends the response afterwards
  const std::span<const iovec> parts = encryption_ == nullptr ? output_.parts() : encryption_->next(output_);
  if (!parts.empty()) host_.port.send(send_, fd_, parts);
  else if (encryption_ != nullptr && encryption_->has_failed())
    close(CloseReason::tls_error, encryption_->stream().error());
}

void Connection::on_send(const ring::Completion& completion) {
  if (!is_open()) return close_when_unused();
  if (completion.result <= 0) return close_on_result(completion.result);
  host_.stats.bytes_out += static_cast<std::uint64_t>(completion.result);
  host_.on_active(*this);
  const auto sent = static_cast<std::size_t>(completion.result);
  encryption_ == nullptr ? output_.advance(sent) : encryption_->sent(sent);
  if (encryption_ != nullptr || !output_.done()) send_rest();
  if (send_.in_flight) {
    ++host_.stats.partial_sends;
    return;
  }
  if (!is_open()) return;
  if (responding_) response_sent();
  if (close_when_done_ && !awaiting_reply_) return close(*close_when_done_, close_detail_);
  handle_stored();
  update_recv();
}

void Connection::response_sent() {
  responding_ = false;
  output_.clear();
  if (!arrival_) return;
  ++host_.stats.replies;
  if (auto* metrics = host_.config.metrics) {
    const std::int64_t duration_ns = host_.port.now_ns() - arrival_->ns;
    metrics->requests[metrics->api_index(api_key_)].record(duration_ns);
    if (forwarded_key_) metrics->requests[metrics->api_index(*forwarded_key_)].record(duration_ns);
  }
}

void Connection::resume() {
  postponed_ = false;
  handle_stored();
  update_recv();
}

// --- closing

void Connection::refuse(const std::string& reason) {
  if (!is_open()) return;
  awaiting_reply_ = false;
  if (send_.in_flight) close_when_done_ = CloseReason::refused_request;
  else close(CloseReason::refused_request, reason);
}

void Connection::stop() {
  if (!is_open()) return;
  if (awaiting_reply_ || send_.in_flight) close_when_done_ = CloseReason::stopping;
  else close(CloseReason::stopping);
}

void Connection::close_on_result(std::int32_t result) {
  if (is_peer_close(result)) close(CloseReason::peer_closed);
  else close(CloseReason::io_error, std::strerror(-result));
}

void Connection::close(CloseReason reason, const std::string& detail) {
  if (!is_open()) return;
  state_ = State::closing;
  host_.on_closing(*this, reason, detail);
  if (host_.events.closed) host_.events.closed(id_);
  close_when_unused();
}

void Connection::close_at_limit(Limit limit, CloseReason reason) {
  if (!is_open()) return;
  host_.limit_log->reached(limit, host_.port.now_ns(), address_);
  close(reason);
}

// Closes the descriptor when the kernel uses none of this connection's memory any more.
void Connection::close_when_unused() {
  if (state_ != State::closing) return;
  if (recv_.in_flight && !recv_cancel_.in_flight) host_.port.cancel(recv_cancel_, recv_);
  if (send_.in_flight && !send_cancel_.in_flight) host_.port.cancel(send_cancel_, send_);
  if (recv_.in_flight || recv_cancel_.in_flight || send_.in_flight || send_cancel_.in_flight) return;
  if (!close_.in_flight) host_.port.close(close_, fd_);
}

void Connection::on_closed() { free_slot(); }

void Connection::free_slot() {
  state_ = State::free;
  fd_ = -1;
  awaiting_reply_ = false;
  postponed_ = false;
  adopted_ = false;
  new_shard_.reset();
  close_when_done_.reset();
  close_detail_.clear();
  host_.stats.buffered_bytes -= input_.size();
  input_.clear();
  output_.clear();
  responding_ = false;
  encryption_.reset();
  session_.reset();
  ++id_.generation;
  host_.on_released(*this);
}

}  // namespace hayward::net
