// Asks for the high watermark of the metadata log with DescribeQuorum. The model brokers then send this offset in their
// heartbeats, like real brokers that have read the whole log. The broker's epoch is not enough for this: it is the
// first offset of the batch with the registration, but the registration can have a later offset in this batch.
// Owner: `hayward load`. Only one thread may use it.
#pragma once

#include "schemas/runtime/arena.h"
#include "schemas/runtime/ids.h"
#include "tools/commands/load/phase.h"

namespace hayward::tools {

// Sends one request, on the first free connection.
class LogEndWork final : public Work {
 public:
  bool has_next(std::size_t) override { return !sent_; }
  Bytes request(std::size_t slot) override;
  std::optional<ErrorCode> handle_response(std::size_t slot, Bytes body) override;
  bool finished() const override { return answered_; }
  // Returns no_offset if there was no valid response.
  Offset high_watermark() const { return high_watermark_; }
  Epoch leader_epoch() const { return leader_epoch_; }

 private:
  bool sent_ = false;
  bool answered_ = false;
  Offset high_watermark_ = no_offset;
  Epoch leader_epoch_{0};
  Buffer frame_;
  Arena arena_;
};

}  // namespace hayward::tools
