#include "engine/core/control/partitions/replica_placer.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "engine/core/control/partitions/marked_brokers.h"
#include "engine/core/image/image.h"
#include "engine/core/image/sorted_search.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

// Scales 32 random bits to a number below `bound`, without a division.
std::size_t scaled(std::uint64_t bits, std::size_t bound) { return (bits & UINT32_MAX) * bound >> 32; }

std::unique_ptr<RackLayout> layout_without_leaving(const HandlerContext& context) {
  if (context.ineligible_brokers.empty() && context.unregistering_brokers.empty()) return nullptr;
  return std::make_unique<RackLayout>(context.image.cluster(), context.ineligible_brokers,
                                      context.unregistering_brokers);
}

// Keeps the order within both groups, and returns how many items have moved. Unlike std::stable_partition, it does not
// allocate.
template <class T, class Test>
std::size_t move_to_end(std::span<T> items, const Test& must_move) {
  auto end = items.end();
  for (auto at = items.end(); at != items.begin();) {
    if (must_move(*--at)) end = std::rotate(at, at + 1, end);
  }
  return static_cast<std::size_t>(items.end() - end);
}

}  // namespace

ReplicaPlacer::ReplicaPlacer(const HandlerContext& context)
    : ReplicaPlacer(context.prng, context.image.cluster(), layout_without_leaving(context)) {
  draining_ = MarkedBrokers(context.image.configs(), drain_mark).all();
  std::erase_if(draining_, [&](NodeId broker) { return cluster_.broker(broker) == nullptr; });
  ineligible_ = context.ineligible_brokers;
  unregistering_ = context.unregistering_brokers;
  avoid_as_leaders(MarkedBrokers(context.image.configs(), demote_mark).all());
}

ReplicaPlacer::ReplicaPlacer(Prng& prng, const Cluster& cluster, std::unique_ptr<RackLayout> own_layout)
    : prng_(prng),
      cluster_(cluster),
      own_layout_(std::move(own_layout)),
      layout_(own_layout_ ? *own_layout_ : cluster.rack_layout()),
      rounds_(layout_.racks.size()),
      candidates_(layout_.indexes),
      leading_racks_(layout_.leading_racks),
      active_brokers_(layout_.indexes.size()) {}

std::optional<std::string> ReplicaPlacer::check(std::int32_t replication_factor) const {
  const std::string factor = std::to_string(replication_factor);
  if (replication_factor <= 0)
    return "Invalid replication factor " + factor + ": the replication factor must be positive.";
  if (active_brokers_ == 0) return "All brokers are currently fenced, or have all their log directories cordoned.";
  if (static_cast<std::size_t>(replication_factor) <= layout_.brokers) return std::nullopt;
  return "The target replication factor of " + factor + " cannot be reached because only " +
         std::to_string(layout_.brokers) +
         " broker(s) are registered or some brokers have all their log directories cordoned.";
}

std::expected<std::vector<std::vector<NodeId>>, std::string> ReplicaPlacer::place(std::size_t partitions,
                                                                                  std::int32_t replication_factor) {
  if (auto error = check(replication_factor)) return std::unexpected(std::move(*error));
  const auto replicas = static_cast<std::size_t>(replication_factor);
  return (draining_.empty() ? *this : without_spared_brokers(replicas)).choose(partitions, replicas);
}

// The followers take the racks in turn from any leader, so the choice of leaders does not change the spread over racks.
void ReplicaPlacer::avoid_as_leaders(std::vector<NodeId> demoted) {
  demoted_ = std::move(demoted);
  if (demoted_.empty()) return;
  const auto may_lead = [&](NodeId broker) { return !contains_sorted<NodeId>(demoted_, broker); };
  const auto has_leader = [&](std::size_t rack) { return std::ranges::any_of(layout_.racks[rack].active, may_lead); };
  if (std::ranges::none_of(leading_racks_, has_leader)) return;
  std::erase_if(leading_racks_, std::not_fn(has_leader));
  leaders_in_round_ = 0;
  for (const std::size_t number : leading_racks_) {
    const Rack& rack = layout_.racks[number];
    const auto candidates = std::span(candidates_).subspan(rack.first, rack.active.size());
    rounds_[number].avoided = move_to_end(candidates, [&](auto at) { return !may_lead(rack.active[at]); });
    leaders_in_round_ += candidates.size() - rounds_[number].avoided;
  }
}

