// See diagnosis.h.
#include "tools/server/monitor/topics/diagnosis.h"

#include <optional>
#include <utility>

namespace hayward::tools {
namespace {

// Why the replica on `node` cannot serve; nullopt if it can.
std::optional<Obstacle> why_unavailable(const core::Image& image, const core::Partition& partition, NodeId node) {
  const auto* broker = image.cluster().broker(node);
  const DirectoryId* directory = partition.directory_of(node);
  if (broker == nullptr) return Obstacle::unregistered;
  if (directory != nullptr && !broker->has_online_dir(*directory)) return Obstacle::lost_disk;
  if (broker->fenced) return Obstacle::fenced;
  if (broker->in_controlled_shutdown) return Obstacle::shutting_down;
  return std::nullopt;
}

void consider_lost_disks(Diagnosis& diagnosis) {
  Remedy& remedy = diagnosis.remedy;
  std::size_t lost = 0;
  NodeId stopped = no_node;
  for (const auto& [broker, obstacle] : diagnosis.obstacles) {
    if (obstacle != Obstacle::lost_disk && stopped == no_node) stopped = broker;
    if (obstacle == Obstacle::lost_disk && core::Partition::contains(remedy.start, broker)) ++lost;
  }
  remedy.needs_disk = lost > 0 && lost == remedy.start.size();
  if (remedy.needs_disk && diagnosis.unclean_choice == no_node) remedy.spare = stopped;
}

}  // namespace

Diagnosis diagnose(const core::Image& image, const core::Partition& partition) {
  Diagnosis diagnosis;
  diagnosis.offline = !partition.has_leader();
  for (const NodeId node : partition.replicas()) {
    const std::optional<Obstacle> obstacle = why_unavailable(image, partition, node);
    const bool in_isr = partition.in_isr(node);
    if (obstacle || !in_isr) diagnosis.obstacles.push_back({node, obstacle.value_or(Obstacle::not_in_sync)});
    if (!diagnosis.offline) continue;
    if (!obstacle && diagnosis.unclean_choice == no_node) diagnosis.unclean_choice = node;
    if (in_isr || partition.in_elr(node)) diagnosis.remedy.start.push_back(node);
  }
  const bool knows_last_leader = image.features().elr_enabled() && partition.last_known_elr().size() == 1;
  if (diagnosis.offline && diagnosis.remedy.start.empty() && knows_last_leader)
    diagnosis.remedy = {.start = {partition.last_known_elr()[0]}, .is_last_leader = true};
  consider_lost_disks(diagnosis);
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
  if (remedy.start.empty()) return "No replica can be elected cleanly.";
  const char* action = remedy.needs_disk ? "Bring back the disk of broker " : "Start broker ";
  std::string text;
  for (const NodeId node : remedy.start) text.append(text.empty() ? action : " or ").append(std::to_string(node.value));
  if (remedy.is_last_leader) text += ", the last leader. No replica is sure to have all committed messages.";
  else text.append(remedy.needs_disk ? "" : " with its disks").append(". It had all committed messages.");
  if (remedy.spare == no_node) return text;
  return text + " If the disk is lost for good, start broker " + std::to_string(remedy.spare.value) +
         ", so that an unclean election can choose its older copy.";
}

std::string unclean_advice(NodeId choice) {
  if (choice == no_node) return "An unclean election cannot help, because no replica is available.";
  return "An unclean election would choose broker " + std::to_string(choice.value) +
         ", and can lose all messages since it left the ISR.";
}

std::vector<std::string> advice_of(const Diagnosis& diagnosis) {
  std::vector<std::string> advice;
  advice.reserve(diagnosis.obstacles.size() + 2);
  for (const auto& [broker, obstacle] : diagnosis.obstacles)
    advice.push_back("Broker " + std::to_string(broker.value) + " " + std::string(predicate_of(obstacle, false)) + ".");
  if (!diagnosis.offline) return advice;
  advice.push_back(advice_of(diagnosis.remedy));
  advice.push_back(unclean_advice(diagnosis.unclean_choice));
  return advice;
}

}  // namespace hayward::tools
