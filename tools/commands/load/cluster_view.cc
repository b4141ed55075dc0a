// See cluster_view.h.
#include "tools/commands/load/cluster_view.h"

#include <algorithm>
#include <utility>

#include "schemas/records/broker_registration_change_record.h"
#include "schemas/records/fence_broker_record.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/register_broker_record.h"
#include "schemas/records/remove_topic_record.h"
#include "schemas/records/topic_record.h"
#include "schemas/records/unfence_broker_record.h"
#include "schemas/records/unregister_broker_record.h"

namespace hayward::tools {
namespace {

constexpr NodeId leader_unchanged{-2};
constexpr std::int32_t max_partition_index = 1 << 20;  // limits the memory that a damaged record can make us use

}  // namespace

ClusterView::Change ClusterView::set_fenced(NodeId broker, bool fenced) {
  Broker& known = brokers_[broker];
  if (known.fenced == fenced) return {};
  known.fenced = fenced;
  return fenced ? Change{Change::What::fenced, no_node, broker} : Change{};
}

template <>
ClusterView::Change ClusterView::apply_record(const records::TopicRecord& r) {
  names_[r.topic_id] = r.name;
  return {};
}

template <>
ClusterView::Change ClusterView::apply_record(const records::PartitionRecord& r) {
  if (r.partition_id.value < 0 || r.partition_id.value > max_partition_index) return {};
  const auto index = static_cast<std::size_t>(r.partition_id.value);
  auto& partitions = topics_[r.topic_id];
  if (partitions.size() <= index) partitions.resize(index + 1);
  const NodeId before = partitions[index].leader;
  partitions[index] = {r.leader, r.leader_epoch, r.partition_epoch, {r.isr.begin(), r.isr.end()}};
  return {Change::What::leader, before, r.leader};
}

template <>
ClusterView::Change ClusterView::apply_record(const records::PartitionChangeRecord& r) {
  const auto topic = topics_.find(r.topic_id);
  if (topic == topics_.end() || static_cast<std::size_t>(r.partition_id.value) >= topic->second.size()) return {};
  Partition& partition = topic->second[static_cast<std::size_t>(r.partition_id.value)];
  ++partition.partition_epoch.value;
  if (!r.isr.is_null()) partition.isr.assign(r.isr.begin(), r.isr.end());
  if (r.leader == leader_unchanged) return {};
  ++partition.leader_epoch.value;
  return {Change::What::leader, std::exchange(partition.leader, r.leader), r.leader};
}

template <>
ClusterView::Change ClusterView::apply_record(const records::RemoveTopicRecord& r) {
  topics_.erase(r.topic_id);
  names_.erase(r.topic_id);
  return {};
}

template <>
ClusterView::Change ClusterView::apply_record(const records::RegisterBrokerRecord& r) {
  brokers_[r.broker_id] = {r.broker_epoch, r.fenced};
  return {};
}

template <>
ClusterView::Change ClusterView::apply_record(const records::BrokerRegistrationChangeRecord& r) {
  return r.fenced == 0 ? Change{} : set_fenced(r.broker_id, r.fenced > 0);
}

template <>
ClusterView::Change ClusterView::apply_record(const records::FenceBrokerRecord& r) {
  return set_fenced(r.id, true);
}

template <>
ClusterView::Change ClusterView::apply_record(const records::UnfenceBrokerRecord& r) {
  return set_fenced(r.id, false);
}

template <>
ClusterView::Change ClusterView::apply_record(const records::UnregisterBrokerRecord& r) {
  brokers_.erase(r.broker_id);
  return {};
}

template <class Record>
ClusterView::Change ClusterView::decode_and_apply(const records::Frame& frame) {
  arena_.reset();
  const auto record = records::decode_body<Record>(frame, arena_);
  return record ? apply_record(*record) : Change{};
}

ClusterView::Change ClusterView::apply(Bytes value) {
  using namespace records;
  const auto frame = parse_frame(value);
  if (!frame) return {};
  switch (frame->type) {
    case RecordType::topic: return decode_and_apply<TopicRecord>(*frame);
    case RecordType::partition: return decode_and_apply<PartitionRecord>(*frame);
    case RecordType::partition_change: return decode_and_apply<PartitionChangeRecord>(*frame);
    case RecordType::remove_topic: return decode_and_apply<RemoveTopicRecord>(*frame);
    case RecordType::register_broker: return decode_and_apply<RegisterBrokerRecord>(*frame);
    case RecordType::broker_registration_change: return decode_and_apply<BrokerRegistrationChangeRecord>(*frame);
    case RecordType::fence_broker: return decode_and_apply<FenceBrokerRecord>(*frame);
    case RecordType::unfence_broker: return decode_and_apply<UnfenceBrokerRecord>(*frame);
    case RecordType::unregister_broker: return decode_and_apply<UnregisterBrokerRecord>(*frame);
    default: return {};
  }
}

std::size_t ClusterView::led_by(const std::vector<NodeId>& nodes) const {
  std::size_t count = 0;
  for (const auto& [id, partitions] : topics_) {
    for (const Partition& partition : partitions) count += std::ranges::binary_search(nodes, partition.leader);
  }
  return count;
}

bool ClusterView::fenced(NodeId broker) const {
  const auto found = brokers_.find(broker);
  return found == brokers_.end() || found->second.fenced;
}

std::vector<LedPartition> ClusterView::partitions_to_alter(std::string_view topic_prefix, std::size_t limit) const {
  std::vector<LedPartition> result;
  for (const auto& [id, partitions] : topics_) {
    if (!names_.contains(id) || !names_.at(id).starts_with(topic_prefix)) continue;
    for (std::size_t i = 0; i < partitions.size() && result.size() < limit; ++i) {
      const Partition& partition = partitions[i];
      if (partition.isr.size() < 2 || std::ranges::any_of(partition.isr, [&](NodeId n) { return fenced(n); })) continue;
      LedPartition led{
          id, PartitionIndex{static_cast<std::int32_t>(i)}, partition.leader_epoch, partition.partition_epoch, {}};
      for (NodeId node : partition.isr) led.isr.push_back({node, brokers_.at(node).epoch});
      const auto leader = std::ranges::find(led.isr, partition.leader, &InSyncReplica::id);
      if (leader == led.isr.end()) continue;
      std::iter_swap(led.isr.begin(), leader);
      result.push_back(std::move(led));
    }
  }
  return result;
}

}  // namespace hayward::tools
