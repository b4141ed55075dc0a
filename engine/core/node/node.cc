// See node.h. Handles each kind of event, then does the work that follows every event.
#include "engine/core/node/node.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "engine/core/node/activation.h"
#include "engine/core/node/append.h"
#include "engine/core/node/broker_slices.h"
#include "engine/core/node/brokers/broker_fetches.h"
#include "engine/core/node/brokers/late_brokers.h"
#include "engine/core/node/brokers/stalled_brokers.h"
#include "engine/core/node/commit.h"
#include "engine/core/node/download/snapshot_download.h"
#include "engine/core/node/fence_crashed.h"
#include "engine/core/node/jobs.h"
#include "engine/core/node/leadership.h"
#include "engine/core/node/load.h"
#include "engine/core/node/node_state.h"
#include "engine/core/node/register_with_leader.h"
#include "engine/core/node/replay.h"
#include "engine/core/node/report.h"
#include "engine/core/node/requests/fetch.h"
#include "engine/core/node/requests/handle_request.h"
#include "engine/core/node/requests/queued_requests.h"
#include "engine/core/node/requests/waiting_for_leader.h"
#include "engine/core/node/snapshot_repair.h"
#include "engine/core/node/stop.h"
#include "engine/core/raft/dispatch.h"
#include "schemas/messages/fetch_snapshot_request.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

class EventHandler {
 public:
  EventHandler(NodeState& node, const Time& now, Effects& out)
      : node_(node), now_(now), out_(out), unchecked_from_(out.size()) {}

  // The effects from this index on may have to wait until quorum-state is on stable storage.
  std::size_t unchecked_from() const { return unchecked_from_; }

  void operator()(const Tick&) {
    node_.timers.ticked();
    answer_fetches(node_, node_.waiting.fetches.take_due(now_.mono), out_);
    run_jobs(node_, now_, out_);
  }
  void operator()(const Request& request) { handle_or_queue_request(node_, request, now_, out_); }
  void operator()(const ConnectionClosed& closed) {
    node_.waiting.connection_closed(closed.connection);
    // While the disk hangs, clients give up and connect again. Their responses must not pile up.
    std::erase_if(node_.messages_until_durable, [&](const Effect& effect) {
      const auto* reply = std::get_if<Reply>(&effect);
      return reply != nullptr && reply->connection == closed.connection;
    });
  }
  void operator()(const Flushed& flushed) {
    raft::Context context = node_.raft_context(now_, out_);
    raft::flushed(context, flushed.end);
  }
  void operator()(const QuorumStatePersisted& persisted) {
    node_.raft.quorum.persisted(persisted.token);
    if (!node_.raft.quorum.durable()) return;
    for (Effect& effect : node_.messages_until_durable) out_.push_back(std::move(effect));
    node_.messages_until_durable.clear();
    unchecked_from_ = out_.size();
  }
  void operator()(const SnapshotChunkWritten&) { node_.snapshots.writer.chunk_written(); }
  void operator()(const SnapshotWritten& written) {
    // While this snapshot was being written, the node may have downloaded a newer one.
    const auto& known = node_.raft.log.snapshots();
    const bool is_newest = known.empty() || known.back().id < written.id;
    if (written.ok && is_newest) node_.raft.log.snapshot_written(written.id, written.size);
    else if (written.ok && known.back().id == written.id && node_.snapshots.writer.must_replace())
      snapshot_rewritten(node_, {written.id, written.size}, now_, out_);
    node_.snapshots.writer.written(written.ok);
  }
  void operator()(const SnapshotDamaged& damaged) {
    // If all records are committed, a new snapshot will soon replace the damaged one, so stop offering the damaged one
    // to other replicas. Otherwise, the new snapshot must wait for a commit, and this commit may need a voter that must
    // load a snapshot first. So keep offering the damaged one: the damage may have been a temporary read error, and the
    // host checks the file again at each request.
    if (node_.raft.committed >= node_.raft.log.end()) node_.raft.log.snapshot_damaged(damaged.id);
    node_.snapshots.writer.replace_soon();
    if (node_.active && !node_.stopping && node_.raft.committed >= node_.raft.log.end())
      node_.jobs.due.set(Job::no_op);  // an idle leader has no next record otherwise
  }
  void operator()(const SnapshotPartWritten& written) { download_written(node_, written, now_, out_); }
  void operator()(const LogStartMoved& moved) {
    node_.raft.log.set_log_start(moved.start);
    node_.raft.voters.forget_before(moved.start);
  }
  void operator()(const LeasesExpired& expired) {
    if (!node_.active || node_.stopping) return;
    fence_expired(node_, expired, now_, out_);
  }
  void operator()(const ConnectionNews& news) { note_connection(node_, news, now_.mono, out_); }
  void operator()(const WatchNews& news) { note_watch_news(node_, news, now_, out_); }
  void operator()(const ProbeAnswered& answer) { note_probe_answer(node_, answer.broker, now_.mono); }
  void operator()(const BrokerContacts& contacts) {
    node_.brokers.lives.note_contacts(contacts, out_);
    if (!node_.active || contacts.controller_epoch != node_.raft.quorum.epoch()) return;
    note_progress_of_brokers(node_, contacts, out_);
  }
  void operator()(const ObserverContacts& contacts) { note_observers(node_, contacts, now_.mono); }
  void operator()(const PeerReply& reply) {
    if (const auto* follower = node_.raft.quorum.as<raft::Follower>();
        reply.ended && follower != nullptr && follower->leader == reply.peer)
      node_.brokers.watch.note_end_of_leader(reply.peer, now_.mono);
    if (reply.peer == probe_peer) {
      voter_probe_answered(node_, reply, now_, out_);
    } else if (reply.api_key == messages::FetchSnapshotRequest::api_key) {
      download_answered(node_, reply, now_, out_);
    } else if (reply.api_key == messages::HaywardBrokerAddressesResponse::api_key) {
      node_.brokers.addresses.answered(node_, reply, out_);
    } else {
      raft::Context context = node_.raft_context(now_, out_);
      raft::peer_replied(context, reply);
    }
    node_.arena.reset();
  }
  void operator()(const Stop&) { begin_stop(node_, now_, out_); }

