// See handlers.h: requests about brokers and the cluster.
#include "engine/core/control/brokers/broker_heartbeat.h"
#include "engine/core/control/brokers/describe_cluster.h"
#include "engine/core/control/brokers/register_broker.h"
#include "engine/core/control/brokers/unregister_broker.h"
#include "engine/core/node/brokers/broker_addresses.h"
#include "engine/core/node/events/event_notes.h"
#include "engine/core/node/requests/handlers.h"
#include "engine/core/node/requests/waiting_for_leader.h"

namespace hayward::core {
namespace {

using namespace messages;

void note_broker_change(HandlerCall& call) {
  if (!call.records.empty()) call.node.brokers.last_change_end = call.node.raft.log.end();
}

}  // namespace

Outcome handle_broker_registration(HandlerCall& call) {
  BrokerRegistrationRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  if (!call.is_active()) return refuse_request(call, request, ErrorCode::not_controller);
  ActiveBrokers& brokers = call.node.brokers;
  brokers.ahead.note_broker(request.broker_id);
  const RegisterBrokerOutcome decided =
      register_broker(call.handler(), brokers.lives, call.node.raft.voters.kraft_version(), request, call.records);
  Outcome outcome = encode_and_append(call, request, decided.response);
  if (outcome.refused) return outcome;
  events::note_refusal(call.node, call.context, request, decided.response.error_code);
  if (decided.new_incarnation) brokers.lives.forget(request.broker_id, call.out);
  if (decided.response.error_code == ErrorCode::duplicate_broker_registration)
    brokers.lives.note_successor(request.broker_id, call.context.arrival);
  brokers.lives.note_copied(request.broker_id, decided.copied_directories);
  brokers.work.add(decided.work, {request.broker_id, decided.previous_epoch});
  note_broker_change(call);
  return outcome;
}

Outcome handle_broker_heartbeat(HandlerCall& call) {
  BrokerHeartbeatRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  if (!call.is_active()) return refuse_request(call, request, ErrorCode::not_controller);
  ActiveBrokers& brokers = call.node.brokers;
  brokers.ahead.note_broker(request.broker_id);
  // A heartbeat that has waited too long gets an error, but it renewed the broker's lease when it arrived.
  if (call.is_late(call.node.config.broker_heartbeat_interval_ms / 2)) {
    const auto update = note_late_heartbeat(call.handler(), brokers.lives, request);
    if (update) brokers.lives.apply(*update, call.out);
    return refuse_request(call, request, ErrorCode::request_timed_out);
  }
  const BrokerIncarnation broker{request.broker_id, request.broker_epoch};
  const HeartbeatOutcome decided = broker_heartbeat(call.handler(), brokers.lives, request, call.records);
  Outcome outcome = encode_and_append(call, request, decided.response);
  if (outcome.refused) return outcome;
  if (decided.update) brokers.lives.apply(*decided.update, call.out);
  brokers.work.add(decided.work, broker);
  brokers.work.add_offline_directories(broker, decided.lost_directories);
  note_broker_change(call);
  // The response shows only the states of brokers. If the last change of these states is committed, the response need
  // not wait for other records.
  if (call.records.empty() && brokers.last_change_end <= call.node.raft.high_watermark()) {
    outcome.wait = WaitFor::nothing;
  }
  return outcome;
}

Outcome handle_unregister_broker(HandlerCall& call) {
  UnregisterBrokerRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  if (!call.is_active()) return refuse_request(call, request, ErrorCode::not_controller);
  const UnregisterBrokerOutcome decided = unregister_broker(call.handler(), request, call.records);
  Outcome outcome = encode_and_append(call, request, decided.response);
  if (outcome.refused) return outcome;
  if (decided.in_slices) {
    outcome.wait = WaitFor::broker_removal;
    outcome.leaving_broker = *decided.in_slices;
    call.node.events.unregistering[request.broker_id].set(call.context);
    call.node.brokers.work.add(BrokerChangeKind::unregister, *decided.in_slices);
  } else if (decided.response.error_code == ErrorCode::none) {
    call.node.brokers.lives.forget(request.broker_id, call.out);
  }
  note_broker_change(call);
  return outcome;
}

Outcome handle_describe_cluster(HandlerCall& call) {
  DescribeClusterRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  if (waits_for_leader(call.node, call.context.arrival, call.now.mono)) {
    Outcome later;
    later.wait = WaitFor::leader;
    return later;
  }
  const DescribeClusterResponse response = describe_cluster(call.handler(), request, call.node.raft.quorum.leader());
  return outcome_with(call, response, is_error(response) ? WaitFor::nothing : WaitFor::commit);
}

Outcome handle_broker_addresses(HandlerCall& call) {
  HaywardBrokerAddressesRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  auto response = broker_addresses(call.node.brokers.watch, call.context.client_address, call.node.arena);
  response.settled_offset = confirm_settled_offset(call.node);
  return outcome_with(call, response, WaitFor::nothing);
}

}  // namespace hayward::core
