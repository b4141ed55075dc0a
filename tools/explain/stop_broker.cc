// See stop_broker.h.
#include "tools/explain/stop_broker.h"

#include "engine/base/counted.h"
#include "engine/base/parse_number.h"
#include "engine/base/text.h"
#include "tools/recovery/private_copy.h"

namespace hayward::tools::explain {
namespace {

constexpr std::size_t most_examples = 5;

// The value that the partition's leader applies; nullopt if only its file can tell.
std::optional<int> stored_min_insync(const core::Image& image, const core::Partition& p) {
  using Type = core::ConfigResourceType;
  constexpr std::string_view key = "min.insync.replicas";
  const std::string* value = image.configs().value(Type::topic, image.topics().topic_of(p).name, key);
  if (value == nullptr) value = image.configs().value(Type::broker, std::to_string(p.leader.value), key);
  if (value == nullptr) value = image.configs().value(Type::broker, "", key);
  return value == nullptr ? std::nullopt : parse_number<int>(trim(*value));
}

// A broker that hangs stays in its ISRs until its lease ends, but the leader sees earlier that it does not fetch.
std::set<NodeId> silent_nodes(const QuorumView& view) {
  std::set<NodeId> silent;
  for (const auto* group : {&view.voters, &view.observers}) {
    for (const ReplicaView& r : *group) silent.insert(r.id);
  }
  for (const auto* group : {&view.voters, &view.observers}) {
    for (const ReplicaView& r : *group) {
      if (r.state != ReplicaState::silent && r.answers.value_or(true)) silent.erase(r.id);
    }
  }
  return silent;
}

Verdict judge_partitions(const core::Image& image, const QuorumView& view, NodeId id, int min_in_files) {
  const std::set<NodeId> silent = silent_nodes(view);
  const auto stays = [&](NodeId other) {
    return other != id && image.cluster().is_active(other) && !silent.contains(other);
  };
  std::size_t served = 0, harmed = 0, offline = 0;
  bool assumed = false, lacks_replicas = false;
  std::string examples;
  for (const core::Partition& p : image.topics().in_isr_of(id)) {
    if (!p.has_leader()) continue;
    ++served;
    const std::optional<int> stored = stored_min_insync(image, p);
    assumed = assumed || (!stored && min_in_files == 0);
    // Kafka never asks for more replicas than the partition has.
    const auto needed = std::clamp<std::ptrdiff_t>(stored.value_or(min_in_files), 1, std::ssize(p.replicas()));
    const auto left = std::ranges::count_if(p.isr(), stays);
    if (left >= needed) continue;
    if (left == 0) ++offline;
    lacks_replicas = lacks_replicas || needed == std::ssize(p.replicas());
    if (++harmed > most_examples) continue;
    examples += fmt::format("{}{}-{} would have {} in sync and needs {}", examples.empty() ? "" : ", ",
                            image.topics().topic_of(p).name, p.index.value, left, needed);
  }
  if (harmed > 0) {
    return {false,
            fmt::format("{} of its {} would fall below min.insync.replicas, and {} would go offline: {}{}", harmed,
                        counted(served, "partition"), offline, examples, harmed > most_examples ? ", and others" : ""),
            lacks_replicas ? "give such partitions more replicas, or move them, with kafka-reassign-partitions"
                           : "start the other replicas, and wait until they are in sync"};
  }
  if (served == 0) return {true, "no partition that is online has it in its ISR", {}};
  return {true,
          (served == 1 ? "its only partition" : "each of its " + counted(served, "partition")) +
              " keeps min.insync.replicas",
          assumed ? "the metadata has no default for it, so 1 was assumed; if the brokers' files set more, add "
                    "--min-insync-replicas"
                  : ""};
}

}  // namespace

std::optional<Verdict> may_stop_broker(const recovery::BackupOptions& source, const QuorumView& view, NodeId id,
                                       int min_in_files) {
  const recovery::PrivateCopy copy;
  const recovery::Metadata metadata(copy.fetch(source));
  if (metadata.image.cluster().broker(id) == nullptr) return std::nullopt;
  return judge_partitions(metadata.image, view, id, min_in_files);
}

}  // namespace hayward::tools::explain
