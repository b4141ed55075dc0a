// The ACLs, SCRAM credentials and delegation tokens in the image.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "engine/core/image/sorted_blocks.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/uuid.h"

namespace hayward::core {

// The types and the operation are stored as Kafka's ids of ResourceType, PatternType, AclOperation and
// AclPermissionType.
struct Acl {
  std::int8_t resource_type = 0;
  std::string resource_name;
  std::int8_t pattern_type = 0;
  std::string principal;
  std::string host;
  std::int8_t operation = 0;
  std::int8_t permission_type = 0;
  friend auto operator<=>(const Acl&, const Acl&) = default;
};

// An entry is stored apart from its id, so that a search reads only ids.
struct AclSlot {
  Uuid id;
  std::unique_ptr<std::pair<const Uuid, Acl>> entry;
  const std::pair<const Uuid, Acl>& operator*() const { return *entry; }
};

// Readers can use this like a std::map.
class AclsById : public SortedBlocks<AclSlot> {
 public:
  using key_type = Uuid;
  using mapped_type = Acl;
  using const_iterator = Iterator;

  Iterator lower_bound(Uuid id) const;
  Iterator find(Uuid id) const;
};

class Acls {
 public:
  Acls() = default;
  Acls(Acls&&) = default;
  Acls& operator=(Acls&&) = default;

  // All ACLs in ascending order of id.
  const AclsById& all() const { return by_id_; }
  const Acl* find(Uuid id) const;
  // Returns whether an ACL with the same values is stored, under any id.
  bool contains(const Acl& acl) const;

  // The ACLs in ascending order of resource type, then name, then the other fields.
  using Entry = std::pair<const Uuid, Acl>;
  using Range = std::ranges::subrange<SortedBlocks<const Entry*>::Iterator>;
  Range by_value() const { return {by_value_.begin(), by_value_.end()}; }
  Range of_type(std::int8_t resource_type) const;
  Range of_resource(std::int8_t resource_type, std::string_view name) const;
  Range of_principal(std::int8_t resource_type, std::string_view name, std::int8_t pattern_type,
                     std::string_view principal) const;
  // The resource types that occur in stored ACLs, in ascending order.
  std::vector<std::int8_t> resource_types() const;

  // Swaps the present ACL with `other`. Swapping again undoes the change.
  void exchange(Uuid id, std::optional<Acl>& other);

 private:
  SortedBlocks<const Entry*>::Iterator lower_bound(const Acl& acl, Uuid id = {}) const;

  AclsById by_id_;
  SortedBlocks<const Entry*> by_value_;  // points into by_id_; equal ACLs are in ascending order of id
};

struct ScramKey {
  std::string user;
  std::int8_t mechanism = 0;  // 1 is SCRAM-SHA-256, 2 is SCRAM-SHA-512
  friend auto operator<=>(const ScramKey&, const ScramKey&) = default;
};

struct ScramCredential {
  Buffer salt;
  Buffer stored_key;
  Buffer server_key;
  std::int32_t iterations = 0;
  friend bool operator==(const ScramCredential&, const ScramCredential&) = default;
};

class Scram {
 public:
  // All credentials in ascending order of user, then mechanism.
  const std::map<ScramKey, ScramCredential>& all() const { return credentials_; }
  const ScramCredential* find(std::string_view user, std::int8_t mechanism) const;

  // Swaps the present credential with `other`. Swapping again undoes the change.
  void exchange(const ScramKey& key, std::optional<ScramCredential>& other);

 private:
  std::map<ScramKey, ScramCredential> credentials_;
};

// Principals have the form "Type:name". Times are in ms since 1970-01-01 UTC.
struct DelegationToken {
  std::string token_id;
  std::string owner;
  std::string requester;
  std::vector<std::string> renewers;
  std::int64_t issue_timestamp_ms = 0;
  std::int64_t max_timestamp_ms = 0;
  std::int64_t expiration_timestamp_ms = 0;
  friend bool operator==(const DelegationToken&, const DelegationToken&) = default;
};

class DelegationTokens {
 public:
  // All delegation tokens in ascending order of token id.
  const std::map<std::string, DelegationToken, std::less<>>& all() const { return tokens_; }
  const DelegationToken* find(std::string_view token_id) const;

  // Swaps the present token with `other`. Swapping again undoes the change.
  void exchange(const std::string& token_id, std::optional<DelegationToken>& other);

 private:
  std::map<std::string, DelegationToken, std::less<>> tokens_;
};

}  // namespace hayward::core
