// The registered brokers and controllers of the cluster.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "engine/core/image/lookup_cache.h"
#include "engine/core/image/rack_layout.h"
#include "engine/core/types.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// A feature that a node supports, with its lowest and highest supported level.
struct FeatureRange {
  std::string name;
  std::int16_t min = 0;
  std::int16_t max = 0;
  friend bool operator==(const FeatureRange&, const FeatureRange&) = default;
};

struct BrokerRegistration {
  NodeId id = no_node;
  BrokerEpoch epoch{-1};
  IncarnationId incarnation_id;
  bool is_migrating_zk_broker = false;
  std::vector<Endpoint> endpoints;     // if a record has two endpoints with the same name, only the last one counts
  std::vector<FeatureRange> features;  // if a record has two features with the same name, only the last one counts
  std::optional<std::string> rack;
  bool fenced = true;
  bool in_controlled_shutdown = false;
  std::vector<DirectoryId> log_dirs;                          // in Kafka's order, see has_lower_directory_id
  std::optional<std::vector<DirectoryId>> cordoned_log_dirs;  // as the broker sent them; nullopt if unknown
  bool all_dirs_cordoned = false;  // derived from the two lists above by update_all_dirs_cordoned()
  // The offset of the broker's RegisterBrokerRecord. The broker is unfenced only after it has read the log up to this
  // offset.
  Offset register_offset = no_offset;

  // Only an active broker may lead partitions and join an ISR.
  bool active() const { return !fenced && !in_controlled_shutdown; }
  // Whether the directory is online. UNASSIGNED and MIGRATING always count as online, LOST never does. If the broker
  // has registered no directories, every directory except LOST counts as online.
  bool has_online_dir(DirectoryId directory) const;
  bool has_uncordoned_dirs() const { return !all_dirs_cordoned; }
  // Must be called after log_dirs or cordoned_log_dirs have changed.
  void update_all_dirs_cordoned();
  // The directory of a new replica on this broker: MIGRATING if the broker has registered no directories, its only
  // directory if it has one, and UNASSIGNED if it has several.
  DirectoryId default_dir() const;

  friend bool operator==(const BrokerRegistration&, const BrokerRegistration&) = default;
};

struct ControllerRegistration {
  NodeId id = no_node;
  IncarnationId incarnation_id;
  bool zk_migration_ready = false;
  std::vector<Endpoint> endpoints;
  std::vector<FeatureRange> features;
  Offset register_offset = no_offset;  // shows the order in which the controllers have started, back to the snapshot
  friend bool operator==(const ControllerRegistration&, const ControllerRegistration&) = default;
};

// Kafka's order of directory ids: compares the two halves as signed 64-bit numbers.
bool has_lower_directory_id(DirectoryId a, DirectoryId b);

class Cluster {
 public:
  // The registered brokers and controllers, in ascending order of their ids.
  const std::map<NodeId, BrokerRegistration>& brokers() const { return brokers_; }
  const std::map<NodeId, ControllerRegistration>& controllers() const { return controllers_; }
  // broker() and controller() return nullptr if the node is not registered.
  const BrokerRegistration* broker(NodeId id) const { return by_id_.find(brokers_, id); }
  const ControllerRegistration* controller(NodeId id) const;
  // Returns whether the broker is registered, unfenced and not in controlled shutdown.
  bool is_active(NodeId id) const {
    const BrokerRegistration* registration = broker(id);
    return registration && registration->active();
  }
  // Returns the broker that has registered this directory, or nullptr.
  const BrokerRegistration* owner_of_dir(DirectoryId directory) const;
  // The directory of a new replica on broker `id`; UNASSIGNED if the broker is not registered. Below metadata.version
  // 17 the caller must use MIGRATING instead.
  DirectoryId default_dir(NodeId id) const;
  // Valid until a broker changes.
  const RackLayout& rack_layout() const { return rack_layout_ ? *rack_layout_ : rack_layout_.emplace(*this); }

  // Each of these functions swaps the present registration with `other`. Swapping again undoes the change.
  void exchange_broker(NodeId id, std::optional<BrokerRegistration>& other);
  void exchange_controller(NodeId id, std::optional<ControllerRegistration>& other);

  // Grows with each change of a broker's registration.
  std::uint64_t broker_changes() const { return broker_changes_; }
  // Returns the brokers whose registration has changed since the last call.
  std::set<NodeId> take_changed_brokers() { return std::exchange(changed_brokers_, {}); }

 private:
  std::map<NodeId, BrokerRegistration> brokers_;
  std::map<NodeId, ControllerRegistration> controllers_;
  std::unordered_map<DirectoryId, NodeId> dir_owners_;  // only for lookups: its order is not deterministic
  mutable LookupCache<NodeId, const BrokerRegistration> by_id_;
  std::set<NodeId> changed_brokers_;
  std::uint64_t broker_changes_ = 0;
  mutable std::optional<RackLayout> rack_layout_;
};

}  // namespace hayward::core
