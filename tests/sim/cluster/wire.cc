#include "tests/sim/cluster/wire.h"

#include <array>
#include <utility>

#include "schemas/runtime/reader.h"
#include "schemas/runtime/writer.h"

namespace hayward::sim {

Wire::Wire(SimPort& port, Host to, std::uint16_t tcp_port, Events events, int receive_buffer_bytes)
    : port_(port),
      events_(std::move(events)),
      fd_(port.make_socket(AF_INET)),
      address_(SimNetwork::address(to, tcp_port)) {
  for (Operation* op : {&connect_, &send_, &recv_, &cancel_, &shutdown_, &close_}) op->owner = this;
  connect_.handler = [](Operation& op, const Completion& c) { static_cast<Wire*>(op.owner)->on_connected(c.result); };
  send_.handler = [](Operation& op, const Completion& c) { static_cast<Wire*>(op.owner)->on_sent(c.result); };
  recv_.handler = [](Operation& op, const Completion& c) { static_cast<Wire*>(op.owner)->on_received(c.result); };
  cancel_.handler =
      shutdown_.handler = [](Operation& op, const Completion&) { static_cast<Wire*>(op.owner)->finish(); };
  close_.handler = [](Operation& op, const Completion&) { static_cast<Wire*>(op.owner)->fd_ = -1; };
  if (receive_buffer_bytes > 0) port_.set_receive_buffer(fd_, receive_buffer_bytes);
  port_.connect(connect_, fd_, reinterpret_cast<const sockaddr*>(&address_), sizeof address_);
}

void Wire::send(Bytes frame) {
  std::array<std::byte, 4> length;
  Writer(length).write_i32(static_cast<std::int32_t>(frame.size()));
  output_.insert(output_.end(), length.begin(), length.end());
  send_raw(frame);
}

void Wire::send_raw(Bytes bytes) {
  output_.insert(output_.end(), bytes.begin(), bytes.end());
  if (connected_ && !ended_ && !send_.in_flight) send_rest();
}

void Wire::close() {
  silent_ = true;
  end();
}

void Wire::on_connected(std::int32_t result) {
  if (ended_ || result != 0) return end();
  connected_ = true;
  port_.recv(recv_, fd_, {room_.get(), room_bytes});
  send_rest();
}

void Wire::send_rest() {
  if (sent_ == sending_.size()) {
    sending_.clear();
    sending_.swap(output_);
    sent_ = 0;
  }
  part_ = {sending_.data() + sent_, sending_.size() - sent_};
  if (part_.iov_len > 0) port_.send(send_, fd_, {&part_, 1});
}

void Wire::on_sent(std::int32_t result) {
  if (ended_ || result <= 0) return end();
  sent_ += static_cast<std::size_t>(result);
  send_rest();
}

void Wire::on_received(std::int32_t result) {
  if (ended_ || result <= 0) return end();
  input_.insert(input_.end(), room_.get(), room_.get() + result);
  take_frames();
  if (ended_) finish();
  else port_.recv(recv_, fd_, {room_.get(), room_bytes});
}

void Wire::take_frames() {
  std::size_t at = 0;
  while (!ended_ && input_.size() - at >= 4) {
    const auto size = static_cast<std::size_t>(Reader(Bytes(input_).subspan(at)).read_i32());
    if (input_.size() - at < 4 + size) break;
    events_.received(Bytes(input_).subspan(at + 4, size));
    at += 4 + size;
  }
  input_.erase(input_.begin(), input_.begin() + static_cast<std::ptrdiff_t>(at));
}

void Wire::end() {
  if (!std::exchange(ended_, true) && !silent_) events_.ended();
  finish();
}

// Closes the descriptor when no operation uses it any more.
void Wire::finish() {
  if (fd_ < 0 || close_.in_flight) return;
  if (connect_.in_flight) {
    if (!cancel_.in_flight) port_.cancel(cancel_, connect_);
  } else if (recv_.in_flight || send_.in_flight) {
    if (!std::exchange(shut_, true)) port_.shutdown(shutdown_, fd_, SHUT_RDWR);
  } else if (!cancel_.in_flight && !shutdown_.in_flight) {
    port_.close(close_, fd_);
  }
}

}  // namespace hayward::sim
