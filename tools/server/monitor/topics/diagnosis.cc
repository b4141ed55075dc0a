// See diagnosis.h.
#include "tools/server/monitor/topics/diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "engine/core/control/configs/topic_configs.h"
#include "engine/core/control/partitions/marked_brokers.h"
#include "engine/core/image/emptied_replicas.h"
#include "engine/core/image/min_isr_effects.h"
#include "tools/server/monitor/topics/phrases.h"

namespace hayward::tools {
namespace {

bool is_on_new_disk(const core::Image& image, const core::Partition& partition, NodeId node) {
  const DirectoryId* stored = partition.directory_of(node);
  return stored != nullptr && core::is_emptied(image.cluster().broker(node), *stored);
}

using Nodes = std::vector<NodeId>;
using Outcome = Remedy::Outcome;

// Such a partition elects a leader as if no disk were lost.
bool has_only_new_disks(const core::Image& image, const core::Partition& partition) {
  return !partition.has_leader() &&
         std::ranges::all_of(partition.replicas(), [&](NodeId node) { return is_on_new_disk(image, partition, node); });
}

// Why the replica on `node` cannot serve; nullopt if it can.
std::optional<Obstacle> why_unavailable(const core::Image& image, const core::Partition& partition, NodeId node) {
  const auto* broker = image.cluster().broker(node);
  const DirectoryId* directory = partition.directory_of(node);
  if (broker == nullptr) return Obstacle::unregistered;
  if (directory != nullptr && !broker->has_online_dir(*directory) && !has_only_new_disks(image, partition))
    return Obstacle::lost_disk;
  if (broker->fenced) return Obstacle::fenced;
  if (broker->in_controlled_shutdown) return Obstacle::shutting_down;
  return std::nullopt;
}

// Finds the remedy for an offline partition. It follows the rules of PartitionChangeBuilder::elect() and of
// remove_old_incarnation(); tests/sim/advice checks that they agree.
class OfflinePartition {
 public:
  OfflinePartition(const core::Image& image, const core::Partition& partition)
      : image_(image), partition_(partition), elr_enabled_(image.features().elr_enabled()) {}

  Remedy remedy() const {
    Remedy remedy = allows_unclean_election() ? first_available() : clean_election();
    remedy.needs_all = remedy.needs_all && remedy.start.size() > 1;
    remedy.without_disk = replicas([&](NodeId node) { return lacks_disk(node) && contains(remedy.start, node); });
    if (remedy.without_disk == remedy.start && unclean_choice() == no_node) remedy.spare = spare(remedy);
    std::ranges::sort(remedy.start);
    std::ranges::sort(remedy.enough_if_clean);
    std::ranges::sort(remedy.without_disk);
    return remedy;
  }

  NodeId unclean_choice() const {
    const core::MarkedBrokers demoted(image_.configs(), core::demote_mark);
    Nodes available = replicas([&](NodeId node) { return is_available(node) && !demoted.has(node); });
    for (const NodeId node : replicas([&](NodeId each) { return is_available(each) && demoted.has(each); }))
      available.push_back(node);
    if (const auto best = std::ranges::find_if(available, [&](NodeId node) { return is_electable(node); });
        best != available.end())
      return *best;
    if (partition_.isr().empty() && partition_.elr().empty() && is_available(last_leader())) return last_leader();
    return available.empty() ? no_node : available.front();
  }

  // An unclean election takes a replica on a new disk only if no other one is available.
  NodeId first_on_new_disk() const {
    const Nodes ready = replicas(
        [&](NodeId node) { return image_.cluster().is_active(node) && is_on_new_disk(image_, partition_, node); });
    return ready.empty() ? no_node : ready.front();
  }

 private:
  static bool contains(const Nodes& nodes, NodeId node) { return core::Partition::contains(nodes, node); }

  template <class Predicate>
  Nodes replicas(Predicate&& wanted) const {
    Nodes found;
    for (const NodeId node : partition_.replicas())
      if (wanted(node)) found.push_back(node);
    return found;
  }

