// The steps by which a request becomes a response: decode the request, check the caller's access, check that this node
// is the active controller, check the deadline, decide on the records and the response, encode the response, append the
// records. change_metadata() does all steps in this order. Some handlers (handlers_*.cc) need other steps or another
// order. They call the functions of the steps themselves.
// Owner: the node. Runs on shard 0.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "engine/core/control/brokers/registration_checks.h"
#include "engine/core/control/request/access.h"
#include "engine/core/control/request/context.h"
#include "engine/core/control/request/error_responses.h"
#include "engine/core/control/request/operation_size.h"
#include "engine/core/effect.h"
#include "engine/core/encode_response.h"
#include "engine/core/image/record_list.h"
#include "engine/core/node/append.h"
#include "engine/core/node/events/rule_events.h"
#include "engine/core/node/node_state.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/error_code.h"

namespace hayward::core {

// The result of handling a request: a response, and what it has to wait for.
struct Outcome {
  bool malformed = false;       // the request cannot be decoded: close the connection without a response
  bool not_controller = false;  // the response is a NOT_CONTROLLER error; an Envelope response repeats this error
  bool refused = false;         // the request was refused as a whole, so it changes nothing
  // The request was refused with this error, but no response can say so: see refuse_without_response().
  ErrorCode unsent_error = ErrorCode::none;
  WaitFor wait = WaitFor::commit;
  BrokerIncarnation leaving_broker{};     // for WaitFor::broker_removal: the broker that must be removed first
  MonoTime due{};                         // for WaitFor::busy_broker: until when
  Buffer response;                        // header and body
  std::unique_ptr<RequestParts> parts{};  // for WaitFor::next_part: handles the request in parts
  Buffer refusal{};                       // for WaitFor::replay: the response if a record is refused
  ErrorCounts errors{};                   // those in `response`; they count when it is sent
  ErrorCounts refusal_errors{};           // those in `refusal`
  std::optional<Forwarder> forwarder{};   // only for a change that a broker has forwarded
};

// All that a handler needs to handle one request.
struct HandlerCall {
  NodeState& node;
  const RequestContext& context;
  std::int32_t correlation_id;
  Bytes body;
  const Time& now;
  Effects& out;
  Decision access;     // whether the caller may use this API; decode_request() checks it
  RecordList records;  // the records that the handler decides on
  bool cut = false;    // the request is too large: `body` is only its beginning
  // Pace::in_steps is only for handlers that do nothing more after encode_and_append().
  Pace pace = Pace::at_once;
  MonoTime broker_free_at{INT64_MIN};  // of a forwarded request: see Forwarder