 private:
  NodeState& node_;
  const Time& now_;
  Effects& out_;
  std::size_t unchecked_from_;
};

// Handles a change of the role, new commits, and expired deadlines.
void advance(NodeState& node, const Time& now, Effects& out) {
  apply_role_change(node, now, out);
  process_commits(node, now, out);
  answer_voters_fetches(node, out);
  raft::Context context = node.raft_context(now, out);
  node.raft.poll_at =
      std::min({raft::poll(context), poll_download(node, now, out), poll_register_with_leader(node, now, out),
                poll_voter_probe(node, now, out), poll_waiting_for_leader(node, now, out)});
  node.raft.poll_at = std::min(node.raft.poll_at, poll_snapshot_repair(node, now, out));
  node.arena.reset();
  apply_role_change(node, now, out);  // raft::poll may have changed the role
}

bool is_message(const Effect& effect) {
  return std::holds_alternative<Reply>(effect) || std::holds_alternative<ReplyWithRecords>(effect) ||
         std::holds_alternative<ReplyWithSnapshotBytes>(effect) || std::holds_alternative<SendToPeer>(effect);
}

// R3: this node sends no message that may name its vote or its epoch before these are on stable storage. A failed node
// sends no message at all, because its image may contain half of a change. All effects pass through this function,
// except replies_without_epoch.
void keep_messages_until_durable(NodeState& node, std::size_t from, Effects& out) {
  const bool durable = node.raft.quorum.durable();
  if (durable && !node.failed) return;
  const auto first = out.begin() + static_cast<std::ptrdiff_t>(from);
  std::copy_if(std::make_move_iterator(first), std::make_move_iterator(out.end()),
               std::back_inserter(node.messages_until_durable), is_message);
  out.erase(std::remove_if(first, out.end(), is_message), out.end());
}

