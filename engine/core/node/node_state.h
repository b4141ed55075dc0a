// The whole state of the controller, in the same groups as the folders of engine/core. Node (node.h) handles the
// events; each other file of this folder has the functions for one job.
// Owner: Node. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/batch.h"
#include "engine/base/prng.h"
#include "engine/base/time.h"
#include "engine/core/authorizer/authorizer.h"
#include "engine/core/control/brokers/broker_lives.h"
#include "engine/core/control/brokers/pending_broker_changes.h"
#include "engine/core/control/configs/loggers.h"
#include "engine/core/control/configs/switches.h"
#include "engine/core/control/configs/topic_rules.h"
#include "engine/core/control/partitions/leader_and_isr.h"
#include "engine/core/control/request/mutation_quota.h"
#include "engine/core/control/security/delegation_tokens.h"
#include "engine/core/control/topics/topic_defaults.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/image/election_counts.h"
#include "engine/core/image/image.h"
#include "engine/core/image/record_list.h"
#include "engine/core/node/brokers/broker_addresses.h"
#include "engine/core/node/brokers/settled_offset.h"
#include "engine/core/node/brokers_ahead.h"
#include "engine/core/node/download/snapshot_download.h"
#include "engine/core/node/events/event_log.h"
#include "engine/core/node/job_queue.h"
#include "engine/core/node/leader_history.h"
#include "engine/core/node/node_timers.h"
#include "engine/core/node/requests/forwarded_changes.h"
#include "engine/core/node/requests/voter_probe.h"
#include "engine/core/node/requests/waiting_requests.h"
#include "engine/core/node/stop.h"
#include "engine/core/node/survey.h"
#include "engine/core/node/zk_migration.h"
#include "engine/core/raft/state/context.h"
#include "engine/core/raft/state/log_view.h"
#include "engine/core/raft/state/peer_requests.h"
#include "engine/core/raft/state/quorum.h"
#include "engine/core/raft/state/rpc_context.h"
#include "engine/core/raft/state/uncommitted_batches.h"
#include "engine/core/raft/voters/voters.h"
#include "engine/core/reached_limit.h"
#include "engine/core/shards/published_brokers.h"
#include "engine/core/shards/published_features.h"
#include "engine/core/shards/published_log.h"
#include "engine/core/snapshots/snapshotter.h"
#include "engine/core/start.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

struct NodeState;

// raft/: the quorum and the log.
struct RaftState {
  RaftState(const NodeConfig& config, const LogState& recovered);

  raft::LogView log;
  raft::VoterHistory voters;
  raft::Quorum quorum;
  raft::PeerRequests peer_requests;
  raft::LeaderSearch leader_search;
  raft::HistoryGuard history;
  raft::EmptyStart empty_start;
  raft::UncommittedBatches uncommitted;  // the batches from `committed` on
  Offset committed{0};                   // records below it are known to be committed; never decreases (invariant R7)
  bool knows_high_watermark = false;     // the high watermark came from a leader, or from this node as the leader
  Prng prng;                             // for election timeouts
  bool may_join = true;                  // this process has not been a voter yet, so it may add itself to the voters
  MonoTime poll_at = mono_never;         // when raft has to act next
  std::optional<Epoch> led_epoch;        // the epoch that this node leads; nullopt if it does not lead
  MonoTime register_controller_at{INT64_MIN};  // a follower does not register with the leader before this time

  // All records below this offset are committed, as far as this node knows. It is -1 if the node does not know any such
  // offset yet. On a leader, it is -1 until a record of its own epoch is committed.
  Offset high_watermark() const;
};

// A batch of the log that is being replayed.
struct BatchReplay {
  BatchPtr batch;
  RecordIterator records;
  std::optional<BatchRecord> next;  // nullopt after the last record
};

// How far the records that this node wants to append are replayed.
struct OwnReplay {
  std::size_t next = 0;
  ElectionCounts elections;
};

// The records of a request. They are appended when the image has accepted all of them.
struct LargeChange {
  RecordList records;
  std::vector<Bytes> frames;  // these point into `records`
  OwnReplay progress;
};

// Changes of the image that have begun in an earlier step. At most one of the three is in progress. See replay.h.
struct ImageWork {
  bool undoing = false;  // the records from NodeState::image_end on are being undone
  std::unique_ptr<BatchReplay> batch;
  std::unique_ptr<LargeChange> change;

  bool idle() const { return !undoing && !batch && !change; }
};

// The state of brokers that is not stored in records: their heartbeats, and changes that are in progress.
struct ActiveBrokers {
  explicit ActiveBrokers(const Cluster& cluster) : watch(cluster) {}

  BrokerLives lives;
  MonoTime next_probes = no_sign;  // of late brokers
  BrokerWatch watch;               // standbys have this and `addresses`, too
  AddressRequests addresses;
  SettledOffset settled;
  BrokerWork replica_work;
  BrokersAhead ahead;
  PendingBrokerChanges work;  // changes of brokers with many partitions, done in slices
  Offset last_change_end{0};  // end of the last batch that changed a broker's registration
};

// Takes the leaderships away from demoted brokers (marks.h). Elections avoid such a broker, but it still leads what it
// led before, and what no other replica could lead at that time.
//
// Many changes can give such a partition a successor: a new mark, a removed one, a replica that joins the ISR, a
// broker that is unfenced. None of them has to remember that. Instead, the partitions of the demoted brokers are
// scanned again after any record other than a no-op, and after a failover. A pause between two scans limits their cost.
// Only the active controller does this.
struct HandOver {
  static constexpr std::int64_t pause_ms = 1000;