  HandlerContext handler() const { return handler_context(node, context); }
  raft::RequestInfo raft() const { return {context.api_version, context.listener, node.arena}; }
  bool is_active() const { return node.active && !node.stopping && !node.raft.quorum.hands_over(); }
  // Whether the request has waited longer than `timeout_ms`. If `timeout_ms` is 0 or less, the request is always late,
  // as in Kafka.
  bool is_late(std::int64_t timeout_ms) const {
    return timeout_ms <= 0 || now.mono - context.arrival >= ms_to_ns(timeout_ms);
  }
};

template <class Response>
Outcome outcome_with(const HandlerCall& call, const Response& response, WaitFor wait) {
  Outcome outcome;
  outcome.wait = wait;
  outcome.response = encode_response(call.correlation_id, call.context.api_version, response);
  outcome.errors.add_errors_of(response);
  return outcome;
}

// Clients take a response without results for a success. So if the error has to be in a list whose items are unknown or
// too many, the connection is closed instead, as Kafka does after a request that is too large. A broker that has
// forwarded the request gets the error in the Envelope, and gives its client UNKNOWN_SERVER_ERROR for each item.
inline Outcome refuse_without_response(const HandlerCall& call, ErrorCode error) {
  Outcome outcome;
  outcome.refused = true;
  outcome.unsent_error = error;
  outcome.wait = WaitFor::nothing;
  outcome.errors.add(call.context.api_key, error);
  return outcome;
}

// Responds with one error for the whole request.
template <class Request>
Outcome refuse_request(const HandlerCall& call, const Request& request, ErrorCode error) {
  auto response = error_response(request, error, call.node.arena);
  // Version 0 has errors only for partitions. If the request lists none, one without a name carries the error.
  if constexpr (std::is_same_v<Request, messages::ElectLeadersRequest>) {
    if (call.context.api_version == 0 && request.topic_partitions.is_null()) {
      auto& topic = response.replica_election_results.push_back(call.node.arena);
      topic.partition_result.push_back(call.node.arena, {PartitionIndex{-1}, error, exception_text(error)});
    }
  }
  Outcome outcome = outcome_with(call, response, WaitFor::nothing);
  outcome.not_controller = error == ErrorCode::not_controller;
  outcome.refused = true;
  return outcome;
}

// Tells the host of a refusal. The list stays short even if the host never takes it.
inline void note_limit(NodeState& node, const ReachedLimit& refusal) {
  constexpr std::size_t most_kept = 100;
  if (node.reached_limits.size() < most_kept) node.reached_limits.push_back(refusal);
}
inline void note_limit(const HandlerCall& call, Limit limit) {
  note_limit(call.node, {limit, call.context.api_key, call.context.client_address});
}

template <class Request>
Outcome refuse_at_limit(const HandlerCall& call, const Request& request, Limit limit) {
  note_limit(call, limit);
  return refuse_request(call, request, ErrorCode::policy_violation);
}

// The request is handled by `parts`, beginning in the next Tick (long_requests.h).
inline Outcome continue_in_parts(std::unique_ptr<RequestParts> parts) {
  Outcome outcome;
  outcome.wait = WaitFor::next_part;
  outcome.parts = std::move(parts);
  return outcome;
}

inline Outcome malformed_request() {
  Outcome outcome;
  outcome.malformed = true;
  return outcome;
}

// The error of a request that is denied or has reached `limit`. A client without access learns nothing about limits.
inline ErrorCode denial_or_limit(const HandlerCall& call, Limit limit) {
  if (call.access != Decision::allowed) return access_error_code(call.access, call.context.api_key);
  note_limit(call, limit);
  return ErrorCode::policy_violation;
}

// Decodes the request and checks the caller's access and the size of the request. Returns the refusal if the request
// must not be handled.
template <class Request>
std::optional<Outcome> decode_request(HandlerCall& call, Request& request) {
  const bool denied = call.access != Decision::allowed;
  const auto refuse_unlisted = [&](Limit limit) {
    const ErrorCode error = denial_or_limit(call, limit);
    return has_single_error<Request> ? refuse_request(call, Request{}, error) : refuse_without_response(call, error);
  };
  if (call.cut || (denied && has_single_error<Request>)) return refuse_unlisted(Limit::request_size);
  constexpr bool has_list = requires { items_in(request); };
  // The host keeps more of IncrementalAlterConfigs, which is too much to be decoded in one step.
  if (has_list && call.body.size() > max_request_bytes) return refuse_unlisted(Limit::request_size);
  if (has_list) call.node.arena.limit_decoding(decoded_list_bytes + call.body.size());
  Reader reader(call.body);
  if (!decode(reader, call.context.api_version, call.node.arena, request)) {
    if (call.node.arena.is_exhausted()) return refuse_unlisted(Limit::request_size);
    return malformed_request();
  }
  if constexpr (has_list) {
    if (items_in(request) > max_items<Request>) return refuse_unlisted(Limit::request_items);
  }
  if (denied || exceeds_a_step(request))
    return refuse_request(call, request, denial_or_limit(call, Limit::request_items));
  if constexpr (requires { request.listeners; } && requires { request.features; }) {
    if (has_too_many_items(request)) note_limit(call, Limit::registration_items);  // the handler refuses it
  }
  return std::nullopt;
}

// Whether the response consists of one error. Such a response is sent immediately, as in Kafka.
template <class Response>
bool is_error(const Response& response) {
  if constexpr (requires { response.error_code; }) return response.error_code != ErrorCode::none;
  else return false;
}

// POLICY_VIOLATION in any part of a response comes from a rule for topics, or means that a limit was reached. Adds the
// first kind to `refusals`, and returns whether there is one of the second kind.
template <class Part>
bool has_reached_limit(const Part& part, events::RuleRefusals& refusals) {
  const auto any = [&](const auto& items) {
    bool found = false;
    for (const auto& item : items) found = has_reached_limit(item, refusals) || found;
    return found;
  };
  if constexpr (requires { is_rule_refusal(part.error_message); }) {
    if (part.error_code == ErrorCode::policy_violation && is_rule_refusal(part.error_message)) {
      refusals.add(std::optional<std::string_view>(part.error_message).value_or(""));
      return false;
    }
  }
  if constexpr (requires { part.error_code; }) {
    if (part.error_code == ErrorCode::policy_violation) return true;
  }
  if constexpr (requires { part.topics.begin(); }) return any(part.topics);
  else if constexpr (requires { part.results.begin(); }) return any(part.results);
  else if constexpr (requires { part.responses.begin(); }) return any(part.responses);
  else if constexpr (requires { part.partitions.begin(); }) return any(part.partitions);
  else if constexpr (requires { part.filter_results.begin(); }) return any(part.filter_results);
  else return false;
}

// Some requests are refused item by item, and not by refuse_at_limit().
template <class Request, class Response>
void note_refused_items(const HandlerCall& call, const Request& request, const Response& response) {
  constexpr bool limits_response = Request::api_key == messages::DeleteAclsRequest::api_key ||
                                   Request::api_key == messages::ListPartitionReassignmentsRequest::api_key;
  events::RuleRefusals refusals(call.node, call.context);
  if constexpr (requires { request.validate_only; }) refusals.only_validates = request.validate_only;
  if (has_reached_limit(response, refusals)) note_limit(call, limits_response ? Limit::response_size : Limit::records);
  refusals.finish();
}

// Appends call.records, whose response is in `outcome`. If the records cannot be stored, the request is refused and
// call.records is empty.
template <class Request>
Outcome append_decided(HandlerCall& call, const Request& request, Outcome outcome) {
  const ErrorCode error = append_records(call.node, call.records, call.now, call.out, call.pace, &call.context);
  if (call.node.image_work.change) {
    outcome.wait = WaitFor::replay;
    Outcome refusal = refuse_request(call, request, ErrorCode::unknown_server_error);
    outcome.refusal = std::move(refusal.response);
    outcome.refusal_errors = std::move(refusal.errors);
  }
  if (error == ErrorCode::none) return outcome;
  call.records.truncate(0);
  if (error == ErrorCode::policy_violation) note_limit(call, Limit::records);
  return refuse_request(call, request, error);
}

// Encodes the response, then appends call.records. The response comes first, because it may refer to parts of the image
// that the records remove.
template <class Request, class Response>
Outcome encode_and_append(HandlerCall& call, const Request& request, const Response& response) {
  const bool only_error = call.records.empty() && is_error(response);
  return append_decided(call, request, outcome_with(call, response, only_error ? WaitFor::nothing : WaitFor::commit));
}

// The requests that change metadata differ in these rules.
struct ChangeRules {
  std::size_t max_records = max_records_per_user_operation;
  // From this version of the request on, clients get an error if they exceed the quota for partition mutations. Older
  // clients are only throttled. nullopt if this quota does not apply to the request.
  std::optional<std::int16_t> quota_error_since{};
};
inline constexpr ChangeRules broker_change{.max_records = SIZE_MAX};  // for requests of brokers: no limit
inline constexpr ChangeRules checks_size_itself{.max_records = SIZE_MAX};

// Like decode_request(), and also checks that this node is the active controller, and the deadline.
template <class Request>
std::optional<Outcome> decode_change(HandlerCall& call, Request& request) {
  if (auto refused = decode_request(call, request)) return refused;
  if (!call.is_active()) return refuse_request(call, request, ErrorCode::not_controller);
  if constexpr (requires { request.timeout_ms; }) {
    if (call.is_late(request.timeout_ms)) return refuse_request(call, request, ErrorCode::request_timed_out);
  }
  return std::nullopt;
}

// The client's quota for partition mutations. See ChangeRules for `error_since`.
inline MutationQuota mutation_quota_of(const HandlerCall& call, std::int16_t error_since) {
  const RequestContext& request = call.context;
  return {call.node.mutation_buckets,
          mutation_rate_of(call.node.image.client_quotas(), request.principal.name, request.client_id.value_or("")),
          request.api_version >= error_since, request.now.mono};
}

template <class Response>
void add_throttle_time(const HandlerCall& call, const std::optional<MutationQuota>& quota, Response& response) {
  if (!quota) return;
  if constexpr (requires { response.throttle_time_ms; }) response.throttle_time_ms = quota->throttle_time_ms();
  if (quota->throttle_time_ms() > 0) note_limit(call, Limit::mutation_rate);
}

inline Outcome wait_for_busy_broker(MonoTime until) {
  return {.wait = WaitFor::busy_broker, .due = until, .response = {}};
}

// Whether call.records must not be appended yet (forwarded_changes.h). The wait must not make a request time out.
template <class Request>
bool waits_for_busy_broker(const HandlerCall& call, const Request& request) {
  if (call.broker_free_at <= call.now.mono || call.records.empty()) return false;
  constexpr std::int64_t spare_ms = 1000;
  if constexpr (requires { request.timeout_ms; })
    return call.broker_free_at < call.context.arrival + ms_to_ns(request.timeout_ms - spare_ms);
  else return true;
}

// `decide(context, request, records) -> response` adds the records of the change to `records`.
template <class Request, class Decide>
Outcome decide_and_append(HandlerCall& call, const Request& request, Decide&& decide, const ChangeRules& rules = {}) {
  HandlerContext context = call.handler();
  std::optional<MutationQuota> quota;
  if (rules.quota_error_since)
    context.mutation_quota = &quota.emplace(mutation_quota_of(call, *rules.quota_error_since));
  auto response = decide(context, request, call.records);
  if (call.records.size() <= rules.max_records && waits_for_busy_broker(call, request)) {
    if (quota) quota->refund();
    return wait_for_busy_broker(call.broker_free_at);
  }
  add_throttle_time(call, quota, response);
  if (call.records.size() > rules.max_records) return refuse_at_limit(call, request, Limit::records);
  note_refused_items(call, request, response);
  call.pace = Pace::in_steps;
  return encode_and_append(call, request, response);
}

// Handles a request that changes metadata: decodes the request, checks it, and returns the response or an error.
template <class Request, class Decide>
Outcome change_metadata(HandlerCall& call, Decide&& decide, const ChangeRules& rules = {}) {
  Request request;
  if (auto refused = decode_change(call, request)) return std::move(*refused);
  return decide_and_append(call, request, decide, rules);
}

}  // namespace hayward::core
