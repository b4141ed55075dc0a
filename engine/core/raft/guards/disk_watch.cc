// See disk_watch.h.
#include "engine/core/raft/guards/disk_watch.h"

#include <algorithm>
#include <string>
#include <utility>

#include "engine/core/raft/state/context.h"

namespace hayward::core::raft {
namespace {

constexpr std::int64_t slow_write_ns = ms_to_ns(50);  // faster writes change no timeout
constexpr std::int64_t between_disk_reports_ms = 30'000;
// After a pause of the process, a timer can be handled before the end of a write that has finished long ago. So the
// leader checks a second time before it resigns.
constexpr std::int64_t second_check_ms = 100;
// One split vote is normal. Each further epoch without a leader adds an election timeout, up to a limit.
constexpr std::int64_t normal_epochs_without_leader = 2;
constexpr std::int64_t max_added_election_timeouts = 3;

// Ends the write that began at `since`. Returns its duration if it was slow, otherwise 0.
std::int64_t end_write(MonoTime& since, MonoTime now) {
  const std::int64_t took_ns = now - std::exchange(since, mono_never);
  return took_ns < slow_write_ns ? 0 : took_ns;
}

// Moves a deadline by the time of a write, but not beyond `latest`, because it may have been set during the write.
void postpone(MonoTime& deadline, std::int64_t write_ns, MonoTime latest) {
  if (deadline < latest) deadline = std::min(deadline + write_ns, latest);
}

bool is_outrun(const Context& context, const Leader& leader) {
  return std::ranges::any_of(context.voters.last().all(), [&](const Voter& voter) {
    const VoterProgress* progress = leader.voter(voter.id);
    return progress != nullptr && progress->end > context.log.flushed();
  });
}

bool others_can_elect(const Context& context, const Leader& leader) {
  const auto fetching = std::ranges::count_if(context.voters.last().all(), [&](const Voter& voter) {
    const VoterProgress* progress = leader.voter(voter.id);
    return progress != nullptr &&
           context.now.mono - progress->last_contact < ms_to_ns(context.config.fetch_timeout_ms) / 2;
  });
  return static_cast<std::size_t>(fetching) >= context.voters.last().majority();
}

}  // namespace

void DiskWatch::observe(Context& context) {
  const MonoTime now = context.now.mono;
  const Quorum& quorum = context.quorum;
  const Leader* leader = quorum.leading();
  if (std::exchange(epoch_, quorum.epoch()) != quorum.epoch()) ++epochs_without_leader_;
  if (leader != nullptr ? leader->high_watermark() != no_offset : quorum.has_live_leader(now)) {
    epochs_without_leader_ = 0;
  }
  if (leader == nullptr) outrun_since_ = resign_at_ = mono_never;

  if (!quorum.durable()) state_since_ = std::min(state_since_, now);
  else if (state_since_ != mono_never) state_written(context);

  const bool writes = context.log.flushed() < context.log.end();
  if (log_since_ != mono_never && (!writes || context.log.flushed() > flushed_)) log_written(context);
  flushed_ = context.log.flushed();
  if (writes) log_since_ = std::min(log_since_, now);
}

void DiskWatch::state_written(Context& context) {
  last_state_ns_ = end_write(state_since_, context.now.mono);
  const MonoTime latest_election = context.after_ms(2 * std::int64_t{context.config.election_timeout_ms});
  if (auto* candidate = context.quorum.as<Candidate>()) {
    postpone(candidate->timeout_at, last_state_ns_, latest_election);
  } else if (auto* unattached = context.quorum.as<Unattached>()) {
    const std::int64_t patience_ns = unattached->keeps_timeout ? 0 : election_patience_ns(context);
    postpone(unattached->election_at, last_state_ns_ + patience_ns, latest_election + patience_ns);
  } else if (auto* follower = context.quorum.as<Follower>()) {
    postpone(follower->fetch_deadline, last_state_ns_, context.fetch_timeout());
  } else if (auto* leader = context.quorum.as<Leader>(); leader != nullptr && last_state_ns_ > 0) {
    // The voters can learn of this leader only now, so the time for their first fetch begins now (R16).
    for (const Voter* voter : other_voters(context)) {
      leader->note_contact({voter->id, voter->directory}, context.voters.last(), context.now.mono);
    }
  }
}

void DiskWatch::log_written(Context& context) {
  const std::int64_t took_ns = end_write(log_since_, context.now.mono);
  outrun_since_ = resign_at_ = mono_never;
  if (auto* follower = context.quorum.as<Follower>()) {
    postpone(follower->fetch_deadline, took_ns, context.fetch_timeout());
  }
}

std::int64_t DiskWatch::open_write_ms(MonoTime now) const {
  return (now - std::min({state_since_, log_since_, now})) / ms_to_ns(1);
}

std::int64_t DiskWatch::caught_up_wall_ms(const Time& now) const {
  const std::int64_t age_ms = open_write_ms(now.mono);
  return now.wall_ms - (age_ms < stalled_write_ms ? 0 : age_ms);
}

bool DiskWatch::holds_timeouts(MonoTime now) const {
  return state_since_ != mono_never && now - state_since_ >= slow_write_ns;
}

std::int64_t DiskWatch::election_patience_ns(const Context& context) const {
  const auto added =
      std::clamp<std::int64_t>(epochs_without_leader_ - normal_epochs_without_leader, 0, max_added_election_timeouts);
  // A voter may need one write for the new epoch and one for its vote. The winner needs one more.
  return 3 * std::min(last_state_ns_, ms_to_ns(context.config.fetch_timeout_ms)) +
         added * ms_to_ns(context.config.election_timeout_ms);
}

std::int64_t DiskWatch::draw_backoff_ns(Context& context) const {
  if (last_state_ns_ == 0) return 0;
  const std::int64_t write_ms = std::min<std::int64_t>(last_state_ns_ / ms_to_ns(1), context.config.fetch_timeout_ms);
  return context.after_ms(0, 3 * write_ms) - context.now.mono;
}

MonoTime DiskWatch::resign_if_hanging(Context& context) {
  const MonoTime now = context.now.mono;
  const Leader& leader = *context.quorum.leading();
  if (!is_outrun(context, leader)) return mono_never;
  outrun_since_ = std::min(outrun_since_, now);
  // The other voters commit without this disk, so there is no hurry. Java's leader also survives a shorter hiccup.
  const MonoTime suspect_at = outrun_since_ + ms_to_ns(context.config.fetch_timeout_ms);
  if (now < suspect_at) return suspect_at;
  resign_at_ = std::min(resign_at_, context.after_ms(second_check_ms));
  if (now < resign_at_) return resign_at_;
  if (!others_can_elect(context, leader)) return mono_never;  // only a fetch can change this
  resign(context, "a write to the metadata log has taken " + std::to_string(open_write_ms(now)) +
                      " ms so far, and other voters write faster; check the disk of this node");
  return now;
}

MonoTime DiskWatch::report_if_due(Context& context) {
  const MonoTime now = context.now.mono;
  const MonoTime since = std::min(state_since_, log_since_);
  if (reported_since_ < since) {
    const std::int64_t took_ms = (now - std::exchange(reported_since_, mono_never)) / ms_to_ns(1);
    context.log_line(LogLevel::info, "the slow write has ended after " + std::to_string(took_ms) + " ms");
  }
  if (since == mono_never) return mono_never;
  const MonoTime due = std::max(next_report_at_, since + ms_to_ns(context.config.fetch_timeout_ms));
  if (now < due) return due;
  context.log_line(LogLevel::warn, std::string("a write to ") +
                                       (since == log_since_ ? "the metadata log" : "quorum-state") + " has taken " +
                                       std::to_string(open_write_ms(now)) + " ms so far; check the disk of this node");
  reported_since_ = since;
  next_report_at_ = context.after_ms(between_disk_reports_ms);
  return next_report_at_;
}

}  // namespace hayward::core::raft
