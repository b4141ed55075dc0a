// See broker_view.h.
#include "tests/sim/brokers/broker_view.h"

#include <algorithm>
#include <utility>

#include "engine/core/image/emptied_replicas.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/records/broker_registration_change_record.h"
#include "schemas/records/clear_elr_record.h"
#include "schemas/records/config_record.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/register_broker_record.h"
#include "schemas/records/remove_topic_record.h"
#include "schemas/records/topic_record.h"
#include "schemas/records/unregister_broker_record.h"

namespace hayward::sim {
namespace {

using records::RecordType;

template <class T>
std::vector<T> to_vector(const Array<T>& array) {
  return {array.begin(), array.end()};
}

std::string text(NodeId id) { return "broker " + std::to_string(id.value); }

}  // namespace

void BrokerView::fail(std::string what) {
  if (!violation_) violation_ = "offset " + std::to_string(offset_.value) + ": " + std::move(what);
}

void BrokerView::reset() {
  offset_ = no_offset;
  brokers_.clear();
  partitions_.clear();
  topic_names_.clear();
  min_isrs_.clear();
  highest_epochs_.clear();
  leaders_.clear();
  transaction_.clear();
  in_transaction_ = false;
}

void BrokerView::load_snapshot(Bytes batches, Offset last_contained) {
  brokers_.clear();
  partitions_.clear();
  topic_names_.clear();
  min_isrs_.clear();
  transaction_.clear();
  in_transaction_ = false;
  in_snapshot_ = true;
  while (!batches.empty()) {
    const auto header = check_batch(batches);
    if (!header) {
      fail("a broken snapshot");
      break;
    }
    apply(batches.first(header->size()));
    batches = batches.subspan(header->size());
  }
  in_snapshot_ = false;
  offset_ = last_contained;
}

const BrokerView::Broker* BrokerView::broker(NodeId id) const {
  const auto found = brokers_.find(id);
  return found == brokers_.end() ? nullptr : &found->second;
}

bool BrokerView::assigns(const PartitionKey& key, NodeId replica) const {
  const auto found = partitions_.find(key);
  return found != partitions_.end() && std::ranges::count(found->second.replicas, replica) > 0;
}

bool BrokerView::Partition::is_emptied(NodeId replica) const {
  const auto index = static_cast<std::size_t>(std::ranges::find(replicas, replica) - replicas.begin());
  return index < directories.size() && core::is_placeholder(directories[index]);
}

bool BrokerView::has_needlessly_offline_partition() const {
  const auto is_active = [this](NodeId id) { return broker(id) != nullptr && broker(id)->may_join(); };
  return std::ranges::any_of(partitions_, [&](const auto& entry) {
    const auto can_lead = [&](NodeId id) { return is_active(id) && !entry.second.is_emptied(id); };
    return entry.second.leader == no_node && std::ranges::any_of(entry.second.isr, can_lead);
  });
}

void BrokerView::apply(Bytes batch) {
  const auto header = check_batch(batch);
  if (!header) return fail("a batch that cannot be read: " + std::string(name(header.error())));
  if (!header->is_control()) {
    RecordIterator records(*header, batch);
    while (const auto record = records.next()) {
      offset_ = record->offset;
      apply_record(record->offset, record->value.value_or(Bytes{}));
    }
    if (records.error()) fail("a record that cannot be read");
  }
  offset_ = header->last_offset();
}

void BrokerView::apply_record(Offset offset, Bytes value) {
  arena_.reset();
  const auto frame = records::parse_frame(value);
  if (!frame) return fail("a frame that cannot be read");
  if (frame->type == RecordType::no_op) return;
  if (frame->type == RecordType::begin_transaction) {
    in_transaction_ = true;
  } else if (frame->type == RecordType::abort_transaction) {
    in_transaction_ = false;
    transaction_.clear();
  } else if (frame->type == RecordType::end_transaction) {
    in_transaction_ = false;
    for (const auto& [at, record] : std::exchange(transaction_, {})) apply_record(at, record);
  } else if (in_transaction_) {
    transaction_.emplace_back(offset, Buffer(value.begin(), value.end()));
  }
  if (in_transaction_) return;
  ++changes_;
  apply_broker_record(offset, *frame);
  apply_partition_record(*frame);
  apply_config_record(*frame);
}

void BrokerView::apply_config_record(const records::Frame& frame) {
  if (frame.type == RecordType::topic) {
    const auto record = records::decode_body<records::TopicRecord>(frame, arena_);
    if (!record) return fail("a TopicRecord that cannot be read");
    topic_names_[record->topic_id] = record->name;
  }
  if (frame.type != RecordType::config) return;
  const auto record = records::decode_body<records::ConfigRecord>(frame, arena_);
  if (!record) return fail("a ConfigRecord that cannot be read");
  if (record->name != "min.insync.replicas") return;
  if (record->value) min_isrs_[std::string(record->resource_name)] = std::stoul(std::string(*record->value));
  else min_isrs_.erase(std::string(record->resource_name));
}

std::size_t BrokerView::min_isr(TopicId topic) const {
  auto found = min_isrs_.find(topic_names_.at(topic));
  if (found == min_isrs_.end()) found = min_isrs_.find("");
  return found == min_isrs_.end() ? 1 : found->second;
}

void BrokerView::apply_broker_record(Offset offset, const records::Frame& frame) {
  if (frame.type == RecordType::register_broker) register_broker(offset, frame);
  if (frame.type == RecordType::broker_registration_change) change_registration(offset, frame);
  if (frame.type == RecordType::unregister_broker) {
    const auto record = records::decode_body<records::UnregisterBrokerRecord>(frame, arena_);
    const Broker* known = record ? broker(record->broker_id) : nullptr;
    if (known == nullptr || known->epoch != record->broker_epoch)
      return fail("P8: an UnregisterBrokerRecord for an unknown broker");
    brokers_.erase(record->broker_id);
  }
}

void BrokerView::register_broker(Offset offset, const records::Frame& frame) {
  const auto record = records::decode_body<records::RegisterBrokerRecord>(frame, arena_);
  if (!record) return fail("a RegisterBrokerRecord that cannot be read");
  const Broker* known = broker(record->broker_id);
  const bool amended = known != nullptr && known->incarnation == record->incarnation_id;
  BrokerEpoch& highest = highest_epochs_.try_emplace(record->broker_id, BrokerEpoch{-1}).first->second;
  if (!in_snapshot_ && record->broker_epoch.value > offset.value)
    fail("C8: the epoch of " + text(record->broker_id) + " is above the record's offset");
  if (!in_snapshot_ && (amended ? record->broker_epoch != known->epoch : record->broker_epoch <= highest)) {
    fail("C8: the epoch of " + text(record->broker_id) + " does not rise");
  }
  if (!in_snapshot_ && known != nullptr && !amended && !known->fenced)
    fail("L7: another process replaces " + text(record->broker_id) + ", which is not fenced");
  highest = std::max(highest, record->broker_epoch);
  const Offset unfenced_at = amended ? known->unfenced_at : record->fenced ? no_offset : offset;
  brokers_[record->broker_id] = {.epoch = record->broker_epoch,
                                 .incarnation = record->incarnation_id,
                                 .fenced = record->fenced,
                                 .shutting_down = record->in_controlled_shutdown,
                                 .registered_at = offset,
                                 .unfenced_at = unfenced_at,
                                 .fenced_at = amended ? known->fenced_at : no_offset};
}

void BrokerView::change_registration(Offset offset, const records::Frame& frame) {
  const auto record = records::decode_body<records::BrokerRegistrationChangeRecord>(frame, arena_);
  if (!record) return fail("a BrokerRegistrationChangeRecord that cannot be read");
  const auto found = brokers_.find(record->broker_id);
  if (found == brokers_.end() || found->second.epoch != record->broker_epoch) {
    return fail("P8: a BrokerRegistrationChangeRecord with a wrong epoch for " + text(record->broker_id));
  }
  if (record->fenced != 0) found->second.fenced = record->fenced > 0;
  if (record->fenced > 0) {
    ++fences_;
    found->second.fenced_at = offset;
  }
  if (record->fenced < 0) found->second.unfenced_at = offset;
  if (record->in_controlled_shutdown > 0) found->second.shutting_down = true;
}

void BrokerView::apply_partition_record(const records::Frame& frame) {
  if (frame.type == RecordType::partition_change) change_partition(frame);
  if (frame.type == RecordType::clear_elr) clear_elrs(frame);
  if (frame.type == RecordType::partition) {
    const auto record = records::decode_body<records::PartitionRecord>(frame, arena_);
    if (!record) return fail("a PartitionRecord that cannot be read");
    const PartitionKey key{record->topic_id, record->partition_id};
    Partition& partition = partitions_[key];
    partition = {to_vector(record->replicas),    to_vector(record->isr),  record->leader,
                 record->leader_epoch,           record->partition_epoch, !record->eligible_leader_replicas.empty(),
                 !record->last_known_elr.empty()};
    partition.directories = to_vector(record->directories);
    check_leader(key, partition);
  }
  if (frame.type == RecordType::remove_topic) {
    const auto record = records::decode_body<records::RemoveTopicRecord>(frame, arena_);
    if (!record) return fail("a RemoveTopicRecord that cannot be read");
    std::erase_if(partitions_, [&](const auto& item) { return item.first.topic == record->topic_id; });
    if (const auto topic = topic_names_.extract(record->topic_id)) min_isrs_.erase(topic.mapped());
  }
}

void BrokerView::clear_elrs(const records::Frame& frame) {
  const auto record = records::decode_body<records::ClearElrRecord>(frame, arena_);
  if (!record) return fail("a ClearElrRecord that cannot be read");
  for (auto& [key, partition] : partitions_) {
    if (!record->topic_name.empty() && topic_names_[key.topic] != record->topic_name) continue;
    if (partition.has_elr || partition.has_last_known_elr) ++partition.partition_epoch.value;
    partition.has_elr = partition.has_last_known_elr = false;
  }
}

void BrokerView::change_partition(const records::Frame& frame) {
  const auto record = records::decode_body<records::PartitionChangeRecord>(frame, arena_);
  if (!record) return fail("a PartitionChangeRecord that cannot be read");
  const PartitionKey key{record->topic_id, record->partition_id};
  const auto found = partitions_.find(key);
  if (found == partitions_.end()) return fail("P8: a PartitionChangeRecord for an unknown partition");
  Partition& partition = found->second;
  // Each new leader epoch interrupts the clients. Kafka keeps the leader in one only if a replica leaves.
  if (record->leader == partition.leader && record->replicas.is_null() && record->isr.is_null())
    fail("C5: a new leader epoch with the same leader, replicas and ISR");
  if (!record->replicas.is_null()) partition.replicas = to_vector(record->replicas);
  if (!record->directories.is_null()) partition.directories = to_vector(record->directories);
  if (!record->isr.is_null()) partition.isr = to_vector(record->isr);
  if (!record->eligible_leader_replicas.is_null()) partition.has_elr = !record->eligible_leader_replicas.empty();
  if (!record->last_known_elr.is_null()) partition.has_last_known_elr = !record->last_known_elr.empty();
  partition.partition_epoch = PartitionEpoch{partition.partition_epoch.value + 1};
  if (record->leader != NodeId{-2}) {
    partition.leader = record->leader;
    partition.leader_epoch = LeaderEpoch{partition.leader_epoch.value + 1};
  }
  check_leader(key, partition);
}

// C5: a leader epoch has only one leader. C4: a new leader is neither fenced nor shutting down.
void BrokerView::check_leader(const PartitionKey& key, const Partition& partition) {
  const auto [found, is_new] = leaders_.try_emplace({key, partition.leader_epoch}, partition.leader);
  if (found->second != partition.leader) fail("C5: two leaders for one leader epoch");
  if (in_snapshot_ || !is_new || partition.leader == no_node) return;
  const Broker* leader = broker(partition.leader);
  if (leader == nullptr || !leader->may_join()) fail("C4: " + text(partition.leader) + " may not lead");
}

}  // namespace hayward::sim
