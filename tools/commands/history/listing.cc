// See listing.h.
#include "tools/commands/history/listing.h"

#include "schemas/runtime/assert.h"

namespace hayward::tools::history {
namespace {

using records::RecordType;
using recovery::Metadata;

const core::Partition* find_partition(const Metadata& metadata, const AssignmentItem& item) {
  const core::Topic* topic = metadata.image.topics().find(item.topic);
  return topic == nullptr ? nullptr : metadata.image.topics().partition(*topic, item.partition);
}

void add_details(const Metadata& metadata, Change& change) {
  for (Assignment& added : change.added) {
    Value replicas = read(metadata, AssignmentItem{*topic_of(change.item), added.partition});
    if (auto* list = std::get_if<Replicas>(&replicas)) added.replicas = std::move(*list);
  }
  const auto* item = std::get_if<AssignmentItem>(&change.item);
  const core::Partition* partition = item == nullptr ? nullptr : find_partition(metadata, *item);
  if (partition == nullptr) return;
  change.adding.assign(partition->adding_replicas().begin(), partition->adding_replicas().end());
  change.removing.assign(partition->removing_replicas().begin(), partition->removing_replicas().end());
}

}  // namespace

void Listing::before(const Metadata& metadata, const Step& step) {
  if (is_growing_ && join(metadata, step)) return;
  settle(metadata);
  if (step.type == RecordType::begin_transaction) in_transaction_ = true;
  if (step.type == RecordType::end_transaction || step.type == RecordType::abort_transaction)
    end_transaction(step.type == RecordType::end_transaction);
  for (const Item& item : step.items) watch(metadata, step.at, item);
  if (step.new_config && !watched_.empty())
    watched_[0].after = config_value(std::get<ConfigItem>(watched_[0].item), *step.new_config);
}

void Listing::end_window(const Metadata& metadata) {
  if (!in_transaction_) settle(metadata);
  hand_on_removals();
}

// The records of one request have one time. A new topic's configs come before its partitions.
bool Listing::join(const Metadata& metadata, const Step& step) {
  HAYWARD_ASSERT(watched_.size() == 1, "only the record of a topic or of a partition begins a joined change");
  Change& change = watched_.front();
  if (step.at.time_ms != change.at.time_ms && !in_transaction_) return false;
  if (step.type == RecordType::clear_elr) return true;  // it follows min.insync.replicas
  const std::string* topic = step.items.size() == 1 ? topic_of(step.items[0]) : nullptr;
  if (topic == nullptr || *topic != *topic_of(change.item)) return false;
  if (step.type == RecordType::config) return !has_partitions_;
  const auto* item = std::get_if<AssignmentItem>(&step.items[0]);
  if (item == nullptr || find_partition(metadata, *item) != nullptr) return false;
  if (std::holds_alternative<PartitionCountItem>(change.item)) change.added.push_back({item->partition, {}});
  has_partitions_ = true;
  return true;
}

void Listing::watch(const Metadata& metadata, Stamp at, const Item& item) {
  Change& change = watched_.emplace_back(at, item, read(metadata, item));
  if (exists(change.before)) return;
  const auto* assignment = std::get_if<AssignmentItem>(&item);
  has_partitions_ = assignment != nullptr;
  is_growing_ = assignment != nullptr || std::holds_alternative<TopicItem>(item);
  if (assignment == nullptr) return;
  change.item = PartitionCountItem{assignment->topic};
  change.before = read(metadata, change.item);
  change.added.push_back({assignment->partition, {}});
}

void Listing::settle(const Metadata& metadata) {
  for (Change& change : watched_) {
    if (!exists(change.after)) change.after = read(metadata, change.item);
    if (change.after == change.before) continue;
    add_details(metadata, change);
    if (in_transaction_) held_.push_back(std::move(change));
    else hand_on(change);
  }
  watched_.clear();
  is_growing_ = false;
}

void Listing::end_transaction(bool is_committed) {
  in_transaction_ = false;
  for (Change& change : std::exchange(held_, {}))
    if (is_committed) hand_on(change);
}

// Hayward deletes a topic with a record for each of its configs, and then one for the topic.
void Listing::hand_on(Change& change) {
  const std::string* topic = exists(change.after) ? nullptr : topic_of(change.item);
  if (!removals_.empty() &&
      (topic == nullptr || *topic != *topic_of(removals_[0].item) || change.at.time_ms != removals_[0].at.time_ms))
    hand_on_removals();
  if (topic == nullptr) return sink_(change);
  auto* deleted = std::get_if<TopicValue>(&change.before);
  if (deleted == nullptr) return removals_.push_back(std::move(change));
  if (!removals_.empty()) change.at = removals_[0].at;
  for (const Change& removal : std::exchange(removals_, {}))
    deleted->configs[std::get<ConfigItem>(removal.item).key] = std::get<std::string>(removal.before);
  sink_(change);
}

void Listing::hand_on_removals() {
  for (const Change& removal : removals_) sink_(removal);
  removals_.clear();
}

}  // namespace hayward::tools::history
