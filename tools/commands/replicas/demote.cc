// See demote.h.
#include "tools/commands/replicas/demote.h"

#include <fmt/format.h>

#include <algorithm>
#include <exception>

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
  const ConfigChanges removal{{Operation::remove, cordon}};
  if (!broker.is_up()) {
    return session.insist_at_controller(broker.id, cordon,
                                        [&] { session.admin.change_broker_at_controller(broker.id, removal); });
  }
  session.insist([&] { session.admin.change_broker(broker.id, removal); });
  const double begun_s = session.console.now_s();
  session.repeat([&] {
    const double waited_s = session.console.now_s() - begun_s;
    Cluster cluster;
    session.insist([&] { cluster = session.admin.read(Reading::full); });
    const Broker* now = cluster.find(broker.id);
    broker = now != nullptr ? *now : Broker{broker.id};
    if (!broker.is_up() || session.console.is_interrupted()) return true;
    if (broker.configs.contains(cordon)) return waited_s >= session.options.patience_s;
    return !broker.is_cordoned() || waited_s >= longest_wait_for_cordon_s;  // then its settings file has one
  });
}

bool has_full_cordon(Session& session, const Broker& broker) {
  if (broker.is_up()) return broker.configs.contains(cordon) && !has_partial_cordon(broker);
  bool found = false;
  session.insist_at_controller(broker.id, cordon,
                               [&] { found = session.admin.has_full_cordon_at_controller(broker.id); });
  return found;
}

// For a broker whose marks and whose config of a full cordon are removed.
std::string restored_text(const Broker& broker) {
  const std::int32_t id = broker.id.value;
  if (!broker.is_up()) return fmt::format("Broker {} has no mark, and the cluster stores no {}=* for it.", id, cordon);
  if (has_partial_cordon(broker) ||
      (!broker.is_cordoned() && std::ranges::any_of(broker.directories, &Directory::cordoned)))
    return fmt::format("Broker {} has no mark. It keeps the {} of single directories.", id, cordon);
  if (broker.configs.contains(cordon)) {
    throw Stop(exit_failed, "broker {} still shows the cordon that was removed, so its metadata may be behind", id);
  }
  return fmt::format("Broker {} has no mark and no cordon.", id);
}

}  // namespace

void demote(Session& session, NodeId id) {
  const Cluster cluster = session.first_reading(false);
  const Broker* broker = cluster.find(id);
  if (broker == nullptr || broker->state == Broker::State::unregistered)
    throw Stop(exit_failed, "broker {} is not registered", id.value);
  Leaderships left = leaderships_of(cluster, id);
  session.json.key("plan")
      .begin_object()
      .key("handed_over")
      .value(left.movable)
      .key("kept")
      .value(left.kept.size())
      .end_object();
  // Without a handover, nothing would show that the controller ignores the mark.
  bool obeys = left.movable > 0;
  if (!obeys) session.insist([&] { obeys = session.admin.can_choose_leaders(); });
  if (!obeys)
    throw Stop(exit_failed,
               "the active controller is Java's, which ignores the mark of a demotion. Nothing was changed");
  if (!broker->demoted) {
    session.insist([&] { session.admin.check_rights({}); });
    session.console.say(fmt::format("Plan for cluster {}: demote broker {}. It hands over {}, and keeps {}.",
                                    cluster.id, id.value, counted(left.movable, "leadership"), left.kept.size()));
    if (cluster.has_kafka_3) session.console.say(old_tools_note);
    if (!session.may_change()) return;
    session.insist(
        [&] { session.admin.change_cluster({{Operation::set, core::mark_name(core::demote_mark, id), "true"}}); });
  }
  if (!session.options.dry_run) left = wait_for_handover(session, id, left);
  session.json.key("leaderships").value(left.movable + std::ssize(left.kept));
  if (left.movable > 0) {
    throw Stop(exit_failed,
               "broker {} has the mark, but still leads {} that another replica could lead. Only a Hayward "
               "controller acts on the mark, and Java's ignores it. {} removes it",
               id.value, counted(left.movable, "partition"), session.advise(fmt::format("restore {}", id.value)));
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
  bool has_cordon = false;
  std::exception_ptr unknown_cordon;  // the marks are removed all the same
  try {
    has_cordon = has_full_cordon(session, broker);
  } catch (const Stop&) {
    unknown_cordon = std::current_exception();
  }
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
  }
  const bool is_done = keys.empty() || session.may_change();
  // The marks go first, because a running drain ends when its mark is gone, and would otherwise cordon again.
  if (is_done && !marks.empty()) session.insist([&] { session.admin.change_cluster(marks); });
  if (is_done && has_cordon) remove_cordon(session, broker);
  if (unknown_cordon) std::rethrow_exception(unknown_cordon);
  if (!broker.configs.contains(cordon) && broker.is_cordoned()) {
    throw Stop(exit_failed, "broker {} stays cordoned, because its settings file cordons it with {}", id.value, cordon);
  }
  if (!is_done) return;
  const auto leaves = [id](const PartitionRef& move) { return contains(move.partition->removing, id); };
  if (const auto leaving = std::ranges::count_if(moving_partitions(cluster), leaves); leaving > 0) {
    session.console.say(fmt::format("{} still leaving broker {}. {} ends the moves.",
                                    counted(leaving, "replica is", "replicas are"), id.value,
                                    session.advise("cancel")));
  }
  session.console.say(restored_text(broker));
  if (known != nullptr && known->draining && broker.is_up()) {
    session.console.say(fmt::format("Replicas that have left it do not return. {} gives it its share again.",
                                    session.advise(fmt::format("fill {}", id.value))));
  }
}

}  // namespace hayward::tools::replicas
