// See report.h.
#include "engine/core/node/report.h"

#include <algorithm>
#include <set>

#include "engine/base/address_of.h"
#include "engine/core/authorizer/access_rules.h"
#include "engine/core/image/min_isr_effects.h"
#include "engine/core/node/node_state.h"

namespace hayward::core {
namespace {

// The report lists at most this many partitions without a leader, and at most twice as many partitions in total.
constexpr std::size_t max_listed = 20;
constexpr std::size_t max_searched = 2000;

// The name of the role in Kafka's metric current-state.
std::string state_name(const raft::Quorum& quorum) {
  const std::string voted = quorum.voted() ? "-voted" : "";
  if (quorum.as<raft::Leader>() != nullptr) return "leader";
  if (quorum.as<raft::Candidate>() != nullptr) return "candidate";
  if (quorum.as<raft::Prospective>() != nullptr) return "prospective" + voted;
  if (quorum.as<raft::Follower>() != nullptr) return quorum.is_voter() ? "follower" : "observer";
  return quorum.as<raft::Resigned>() != nullptr ? "unattached" : "unattached" + voted;
}

Report::Replica describe(NodeId id, const std::vector<Endpoint>& endpoints, const raft::ReplicaProgress* progress,
                         const Time& now) {
  Report::Replica row{.id = id, .address = {}};
  if (!endpoints.empty()) row.address = address_of(endpoints.front());
  if (progress == nullptr) return row;
  row.log_end = progress->end;
  row.last_fetch_wall_ms = progress->last_fetch_wall_ms(now);
  row.last_caught_up_wall_ms = progress->last_caught_up_wall_ms(now);
  return row;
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
  report.active = node.active;
  report.leader = raft.quorum.leader();
  report.leader_answers = raft.quorum.has_live_leader(now.mono);
  report.has_recent_leader = raft.quorum.has_recent_leader(now.mono);
  report.awaits_leader_call = awaits_leader_call(node, now.mono);
  report.has_caught_up = node.has_caught_up;
  report.voted = raft.quorum.voted() ? raft.quorum.voted()->id : no_node;
  report.epoch = raft.quorum.epoch();
  report.last_epoch = raft.log.last_epoch();
  report.high_watermark = raft.high_watermark();
  report.log_start = raft.log.start();
  report.log_end = raft.log.end();
  report.flushed = raft.log.flushed();
  report.open_write_ms = raft.quorum.disk().open_write_ms(now.mono);
  if (const auto* endpoints = raft.quorum.leader_endpoints(); endpoints != nullptr && !endpoints->empty()) {
    report.leader_endpoint = endpoints->front();
  }
  if (const SnapshotInfo* snapshot = raft.log.latest_snapshot()) report.snapshot = {snapshot->id.end, snapshot->size};
  for (const Voter& voter : raft.voters.last().all()) {
    Report::Replica row = describe(voter.id, voter.endpoints, leads == nullptr ? nullptr : leads->voter(voter.id), now);
    if (voter.id == raft.quorum.self().id) {
      row.log_end = raft.log.end();
      row.last_fetch_wall_ms = now.wall_ms;
      row.last_caught_up_wall_ms = raft.quorum.disk().caught_up_wall_ms(now);
    }
    report.voters.push_back(std::move(row));
  }
  if (leads == nullptr) return;
  report.voter_change_pending = raft.voters.last_offset() >= raft.high_watermark();
  for (const auto& [key, progress] : leads->observers(now.mono)) {
    report.observers.push_back(describe(key.id, {}, &progress, now));
  }
}

Report::Broker describe(const Topics& topics, const BrokerRegistration& broker) {
  Report::Broker row{.id = broker.id,
                     .epoch = broker.epoch,
                     .address = {},
                     .rack = broker.rack.value_or(""),
                     .fenced = broker.fenced,
                     .shutting_down = broker.in_controlled_shutdown,
                     .lease_age_ms = {},
                     .metadata_offset = no_offset,
                     .leaders = topics.led_by(broker.id).size(),
                     .replicas = topics.replica_of(broker.id).size(),
                     .in_sync = topics.in_isr_of(broker.id).size(),
                     .offline = topics.leaderless_of(broker.id).size(),
                     .copying = broker.active() ? topics.indexes().broker(broker.id).copying.size() : 0};
  if (!broker.endpoints.empty()) row.address = address_of(broker.endpoints.front());
  return row;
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
  report.crash_detection = name(brokers.watch.mode());
  report.early_fences = brokers.lives.early_fences();
  report.mistaken_fences = brokers.lives.mistaken_fences();
  report.observed_closed = brokers.lives.observed(CrashEvidence::Kind::closed);
  report.observed_silent = brokers.lives.observed(CrashEvidence::Kind::silent);
  for (Report::Broker& broker : report.brokers) {
    if (broker.fenced) continue;
    const bool is_open = brokers.watch.state_of(broker.id) == WatchNews::State::open;
    if (is_open) broker.missing_proof = brokers.watch.missing_proof(broker.id);
    if (is_open && broker.missing_proof == MissingProof::none) ++report.watched_brokers;
    else if (node.active && brokers.watch.mode() != CrashDetection::off)
      broker.unwatched_at = tried_address(brokers.watch.wanted_watch(broker.id));
    if (broker.unwatched_at) ++report.unwatched_brokers;
    if (brokers.lives.of(broker.id).progress.is_stalled) ++report.stalled_brokers;
  }
}

void add_partition_with_problem(const Topics& topics, const Partition& partition, Report& report) {
  report.troubled.push_back({topics.topic_of(partition).name, partition.index, partition.leader, partition.isr().size(),
                             partition.replicas().size()});
}

// Whether `id` is the lowest id among the replicas that are not in sync. The search finds a partition again for each of
// these replicas, but the report must list the partition only once.
bool is_first_missing(const Cluster& cluster, const Partition& partition, NodeId id) {
  const auto is_before = [&](NodeId other) { return other < id && lags(cluster, partition, other); };
  return lags(cluster, partition, id) && std::ranges::none_of(partition.replicas(), is_before);
}

// Counts the replicas that are not in sync, and lists some of their partitions. Searches at most max_searched
// partitions for the list.
void add_missing_replicas(const Cluster& cluster, const Topics& topics, Report& report) {
  std::size_t searched = 0;
  for (const auto& [id, broker] : topics.indexes().brokers()) {
    const std::size_t missing = broker.replica.size() - broker.in_isr.size();
    report.missing_replicas += missing;
    const std::size_t lagging = missing - std::min(missing, cluster.is_active(id) ? broker.copying.size() : 0);
    report.lagging_replicas += lagging;
    if (lagging > 0) report.behind.insert(std::ranges::upper_bound(report.behind, id), id);
    if (lagging == 0 || searched >= max_searched) continue;
    for (const Partition& partition : topics.replica_of(id)) {
      if (++searched > max_searched || report.troubled.size() >= 2 * max_listed) break;
      if (partition.has_leader() && is_first_missing(cluster, partition, id))
        add_partition_with_problem(topics, partition, report);
    }
  }
}

void add_missing_brokers(const Cluster& cluster, const Topics& topics, Report& report) {
  std::set<NodeId> missing, without_disk;
  std::size_t searched = 0;
  for (const Partition& partition : topics.leaderless()) {
    if (++searched > max_searched) break;
    for (const NodeId id : partition.replicas()) {
      if (!partition.in_isr(id) && !partition.in_elr(id) && !Partition::contains(partition.last_known_elr(), id))
        continue;
      if (!cluster.is_active(id)) missing.insert(id);
      else if (!cluster.broker(id)->has_online_dir(*partition.directory_of(id))) without_disk.insert(id);
    }
  }
  report.missing_brokers.assign(missing.begin(), missing.end());
  report.brokers_without_disk.assign(without_disk.begin(), without_disk.end());
}

bool is_below_min_isr(const Topics& topics, const Topic* topic) {
  if (topic == nullptr || !topic->short_isrs) return false;
  return std::ranges::any_of(*topic->short_isrs, [&](const ShortIsrs& each) {
    return each.shape.in_sync < topics.min_isr().stored(*topic, each.shape.leader).value_or(1);
  });
}

std::vector<std::string> some_topics(const Topics& topics, IsrLevel level) {
  std::vector<std::string> names;
  // An internal topic also stops the clients of other topics, so it always gets a place in the list.
  for (const InternalTopic& topic : internal_topics) {
    if (level == IsrLevel::below_minimum && is_below_min_isr(topics, topics.find(topic.name)))
      names.emplace_back(topic.name);
  }
  for (const TopicOrdinal topic : topics.min_isr().some_topics(level, max_listed)) {
    const std::string& name = topics.all().at(topic).name;
    if (names.size() < max_listed && std::ranges::count(names, name) == 0) names.push_back(name);
  }
  std::ranges::sort(names);
  return names;
}

void add_partitions(const Cluster& cluster, const Topics& topics, Report& report) {
  report.topics = topics.all().size();
  report.partitions = topics.partition_count();
  report.offline = topics.leaderless().size();
  report.imbalanced = topics.imbalanced().size();
  report.reassigning = topics.reassigning().size();
  for (const Partition& partition : topics.leaderless()) {
    if (report.troubled.size() == max_listed) break;
    add_partition_with_problem(topics, partition, report);
  }
  add_missing_brokers(cluster, topics, report);
  add_missing_replicas(cluster, topics, report);
  report.min_isr = topics.min_isr().counts();
  if (report.min_isr.below > 0) report.topics_below_min_isr = some_topics(topics, IsrLevel::below_minimum);
  if (report.min_isr.at > 0) report.topics_at_min_isr = some_topics(topics, IsrLevel::at_minimum);
}

}  // namespace

std::size_t Report::fenced_brokers() const {
  return static_cast<std::size_t>(std::ranges::count_if(brokers, &Broker::fenced));
}

bool lags(const Cluster& cluster, const Partition& partition, NodeId replica) {
  return !partition.in_isr(replica) && !(partition.is_copying(replica) && cluster.is_active(replica));
}

void add_metadata(const Image& image, Report& report) {
  report.brokers.reserve(image.cluster().brokers().size());
  for (const auto& [id, broker] : image.cluster().brokers()) report.brokers.push_back(describe(image.topics(), broker));
  add_partitions(image.cluster(), image.topics(), report);
  report.moves = report_moves(image);
}

Report make_report(const NodeState& node, const Time& now) {
  Report report;
  report.at = now;
  report.node = node.config.node_id;
  report.cluster_id = node.config.cluster_id;
  report.started = node.started;
  add_quorum(node, now, report);
  report.history_conflict = node.raft.history.conflict();
  LostMetadata lost = lost_metadata(node, now.mono);
  report.lost_metadata = std::move(lost.problem);
  report.brokers_ahead = lost.brokers;
  report.applied = node.image_end;
  if (!node.has_applied_commits) report.unapplied_records = report.log_end.value - node.image_end.value;
  report.last_applied_wall_ms = node.last_append_wall_ms;
  report.static_voters_ignored = !node.config.static_voters.empty() && node.raft.voters.kraft_version() > 0;
  report.sent_errors = node.sent_errors;
  report.leader_changes.assign(node.leaders.last().begin(), node.leaders.last().end());
  for (std::size_t i = 0; i < leader_change_reasons; ++i) {
    report.leader_change_counts[i] = node.leaders.count(static_cast<LeaderChange::Reason>(i));
  }
  add_metadata(node.image, report);
  add_leases(node, now, report);
  add_crash_detection(node, report);
  report.topic_rules = node.topic_rules.show(node.config.static_configs, node.image.configs());
  report.unclean_elections = node.elections.unclean;
  if (now.mono < node.unclean_warning_end) report.recent_unclean_elections = node.recent_unclean_elections;
  report.elections_from_elr = node.elections.from_elr;
  report.features.assign(node.image.features().all().begin(), node.image.features().all().end());
  report.features.emplace_back("kraft.version", node.raft.voters.kraft_version());
  return report;
}

}  // namespace hayward::core
