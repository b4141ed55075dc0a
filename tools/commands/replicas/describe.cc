// See describe.h.
#include "tools/commands/replicas/describe.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <map>

#include "engine/base/counted.h"
#include "engine/base/text.h"
#include "tools/commands/replicas/plan/pace.h"
#include "tools/server/monitor/topics/phrases.h"

namespace hayward::tools::replicas {
namespace {

constexpr std::size_t named_items = 5, shown_moves = 10;

std::string goal_text(const Goal& goal) {
  switch (goal.kind) {
    case Goal::Kind::drain: return "drain " + brokers_text(goal.brokers);
    case Goal::Kind::fill: return "fill " + brokers_text(goal.brokers);
    case Goal::Kind::racks: return "spread each partition over the racks";
    case Goal::Kind::factor: break;
  }
  return fmt::format("give each partition of {} {}", goal.topic, counted(goal.factor, "replica"));
}

void add_table_of_brokers(const Cluster& cluster, const Plan& plan, std::vector<std::string>& lines) {
  struct Row {
    std::int64_t now = 0, change = 0, bytes_in = 0;
  };
  std::map<NodeId, Row> rows;
  const auto add = [&](const Partition& partition, const Nodes& from, const Nodes& to) {
    for (const NodeId id : from) {
      if (!contains(to, id)) --rows[id].change;
    }
    for (const NodeId id : to) {
      if (contains(from, id)) continue;
      ++rows[id].change;
      rows[id].bytes_in += partition.bytes_left(id);
    }
  };
  for (const Move& move : plan.moves) add(*move.partition, move.partition->target(), move.target);
  for (const auto& [topic, partition] : plan.under_way) add(*partition, partition->origin(), partition->target());
  if (rows.empty()) return;
  for (const Topic& topic : cluster.topics) {
    for (const Partition& partition : topic.partitions) {
      for (const NodeId id : partition.origin()) {
        if (const auto row = rows.find(id); row != rows.end()) ++row->second.now;
      }
    }
  }
  lines.emplace_back("  broker  replicas now  afterwards    receives  rack");
  for (const auto& [id, row] : rows) {
    const std::string& rack = cluster.find(id)->rack;
    lines.push_back(fmt::format("  {:>6}  {:>12}  {:>10}  {:>10}  {}", id.value, row.now, row.now + row.change,
                                bytes_text(row.bytes_in), rack.empty() ? "-" : rack));
  }
}

constexpr const char* pause_text =
    "a partition with fewer replicas than min.insync.replicas refuses acks=all while it is copied, and its consumers "
    "wait";
constexpr const char* no_spare_text =
    "with so few replicas, the loss of one broker or rack stops the producers and consumers";

std::string risks_text(const Risks& risks) {
  return fmt::format("{}{}", risks.is_weaker || risks.has_no_spare ? "  weaker" : "",
                     risks.pauses_clients ? "  pauses its clients" : "");
}

void add_warnings(const Plan& plan, std::vector<std::string>& lines) {
  std::vector<std::string> weaker, given_up, paused, no_spare, lowered, unclean;
  for (const Move& move : plan.moves) {
    const auto add_topic = [&](std::vector<std::string>& topics) {
      if (topics.empty() || topics.back() != move.topic->name) topics.push_back(move.topic->name);
    };
    if (move.risks.is_weaker) weaker.push_back(move.name());
    if (move.risks.gives_up_dead_rack) given_up.push_back(move.name());
    if (move.risks.pauses_clients) add_topic(paused);
    if (move.target.size() < move.partition->target().size()) add_topic(move.risks.has_no_spare ? no_spare : lowered);
    if (!move.added.empty() && move.topic->configs.elects_uncleanly) add_topic(unclean);
  }
  const auto warn = [&](const std::vector<std::string>& names, const std::string& before) {
    if (!names.empty()) lines.push_back(fmt::format("Warning: {} {}.", before, some_of(names)));
  };
  warn(weaker, "the loss of a rack will do more harm than it does now to");
  warn(given_up,
       "no broker in the rack of the fenced one can take its replicas, so the loss of a rack will do more harm than it "
       "did while that broker ran to");
  warn(paused, fmt::format("{}. To avoid that, first lower min.insync.replicas for", pause_text));
  warn(no_spare, fmt::format("{} of", no_spare_text));
  warn(lowered, "with fewer replicas, it takes fewer failed brokers to lose the records of");
  warn(unclean,
       "if the replicas in sync fail during a move, an unclean election can choose the incomplete copy, and the other "
       "records are lost. To avoid that, first turn off unclean.leader.election.enable for");
}

const char* json_name(Obstacle::Kind kind) {
  constexpr const char* names[] = {"no_leader",   "too_few_brokers", "no_space", "fewer_racks",    "broker_down",
                                   "cannot_give", "not_in_sync",     "weaker",   "pauses_clients", "no_spare_replica"};
  return names[static_cast<std::size_t>(kind)];
}

std::string explain(Obstacle::Kind kind, const std::string& what, const Goal& goal) {
  const char* consent = goal.confirmed_risks && goal.accepts_risks
                            ? "(the plan did not have this risk, so only a new run can accept it)"
                            : "(--force accepts this)";
  switch (kind) {
    case Obstacle::Kind::no_leader: return "a partition cannot move while no leader answers: " + what;
    case Obstacle::Kind::too_few_brokers:
      return "too few other brokers are up and neither cordoned nor being drained to hold all replicas of " + what;
    case Obstacle::Kind::no_space:
      return fmt::format("a disk would be more than {}% full (--max-disk-percent) with {}{}", goal.max_disk_percent,
                         goal.kind == Goal::Kind::fill ? "the share of " : "", what);
    case Obstacle::Kind::fewer_racks:
      return fmt::format("the brokers of a rack are down, behind or full, so too few racks would hold {}{}", what,
                         goal.kind == Goal::Kind::racks ? "" : " (--allow-fewer-racks accepts this)");
    case Obstacle::Kind::cannot_give:
      return fmt::format(
          "the share is out of reach, because a partition stays in place while one of its brokers is down, cordoned or "
          "being drained. First start, restore or drain {}",
          what);
    case Obstacle::Kind::not_in_sync:
      return (goal.kind == Goal::Kind::fill ? "replicas that are behind must catch up to leave a safe share for "
                                            : "a factor cannot be lowered while too few replicas are in sync: ") +
             what;
    case Obstacle::Kind::weaker:
      if (goal.kind == Goal::Kind::fill) {
        return fmt::format(
            "only some brokers have a known rack, so the rest of the share of {} might put the replicas of a partition "
            "into one rack. Set broker.rack on every broker {}",
            what, consent);
      }
      return fmt::format(
          "the loss of a rack would do more harm than it does now to {}, because no broker of the right rack can take "
          "the replica. If one is restarting or catching up, wait for it {}",
          what, consent);
    case Obstacle::Kind::pauses_clients:
      return fmt::format("{}. First lower min.insync.replicas for {}{} {}", pause_text,
                         goal.kind == Goal::Kind::fill ? "such topics, which have the rest of the share of " : "", what,
                         consent);
    case Obstacle::Kind::no_spare_replica: return fmt::format("{} of {} {}", no_spare_text, what, consent);
    case Obstacle::Kind::broker_down: break;
  }
  return "only a broker that is up and neither cordoned nor being drained can take replicas, unlike " + what;
}

std::string why_open(const Broker& broker) {
  if (!broker.is_up()) return "only a broker that answers can set its cordon";
  if (!broker.can_cordon) return "a cordon needs Kafka and a metadata.version of 4.3 or later";
  if (has_partial_cordon(broker)) return fmt::format("it keeps its own {} for single directories", cordon);
  if (!broker.configs.contains(cordon)) return fmt::format("it has not applied {}=*", cordon);
  return fmt::format("it ignores {}=*, as Kafka does if a path in log.dirs ends with a slash", cordon);
}

std::string reached_text(const Goal& goal) {
  switch (goal.kind) {
    case Goal::Kind::drain: return fmt::format("No replica is left on {}.", brokers_text(goal.brokers));
    case Goal::Kind::fill:
      return fmt::format("No further replica or leadership needs to go to {}.", brokers_text(goal.brokers));
    case Goal::Kind::racks: return "Each partition uses as many racks as it can.";
    case Goal::Kind::factor: break;
  }
  return fmt::format("Each partition of {} has {}.", goal.topic, counted(goal.factor, "replica"));
}

}  // namespace

std::string bytes_text(std::int64_t bytes) {
  if (bytes < 1000) return fmt::format("{} B", bytes);
  auto value = static_cast<double>(bytes) / 1000;
  std::string_view units = "kMGTPE";
  for (; value >= 999.95; units.remove_prefix(1)) value /= 1000;
  return fmt::format("{:.1f} {}B", value, units.front());
}

std::string duration_text(double seconds) {
  const auto whole = static_cast<std::int64_t>(std::ceil(std::min(seconds, 1e12)));
  if (whole < 60) return fmt::format("{} s", whole);
  if (whole < 3600) return fmt::format("{} min {} s", whole / 60, whole % 60);
  return fmt::format("{} h {} min", whole / 3600, whole / 60 % 60);
}

std::string ids_text(const Nodes& nodes) { return joined_ids(nodes, ","); }
std::string brokers_text(const Nodes& nodes) {
  return (nodes.size() == 1 ? "broker " : "brokers ") + joined_ids(nodes, ", ");
}

std::string some_of(const std::vector<std::string>& items) {
  const std::size_t named = std::min(items.size(), named_items);
  const std::string text =
      fmt::format("{}", fmt::join(items.begin(), items.begin() + static_cast<std::ptrdiff_t>(named), ", "));
  return named == items.size() ? text : fmt::format("{} and {} more", text, items.size() - named);
}

std::vector<std::string> plan_lines(const Cluster& cluster, const Goal& goal, const Plan& plan, std::int64_t rate,
                                    const Options& options) {
  std::vector<std::string> lines{fmt::format("Plan for cluster {}: {}.", cluster.id, goal_text(goal))};
  const std::size_t shown = options.dry_run ? plan.moves.size() : std::min(plan.moves.size(), shown_moves);
  std::size_t width = 0;
  for (std::size_t i = 0; i < shown; ++i) width = std::max(width, plan.moves[i].name().size());
  for (std::size_t i = 0; i < shown; ++i) {
    const Move& move = plan.moves[i];
    lines.push_back(fmt::format(
        "  {:<{}}  {} -> {}  {}{}", move.name(), width, ids_text(move.partition->target()), ids_text(move.target),
        move.added.empty() ? "no copy" : bytes_text(move.partition->bytes()), risks_text(move.risks)));
  }
  if (shown < plan.moves.size())
    lines.push_back(fmt::format("  and {} more; --dry-run lists all", plan.moves.size() - shown));
  add_table_of_brokers(cluster, plan, lines);
  const Remainder left = remainder_of(plan, {rate, options.places});
  lines.push_back(fmt::format("{}, with {} to copy.", counted(left.partitions, "partition moves", "partitions move"),
                              bytes_text(left.bytes)));
  if (left.bytes > 0)
    lines.back() +=
        fmt::format(" At {}/s for each broker, this takes about {}.", bytes_text(rate), duration_text(left.seconds));
  if (!plan.under_way.empty())
    lines.push_back(counted(plan.under_way.size(), "move is", "moves are") + " already under way.");
  if (!plan.elections.empty())
    lines.push_back(counted(plan.elections.size(), "leadership goes", "leaderships go") + " to the preferred replica.");
  Nodes marked = goal.kind == Goal::Kind::drain ? goal.brokers : Nodes{};
  std::erase_if(marked, [&](NodeId id) { return !cluster.is_registered(id); });
  if (!marked.empty()) {
    lines.push_back(
        fmt::format("Hayward's controller will avoid {} for new partitions. Java's does that only with a "
                    "cordon, which the command tries to set.",
                    brokers_text(marked)));
  }
  if (cluster.has_kafka_3 && std::ranges::any_of(marked, [&](NodeId id) { return !cluster.find(id)->draining; }))
    lines.emplace_back(old_tools_note);
  if (!plan.obstacles.empty()) lines.push_back("Left out, because " + obstacles_text(plan.obstacles, goal) + ".");
  add_warnings(plan, lines);
  return lines;
}

std::string obstacles_text(const std::vector<Obstacle>& obstacles, const Goal& goal) {
  std::map<Obstacle::Kind, std::vector<std::string>> names;
  for (const Obstacle& each : obstacles) {
    std::vector<std::string>& of_kind = names[each.kind];
    const bool is_of_topic =
        each.kind == Obstacle::Kind::pauses_clients || each.kind == Obstacle::Kind::no_spare_replica;
    if (each.topic == nullptr) of_kind.push_back(brokers_text({each.broker}));
    else if (!is_of_topic) of_kind.push_back(each.name());
    else if (of_kind.empty() || of_kind.back() != each.topic->name) of_kind.push_back(each.topic->name);
  }
  return joined(names, "; ", [&](const auto& each) { return explain(each.first, some_of(each.second), goal); });
}

OpenBrokers open_brokers(const Cluster& cluster, const Goal& goal) {
  OpenBrokers open;
  for (const NodeId id : goal.kind == Goal::Kind::drain ? goal.brokers : Nodes{}) {
    if (cluster.is_registered(id) && !cluster.find(id)->is_cordoned()) open[id] = why_open(*cluster.find(id));
  }
  return open;
}

std::vector<std::string> reached_lines(const Goal& goal, const OpenBrokers& open) {
  std::vector<std::string> lines{reached_text(goal)};
  for (const auto& [id, reason] : open)
    lines.push_back(fmt::format("Broker {} is not cordoned, because {}.", id.value, reason));
  if (!open.empty()) {
    lines.emplace_back(
        "So Java's controller can still place new partitions there. If it leads, run this command again before you "
        "unregister a broker.");
  }
  return lines;
}

void add_name(Json& json, const PartitionRef& partition) {
  json.key("topic").value(partition.topic->name).key("partition").value(partition.partition->index.value);
}

void add_plan(Json& json, const Cluster& cluster, const Plan& plan, std::int64_t rate, int places) {
  const Remainder left = remainder_of(plan, {rate, places});
  json.key("plan").begin_object().key("partitions").value(left.partitions).key("bytes").value(left.bytes);
  json.key("rate").value(rate).key("seconds").value(std::ceil(left.seconds));
  json.key("under_way").value(plan.under_way.size()).key("elections").value(plan.elections.size());
  json.key("moves").begin_array();
  for (const Move& move : plan.moves) {
    add_name(json.begin_object(), move);
    json.key("from").array(move.partition->target());
    json.key("to").array(move.target);
    json.key("bytes").value(move.partition->bytes()).key("pauses_clients").value(move.risks.pauses_clients);
    json.key("weaker").value(move.risks.is_weaker || move.risks.has_no_spare);
    json.key("new_replicas").begin_array();
    for (const NewReplica& to : move.added) {
      json.begin_object().key("broker").value(to.broker.value);
      json.key("directory").value(cluster.find(to.broker)->directories[to.directory].path).end_object();
    }
    json.end_array().end_object();
  }
  json.end_array().key("obstacles").begin_array();
  for (const Obstacle& obstacle : plan.obstacles) {
    json.begin_object().key("reason").value(json_name(obstacle.kind));
    if (obstacle.topic != nullptr) add_name(json, obstacle);
    else json.key("broker").value(obstacle.broker.value);
    json.end_object();
  }
  json.end_array().end_object();
}

}  // namespace hayward::tools::replicas
