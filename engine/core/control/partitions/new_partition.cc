#include "engine/core/control/partitions/new_partition.h"

#include <algorithm>
#include <string>

#include "engine/core/image/image.h"
#include "schemas/batch/format.h"
#include "schemas/records/partition_record.h"

namespace hayward::core {
namespace {

ApiError invalid(std::string text) { return {ErrorCode::invalid_replica_assignment, std::move(text)}; }

// All active replicas are in the ISR, and the first active replica leads. A demoted replica leads only if all active
// replicas are demoted. An overdue replica (broker_life.h) counts as active only if all active replicas are
// overdue.
[[gnu::flatten]] void add_partition(const Eligibility& eligibility, const MarkedBrokers& demoted, TopicId topic,
                                    PartitionIndex index, std::span<const NodeId> replicas, RecordList& records) {
  const auto is_active = [&](NodeId node) { return eligibility.is_active(node); };
  const auto is_present = [&](NodeId node) { return is_active(node) && !eligibility.is_overdue(node); };
  std::span<const NodeId> isr = replicas;
  std::vector<NodeId> active;
  if (!std::ranges::all_of(replicas, is_present)) {
    std::ranges::copy_if(replicas, std::back_inserter(active), is_present);
    if (active.empty()) std::ranges::copy_if(replicas, std::back_inserter(active), is_active);
    isr = active;
  }
  HAYWARD_ASSERT(!isr.empty(), "an assignment or a placement has an active replica");
  std::vector<DirectoryId> directories;
  directories.reserve(replicas.size());
  for (NodeId node : replicas) directories.push_back(eligibility.default_dir(node));
  records::PartitionRecord record;
  record.partition_id = index;
  record.topic_id = topic;
  record.replicas = Array<NodeId>(replicas);
  record.isr = Array<NodeId>(isr);
  const auto leader = std::ranges::find_if(isr, [&](NodeId node) { return !demoted.has(node); });
  record.leader = leader == isr.end() ? isr.front() : *leader;
  record.leader_epoch = LeaderEpoch{0};
  record.partition_epoch = PartitionEpoch{0};
  if (records.metadata_version().directory_assignment()) {
    record.directories = Array<DirectoryId>(std::span<const DirectoryId>(directories));
  }
  records.add(record);
}

}  // namespace

std::optional<ApiError> check_replicas(const Cluster& cluster, std::span<const NodeId> replicas,
                                       std::span<const NodeId> existing) {
  if (replicas.empty()) return invalid("The manual partition assignment includes an empty replica list.");
  // If there are N brokers, the first N + 1 entries of a longer list always contain an unknown or repeated broker. So
  // it is enough to check these entries.
  const std::size_t enough = cluster.brokers().size() + 1;
  // Kafka's error names the lowest faulty broker of the whole list, so a list of a plausible length is not cut.
  constexpr std::size_t plausible = 32;
  replicas = replicas.first(std::min(replicas.size(), std::max(enough, plausible)));
  std::vector<NodeId> sorted(replicas.begin(), replicas.end());
  std::ranges::sort(sorted);
  for (std::size_t i = 0; i < sorted.size(); ++i) {
    const auto id = [&] { return std::to_string(sorted[i].value); };
    const BrokerRegistration* broker = cluster.broker(sorted[i]);
    if (broker == nullptr) {
      return invalid("The manual partition assignment includes broker " + id() + ", but no such broker is registered.");
    }
    if (!broker->has_uncordoned_dirs() && std::ranges::find(existing, sorted[i]) == existing.end()) {
      return invalid("The manual partition assignment includes broker " + id() +
                     ", but all its log directories are cordoned.");
    }
    if (i > 0 && sorted[i] == sorted[i - 1]) {
      return invalid("The manual partition assignment includes the broker " + id() + " more than once.");
    }
  }
  return std::nullopt;
}

std::optional<ApiError> check_assignment(const Cluster& cluster, std::span<const NodeId> replicas,
                                         std::optional<std::size_t> replication_factor) {
  if (auto fault = check_replicas(cluster, replicas)) return fault;
  if (replication_factor && *replication_factor != replicas.size()) {
    return invalid("The manual partition assignment includes a partition with " + std::to_string(replicas.size()) +
                   " replica(s), but this is not consistent with previous partitions, which have " +
                   std::to_string(*replication_factor) + " replica(s).");
  }
  return std::nullopt;
}

std::string text_for_inactive_assignment(PartitionIndex index) {
  return "All brokers specified in the manual partition assignment for partition " + std::to_string(index.value) +
         " are fenced or in controlled shutdown.";
}

NewPartitions::NewPartitions(const HandlerContext& context, bool validate_only, RecordList& records)
    : eligibility_(context),
      demoted_(context.image.configs(), demote_mark),
      validate_only_(validate_only),
      records_(records),
      placer_(context) {}

void NewPartitions::add(TopicId topic, PartitionIndex first, const WantedPartitions& wanted) {
  // A replica need not be in the ISR, so this is the least that it takes. The exact size is checked at the append.
  const std::size_t replica_bytes =
      sizeof(NodeId) + (records_.metadata_version().directory_assignment() ? sizeof(DirectoryId) : 0);
  const std::size_t least_bytes = records_.total_bytes() + wanted.count * wanted.replication_factor * replica_bytes;
  if (validate_only_ || left_out_ > 0 || least_bytes > max_batch_bytes) {
    left_out_ += wanted.count;
    return;
  }
  const auto add_all = [&](const auto& assignment) {
    for (const auto& replicas : assignment)
      add_partition(eligibility_, demoted_, topic, PartitionIndex{first.value++}, replicas, records_);
  };
  if (!wanted.assignment.empty()) return add_all(wanted.assignment);
  const auto placed = placer_.place(wanted.count, static_cast<std::int32_t>(wanted.replication_factor));
  HAYWARD_ASSERT(placed.has_value(), "the caller has checked the replication factor");
  add_all(*placed);
}

}  // namespace hayward::core
