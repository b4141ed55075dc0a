// AclIndex: finds the ACLs for a request quickly. It sorts them by resource, then by pattern type, then by principal.
// The cost of a decision depends on the number of matching patterns and on the entries of the principal, not on the
// total number of ACLs.
// Owner: an AccessRules object. Runs on any shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "engine/core/authorizer/acl_codes.h"
#include "engine/core/authorizer/address_range.h"
#include "engine/core/image/security.h"

namespace hayward::core {

// The client whose access is checked, in the form that ACLs use.
struct Requester {
  std::string principal;  // "User:alice"
  std::string host;       // see to_host_text() in access_rules.h
  // False if the type of the principal contains a ':'. No ACL can name such a client, so only ACLs for User:* apply.
  bool has_acls = true;
  ClientAddress address{};
};

class AclIndex {
 public:
  enum class Verdict : std::uint8_t {
    no_acls,   // the resource has no ACLs
    no_match,  // the resource has ACLs, but none for this client and operation
    allowed,
    denied,
  };

  struct Stored {
    std::size_t count = 0;                      // several ids can have the same ACL
    std::shared_ptr<const AddressRange> range;  // null unless the host is an address range
  };
  // The first fields of an ACL: resource type, resource name, pattern type and principal.
  using Start = std::tuple<std::int8_t, std::string_view, std::int8_t, std::string_view>;
  struct Ascending {
    using is_transparent = void;
    bool operator()(const Acl& a, const Acl& b) const { return a < b; }
    bool operator()(const Acl& a, const Start& b) const { return start_of(a) < b; }
  };
  using Sorted = std::map<Acl, Stored, Ascending>;

  // Returns the stored ACL, which stays valid until it has been removed as often as it was added. An ACL that sorts
  // after all others needs no search.
  const Acl& add(Acl acl);
  // `acl` must have been added before.
  void remove(const Acl& acl);

  // A matching DENY has priority over every ALLOW. A permission for READ, WRITE, DELETE or ALTER includes DESCRIBE, and
  // one for ALTER_CONFIGS includes DESCRIBE_CONFIGS. acl_meaning.h has the rules for ACLs with unknown parts.
  Verdict judge(const Requester& client, AclOperation operation, ResourceType type, std::string_view name) const;

  // Returns an index that contains only the ACLs for this resource.
  AclIndex only(ResourceType type, std::string_view name) const;

  std::size_t size() const { return size_; }
  const Sorted& sorted() const { return acls_; }

 private:
  // A pattern that has ACLs. Each pattern type other than `literal` counts as `prefixed`.
  struct Match {
    std::string_view name;
    PatternType pattern;
  };

  static Start start_of(const Acl& acl) {
    return {acl.resource_type, acl.resource_name, acl.pattern_type, acl.principal};
  }
  bool is_denied_in_doubt(const Requester& client, AclOperation operation, ResourceType type,
                          std::string_view name) const;
  std::vector<Match> matches(ResourceType type, std::string_view name) const;
  Verdict judge(ResourceType type, const Match& match, const Requester& client, AclOperation operation) const;

  Sorted acls_;
  // For each resource type, the prefixes in `acls_` with the number of their ACLs.
  std::map<std::int8_t, std::map<std::string, std::size_t, std::less<>>> prefixes_;
  // The denying ACLs with unknown parts, by principal; under User:* if that is the unknown part. They are also in
  // `acls_`, where they only count as ACLs of their own resource.
  std::map<std::string, std::multiset<Acl>, std::less<>> doubtful_;
  std::size_t size_ = 0;
};

}  // namespace hayward::core
