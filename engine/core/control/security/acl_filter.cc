// See acl_filter.h.
#include "engine/core/control/security/acl_filter.h"

#include <vector>

namespace hayward::core {
namespace {

constexpr std::int8_t any = 1;  // the code of ANY, which is the same for all fields of an ACL

bool fits(std::int8_t wanted, std::int8_t code) { return wanted == any || wanted == code; }
bool fits(const std::optional<std::string_view>& wanted, std::string_view text) { return !wanted || *wanted == text; }

template <class Code>
bool is_within(Code code, Code last) {
  return code > Code::unknown && code <= last;
}

}  // namespace

bool is_known(ResourceType code) { return is_within(code, ResourceType::user); }
bool is_known(PatternType code) { return is_within(code, PatternType::prefixed); }
bool is_known(AclOperation code) { return is_within(code, AclOperation::two_phase_commit); }
bool is_known(AclPermission code) { return is_within(code, AclPermission::allow); }

bool AclFilter::matches(const Acl& acl) const {
  const bool by_match = pattern_type == static_cast<std::int8_t>(PatternType::match);
  if (!fits(resource_type, acl.resource_type) || !(by_match || fits(pattern_type, acl.pattern_type))) return false;
  if (!fits(operation, acl.operation) || !fits(permission_type, acl.permission_type)) return false;
  if (!fits(principal, acl.principal) || !fits(host, acl.host)) return false;
  if (!by_match || !resource_name) return fits(resource_name, acl.resource_name);
  switch (static_cast<PatternType>(acl.pattern_type)) {
    case PatternType::literal: return *resource_name == acl.resource_name || acl.resource_name == acl_wildcard;
    case PatternType::prefixed: return resource_name->starts_with(acl.resource_name);
    default: return false;
  }
}

bool AclFilter::has_unknown_pattern() const {
  return !is_known(static_cast<ResourceType>(resource_type)) || !is_known(static_cast<PatternType>(pattern_type));
}

bool AclFilter::has_unknown_entry() const {
  return !is_known(static_cast<AclOperation>(operation)) || !is_known(static_cast<AclPermission>(permission_type));
}

namespace {

// If a resource name is longer than this, a walk over all ACLs of the resource type is cheaper than one lookup for each
// prefix of the name.
constexpr std::size_t max_name_for_lookups = 256;

// A resource can have ACLs for thousands of principals. They are sorted by pattern type first, so each pattern type of
// the resource has its own range for the filter's principal.
void add_resource(const Acls& acls, std::int8_t type, std::string_view name, const AclFilter& filter,
                  std::vector<Acls::Range>& ranges) {
  const Acls::Range all = acls.of_resource(type, name);
  if (!filter.principal || all.empty()) return ranges.push_back(all);
  for (auto at = all.begin(); at != all.end();) {
    const std::int8_t pattern = at->second.pattern_type;
    ranges.push_back(acls.of_principal(type, name, pattern, *filter.principal));
    at = pattern == INT8_MAX ? all.end()
                             : acls.of_principal(type, name, static_cast<std::int8_t>(pattern + 1), "").begin();
  }
}

// The ranges of the index that can hold matches. They do not overlap.
std::vector<Acls::Range> ranges_of(const Acls& acls, const AclFilter& filter) {
  std::vector<std::int8_t> types{filter.resource_type};
  if (filter.resource_type == any) types = acls.resource_types();
  const bool by_match = filter.pattern_type == static_cast<std::int8_t>(PatternType::match);
  std::vector<Acls::Range> ranges;
  for (const std::int8_t type : types) {
    if (!filter.resource_name || (by_match && filter.resource_name->size() > max_name_for_lookups)) {
      ranges.push_back(acls.of_type(type));
      continue;
    }
    const std::string_view name = *filter.resource_name;
    if (!by_match && filter.pattern_type != any && filter.principal) {
      ranges.push_back(acls.of_principal(type, name, filter.pattern_type, *filter.principal));
      continue;
    }
    add_resource(acls, type, name, filter, ranges);
    if (!by_match) continue;
    for (std::size_t length = 0; length < name.size(); ++length) {
      add_resource(acls, type, name.substr(0, length), filter, ranges);
    }
    if (!name.starts_with(acl_wildcard)) add_resource(acls, type, acl_wildcard, filter, ranges);
  }
  return ranges;
}

}  // namespace

AclSearch::AclSearch(const Acls& acls, const AclFilter& filter) : filter_(filter), ranges_(ranges_of(acls, filter)) {}

const Acls::Entry* AclSearch::next(WalkBudget& budget) {
  constexpr std::size_t lookup_cost = 10;  // one lookup takes about as long as visiting 10 ACLs
  while (!done() && !budget.spent()) {
    Acls::Range& range = ranges_[range_];
    budget.charge(range.empty() ? lookup_cost : 1);
    if (range.empty()) {
      ++range_;
      continue;
    }
    const Acls::Entry* entry = &range.front();
    range.advance(1);
    if (filter_.matches(entry->second)) return entry;
  }
  return nullptr;
}

}  // namespace hayward::core