// The switches take effect on standbys too.
void follow_image(NodeState& node, const Time& now, Effects& out) {
  if (!node.image_work.idle() || std::exchange(node.followed_end, node.image_end) == node.image_end) return;
  const Switches switches = switches_in_force(node.config, node.image.configs());
  raft::Context context = node.raft_context(now, out);
  node.raft.quorum.watch().turn(context, switches.fast_failover);
  if (switches.crash_detection != node.brokers.watch.mode())
    node.brokers.watch.follow_all(switches.crash_detection, out);
  const Switches before = std::exchange(node.switches, switches);
  const auto tell = [&](std::string_view key, std::string_view value) {
    out.push_back(LogLine{LogLevel::info, std::string(key) + " is now " + std::string(value)});
  };
  if (before.crash_detection != switches.crash_detection) tell(crash_detection_key, name(switches.crash_detection));
  if (switches.has_removed_mode && !before.has_removed_mode) out.push_back(LogLine{LogLevel::warn, removed_mode_text});
  if (before.fast_failover != switches.fast_failover)
    tell(fast_failover_key, switches.fast_failover ? "true" : "false");
}

void note_first_contacts(NodeState& node) {
  const auto* follower = node.raft.quorum.as<raft::Follower>();
  if (follower != nullptr && follower->fetched) node.has_fetched = true;
  if (node.active || (follower != nullptr && follower->has_caught_up)) node.has_caught_up = true;
}

// The work on brokers that follows every event. Returns when it is due again.
MonoTime watch_brokers(NodeState& node, const Time& now, Effects& out) {
  const std::set<NodeId> changed = node.image.take_changed_brokers();
  for (const NodeId id : changed) {
    node.brokers.watch.follow(id, out);
    if (BrokerLife* life = node.brokers.lives.find(id)) life->progress = {};
  }
  if (!node.active) return node.brokers.addresses.poll(node, now, out);
  node.brokers.replica_work.follow(node, now.mono);
  node.published.brokers.update(changed, node.brokers.work.ineligible(), node.image.cluster(), node.raft.log.end(),
                                node.raft.high_watermark(), now.mono, out);
  return poll_probes(node, now.mono, out);
}

// Sends the shards the data that they need to answer fetches. This data must not name this node as the leader before
// quorum-state is on stable storage (invariant R3).
void publish_log(NodeState& node, Effects& out) {
  const RaftState& raft = node.raft;
  const bool leads = node.active && !node.stopping && raft.quorum.durable();
  node.published.log.update(leads, node.config, raft.quorum.epoch(), raft.voters,
                            node.brokers.ahead.suspected_brokers(), raft.high_watermark(), raft.log.start(),
                            awaited_forwarders(node), out);
}

void begin(NodeState& node, const Time& now, Effects& out) {
  node.begun = true;
  node.started = now.mono;
  node.snapshots.writer.start(now.mono);
  if (const auto reason = why_not_startable(node)) return node.fail(*reason, out);
  out.push_back(PublishClusterAccess{node.authorizer.published()});
  if (node.image.undo_size() == 0) {  // otherwise a transaction is open, whose ACLs do not count yet
    node.image.forget_committed_acls();
    node.authorizer.replace(node.image.acls());
  }
  node.authorizer.prepare(node.image.take_committed_acls());
  if (!node.config.static_voters.empty() && node.raft.voters.kraft_version() > 0) {
    out.push_back(
        LogLine{LogLevel::warn, "controller.quorum.voters is ignored: the metadata log already contains the voters"});
  }
  follow_image(node, now, out);
  raft::Context context = node.raft_context(now, out);
  if (!raft::begin(context)) return node.fail("leader epoch overflow (2147483647)", out);
  advance(node, now, out);
  schedule_jobs(node, now);
  node.timers.arm(node.raft.poll_at, out);
}