ReplicaPlacer& ReplicaPlacer::without_spared_brokers(std::size_t replication_factor) {
  std::unique_ptr<ReplicaPlacer>& placer = sparing_placers_[replication_factor];
  if (placer) return *placer;
  std::vector<NodeId> left_out = spared_brokers(layout_, draining_, replication_factor);
  left_out.insert(left_out.end(), unregistering_.begin(), unregistering_.end());
  std::ranges::sort(left_out);
  auto layout = std::make_unique<RackLayout>(cluster_, ineligible_, left_out);
  HAYWARD_ASSERT(layout->brokers >= replication_factor && !layout->indexes.empty(), "enough brokers are left");
  placer = std::make_unique<ReplicaPlacer>(prng_, cluster_, std::move(layout));
  placer->avoid_as_leaders(demoted_);
  return *placer;
}

std::vector<std::vector<NodeId>> ReplicaPlacer::choose(std::size_t partitions, std::size_t replication_factor) {
  std::vector<std::vector<NodeId>> placed;
  placed.reserve(partitions);
  // All leaders of a round use the same turn, so that a complete round also gives the brokers equal numbers of
  // followers.
  for (std::size_t turn = prng_.next() & UINT32_MAX; placed.size() < partitions; ++turn) {
    begin_round();
    const std::size_t count = std::min(partitions - placed.size(), leaders_in_round_);
    for (std::size_t i = 0; i < count; ++i) {
      placed.push_back(with_followers(take_leader(), turn, replication_factor));
    }
  }
  return placed;
}

void ReplicaPlacer::begin_round() {
  ++round_;
  racks_in_round_ = racks_in_pass_ = leading_racks_.size();
}

ReplicaPlacer::Position ReplicaPlacer::take_leader() {
  if (racks_in_pass_ == 0) racks_in_pass_ = racks_in_round_;
  const std::uint64_t random = prng_.next();
  const std::size_t at = scaled(random, racks_in_pass_), number = leading_racks_[at];
  const Rack& rack = layout_.racks[number];
  RackRound& state = rounds_[number];
  if (std::exchange(state.round, round_) != round_) state.left = rack.active.size() - state.avoided;
  const std::size_t candidate = rack.first + scaled(random >> 32, state.left);
  const Position leader{number, candidates_[candidate]};
  std::swap(candidates_[candidate], candidates_[rack.first + --state.left]);
  std::swap(leading_racks_[at], leading_racks_[--racks_in_pass_]);
  if (state.left == 0) std::swap(leading_racks_[racks_in_pass_], leading_racks_[--racks_in_round_]);
  return leader;
}

// The loop ends, because place() has checked that there are enough brokers for all replicas.
std::vector<NodeId> ReplicaPlacer::with_followers(Position leader, std::size_t turn,
                                                  std::size_t replication_factor) const {
  const Rack& own = layout_.racks[leader.rack];
  const std::size_t other_racks = layout_.racks.size() - 1;
  const std::size_t shift = turn / std::max<std::size_t>(other_racks, 1);
  std::vector<NodeId> replicas;
  replicas.reserve(replication_factor);
  replicas.push_back(own.active[leader.index]);
  for (std::size_t step = 0; replicas.size() < replication_factor; ++step) {
    const std::size_t nth = step / layout_.racks.size(), in_pass = step % layout_.racks.size();
    NodeId broker = no_node;
    if (in_pass < other_racks) {
      const Rack& rack = layout_.racks[(leader.rack + 1 + (turn + in_pass) % other_racks) % layout_.racks.size()];
      broker = rack.follower(nth, leader.index + shift, nullptr);
    } else {
      broker = own.follower(nth, shift, &leader.index);
    }
    if (broker != no_node) replicas.push_back(broker);
  }
  // Java's controller ignores the mark, and elects the next replica in this order when the leader fails.
  move_to_end(std::span(replicas).subspan(1), [&](NodeId broker) { return contains_sorted<NodeId>(demoted_, broker); });
  return replicas;
}

}  // namespace hayward::core
