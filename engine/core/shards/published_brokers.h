// Decides what the controller publishes so that shards can answer steady heartbeats themselves: the committed
// registration of each broker, and the effect SignOfLife, which shows that the controller is alive. A registration is
// withdrawn in the same event that writes a new record about the broker, and published again when that record is
// committed. So the response to a steady heartbeat never shows uncommitted state (invariant C12) and never contradicts
// a record that was committed before the heartbeat arrived. Owner: core::Node. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class Cluster;

class PublishedBrokers {
 public:
  // `life_ns` is the time for which a SignOfLife is valid (controller.quorum.fetch.timeout.ms).
  explicit PublishedBrokers(std::int64_t life_ns) : life_ns_(life_ns) {}

  // Call this right after ResetLeases, which withdraws all brokers. Each broker is published again as soon as the log
  // is committed up to `log_end`.
  void activate(const Cluster& cluster, Offset log_end);
  void deactivate();

  // Call this after each event that the active controller has handled. `changed` are the brokers whose registration the
  // event changed. `leaving` (ascending) are the brokers that are being fenced or shut down. This work can take several
  // events, and only the last event changes the broker's registration. Until then, the broker stays withdrawn.
  void update(const std::set<NodeId>& changed, std::span<const NodeId> leaving, const Cluster& cluster, Offset log_end,
              Offset high_watermark, MonoTime now, Effects& out);

 private:
  void withdraw(NodeId broker, Offset until, Effects& out);
  void set_leaving(std::span<const NodeId> leaving, Offset log_end, Effects& out);
  void publish_committed(std::span<const NodeId> leaving, const Cluster& cluster, Offset high_watermark, Effects& out);
  void publish_sign_of_life(Offset log_end, Offset high_watermark, MonoTime now, Effects& out);

  std::int64_t life_ns_;
  // Maps each withdrawn broker to an offset. The broker is published again when the log is committed up to this offset.
  std::map<NodeId, Offset> withdrawn_;
  std::vector<NodeId> leaving_;     // as of the last update
  Offset next_publish_{INT64_MAX};  // the lowest offset in `withdrawn_`
  Offset seen_high_watermark_ = no_offset;
  MonoTime last_sign_of_life_{INT64_MIN / 2};
};

}  // namespace hayward::core
