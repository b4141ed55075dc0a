// The effects for the shards (see effect.h). They change the leases, and the data that the shards use to answer
// requests without the controller.
// Owner: the controller state machine. Runs on shard 0.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/types.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class AccessRules;  // engine/core/authorizer/access_rules.h

// Changes of the lease tables (shards/lease_table.h).

// Remove all leases. Later LeasesExpired events carry `controller_epoch`.
struct ResetLeases {
  Epoch controller_epoch;
  std::int64_t unknown_for_ns = 0;  // for this time, the brokers may still wait for the previous leader
};
// Create a lease that begins at `from` and lasts a full broker session.
struct GrantLease {
  BrokerIncarnation broker;
  Offset recorded;  // the last metadata offset known for this broker epoch; -1 if not known
  MonoTime from;
  std::int64_t extra_ns = 0;  // the lease lasts this much longer (shards/deaf_time.h)
};
struct DropLease {
  NodeId broker;
};

// The new access rules. All shards need them to check whether a client may do CLUSTER_ACTION. Sent at the start, before
// the first response, and after every change of the rules.
struct PublishClusterAccess {
  std::shared_ptr<const AccessRules> rules;
};

// The committed registration of a broker. The controller publishes a registration only while no change of this
// registration is pending. Until WithdrawBroker or the next PublishBroker, the shards use it to answer the broker's
// steady heartbeats without the controller (shards/steady_heartbeats.h).
struct PublishBroker {
  BrokerIncarnation broker;
  bool fenced = true;
  Offset caught_up_at;                // the offset of the registration record; a broker that has read it has caught up
  std::vector<DirectoryId> log_dirs;  // the registered directories that are online
  std::optional<std::vector<DirectoryId>> cordoned_log_dirs;  // as recorded in the metadata
};
// The controller has begun to change the broker's registration, for example to fence the broker. Until the next
// PublishBroker, the controller itself handles all heartbeats of the broker.
struct WithdrawBroker {
  NodeId broker;
};
// Tells the shards that the controller is alive. The controller stops sending it if new records are not committed. The
// shards answer heartbeats only while the last SignOfLife is younger than controller.quorum.fetch.timeout.ms.
struct SignOfLife {
  MonoTime at;
};

// What the shards must know to answer observers while this node leads. It changes only when the epoch or the voter set
// changes.
struct LeaderFacts {
  NodeId id;  // of this node
  Epoch epoch;
  std::string cluster_id;
  std::vector<Endpoint> endpoints;  // of this node
  std::vector<NodeId> voters;       // in ascending order; all other replicas are observers
  std::int32_t max_bytes = 0;       // the size limit for the records in one response
};
// Says that this node leads, and up to which offset the log is committed. The shards need this and the appended batches
// to answer the fetches of observers (shards/observer_fetches.h). The controller sends this effect after every change.
// When this node stops leading, `leader` is null.
struct PublishLog {
  std::shared_ptr<const LeaderFacts> leader;  // null: this node no longer leads
  Offset high_watermark = no_offset;          // never decreases
  Offset log_start{0};
  std::vector<NodeId> awaited{};  // a client's response waits for the next fetch of each of these brokers
};

// Whether T is one of the types in `Types`.
template <class T, class... Types>
concept OneOf = (std::is_same_v<T, Types> || ...);

template <class T>
concept ShardEffect = OneOf<T, ResetLeases, GrantLease, DropLease, PublishBroker, WithdrawBroker, SignOfLife,
                            PublishClusterAccess, PublishLog>;

}  // namespace hayward::core
