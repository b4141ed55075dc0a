// See published_brokers.h.
#include "engine/core/shards/published_brokers.h"

#include <algorithm>
#include <iterator>

#include "engine/core/image/cluster.h"

namespace hayward::core {

void PublishedBrokers::activate(const Cluster& cluster, Offset log_end) {
  withdrawn_.clear();
  leaving_.clear();
  for (const auto& [id, registration] : cluster.brokers()) withdrawn_[id] = log_end;
  next_publish_ = log_end;
  seen_high_watermark_ = no_offset;
  last_sign_of_life_ = {INT64_MIN / 2};
}

void PublishedBrokers::deactivate() { withdrawn_.clear(); }

void PublishedBrokers::withdraw(NodeId broker, Offset until, Effects& out) {
  if (withdrawn_.insert_or_assign(broker, until).second) out.push_back(WithdrawBroker{broker});
  next_publish_ = std::min(next_publish_, until);
}

// Thousands of brokers can be leaving, and most events do not change the list.
void PublishedBrokers::set_leaving(std::span<const NodeId> leaving, Offset log_end, Effects& out) {
  if (as_text(std::as_bytes(leaving)) == as_text(std::as_bytes(std::span(leaving_)))) return;
  std::vector<NodeId> differing;
  std::ranges::set_symmetric_difference(leaving, leaving_, std::back_inserter(differing));
  for (const NodeId id : differing) withdraw(id, log_end, out);
  leaving_.assign(leaving.begin(), leaving.end());
}

void PublishedBrokers::update(const std::set<NodeId>& changed, std::span<const NodeId> leaving, const Cluster& cluster,
                              Offset log_end, Offset high_watermark, MonoTime now, Effects& out) {
  for (const NodeId id : changed) withdraw(id, log_end, out);
  set_leaving(leaving, log_end, out);
  if (high_watermark >= next_publish_) publish_committed(leaving, cluster, high_watermark, out);
  publish_sign_of_life(log_end, high_watermark, now, out);
}

// A broker in controlled shutdown is not published. Only the controller knows when this broker may stop, because this
// depends on the progress of other brokers.
void PublishedBrokers::publish_committed(std::span<const NodeId> leaving, const Cluster& cluster, Offset high_watermark,
                                         Effects& out) {
  next_publish_ = Offset{INT64_MAX};
  for (auto at = withdrawn_.begin(); at != withdrawn_.end();) {
    if (at->second <= high_watermark && std::ranges::binary_search(leaving, at->first)) at->second = Offset{INT64_MAX};
    if (at->second > high_watermark) {
      next_publish_ = std::min(next_publish_, at->second);
      ++at;
      continue;
    }
    const BrokerRegistration* broker = cluster.broker(at->first);
    if (broker != nullptr && !broker->in_controlled_shutdown) {
      out.push_back(PublishBroker{{broker->id, broker->epoch},
                                  broker->fenced,
                                  broker->register_offset,
                                  broker->log_dirs,
                                  broker->cordoned_log_dirs});
    }
    at = withdrawn_.erase(at);
  }
}

// The controller counts as alive while no record waits to be committed, or while the high watermark rises.
void PublishedBrokers::publish_sign_of_life(Offset log_end, Offset high_watermark, MonoTime now, Effects& out) {
  const bool alive = high_watermark >= log_end || high_watermark > seen_high_watermark_;
  seen_high_watermark_ = high_watermark;
  if (!alive || now - last_sign_of_life_ < life_ns_ / 8) return;
  last_sign_of_life_ = now;
  out.push_back(SignOfLife{now});
}

}  // namespace hayward::core
