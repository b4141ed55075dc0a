// Report: the one model of a controller's status. It is the response to HaywardStatus, with the memory for its texts
// and lists, and with the few values that only the node's own page, health checks and metrics need. A node fills it
// from its state. `hayward status` decodes it from a response, or for Java's controller fills it from a copy of the
// log.
//
// A number that is not known is -1. These fields of the response need an explanation:
// - leader_id is set only while this node leads, or the leader answers its fetches.
// - problems are those of the quorum (problems.h). tools/server/monitor/status_model.h finds all others.
// - unapplied_records: after a start, the log is applied only when a leader has said how much of it is committed. Until
//   then, this counts the waiting records, and the brokers and topics are incomplete.
// - missing_replica_count counts the replicas that are not in sync. lagging_replica_count leaves out those that a move
//   is still copying, and lagging_brokers are their brokers, also unregistered ones.
// - missing_brokers and brokers_without_disk are the brokers for which offline partitions wait.
// - forgotten_throttle_count counts the topics that throttle `*`, or a partition that is not being moved. Such a
//   throttle slows down a replica that has fallen behind. With many lists and many moves, it is a lower bound.
// - Only the leader knows the observers, the log ends and fetch times of other voters, and the leases of the brokers.
// - Brokers are in ascending order of their ids. Lists of topics and partitions have only some examples.
//
// Owner: the host, which asks Node for it between two events. It refers to nothing in the node, so other threads can
// read it while the controller goes on.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/base/address_of.h"
#include "engine/base/time.h"
#include "engine/core/control/brokers/broker_lives.h"
#include "engine/core/control/configs/topic_rules.h"
#include "engine/core/node/leader_history.h"
#include "engine/core/node/requests/response_errors.h"
#include "engine/core/types.h"
#include "schemas/messages/hayward_status_response.h"

namespace hayward::core {

struct Report : messages::HaywardStatusResponse {
  std::unique_ptr<Arena> arena = std::make_unique<Arena>();
  bool knows_metadata = false;  // the brokers and topics are complete
  Time at;                      // when the node made this report

  std::string state;                        // Kafka's name of the role, for example "follower"
  NodeId known_leader = no_node;            // unlike leader_id, it stays while the leader is silent
  std::optional<Endpoint> leader_endpoint;  // nullopt: not known, or this node leads
  bool has_recent_leader = false;           // a leader has answered within the fetch timeout, or this node leads
  bool awaits_leader_call = false;          // this voter has just started, and the leader has not reached it yet
  bool has_caught_up = false;               // since the start, the log has reached a leader's high watermark
  NodeId voted = no_node;
  Epoch last_epoch{0};                    // the epoch of the last record in the log
  Offset applied{0};                      // the image contains all records below this offset
  std::int64_t last_applied_wall_ms = 0;  // when the last applied record was appended
  bool voter_change_pending = false;
  bool static_voters_ignored = false;
  std::string history_conflict;   // why this node stays apart (raft/guards/history_guard.h); empty: it does not
  std::string lost_metadata;      // describes brokers_ahead
  std::size_t brokers_ahead = 0;  // on the active controller, and on empty voters that wait
  std::vector<LeaderChange> leader_changes;  // the newest is the last one
  std::array<std::uint64_t, leader_change_reasons> leader_change_counts{};
  ErrorCounts sent_errors;
  std::optional<std::pair<Offset, std::int64_t>> snapshot;  // end offset and size in bytes of the newest snapshot

  std::uint64_t early_fences = 0;                   // on evidence of a crash
  std::uint64_t mistaken_fences = 0;                // early fences after which the same process came back
  ObservedCounts observed_closed, observed_silent;  // what the mode `observe` has found, for each kind of evidence
  std::size_t watched_brokers = 0;                  // their watch connections are open, and proven
  std::size_t stalled_brokers = 0;
  std::size_t imbalanced = 0;  // partitions whose leader is not the first replica
  std::uint64_t unclean_elections = 0;
  std::uint64_t elections_from_elr = 0;                        // leaders that came from the eligible leader replicas
  std::vector<std::pair<std::string, std::int16_t>> features;  // finalized levels
};

// The address of the first listener of a report's broker or voter; empty if it has none.
std::string listener_of(const auto& row) { return row.host.empty() && row.port == 0 ? "" : address_of(row); }

struct NodeState;
Report make_report(const NodeState& node, const Time& now);

class Image;
// Fills all that follows from the metadata alone: brokers, partitions, moves, marks, throttles, rules and features. So
// a copy of Java's log gives a report, too. `file` is empty if the controller's settings are not known.
void add_metadata(const Image& image, TopicRules& rules, const FileSettings& file, Report& report);

// Removes the other topics from all lists. The counts stay.
void keep_topics(Report& report, const std::function<bool(std::string_view)>& is_visible);

class Cluster;
class Partition;
// Whether this replica is not in sync. The new replica of a move is excused, as long as its broker is active.
bool lags(const Cluster& cluster, const Partition& partition, NodeId replica);

}  // namespace hayward::core
