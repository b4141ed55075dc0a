// See pace.h.
#include "tools/commands/replicas/plan/pace.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "tools/commands/replicas/plan/layout.h"

namespace hayward::tools::replicas {
namespace {

// By default, a partition adds at most this much to one response (replica.fetch.max.bytes).
constexpr std::int64_t smallest_place = 1 << 20;
// A very high rate often only means that there is to be no throttle, and says nothing about the network.
constexpr std::int64_t largest_place = 64 << 20;
// How long a move holds its place if there is nothing to copy. It is the default of replica.fetch.wait.max.ms.
constexpr double turn_s = 0.5;
// What a broker needs to create a log, and the cluster to agree on the ISR and the replicas.
constexpr double new_log_s = 0.01;
// Creating a log and changing a leader also cost something, so even empty partitions move in steps.
constexpr std::int64_t moves_in_one_place = 50;
constexpr std::int64_t slow_moves_in_one_place = 3;

std::int64_t place_bytes(Pace pace) {
  return std::clamp(static_cast<std::int64_t>(static_cast<double>(pace.rate) * turn_s), smallest_place, largest_place);
}

std::int64_t weight(std::int64_t bytes, std::int64_t place) {
  return std::clamp(bytes, place / moves_in_one_place, place);
}

class Places {
 public:
  explicit Places(Pace pace) : place_(place_bytes(pace)), capacity_(pace.places * place_) {}

  void take(NodeId leader, NodeId receiver, std::int64_t bytes, bool is_slow) {
    const std::int64_t part = weight(bytes, place_) / (is_slow ? slow_moves_in_one_place : 1);
    out_[leader] += part;
    in_[receiver] += part;
  }

  bool try_take(const Move& move) {
    const NodeId leader = move.partition->leader;
    const std::int64_t each = weight(move.added.empty() ? 0 : move.partition->bytes(), place_);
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
  std::int64_t place_, capacity_;
  std::map<NodeId, std::int64_t> in_, out_;
};

}  // namespace

std::vector<Move> next_moves(const Cluster& cluster, const Plan& plan, Pace pace, const StalledMoves& stalled) {
  Places taken(pace);
  for (const PartitionRef& moving : moving_partitions(cluster)) {
    const Partition* partition = moving.partition;
    const auto stall = stalled.find(moving.name());
    if (partition->leader == no_node || (stall != stalled.end() && stall->second == Stall::idle)) continue;
    for (const NodeId replica : partition->adding) {
      if (cluster.find(replica)->is_up() && !contains(partition->isr, replica))
        taken.take(partition->leader, replica, partition->bytes(), stall != stalled.end());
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

Remainder remainder_of(const Plan& plan, Pace pace) {
  struct Traffic {
    double copying_s = 0, turns_s = 0;
  };
  Remainder left;
  std::map<NodeId, Traffic> in, out;
  const std::int64_t place = place_bytes(pace);
  const auto add = [&](const Partition& partition, NodeId receiver, std::int64_t bytes) {
    ++left.copies;
    left.bytes += bytes;
    const double copying_s = static_cast<double>(bytes) / static_cast<double>(pace.rate);
    const double turns_s =
        turn_s * static_cast<double>(weight(partition.bytes(), place)) / static_cast<double>(place * pace.places);
    Traffic &to = in[receiver], &from = out[partition.leader];
    to.copying_s += copying_s;
    to.turns_s += turns_s + new_log_s;
    from.copying_s += copying_s / pace.places;
    from.turns_s += turns_s;
    // A throttle limits an average, so the waits between the moves are made up for. Only the last one is not.
    left.seconds = std::max(left.seconds, std::max({to.copying_s, to.turns_s, from.copying_s, from.turns_s}) + turn_s);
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
