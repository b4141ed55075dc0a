// Whether a broker can be stopped: each partition that has it in the ISR must keep min.insync.replicas without it.
#include "engine/base/counted.h"
#include "engine/core/image/min_isr_effects.h"
#include "engine/core/node/own_incarnation.h"
#include "tools/commands/history/explain/explain.h"
#include "tools/commands/history/undo/apply.h"
#include "tools/lib/log_copy/private_copy.h"
#include "tools/server/monitor/topics/phrases.h"

namespace hayward::tools::explain {
namespace {

constexpr std::size_t most_examples = 5;

// The min.insync.replicas that a broker applies. Where the metadata has no value, only the broker's file can tell.
class Minimums {
 public:
  // `given` is the value in all files, or 0.
  Minimums(const core::Image& image, const recovery::BackupOptions& source, int given)
      : image_(image), source_(source), given_(given) {}

  int of(const core::Partition& p, NodeId broker) {
    if (const auto stored = image_.topics().min_isr().stored(image_.topics().topic_of(p), broker)) return *stored;
    if (given_ > 0) return given_;
    if (!files_) files_ = history::ask_for_defaults(image_, source_);
    const auto told = files_->known.find(std::to_string(broker.value));
    if (told != files_->known.end()) {
      const auto value = told->second.find(std::string(core::min_isr_key));
      if (value != told->second.end()) return core::parse_min_isr(&value->second);
    }
    assumption_ = fmt::format(
        "min.insync.replicas is only in the file of broker {}, which does not tell it, so {} was assumed; give "
        "another value with --min-insync-replicas",
        broker.value, usual_minimum);
    return usual_minimum;
  }
  // It is empty if all values are known.
  const std::string& assumption() const { return assumption_; }

 private:
  static constexpr int usual_minimum = 2;  // Kafka's default of 1 would allow stops that most clusters cannot bear

  const core::Image& image_;
  const recovery::BackupOptions& source_;
  int given_;
  std::optional<history::BrokerDefaults> files_;
  std::string assumption_;
};

// A broker that hangs stays in its ISRs until its lease ends, but the leader sees earlier that it does not fetch.
std::set<NodeId> silent_nodes(const QuorumView& view, const core::Image& image) {
  std::set<NodeId> silent;
  for (const auto* group : {&view.voters, &view.observers}) {
    for (const ReplicaView& r : *group) silent.insert(r.id);
  }
  for (const auto* group : {&view.voters, &view.observers}) {
    for (const ReplicaView& r : *group) {
      if (r.state != ReplicaState::silent && r.answers.value_or(true)) silent.erase(r.id);
    }
  }
  // Hayward's voter goes on while the JVM beside it hangs. An alias that is left from before a switch back to Java is
  // silent too, but means nothing.
  std::set<NodeId> fetching;
  for (const ReplicaView& r : view.observers)
    if (r.state != ReplicaState::silent) fetching.insert(r.alias_of);
  for (const ReplicaView& r : view.observers) {
    const core::ControllerRegistration* controller = image.cluster().controller(r.alias_of);
    if (controller != nullptr && core::is_hayward(controller->incarnation_id) && !fetching.contains(r.alias_of))
      silent.insert(r.alias_of);
  }
  return silent;
}

// What must happen before the broker can be stopped.
struct Remedies {
  std::set<NodeId> to_start;
  std::set<NodeId> to_wait_for;
  std::size_t lack_replicas = 0;  // partitions that need the broker even if all their other replicas are in sync
  std::string first_lacking;