  bool is_available(NodeId node) const { return node != no_node && !why_unavailable(image_, partition_, node); }
  bool lacks_disk(NodeId node) const { return why_unavailable(image_, partition_, node) == Obstacle::lost_disk; }
  bool is_complete(NodeId node) const { return partition_.in_isr(node) || partition_.in_elr(node); }
  bool is_electable(NodeId node) const {
    return partition_.isr().empty() ? partition_.in_elr(node) : partition_.in_isr(node);
  }

  // A broker proves a clean shutdown with the epoch of its registration, which it must find on all of its disks.
  bool can_prove_clean_shutdown(NodeId node) const {
    return image_.cluster().broker(node) != nullptr && !lacks_disk(node);
  }

  // Who is elected when the ISR and the ELR have become empty; no_node if nobody is.
  NodeId last_leader() const {
    const auto known = partition_.last_known_elr().empty() ? partition_.isr() : partition_.last_known_elr();
    return elr_enabled_ && known.size() == 1 && partition_.is_replica(known[0]) ? known[0] : no_node;
  }

  // A setting of a single controller is left out, because `explain` knows neither its file nor who will be active.
  bool allows_unclean_election() const {
    const core::Configs& configs = image_.configs();
    const core::ElectionConfigs elections({nullptr, &configs.of(core::ConfigResourceType::broker, ""), nullptr});
    const std::string& topic = image_.topics().topic_of(partition_).name;
    return elections.unclean_election_enabled(&configs.of(core::ConfigResourceType::topic, topic));
  }

  // Any replica brings the partition back, so the remedy names the best ones.
  Remedy first_available() const {
    Nodes best = replicas([&](NodeId node) { return is_complete(node); });
    if (best.empty()) best = replicas([&](NodeId node) { return node == last_leader(); });
    if (best.empty()) best = replicas([](NodeId) { return true; });
    if (std::ranges::any_of(best, [&](NodeId node) { return is_available(node); })) best.clear();
    return {.start = std::move(best), .outcome = Outcome::first_available};
  }

  Remedy clean_election() const {
    const Nodes electable = replicas([&](NodeId node) { return is_electable(node); });
    const bool has_isr = !partition_.isr().empty();
    // Without ELR, a crash costs no replica its right to lead, but a restart removes all members of an ISR but the
    // last. An eligible replica that is available only waits until the ISR is empty.
    const bool one_waits = std::ranges::any_of(partition_.elr(), [&](NodeId node) { return is_available(node); });
    if (!electable.empty() && (!elr_enabled_ || one_waits))
      return {.start = electable, .needs_all = has_isr, .outcome = Outcome::complete_copy};

    const NodeId last = last_leader();
    Remedy remedy{.needs_all = true, .outcome = last == no_node ? Outcome::nobody : Outcome::last_leader};
    remedy.start = replicas([&](NodeId node) { return is_complete(node) || (node == last && !is_available(node)); });
    if (remedy.start.empty()) return {};
    if (remedy.start == Nodes{last} && is_complete(last)) {
      remedy.outcome = Outcome::complete_copy;
    } else if (partition_.isr().size() <= 1) {
      remedy.enough_if_clean =
          replicas([&](NodeId node) { return is_electable(node) && can_prove_clean_shutdown(node); });
    }
    return remedy;
  }

  NodeId spare(const Remedy& remedy) const {
    const Nodes stopped = replicas([&](NodeId node) { return !lacks_disk(node); });
    if (!stopped.empty()) return stopped.front();
    return remedy.start.empty() && !partition_.replicas().empty() ? partition_.replicas().front() : no_node;
  }

