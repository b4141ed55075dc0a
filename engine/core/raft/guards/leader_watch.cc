// See leader_watch.h.
#include "engine/core/raft/guards/leader_watch.h"

#include <algorithm>
#include <string>
#include <utility>

#include "engine/core/raft/guards/leader_probe.h"
#include "engine/core/raft/requests/peer_answer.h"
#include "engine/core/raft/requests/vote.h"
#include "engine/core/raft/state/context.h"
#include "schemas/messages/fetch_request.h"

namespace hayward::core::raft {
namespace {

// Together, these two leave 150 ms of half a second for the election.
constexpr std::int64_t between_probes_ns = ms_to_ns(100);
constexpr std::int64_t least_silence_ns = ms_to_ns(250);
// The other voters need a moment to notice the end of the leader's process, too.
constexpr std::int64_t silence_after_end_ns = ms_to_ns(40);

constexpr std::int64_t delay_period_ns = ms_to_ns(30'000);
constexpr std::int64_t poll_interval_ns = ms_to_ns(25);  // while a probe is late
constexpr std::int64_t early_wait_per_rank_ms = 10;
constexpr std::int64_t give_way_ms = 60;
constexpr std::size_t fewest_voters_for_failover = 3;

}  // namespace

void RecentDelays::add(std::int64_t delay_ns, MonoTime now) {
  if (now >= period_end_) {
    longest_before_ns_ = now < period_end_ + delay_period_ns ? longest_ns_ : 0;
    longest_ns_ = 0;
    period_end_ = now + delay_period_ns;
  }
  longest_ns_ = std::max(longest_ns_, delay_ns);
}

std::int64_t RecentDelays::limit_ns() const {
  return std::max(least_silence_ns, 2 * std::max(longest_ns_, longest_before_ns_));
}

void LeaderWatch::turn(Context& context, bool fast_failover) {
  const bool on = fast_failover && context.config.fetch_timeout_ms <= default_fetch_timeout_ms;
  if (std::exchange(is_on_, on) == on) return;
  end_early_pre_vote(context);
  if (auto* follower = context.quorum.as<Follower>()) follower->leader_silent = false;
  wait_.reset();
  watched_ = {};
}

MonoTime LeaderWatch::poll(Context& context) {
  if (!is_on_) return mono_never;
  Quorum& quorum = context.quorum;
  if (quorum.epoch() != watched_.epoch) wait_.reset();
  if (quorum.epoch() != watched_.epoch || quorum.as<Prospective>() == nullptr) interrupted_.reset();
  auto* follower = quorum.as<Follower>();
  if (follower == nullptr || !follower->fetched || follower->leader_gone || context.stopping) return mono_never;
  if (!quorum.is_voter() || context.voters.last().size() < fewest_voters_for_failover) return mono_never;

  if (quorum.epoch() != watched_.epoch) {
    watched_ = {.epoch = quorum.epoch(), .leader = follower->leader, .since = context.now.mono};
  }
  if (watched_.consent == Consent::refused) return mono_never;
  const MonoTime probe_at = probe(context, *follower);
  return wait_ ? std::min(probe_at, judge(context, *follower)) : probe_at;
}

MonoTime LeaderWatch::probe(Context& context, const Follower& follower) {
  const MonoTime now = context.now.mono;
  if (now < watched_.probe_at) return watched_.probe_at;
  // If the last probe is still open, although other responses have come, a new wait begins without a new probe.
  if (!wait_ && watched_.consent == Consent::given) {
    wait_ = Wait{.counted_until = now, .poll_at = now + between_probes_ns};
  }
  const MonoTime free_at = context.peer_requests.next_request_time(follower.leader, Lane::probes);
  if (now < free_at) return free_at;
  send_as(leader_probe_version, context, follower.leader, follower.leader_endpoints, Lane::probes, probe_request());
  watched_.probe_at = now + between_probes_ns;
  return watched_.probe_at;
}

void LeaderWatch::count_wait(MonoTime now) {
  wait_->ns += std::min(now, wait_->poll_at) - wait_->counted_until;
  wait_->counted_until = now;
  if (now >= wait_->poll_at) wait_->poll_at = now + poll_interval_ns;
}

MonoTime LeaderWatch::judge(Context& context, Follower& follower) {
  const MonoTime now = context.now.mono;
  if (wait_->has_asked || now >= follower.fetch_deadline) return mono_never;
  count_wait(now);
  if (!wait_->silent) {
    if (wait_->ns < (wait_->has_ended ? silence_after_end_ns : delays_.limit_ns())) return wait_->poll_at;
    wait_->silent = follower.leader_silent = true;
    const MonoTime since = now + -wait_->ns;
    const std::int64_t timeout_ns = ms_to_ns(context.config.fetch_timeout_ms);
    timeout_at_ = since + timeout_ns;
    // Only the response to an open probe can show a delay. A killed leader has none, because its port refuses.
    const bool may_answer = context.peer_requests.in_flight(follower.leader, Lane::probes);
    if (may_answer && since < watched_.since + timeout_ns) short_lived_ = ShortLived{follower.leader, since};
    ask_from_ = context.after_ms(rank_among_voters_except(context, follower.leader) * early_wait_per_rank_ms);
    context.log_line(LogLevel::info, name_of(follower.leader) + " has been silent for " +
                                         std::to_string(wait_->ns / ms_to_ns(1)) +
                                         " ms; it is replaced if a majority of the voters misses it");
  }
  // A node that is getting a snapshot cannot win, and would lose its download.
  if (!may_start_election(context) || in_last_epoch(context) || follower.wanted_snapshot) return mono_never;
  if (now < ask_from_) return ask_from_;
  wait_->has_asked = true;
  ask_again_at_ = now;
  interrupted_ = follower;
  context.quorum.become_prospective(follower.fetch_deadline);
  return mono_never;
}

MonoTime LeaderWatch::poll_early_pre_vote(Context& context) {
  const MonoTime now = context.now.mono;
  Prospective& prospective = *context.quorum.as<Prospective>();
  count_wait(now);
  if (now >= prospective.timeout_at) {
    end_early_pre_vote(context);
    return now;
  }
  const bool asks_again = now >= ask_again_at_;
  // Java's voters refuse until their fetch timeout, so the questions become rarer.
  if (asks_again) ask_again_at_ = now + std::max(poll_interval_ns, (now - ask_from_) / 4);
  for (const Voter* voter : other_voters(context)) {
    // A voter that cannot be asked may still hear the leader.
    if (!knows_pre_vote(context, voter->id)) prospective.election.refused_by(voter->id);
    else if (asks_again) prospective.election.forget_refusal(voter->id);
  }
  return std::min({ask_for_votes(context, prospective.election, true), ask_again_at_, prospective.timeout_at});
}

void LeaderWatch::end_early_pre_vote(Context& context) {
  std::optional<Follower> before = std::exchange(interrupted_, std::nullopt);
  Quorum& quorum = context.quorum;
  if (!before || quorum.epoch() != watched_.epoch || quorum.as<Prospective>() == nullptr) return;
  quorum.follow(quorum.epoch(), before->leader, before->leader_endpoints, before->fetch_deadline, context.out);
  *quorum.as<Follower>() = std::move(*before);
}

void LeaderWatch::give_way_to(Context& context, NodeId rival, bool rival_has_longer_log) {
  if (!wait_ || !wait_->silent) return;
  // If two nodes ask each other at the same time, only one of them may give way.
  const bool requests_cross = in_early_pre_vote() && context.peer_requests.in_flight(rival, Lane::requests);
  if (requests_cross && !rival_has_longer_log && context.quorum.self().id < rival) return;
  if (in_early_pre_vote()) wait_->has_asked = false;
  end_early_pre_vote(context);
  ask_from_ = context.after_ms(give_way_ms) + context.quorum.disk().election_patience_ns(context);
}

void LeaderWatch::peer_replied(Context& context, const PeerReply& reply) {
  const bool is_probe = reply.api_key == messages::ApiVersionsRequest::api_key;
  // One freeze says nothing about the next leader. But if taking over makes a leader slow, the next one needs more
  // time, or the elections would never end.
  if (is_probe && short_lived_ && short_lived_->leader == reply.peer) {
    if (!reply.failed) delays_.add(context.now.mono - short_lived_->silent_since, context.now.mono);
    short_lived_.reset();
  }
  if (reply.peer != watched_.leader || context.quorum.epoch() != watched_.epoch) return;
  if (is_probe) watched_.probe_failed = reply.failed;
  if (reply.ended && reply.refused && (is_probe || reply.api_key == messages::FetchRequest::api_key))
    leader_has_ended(context.now.mono);
  if (reply.failed) return;
  if (is_probe) {
    const auto response = read_answer<messages::ApiVersionsResponse>(context, reply);
    watched_.consent = response && is_probe_response(*response) ? Consent::given : Consent::refused;
  } else if (watched_.probe_failed || (wait_ && wait_->silent)) {
    // Perhaps only the connection for probes does not work. They mean nothing until one is answered again.
    watched_.consent = Consent::unknown;
  }
  leader_answered(context);
}

void LeaderWatch::leader_has_ended(MonoTime now) {
  if (watched_.consent != Consent::given) return;
  if (!wait_) wait_ = Wait{.counted_until = now, .poll_at = mono_never};
  wait_->has_ended = true;
  wait_->poll_at = std::min(wait_->poll_at, now + silence_after_end_ns);
}

void LeaderWatch::leader_answered(Context& context) {
  if (!wait_) return;
  count_wait(context.now.mono);
  delays_.add(wait_->ns, context.now.mono);
  if (wait_->silent) {
    context.log_line(LogLevel::info, name_of(watched_.leader) + " answers again");
    timeout_at_ = MonoTime{INT64_MIN};
    end_early_pre_vote(context);
    if (auto* follower = context.quorum.as<Follower>()) follower->leader_silent = false;
  }
  wait_.reset();
}

}  // namespace hayward::core::raft
