// See log_watcher.h.
#include "tools/commands/load/log_watcher.h"

#include <algorithm>

#include "schemas/batch/batch_reader.h"
#include "schemas/records/frame.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/records/partition_record.h"

namespace hayward::tools {
namespace {

constexpr NodeId leader_unchanged{-2};

struct NewLeader {
  NodeId before = no_node;
  NodeId after = leader_unchanged;
};

// `image` does not have the record yet.
template <class Record>
NewLeader new_leader_in(const records::Frame& frame, const core::Image& image, Arena& arena) {
  arena.reset();
  const auto record = records::decode_body<Record>(frame, arena);
  if (!record) return {};
  const core::Partition* partition = image.topics().partition(record->topic_id, record->partition_id);
  return {partition != nullptr ? partition->leader : no_node, record->leader};
}

}  // namespace

void LogWatcher::on_batches(Bytes batches) {
  while (const auto header = parse_batch_header(batches)) {
    const Bytes batch = batches.first(std::min(header->size(), batches.size()));
    pending_.push_back({header->last_offset(), Buffer(batch.begin(), batch.end())});
    batches = batches.subspan(batch.size());
  }
}

void LogWatcher::on_fetched(const Fetched& fetched) {
  while (!pending_.empty() && pending_.front().last < fetched.high_watermark) {
    const std::lock_guard lock(mutex_);
    apply(pending_.front().bytes, fetched.arrival_ns);
    pending_.pop_front();
  }
  if (fetched.caught_up && pending_.empty()) caught_up_ns_.store(fetched.sent_ns, std::memory_order_release);
}

void LogWatcher::apply(Bytes batch, std::int64_t seen_ns) {
  const auto header = parse_batch_header(batch);
  if (!header || header->is_control()) return;
  RecordIterator records(*header, batch);
  while (const auto record = records.next()) {
    if (!record->value) continue;
    if (!killed_.empty()) count_new_leader(*record->value, seen_ns);
    // The image refuses the records of a newer Kafka, and the topics that a second snapshot repeats. Neither matters.
    (void)image_.replay(*record->value, record->offset);
    count_fences(seen_ns);
  }
  if (!killed_.empty() && failover_.waiting == 0 && failover_.fenced == killed_.size()) {
    completed_.store(true, std::memory_order_release);
  }
}

bool LogWatcher::is_killed(NodeId broker) const { return std::ranges::binary_search(killed_, broker); }

void LogWatcher::count_fences(std::int64_t seen_ns) {
  for (const NodeId id : image_.take_changed_brokers()) {
    const core::BrokerRegistration* broker = image_.cluster().broker(id);
    if (broker != nullptr && !broker->fenced) {
      unfenced_.insert(id);
    } else if (unfenced_.erase(id) > 0 && broker != nullptr && is_killed(id)) {
      ++failover_.fenced;
      if (seen_ns < first_expiry_ns_) ++failover_.too_early;
      if (seen_ns < first_expiry_ns_) ++failover_.fenced_early;
      failover_.last_fenced_ns = seen_ns;
    }
  }
}

void LogWatcher::count_new_leader(Bytes record, std::int64_t seen_ns) {
  using namespace records;
  const auto frame = parse_frame(record);
  if (!frame) return;
  NewLeader change;
  if (frame->type == RecordType::partition) change = new_leader_in<PartitionRecord>(*frame, image_, arena_);
  if (frame->type == RecordType::partition_change)
    change = new_leader_in<PartitionChangeRecord>(*frame, image_, arena_);
  if (change.after == leader_unchanged) return;
  // Until it is fenced, a killed broker can still become a leader, for example when a broker of an earlier load ends.
  if (!is_killed(change.before) && is_killed(change.after)) {
    ++failover_.led;
    ++failover_.waiting;
  }
  if (!is_killed(change.before)) return;
  if (seen_ns < first_expiry_ns_) ++failover_.too_early;
  if (is_killed(change.after)) return;  // the partition still needs a live leader
  --failover_.waiting;
  ++(change.after == no_node ? failover_.leaderless : failover_.moved);
  failover_.after_expiry.record(seen_ns - expiry_ns_);
  failover_.after_kill.record(seen_ns - failover_.kill_ns);
  if (failover_.first_ns == 0) failover_.first_ns = seen_ns;
  failover_.last_ns = seen_ns;
}

void LogWatcher::expect_failover(std::vector<NodeId> brokers, std::int64_t first_expiry_ns, std::int64_t expiry_ns) {
  std::ranges::sort(brokers);
  const std::lock_guard lock(mutex_);
  killed_ = std::move(brokers);
  first_expiry_ns_ = first_expiry_ns;
  expiry_ns_ = expiry_ns;
  failover_ = {};
  for (const NodeId broker : killed_) failover_.led += image_.topics().led_by(broker).size();
  failover_.waiting = failover_.led;
  completed_.store(false, std::memory_order_release);
}

void LogWatcher::note_kill(std::int64_t kill_ns) {
  const std::lock_guard lock(mutex_);
  failover_.kill_ns = kill_ns;
}

Failover LogWatcher::failover() const {
  const std::lock_guard lock(mutex_);
  return failover_;
}

std::vector<LedPartition> LogWatcher::partitions_to_alter(std::string_view topic_prefix, std::size_t limit) const {
  const std::lock_guard lock(mutex_);
  std::vector<LedPartition> result;
  const auto is_unfenced = [this](NodeId broker) { return unfenced_.contains(broker); };
  for (const auto& [ordinal, topic] : image_.topics().all()) {
    if (!topic.name.starts_with(topic_prefix)) continue;
    for (const std::uint32_t slot : topic.slots) {
      if (result.size() == limit) return result;
      const core::Partition& partition = image_.topics().at_slot(slot);
      const auto isr = partition.isr();
      if (isr.size() < 2 || !partition.in_isr(partition.leader) || !std::ranges::all_of(isr, is_unfenced)) continue;
      LedPartition led{topic.id, partition.index, partition.leader_epoch, partition.partition_epoch, {}};
      for (const NodeId node : isr) led.isr.push_back({node, image_.cluster().broker(node)->epoch});
      std::iter_swap(led.isr.begin(), std::ranges::find(led.isr, partition.leader, &InSyncReplica::id));
      result.push_back(std::move(led));
    }
  }
  return result;
}

}  // namespace hayward::tools
