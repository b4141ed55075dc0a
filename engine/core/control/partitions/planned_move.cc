// See planned_move.h.
#include "engine/core/control/partitions/planned_move.h"

#include <algorithm>

#include "engine/core/control/partitions/leader_and_isr.h"
#include "engine/core/image/slot_union.h"
#include "schemas/records/partition_change_record.h"

namespace hayward::core {
namespace {

// Each step costs every broker a new image of the changed topics, so more frequent steps make the waits longer.
constexpr std::int64_t step_pause_ms = 300;
// A stopping broker asks every 2 s whether it may go. The others must have reported the last step before that.
constexpr std::int64_t longest_shutdown_ms = 1850;
// An operator waits for a request or a demotion, and a broker forwards only one request at a time.
constexpr std::int64_t longest_awaited_move_ms = 10'000;
constexpr std::int64_t longest_automatic_move_ms = 60'000;

bool has_new_leader(const Partition& before, const Partition& after) {
  return after.has_leader() && after.leader != before.leader;
}

}  // namespace

bool needs_steps(const NodeConfig& config, std::size_t leaderships) {
  return config.leaderships_per_step > 0 && leaderships > config.leaderships_at_once;
}

std::int64_t pause_between_steps_ns() { return ms_to_ns(step_pause_ms); }

bool has_later_step(MonoTime now, MonoTime deadline) { return now + pause_between_steps_ns() <= deadline; }

PlannedMove PlannedMove::shutdown(BrokerIncarnation broker, MonoTime now) {
  PlannedMove move(Kind::shutdown, now + ms_to_ns(longest_shutdown_ms));
  move.broker_ = broker;
  return move;
}

PlannedMove PlannedMove::requested_election(const RecordList& decided, MonoTime deadline) {
  PlannedMove move(Kind::requested_election, deadline);
  move.next_slot_.reset();
  move.leaderships_ = decided.size();
  Arena arena;
  for (std::size_t i = 0; i < decided.size(); ++i) {
    const auto record = records::decode_body<records::PartitionChangeRecord>(*records::parse_frame(decided[i]), arena);
    HAYWARD_ASSERT(record.has_value(), "an election only changes partitions");
    move.later_[record->leader].push_back({record->topic_id, record->partition_id});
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

// Returns false if an election is impossible.
bool PlannedMove::change(const Partition& partition, PartitionChanges& changes) const {
  switch (kind_) {
    case Kind::shutdown: update_leader_and_isr(partition, {.to_remove = {&broker_.id, 1}}, changes); break;
    case Kind::demotion: replace_demoted_leader(partition, changes); break;
    case Kind::automatic_election:
    case Kind::requested_election: return elect_preferred_leader(partition, Election::preferred, changes);
  }
  return true;
}

void PlannedMove::plan(WalkBudget& budget, PartitionChanges& trial) {
  SlotUnion slots;
  for (const PartitionRange& range : ranges(trial)) slots.add(range.slots(), *next_slot_);
  for (next_slot_ = slots.next(); next_slot_ && !budget.spent(); next_slot_ = slots.next()) {
    budget.charge(1);
    const Partition& before = trial.topics().at_slot(*next_slot_);
    change(before, trial);
    const Partition& after = trial.now(before);
    if (after.partition_epoch == before.partition_epoch) continue;
    // A shutdown has one list, because it waits for no broker. It is short, so its steps only help a broker that
    // inherits many leaderships.
    const bool is_shutdown = kind_ == Kind::shutdown;
    later_[is_shutdown ? no_node : after.leader].push_back({trial.topics().topic_of(before).id, before.index});
    if (!has_new_leader(before, after)) continue;
    leaderships_ = is_shutdown ? std::max(leaderships_, ++inherited_[after.leader]) : leaderships_ + 1;
  }
}

bool PlannedMove::has_awaited_leader(const Eligibility& eligibility) const {
  return std::ranges::any_of(later_, [&](const auto& list) { return eligibility.is_awaited(list.first); });
}

void PlannedMove::begin_step(MonoTime now, const Eligibility& eligibility) {
  const bool can_wait = has_later_step(now, deadline_);
  for (auto next = later_.begin(); next != later_.end();) {
    const auto list = next++;
    const bool waits = can_wait && eligibility.is_awaited(list->first) && !eligibility.is_overdue(list->first);
    if (!waits) present_.insert(later_.extract(list));
  }
}

PlannedMove::Share PlannedMove::share_of(std::size_t partitions, MonoTime now, const NodeConfig& config) const {
  const std::int64_t later_steps = (deadline_ - now) / pause_between_steps_ns();
  if (later_steps <= 0 || !needs_steps(config, leaderships_)) return {.due = partitions};
  return {.due = (partitions - 1) / static_cast<std::size_t>(later_steps + 1) + 1};
}

void PlannedMove::carry_out(Listed listed, PartitionChanges& changes) {
  const Partition* partition = changes.topics().partition(listed.topic, listed.index);
  if (partition == nullptr || !change(*partition, changes)) has_missed_ = true;
  else if (has_new_leader(*partition, changes.now(*partition))) ++share_->moved;
  if (share_->due > 0) --share_->due;
}

PlannedMove::Progress PlannedMove::advance(MonoTime now, WalkBudget& budget, PartitionChanges& changes) {
  const NodeConfig& config = changes.context().config;
  if (present_.empty()) begin_step(now, Eligibility(changes.context()));
  while (!present_.empty()) {
    if (budget.spent()) return Progress::out_of_budget;
    budget.charge(1);
    std::deque<Listed>& list = present_.begin()->second;
    if (!share_) share_ = share_of(list.size(), now, config);
    carry_out(list.front(), changes);
    list.pop_front();
    if (!list.empty() && (share_->due > 0 || share_->moved < config.leaderships_per_step)) continue;
    share_.reset();
    if (list.empty()) present_.erase(present_.begin());
    else later_.insert(present_.extract(present_.begin()));
  }
  return later_.empty() ? Progress::done : Progress::end_of_step;
}

}  // namespace hayward::core
