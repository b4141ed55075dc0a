// See planned_move.h.
#include "engine/core/control/partitions/planned_move.h"

#include <algorithm>

#include "engine/core/control/partitions/leader_and_isr.h"
#include "engine/core/image/slot_union.h"
#include "schemas/records/partition_change_record.h"

namespace hayward::core {
namespace {

// Each step costs every broker a new image of the changed topics, so more frequent steps make the waits longer.
constexpr std::int64_t step_pause_ms = 150;
// A stopping broker asks every 2 s whether it may go. The others must have reported the last step before that.
constexpr std::int64_t longest_shutdown_ms = 3750;
// An operator waits for a request or a demotion, and a broker forwards only one request at a time.
constexpr std::int64_t longest_awaited_move_ms = 10'000;
constexpr std::int64_t longest_automatic_move_ms = 60'000;

}  // namespace

bool needs_steps(const NodeConfig& config, std::size_t leaderships) {
  return config.leaderships_per_step > 0 && leaderships > config.leaderships_at_once;
}

std::int64_t pause_between_steps_ns() { return ms_to_ns(step_pause_ms); }

PlannedMove PlannedMove::shutdown(BrokerIncarnation broker, MonoTime now) {
  PlannedMove move(Kind::shutdown, now + ms_to_ns(longest_shutdown_ms));
  move.broker_ = broker;
  return move;
}

PlannedMove PlannedMove::requested_election(const RecordList& decided, MonoTime deadline) {
  PlannedMove move(Kind::requested_election, deadline);
  Arena arena;
  for (std::size_t i = 0; i < decided.size(); ++i) {
    const auto record = records::decode_body<records::PartitionChangeRecord>(*records::parse_frame(decided[i]), arena);
    HAYWARD_ASSERT(record.has_value(), "an election only changes partitions");
    move.listed_.push_back({record->topic_id, record->partition_id});
  }
  return move;
}

// The rest of the timeout is for the ways through a broker and for the last commit.
MonoTime PlannedMove::deadline_of_request(MonoTime arrival, std::int32_t timeout_ms) {
  return arrival + ms_to_ns(std::min(std::int64_t{timeout_ms} * 2 / 3, longest_awaited_move_ms));
}

PlannedMove PlannedMove::automatic_election(MonoTime now) {
  return {Kind::automatic_election, now + ms_to_ns(longest_automatic_move_ms)};
}

PlannedMove PlannedMove::demotion(MonoTime now) { return {Kind::demotion, now + ms_to_ns(longest_awaited_move_ms)}; }

std::vector<PartitionRange> PlannedMove::ranges(const PartitionChanges& changes) const {
  const Topics& topics = changes.topics();
  std::vector<PartitionRange> found;
  switch (kind_) {
    case Kind::shutdown: found.push_back(topics.in_isr_of(broker_.id)); break;
    case Kind::automatic_election: found.push_back(topics.imbalanced()); break;
    case Kind::demotion:
      for (const NodeId broker : changes.demoted().all()) found.push_back(topics.led_by(broker));
      break;
    case Kind::requested_election: break;
  }
  return found;
}

void PlannedMove::count_partitions(const PartitionChanges& changes) {
  total_ = listed_.size();
  for (const PartitionRange& range : ranges(changes)) *total_ += range.size();
}

// Returns null after the last one.
const Partition* PlannedMove::next_partition(SlotUnion& slots, const PartitionChanges& changes) {
  while (next_ < listed_.size()) {
    const Listed& listed = listed_[next_++];
    if (const Partition* partition = changes.topics().partition(listed.topic, listed.index)) return partition;
    has_missed_ = true;
  }
  const std::optional<std::uint32_t> slot = slots.next();
  if (!slot) return nullptr;
  next_ = *slot + 1;
  return &changes.topics().at_slot(*slot);
}

void PlannedMove::change(const Partition& partition, PartitionChanges& changes) {
  switch (kind_) {
    case Kind::shutdown: return update_leader_and_isr(partition, {.to_remove = {&broker_.id, 1}}, changes);
    case Kind::demotion: return replace_demoted_leader(partition, changes);
    case Kind::automatic_election:
    case Kind::requested_election:
      if (!elect_preferred_leader(partition, changes)) has_missed_ = true;
  }
}

PlannedMove::Progress PlannedMove::advance(MonoTime now, Gains& gains, WalkBudget& budget, PartitionChanges& changes) {
  const NodeConfig& config = changes.context().config;
  if (!total_) count_partitions(changes);
  if (!due_) {
    const std::int64_t later_steps = needs_steps(config, *total_) ? (deadline_ - now) / pause_between_steps_ns() : 0;
    const std::size_t left = *total_ - std::min(*total_, visited_);
    due_ = later_steps <= 0 ? SIZE_MAX : visited_ + left / static_cast<std::size_t>(later_steps + 1);
  }
  SlotUnion slots;
  for (const PartitionRange& range : ranges(changes)) slots.add(range.slots(), next_);
  while (!budget.spent()) {
    budget.charge(1);
    const Partition* partition = next_partition(slots, changes);
    if (partition == nullptr) return Progress::done;
    change(*partition, changes);
    ++visited_;
    const NodeId leader = changes.now(*partition).leader;
    if (leader == partition->leader || leader == no_node) continue;
    if (++gains[leader] >= config.leaderships_per_step && visited_ >= *due_) {
      due_.reset();
      return Progress::end_of_step;
    }
  }
  return Progress::out_of_budget;
}

}  // namespace hayward::core
