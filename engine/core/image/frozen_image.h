// A view of the image at one moment, for a snapshot that is written in slices while the image changes. UndoLog reports
// each change in advance. FrozenImage then saves the old value, unless the snapshot writer has already read it.
// Owner: a SnapshotWriter. Runs on shard 0.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "engine/core/image/frozen_map.h"
#include "engine/core/image/frozen_topics.h"
#include "engine/core/image/parts.h"
#include "engine/core/image/undo.h"
#include "engine/core/image/walk_budget.h"

namespace hayward::core {

// Does not contain the features: they are few, and the snapshot writer reads them at the start.
class FrozenImage {
 public:
  // Freezes the present state. `parts` and `undo` must outlive this object and must not move.
  FrozenImage(const ImageParts& parts, UndoLog& undo);
  ~FrozenImage();
  FrozenImage(const FrozenImage&) = delete;
  FrozenImage& operator=(const FrozenImage&) = delete;

  class Visitor : public FrozenTopics::Visitor {
   public:
    virtual void broker(const BrokerRegistration& broker) = 0;
    virtual void controller(const ControllerRegistration& controller) = 0;
    virtual void config(const ConfigResource& resource, std::string_view key, std::string_view value) = 0;
    virtual void client_quota(const QuotaEntity& entity, std::string_view key, double value) = 0;
    virtual void producer_ids(const ProducerIds& ids) = 0;
    virtual void acl(Uuid id, const Acl& acl) = 0;
    virtual void scram_credential(const ScramKey& key, const ScramCredential& credential) = 0;
    virtual void delegation_token(const DelegationToken& token) = 0;
  };
  // Continues the walk, in Kafka's order of record types, until the budget is spent. Each entry costs 1, plus what the
  // visitor charges. Returns true when everything has been visited.
  bool walk(WalkBudget& budget, Visitor& visitor);

  // Must be called before `change` is applied to the image.
  void save_before_change(const Change& change);

  std::size_t saved_value_count() const;

 private:
  struct Keeper;

  UndoLog& undo_;
  FrozenMap<MapEntries<std::map<NodeId, BrokerRegistration>>> brokers_;
  FrozenMap<MapEntries<std::map<NodeId, ControllerRegistration>>> controllers_;
  FrozenTopics topics_;
  FrozenMap<NestedEntries<std::map<ConfigResource, ConfigMap>>> configs_;
  FrozenMap<NestedEntries<std::map<QuotaEntity, QuotaMap>>> client_quotas_;
  std::optional<ProducerIds> producer_ids_;  // nullopt after the walk has visited them
  FrozenMap<MapEntries<AclsById>> acls_;
  FrozenMap<MapEntries<std::map<ScramKey, ScramCredential>>> scram_;
  FrozenMap<MapEntries<std::map<std::string, DelegationToken, std::less<>>>> delegation_tokens_;
};

}  // namespace hayward::core
