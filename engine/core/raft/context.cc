// See context.h.
#include "engine/core/raft/context.h"

#include <algorithm>
#include <limits>
#include <variant>

#include "engine/core/raft/begin_quorum_epoch.h"
#include "engine/core/raft/control_records.h"
#include "engine/core/raft/end_quorum_epoch.h"
#include "engine/core/raft/fetch_from_leader.h"
#include "engine/core/raft/vote.h"
#include "engine/core/raft/voter_requests.h"
#include "schemas/batch/control.h"
#include "schemas/messages/add_raft_voter_request.h"
#include "schemas/messages/begin_quorum_epoch_request.h"
#include "schemas/messages/controller_registration_request.h"
#include "schemas/messages/end_quorum_epoch_request.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/remove_raft_voter_request.h"
#include "schemas/messages/update_raft_voter_request.h"
#include "schemas/messages/vote_request.h"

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
    quorum.become_unattached(epoch, leader, may_start_election(context) ? context.election_timeout() : mono_never,
                             context.out);
  }
  return true;
}

bool in_last_epoch(const Context& context) {
  return context.quorum.epoch().value == std::numeric_limits<Epoch::value_type>::max();
}

bool vote_counts(const Context& context) { return context.quorum.is_only_voter() || !context.log.must_refetch(); }

bool may_start_election(const Context& context) {
  if (context.history.yields(context) || !context.history.conflict().empty()) return false;
  return context.quorum.may_become_candidate() && vote_counts(context);
}

bool may_raise_epoch(const Context& context, const ReplicaKey& sender, Epoch epoch) {
  if (std::int64_t{epoch.value} - context.quorum.epoch().value > max_epoch_jump) return false;
  return context.voters.last().matches_a_voter(sender) || !context.quorum.has_live_leader(context.now.mono);
}

void resign(Context& context, const std::string& why) {
  context.log_line(LogLevel::warn,
                   "no longer leader of epoch " + std::to_string(context.quorum.epoch().value) + ": " + why);
  context.quorum.resign(context.election_timeout());
}

bool begin(Context& context) {
  Quorum& quorum = context.quorum;
  if (quorum.is_only_voter()) {
    quorum.become_prospective(context.election_timeout());
    return quorum.become_candidate(context.election_timeout(), context.out);
  }
  quorum.persist(context.out);
  if (const auto* unattached = quorum.as<Unattached>(); unattached != nullptr && unattached->leader != no_node) {
    note_leader(context, quorum.epoch(), unattached->leader, {});
  }
  return true;
}

MonoTime poll(Context& context) {
  DiskWatch& disk = context.quorum.disk();
  disk.observe(context);
  const MonoTime watch_at = context.quorum.watch().poll(context);
  // If the work of a role changes the role or the epoch, continue with the work of the new role. The limit of 4 rounds
  // only prevents an endless loop.
  MonoTime next = mono_never;
  for (int i = 0; i < 4 && !disk.holds_timeouts(context.now.mono); ++i) {
    const std::size_t role = context.quorum.role().index();
    const Epoch epoch = context.quorum.epoch();
    if (context.quorum.as<Unattached>() != nullptr) next = poll_unattached(context);
    else if (context.quorum.as<Prospective>() != nullptr) next = poll_guarded_prospective(context);
    else if (context.quorum.as<Candidate>() != nullptr) next = poll_candidate(context);
    else if (context.quorum.as<Follower>() != nullptr) next = poll_follower(context);
    else if (context.quorum.as<Leader>() != nullptr) next = poll_leader(context);
    else next = poll_resigned(context);
    if (context.quorum.role().index() == role && context.quorum.epoch() == epoch) break;
  }
  context.leader_search.report_if_due(context);
  disk.observe(context);
  return std::min({next, watch_at, disk.report_if_due(context)});
}

namespace {

RequestResult read_response(Context& context, const PeerReply& reply, const InFlightRequest& request) {
  if (request.lane == Lane::probes) return RequestResult::progress;  // LeaderWatch has read it
  switch (request.api_key) {
    case messages::VoteRequest::api_key: return vote_answered(context, reply, request);
    case messages::BeginQuorumEpochRequest::api_key: return begin_quorum_epoch_answered(context, reply);
    case messages::EndQuorumEpochRequest::api_key: return end_quorum_epoch_answered(context, reply);
    case messages::FetchRequest::api_key: return fetch_answered(context, reply, request);
    case messages::UpdateRaftVoterRequest::api_key:
    case messages::AddRaftVoterRequest::api_key:
    case messages::RemoveRaftVoterRequest::api_key:
    case messages::ControllerRegistrationRequest::api_key:
      voter_request_answered(context, reply);
      return RequestResult::progress;
    default: return RequestResult::nothing;
  }
}

}  // namespace

void peer_replied(Context& context, const PeerReply& reply) {
  const std::optional<InFlightRequest> request = context.peer_requests.answered(reply, context.now.mono, context.prng);
  if (!request) return;
  context.quorum.watch().peer_replied(context, reply);
  if (reply.failed) {
    if (reply.highest_version < 0) {
      const char* answer = reply.refused ? "refuses the connection" : "does not answer";
      context.leader_search.note_answer(reply.peer, reply.unresolved ? "has a name that cannot be looked up" : answer);
    }
    const auto* follower = context.quorum.as<Follower>();
    if (reply.refused && follower != nullptr && follower->leader == reply.peer) leader_refused_connection(context);
    return;
  }
  const RequestResult result = read_response(context, reply, *request);
  context.peer_requests.note_result(reply.peer, request->lane, result, context.committed, context.now.mono,
                                    context.prng);
}

void flushed(Context& context, Offset end) {
  context.log.flushed_to(end);
  Leader* leader = context.quorum.as<Leader>();
  if (leader == nullptr) return;
  leader->flushed(context.log.flushed(), context.voters.last());
  if (context.quorum.leading() != nullptr) context.committed = std::max(context.committed, leader->high_watermark());
}

void batch_appended(Context& context, BatchPtr batch) {
  context.log.appended(batch->epoch, batch->base, Offset{batch->last.value + 1});
  if (Leader* leader = context.quorum.as<Leader>()) leader->voters_changed(context.voters.last(), context.now.mono);
  context.uncommitted.add(std::move(batch));
}

}  // namespace hayward::core::raft
