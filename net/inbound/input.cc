// See input.h.
#include "net/inbound/input.h"

#include <utility>

#include "engine/base/clear_buffer.h"
#include "net/wire/limits.h"
#include "schemas/messages/api_keys.h"
#include "schemas/runtime/codec.h"
#include "schemas/runtime/writer.h"

namespace hayward::net {
namespace {

constexpr std::size_t keep_arrivals = 1024;  // an empty list of arrival times with more capacity is freed

// Whether a request that begins with these bytes is an IncrementalAlterConfigs, or an Envelope that contains one.
bool alters_configs(Bytes beginning) {
  using messages::ApiKey;
  Reader in(beginning);
  auto key = static_cast<ApiKey>(in.read_i16());
  if (key == ApiKey::envelope) {
    in.read_i16();                                // the version
    in.read_i32();                                // the correlation id
    in.read_undecoded_string(/*compact=*/false);  // the client id
    skip_tagged_fields(in);
    in.read_uvarint();  // the size of the client's request
    key = static_cast<ApiKey>(in.read_i16());
  }
  return key == ApiKey::incremental_alter_configs;
}

}  // namespace

void Input::append(Bytes bytes) {
  const std::size_t dropped = std::min(to_drop_, bytes.size());
  to_drop_ -= dropped;
  bytes = bytes.subspan(dropped);
  if (bytes.empty()) return;
  if (start_ > 0 && start_ >= buffer_.size() / 2) remove_handled();
  make_room(bytes.size());
  buffer_.insert(buffer_.end(), bytes.begin(), bytes.end());
}

void Input::remove_handled() {
  buffer_.erase(buffer_.begin(), buffer_.begin() + static_cast<std::ptrdiff_t>(start_));
  complete_end_ -= start_;
  start_ = 0;
  arrivals_.erase(arrivals_.begin(), arrivals_.begin() + static_cast<std::ptrdiff_t>(first_arrival_));
  first_arrival_ = 0;
}

// Reserves memory for the whole current frame, but at most four times the received bytes. So a large frame is copied
// only a few times, and a client cannot use much memory by announcing a false size.
void Input::make_room(std::size_t more) {
  const std::size_t needed = buffer_.size() + more;
  if (needed <= buffer_.capacity()) return;
  const Frame frame = next_frame(Bytes(buffer_).subspan(complete_end_), max_frame_bytes_);
  const std::size_t frame_end = complete_end_ + frame_prefix_bytes + static_cast<std::size_t>(std::max(frame.size, 0));
  buffer_.reserve(frame_end >= needed ? std::min(frame_end, 4 * needed) : 2 * needed);
}

std::optional<Input::WaitingFrame> Input::take_arrived_frame(MonoTime arrival) {
  if (is_dropping()) return std::nullopt;
  const Frame frame = next_frame(Bytes(buffer_).subspan(complete_end_), max_frame_bytes_);
  if (frame.status == FrameStatus::incomplete) cut_if_too_large(frame.size);
  if (frame.status != FrameStatus::complete) return std::nullopt;
  complete_end_ += frame.consumed;
  arrivals_.push_back({arrival, std::exchange(cutting_, false)});
  return WaitingFrame{frame.payload, arrival, arrivals_.back().cut};
}

// If the current frame is too large, keeps only its first cut_frame_bytes. The frame counts as complete when the rest
// has been received and dropped.
void Input::cut_if_too_large(std::int32_t frame_bytes) {
  const std::size_t received = buffer_.size() - complete_end_;
  constexpr std::size_t kept = frame_prefix_bytes + cut_frame_bytes;
  if (frame_bytes <= max_kept_bytes_ || received < kept) return;
  const Bytes beginning = Bytes(buffer_).subspan(complete_end_ + frame_prefix_bytes, cut_frame_bytes);
  if (frame_bytes <= max_kept_config_bytes_ && alters_configs(beginning)) return;
  to_drop_ = frame_prefix_bytes + static_cast<std::size_t>(frame_bytes) - received;
  buffer_.resize(complete_end_ + kept);
  Writer(MutableBytes(buffer_).subspan(complete_end_)).write_i32(cut_frame_bytes);
  cutting_ = true;
}

std::optional<Input::WaitingFrame> Input::front() const {
  if (!has_complete_frame()) return std::nullopt;
  const Arrival& arrival = arrivals_[first_arrival_];
  return WaitingFrame{next().payload, arrival.at, arrival.cut};
}

std::vector<MonoTime> Input::arrivals() const {
  std::vector<MonoTime> times;
  for (std::size_t i = first_arrival_; i < arrivals_.size(); ++i) times.push_back(arrivals_[i].at);
  return times;
}

bool Input::has_too_large_frame() const {
  const auto waiting = arrivals_.begin() + static_cast<std::ptrdiff_t>(first_arrival_);
  return cutting_ || std::any_of(waiting, arrivals_.end(), [](const Arrival& arrival) { return arrival.cut; });
}

void Input::pop() {
  start_ += next().consumed;
  if (++first_arrival_ == arrivals_.size()) {
    arrivals_.clear();
    first_arrival_ = 0;
  }
  if (empty()) return clear();
  // A few bytes of the next request must not keep the memory of a large one: the limits count only size().
  if (start_ > keep_capacity_bytes && start_ >= size()) {
    remove_handled();
    Buffer(buffer_).swap(buffer_);
  }
}

bool Input::bad() const { return !has_complete_frame() && next().status == FrameStatus::bad_size; }

void Input::clear() {
  clear_buffer(buffer_, keep_capacity_bytes);
  start_ = 0;
  complete_end_ = 0;
  to_drop_ = 0;
  cutting_ = false;
  if (arrivals_.capacity() > keep_arrivals) std::vector<Arrival>().swap(arrivals_);
  arrivals_.clear();
  first_arrival_ = 0;
}

}  // namespace hayward::net