  std::string advice() const {
    const auto names = [](const std::set<NodeId>& ids) { return broker_names(std::vector(ids.begin(), ids.end())); };
    std::string text;
    if (!to_start.empty()) text = "start " + names(to_start) + ", and ";
    if (!to_wait_for.empty()) {
      const bool waits_for_one = to_wait_for.size() == 1;
      const std::string who = to_wait_for != to_start ? names(to_wait_for) : waits_for_one ? "it" : "they";
      text += fmt::format("wait until {} {} in sync", who, waits_for_one ? "is" : "are");
    }
    if (lack_replicas == 0) return text;
    return fmt::format(
        "{}{} {} no replica to spare, so accept the outage, or raise the replication factor above "
        "min.insync.replicas with `hayward replicas factor TOPIC NUMBER`",
        text.empty() ? "" : text + ". Even then, ", enumeration({first_lacking}, lack_replicas),
        lack_replicas == 1 ? "has" : "have");
  }
};

Verdict judge_partitions(const core::Image& image, const QuorumView& view, NodeId id, Minimums minimums) {
  const std::set<NodeId> silent = silent_nodes(view, image);
  const auto stays = [&](NodeId other) {
    return other != id && image.cluster().is_active(other) && !silent.contains(other);
  };
  std::size_t served = 0, harmed = 0, offline = 0;
  Remedies remedies;
  std::string examples;
  std::set<std::string> stopped_work;
  for (const core::Partition& p : image.topics().in_isr_of(id)) {
    if (!p.has_leader()) continue;
    ++served;
    // The leader's value applies, and any other member of the ISR may lead after this broker.
    int minimum = 1;
    for (const NodeId member : p.isr()) {
      if (p.leader == id ? stays(member) : member == p.leader) minimum = std::max(minimum, minimums.of(p, member));
    }
    // Kafka never asks for more replicas than the partition has.
    const auto needed = std::min<std::ptrdiff_t>(minimum, std::ssize(p.replicas()));
    const auto left = std::ranges::count_if(p.isr(), stays);
    if (left >= needed) continue;
    if (left == 0) ++offline;
    stopped_work.insert(core::stopped_work_text(image.topics().topic_of(p).name));
    std::ptrdiff_t others = 0;
    for (const NodeId other : p.replicas()) {
      if (other == id || image.cluster().broker(other) == nullptr) continue;  // an unregistered one is gone for good
      ++others;
      if (!stays(other)) remedies.to_start.insert(other);
      if (!stays(other) || !p.in_isr(other)) remedies.to_wait_for.insert(other);
    }
    if (others < needed && ++remedies.lack_replicas == 1)
      remedies.first_lacking = fmt::format("{}-{}", image.topics().topic_of(p).name, p.index.value);
    if (++harmed > most_examples) continue;
    examples += fmt::format("{}{}-{} would have {} in sync and needs {}", examples.empty() ? "" : ", ",
                            image.topics().topic_of(p).name, p.index.value, left, needed);
  }
  if (harmed > 0) {
    std::string effect =
        fmt::format("That would stop {}", offline == harmed ? "all their clients" : core::stopped_clients);
    if (offline > 0 && offline < harmed) effect += ", and all clients of an offline partition";
    for (const std::string& work : stopped_work) effect += work;
    return {false,
            fmt::format("{} of its {} would fall below min.insync.replicas, of which {} would go offline: {}{}. {}",
                        harmed, counted(served, "partition"), offline, examples,
                        harmed > most_examples ? ", and others" : "", effect),
            remedies.advice() + (minimums.assumption().empty() ? "" : "; " + minimums.assumption())};
  }
  if (served == 0) return {true, "no partition that is online has it in its ISR", {}};
  return {true,
          (served == 1 ? "its only partition" : "each of its " + counted(served, "partition")) +
              " keeps min.insync.replicas",
          minimums.assumption()};
}

}  // namespace

std::optional<Verdict> may_stop_broker(const recovery::BackupOptions& source, const QuorumView& view, NodeId id,
                                       int min_in_files) {
  const recovery::PrivateCopy copy;
  const recovery::Metadata metadata(copy.fetch(source));
  if (metadata.image.cluster().broker(id) == nullptr) return std::nullopt;
  return judge_partitions(metadata.image, view, id, Minimums(metadata.image, source, min_in_files));
}

}  // namespace hayward::tools::explain
