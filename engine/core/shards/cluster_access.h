// Decides whether a client may do CLUSTER_ACTION, which every heartbeat needs. Keeps the access rules that shard 0
// published last and caches the decisions for each client and address. Denies everything until the first rules arrive.
// Owner: ShardLeases. Any shard; each shard has its own.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "engine/core/authorizer/access_rules.h"
#include "engine/core/event.h"
#include "engine/core/limits.h"
#include "engine/core/types.h"

namespace hayward::core {

class ClusterAccess {
 public:
  // `rules` come from AccessRules::cluster_only. All shards share this object, so it must never change.
  void replace(std::shared_ptr<const AccessRules> rules) {
    rules_ = std::move(rules);
    decisions_.clear();
    decision_count_ = 0;
  }

  // Returns whether the client of `request` may do CLUSTER_ACTION.
  bool allows(const Request& request) {
    if (rules_ == nullptr) return false;
    if (!rules_->enabled()) return true;
    const ClientAddress& address = request.client_address;
    const std::string_view user = request.client == nullptr ? "ANONYMOUS" : std::string_view(request.client->name);
    const Key key{address.length, address.bytes};
    const auto of_user = decisions_.find(user);
    if (of_user != decisions_.end()) {
      if (const auto known = of_user->second.find(key); known != of_user->second.end()) return known->second;
    }
    const Decision decision = rules_->decide(requester("User", user, address), AclOperation::cluster_action,
                                             ResourceType::cluster, cluster_resource_name);
    if (++decision_count_ >= max_decisions) {
      decisions_.clear();
      decision_count_ = 1;
    }
    decisions_[std::string(user)].emplace(key, decision == Decision::allowed);
    return decision == Decision::allowed;
  }

 private:
  using Key = std::pair<std::uint8_t, std::array<std::uint8_t, 16>>;

  std::shared_ptr<const AccessRules> rules_;
  std::map<std::string, std::map<Key, bool>, std::less<>> decisions_;  // by user and address
  std::size_t decision_count_ = 0;
};

}  // namespace hayward::core
