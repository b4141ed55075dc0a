// See authorizer.h.
#include "engine/core/authorizer/authorizer.h"

#include <algorithm>

#include "engine/core/authorizer/acl_meaning.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

// The shards ask their copy of the rules only about CLUSTER_ACTION (shards/cluster_access.h). A copy costs time for
// each ACL of the cluster resource, and every producer may have one, so other operations must not cause a new copy.
bool is_about_cluster_action(const Acl& acl) {
  const UnknownParts unknown = unknown_parts(acl);
  const auto operation = static_cast<AclOperation>(acl.operation);
  return (acl.resource_type == static_cast<std::int8_t>(ResourceType::cluster) || unknown.resource_type) &&
         (operation == AclOperation::cluster_action || operation == AclOperation::all || unknown.operation);
}

// With allow.everyone.if.no.acl.found, this depends on whether the cluster resource has an ACL for any operation.
Decision cluster_action_of_stranger(const AccessRules& rules) {
  const Requester stranger{.principal = "", .host = std::string(acl_wildcard), .has_acls = false};
  return rules.decide(stranger, AclOperation::cluster_action, ResourceType::cluster, cluster_resource_name);
}

}  // namespace

bool Authorizer::update(Uuid id, std::optional<Acl> acl) {
  bool about_cluster = false;
  if (const auto previous = acls_.find(id); previous != acls_.end()) {
    const Acl& old = *previous->second;
    about_cluster = is_about_cluster_action(old);
    save_before_change(old);
    rules_.remove(old);
    acls_.erase(previous);
  }
  if (!acl) return about_cluster;
  about_cluster |= is_about_cluster_action(*acl);
  save_before_change(*acl);
  acls_.emplace(id, &rules_.add(std::move(*acl)));
  return about_cluster;
}

bool Authorizer::replace(const Acls& committed) {
  const Decision before = cluster_action_of_stranger(rules_);
  bool about_cluster = false;
  while (!acls_.empty()) about_cluster |= update(acls_.begin()->first, std::nullopt);
  std::vector<std::pair<Uuid, const Acl*>> by_id;
  by_id.reserve(committed.all().size());
  for (const auto& [id, acl] : committed.by_value()) {
    about_cluster |= is_about_cluster_action(acl);
    save_before_change(acl);
    by_id.emplace_back(id, &rules_.add(acl));
  }
  std::ranges::sort(by_id, {}, [](const auto& entry) -> const Uuid& { return entry.first; });
  acls_.insert(by_id.begin(), by_id.end());
  return about_cluster || cluster_action_of_stranger(rules_) != before;
}

void Authorizer::save_before_change(const Acl& acl) {
  for (const std::weak_ptr<FrozenAcls>& view : views_) {
    if (const auto used = view.lock()) used->save_before_change(acl);
  }
}

std::shared_ptr<FrozenAcls> Authorizer::freeze() const {
  std::erase_if(views_, [](const std::weak_ptr<FrozenAcls>& view) { return view.expired(); });
  auto view = std::make_shared<FrozenAcls>(MapEntries(rules_.sorted()));
  views_.push_back(view);
  return view;
}

void Authorizer::prepare(std::vector<CommittedAcl> changes) {
  HAYWARD_ASSERT(!rules_.ready(), "changes of rules that are in use must be published");
  for (auto& [id, acl] : changes) update(id, std::move(acl));
}

bool Authorizer::catch_up(std::vector<CommittedAcl> changes) {
  bool about_cluster = !rules_.ready();
  rules_.set_ready(true);
  if (changes.empty()) return about_cluster;
  const Decision before = cluster_action_of_stranger(rules_);
  for (auto& [id, acl] : changes) about_cluster |= update(id, std::move(acl));
  return about_cluster || cluster_action_of_stranger(rules_) != before;
}

}  // namespace hayward::core
