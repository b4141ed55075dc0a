// See context.h.
#include "engine/core/raft/state/context.h"

#include <algorithm>
#include <limits>
#include <variant>

#include "engine/core/raft/state/control_records.h"
#include "schemas/runtime/assert.h"

namespace hayward::core::raft {

MonoTime Context::after_ms(std::int64_t low, std::int64_t high) {
  const std::int64_t span_ns = std::max<std::int64_t>(1, ms_to_ns(high - low));
  return now.mono + ms_to_ns(low) + static_cast<std::int64_t>(prng.below(static_cast<std::uint64_t>(span_ns)));
}

Voter self_voter(const NodeConfig& config) {
  return {config.node_id, config.directory_id, config.advertised, min_kraft_version, max_kraft_version};
}

const Endpoint* endpoint_to_use(const Context& context, std::span<const Endpoint> endpoints) {
  if (endpoints.empty()) return nullptr;
  const auto& own = context.config.advertised;
  const auto at = std::find_if(endpoints.begin(), endpoints.end(),
                               [&](const Endpoint& e) { return !own.empty() && e.listener == own.front().listener; });
  return at == endpoints.end() ? &endpoints.front() : &*at;
}

std::vector<const Voter*> other_voters(const Context& context) {
  std::vector<const Voter*> others;
  others.reserve(context.voters.last().size());
  for (const Voter& voter : context.voters.last().all()) {
    if (voter.id != context.quorum.self().id) others.push_back(&voter);
  }
  return others;
}

int rank_among_voters_except(const Context& context, NodeId leader) {
  const NodeId self = context.quorum.self().id;
  return static_cast<int>(std::ranges::count_if(
      context.voters.last().all(), [&](const Voter& voter) { return voter.id != leader && voter.id < self; }));
}

std::string name_of(NodeId node) { return "controller " + std::to_string(node.value); }

bool note_leader(Context& context, Epoch epoch, NodeId leader, std::span<const Endpoint> endpoints) {
  if (leader < NodeId{0}) leader = no_node;  // as in Kafka; in this node, such ids stand for bootstrap servers
  const Quorum& quorum = context.quorum;
  const bool is_news =
      epoch > quorum.epoch() || (epoch == quorum.epoch() && (quorum.leader() == no_node || quorum.leader() == leader));
  if (is_news && leader != quorum.self().id && context.history.doubts_outsider(context, epoch, leader, endpoints))
    return false;
  return accept_leader(context, epoch, leader, endpoints);
}

bool accept_leader(Context& context, Epoch epoch, NodeId leader, std::span<const Endpoint> endpoints) {
  Quorum& quorum = context.quorum;
  if (epoch < quorum.epoch()) return false;
  const bool higher = epoch > quorum.epoch();
  if (leader == quorum.self().id) leader = no_node;  // outdated: this node has resigned or was restarted
  if (const Voter* voter = context.voters.last().find(leader); endpoints.empty() && voter != nullptr)
    endpoints = voter->endpoints;

  if (!higher && leader != no_node && quorum.leader() != no_node && leader != quorum.leader()) return false;
  const bool may_follow = leader != no_node && !endpoints.empty() &&
                          (higher || (quorum.as<Leader>() == nullptr && quorum.as<Resigned>() == nullptr &&
                                      quorum.as<Follower>() == nullptr));
  if (may_follow && quorum.as<Prospective>() != nullptr && !higher && leader == quorum.leader()) return true;
  if (may_follow) {
    context.log_line(LogLevel::info, "following " + name_of(leader) + " in epoch " + std::to_string(epoch.value));
    quorum.follow(epoch, leader, {endpoints.begin(), endpoints.end()}, context.fetch_timeout(), context.out);
    context.peer_requests.end_pauses(leader, context.now.mono);
  } else if (higher) {
    MonoTime election_at = may_start_election(context) ? context.election_timeout() : mono_never;
    // Kafka 3.9 has no pre-vote, so a candidate that cannot win raises the epoch every second. If that restarted the
    // timeout, the voter with the better log would never stand for election.
    const auto* waiting = quorum.as<Unattached>();
    const bool keeps = election_at != mono_never && leader == no_node && waiting != nullptr && !waiting->voted;
    if (keeps) election_at = std::min(election_at, waiting->election_at);
    quorum.become_unattached(epoch, leader, election_at, context.out);
    quorum.as<Unattached>()->keeps_timeout = keeps;
  }
  return true;
}

bool in_last_epoch(const Context& context) {
  return context.quorum.epoch().value == std::numeric_limits<Epoch::value_type>::max();
}

bool vote_counts(const Context& context) { return context.quorum.is_only_voter() || !context.log.must_refetch(); }

bool may_start_election(const Context& context) {
  if (!context.history.conflict().empty()) return false;
  if (context.log.loading()) return false;  // a leader must append to its log, which a snapshot may be replacing
  return context.quorum.may_become_candidate() && vote_counts(context);
}

bool may_raise_epoch(const Context& context, const ReplicaKey& sender, Epoch epoch) {
  const bool is_voter = context.voters.last().matches_a_voter(sender);
  const bool is_near = std::int64_t{epoch.value} - context.quorum.epoch().value <= max_epoch_jump;
  return context.quorum.has_live_leader(context.now.mono) ? is_voter && is_near : is_voter || is_near;
}

void resign(Context& context, const std::string& why) {
  context.log_line(LogLevel::warn,
                   "no longer leader of epoch " + std::to_string(context.quorum.epoch().value) + ": " + why);
  context.quorum.resign(context.election_timeout());
}

void commit_up_to(Context& context, Offset end) {
  HAYWARD_ASSERT(end >= context.committed, "R7: the committed offset never decreases");
  HAYWARD_ASSERT(end <= context.log.end(), "R10: only records in the log are committed");
  context.committed = end;
}

void batch_appended(Context& context, BatchPtr batch) {
  HAYWARD_ASSERT(batch->epoch <= context.quorum.epoch(), "R13: no batch has a later epoch than this node");
  context.log.appended(batch->epoch, batch->base, Offset{batch->last.value + 1});
  Leader* leader = context.quorum.as<Leader>();
  if (leader != nullptr && batch->control) leader->voters_changed(context.voters.last(), context.now.mono);
  context.uncommitted.add(std::move(batch));
}

}  // namespace hayward::core::raft
