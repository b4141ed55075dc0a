// The input of the controller before its first event: the settings from server.properties, and the state of the log
// after its recovery.
// Owner: the host creates it. Runs on shard 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/core/limits.h"
#include "engine/core/types.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// The settings of the authorizer.
struct AuthorizerConfig {
  bool enabled = false;                         // true if authorizer.class.name is set to StandardAuthorizer
  std::vector<std::string> super_users;         // super.users; each entry has the form "Type:name"
  bool allow_everyone_if_no_acl_found = false;  // allow.everyone.if.no.acl.found
};

// Which evidence fences a broker before its lease ends.
enum class CrashDetection : std::uint8_t {
  off,
  refused,  // its kernel has closed the watch connection and its own ones, and its port accepts no new one
  silent,   // like `refused`, and also: its kernel does not answer, and it sends no requests
  observe,  // only logs and counts what `silent` would do
};

inline constexpr std::int32_t default_fetch_timeout_ms = 2000;

// Settings. The comments name their keys in server.properties. The values are the defaults.
struct NodeConfig : WorkLimits {
  NodeId node_id = no_node;                                   // node.id
  std::string cluster_id;                                     // meta.properties
  DirectoryId directory_id{};                                 // meta.properties of the metadata directory
  IncarnationId incarnation_id{};                             // random for each process
  std::string build_name;                                     // the version and the commit of this program
  std::vector<Endpoint> advertised;                           // advertised.listeners; other controllers connect to the
                                                              // first one (the first in controller.listener.names)
  std::vector<Voter> static_voters;                           // controller.quorum.voters; empty: dynamic quorum
  std::vector<Endpoint> bootstrap_servers;                    // controller.quorum.bootstrap.servers
  bool auto_join = false;                                     // controller.quorum.auto.join.enable
  std::int32_t election_timeout_ms = 1000;                    // controller.quorum.election.timeout.ms
  std::int32_t fetch_timeout_ms = default_fetch_timeout_ms;   // controller.quorum.fetch.timeout.ms
  bool fast_failover = false;                                 // hayward.quorum.fast.failover; true in the server
  std::int32_t fetch_max_bytes = 1 << 20;                     // controller.quorum.fetch.max.bytes
  std::int32_t fetch_snapshot_max_bytes = 1 << 20;            // controller.quorum.fetch.snapshot.max.bytes
  std::int32_t broker_session_timeout_ms = 9000;              // broker.session.timeout.ms
  std::int32_t broker_heartbeat_interval_ms = 2000;           // broker.heartbeat.interval.ms
  std::int32_t linger_ms = 25;                                // controller.quorum.append.linger.ms
  std::int32_t max_idle_interval_ms = 500;                    // metadata.max.idle.interval.ms; 0: no NoOp records
  std::int32_t max_batch_bytes = 8 << 20;                     // internal.metadata.max.batch.size.in.bytes
  std::int64_t snapshot_bytes = 20971520;                     // metadata.log.max.record.bytes.between.snapshots
  std::int64_t snapshot_interval_ms = 3600000;                // metadata.log.max.snapshot.interval.ms; 0: off
  std::int32_t num_partitions = 1;                            // num.partitions
  std::int16_t default_replication_factor = 1;                // default.replication.factor
  std::int32_t mutation_quota_samples = 11;                   // controller.quota.window.num
  std::int32_t mutation_quota_sample_s = 1;                   // controller.quota.window.size.seconds
  bool delete_topic_enable = true;                            // delete.topic.enable
  bool auto_leader_rebalance_enable = true;                   // auto.leader.rebalance.enable
  std::int64_t leader_imbalance_check_interval_s = 300;       // leader.imbalance.check.interval.seconds
  std::int64_t unclean_election_interval_ms = 300000;         // unclean.leader.election.interval.ms
  bool unstable_feature_versions = false;                     // unstable.feature.versions.enable
  CrashDetection crash_detection = CrashDetection::refused;   // hayward.broker.crash.detection
  bool spread_leaders = false;                                // hayward.leader.election.spread
  AuthorizerConfig authorizer;                                // authorizer.class.name and the authorizer's own keys
  std::optional<std::string> delegation_token_secret_key;     // delegation.token.secret.key; absent: no tokens
  std::int64_t delegation_token_max_lifetime_ms = 604800000;  // delegation.token.max.lifetime.ms
  std::int64_t delegation_token_expiry_time_ms = 86400000;    // delegation.token.expiry.time.ms
  std::int64_t delegation_token_expiry_check_interval_ms = 3600000;  // delegation.token.expiry.check.interval.ms
  std::map<std::string, std::string>
      static_configs;  // all keys of server.properties, for defaults of topic configs and for DescribeConfigs
  std::vector<Buffer> bootstrap_records;  // encoded records of bootstrap.checkpoint; default: only a metadata.version
  std::string bootstrap_source;           // where the bootstrap records come from, for the operator's log
  std::int16_t default_level = 0;         // that metadata.version; 0: the latest
  std::uint64_t random_seed = 0;
};

struct SnapshotInfo {
  SnapshotId id;
  std::int64_t size = 0;
};

// The log after its recovery. All records below `end` are on stable storage.
struct LogState {
  Offset start{0};
  Offset end{0};
  std::vector<EpochStart> epochs;           // ascending
  std::vector<SnapshotInfo> snapshots;      // ascending; 0-0 is the bootstrap checkpoint
  std::optional<QuorumState> quorum_state;  // nullopt: the file does not exist
  Offset refetch_to{0};  // acknowledged records below this offset were lost and must be fetched again; 0: none
};

// The host creates the Node from a NodeConfig and a LogState, loads the log with Node::load_snapshot and
// Node::load_batch, and calls Node::start once.

}  // namespace hayward::core
