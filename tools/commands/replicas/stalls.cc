// Notices moves that do not get closer to their end; see Stalls in mover.h.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "tools/commands/replicas/describe.h"
#include "tools/commands/replicas/mover.h"

namespace hayward::tools::replicas {
namespace {

constexpr double stall_s = 60;

std::string explain(const Cluster& cluster, const PartitionRef& move, NodeId broker, double writes, std::int64_t rate) {
  if (!cluster.find(broker)->is_up()) {
    return fmt::format(
        "{}: the replica on broker {} waits, because the broker is down. If it will not return, run `hayward replicas "
        "cancel`, and then this command again",
        move.name(), broker.value);
  }
  const std::string what =
      fmt::format("{}: the replica on broker {} has not gained on its leader for a minute", move.name(), broker.value);
  if (move.partition->leader == no_node) return what + ", because the partition has no leader";
  // With twice the rate of the writes, a replica gains one second of them in each second.
  const auto needed_mb = static_cast<std::int64_t>(2 * writes / 1e6) + 1;
  if (needed_mb * 1'000'000 <= rate)
    return what + ", although the rate is enough for the writes. Look at the log of that broker";
  return fmt::format(
      "{}. Producers write {}/s to the partitions that move there, and the rate is {}/s. It needs --rate {}MB", what,
      bytes_text(static_cast<std::int64_t>(writes)), bytes_text(rate), needed_mb);
}

}  // namespace

std::vector<std::string> Stalls::check(const Cluster& cluster, const std::vector<PartitionRef>& moves,
                                       std::int64_t rate, double now_s) {
  decltype(watches_) watches;
  std::map<NodeId, double> writes;
  std::map<NodeId, PartitionRef> stalled;
  partitions_.clear();
  std::set<const Partition*> awaited;
  for (const PartitionRef& move : moves) awaited.insert(move.partition);
  for (const PartitionRef& move : moving_partitions(cluster)) {
    const Partition& now = *move.partition;
    // A move that lowers the replication factor waits for all replicas that stay.
    for (const NodeId broker : now.removing.size() > now.adding.size() ? now.target() : now.adding) {
      if (contains(now.isr, broker)) continue;
      const std::pair key(broker, move.name());
      const Copy* copy = now.copy_on(broker);
      const Watch fresh{now_s, now.bytes_left(broker), copy == nullptr ? 0 : copy->bytes, now.bytes()};
      const auto old = watches_.find(key);
      Watch watch = old == watches_.end() ? fresh : old->second;
      watch.written += std::max<std::int64_t>(0, fresh.size - std::exchange(watch.size, fresh.size));
      const double waited_s = now_s - watch.since_s;
      if (waited_s > 0) writes[broker] += static_cast<double>(watch.written) / waited_s;
      if (waited_s >= stall_s) {
        const Watch last = std::exchange(watch, fresh);
        if (fresh.lag >= last.lag) watch.stall = fresh.copied == last.copied ? Stall::idle : Stall::slow;
      }
      if (watch.stall) partitions_.emplace(key.second, *watch.stall);
      if (awaited.contains(&now) && (!cluster.find(broker)->is_up() || (waited_s >= stall_s && watch.stall)))
        stalled.emplace(broker, move);
      watches[key] = watch;
    }
  }
  watches_ = std::move(watches);
  std::vector<std::string> lines;
  for (const auto& [broker, move] : stalled) {
    if (told_s_.contains(broker) && now_s < told_s_[broker] + stall_s) continue;
    told_s_[broker] = now_s;
    lines.push_back(explain(cluster, move, broker, writes[broker], rate));
  }
  return lines;
}

}  // namespace hayward::tools::replicas
