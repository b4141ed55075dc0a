// See status.h.
#include "tools/commands/replicas/status.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "engine/base/counted.h"
#include "engine/base/parse_number.h"
#include "tools/commands/replicas/describe.h"
#include "tools/commands/replicas/throttles.h"

namespace hayward::tools::replicas {
namespace {

void show_moves(Session& session, const Cluster& cluster) {
  std::vector<std::string> lines;
  std::int64_t all_left = 0;
  Json& json = session.json.key("moves").begin_array();
  for (const PartitionRef& move : moving_partitions(cluster)) {
    const Partition& now = *move.partition;
    std::int64_t left = 0;
    for (const NodeId replica : now.adding) left += now.bytes_left(replica);
    all_left += left;
    lines.push_back(fmt::format("  {}  {} -> {}  {} of {} left{}", move.name(), ids_text(now.origin()),
                                ids_text(now.target()), bytes_text(left),
                                bytes_text(now.bytes() * std::ssize(now.adding)),
                                is_own_move(cluster, move) ? "" : "  (not throttled by this command)"));
    add_name(json.begin_object(), move);
    json.key("from").array(now.origin());
    json.key("to").array(now.target());
    json.key("bytes")
        .value(now.bytes())
        .key("bytes_left")
        .value(left)
        .key("own")
        .value(is_own_move(cluster, move))
        .end_object();
  }
  json.end_array().key("bytes_left").value(all_left);
  session.console.say(lines.empty() ? "moves:     none"
                                    : fmt::format("moves:     {}, with {} left", lines.size(), bytes_text(all_left)));
  for (const std::string& line : lines) session.console.say(line);
}

void show_brokers(Session& session, const Cluster& cluster) {
  struct Load {
    std::int64_t replicas = 0, leaderships = 0, bytes = 0;
  };
  std::map<NodeId, Load> loads;
  for (const Topic& topic : cluster.topics) {
    for (const Partition& partition : topic.partitions) {
      ++loads[partition.leader].leaderships;
      for (const NodeId replica : partition.replicas) {
        ++loads[replica].replicas;
        loads[replica].bytes +=
            contains(partition.adding, replica) ? partition.bytes() - partition.bytes_left(replica) : partition.bytes();
      }
    }
  }
  constexpr const char* states[] = {"up", "silent", "fenced", "unregistered", "no_listener"};
  session.console.say("brokers:");
  session.console.say("      id  replicas  leads        data  state");
  Json& json = session.json.key("brokers").begin_array();
  for (const Broker& broker : cluster.brokers) {
    const Load& load = loads[broker.id];
    const char* state = states[static_cast<std::size_t>(broker.state)];
    session.console.say(fmt::format("  {:>6}  {:>8}  {:>5}  {:>10}  {}{}{}{}{}", broker.id.value, load.replicas,
                                    load.leaderships, bytes_text(load.bytes), state,
                                    broker.rack.empty() ? "" : ", in rack " + broker.rack,
                                    broker.draining ? ", marked for draining" : "", broker.demoted ? ", demoted" : "",
                                    broker.is_cordoned() ? ", cordoned" : ""));
    json.begin_object().key("id").value(broker.id.value).key("state").value(state);
    json.key("rack").value(broker.rack.empty() ? std::nullopt : std::optional(broker.rack));
    json.key("replicas").value(load.replicas).key("leaderships").value(load.leaderships).key("bytes").value(load.bytes);
    json.key("draining").value(broker.draining).key("demoted").value(broker.demoted);
    json.key("cordoned").value(broker.is_cordoned()).end_object();
  }
  json.end_array();
}

class Throttles {
 public:
  explicit Throttles(Json& json) : json_(json) {}

  void add_rates(const Configs& configs, std::optional<std::int32_t> broker, bool is_follower_rate_own) {
    for (const char* key : {follower_rate, leader_rate}) {
      const auto found = configs.find(key);
      if (found == configs.end()) continue;
      const auto rate = parse_integer(found->second, 0);
      const bool is_own = is_follower_rate_own && found->first == follower_rate;
      lines.push_back(fmt::format("  {}: {}={}{}", broker ? fmt::format("broker {}", *broker) : "cluster", key,
                                  rate ? bytes_text(*rate) + "/s" : "(hidden by the broker)",
                                  is_own ? "" : "  (of another tool)"));
      json_.begin_object().key("config").value(key).key("broker").value(broker).key("rate").value(rate);
      json_.key("own").value(is_own).end_object();
    }
  }

  void add_list(const Topic& topic, const char* key, const std::vector<std::string>& entries) {
    if (entries.empty()) return;
    const bool is_own = std::string_view(key) == follower_list && std::ranges::all_of(entries, is_own_entry);
    const auto idle =
        std::ranges::count_if(entries, [&](const std::string& entry) { return is_forgotten(topic, entry); });
    has_forgotten_foreign = has_forgotten_foreign || (idle > 0 && !is_own);
    lines.push_back(fmt::format("  topic {}: {}={}{}{}", topic.name, key, some_of(entries),
                                is_own ? "" : "  (of another tool)",
                                idle == 0 ? "" : "  " + counted(idle, "entry has", "entries have") + " no move"));
    json_.begin_object().key("config").value(key).key("topic").value(topic.name).key("entries").array(entries);
    json_.key("own").value(is_own).key("forgotten").value(idle).end_object();
  }

  std::vector<std::string> lines;
  bool has_forgotten_foreign = false;

 private:
  Json& json_;
};

void show_throttles(Session& session, const Cluster& cluster) {
  Throttles throttles(session.json.key("throttles").begin_array());
  throttles.add_rates(cluster.configs, std::nullopt, !has_foreign_rate(cluster));
  for (const Broker& broker : cluster.brokers) throttles.add_rates(broker.configs, broker.id.value, false);
  for (const Topic& topic : cluster.topics) {
    throttles.add_list(topic, follower_list, topic.configs.throttled_followers);
    throttles.add_list(topic, leader_list, topic.configs.throttled_leaders);
  }
  session.json.end_array().key("moving_mark").value(has_moving_mark(cluster));
  session.console.say(throttles.lines.empty() ? "throttles: none" : "throttles:");
  for (const std::string& line : throttles.lines) session.console.say(line);
  if (has_moving_mark(cluster) || !entry_removals(cluster, {}).empty()) {
    session.console.say(
        "A command has begun to move replicas, and has not ended. If it does not run any more, run it "
        "again, or clean up with " +
        session.advise("cancel") + ".");
  }
  if (throttles.has_forgotten_foreign) {
    session.console.say("A throttle without a move slows a broker that returns after a restart. " +
                        session.advise("cancel --force") + " removes all throttles, and cancels all moves.");
  }
}

}  // namespace

void show_status(Session& session) {
  const Cluster cluster = session.first_reading(false);
  session.console.say("cluster:   " + cluster.id);
  show_moves(session, cluster);
  show_brokers(session, cluster);
  show_throttles(session, cluster);
}

}  // namespace hayward::tools::replicas
