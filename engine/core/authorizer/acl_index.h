// AclIndex: finds the ACLs for a request quickly. It sorts them by resource type, then by pattern, then by principal.
// The cost of a decision depends on the number of matching patterns and on the entries of the principal, not on the
// total number of ACLs.
// Owner: an AccessRules object. Runs on any shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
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

  void add(const Acl& acl);
  // `acl` must have been added before.
  void remove(const Acl& acl);

  // A matching DENY has priority over every ALLOW. A permission for READ, WRITE, DELETE or ALTER includes DESCRIBE, and
  // one for ALTER_CONFIGS includes DESCRIBE_CONFIGS. acl_meaning.h has the rules for ACLs with unknown parts.
  Verdict judge(const Requester& client, AclOperation operation, ResourceType type, std::string_view name) const;

  // Returns an index that contains only the ACLs for this resource.
  AclIndex only(ResourceType type, std::string_view name) const;

  std::size_t size() const { return size_; }

 private:
  struct Entry {
    std::string principal;
    std::string host;
    std::int8_t operation = 0;
    std::int8_t permission = 0;
    std::optional<AddressRange> range{};  // set if `host` is an address range

    auto key() const { return std::tie(principal, host, operation, permission); }
    bool applies_to(const Requester& client) const;
    friend auto operator<=>(const Entry& a, const Entry& b) { return a.key() <=> b.key(); }
  };
  struct ByPrincipal {
    using is_transparent = void;
    bool operator()(const Entry& a, const Entry& b) const { return a < b; }
    bool operator()(const Entry& a, std::string_view b) const { return a.principal < b; }
    bool operator()(std::string_view a, const Entry& b) const { return a < b.principal; }
  };
  // A multiset, because several ACL ids can have the same entry.
  using Entries = std::multiset<Entry, ByPrincipal>;
  using ByName = std::map<std::string, Entries, std::less<>>;
  struct Section {
    ByName literal;
    ByName prefixed;
  };
  struct Match {
    const std::string* name;
    const Entries* entries;
    PatternType pattern;
  };

  static Entry entry_of(const Acl& acl);
  ByName& names_of(const Acl& acl);
  bool is_denied_in_doubt(const Requester& client, AclOperation operation, ResourceType type,
                          std::string_view name) const;
  std::vector<Match> matches(ResourceType type, std::string_view name) const;
  static Verdict judge(const Entries& entries, const Requester& client, AclOperation operation);

  std::map<std::int8_t, Section> sections_;  // by resource type
  // The denying ACLs with unknown parts, by principal; under User:* if that is the unknown part. They are also in
  // `sections_`, where they only count as ACLs of their own resource.
  std::map<std::string, std::multiset<Acl>, std::less<>> doubtful_;
  std::size_t size_ = 0;
};

}  // namespace hayward::core
