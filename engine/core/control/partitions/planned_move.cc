// See planned_move.h.
#include "engine/core/control/partitions/planned_move.h"

#include <algorithm>
#include <utility>

#include "engine/core/control/partitions/leader_and_isr.h"
#include "engine/core/image/replay.h"
#include "engine/core/image/slot_union.h"
#include "schemas/records/partition_change_record.h"

namespace hayward::core {
namespace {

// Each step costs every broker a new image of the changed topics, so more frequent steps make the waits longer.
constexpr std::int64_t step_pause_ms = 300;
// A broker could not apply more within its head start.
constexpr std::size_t largest_step_with_head_start = 100;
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
    move.left_[record->leader].push_back({record->topic_id, record->partition_id});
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
    // A shutdown has no time for turns, so its successors work side by side. Steps then only help one that gets many.
    const bool takes_turns = kind_ != Kind::shutdown;
    left_[takes_turns ? after.leader : no_node].push_back({trial.topics().topic_of(before).id, before.index});
    if (!has_new_leader(before, after)) continue;
    leaderships_ = takes_turns ? leaderships_ + 1 : std::max(leaderships_, ++inherited_[after.leader]);
  }
}

bool PlannedMove::has_awaited_leader(const Eligibility& eligibility) const {
  return std::ranges::any_of(left_, [&](const auto& list) { return eligibility.is_awaited(list.first); });
}

void PlannedMove::postpone_awaited(MonoTime now, const Eligibility& eligibility) {
  left_.merge(postponed_);
  if (!has_later_step(now, deadline_)) return;
  for (auto next = left_.begin(); next != left_.end();) {
    const auto list = next++;
    if (eligibility.is_awaited(list->first) && !eligibility.is_overdue(list->first))
      postponed_.insert(left_.extract(list));
  }
}

// The broker with the longest list goes first, so they take turns. Each of the others needs a step for its remainder.
// If a turn would be too large for a head start, all brokers share the step.
PlannedMove::Step PlannedMove::next_step(MonoTime now, const NodeConfig& config) const {
  const std::int64_t later_steps = (deadline_ - now) / pause_between_steps_ns();
  if (later_steps <= 0 || !needs_steps(config, leaderships_)) return {.due = SIZE_MAX};
  const auto length = [](const auto& list) { return list.second.size(); };
  std::size_t partitions = 0;
  for (const auto& list : left_) partitions += length(list);
  const auto& [broker, longest] = *std::ranges::max_element(left_, {}, length);
  const bool is_first = partitions >= leaderships_;
  if (is_first && longest.size() <= config.leaderships_per_step) return {.due = SIZE_MAX};
  const auto share = [partitions](std::int64_t steps) {
    return (partitions - 1) / static_cast<std::size_t>(steps) + 1;
  };
  const std::size_t turn =
      std::min(longest.size(), share(std::max<std::int64_t>(1, later_steps + 2 - std::ssize(left_))));
  if (turn > largest_step_with_head_start) return {.due = share(later_steps + 1)};
  return {.broker = broker, .due = turn};
}

void PlannedMove::carry_out(Listed listed, PartitionChanges& changes) {
  const Partition* partition = changes.topics().partition(listed.topic, listed.index);
  if (partition == nullptr || !change(*partition, changes)) {
    has_missed_ = true;
  } else if (has_new_leader(*partition, changes.now(*partition))) {
    if (++step_->moved <= largest_step_with_head_start) last_moved_.push_back(listed);
    else last_moved_.clear();
  }
  if (step_->due > 0) --step_->due;
}

PlannedMove::Progress PlannedMove::advance(MonoTime now, WalkBudget& budget, PartitionChanges& changes) {
  const NodeConfig& config = changes.context().config;
  last_moved_.clear();
  if (!step_) postpone_awaited(now, Eligibility(changes.context()));
  while (!left_.empty()) {
    if (budget.spent()) return Progress::out_of_budget;
    budget.charge(1);
    if (!step_) step_ = next_step(now, config);
    const auto list = step_->broker
                          ? left_.find(*step_->broker)
                          : std::next(left_.begin(), static_cast<std::ptrdiff_t>(step_->moved % left_.size()));
    carry_out(list->second.front(), changes);
    list->second.pop_front();
    const bool is_full =
        (step_->broker && list->second.empty()) || (step_->due == 0 && step_->moved >= config.leaderships_per_step);
    if (list->second.empty()) left_.erase(list);
    if (!is_full || left_.empty()) continue;
    if (std::exchange(step_, std::nullopt)->moved > 0) return Progress::end_of_step;
  }
  step_.reset();
  return postponed_.empty() ? Progress::done : Progress::end_of_step;
}

NodeId PlannedMove::raise_epochs_again(PartitionChanges& changes) const {
  // A stopping broker would have to wait until the others have read the second batch.
  if (last_moved_.empty() || kind_ == Kind::shutdown || !needs_steps(changes.context().config, leaderships_))
    return no_node;
  const auto find = [&](Listed listed) { return changes.topics().partition(listed.topic, listed.index); };
  records::PartitionChangeRecord record;
  record.leader = find(last_moved_.front())->leader;
  if (!Eligibility(changes.context()).is_active(record.leader)) return no_node;
  if (std::ranges::any_of(last_moved_, [&](Listed listed) { return find(listed)->leader != record.leader; }))
    return no_node;
  for (const Listed listed : last_moved_) {
    record.topic_id = listed.topic;
    record.partition_id = listed.index;
    if (merge(*find(listed), record)) changes.records().add(record);  // an epoch may be at its maximum
  }
  return record.leader;
}

}  // namespace hayward::core
