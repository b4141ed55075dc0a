// See frozen_image.h.
// Owner: engine/core/image. Runs on shard 0.
#include "engine/core/image/frozen_image.h"

#include <memory>
#include <variant>

namespace hayward::core {

FrozenImage::FrozenImage(const ImageParts& parts, UndoLog& undo)
    : undo_(undo),
      brokers_(MapEntries(parts.cluster.brokers())),
      controllers_(MapEntries(parts.cluster.controllers())),
      topics_(parts.topics),
      configs_(NestedEntries(parts.configs.all())),
      client_quotas_(NestedEntries(parts.client_quotas.all())),
      producer_ids_(parts.producer_ids),
      acls_(MapEntries(parts.acls.all())),
      scram_(MapEntries(parts.scram.all())),
      delegation_tokens_(MapEntries(parts.delegation_tokens.all())) {
  undo_.set_frozen_image(this);
}

FrozenImage::~FrozenImage() {
  undo_.set_frozen_image(nullptr);
  topics_.discard(undo_.garbage());
}

bool FrozenImage::walk(WalkBudget& budget, Visitor& visitor) {
  const bool before_producer_ids =
      brokers_.walk(budget, [&](NodeId, const auto& broker) { visitor.broker(broker); }) &&
      controllers_.walk(budget, [&](NodeId, const auto& controller) { visitor.controller(controller); }) &&
      topics_.walk(budget, visitor) &&
      configs_.walk(budget,
                    [&](const auto& key, const auto& value) { visitor.config(key.first, key.second, value); }) &&
      client_quotas_.walk(budget,
                          [&](const auto& key, double value) { visitor.client_quota(key.first, key.second, value); });
  if (!before_producer_ids) return false;
  if (producer_ids_) {
    if (budget.spent()) return false;
    budget.charge(1);
    visitor.producer_ids(*producer_ids_);
    producer_ids_.reset();
  }
  return acls_.walk(budget, [&](Uuid id, const auto& acl) { visitor.acl(id, acl); }) &&
         scram_.walk(budget,
                     [&](const auto& key, const auto& credential) { visitor.scram_credential(key, credential); }) &&
         delegation_tokens_.walk(budget, [&](const auto&, const auto& token) { visitor.delegation_token(token); });
}

struct FrozenImage::Keeper {
  FrozenImage& frozen;
  void operator()(const PartitionChange& c) { frozen.topics_.save_partition_before_change(c.topic, c.index); }
  void operator()(const PartitionGroupChange& group) {
    for (const PartitionChange& c : group.changes) (*this)(c);
  }
  void operator()(const TopicChange& c) { frozen.topics_.save_topic_before_change(c.ordinal); }
  void operator()(const std::unique_ptr<BrokerChange>& c) { frozen.brokers_.save_before_change(c->id); }
  void operator()(const std::unique_ptr<ControllerChange>& c) { frozen.controllers_.save_before_change(c->id); }
  void operator()(const ConfigChange& c) { frozen.configs_.save_before_change({c.resource, c.key}); }
  void operator()(const QuotaChange& c) { frozen.client_quotas_.save_before_change({c.entity, c.key}); }
  void operator()(const AclChange& c) { frozen.acls_.save_before_change(c.id); }
  void operator()(const ScramChange& c) { frozen.scram_.save_before_change(c.key); }
  void operator()(const std::unique_ptr<TokenChange>& c) { frozen.delegation_tokens_.save_before_change(c->token_id); }
  // Nothing needs to be saved before these changes: the snapshot writer reads the features before the walk,
  // `producer_ids_` is a copy, and transactions are not part of a snapshot.
  void operator()(const FeatureChange&) {}
  void operator()(const ProducerIdsChange&) {}
  void operator()(const TransactionChange&) {}
  void operator()(const std::unique_ptr<AbortedRecords>&) {}
};

void FrozenImage::save_before_change(const Change& change) { std::visit(Keeper{*this}, change); }

std::size_t FrozenImage::saved_value_count() const {
  return brokers_.saved_value_count() + controllers_.saved_value_count() + topics_.saved_value_count() +
         configs_.saved_value_count() + client_quotas_.saved_value_count() + acls_.saved_value_count() +
         scram_.saved_value_count() + delegation_tokens_.saved_value_count();
}

}  // namespace hayward::core
