// Authorizer: the access rules of this controller. It only uses committed ACLs. An uncommitted ACL can still be lost
// when the leader changes, so it must not allow or deny anything.
// Owner: the node. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/core/authorizer/access_rules.h"
#include "engine/core/image/frozen_map.h"
#include "engine/core/image/security.h"
#include "schemas/runtime/uuid.h"

namespace hayward::core {

// The id of an ACL, and the ACL as it was committed; nullopt if it has been removed.
using CommittedAcl = std::pair<Uuid, std::optional<Acl>>;

using FrozenAcls = FrozenMap<MapEntries<AclIndex::Sorted>>;

class Authorizer {
 public:
  explicit Authorizer(const AuthorizerConfig& config) : rules_(config) {}
  Authorizer(Authorizer&&) = default;
  Authorizer& operator=(Authorizer&&) = default;

  bool enabled() const { return rules_.enabled(); }
  const AccessRules& rules() const { return rules_; }

  // Applies the ACL changes that have been committed since the last call. The first call makes the authorizer ready.
  // Returns true if decisions about CLUSTER_ACTION may have changed. The caller must then publish the rules to all
  // shards.
  bool catch_up(std::vector<CommittedAcl> changes);

  // Applies changes before the authorizer is ready, so that the first catch_up() need not apply all ACLs at once.
  void prepare(std::vector<CommittedAcl> changes);

  // Replaces all ACLs by `committed`. They are already sorted, so this is several times faster than applying them as
  // changes. Returns true if decisions about CLUSTER_ACTION may have changed.
  bool replace(const Acls& committed);

  // A copy of the present rules for the cluster resource. Other shards use it through ClusterAccess.
  std::shared_ptr<const AccessRules> published() const {
    return std::make_shared<const AccessRules>(rules_.cluster_only());
  }

  // The committed ACLs by id.
  const std::map<Uuid, const Acl*>& acls() const { return acls_; }
  // A view of the ACLs that are committed now. Later changes do not show in it.
  std::shared_ptr<FrozenAcls> freeze() const;

 private:
  // Returns true if the old or the new ACL can decide about CLUSTER_ACTION.
  bool update(Uuid id, std::optional<Acl> acl);
  void save_before_change(const Acl& acl);

  AccessRules rules_;
  std::map<Uuid, const Acl*> acls_;  // points into rules_
  mutable std::vector<std::weak_ptr<FrozenAcls>> views_;
};

}  // namespace hayward::core
