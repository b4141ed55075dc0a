// See remote_heartbeats.h.
#include "engine/core/shards/remote_heartbeats.h"

#include <algorithm>

namespace hayward::core {

void RemoteHeartbeats::record(BrokerIncarnation broker, Offset metadata_offset, MonoTime arrival) {
  if (arrival - cleaned_at_ > session_ns_) remove_old(arrival);
  if (heartbeats_.size() >= max_brokers && !heartbeats_.contains(broker.id)) return;
  Heartbeat& last = heartbeats_[broker.id];
  if (last.epoch == broker.epoch && metadata_offset < last.metadata_offset) return;
  last = {broker.epoch, metadata_offset, arrival};
}

void RemoteHeartbeats::remove_old(MonoTime now) {
  cleaned_at_ = now;
  std::erase_if(heartbeats_, [&](const auto& entry) { return now - entry.second.arrival > session_ns_; });
}

void RemoteHeartbeats::update(LeaseTable::Lease& lease) const {
  const auto found = heartbeats_.find(lease.broker.id);
  if (found == heartbeats_.end()) return;
  const Heartbeat& last = found->second;
  if (last.epoch == lease.broker.epoch && last.metadata_offset >= lease.offset)
    lease.last_contact = std::max(lease.last_contact, last.arrival);
}

}  // namespace hayward::core
