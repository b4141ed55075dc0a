// See acl_index.h.
#include "engine/core/authorizer/acl_index.h"

#include <algorithm>
#include <utility>

#include "engine/core/authorizer/acl_meaning.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

constexpr std::string_view every_user = "User:*";

std::size_t common_prefix(std::string_view a, std::string_view b) {
  return static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

// Whether an ACL for the operation `acl` applies to the operation `requested`.
bool covers(AclPermission permission, AclOperation acl, AclOperation requested) {
  if (acl == AclOperation::all || acl == requested) return true;
  if (permission != AclPermission::allow) return false;
  switch (requested) {
    case AclOperation::describe:
      return acl == AclOperation::read || acl == AclOperation::write || acl == AclOperation::remove ||
             acl == AclOperation::alter;
    case AclOperation::describe_configs: return acl == AclOperation::alter_configs;
    default: return false;
  }
}

bool denies_in_doubt(const Acl& acl) { return denies(acl) && unknown_parts(acl).any(); }

std::string principal_in_doubt(const Acl& acl) {
  return unknown_parts(acl).principal ? std::string(every_user) : acl.principal;
}

// Whether the known parts of a denying ACL fit the request.
bool may_cover(const Acl& acl, AclOperation operation, ResourceType type, std::string_view name) {
  const UnknownParts unknown = unknown_parts(acl);
  if (!unknown.resource_type && static_cast<ResourceType>(acl.resource_type) != type) return false;
  if (!unknown.operation && !covers(AclPermission::deny, static_cast<AclOperation>(acl.operation), operation))
    return false;
  switch (static_cast<PatternType>(acl.pattern_type)) {
    case PatternType::literal: return acl.resource_name == name || acl.resource_name == acl_wildcard;
    case PatternType::prefixed: return name.starts_with(acl.resource_name);
    default: return true;
  }
}

bool fits_host(const Acl& acl, const AddressRange* range, const Requester& client) {
  return acl.host == acl_wildcard || acl.host == client.host || (range != nullptr && range->contains(client.address));
}

// Kafka takes an unknown pattern type for a prefix. So these resources have an ACL, and are not open to everyone.
PatternType pattern_of(const Acl& acl) {
  return static_cast<PatternType>(acl.pattern_type) == PatternType::literal ? PatternType::literal
                                                                            : PatternType::prefixed;
}

bool is_about(const Acl& acl, ResourceType type, std::string_view name) {
  return static_cast<ResourceType>(acl.resource_type) == type && acl.resource_name == name;
}

}  // namespace

const Acl& AclIndex::add(Acl acl) {
  ++size_;
  if (pattern_of(acl) == PatternType::prefixed) ++prefixes_[acl.resource_type][acl.resource_name];
  if (denies_in_doubt(acl)) doubtful_[principal_in_doubt(acl)].insert(acl);
  auto& [added, stored] = *acls_.try_emplace(acls_.end(), std::move(acl));
  if (++stored.count > 1) return added;
  if (const auto range = range_of(added)) stored.range = std::make_shared<const AddressRange>(*range);
  return added;
}

void AclIndex::remove(const Acl& acl) {
  const auto at = acls_.find(acl);
  HAYWARD_ASSERT(at != acls_.end(), "only an ACL that was added can be removed");
  --size_;
  if (pattern_of(acl) == PatternType::prefixed) {
    auto& prefixes = prefixes_[acl.resource_type];
    if (--prefixes[acl.resource_name] == 0) prefixes.erase(acl.resource_name);
  }
  if (denies_in_doubt(acl)) {
    const auto doubtful = doubtful_.find(principal_in_doubt(acl));
    HAYWARD_ASSERT(doubtful != doubtful_.end() && doubtful->second.contains(acl), "add() has put it there");
    doubtful->second.extract(acl);
    if (doubtful->second.empty()) doubtful_.erase(doubtful);
  }
  if (--at->second.count == 0) acls_.erase(at);  // comes last, because `acl` may be the stored one
}

