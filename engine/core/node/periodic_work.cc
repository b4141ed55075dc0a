// See periodic_work.h.
#include "engine/core/node/periodic_work.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "engine/core/control/partitions/leader_and_isr.h"
#include "engine/core/control/quorum/self_registration.h"
#include "engine/core/control/security/delegation_tokens.h"
#include "engine/core/node/append.h"
#include "engine/core/node/brokers/late_brokers.h"
#include "engine/core/node/replay.h"
#include "schemas/records/no_op_record.h"

namespace hayward::core {
namespace {

// A period of 0 or less, or of more than a century, means never.
void set_after(Timers& timers, Timer timer, const Time& now, std::int64_t period_ms) {
  constexpr std::int64_t longest_ms = std::int64_t{1000} * 60 * 60 * 24 * 365 * 100;
  if (period_ms > 0 && period_ms < longest_ms) timers.set(timer, now.mono + ms_to_ns(period_ms));
}

void finish_period(NodeState& node, Job job, Timer timer, const Time& now, std::int64_t period_ms) {
  node.jobs.due.set(job, false);
  set_after(node.timers, timer, now, period_ms);
}

std::int64_t imbalance_check_ms(const NodeConfig& config) {
  return config.auto_leader_rebalance_enable ? config.leader_imbalance_check_interval_s * 1000 : 0;
}

// Returns true at the end of the scan. Other jobs must not make its batches smaller, so it takes a whole step.
bool advance(LeaderScan& scan, NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  budget.take_all();
  bool is_done = false;
  append_records_without_request(node, now, out, [&](const HandlerContext& context, RecordList& records) {
    PartitionChanges changes(context, records);
    is_done = scan.advance(node.config.partitions_per_scan, changes);
  });
  return is_done;
}

}  // namespace

void start_periodic_work(NodeState& node, const Time& now) {
  node.unclean_election_slot = 0;
  node.preferred_leaders = LeaderScan(Election::preferred);
  node.hand_over = {};
  set_after(node.timers, Timer::no_op, now, node.config.max_idle_interval_ms);
  set_after(node.timers, Timer::unclean_election, now, node.config.unclean_election_interval_ms);
  set_after(node.timers, Timer::preferred_election, now, imbalance_check_ms(node.config));
  set_after(node.timers, Timer::token_sweep, now, node.config.delegation_token_expiry_check_interval_ms);
}

void note_due_periodic_work(NodeState& node, const Time& now) {
  if (!node.active) return;
  if (node.timers.take(Timer::no_op, now.mono)) node.jobs.due.set(Job::no_op);
  if (node.timers.take(Timer::unclean_election, now.mono)) node.jobs.due.set(Job::unclean_elections);
  if (node.timers.take(Timer::preferred_election, now.mono)) node.jobs.due.set(Job::preferred_elections);
  if (node.timers.take(Timer::hand_over, now.mono)) node.jobs.due.set(Job::hand_over);
  if (node.timers.take(Timer::token_sweep, now.mono)) node.jobs.due.set(Job::expired_tokens);
}

void plan_hand_over(NodeState& node, const Time& now) {
  if (!node.active || node.jobs.due.has(Job::hand_over) || !image_is_ready(node)) return;
  if (!node.hand_over.take_news(node.raft.log.end()) || node.timers.is_set(Timer::hand_over)) return;
  if (!MarkedBrokers(node.image.configs(), demote_mark).may_have_any()) return;
  node.timers.set(Timer::hand_over, std::max(now.mono, node.hand_over.pause_end));
}

// A no-op record shows that the controller can still commit. If a higher metadata.version has made the registration of
// controllers possible, this function also registers this controller.
void write_no_op(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  budget.charge(1);
  finish_period(node, Job::no_op, Timer::no_op, now, node.config.max_idle_interval_ms);
  if (node.brokers.ahead.wants_short_log(node, now.mono)) return;
  const Offset begin = node.raft.log.end();
  append_records_without_request(node, now, out, [](const HandlerContext& context, RecordList& records) {
    register_self(context, records);
    records.add(records::NoOpRecord{});
  });
  node.hand_over.ignore(begin, node.raft.log.end());
}

void scan_for_unclean_elections(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  std::optional<std::uint32_t> next;
  append_records_without_request(node, now, out, [&](const HandlerContext& context, RecordList& records) {
    PartitionChanges changes(context, records);
    next = elect_unclean_leaders(node.unclean_election_slot, budget.take_all(), changes);
  });
  node.unclean_election_slot = next.value_or(0);
  if (next) return;
  finish_period(node, Job::unclean_elections, Timer::unclean_election, now, node.config.unclean_election_interval_ms);
}

void scan_for_preferred_elections(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  if (!advance(node.preferred_leaders, node, budget, now, out)) return;
  finish_period(node, Job::preferred_elections, Timer::preferred_election, now, imbalance_check_ms(node.config));
}

void scan_for_demoted_leaders(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  // A successor that finds this controller writes no record, so only another scan can notice it.
  if (awaited_brokers_for_elections(node) != nullptr) node.hand_over.known_end = no_offset;
  if (!advance(node.hand_over.scan, node, budget, now, out)) return;
  node.jobs.due.set(Job::hand_over, false);
  node.hand_over.pause_end = now.mono + ms_to_ns(HandOver::pause_ms);
}

void sweep_tokens(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  bool more = false;
  append_records_without_request(node, now, out, [&](const HandlerContext& context, RecordList& records) {
    more = sweep_expired_tokens(context, budget.take_all(), records);
  });
  if (more) return;
  node.token_hmacs.erase_removed(node.image.delegation_tokens());
  finish_period(node, Job::expired_tokens, Timer::token_sweep, now,
                node.config.delegation_token_expiry_check_interval_ms);
}

void stop_periodic_work(Timers& timers) {
  timers.clear(Timer::no_op);
  timers.clear(Timer::unclean_election);
  timers.clear(Timer::preferred_election);
  timers.clear(Timer::hand_over);
  timers.clear(Timer::token_sweep);
}

}  // namespace hayward::core
