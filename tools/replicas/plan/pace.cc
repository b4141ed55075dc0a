// See pace.h.
#include "tools/replicas/plan/pace.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "tools/replicas/plan/layout.h"

namespace hayward::tools::replicas {
namespace {

// By default, a partition adds at most this much to one response (replica.fetch.max.bytes). Smaller ones share a place.
constexpr std::int64_t place_bytes = 1 << 20;
// Creating a log and changing a leader also cost something, so even empty partitions move in steps.
constexpr std::int64_t moves_in_one_place = 50;

std::int64_t weight(std::int64_t bytes) { return std::clamp(bytes, place_bytes / moves_in_one_place, place_bytes); }

class Places {
 public:
  explicit Places(int places) : capacity_(places * place_bytes) {}

  void take(NodeId leader, NodeId receiver, std::int64_t bytes) {
    out_[leader] += weight(bytes);
    in_[receiver] += weight(bytes);
  }

  bool try_take(const Move& move) {
    const NodeId leader = move.partition->leader;
    const std::int64_t each = weight(move.added.empty() ? 0 : move.partition->bytes());
    const std::int64_t all = each * std::max<std::int64_t>(1, std::ssize(move.added));
    // A move with more new replicas than places starts when it has its leader to itself.
    if (out_[leader] > 0 && out_[leader] + all > capacity_) return false;
    if (std::ranges::any_of(move.added, [&](const NewReplica& to) { return in_[to.broker] + each > capacity_; }))
      return false;
    out_[leader] += all;
    for (const NewReplica& to : move.added) in_[to.broker] += each;
    return true;
  }

 private:
  std::int64_t capacity_;
  std::map<NodeId, std::int64_t> in_, out_;
};

}  // namespace

std::vector<Move> next_moves(const Cluster& cluster, const Plan& plan, int places) {
  Places taken(places);
  for (const auto& [topic, partition] : moving_partitions(cluster)) {
    for (const NodeId replica : partition->adding) {
      if (cluster.find(replica)->is_up() && !contains(partition->isr, replica))
        taken.take(partition->leader, replica, partition->bytes());
    }
  }
  std::vector<std::tuple<std::int64_t, std::int64_t, const Move*>> order;
  for (const Move& move : plan.moves) {
    const Partition& now = *move.partition;
    const bool is_complete = now.isr.size() >= now.replicas.size();
    if (!now.is_moving()) order.emplace_back(is_complete ? INT64_MAX : std::ssize(now.isr), -now.bytes(), &move);
  }
  std::ranges::sort(order);
  std::vector<Move> next;
  for (const auto& [in_sync, size, move] : order) {
    if (taken.try_take(*move)) next.push_back(*move);
  }
  return next;
}

std::vector<PartitionRef> overfilling_moves(const Cluster& cluster, int max_percent) {
  std::vector<PartitionRef> moving = moving_partitions(cluster);
  std::map<NodeId, DiskRoom> rooms;
  const auto each_copy = [&](const Partition& partition, const auto& work) {
    for (const Copy& copy : partition.copies) {
      if (!contains(partition.adding, copy.broker)) continue;
      work(copy, rooms.try_emplace(copy.broker, *cluster.find(copy.broker), max_percent).first->second);
    }
  };
  for (const PartitionRef& move : moving) {
    each_copy(*move.partition, [&](const Copy& copy, DiskRoom& room) {
      room.take(copy.directory, move.partition->bytes_left(copy.broker));
    });
  }
  std::erase_if(moving, [&](const PartitionRef& move) {
    bool fits = true;
    each_copy(*move.partition, [&](const Copy& copy, DiskRoom& room) { fits = fits && room.of(copy.directory) >= 0; });
    return fits;
  });
  return moving;
}

Remainder remainder_of(const Plan& plan, std::int64_t rate, int places) {
  Remainder left;
  std::map<NodeId, std::int64_t> in, out;
  const auto add = [&](const Partition& partition, NodeId receiver, std::int64_t bytes) {
    ++left.copies;
    left.bytes += bytes;
    const std::int64_t slowest = std::max(in[receiver] += bytes, (out[partition.leader] += bytes) / places);
    left.seconds = std::max(left.seconds, static_cast<double>(slowest) / static_cast<double>(rate));
  };
  for (const Move& move : plan.moves) {
    for (const NewReplica& to : move.added) add(*move.partition, to.broker, move.partition->bytes());
  }
  for (const auto& [topic, partition] : plan.under_way) {
    for (const NodeId replica : partition->adding) add(*partition, replica, partition->bytes_left(replica));
  }
  left.partitions = std::ssize(plan.under_way) +
                    std::ranges::count_if(plan.moves, [](const Move& move) { return !move.partition->is_moving(); });
  return left;
}

}  // namespace hayward::tools::replicas
