// Lookups in the registered brokers and controllers, and changes to them. See cluster.h.
// Owner: engine/core/image. Runs on shard 0.
#include "engine/core/image/cluster.h"

#include <algorithm>
#include <utility>

#include "engine/core/image/exchange.h"

namespace hayward::core {

bool has_lower_directory_id(DirectoryId a, DirectoryId b) {
  const auto halves = [](DirectoryId id) {
    return std::pair(static_cast<std::int64_t>(id.value.hi), static_cast<std::int64_t>(id.value.lo));
  };
  return halves(a) < halves(b);
}

bool BrokerRegistration::has_online_dir(DirectoryId directory) const {
  if (directory == directory_unassigned || directory == directory_migrating) return true;
  if (directory == directory_lost) return false;
  return log_dirs.empty() || std::binary_search(log_dirs.begin(), log_dirs.end(), directory, has_lower_directory_id);
}

// Compares the lists of directories once for each change of the registration, and stores the result. The lists can be
// very long, so it would be too slow to compare them again for each new replica.
void BrokerRegistration::update_all_dirs_cordoned() {
  std::vector<DirectoryId> cordoned = cordoned_log_dirs.value_or(std::vector<DirectoryId>{});
  std::ranges::sort(cordoned, has_lower_directory_id);
  all_dirs_cordoned = !log_dirs.empty() && std::ranges::includes(cordoned, log_dirs, has_lower_directory_id);
}

DirectoryId BrokerRegistration::default_dir() const {
  if (log_dirs.empty()) return directory_migrating;
  return log_dirs.size() == 1 ? log_dirs.front() : directory_unassigned;
}

const ControllerRegistration* Cluster::controller(NodeId id) const {
  const auto at = controllers_.find(id);
  return at == controllers_.end() ? nullptr : &at->second;
}

const BrokerRegistration* Cluster::owner_of_dir(DirectoryId directory) const {
  const auto at = dir_owners_.find(directory);
  return at == dir_owners_.end() ? nullptr : broker(at->second);
}

DirectoryId Cluster::default_dir(NodeId id) const {
  const BrokerRegistration* registration = broker(id);
  return registration ? registration->default_dir() : directory_unassigned;
}

void Cluster::exchange_broker(NodeId id, std::optional<BrokerRegistration>& other) {
  if (const BrokerRegistration* before = broker(id)) {
    for (DirectoryId directory : before->log_dirs) dir_owners_.erase(directory);
  }
  by_id_.forget(id);
  exchange_entry(brokers_, id, other);
  changed_brokers_.insert(id);
  ++broker_changes_;
  rack_layout_.reset();
  if (const BrokerRegistration* now = broker(id)) {
    for (DirectoryId directory : now->log_dirs) dir_owners_[directory] = id;
  }
}

void Cluster::exchange_controller(NodeId id, std::optional<ControllerRegistration>& other) {
  exchange_entry(controllers_, id, other);
}

}  // namespace hayward::core
