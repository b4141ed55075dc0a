// See fetch_from_leader.h.
#include "engine/core/raft/requests/fetch_from_leader.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "engine/core/raft/requests/append_from_leader.h"
#include "engine/core/raft/requests/fetch.h"
#include "engine/core/raft/requests/peer_answer.h"
#include "engine/core/raft/state/context.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/runtime/assert.h"

namespace hayward::core::raft {
namespace {

using messages::FetchRequest;
using messages::FetchResponse;
using FetchedPartition = FetchResponse::PartitionData;

constexpr std::int32_t max_fetch_wait_ms = 500;
constexpr std::int32_t first_bootstrap_id = -2;  // the ids -2, -3, ... stand for the bootstrap servers

bool send_fetch(Context& context, NodeId peer, std::span<const Endpoint> endpoints, std::int32_t max_wait_ms) {
  HAYWARD_ASSERT(context.log.flushed() == context.log.end() && !context.log.loading(), "R11: the log is on disk");
  // R24: a leader of another history must not count this node toward its majority.
  const NodeId replica = context.history.conflict().empty() ? context.quorum.self().id : no_node;
  FetchRequest request = make_fetch(context, replica, context.quorum.epoch());
  const std::int16_t version = context.peer_requests.version(peer, FetchRequest::api_key, FetchRequest::max_version);
  if (version < first_fetch_with_replica_state) std::swap(request.replica_id, request.replica_state.replica_id);
  request.max_wait_ms = max_wait_ms;
  if (max_wait_ms > 0 && context.history.must_compare(context)) context.history.ask_for_sample(context, request);
  return send_as(version, context, peer, endpoints, Lane::fetches, request);
}

// The offset at which this log must be truncated so that it matches the leader's log again.
Offset truncation_offset(const Context& context, const FetchedPartition& p) {
  const auto own = context.log.epochs().end_of(p.diverging_epoch.epoch, context.log.end());
  if (!own) return std::min(context.log.end(), p.diverging_epoch.end_offset);
  return own->epoch == p.diverging_epoch.epoch ? std::min(own->end, p.diverging_epoch.end_offset) : own->end;
}

RequestResult truncate(Context& context, const FetchedPartition& p) {
  HAYWARD_ASSERT(context.quorum.as<Follower>() != nullptr, "R8: only a follower truncates its log");
  const NodeId leader = context.quorum.leader();
  const Offset end = truncation_offset(context, p);
  // R8: never truncate committed records, or a part of a batch.
  if (end < context.committed || (end < context.log.end() && !context.uncommitted.has_batch_at(end))) {
    context.warn_about(leader, FetchRequest::api_key,
                       "refused to truncate the log at offset " + std::to_string(end.value) + " for " +
                           name_of(leader) + ": expected the first offset of a batch, not below the committed offset " +
                           std::to_string(context.committed.value));
    return RequestResult::nothing;
  }
  if (end == context.log.end()) {
    context.warn_about(leader, FetchRequest::api_key,
                       name_of(leader) +
                           " reports a diverging log, but there is nothing to truncate below the end of this " +
                           "log, offset " + std::to_string(end.value));
    return RequestResult::nothing;
  }
  context.log_line(LogLevel::info, "truncated the log at offset " + std::to_string(end.value) +
                                       ", where it diverges from the log of " + name_of(leader));
  context.log.truncated(end);
  HAYWARD_ASSERT(context.committed <= context.log.end(), "R8: a truncation keeps the committed records");
  context.voters.truncated(end);
  context.uncommitted.truncated(end);
  context.out.push_back(Truncate{end});
  return RequestResult::no_new_data;
}

RequestResult want_snapshot(Context& context, const FetchedPartition& p) {
  const SnapshotId id{p.snapshot_id.end_offset, p.snapshot_id.epoch};
  const NodeId leader = context.quorum.leader();
  if (id.end <= context.committed) {  // R8: never replace committed records
    context.warn_about(leader, FetchRequest::api_key,
                       "cannot follow " + name_of(leader) +
                           ": it sends a snapshot instead of records, and this snapshot ends at offset " +
                           std::to_string(id.end.value) + ", not above the committed offset " +
                           std::to_string(context.committed.value));
    return RequestResult::nothing;
  }
  // R13: a leader has no record of a later epoch than its own.
  if (id.end.value > max_log_end || id.epoch > context.quorum.epoch()) {
    context.warn_about(leader, FetchRequest::api_key,
                       "cannot follow " + name_of(leader) + ": it offers an impossible snapshot, with end offset " +
                           std::to_string(id.end.value) + " and epoch " + std::to_string(id.epoch.value));
    return RequestResult::nothing;
  }
  context.quorum.as<Follower>()->wanted_snapshot = id;
  return RequestResult::progress;  // the download may begin without a pause
}

// Handles a successful response from the leader of this epoch.
RequestResult apply_fetched(Context& context, const FetchedPartition& p, const InFlightRequest& request) {
  if (context.history.must_compare(context)) {  // a request of ask_for_leader() has not asked for the sample
    return request.urgent ? context.history.compare(context, p) : RequestResult::progress;
  }
  if (p.diverging_epoch.epoch >= Epoch{0}) return truncate(context, p);
  if (p.snapshot_id.epoch >= Epoch{0}) return want_snapshot(context, p);
  const bool any = p.records && !p.records->empty();
  if (any && !append_from_leader(context, *p.records)) return RequestResult::nothing;
  const Offset committed = std::max(context.committed, std::min(p.high_watermark, context.log.end()));
  const bool has_news = any || committed > context.committed;
  commit_up_to(context, committed);
  if (p.high_watermark >= Offset{0} && p.high_watermark <= context.log.end()) {
    context.empty_start.end();
    context.quorum.as<Follower>()->has_caught_up = true;
  }
  // This node can be sure that it is a voter only when it has fetched the whole log and the newest voter set is
  // committed. Until then, a later record may remove it, or the voter set that contains it may be lost.
  const bool knows_voters = p.high_watermark > context.voters.last_offset() && p.high_watermark <= context.log.end();
  if (knows_voters && context.quorum.is_voter()) context.may_join = false;
  // A leader without news should answer only after the maximum wait time. If it answers sooner again and again, this
  // node must pause between its fetches, to avoid a busy loop.
  const bool waited = context.now.mono >= request.sent_at + ms_to_ns(max_fetch_wait_ms / 2);
  return has_news || waited ? RequestResult::progress : RequestResult::no_new_data;
}

}  // namespace

FetchRequest make_fetch(Context& context, NodeId replica, Epoch epoch) {
  FetchRequest request;
  request.cluster_id = context.config.cluster_id;
  request.replica_state.replica_id = replica;
  request.min_bytes = 0;
  request.max_bytes = context.config.fetch_max_bytes;
  request.session_epoch = -1;
  FetchRequest::FetchPartition partition;
  partition.partition = metadata_partition;
  partition.current_leader_epoch = epoch;
  partition.fetch_offset = context.log.end();
  partition.last_fetched_epoch = context.log.last_epoch();
  partition.log_start_offset = no_offset;
  partition.replica_directory_id = context.quorum.self().directory;
  partition.high_watermark = context.committed;
  FetchRequest::FetchTopic topic;
  topic.topic_id = metadata_topic_id;
  topic.partitions.push_back(context.arena, partition);
  request.topics.push_back(context.arena, topic);
  return request;
}

MonoTime fetch_from_leader(Context& context) {
  const auto* follower = context.quorum.as<Follower>();
  const bool flushed = context.log.flushed() >= context.log.end();
  if (!flushed || context.log.loading() || follower->wanted_snapshot) return mono_never;
  const MonoTime free_at = context.peer_requests.next_request_time(follower->leader, Lane::fetches);
  if (context.now.mono < free_at) return free_at;
  send_fetch(context, follower->leader, follower->leader_endpoints, max_fetch_wait_ms);
  return mono_never;
}

MonoTime ask_for_leader(Context& context) {
  // The node that we ask may be the leader. It would count all records below our fetch offset as stored, so these
  // records must be on stable storage first (invariant R11).
  if (context.log.flushed() < context.log.end() || context.log.loading()) return mono_never;
  std::vector<std::pair<NodeId, std::span<const Endpoint>>> peers;
  const auto& servers = context.config.bootstrap_servers;
  for (std::size_t i = 0; i < servers.size(); ++i) {
    const NodeId id{first_bootstrap_id - static_cast<std::int32_t>(i)};
    peers.push_back({id, std::span<const Endpoint>(&servers[i], 1)});
  }
  if (servers.empty()) {
    for (const Voter* voter : other_voters(context)) {
      if (voter->id != context.quorum.leader()) peers.push_back({voter->id, voter->endpoints});
    }
  }
  MonoTime next = mono_never;
  std::erase_if(peers, [&](const auto& peer) {
    const MonoTime free_at = context.peer_requests.next_request_time(peer.first, Lane::fetches);
    next = std::min(next, free_at);
    return context.now.mono < free_at;
  });
  if (peers.empty()) return next;
  const auto& [id, endpoints] = peers[context.prng.below(peers.size())];
  if (send_fetch(context, id, endpoints, 0)) context.peer_requests.mark_not_urgent(id, Lane::fetches);
  return peers.size() > 1 ? context.after_ms(PeerRequests::first_pause_ms) : mono_never;
}

const Endpoint* bootstrap_server(const Context& context, NodeId peer) {
  const auto& servers = context.config.bootstrap_servers;
  if (peer.value > first_bootstrap_id) return nullptr;
  const auto i = static_cast<std::size_t>(std::int64_t{first_bootstrap_id} - peer.value);
  return i < servers.size() ? &servers[i] : nullptr;
}

RequestResult fetch_answered(Context& context, const PeerReply& reply, const InFlightRequest& request) {
  const auto response = read_answer<FetchResponse>(context, reply);
  const auto* p = response ? only_partition(response->responses) : nullptr;
  if (p == nullptr || p->error_code != ErrorCode::none)
    context.leader_search.note_answer(reply.peer, describe_response(response, p));
  if (p == nullptr) return RequestResult::nothing;
  if (context.history.has_asked_outsider(request)) return context.history.outsider_answered(context, *p);
  // R28: a bootstrap server need not be a voter, so its epoch counts only together with a leader.
  if (bootstrap_server(context, reply.peer) != nullptr && p->current_leader.leader_id < NodeId{0})
    return RequestResult::nothing;
  const Epoch epoch = context.quorum.epoch();
  const bool fits = note_leader(context, p->current_leader.leader_epoch, p->current_leader.leader_id,
                                endpoints_of(context, *response, p->current_leader.leader_id));
  if (!fits && p->current_leader.leader_epoch == epoch)
    context.history.note_second_leader(context, p->current_leader.leader_id);

  auto* follower = context.quorum.as<Follower>();
  const bool from_leader = follower != nullptr && follower->leader == reply.peer && request.epoch == epoch &&
                           context.quorum.epoch() == epoch;
  if (!from_leader || p->error_code != ErrorCode::none) {
    // The leader has resigned or was restarted, and never leads this epoch again (invariant R12). But a request of
    // ask_for_leader(), which is not urgent, may have reached it before it began to lead.
    if (from_leader && request.urgent && p->error_code == ErrorCode::not_leader_or_follower) {
      leader_has_stopped_leading(context);
    }
    return request.epoch == context.quorum.epoch() ? RequestResult::nothing : RequestResult::no_new_data;
  }
  // A follower whose real fetches all fail must go on missing its leader, although the small comparison succeeds.
  const bool only_compares = context.history.compares_again(context);
  const RequestResult result = apply_fetched(context, *p, request);
  if (result == RequestResult::nothing || only_compares) return result;
  follower->fetch_deadline = context.fetch_timeout();
  follower->early_election_at = mono_never;
  follower->leader_gone = false;
  follower->fetched = true;
  return result;
}

}  // namespace hayward::core::raft
