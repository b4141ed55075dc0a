// See acl_index.h.
#include "engine/core/authorizer/acl_index.h"

#include <algorithm>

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

}  // namespace

// An ACL with an unknown part gets an operation that no request has.
AclIndex::Entry AclIndex::entry_of(const Acl& acl) {
  const auto operation = unknown_parts(acl).any() ? static_cast<std::int8_t>(AclOperation::unknown) : acl.operation;
  return {acl.principal, acl.host, operation, acl.permission_type, range_of(acl)};
}

bool AclIndex::Entry::applies_to(const Requester& client) const {
  return host == acl_wildcard || host == client.host || (range && range->contains(client.address));
}

// Kafka takes an unknown pattern type for a prefix. So these resources have an ACL, and are not open to everyone.
AclIndex::ByName& AclIndex::names_of(const Acl& acl) {
  Section& section = sections_[acl.resource_type];
  return static_cast<PatternType>(acl.pattern_type) == PatternType::literal ? section.literal : section.prefixed;
}

void AclIndex::add(const Acl& acl) {
  ++size_;
  names_of(acl)[acl.resource_name].insert(entry_of(acl));
  if (denies_in_doubt(acl)) doubtful_[principal_in_doubt(acl)].insert(acl);
}

void AclIndex::remove(const Acl& acl) {
  HAYWARD_ASSERT(size_ > 0, "only an ACL that was added can be removed");
  --size_;
  ByName& names = names_of(acl);
  const auto at = names.find(acl.resource_name);
  HAYWARD_ASSERT(at != names.end(), "only an ACL that was added can be removed");
  const auto entry = at->second.find(entry_of(acl));
  HAYWARD_ASSERT(entry != at->second.end(), "only an ACL that was added can be removed");
  at->second.erase(entry);
  if (at->second.empty()) names.erase(at);
  if (!denies_in_doubt(acl)) return;
  const auto doubtful = doubtful_.find(principal_in_doubt(acl));
  HAYWARD_ASSERT(doubtful != doubtful_.end() && doubtful->second.contains(acl), "add() has put it there");
  doubtful->second.extract(acl);
  if (doubtful->second.empty()) doubtful_.erase(doubtful);
}

bool AclIndex::is_denied_in_doubt(const Requester& client, AclOperation operation, ResourceType type,
                                  std::string_view name) const {
  const auto has_denial = [&](std::string_view principal) {
    const auto at = doubtful_.find(principal);
    return at != doubtful_.end() && std::ranges::any_of(at->second, [&](const Acl& acl) {
             return may_cover(acl, operation, type, name) && entry_of(acl).applies_to(client);
           });
  };
  return (client.has_acls && has_denial(client.principal)) || has_denial(every_user);
}

std::vector<AclIndex::Match> AclIndex::matches(ResourceType type, std::string_view name) const {
  std::vector<Match> found;
  const auto section = sections_.find(static_cast<std::int8_t>(type));
  if (section == sections_.end()) return found;
  const auto& [literal, prefixed] = section->second;
  const auto add_literal = [&, &names = literal](std::string_view wanted) {
    const auto at = names.find(wanted);
    if (at != names.end()) found.push_back({&at->first, &at->second, PatternType::literal});
  };
  add_literal(name);
  if (name != acl_wildcard) add_literal(acl_wildcard);
  // Goes backwards through the sorted patterns and finds all prefixes of `name`, the longest first. If a pattern is not
  // a prefix of `name`, the remaining matches cannot be longer than the common beginning of this pattern and `name`. So
  // `rest` becomes this common beginning, and the search continues from there.
  std::string_view rest = name;
  auto at = prefixed.upper_bound(rest);
  while (at != prefixed.begin()) {
    --at;
    const std::size_t shared = common_prefix(rest, at->first);
    if (shared == at->first.size()) {
      found.push_back({&at->first, &at->second, PatternType::prefixed});
    } else {
      rest = rest.substr(0, shared);
      at = prefixed.upper_bound(rest);
    }
  }
  return found;
}

AclIndex::Verdict AclIndex::judge(const Entries& entries, const Requester& client, AclOperation operation) {
  Verdict verdict = Verdict::no_match;
  const auto check_entries_of = [&](std::string_view principal) {
    const auto [begin, end] = entries.equal_range(principal);
    for (auto entry = begin; entry != end && verdict != Verdict::denied; ++entry) {
      const auto permission = static_cast<AclPermission>(entry->permission);
      if (!entry->applies_to(client)) continue;
      if (!covers(permission, static_cast<AclOperation>(entry->operation), operation)) continue;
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
    const Verdict own = judge(*match.entries, client, operation);
    if (own == Verdict::denied) return own;
    if (own == Verdict::allowed) verdict = own;
  }
  return verdict;
}

AclIndex AclIndex::only(ResourceType type, std::string_view name) const {
  AclIndex result;
  result.doubtful_ = doubtful_;
  Section& section = result.sections_[static_cast<std::int8_t>(type)];
  for (const Match& match : matches(type, name)) {
    (match.pattern == PatternType::literal ? section.literal : section.prefixed).emplace(*match.name, *match.entries);
    result.size_ += match.entries->size();
  }
  return result;
}

}  // namespace hayward::core
