// See handle_request.h.
#include "engine/core/node/requests/handle_request.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "engine/core/node/requests/fetch.h"
#include "engine/core/node/requests/fetch_snapshot.h"
#include "engine/core/node/requests/handlers.h"
#include "engine/core/node/requests/long_requests.h"
#include "engine/core/node/requests/served_apis.h"
#include "schemas/messages/alter_partition_request.h"
#include "schemas/messages/api_keys.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/runtime/utf8.h"

namespace hayward::core {
namespace {

using messages::ApiKey;

// The limit for the memory of a decoded request. It is higher for AlterPartition: a broker lists all partitions whose
// ISR has changed, and if this request were refused, the broker would repeat it for ever.
std::size_t max_decoded_bytes(const Request& request) {
  const bool is_alter_partition = request.api_key == messages::AlterPartitionRequest::api_key;
  return min_decoded_bytes + (is_alter_partition ? 3 : 1) * request.body.size();
}

RequestContext context_of(const Request& request, const Time& now, Arena& arena) {
  RequestContext context;
  context.api_key = request.api_key;
  context.api_version = request.api_version;
  context.listener = request.listener;
  context.client_address = request.client_address;
  if (request.client != nullptr) {
    context.principal.name = request.client->name;
    context.principal.token_authenticated = request.client->token_authenticated;
  }
  context.now = now;
  context.arrival = request.arrival;
  // The host reads the request header without checking the client id, which may therefore be invalid UTF-8.
  if (request.client_id) context.client_id = decode_utf8(*request.client_id, arena);
  return context;
}

void close_connection(const Request& request, std::string reason, Effects& out) {
  out.push_back(CloseConnection{request.connection, std::move(reason)});
}

// Logs which permission the client of `request` does not have, as Kafka's authorizer does. Brokers and controllers
// repeat their requests all the time, so their denials are logged at most once a minute.
void log_denial(NodeState& node, const Request& request, const Time& now, Effects& out) {
  const bool repeats = is_replica_api(request.api_key) || request.api_key == messages::BrokerHeartbeatRequest::api_key;
  MonoTime& next = repeats ? node.next_replica_denial_log : node.next_denial_log;
  if (node.denied.empty() || now.mono < next) return;
  next = now.mono + ms_to_ns(repeats ? 60'000 : 100);
  // The text contains names from the request, which may have control characters.
  std::ranges::replace_if(node.denied, [](unsigned char c) { return c < 0x20 || c == 0x7f; }, '?');
  out.push_back(LogLine{repeats ? LogLevel::warn : LogLevel::info,
                        "denied a request with api " + std::to_string(request.api_key) + ": " + node.denied});
}

// Whether the image contains records that can still be lost. This is possible only on the leader: a follower replays
// only committed records.
bool has_uncommitted_records(const NodeState& node) {
  return node.raft.quorum.leading() != nullptr && node.raft.high_watermark() < node.raft.log.end();
}

// Whether the response can name the epoch or the vote of a node that does not lead (invariant R3).
bool names_epoch(const Request& request) {
  switch (static_cast<ApiKey>(request.api_key)) {
    case ApiKey::vote:
    case ApiKey::begin_quorum_epoch:
    case ApiKey::end_quorum_epoch:
    case ApiKey::update_raft_voter:
    case ApiKey::hayward_status: return true;
    default: return false;
  }
}

// Sends the response, or keeps the request until the response can be sent.
void respond(NodeState& node, const Request& request, Outcome outcome, Effects& out) {
  if (node.failed) return;
  if (outcome.malformed) {
    return close_connection(request, "malformed body of api " + std::to_string(request.api_key), out);
  }
  if (outcome.unsent_error != ErrorCode::none) {
    node.sent_errors.add(outcome.errors);
    const std::string api = std::to_string(request.api_key);
    return close_connection(request, "no response can list the errors of a refused request of api " + api, out);
  }
  // A response must not show metadata that can still be lost: all records written so far must be committed (invariant
  // C12).
  const bool is_committed = outcome.wait == WaitFor::commit && !has_uncommitted_records(node);
  if (outcome.wait == WaitFor::nothing || is_committed) {
    node.sent_errors.add(outcome.errors);
    Reply reply{request.connection, std::move(outcome.response)};
    if (names_epoch(request)) out.push_back(std::move(reply));
    else node.reply_without_epoch(std::move(reply), out);
    return;
  }
  if (outcome.wait == WaitFor::next_part && !has_room_for_long_request(node.waiting, request)) {
    note_limit(node, {Limit::long_requests, request.api_key, request.client_address});
    return close_connection(request, "too many long requests wait", out);
  }
  WaitingRequest waiting{.connection = request.connection,
                         .response = std::move(outcome.response),
                         .end = node.raft.log.end(),
                         .broker = outcome.leaving_broker,
                         .parts = std::move(outcome.parts),
                         .refusal = std::move(outcome.refusal),
                         .errors = std::move(outcome.errors),
                         .refusal_errors = std::move(outcome.refusal_errors),
                         .forwarder = outcome.forwarder,
                         .due = outcome.due};
  // If the response is ready and this node is the only voter, the request is not needed any more. Otherwise keep it:
  // another voter may become the leader before the response is sent, and then this node handles the request again.
  const bool is_ready =
      outcome.wait == WaitFor::commit || outcome.wait == WaitFor::broker_removal || outcome.wait == WaitFor::replay;
  if (!is_ready || !node.raft.quorum.is_only_voter()) waiting.request = std::make_unique<KeptRequest>(request);
  node.waiting.add(outcome.wait, std::move(waiting));
}

}  // namespace

void handle_request(NodeState& node, const Request& request, const Time& now, Effects& out) {
  const ServedApi* api = find_served(request.api_key);
  // ApiVersions responds even to unknown versions.
  if (api == nullptr || !(api->has(request.api_version) || request.api_key == api_versions_key)) {
    return close_connection(request, "api " + std::to_string(request.api_key) + " is not supported", out);
  }
  const RequestContext context = context_of(request, now, node.arena);
  node.denied.clear();
  const Decision access = access_of(request.api_key).check(node.authorizer, context, node.denied);
  node.arena.limit_decoding(max_decoded_bytes(request));
  switch (static_cast<ApiKey>(request.api_key)) {
    case ApiKey::fetch: handle_fetch(node, request, access, now, out); break;
    case ApiKey::fetch_snapshot: handle_fetch_snapshot(node, request, access, now, out); break;
    default: {
      HandlerCall call{node, context, request.correlation_id, request.body, now,
                       out,  access,  new_records(node),      request.cut};
      const Handler handler = find_handler(request.api_key);  // a function from handlers.h
      respond(node, request, handler(call), out);
    }
  }
  log_denial(node, request, now, out);
  node.arena.reset();
}

// Java's controllers use the same client id. A controller without a log knows no voters yet, so it trusts every id.
bool is_from_voter(const NodeState& node, const Request& request) {
  constexpr std::string_view prefix = "raft-client-";
  if (!request.client_id || !request.client_id->starts_with(prefix)) return false;
  const std::string_view id = request.client_id->substr(prefix.size());
  const auto& voters = node.raft.voters.last().all();
  const auto is_named = [&](const Voter& voter) { return id == std::to_string(voter.id.value); };
  if (!voters.empty() && std::ranges::none_of(voters, is_named)) return false;
  Arena arena;
  std::string denied;
  return Access::cluster(AclOperation::cluster_action).check(node.authorizer, context_of(request, {}, arena), denied) ==
         Decision::allowed;
}

bool handle_part(NodeState& node, const Request& request, RequestParts& parts, const Time& now, Effects& out) {
  const RequestContext context = context_of(request, now, node.arena);
  HandlerCall call{node, context, request.correlation_id, request.body, now, out, Decision::allowed, new_records(node)};
  Outcome outcome;
  node.denied.clear();
  const bool is_last = parts.next(call, outcome);
  if (is_last) respond(node, request, std::move(outcome), out);
  log_denial(node, request, now, out);
  node.arena.reset();
  return is_last;
}

}  // namespace hayward::core
