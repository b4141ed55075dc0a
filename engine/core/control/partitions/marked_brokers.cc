// See marked_brokers.h.
#include "engine/core/control/partitions/marked_brokers.h"

#include <algorithm>

namespace hayward::core {

MarkedBrokers::MarkedBrokers(const Configs& configs, std::string_view mark) : mark_(mark) {
  const ConfigMap& of_cluster = configs.of(ConfigResourceType::broker, "");
  const auto first = of_cluster.lower_bound(mark);
  if (first != of_cluster.end() && first->first.starts_with(mark)) configs_ = &of_cluster;
}

// The callers inline all that they call, and most clusters never come here.
[[gnu::noinline]] bool MarkedBrokers::is_in_configs(NodeId broker) const {
  return broker >= NodeId{0} && configs_->contains(mark_name(mark_, broker));
}

std::vector<NodeId> MarkedBrokers::all() const {
  std::vector<NodeId> brokers;
  if (configs_ == nullptr) return brokers;
  for (auto at = configs_->lower_bound(mark_); at != configs_->end() && at->first.starts_with(mark_); ++at) {
    if (const auto broker = marked_broker(mark_, at->first)) brokers.push_back(*broker);
  }
  std::ranges::sort(brokers);
  return brokers;
}

}  // namespace hayward::core
