// The context in which raft handles one event: the state of raft, the log, the clock, randomness and the list of
// effects. This file also declares the functions that all roles and RPCs share.
// Owner: the node makes one context for each event. Runs on shard 0.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/prng.h"
#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/limits.h"
#include "engine/core/raft/guards/empty_start.h"
#include "engine/core/raft/guards/history_guard.h"
#include "engine/core/raft/state/leader_search.h"
#include "engine/core/raft/state/log_view.h"
#include "engine/core/raft/state/peer_requests.h"
#include "engine/core/raft/state/quorum.h"
#include "engine/core/raft/state/rpc_context.h"
#include "engine/core/raft/state/uncommitted_batches.h"
#include "engine/core/raft/voters/voters.h"
#include "engine/core/start.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/writer.h"

namespace hayward::core::raft {

struct Context {
  const NodeConfig& config;
  Quorum& quorum;
  LogView& log;
  VoterHistory& voters;
  PeerRequests& peer_requests;
  LeaderSearch& leader_search;
  HistoryGuard& history;
  EmptyStart& empty_start;
  UncommittedBatches& uncommitted;
  Offset& committed;  // all records below this offset are committed; it never falls
  Prng& prng;
  Arena& arena;
  const Time& now;
  Effects& out;
  // This process has not been a voter yet, so it may add itself to the voters (controller.quorum.auto.join.enable).
  bool& may_join;
  bool stopping = false;

  StateView view() const { return {config, quorum, log, voters, stopping}; }
  MonoTime after_ms(std::int64_t ms) const { return now.mono + ms_to_ns(ms); }
  // A random time between `low` and `high` ms from now.
  MonoTime after_ms(std::int64_t low, std::int64_t high);
  MonoTime election_timeout() {
    return after_ms(config.election_timeout_ms, 2 * std::int64_t{config.election_timeout_ms});
  }
  MonoTime fetch_timeout() const { return after_ms(config.fetch_timeout_ms); }
  void log_line(LogLevel level, std::string text) { out.push_back(LogLine{level, std::move(text)}); }
  // Logs a problem with the responses of `peer` to `api_key`, but at most once a minute, because each response may have
  // the same problem.
  void warn_about(NodeId peer, std::int16_t api_key, std::string text) {
    if (peer_requests.may_warn(peer, api_key, now.mono)) log_line(LogLevel::warn, std::move(text));
  }
};

// The entry of this node in a voters record.
Voter self_voter(const NodeConfig& config);
// Chooses the endpoint of a replica to which this node connects: the one whose listener has the same name as this
// node's first listener, or else the first endpoint. Returns nullptr if `endpoints` is empty.
const Endpoint* endpoint_to_use(const Context& context, std::span<const Endpoint> endpoints);
// All voters except this node.
std::vector<const Voter*> other_voters(const Context& context);
// The position of this node in the list of all voters except `leader`, in the order of their ids. The first is 0.
int rank_among_voters_except(const Context& context, NodeId leader);
// The time between the elections that two voters of neighboring ranks start.
constexpr std::int64_t wait_per_rank_ms = 40;
// Returns the name of a node for log lines, for example "controller 3".
std::string name_of(NodeId node);

// Adds this node's endpoints to a request.
template <class Addresses>
void add_own_addresses(const Context& context, Addresses& addresses) {
  for (const Endpoint& e : context.config.advertised) addresses.push_back(context.arena, {e.listener, e.host, e.port});
}

// Sends `message` to `peer` in the given API version. The `lane` of this peer (peer_requests.h) must have no request in
// flight. Returns false if the peer has no endpoint.
template <class Message>
bool send_as(std::int16_t version, Context& context, NodeId peer, std::span<const Endpoint> endpoints, Lane lane,
             const Message& message, bool pre_vote = false) {
  const Endpoint* endpoint = endpoint_to_use(context, endpoints);
  if (endpoint == nullptr) return false;
  SendToPeer send;
  send.peer = peer;
  send.endpoint = *endpoint;
  send.api_key = Message::api_key;
  send.api_version = version;
  send.body.resize(encoded_size(message, version));
  Writer writer(send.body);
  encode(writer, message, version);
  send.token = context.peer_requests.sent(peer, lane,
                                          InFlightRequest{.token = 0,
                                                          .epoch = context.quorum.epoch(),
                                                          .api_key = Message::api_key,
                                                          .api_version = version,
                                                          .pre_vote = pre_vote,
                                                          .sent_at = context.now.mono});
  context.out.push_back(std::move(send));
  return true;
}

// Like send_as(), but chooses the highest API version that both nodes support, as far as this node knows.
template <class Message>
bool send(Context& context, NodeId peer, std::span<const Endpoint> endpoints, Lane lane, const Message& message,
          bool pre_vote = false) {
  const std::int16_t version = context.peer_requests.version(peer, Message::api_key, Message::max_version);
  return send_as(version, context, peer, endpoints, lane, message, pre_vote);
}

// Called when another replica says that `leader` leads `epoch` and is reachable at `endpoints`. `leader` may be no_node
// and `endpoints` may be empty if the replica does not know them. If `epoch` is higher than this node's epoch, this
// node moves to `epoch`. If `leader` is new to this node, this node follows it. Returns false if the news is outdated
// or contradicts the known leader, or if this node must first compare its log with that of `leader` (R28).
bool note_leader(Context& context, Epoch epoch, NodeId leader, std::span<const Endpoint> endpoints);
// Like note_leader(), but without that comparison.
bool accept_leader(Context& context, Epoch epoch, NodeId leader, std::span<const Endpoint> endpoints);

// The highest end offset of a log that this node accepts from a leader or a disk. No real log gets this far, and a
// leader can append to such a log without an overflow.
constexpr std::int64_t max_log_end = std::int64_t{1} << 62;

// Whether the epoch is 2147483647, the highest that Kafka's protocol can express.
bool in_last_epoch(const Context& context);
// Whether this node may start an election and ask for votes.
bool may_start_election(const Context& context);
// Whether the vote of this node counts. If the node has lost acknowledged records, its vote does not count until a
// leader has sent them again. The only voter is an exception, because no other node has its records.
bool vote_counts(const Context& context);

// Whether a request from `sender` may move this node to the higher `epoch`. A stranger must not disturb a working
// leader, or use up the epochs with a jump of more than max_epoch_jump. A voter may jump that far if there is no
// leader, because it may have been recovered while this node was formatted.
bool may_raise_epoch(const Context& context, const ReplicaKey& sender, Epoch epoch);

// Gives up leadership: the role becomes Resigned.
void resign(Context& context, const std::string& why);

// Called when this node learns that all records below `end` are committed.
void commit_up_to(Context& context, Offset end);

// Called when a batch was appended, by this node or from a leader. Its voters and kraft.version count immediately, even
// before it is committed.
void batch_appended(Context& context, BatchPtr batch);

}  // namespace hayward::core::raft
