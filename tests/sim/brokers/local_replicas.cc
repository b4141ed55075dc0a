// See local_replicas.h.
#include "tests/sim/brokers/local_replicas.h"

namespace hayward::sim {

// After it has loaded its replicas, a process creates and deletes them as each new record says.
void LocalReplicas::restart(const BrokerView& last) {
  if (are_loaded()) {
    acted_on_ = last.offset();
    on_disk_.clear();
    for (const auto& [key, partition] : last.partitions()) {
      if (last.assigns(key, broker_)) on_disk_.push_back(key);
    }
  }
  required_end_ = Offset{0};
  has_high_watermark_ = false;
  loaded_at_.reset();
  dropped_.clear();
}

void LocalReplicas::try_to_load(const BrokerView& view) {
  if (!are_held_back() || required_end_ == no_offset || view.offset().value + 1 < required_end_.value) return;
  loaded_at_ = view.offset();
  for (const PartitionKey& key : on_disk_) {
    if (!view.assigns(key, broker_)) dropped_.push_back(key);
  }
}

}  // namespace hayward::sim