  const core::Image& image_;
  const core::Partition& partition_;
  const bool elr_enabled_;
};

// Returns "broker 1 or 3".
std::string any_of_brokers(const Nodes& nodes) {
  std::string text;
  for (const NodeId node : nodes) text.append(text.empty() ? "broker " : " or ").append(std::to_string(node.value));
  return text;
}

std::string action_of(const Remedy& remedy) {
  const auto with = [&](const Nodes& nodes, const char* one, const char* several) {
    return remedy.needs_all && nodes.size() > 1 ? broker_names(nodes, nodes.size()) + several
                                                : any_of_brokers(nodes) + one;
  };
  Nodes stopped;
  std::ranges::set_difference(remedy.start, remedy.without_disk, std::back_inserter(stopped));
  const std::string restart = with(remedy.without_disk, " with its missing disk.", " with their missing disks.");
  if (stopped.empty()) return "Restart " + restart;
  const std::string start = "Start " + with(stopped, " with its disks", " with their disks");
  if (remedy.without_disk.empty()) return start + ".";
  return start + (remedy.needs_all ? ", and restart " : ", or restart ") + restart;
}

std::string best_case_of(const Remedy& remedy) {
  if (!remedy.needs_all) return "If it has not crashed, it leads with all committed messages.";
  const bool is_any = remedy.enough_if_clean == remedy.start;
  return "If " + (is_any ? "one of them" : any_of_brokers(remedy.enough_if_clean)) +
         " has not crashed, it alone is enough, and has all committed messages.";
}

std::string outcome_of(const Remedy& remedy) {
  const std::string lead_in = remedy.enough_if_clean.empty() ? "Then " : best_case_of(remedy) + " Otherwise ";
  switch (remedy.outcome) {
    case Outcome::complete_copy:
      return std::string(remedy.needs_all ? "They" : "It") +
             " had all committed messages, but a crash can lose the last writes.";
    case Outcome::last_leader:
      return lead_in + "the last leader is elected" + (remedy.needs_all ? " when all of them are back" : "") +
             ", and messages can be lost.";
    case Outcome::first_available:
      return "The topic allows unclean elections, so the first available replica will lead, and messages can be lost.";
    case Outcome::nobody: return lead_in + "an unclean election may be needed.";
  }
  std::unreachable();
}

// A move can copy for hours, so a stopped broker that has most of the records is the quicker cure.
IsrRemedy isr_remedy(const core::Image& image, const core::Partition& partition, std::size_t needed) {
  IsrRemedy remedy{.is_caused_by_move = !partition.lacks_old_replica()};
  std::size_t soon_in_sync = partition.isr().size();
  for (const NodeId node : partition.replicas()) {
    if (partition.in_isr(node)) continue;
    const std::optional<Obstacle> obstacle = why_unavailable(image, partition, node);
    (obstacle ? remedy.start : remedy.catching_up).push_back(node);
    if (!obstacle && !partition.is_copying(node)) ++soon_in_sync;
    if (obstacle && image.cluster().is_active(node)) remedy.needs_restart = true;
  }
  remedy.how_many = std::min(needed - std::min(needed, soon_in_sync), remedy.start.size());
  if (remedy.how_many == 0) remedy.start.clear();
  std::ranges::sort(remedy.start);
  std::ranges::sort(remedy.catching_up);
  return remedy;
}

std::string isr_advice(const IsrRemedy& remedy) {
  const char* about_move = remedy.is_caused_by_move ? " The new replicas of a move count for the minimum, so a lower "
                                                      "min.insync.replicas or canceling the move ends the pause."
                                                    : "";
  if (remedy.how_many == 0)
    return fmt::format("Wait for {} to catch up.{}", broker_names(remedy.catching_up), about_move);
  std::string whom =
      remedy.how_many == 1 ? any_of_brokers(remedy.start) : broker_names(remedy.start, remedy.start.size());
  if (remedy.how_many > 1 && remedy.how_many < remedy.start.size())
    whom = fmt::format("{} of the {}", remedy.how_many, whom);
  return fmt::format("{} {} with {} {}disks. Clients resume when enough replicas have caught up.{}",
                     remedy.needs_restart ? "Restart" : "Start", whom, remedy.how_many == 1 ? "its" : "their",
                     remedy.needs_restart ? "missing " : "", about_move);
}

void add_min_isr_advice(const Diagnosis& diagnosis, std::vector<std::string>& advice) {
  const core::MinIsr& minimum = diagnosis.min_isr;
  const std::string numbers = fmt::format("{} in sync, {} needed", diagnosis.in_sync, minimum.needed);
  if (minimum.level == core::IsrLevel::below_minimum) {
    advice.push_back(
        fmt::format("Producers with acks=all fail, because the partition is below its minimum ISR ({}).", numbers));
    advice.push_back("Consumers get no new records, even those written with acks=1" + diagnosis.stopped_work + ".");
    advice.push_back(isr_advice(diagnosis.isr_remedy));
    return;
  }
  if (minimum.level == core::IsrLevel::at_minimum)
    advice.push_back(fmt::format("The partition is at its minimum ISR ({}): with one replica less, it would stop {}.",
                                 numbers, core::stopped_clients));
  if (minimum.is_assumed && diagnosis.lacks_replica) {
    advice.push_back(fmt::format(
        "Its min.insync.replicas=1 is only assumed: if the leader's file sets more than {}, {} are stopped.",
        diagnosis.in_sync, core::stopped_clients));
  }
}

}  // namespace

Diagnosis diagnose(const core::Image& image, const core::Partition& partition) {
  Diagnosis diagnosis;
  diagnosis.offline = !partition.has_leader();
  for (const NodeId node : partition.replicas()) {
    const std::optional<Obstacle> obstacle = why_unavailable(image, partition, node);
    if (obstacle || (!partition.in_isr(node) && (diagnosis.offline || !partition.is_copying(node))))
      diagnosis.obstacles.push_back({node, obstacle.value_or(Obstacle::not_in_sync)});
  }
  diagnosis.min_isr = image.topics().min_isr_of(partition);
  if (diagnosis.min_isr.level == core::IsrLevel::below_minimum)
    diagnosis.stopped_work = core::stopped_work_text(image.topics().topic_of(partition).name);
  diagnosis.in_sync = partition.isr().size();
  diagnosis.lacks_replica = partition.isr().size() < partition.replicas().size();
  if (diagnosis.min_isr.level == core::IsrLevel::below_minimum)
    diagnosis.isr_remedy = isr_remedy(image, partition, diagnosis.min_isr.needed);
  if (!diagnosis.offline) return diagnosis;
  const OfflinePartition offline(image, partition);
  diagnosis.remedy = offline.remedy();
  diagnosis.unclean_choice = offline.unclean_choice();
  if (diagnosis.unclean_choice == no_node) diagnosis.unclean_choice = offline.first_on_new_disk();
  return diagnosis;
}

std::string_view predicate_of(Obstacle obstacle, bool plural) {
  switch (obstacle) {
    case Obstacle::unregistered: return plural ? "are not registered" : "is not registered";
    case Obstacle::lost_disk: return plural ? "lack the disks with these replicas" : "lacks the disk with this replica";
    case Obstacle::fenced: return plural ? "are fenced" : "is fenced";
    case Obstacle::shutting_down: return plural ? "are shutting down" : "is shutting down";
    case Obstacle::not_in_sync: return plural ? "are active, but not in sync" : "is active, but not in sync";
  }
  std::unreachable();
}

std::string advice_of(const Remedy& remedy) {
  const std::string spare = "broker " + std::to_string(remedy.spare.value) +
                            " with its disks, so that an unclean election can choose its older copy.";
  if (!remedy.start.empty()) {
    return action_of(remedy) + " " + outcome_of(remedy) +
           (remedy.without_disk.empty() ? "" : " A new, empty disk does not bring the messages back.") +
           (remedy.spare == no_node ? "" : " If the disk is lost for good, start " + spare);
  }
  if (remedy.outcome == Outcome::first_available) return outcome_of(remedy);
  return "No replica can be elected cleanly." + (remedy.spare == no_node ? "" : " Start " + spare);
}

std::string unclean_advice(const Nodes& choices) {
  if (choices.empty()) return "`hayward replicas elect` cannot help until a replica is available.";
  return fmt::format(
      "As a last resort, `hayward replicas elect` makes the most complete available replica the leader, and the "
      "messages that it lacks are lost. A plain unclean election would choose {}{} without comparing the logs.",
      choices.size() > 1 ? "among " : "", broker_names(choices));
}

std::vector<std::string> advice_of(const Diagnosis& diagnosis) {
  std::vector<std::string> advice;
  advice.reserve(diagnosis.obstacles.size() + 2);
  for (const auto& [broker, obstacle] : diagnosis.obstacles)
    advice.push_back("Broker " + std::to_string(broker.value) + " " + std::string(predicate_of(obstacle, false)) + ".");
  if (!diagnosis.offline) {
    add_min_isr_advice(diagnosis, advice);
    return advice;
  }
  advice.push_back(advice_of(diagnosis.remedy));
  advice.push_back(unclean_advice(diagnosis.unclean_choice == no_node ? Nodes{} : Nodes{diagnosis.unclean_choice}));
  return advice;
}

}  // namespace hayward::tools
