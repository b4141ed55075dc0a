// See log_watcher.h.
#include "tools/commands/load/log_watcher.h"

#include <algorithm>

#include "schemas/batch/batch_reader.h"

namespace hayward::tools {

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
    if (record->value) count(view_.apply(*record->value), seen_ns);
  }
  if (!killed_.empty() && failover_.waiting == 0 && failover_.fenced == killed_.size()) {
    completed_.store(true, std::memory_order_release);
  }
}

void LogWatcher::count(const ClusterView::Change& change, std::int64_t seen_ns) {
  using What = ClusterView::Change::What;
  if (change.what == What::nothing || killed_.empty()) return;
  // Until it is fenced, a killed broker can still become a leader, for example when a broker of an earlier load ends.
  if (change.what == What::leader && !std::ranges::binary_search(killed_, change.before) &&
      std::ranges::binary_search(killed_, change.after)) {
    ++failover_.led;
    ++failover_.waiting;
  }
  const NodeId about = change.what == What::leader ? change.before : change.after;
  if (!std::ranges::binary_search(killed_, about)) return;
  if (seen_ns < first_expiry_ns_) ++failover_.too_early;
  if (change.what == What::fenced) {
    ++failover_.fenced;
    if (seen_ns < first_expiry_ns_) ++failover_.fenced_early;
    failover_.last_fenced_ns = seen_ns;
    return;
  }
  if (std::ranges::binary_search(killed_, change.after))
    return;  // the new leader was killed too, so the partition still needs a live leader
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
  failover_.led = failover_.waiting = view_.led_by(killed_);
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
  return view_.partitions_to_alter(topic_prefix, limit);
}

}  // namespace hayward::tools
