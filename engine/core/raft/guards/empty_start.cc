// See empty_start.h.
#include "engine/core/raft/guards/empty_start.h"

#include <algorithm>
#include <utility>

#include "engine/core/broker_alias.h"
#include "engine/core/limits.h"
#include "engine/core/raft/requests/vote.h"
#include "engine/core/raft/state/context.h"

namespace hayward::core::raft {
namespace {

// A broker without a leader asks the controllers several times a second.
constexpr std::int64_t copy_lifetime_ns = ms_to_ns(10'000);
// Time for another voter, which has the records, to win the election.
constexpr std::int64_t refusals_before_alarm_ns = ms_to_ns(1'000);
constexpr std::int64_t between_refusal_logs_ns = ms_to_ns(60'000);
// A broker that starts at the same time exits unless it can register within a minute.
constexpr std::int64_t wait_for_voters_ns = ms_to_ns(30'000);

bool is_behind(EpochEnd one, EpochEnd other) {
  return std::pair(one.epoch, one.end) < std::pair(other.epoch, other.end);
}

constexpr Epoch unknown_epoch{-1};

bool lacks_records_of(EpochEnd log, EpochEnd copy) {
  return copy.epoch == unknown_epoch ? log.end < copy.end : is_behind(log, copy);
}

// Until its first commit, each leader writes one record, and the very first leader three.
bool proves_a_commit(EpochEnd log) { return log.end.value - 2 > log.epoch.value; }

// Java's leaders also send uncommitted records. Then the epoch of the last committed record is unknown. Without a high
// watermark, only a long log proves a commit.
EpochEnd committed_end(const FetchParameters& call) {
  if (call.committed() >= call.fetch_offset) return {call.last_fetched_epoch, call.fetch_offset};
  const bool is_long = proves_a_commit({call.last_fetched_epoch, call.fetch_offset});
  return {unknown_epoch, std::max(call.committed(), Offset{is_long ? 1 : 0})};
}

}  // namespace

void EmptyStart::note_fetch(const FetchParameters& call, MonoTime now) {
  if (!applies_) return;
  if (call.fetch_offset == Offset{0}) copies_.erase(call.replica.id);
  else if (copies_.size() < max_observers || copies_.contains(call.replica.id))
    copies_.insert_or_assign(call.replica.id, Copy{committed_end(call), call.fetch_offset, now});
}

void EmptyStart::end() {
  applies_ = false;
  copies_.clear();
}

std::vector<NodeId> EmptyStart::brokers_beyond(EpochEnd end, MonoTime now) const {
  std::vector<NodeId> ids;
  for (const auto& [id, copy] : copies_) {
    if (now - copy.last_fetch <= copy_lifetime_ns && lacks_records_of(end, copy.committed)) ids.push_back(id);
  }
  return ids;
}

bool EmptyStart::refuses(Context& context, NodeId candidate, EpochEnd end) {
  const MonoTime now = context.now.mono;
  if (brokers_beyond(end, now).empty()) return false;
  const std::int64_t series_gap_ns = copy_lifetime_ns + 4 * ms_to_ns(context.config.election_timeout_ms);
  if (now - last_refusal_ > series_gap_ns) {
    first_refusal_ = now;
    longest_ = end;
  }
  // This node asks for itself only after a majority has said that it has no more records, which leaves no doubt.
  if (candidate == context.config.node_id) first_refusal_ = std::min(first_refusal_, now + -refusals_before_alarm_ns);
  last_refusal_ = now;
  longest_ = std::max(longest_, end, is_behind);
  if (now < next_log_) return true;
  if (std::string text = problem(context.quorum, now); !text.empty()) {
    next_log_ = now + between_refusal_logs_ns;
    context.log_line(LogLevel::error, std::move(text));
  }
  return true;
}

void EmptyStart::note_candidate(const Context& context, NodeId candidate, EpochEnd end) {
  if (applies_ && context.quorum.has_voter(candidate)) logs_of_voters_.insert_or_assign(candidate, end);
}

bool EmptyStart::waits_for_voters(Context& context, NodeId candidate, EpochEnd end) {
  if (!applies_ || context.log.end() > Offset{0} || !proves_a_commit(end)) return false;
  if (!context.quorum.has_voter(candidate)) return false;  // the voters have changed, so this node does not know them
  for (const Voter* voter : other_voters(context)) {
    const auto shown = logs_of_voters_.find(voter->id);
    if (shown != logs_of_voters_.end() && !is_behind(end, shown->second)) continue;
    if (waits_until_ == mono_never) {
      waits_until_ = context.now.mono + wait_for_voters_ns;
      context.log_line(LogLevel::warn, "the log of this node is empty, and " + name_of(voter->id) +
                                           " may have more records than " + name_of(candidate) +
                                           ". So this node does not vote for up to 30 s. Start all controllers");
    }
    return context.now.mono < waits_until_;
  }
  return false;
}

std::vector<NodeId> EmptyStart::brokers(const Quorum& quorum, MonoTime now) const {
  if (last_refusal_ - first_refusal_ < refusals_before_alarm_ns || quorum.has_recent_leader(now)) return {};
  return brokers_beyond(longest_, now);
}

std::string EmptyStart::problem(const Quorum& quorum, MonoTime now) const {
  const std::vector<NodeId> ids = brokers(quorum, now);
  if (ids.empty()) return {};
  const Offset end = copies_.at(ids.front()).log_end;
  const NodeId broker = quorum.has_voter(node_with_alias(ids.front())) ? node_with_alias(ids.front()) : ids.front();
  // `hayward quorum` reads the first two words.
  return "lost metadata: broker " + std::to_string(broker.value) + " has records up to offset " +
         std::to_string(end.value) + ", but " + name_of(quorum.self().id) +
         " has started with an empty log, and no candidate has them (brokers ahead: " + std::to_string(ids.size()) +
         "). So it elects no leader. Leave the brokers running, and start a controller that has the metadata. If none "
         "has it, stop all controllers, and use `hayward recover`. For a new cluster, stop these brokers and empty "
         "their disks; see docs/operating/recovery.md";
}

MonoTime poll_guarded_prospective(Context& context) {
  Prospective& prospective = *context.quorum.as<Prospective>();
  if (!prospective.election.won(context.voters.last()) || context.quorum.is_only_voter())
    return poll_prospective(context);
  const auto is_silent = [&](const Voter* voter) { return !prospective.election.answered(voter->id); };
  if (context.log.end() == Offset{0} && context.now.mono < prospective.timeout_at &&
      std::ranges::any_of(other_voters(context), is_silent))
    return std::min(ask_for_votes(context, prospective.election, true), prospective.timeout_at);
  if (!context.empty_start.refuses(context, context.config.node_id, {context.log.last_epoch(), context.log.end()}))
    return poll_prospective(context);
  give_up_pre_vote(context);
  return context.now.mono;
}

}  // namespace hayward::core::raft
