// See status_of_moves.h.
#include "engine/core/node/requests/status_of_moves.h"

namespace hayward::core {

void add_moves_and_rules(const MovesReport& moves, const std::vector<ShownTopicRule>& rules, Arena& arena,
                         messages::HaywardStatusResponse& response) {
  response.moving_count = static_cast<std::int32_t>(moves.moving);
  for (const MovesReport::Move& move : moves.moves) {
    response.moves.push_back(arena, {arena.copy(move.topic), move.index, Array<NodeId>::copy(arena, move.adding),
                                     Array<NodeId>::copy(arena, move.removing)});
  }
  for (const MovesReport::MarkedBroker& broker : moves.marked) {
    response.marked_brokers.push_back(
        arena, {broker.id, broker.draining, broker.demoted, broker.registered,
                static_cast<std::int32_t>(broker.replicas), static_cast<std::int32_t>(broker.leaders)});
  }
  response.has_moving_mark = moves.has_moving_mark;
  response.forgotten_throttle_count = static_cast<std::int32_t>(moves.forgotten_throttles);
  for (const std::string& topic : moves.throttled_topics) response.throttled_topics.push_back(arena, arena.copy(topic));
  for (const ShownTopicRule& rule : rules) {
    response.topic_rules.push_back(arena, {arena.copy(rule.name), arena.copy(rule.value), arena.copy(rule.source),
                                           arena.copy(rule.problem), rule.matches.has_value()});
  }
}

void add_own_cluster_configs(const Configs& configs, Arena& arena, messages::HaywardStatusResponse& response) {
  constexpr std::string_view prefix = "hayward.";
  constexpr std::size_t most_names = 20;
  const ConfigMap& cluster = configs.of(ConfigResourceType::broker, "");
  for (auto at = cluster.lower_bound(prefix); at != cluster.end() && at->first.starts_with(prefix); ++at) {
    if (response.own_cluster_configs.size() == most_names) break;
    response.own_cluster_configs.push_back(arena, arena.copy(shortened_rule(at->first)));
  }
}

}  // namespace hayward::core