  LeaderScan scan{Election::hand_over};
  MonoTime pause_end{INT64_MIN};  // no scan begins before this time
  Offset known_end = no_offset;   // the records below it need no scan that is not planned yet

  // Returns whether the log has got records since the last call.
  bool take_news(Offset log_end) { return std::exchange(known_end, log_end) != log_end; }
  // The records from `begin` to `end` change no partition, no broker and no mark.
  void ignore(Offset begin, Offset end) {
    if (known_end == begin) known_end = end;
  }
};

// snapshots/
struct SnapshotState {
  Snapshotter writer;
  std::unique_ptr<SnapshotDownload> download;  // null: none in progress
};

// shards/: what the shards know in order to answer requests without the controller.
struct PublishedState {
  PublishedBrokers brokers;
  PublishedFeatures features;
  PublishedLog log;
};

struct NodeState {
  NodeState(const NodeConfig& node_config, const LogState& recovered);

  const NodeConfig config;
  RaftState raft;

  // image/
  Image image;
  Offset image_end{
      0};  // the next record to replay; the image of a follower contains only committed records (invariant C15)
  ImageWork image_work;
  Offset followed_end = no_offset;  // `switches` are those of the image with this end
  Switches switches;
  ZkMigration migration;         // at image_end
  ZkMigration loaded_migration;  // at the end of the log that the start has loaded

  // The state of process_commits().
  Offset seen_commit{0};             // raft.committed at the last call
  Offset first_commit{0};            // the first high watermark that this process has learnt
  Offset applied_commit{0};          // the commits up to this offset are in the image, and their effects are published
  bool has_applied_commits = false;  // the image has reached first_commit

  ActiveBrokers brokers;
  SnapshotState snapshots;
  PublishedState published;

  // The state of the code in authorizer/, control/security/ and control/request/.
  Authorizer authorizer;
  TokenHmacs token_hmacs;
  MutationBuckets mutation_buckets;

  // The state of the code in node/requests/.
  WaitingRequests waiting;
  std::unique_ptr<VoterProbe> voter_probe;  // null: none in progress

  // Responses and peer requests that must wait until quorum-state is on stable storage (invariant R3).
  Effects messages_until_durable;
  // Responses of the present event that need not wait for that, because they name no epoch and no vote.
  std::vector<Reply> replies_without_epoch;

  JobQueue jobs;
  Timers timers;
  std::uint32_t unclean_election_slot = 0;  // where the periodic scan for unclean elections continues
  LeaderScan preferred_leaders{Election::preferred};
  HandOver hand_over;
  std::string denied;                           // the first denied permission of the present request; empty: none
  MonoTime next_denial_log{INT64_MIN};          // no denial of a client is logged before this time
  MonoTime next_replica_denial_log{INT64_MIN};  // no denial of a broker or controller is logged before this time
  MonoTime next_refusal_log{INT64_MIN};         // no new log line about too large records before this time

  // For operators: the log level, the last leaders, and the numbers of elections.
  Loggers loggers;
  LeaderHistory leaders;
  ElectionCounts elections;
  std::uint64_t recent_unclean_elections = 0;  // the status warns of them until unclean_warning_end
  MonoTime unclean_warning_end{INT64_MIN};
  ErrorCounts sent_errors;
  events::EventLog events;
  std::shared_ptr<Survey> survey;            // null: none in progress
  std::vector<ReachedLimit> reached_limits;  // until the host takes them

  Prng prng;  // for ids
  TopicDefaults topic_defaults;
  mutable TopicRules topic_rules;  // only a cache of the settings, so reports may update it
  Arena arena;                     // memory for the requests and responses of one event

  // Loading.
  std::vector<Buffer> bootstrap_records;  // the first records of an empty log
  Offset load_position = no_offset;       // the next record to load; -1: nothing is loaded yet
  std::int64_t last_append_wall_ms = 0;   // timestamp of the last batch in the log

  // Life cycle.
  MonoTime started;
  bool begun = false;
  bool active = false;         // this node is the active controller
  bool stopping = false;       // after the event Stop
  bool stopped = false;        // after the effect Stopped: ignores all events
  bool failed = false;         // after the effect Fail: ignores all events
  bool was_reached = false;    // since the start, another voter has connected to this node by its address
  bool has_fetched = false;    // since the start, a leader has answered a fetch of this node
  bool has_caught_up = false;  // since the start, the log has reached a leader's high watermark
  Stopping stop;

  // A stopping leader still answers raft requests if there are other voters, because they must fetch the last records.
  raft::StateView raft_view() const {
    return {config, raft.quorum, raft.log, raft.voters, stopping && raft.quorum.is_only_voter()};
  }
  // Call this when the image gets a batch or snapshot that ends with the offset `last`.
  void note_timestamp(Offset last, std::int64_t wall_ms) {
    last_append_wall_ms = wall_ms;
    brokers.settled.note_batch(last, wall_ms, longest_first_lease(config.broker_session_timeout_ms));
  }
  raft::Context raft_context(const Time& now, Effects& out);
  // Sends a response that names no epoch and no vote, even while quorum-state is being written. If the disk hangs, the
  // client thus looks for the leader at once, and not only after its timeout.
  void reply_without_epoch(Reply reply, Effects& out);
  // Ends the node. The operator sees the reason in the log.
  void fail(std::string reason, Effects& out);
};

}  // namespace hayward::core
