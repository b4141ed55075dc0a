// A copy of what operators want to know about the controller: the quorum, the brokers, and counts of topics and
// partitions. Other threads can read it while the controller goes on.
// Owner: the host, which asks Node for it between two events. The copy belongs to the caller.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/control/brokers/broker_lives.h"
#include "engine/core/control/configs/topic_rules.h"
#include "engine/core/image/min_isr.h"
#include "engine/core/node/leader_history.h"
#include "engine/core/node/moves_report.h"
#include "engine/core/node/requests/response_errors.h"
#include "engine/core/types.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

struct Report {
  struct Broker {
    NodeId id;
    BrokerEpoch epoch;
    std::string address;  // host:port of its first listener
    std::string rack;
    bool fenced = false;
    bool shutting_down = false;  // in a controlled shutdown
    // The time since the broker's last heartbeat; nullopt if the broker has no lease, or this node is not the active
    // controller.
    std::optional<std::int64_t> lease_age_ms;
    Offset metadata_offset = no_offset;  // how far the broker has applied the log, according to its heartbeats
    std::size_t leaders = 0;
    std::size_t replicas = 0;
    std::size_t in_sync = 0;  // of its replicas
    std::size_t offline = 0;  // partitions without a leader that have a replica on it
    std::size_t copying = 0;  // replicas that are not in sync only because a move is still copying them
    // Set if the broker counts in unwatched_brokers: the address and ports that are tried, or "" if they are not known.
    std::optional<std::string> unwatched_at{};
    MissingProof missing_proof = MissingProof::none;  // why it counts there, although its watch connection is open
  };
  // Only the leader knows the log end and the fetch times of a replica.
  struct Replica {
    NodeId id;
    std::string address;
    Offset log_end = no_offset;
    std::int64_t last_fetch_wall_ms = -1;
    std::int64_t last_caught_up_wall_ms = -1;
  };
  struct Partition {
    std::string topic;
    PartitionIndex index;
    NodeId leader;
    std::size_t in_sync = 0;
    std::size_t replicas = 0;
  };

  Time at;  // when this copy was made
  NodeId node;
  std::string cluster_id;
  MonoTime started;

  std::string state;  // Kafka's name of the role, for example "follower"
  bool active = false;
  NodeId leader = no_node;
  std::optional<Endpoint> leader_endpoint;  // nullopt: not known, or this node leads
  bool leader_answers = false;              // this node leads, or the leader answers its fetches
  bool has_recent_leader = false;           // the same, but a silence below the fetch timeout does not count
  bool awaits_leader_call = false;          // this voter has just started, and the leader has not reached it yet
  bool has_caught_up = false;               // since the start, the log has reached a leader's high watermark
  NodeId voted = no_node;
  Epoch epoch{0};
  Epoch last_epoch{0};  // the epoch of the last record in the log
  Offset high_watermark = no_offset;
  Offset log_start{0};
  Offset log_end{0};
  Offset flushed{0};
  std::int64_t open_write_ms = 0;         // age of the open write to the log or to quorum-state; 0: none
  Offset applied{0};                      // the image contains all records below this offset
  std::int64_t last_applied_wall_ms = 0;  // when the last applied record was appended
  bool voter_change_pending = false;
  bool static_voters_ignored = false;
  std::string history_conflict;   // why this node stays apart (raft/guards/history_guard.h); empty: it does not
  std::string lost_metadata;      // describes brokers_ahead
  std::size_t brokers_ahead = 0;  // on the active controller, and on empty voters that wait
  std::vector<Replica> voters;
  std::vector<Replica> observers;            // known only on the leader
  std::vector<LeaderChange> leader_changes;  // the newest is the last one
  std::array<std::uint64_t, leader_change_reasons> leader_change_counts{};
  ErrorCounts sent_errors;
  std::optional<std::pair<Offset, std::int64_t>> snapshot;  // end offset and size in bytes of the newest snapshot

  // After a start, the log is applied only when a leader has said how much of it is committed. Until then, this counts
  // the waiting records, and the brokers and topics below are incomplete. Afterwards it is 0.
  std::int64_t unapplied_records = 0;
  std::vector<Broker> brokers;
  std::string crash_detection;                      // the mode that is in force
  std::uint64_t early_fences = 0;                   // on evidence of a crash
  std::uint64_t mistaken_fences = 0;                // early fences after which the same process came back
  ObservedCounts observed_closed, observed_silent;  // what the mode `observe` has found, for each kind of evidence
  std::size_t watched_brokers = 0;                  // their watch connections are open, and proven
  std::size_t unwatched_brokers = 0;  // the other unfenced ones; only on an active controller that watches
  std::size_t stalled_brokers = 0;
  std::size_t topics = 0;
  std::size_t partitions = 0;
  std::size_t offline = 0;           // partitions without a leader
  std::size_t missing_replicas = 0;  // replicas that are not in sync
  std::size_t lagging_replicas = 0;  // the same, without those that a move is still copying
  std::vector<NodeId> behind;        // the brokers of these replicas, also unregistered ones, in ascending order
  std::size_t imbalanced = 0;        // partitions whose leader is not the first replica
  std::size_t reassigning = 0;
  std::vector<Partition> troubled;  // some partitions that are offline, and some whose replicas are not in sync
  // The brokers for which offline partitions wait, in ascending order. Of very many partitions, only some are examined.
  std::vector<NodeId> missing_brokers, brokers_without_disk;
  MinIsrCounts min_isr;
  std::vector<std::string> topics_below_min_isr, topics_at_min_isr;  // some of them
  std::uint64_t unclean_elections = 0, recent_unclean_elections = 0;
  std::uint64_t elections_from_elr = 0;                        // leaders that came from the eligible leader replicas
  std::vector<std::pair<std::string, std::int16_t>> features;  // finalized levels
  MovesReport moves;
  std::vector<ShownTopicRule> topic_rules;

  std::size_t fenced_brokers() const;
  // A node with a new disk has no record to wait for, but it does not know the brokers and topics either.
  bool knows_metadata() const { return unapplied_records == 0 && applied > Offset{0}; }
  NodeId live_leader() const { return leader_answers ? leader : no_node; }
};

struct NodeState;
Report make_report(const NodeState& node, const Time& now);

class Image;
// Fills the parts that follow from the metadata alone. With these, a copy of Java's log gives a report, too.
void add_metadata(const Image& image, Report& report);

class Cluster;
// Whether this replica is not in sync. The new replica of a move is excused, as long as its broker is active.
bool lags(const Cluster& cluster, const Partition& partition, NodeId replica);

}  // namespace hayward::core
