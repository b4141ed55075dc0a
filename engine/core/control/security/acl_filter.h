// AclFilter: selects the ACLs that DescribeAcls returns and DeleteAcls removes.
// Owner: engine/core/control. Runs on shard 0.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "engine/core/authorizer/acl_codes.h"
#include "engine/core/image/security.h"
#include "engine/core/image/walk_budget.h"

namespace hayward::core {

// The codes are those of the request, and may be invalid. The texts are views of the request; nullopt matches any text.
struct AclFilter {
  std::int8_t resource_type = 0;
  std::optional<std::string_view> resource_name;
  std::int8_t pattern_type = 0;
  std::optional<std::string_view> principal;
  std::optional<std::string_view> host;
  std::int8_t operation = 0;
  std::int8_t permission_type = 0;

  // The code ANY (1) matches every code. With the pattern type MATCH, the filter selects all ACLs that apply to a
  // resource with the name `resource_name`: literal ones, prefixed ones, and the wildcard.
  bool matches(const Acl& acl) const;
  // Kafka cannot parse a request with a code of 0 (UNKNOWN) and closes the connection. We do the same.
  bool has_zero_code() const {
    return resource_type == 0 || pattern_type == 0 || operation == 0 || permission_type == 0;
  }
  // True if the resource type or the pattern type has a code that Kafka does not define.
  bool has_unknown_pattern() const;
  // True if the operation or the permission type has a code that Kafka does not define.
  bool has_unknown_entry() const;
};

// Finds the ACLs that a filter matches. A filter with a resource name only looks at the ACLs that can match the name. A
// filter without a name looks at all ACLs of its resource type. The ACLs must not change during the search.
class AclSearch {
 public:
  AclSearch(const Acls& acls, const AclFilter& filter);

  // Returns the next match. Returns nullptr if the search is done, or if the budget is used up.
  const Acls::Entry* next(WalkBudget& budget);
  bool done() const { return range_ == ranges_.size(); }

 private:
  AclFilter filter_;
  std::vector<Acls::Range> ranges_;
  std::size_t range_ = 0;  // the earlier ones are done
};

// The size of the texts with which a response shows the ACL.
inline std::size_t text_bytes(const Acl& acl) {
  return acl.resource_name.size() + acl.principal.size() + acl.host.size();
}

// The filter of a DescribeAclsRequest, or one filter of a DeleteAclsRequest.
template <class Message>
AclFilter filter_of(const Message& message) {
  return {message.resource_type_filter, message.resource_name_filter, message.pattern_type_filter,
          message.principal_filter,     message.host_filter,          message.operation,
          message.permission_type};
}

// Whether Kafka defines `code`. False for UNKNOWN (0), but true for codes that only filters can use (ANY, MATCH).
bool is_known(ResourceType code);
bool is_known(PatternType code);
bool is_known(AclOperation code);
bool is_known(AclPermission code);

}  // namespace hayward::core
