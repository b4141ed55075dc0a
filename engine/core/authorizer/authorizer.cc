// See authorizer.h.
#include "engine/core/authorizer/authorizer.h"

#include <algorithm>

#include "engine/core/authorizer/acl_meaning.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

bool is_about_cluster(const Acl& acl) {
  return acl.resource_type == static_cast<std::int8_t>(ResourceType::cluster) || unknown_parts(acl).resource_type;
}

}  // namespace

bool Authorizer::update(Uuid id, std::optional<Acl> acl) {
  bool about_cluster = false;
  if (const auto previous = acls_.find(id); previous != acls_.end()) {
    const Acl& old = *previous->second;
    about_cluster = is_about_cluster(old);
    save_before_change(old);
    rules_.remove(old);
    acls_.erase(previous);
  }
  if (!acl) return about_cluster;
  about_cluster |= is_about_cluster(*acl);
  save_before_change(*acl);
  acls_.emplace(id, &rules_.add(std::move(*acl)));
  return about_cluster;
}

bool Authorizer::replace(const Acls& committed) {
  bool about_cluster = false;
  while (!acls_.empty()) about_cluster |= update(acls_.begin()->first, std::nullopt);
  std::vector<std::pair<Uuid, const Acl*>> by_id;
  by_id.reserve(committed.all().size());
  for (const auto& [id, acl] : committed.by_value()) {
    about_cluster |= is_about_cluster(acl);
    save_before_change(acl);
    by_id.emplace_back(id, &rules_.add(acl));
  }
  std::ranges::sort(by_id, {}, [](const auto& entry) -> const Uuid& { return entry.first; });
  acls_.insert(by_id.begin(), by_id.end());
  return about_cluster;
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
  for (auto& [id, acl] : changes) about_cluster |= update(id, std::move(acl));
  return about_cluster;
}

}  // namespace hayward::core
