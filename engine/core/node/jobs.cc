// See jobs.h.
#include "engine/core/node/jobs.h"

#include "engine/core/node/append.h"
#include "engine/core/node/broker_slices.h"
#include "engine/core/node/download/snapshot_download.h"
#include "engine/core/node/fence_crashed.h"
#include "engine/core/node/periodic_work.h"
#include "engine/core/node/replay.h"
#include "engine/core/node/requests/long_requests.h"
#include "engine/core/node/requests/queued_requests.h"
#include "engine/core/node/snapshot_repair.h"

namespace hayward::core {
namespace {

struct JobRow {
  Job job;
  bool (*is_ready)(const NodeState& node, const Time& now);
  // The limit in whose units the job counts. Null: the job does one thing that cannot be divided.
  std::size_t WorkLimits::* per_step;
  void (*run)(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);
};

bool must_undo(const NodeState& node, const Time&) { return node.image_work.undoing; }
bool has_large_change(const NodeState& node, const Time&) { return node.image_work.change != nullptr; }
bool must_replay(const NodeState& node, const Time&) { return has_records_to_replay(node); }
bool has_part_to_load(const NodeState& node, const Time&) {
  return node.snapshots.download && node.snapshots.download->part;
}

template <WaitFor queue>
bool has_queued(const NodeState& node, const Time&) {
  return can_handle_queued_request(node, queue);
}
template <WaitFor queue>
void run_queued(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  budget.charge(1);
  handle_queued_request(node, queue, now, out);
}

template <Job job>
bool is_due(const NodeState& node, const Time&) {
  return node.jobs.due.has(job) && image_is_ready(node);
}
template <Job job>
bool may_scan(const NodeState& node, const Time& now) {
  return is_due<job>(node, now) && commits_keep_up(node);
}

bool has_broker_changes(const NodeState& node, const Time&) {
  return node.active && !node.brokers.work.idle() && image_is_ready(node) && commits_keep_up(node);
}
bool has_long_request(const NodeState& node, const Time&) {
  if (node.waiting.holds_image()) return true;
  return node.waiting.any(WaitFor::next_part) && image_is_ready(node) && (!node.active || commits_keep_up(node));
}

bool can_write_snapshot(const NodeState& node, const Time& now) {
  const bool follows = !node.raft.led_epoch && node.raft.knows_high_watermark;
  if (node.stopping || !(node.active || follows || repairs_from_committed_state(node))) return false;
  const Snapshotter& writer = node.snapshots.writer;
  if (writer.wants_slice()) return true;
  if (node.migration.is_unfinished()) return false;  // the snapshot would hide this from the next start
  // Clients wait for new leaders, and a snapshot would have to save each partition that changes before its turn.
  if (node.brokers.work.is_removing_brokers() && !writer.must_replace()) return false;
  // The active controller waits for its next record, because a second file with the same id would cost an election.
  const auto& known = node.raft.log.snapshots();
  if (node.active && !known.empty() && known.back().id.end == node.image_end) return false;
  const bool is_whole = repairs_from_committed_state(node) ? node.image_work.idle() : image_is_ready(node);
  return is_whole && writer.should_begin(now.mono, node.image, node.raft.log);
}
void write_snapshot_slice(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  node.snapshots.writer.encode(now, node.image, node.raft.log, node.raft.voters, node.last_append_wall_ms,
                               budget.take_all());
  node.snapshots.writer.release(node.raft.committed, out);
}

bool can_survey(const NodeState& node, const Time&) { return node.survey != nullptr && node.image_work.idle(); }
void continue_survey(NodeState& node, WalkBudget& budget, const Time&, Effects&) {
  if (node.survey->advance(node.image, budget)) node.survey.reset();
}

bool has_garbage(const NodeState& node, const Time&) { return node.image.has_garbage(); }
void free_garbage(NodeState& node, WalkBudget& budget, const Time&, Effects&) { node.image.free_garbage(budget); }

constexpr std::array<JobRow, job_count> job_rows = {{
    {Job::undo, must_undo, &WorkLimits::records_per_step, undo_records},
    {Job::large_change, has_large_change, &WorkLimits::records_per_step, continue_large_change},
    {Job::replay, must_replay, &WorkLimits::records_per_step, replay_records},
    {Job::download, has_part_to_load, &WorkLimits::records_per_step, load_downloaded_part},
    {Job::early_fences, can_fence_crashed, &WorkLimits::partitions_per_scan, fence_crashed},
    {Job::broker_requests, has_queued<WaitFor::broker_turn>, nullptr, run_queued<WaitFor::broker_turn>},
    {Job::no_op, is_due<Job::no_op>, &WorkLimits::records_per_step, write_no_op},
    {Job::broker_changes, has_broker_changes, &WorkLimits::partitions_per_slice, run_slice},
    {Job::long_requests, has_long_request, nullptr, run_long_request},
    {Job::requests, has_queued<WaitFor::turn>, nullptr, run_queued<WaitFor::turn>},
    {Job::snapshot, can_write_snapshot, &WorkLimits::snapshot_slice_entries, write_snapshot_slice},
    {Job::unclean_elections, may_scan<Job::unclean_elections>, &WorkLimits::partitions_per_scan,
     scan_for_unclean_elections},
    {Job::hand_over, may_scan<Job::hand_over>, &WorkLimits::partitions_per_scan, scan_for_demoted_leaders},
    {Job::preferred_elections, may_scan<Job::preferred_elections>, &WorkLimits::partitions_per_scan,
     scan_for_preferred_elections},
    {Job::expired_tokens, may_scan<Job::expired_tokens>, &WorkLimits::tokens_per_step, sweep_tokens},
    {Job::survey, can_survey, &WorkLimits::surveyed_per_step, continue_survey},
    {Job::free_memory, has_garbage, &WorkLimits::freed_per_step, free_garbage},
}};
static_assert(std::ranges::is_sorted(job_rows, {}, &JobRow::job));

JobSet ready_jobs(const NodeState& node, const Time& now) {
  JobSet ready;
  for (const JobRow& row : job_rows) ready.set(row.job, row.is_ready(node, now));
  return ready;
}

bool run_if_ready(Job job, NodeState& node, const Time& now, Effects& out) {
  const JobRow& row = job_rows[static_cast<std::size_t>(job)];
  if (node.failed || node.jobs.budget.spent() || !row.is_ready(node, now)) return false;
  const std::size_t per_step = row.per_step == nullptr ? 1 : node.config.*row.per_step;
  const std::size_t allowed = node.jobs.budget.units(per_step);
  WalkBudget budget(allowed);
  row.run(node, budget, now, out);
  node.jobs.budget.charge(allowed - budget.left(), per_step);
  node.jobs.ran(job);
  return true;
}

}  // namespace

void run_jobs(NodeState& node, const Time& now, Effects& out) {
  note_due_periodic_work(node, now);
  JobSet ready = ready_jobs(node, now);
  while (const auto job = node.jobs.take_next(ready, node.config.max_skipped_steps)) {
    if (!run_if_ready(*job, node, now, out)) node.jobs.skipped(*job);
  }
}

void start_job(Job job, NodeState& node, const Time& now, Effects& out) {
  if (!node.jobs.waiting.has(job)) run_if_ready(job, node, now, out);
}

void cancel_jobs_of_active_controller(NodeState& node) {
  stop_periodic_work(node.timers);
  node.jobs.due = {};
  node.brokers.work.clear();
}

void schedule_jobs(NodeState& node, const Time& now) {
  drop_outdated_broker_changes(node);
  plan_hand_over(node, now);
  node.jobs.waiting = ready_jobs(node, now);
  node.timers.set(Timer::jobs, node.jobs.waiting.empty() ? mono_never : now.mono);
}

}  // namespace hayward::core
