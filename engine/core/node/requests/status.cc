// See status.h.
#include "engine/core/node/requests/status.h"

#include <algorithm>

#include "engine/core/control/configs/topic_matches.h"
#include "engine/core/node/problems.h"
#include "engine/core/node/requests/status_of_moves.h"

namespace hayward::core {
namespace {

using messages::HaywardStatusResponse;

std::int64_t age_ms(MonoTime since, const Time& now) { return (now.mono - since) / ms_to_ns(1); }

HaywardStatusResponse::Broker broker_status(const NodeState& node, const BrokerRegistration& broker, const Time& now) {
  HaywardStatusResponse::Broker row;
  row.id = broker.id;
  row.epoch = broker.epoch;
  row.fenced = broker.fenced;
  row.in_controlled_shutdown = broker.in_controlled_shutdown;
  if (!broker.endpoints.empty()) {
    row.host = broker.endpoints.front().host;
    row.port = broker.endpoints.front().port;
  }
  if (broker.rack) row.rack = *broker.rack;
  const BrokerLife& life = node.brokers.lives.of({broker.id, broker.epoch});
  if (life.has_lease()) row.lease_age_ms = age_ms(life.last_contact, now);
  row.metadata_offset = life.metadata_offset;
  row.leader_count = static_cast<std::int32_t>(node.image.topics().led_by(broker.id).size());
  row.replica_count = static_cast<std::int32_t>(node.image.topics().replica_of(broker.id).size());
  row.directory_count = static_cast<std::int32_t>(broker.log_dirs.size());
  if (broker.cordoned_log_dirs) row.cordoned_count = static_cast<std::int32_t>(broker.cordoned_log_dirs->size());
  return row;
}

HaywardStatusResponse::Voter voter_status(const RaftState& raft, const Voter& voter, const Time& now) {
  HaywardStatusResponse::Voter row;
  row.id = voter.id;
  row.directory_id = voter.directory;
  if (!voter.endpoints.empty()) {
    row.host = voter.endpoints.front().host;
    row.port = voter.endpoints.front().port;
  }
  const raft::Leader* leader = raft.quorum.leading();
  const raft::VoterProgress* progress = leader == nullptr ? nullptr : leader->voter(voter.id);
  if (voter.id == raft.quorum.self().id) row.log_end_offset = raft.log.end();
  else if (progress != nullptr) row.log_end_offset = progress->end;
  if (progress != nullptr && progress->has_fetched()) row.last_fetch_age_ms = age_ms(progress->last_fetch, now);
  if (progress != nullptr)
    row.caught_up_age_ms = progress->last_caught_up ? age_ms(*progress->last_caught_up, now) : -1;
  return row;
}

void add_quorum(const RaftState& raft, const Time& now, Arena& arena, HaywardStatusResponse& response) {
  for (const Voter& voter : raft.voters.last().all()) response.voters.push_back(arena, voter_status(raft, voter, now));
  const raft::Leader* leader = raft.quorum.leading();
  if (leader == nullptr) return;
  for (const auto& [key, progress] : leader->observers(now.mono)) {
    HaywardStatusResponse::Observer row;
    row.id = key.id;
    row.log_end_offset = progress.end;
    row.last_fetch_age_ms = age_ms(progress.last_fetch, now);
    response.observers.push_back(arena, row);
  }
}

void add_health(const Report& report, Arena& arena, HaywardStatusResponse& response) {
  response.leader_id = report.live_leader();
  for (const std::string& problem : quorum_problems(report)) response.problems.push_back(arena, arena.copy(problem));
  response.unapplied_records = report.unapplied_records;
  response.unclean_elections = static_cast<std::int64_t>(report.recent_unclean_elections);
  response.open_write_ms = report.open_write_ms;
  response.crash_detection = arena.copy(report.crash_detection);
  for (const Report::Broker& broker : report.brokers) {
    if (!broker.unwatched_at) continue;
    response.unwatched_brokers.push_back(
        arena, {broker.id, arena.copy(*broker.unwatched_at), static_cast<std::int8_t>(broker.missing_proof)});
  }
}

}  // namespace

void add_partition_status(const Report& report, Arena& arena, HaywardStatusResponse& response) {
  response.topic_count = static_cast<std::int32_t>(report.topics);
  response.partition_count = static_cast<std::int32_t>(report.partitions);
  response.offline_count = static_cast<std::int32_t>(report.offline);
  for (const Report::Partition& partition : report.troubled) {
    response.troubled_partitions.push_back(arena, {arena.copy(partition.topic), partition.index, partition.leader});
    if (partition.leader != no_node) continue;
    response.offline_partitions.push_back(arena,
                                          arena.copy(partition.topic + "-" + std::to_string(partition.index.value)));
  }
  response.lagging_replica_count = static_cast<std::int64_t>(report.lagging_replicas);
  response.lagging_brokers = Array<NodeId>::copy(arena, report.behind);
  response.missing_brokers = Array<NodeId>::copy(arena, report.missing_brokers);
  response.brokers_without_disk = Array<NodeId>::copy(arena, report.brokers_without_disk);
  response.below_min_isr_count = static_cast<std::int32_t>(report.min_isr.below);
  response.at_min_isr_count = static_cast<std::int32_t>(report.min_isr.at);
  response.assumed_min_isr_count = static_cast<std::int32_t>(report.min_isr.assumed);
  for (const std::string& topic : report.topics_below_min_isr)
    response.topics_below_min_isr.push_back(arena, arena.copy(topic));
  for (const std::string& topic : report.topics_at_min_isr)
    response.topics_at_min_isr.push_back(arena, arena.copy(topic));
}

HaywardStatusResponse status(NodeState& node, const Time& now) {
  HaywardStatusResponse response;
  response.node_id = node.config.node_id;
  response.cluster_id = node.config.cluster_id;
  response.version = node.config.build_name;
  response.is_active = node.active;
  const Report report = make_report(node, now);
  add_health(report, node.arena, response);
  add_partition_status(report, node.arena, response);
  response.session_ms = node.config.broker_session_timeout_ms;
  add_moves_and_rules(report.moves, report.topic_rules, node.arena, response);
  add_own_cluster_configs(node.image.configs(), node.arena, response);
  response.epoch = node.raft.quorum.epoch();
  response.high_watermark = node.raft.high_watermark();
  response.log_start_offset = node.raft.log.start();
  response.log_end_offset = node.raft.log.end();
  response.flushed_offset = node.raft.log.flushed();
  response.uptime_ms = age_ms(node.started, now);
  for (const SnapshotInfo& snapshot : node.raft.log.snapshots()) {
    HaywardStatusResponse::Snapshot row;
    row.end_offset = snapshot.id.end;
    row.epoch = snapshot.id.epoch;
    row.size = snapshot.size;
    response.snapshots.push_back(node.arena, row);
  }
  for (const auto& [id, broker] : node.image.cluster().brokers()) {
    response.brokers.push_back(node.arena, broker_status(node, broker, now));
  }
  add_quorum(node.raft, now, node.arena, response);
  response.metadata_version = node.image.features().level("metadata.version");
  return response;
}

HaywardStatusResponse count_of_rule(NodeState& node, const messages::HaywardStatusRequest& request,
                                    const std::function<bool(std::string_view)>& may_describe) {
  HaywardStatusResponse response;
  if (!is_topic_rule(request.rule_to_count)) return response;
  const TopicRule* rule =
      node.topic_rules.in_force(request.rule_to_count, node.config.static_configs, node.image.configs());
  if (rule == nullptr || !rule->pattern) return response;
  TopicMatches count;
  count.next = static_cast<TopicOrdinal>(std::clamp<std::int64_t>(request.first_topic_to_count, 0, UINT32_MAX));
  count_matches(*rule->pattern, node.image.topics(), may_describe, count);
  response.matched_topics = static_cast<std::int32_t>(count.matched);
  response.checked_topics = static_cast<std::int32_t>(count.checked);
  if (count.next) response.next_topic_to_count = *count.next;
  return response;
}

}  // namespace hayward::core
