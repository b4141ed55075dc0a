// The bytes that a connection has received but not handled yet: an incomplete frame, and complete frames that wait for
// the response to an earlier request. Memory grows only with the received bytes, not with the length that a client
// announces. If a frame is larger than any request needs, only its beginning is stored, which is enough to refuse the
// request with a response.
// Owner: one connection. Runs on its shard.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "engine/base/time.h"
#include "net/wire/frame.h"
#include "net/wire/limits.h"
#include "schemas/runtime/bytes.h"

namespace hayward::net {

class Input {
 public:
  struct WaitingFrame {
    Bytes payload;     // valid until pop() or append()
    MonoTime arrival;  // when the last byte of the frame was received
    bool cut = false;  // the frame was too large: `payload` is only its beginning
  };

  // A frame above max_frame_bytes is an error. If a frame is larger than max_kept_bytes, only its beginning is stored.
  // IncrementalAlterConfigs may have max_kept_config_bytes, also in an Envelope.
  explicit Input(std::int32_t max_frame_bytes, std::int32_t max_kept_bytes = INT32_MAX,
                 std::int32_t max_kept_config_bytes = 0)
      : max_frame_bytes_(max_frame_bytes),
        max_kept_bytes_(std::max(max_kept_bytes, cut_frame_bytes)),
        max_kept_config_bytes_(max_kept_config_bytes) {}

  void append(Bytes bytes);
  // Returns each complete frame once, in order, and records `arrival` as its time of arrival. Returns nullopt if there
  // is no new frame.
  std::optional<WaitingFrame> take_arrived_frame(MonoTime arrival);
  // The oldest complete frame, or nullopt.
  std::optional<WaitingFrame> front() const;
  void pop();
  // The arrival times of all complete frames, oldest first.
  std::vector<MonoTime> arrivals() const;
  // True while the rest of a frame that is too large is being dropped.
  bool is_dropping() const { return to_drop_ > 0; }
  // True if one of the stored frames is too large.
  bool has_too_large_frame() const;
  // True if no complete frame waits and the next frame has an invalid size. next() then returns this size.
  bool bad() const;
  Frame next() const { return next_frame(held(), max_frame_bytes_); }

  bool empty() const { return size() == 0; }
  std::size_t size() const { return buffer_.size() - start_; }
  Bytes held() const { return Bytes(buffer_).subspan(start_); }
  void clear();

 private:
  struct Arrival {
    MonoTime at;
    bool cut = false;
  };

  bool has_complete_frame() const { return first_arrival_ < arrivals_.size(); }
  void remove_handled();
  void make_room(std::size_t more);
  void cut_if_too_large(std::int32_t frame_bytes);

  std::int32_t max_frame_bytes_;
  std::int32_t max_kept_bytes_;
  std::int32_t max_kept_config_bytes_;
  Buffer buffer_;
  std::size_t start_ = 0;          // everything before this position was handled
  std::size_t complete_end_ = 0;   // everything before this position belongs to complete frames
  std::size_t to_drop_ = 0;        // bytes of the current frame that are still to be dropped
  bool cutting_ = false;           // the current frame is too large
  std::vector<Arrival> arrivals_;  // one for each complete frame
  std::size_t first_arrival_ = 0;  // position in arrivals_ of the oldest waiting frame
};

}  // namespace hayward::net
