// See report.h.
#include "engine/core/node/report.h"

#include <algorithm>

#include "engine/core/node/node_state.h"
#include "engine/core/node/problems.h"

namespace hayward::core {
namespace {

// The name of the role in Kafka's metric current-state.
std::string state_name(const raft::Quorum& quorum) {
  const std::string voted = quorum.voted() ? "-voted" : "";
  if (quorum.as<raft::Leader>() != nullptr) return "leader";
  if (quorum.as<raft::Candidate>() != nullptr) return "candidate";
  if (quorum.as<raft::Prospective>() != nullptr) return "prospective" + voted;
  if (quorum.as<raft::Follower>() != nullptr) return quorum.is_voter() ? "follower" : "observer";
  return quorum.as<raft::Resigned>() != nullptr ? "unattached" : "unattached" + voted;
}

// The ages come from the dates that DescribeQuorum has, so that the two agree.
std::int64_t age_ms(std::int64_t wall_ms, const Time& now) { return wall_ms < 0 ? -1 : now.wall_ms - wall_ms; }

void add_voter(const RaftState& raft, const Voter& voter, const Time& now, Report& report) {
  Report::Voter& row = report.voters.push_back(*report.arena, {voter.id, voter.directory});
  if (!voter.endpoints.empty()) {
    row.host = report.arena->copy(voter.endpoints.front().host);
    row.port = voter.endpoints.front().port;
  }
  const raft::Leader* leads = raft.quorum.leading();
  if (voter.id == raft.quorum.self().id) {
    row.log_end_offset = raft.log.end();
    row.caught_up_age_ms = age_ms(raft.quorum.disk().caught_up_wall_ms(now), now);
  } else if (const raft::VoterProgress* progress = leads == nullptr ? nullptr : leads->voter(voter.id)) {
    row.log_end_offset = progress->end;
    row.last_fetch_age_ms = age_ms(progress->last_fetch_wall_ms(now), now);
    row.caught_up_age_ms = age_ms(progress->last_caught_up_wall_ms(now), now);
  }
}

// A name server can keep the old address of a restarted pod for 30 s. Until then, the pod fetches, but gets no requests
// for votes, so the next voter must not stop. Hayward's leader calls each voter every second, but Java's does not.
// Only the probes tell the two apart.
bool awaits_leader_call(const NodeState& node, MonoTime now) {
  constexpr std::int64_t longest_wait_ns = ms_to_ns(60'000);
  const raft::Quorum& quorum = node.raft.quorum;
  return !node.was_reached && quorum.as<raft::Follower>() != nullptr && quorum.is_voter() &&
         now - node.started < longest_wait_ns && quorum.watch().probes_in(quorum.epoch());
}

void add_quorum(const NodeState& node, const Time& now, Report& report) {
  const RaftState& raft = node.raft;
  const raft::Leader* leads = raft.quorum.leading();
  report.state = state_name(raft.quorum);
  report.is_active = node.active;
  report.known_leader = raft.quorum.leader();
  if (raft.quorum.has_live_leader(now.mono)) report.leader_id = report.known_leader;
  report.has_recent_leader = raft.quorum.has_recent_leader(now.mono);
  report.awaits_leader_call = awaits_leader_call(node, now.mono);
  report.has_caught_up = node.has_caught_up;
  report.voted = raft.quorum.voted() ? raft.quorum.voted()->id : no_node;
  report.epoch = raft.quorum.epoch();
  report.last_epoch = raft.log.last_epoch();
  report.high_watermark = raft.high_watermark();
  report.log_start_offset = raft.log.start();
  report.log_end_offset = raft.log.end();
  report.flushed_offset = raft.log.flushed();
  report.open_write_ms = raft.quorum.disk().open_write_ms(now.mono);
  if (const auto* endpoints = raft.quorum.leader_endpoints(); endpoints != nullptr && !endpoints->empty()) {
    report.leader_endpoint = endpoints->front();
  }
  if (const SnapshotInfo* snapshot = raft.log.latest_snapshot()) report.snapshot = {snapshot->id.end, snapshot->size};
  for (const SnapshotInfo& snapshot : raft.log.snapshots())
    report.snapshots.push_back(*report.arena, {snapshot.id.end, snapshot.id.epoch, snapshot.size});
  for (const Voter& voter : raft.voters.last().all()) add_voter(raft, voter, now, report);
  if (leads == nullptr) return;
  report.voter_change_pending = raft.voters.last_offset() >= raft.high_watermark();
  for (const auto& [key, progress] : leads->observers(now.mono)) {
    report.observers.push_back(*report.arena, {key.id, progress.end, age_ms(progress.last_fetch_wall_ms(now), now)});
  }
}

void add_leases(const NodeState& node, const Time& now, Report& report) {
  for (Report::Broker& row : report.brokers) {
    const BrokerLife& life = node.brokers.lives.of({row.id, row.epoch});
    row.metadata_offset = life.metadata_offset;
    if (life.has_lease()) row.lease_age_ms = (now.mono - life.last_contact) / ms_to_ns(1);
  }
}

// Returns for example "10.0.0.7:9091,9092".
std::string tried_address(const WatchBroker* watch) {
  constexpr std::size_t most_ports = 8;
  if (watch == nullptr || watch->ports.empty()) return "";
  std::string text = address_of(to_host_text(watch->address), watch->ports[0]);
  for (std::size_t i = 1; i < std::min(watch->ports.size(), most_ports); ++i)
    text += "," + std::to_string(watch->ports[i]);
  return text;
}

void add_crash_detection(const NodeState& node, Report& report) {
  const ActiveBrokers& brokers = node.brokers;
  report.crash_detection = report.arena->copy(name(brokers.watch.mode()));
  report.early_fences = brokers.lives.early_fences();
  report.mistaken_fences = brokers.lives.mistaken_fences();
  report.observed_closed = brokers.lives.observed(CrashEvidence::Kind::closed);
  report.observed_silent = brokers.lives.observed(CrashEvidence::Kind::silent);
  for (const Report::Broker& broker : report.brokers) {
    if (broker.fenced) continue;
    const bool is_open = brokers.watch.state_of(broker.id) == WatchNews::State::open;
    const MissingProof missing = is_open ? brokers.watch.missing_proof(broker.id) : MissingProof::none;
    if (is_open && missing == MissingProof::none) {
      ++report.watched_brokers;
    } else if (node.active && brokers.watch.mode() != CrashDetection::off) {
      const std::string_view tried = report.arena->copy(tried_address(brokers.watch.wanted_watch(broker.id)));
      report.unwatched_brokers.push_back(*report.arena, {broker.id, tried, static_cast<std::int8_t>(missing)});
    }
    if (brokers.lives.of(broker.id).progress.is_stalled) ++report.stalled_brokers;
  }
}

}  // namespace

Report make_report(const NodeState& node, const Time& now) {
  Report report;
  Arena& arena = *report.arena;
  report.at = now;
  report.node_id = node.config.node_id;
  report.cluster_id = arena.copy(node.config.cluster_id);
  report.version = arena.copy(node.config.build_name);
  report.uptime_ms = (now.mono - node.started) / ms_to_ns(1);
  report.session_ms = node.config.broker_session_timeout_ms;
  add_quorum(node, now, report);
  report.history_conflict = node.raft.history.conflict();
  LostMetadata lost = lost_metadata(node, now.mono);
  report.lost_metadata = std::move(lost.problem);
  report.brokers_ahead = lost.brokers;
  for (const std::string& problem : quorum_problems(report)) report.problems.push_back(arena, arena.copy(problem));
  report.applied = node.image_end;
  if (!node.has_applied_commits) report.unapplied_records = report.log_end_offset.value - node.image_end.value;
  report.last_applied_wall_ms = node.last_append_wall_ms;
  report.static_voters_ignored = !node.config.static_voters.empty() && node.raft.voters.kraft_version() > 0;
  report.sent_errors = node.sent_errors;
  report.leader_changes.assign(node.leaders.last().begin(), node.leaders.last().end());
  for (std::size_t i = 0; i < leader_change_reasons; ++i) {
    report.leader_change_counts[i] = node.leaders.count(static_cast<LeaderChange::Reason>(i));
  }
  add_metadata(node.image, node.topic_rules, node.config.static_configs, report);
  // A node with a new disk has no record to wait for, but it does not know the brokers and topics either.
  report.knows_metadata = report.unapplied_records == 0 && report.applied > Offset{0};
  add_leases(node, now, report);
  add_crash_detection(node, report);
  report.unclean_elections = node.elections.unclean;
  if (now.mono < node.unclean_warning_end)
    report.recent_unclean_elections = static_cast<std::int64_t>(node.recent_unclean_elections);
  report.elections_from_elr = node.elections.from_elr;
  report.features.emplace_back("kraft.version", node.raft.voters.kraft_version());
  return report;
}

}  // namespace hayward::core