// The work that follows every event.
void follow_up(NodeState& node, const Time& now, Effects& out) {
  if (!node.failed) follow_image(node, now, out);
  if (!node.failed) advance(node, now, out);
  if (node.failed) return;
  node.leaders.update(node.raft.quorum, now);
  const MonoTime response_at = poll_forwarded_changes(node, now.mono, out);
  publish_log(node, out);
  if (node.stopping) finish_stop(node, now, out);
  start_job(Job::free_memory, node, now, out);
  start_job(Job::snapshot, node, now, out);
  note_first_contacts(node);
  // A node that has started with an empty directory learns of a migration only now.
  if (node.migration.is_unfinished() && node.has_caught_up && node.image_end >= node.raft.committed)
    return node.fail(unfinished_migration, out);
  const MonoTime brokers_at = watch_brokers(node, now, out);
  schedule_jobs(node, now);
  node.timers.arm(std::min({node.waiting.fetches.next_deadline(), node.raft.poll_at, brokers_at, response_at}), out);
}

}  // namespace

Node::Node(const NodeConfig& config, const LogState& log) : state_(std::make_unique<NodeState>(config, log)) {}
Node::~Node() = default;

std::expected<void, std::string> Node::load_snapshot(Bytes batch) { return load_snapshot_batch(*state_, batch); }
std::expected<void, std::string> Node::load_batch(Bytes batch) { return load_log_batch(*state_, batch); }

std::optional<std::string> Node::why_not_startable() const { return core::why_not_startable(*state_); }

void Node::start(const Time& now, Effects& out) {
  HAYWARD_ASSERT(!state_->begun, "a node starts once");
  const std::size_t from = out.size();
  begin(*state_, now, out);
  keep_messages_until_durable(*state_, from, out);
}

void Node::step(const Time& now, const Event& event, Effects& out) {
  if (state_->failed || state_->stopped) return;
  state_->jobs.budget = {};
  EventHandler handler(*state_, now, out);
  std::visit(handler, event);
  follow_up(*state_, now, out);
  keep_messages_until_durable(*state_, handler.unchecked_from(), out);
  for (Reply& reply : std::exchange(state_->replies_without_epoch, {})) {
    if (!state_->failed) out.push_back(std::move(reply));
  }
}

bool Node::queue_is_full() const { return request_queue_is_full(*state_); }

std::vector<ReachedLimit> Node::take_reached_limits() { return std::exchange(state_->reached_limits, {}); }

bool Node::has_other_voters() const { return !state_->raft.quorum.is_only_voter(); }

bool Node::leads_all_voters(MonoTime now) const {
  const raft::Leader* leader = state_->raft.quorum.as<raft::Leader>();
  return leader != nullptr && std::ranges::all_of(state_->raft.voters.last().all(), [&](const Voter& voter) {
           const raft::VoterProgress* progress = leader->voter(voter.id);
           return progress == nullptr || (progress->has_fetched() && now - progress->last_fetch < ms_to_ns(1000));
         });
}

bool Node::is_from_voter(const Request& request) const { return core::is_from_voter(*state_, request); }

NodeView Node::view() const {
  const RaftState& raft = state_->raft;
  return {raft.quorum.epoch(),
          raft.quorum.leader(),
          state_->active,
          raft.high_watermark(),
          raft.log.end(),
          state_->loggers.level_of_log(),
          state_->has_applied_commits ? state_->applied_commit : no_offset,
          state_->image_work.idle(),
          !state_->image_work.idle() || has_records_to_replay(*state_),
          state_->has_caught_up ? raft.committed : no_offset};
}

Report Node::report(const Time& now) const {
  state_->topic_rules.count_more(state_->config.static_configs, state_->image.configs(), state_->image.topics());
  return make_report(*state_, now);
}

const Image& Node::image() const { return state_->image; }

void Node::begin_survey(std::shared_ptr<Survey> survey) {
  HAYWARD_ASSERT(state_->survey == nullptr, "one survey runs at a time");
  state_->survey = std::move(survey);
}

bool Node::only_surveys() const { return state_->jobs.waiting.has_only(Job::survey); }

MonoTime Node::events_due() {
  state_->events.settle(state_->raft.committed, state_->raft.log);
  return state_->events.due();
}

std::vector<events::Line> Node::take_events(MonoTime now, std::size_t most) {
  return events_due() <= now ? state_->events.take(now, most) : std::vector<events::Line>{};
}

}  // namespace hayward::core
