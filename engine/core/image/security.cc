// Lookups in ACLs, SCRAM credentials and delegation tokens, and changes to them. See security.h.
// Owner: engine/core/image. Runs on shard 0.
#include "engine/core/image/security.h"

#include <limits>

#include "engine/core/image/exchange.h"

namespace hayward::core {
namespace {

// Returns an entry that sorts before every ACL of this resource.
Acl lowest_entry_of_resource(std::int8_t resource_type, std::string_view name) {
  constexpr std::int8_t least = std::numeric_limits<std::int8_t>::min();
  return {resource_type, std::string(name), least, "", "", least, least};
}

}  // namespace

AclsById::Iterator AclsById::lower_bound(Uuid id) const {
  return partition_point([id](const AclSlot& slot) { return slot.id < id; });
}

AclsById::Iterator AclsById::find(Uuid id) const {
  const Iterator at = lower_bound(id);
  return at != end() && at.item().id == id ? at : end();
}

SortedBlocks<const Acls::Entry*>::Iterator Acls::lower_bound(const Acl& acl, Uuid id) const {
  return by_value_.partition_point([&](const Entry* entry) {
    const auto order = entry->second <=> acl;
    return order == 0 ? entry->first < id : order < 0;
  });
}

const Acl* Acls::find(Uuid id) const {
  const auto at = by_id_.find(id);
  return at == by_id_.end() ? nullptr : &at->second;
}

bool Acls::contains(const Acl& acl) const {
  const auto at = lower_bound(acl);
  return at != by_value_.end() && at->second == acl;
}

Acls::Range Acls::of_type(std::int8_t resource_type) const {
  const auto end = resource_type == std::numeric_limits<std::int8_t>::max()
                       ? by_value_.end()
                       : lower_bound(lowest_entry_of_resource(static_cast<std::int8_t>(resource_type + 1), ""));
  return {lower_bound(lowest_entry_of_resource(resource_type, "")), end};
}

Acls::Range Acls::of_resource(std::int8_t resource_type, std::string_view name) const {
  std::string next(name);
  next += '\0';
  return {lower_bound(lowest_entry_of_resource(resource_type, name)),
          lower_bound(lowest_entry_of_resource(resource_type, next))};
}

Acls::Range Acls::of_principal(std::int8_t resource_type, std::string_view name, std::int8_t pattern_type,
                               std::string_view principal) const {
  Acl first = lowest_entry_of_resource(resource_type, name);
  first.pattern_type = pattern_type;
  first.principal = principal;
  Acl behind = first;
  behind.principal += '\0';
  return {lower_bound(first), lower_bound(behind)};
}

std::vector<std::int8_t> Acls::resource_types() const {
  std::vector<std::int8_t> types;
  for (auto at = by_value_.begin(); at != by_value_.end(); at = of_type(types.back()).end()) {
    types.push_back(at->second.resource_type);
  }
  return types;
}

void Acls::exchange(Uuid id, std::optional<Acl>& other) {
  auto at = by_id_.lower_bound(id);
  std::optional<Acl> before;
  if (at != by_id_.end() && at.item().id == id) {
    by_value_.erase(lower_bound(at->second, id));
    before = std::move(at.item().entry->second);
    by_id_.erase(at);
    if (other) at = by_id_.lower_bound(id);
  }
  if (other) {
    auto entry = std::make_unique<Entry>(id, std::move(*other));
    by_value_.insert(lower_bound(entry->second, id), entry.get());
    by_id_.insert(at, {id, std::move(entry)});
  }
  other = std::move(before);
}

const ScramCredential* Scram::find(std::string_view user, std::int8_t mechanism) const {
  const auto at = credentials_.find(ScramKey{std::string(user), mechanism});
  return at == credentials_.end() ? nullptr : &at->second;
}

void Scram::exchange(const ScramKey& key, std::optional<ScramCredential>& other) {
  exchange_entry(credentials_, key, other);
}

const DelegationToken* DelegationTokens::find(std::string_view token_id) const {
  const auto at = tokens_.find(token_id);
  return at == tokens_.end() ? nullptr : &at->second;
}

void DelegationTokens::exchange(const std::string& token_id, std::optional<DelegationToken>& other) {
  exchange_entry(tokens_, token_id, other);
}

}  // namespace hayward::core