bool AclIndex::is_denied_in_doubt(const Requester& client, AclOperation operation, ResourceType type,
                                  std::string_view name) const {
  const auto has_denial = [&](std::string_view principal) {
    const auto at = doubtful_.find(principal);
    return at != doubtful_.end() && std::ranges::any_of(at->second, [&](const Acl& acl) {
             if (!may_cover(acl, operation, type, name)) return false;
             const std::optional<AddressRange> range = range_of(acl);
             return fits_host(acl, range ? &*range : nullptr, client);
           });
  };
  return (client.has_acls && has_denial(client.principal)) || has_denial(every_user);
}

std::vector<AclIndex::Match> AclIndex::matches(ResourceType type, std::string_view name) const {
  std::vector<Match> found;
  const auto add_literal = [&](std::string_view wanted) {
    constexpr auto literal = static_cast<std::int8_t>(PatternType::literal);
    const auto at = acls_.lower_bound(Start{static_cast<std::int8_t>(type), wanted, literal, ""});
    if (at != acls_.end() && is_about(at->first, type, wanted) && at->first.pattern_type == literal)
      found.push_back({wanted, PatternType::literal});
  };
  add_literal(name);
  if (name != acl_wildcard) add_literal(acl_wildcard);
  const auto of_type = prefixes_.find(static_cast<std::int8_t>(type));
  if (of_type == prefixes_.end()) return found;
  const auto& prefixed = of_type->second;
  // Goes backwards through the sorted patterns and finds all prefixes of `name`, the longest first. If a pattern is not
  // a prefix of `name`, the remaining matches cannot be longer than the common beginning of this pattern and `name`. So
  // `rest` becomes this common beginning, and the search continues from there.
  std::string_view rest = name;
  auto at = prefixed.upper_bound(rest);
  while (at != prefixed.begin()) {
    --at;
    const std::size_t shared = common_prefix(rest, at->first);
    if (shared == at->first.size()) {
      found.push_back({at->first, PatternType::prefixed});
    } else {
      rest = rest.substr(0, shared);
      at = prefixed.upper_bound(rest);
    }
  }
  return found;
}

AclIndex::Verdict AclIndex::judge(ResourceType type, const Match& match, const Requester& client,
                                  AclOperation operation) const {
  Verdict verdict = Verdict::no_match;
  const auto check_entries_of = [&](std::string_view principal) {
    const Start start{static_cast<std::int8_t>(type), match.name, static_cast<std::int8_t>(match.pattern), principal};
    for (auto at = acls_.lower_bound(start); at != acls_.end() && verdict != Verdict::denied; ++at) {
      const auto& [acl, stored] = *at;
      if (start_of(acl) != start) return;
      const auto permission = static_cast<AclPermission>(acl.permission_type);
      if (!fits_host(acl, stored.range.get(), client) || unknown_parts(acl).any()) continue;
      if (!covers(permission, static_cast<AclOperation>(acl.operation), operation)) continue;
      verdict = permission == AclPermission::allow ? Verdict::allowed : Verdict::denied;
    }
  };
  if (client.has_acls) check_entries_of(client.principal);
  if (verdict != Verdict::denied) check_entries_of(every_user);
  return verdict;
}

AclIndex::Verdict AclIndex::judge(const Requester& client, AclOperation operation, ResourceType type,
                                  std::string_view name) const {
  if (is_denied_in_doubt(client, operation, type, name)) return Verdict::denied;
  const std::vector<Match> found = matches(type, name);
  if (found.empty()) return Verdict::no_acls;
  Verdict verdict = Verdict::no_match;
  for (const Match& match : found) {
    const Verdict own = judge(type, match, client, operation);
    if (own == Verdict::denied) return own;
    if (own == Verdict::allowed) verdict = own;
  }
  return verdict;
}

AclIndex AclIndex::only(ResourceType type, std::string_view name) const {
  AclIndex result;
  for (const Match& match : matches(type, name)) {
    auto at = acls_.lower_bound(Start{static_cast<std::int8_t>(type), match.name, std::int8_t{INT8_MIN}, ""});
    for (; at != acls_.end() && is_about(at->first, type, match.name); ++at) {
      if (pattern_of(at->first) != match.pattern) continue;
      result.acls_.insert(result.acls_.end(), *at);
      result.size_ += at->second.count;
      if (match.pattern == PatternType::prefixed)
        result.prefixes_[at->first.resource_type][at->first.resource_name] += at->second.count;
    }
  }
  result.doubtful_ = doubtful_;
  return result;
}

}  // namespace hayward::core
