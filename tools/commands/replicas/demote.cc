// See demote.h.
#include "tools/commands/replicas/demote.h"

#include <fmt/format.h>

#include <algorithm>

#include "engine/base/counted.h"
#include "engine/core/marks.h"
#include "tools/commands/replicas/describe.h"

namespace hayward::tools::replicas {
namespace {

using Operation = ConfigChange::Operation;

struct Leaderships {
  std::int64_t movable = 0;
  std::vector<std::string> kept;  // no other replica can lead these partitions
};

Leaderships leaderships_of(const Cluster& cluster, NodeId id) {
  const auto can_lead = [&](NodeId replica) {
    const Broker* other = cluster.find(replica);
    return replica != id && other != nullptr && !other->demoted;
  };
  Leaderships found;
  for (const Topic& topic : cluster.topics) {
    for (const Partition& partition : topic.partitions) {
      if (partition.leader != id) continue;
      if (std::ranges::any_of(partition.isr, can_lead)) ++found.movable;
      else found.kept.push_back(PartitionRef{&topic, &partition}.name());
    }
  }
  return found;
}

// Returns what is left when the broker has handed over all that it can, or has handed over nothing for the patience.
Leaderships wait_for_handover(Session& session, NodeId id, Leaderships left) {
  double deadline = session.console.now_s() + session.options.patience_s;
  session.repeat([&] {
    const std::int64_t before = left.movable;
    left = leaderships_of(session.admin.read(Reading::quick), id);
    if (left.movable < before) deadline = session.console.now_s() + session.options.patience_s;
    return left.movable == 0 || session.console.now_s() >= deadline || session.console.is_interrupted();
  });
  return left;
}

// Updates `broker` with what it reports afterwards.
void remove_cordon(Session& session, Broker& broker) {
  session.insist([&] { session.admin.change_broker(broker.id, {{Operation::remove, cordon}}); });
  const double deadline = session.console.now_s() + longest_wait_for_cordon_s;
  session.repeat([&] {
    const bool is_last = session.console.now_s() >= deadline;
    Cluster cluster;
    session.insist([&] { cluster = session.admin.read(Reading::full); });
    if (const Broker* now = cluster.find(broker.id)) broker = *now;
    return is_last || (!broker.configs.contains(cordon) && !broker.is_cordoned());
  });
}

}  // namespace

void demote(Session& session, NodeId id) {
  const Cluster cluster = session.first_reading(false);
  const Broker* broker = cluster.find(id);
  if (broker == nullptr || broker->state == Broker::State::unregistered)
    throw Stop(exit_failed, fmt::format("broker {} is not registered", id.value));
  Leaderships left = leaderships_of(cluster, id);
  session.json.key("plan")
      .begin_object()
      .key("handed_over")
      .value(left.movable)
      .key("kept")
      .value(left.kept.size())
      .end_object();
  if (!broker->demoted) {
    session.insist([&] { session.admin.check_rights({}); });
    session.console.say(fmt::format("Plan for cluster {}: demote broker {}. It hands over {}, and keeps {}.",
                                    cluster.id, id.value, counted(left.movable, "leadership"), left.kept.size()));
    session.console.say(old_tools_note);
    if (!session.may_change()) return;
    session.insist(
        [&] { session.admin.change_cluster({{Operation::set, core::mark_name(core::demote_mark, id), "true"}}); });
  }
  if (!session.options.dry_run) left = wait_for_handover(session, id, left);
  session.json.key("leaderships").value(left.movable + std::ssize(left.kept));
  if (left.movable > 0) {
    throw Stop(
        exit_failed,
        fmt::format("broker {} has the mark, but still leads {} that another replica could lead. Only a Hayward "
                    "controller acts on the mark, and Java's ignores it. {} removes it",
                    id.value, counted(left.movable, "partition"), session.advise(fmt::format("restore {}", id.value))));
  }
  session.console.say(
      fmt::format("Broker {} is demoted, and leads {}.", id.value,
                  left.kept.empty() ? "nothing" : "only what no other replica can lead: " + some_of(left.kept)));
}

void restore(Session& session, NodeId id) {
  const Cluster cluster = session.first_reading(false);
  const Broker* known = cluster.find(id);
  Broker broker = known != nullptr ? *known : Broker{id};
  ConfigChanges marks;
  if (broker.draining) marks.push_back({Operation::remove, core::mark_name(core::drain_mark, id)});
  if (broker.demoted) marks.push_back({Operation::remove, core::mark_name(core::demote_mark, id)});
  const bool has_cordon = broker.configs.contains(cordon) && !has_partial_cordon(broker);
  std::vector<std::string> keys;
  for (const ConfigChange& mark : marks) keys.push_back(mark.key);
  if (has_cordon) keys.emplace_back(cordon);
  session.json.key("plan").begin_object().key("removed").begin_array();
  for (const std::string& key : keys) session.json.value(key);
  session.json.end_array().end_object();

  if (!keys.empty()) {
    session.insist([&] { session.admin.check_rights({}); });
    session.console.say(
        fmt::format("Plan for cluster {}: restore broker {}. This removes {}.", cluster.id, id.value, some_of(keys)));
    if (!session.may_change()) return;
    // The marks go first, because a running drain ends when its mark is gone, and would otherwise cordon again.
    if (!marks.empty()) session.insist([&] { session.admin.change_cluster(marks); });
    if (has_cordon) remove_cordon(session, broker);
  }
  const auto leaves = [id](const PartitionRef& move) { return contains(move.partition->removing, id); };
  if (const auto leaving = std::ranges::count_if(moving_partitions(cluster), leaves); leaving > 0) {
    session.console.say(fmt::format("{} still leaving broker {}. {} ends the moves.",
                                    counted(leaving, "replica is", "replicas are"), id.value,
                                    session.advise("cancel")));
  }
  if (!broker.is_up()) {
    session.console.say(
        fmt::format("Broker {0} has no mark. Only a running broker can remove its cordon, so run this "
                    "command again if a broker with the id {0} starts.",
                    id.value));
  } else if (!broker.configs.contains(cordon) && broker.is_cordoned()) {
    throw Stop(exit_failed,
               fmt::format("broker {} has no mark, but its settings file cordons it with {}", id.value, cordon));
  } else if (has_partial_cordon(broker) ||
             (!broker.configs.contains(cordon) && std::ranges::any_of(broker.directories, &Directory::cordoned))) {
    session.console.say(fmt::format("Broker {} has no mark. It keeps the {} of single directories.", id.value, cordon));
  } else if (broker.configs.contains(cordon)) {
    session.console.warn(
        fmt::format("broker {} still shows the cordon that was removed, so its metadata may be behind", id.value));
  } else {
    session.console.say(fmt::format("Broker {} has no mark and no cordon.", id.value));
  }
}

}  // namespace hayward::tools::replicas
