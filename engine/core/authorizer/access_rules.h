// AccessRules: decides whether a client may do an operation, like Kafka's StandardAuthorizer. The rules consist of the
// super users, the ACLs, and a default for resources without ACLs. Until the ACLs are known, only super users may do
// anything.
// Owner: the Authorizer (shard 0). It publishes copies, which do not change, to all shards.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/core/authorizer/acl_index.h"
#include "engine/core/start.h"
#include "engine/core/types.h"

namespace hayward::core {

enum class Decision : std::uint8_t {
  allowed,
  denied,
  not_ready,  // this node does not know the ACLs yet
};

// Returns the address in the form that ACLs contain: 10.1.2.3 or 0:0:0:0:0:0:0:1, like getHostAddress() in Java. An
// IPv4-mapped IPv6 address is written as an IPv4 address.
std::string to_host_text(const ClientAddress& address);

// Describes a client by its principal and its address, in the form that ACLs use.
Requester requester(std::string_view principal_type, std::string_view principal_name, const ClientAddress& address);

class AccessRules {
 public:
  explicit AccessRules(AuthorizerConfig config);

  bool enabled() const { return config_.enabled; }
  bool ready() const { return ready_; }
  // Sets whether all committed ACLs have been added. If not, decide() returns not_ready, except for super users.
  void set_ready(bool ready) { ready_ = ready; }

  const Acl& add(Acl acl) { return acls_.add(std::move(acl)); }
  void remove(const Acl& acl) { acls_.remove(acl); }
  const AclIndex::Sorted& sorted() const { return acls_.sorted(); }

  Decision decide(const Requester& client, AclOperation operation, ResourceType type, std::string_view name) const;
  // True if no authorizer is configured or the client is a super user. Such a client may do everything, whatever the
  // ACLs say.
  bool always_allowed(const Requester& client) const;

  // Returns a smaller copy of these rules, with only the ACLs for the cluster resource.
  AccessRules cluster_only() const;

 private:
  AuthorizerConfig config_;  // its super users are sorted
  bool ready_ = false;
  AclIndex acls_;
};

}  // namespace hayward::core
