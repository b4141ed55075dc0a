// See test_controller.h.
#include "tests/unit/engine/core/control/brokers/test_controller.h"

#include <algorithm>

#include "engine/core/control/brokers/fence_brokers.h"
#include "engine/core/shards/lease_updates.h"
#include "schemas/records/no_op_record.h"

namespace hayward::core {
namespace {

constexpr std::int64_t session_timeout_ms = 9000;

}  // namespace

TestController::TestController(Options options)
    : TestCluster({.metadata_version = options.metadata_version, .elr = options.elr, .brokers = 0}),
      leases(session_timeout_ms * 1'000'000, {0}),
      kraft_version(options.kraft_version),
      deaf_time_(session_timeout_ms) {
  config.node_id = NodeId{100};
  config.cluster_id = test_cluster_id;
  lives.activate(image.cluster(), epoch_, now(), effects);
  apply_effects();
}

void TestController::apply_effects() {
  for (const Effect& effect : effects) {
    if (const auto* reset = std::get_if<ResetLeases>(&effect)) deaf_time_.leases_reset(*reset, now());
    apply_lease_effect(leases, access_, effect);
  }
}

messages::BrokerRegistrationRequest TestController::registration(std::int32_t id, std::uint64_t incarnation_number) {
  messages::BrokerRegistrationRequest registration;
  registration.broker_id = NodeId{id};
  registration.cluster_id = test_cluster_id;
  registration.incarnation_id = incarnation(incarnation_number);
  auto& endpoint = registration.listeners.push_back(arena);
  endpoint.name = "PLAINTEXT";
  endpoint.host = "localhost";
  endpoint.port = 9092;
  for (const auto& [name, min, max] :
       {std::tuple{"metadata.version", 7, int{latest_metadata_version(false).level}}, std::tuple{"kraft.version", 0, 1},
        std::tuple{"eligible.leader.replicas.version", 0, 1}}) {
    auto& feature = registration.features.push_back(arena);
    feature.name = name;
    feature.min_supported_version = static_cast<std::int16_t>(min);
    feature.max_supported_version = static_cast<std::int16_t>(max);
  }
  registration.log_dirs.push_back(arena, directory(static_cast<std::uint64_t>(id)));
  return registration;
}

messages::BrokerRegistrationResponse TestController::handle(const messages::BrokerRegistrationRequest& registration) {
  const auto outcome = call(4, [&](const HandlerContext& context, RecordList& records) {
    return core::register_broker(context, lives, kraft_version, registration, records);
  });
  if (outcome.new_incarnation) lives.forget(registration.broker_id, effects);
  apply_effects();
  return outcome.response;
}

BrokerEpoch TestController::register_broker(std::int32_t id, std::uint64_t incarnation_number) {
  const auto response = handle(registration(id, incarnation_number));
  EXPECT_EQ(response.error_code, ErrorCode::none);
  return response.broker_epoch;
}

BrokerEpoch TestController::start_broker(std::int32_t id, std::uint64_t incarnation_number) {
  const BrokerEpoch epoch = register_broker(id, incarnation_number);
  EXPECT_FALSE(handle(heartbeat(id)).is_fenced);
  return epoch;
}

messages::BrokerHeartbeatRequest TestController::heartbeat(std::int32_t id) {
  messages::BrokerHeartbeatRequest heartbeat;
  heartbeat.broker_id = NodeId{id};
  if (const auto* registration = image.cluster().broker(NodeId{id})) heartbeat.broker_epoch = registration->epoch;
  heartbeat.current_metadata_offset = image.last_offset();
  return heartbeat;
}

messages::BrokerHeartbeatResponse TestController::handle(const messages::BrokerHeartbeatRequest& heartbeat) {
  const BrokerIncarnation broker{heartbeat.broker_id, heartbeat.broker_epoch};
  leases.touch(broker, heartbeat.current_metadata_offset, next_offset(), now());
  const auto outcome = call(2, [&](const HandlerContext& context, RecordList& records) {
    return broker_heartbeat(context, lives, heartbeat, records);
  });
  if (outcome.update) lives.apply(*outcome.update, effects);
  apply_effects();
  return outcome.response;
}

messages::UnregisterBrokerResponse TestController::unregister(std::int32_t id) {
  messages::UnregisterBrokerRequest unregistration;
  unregistration.broker_id = NodeId{id};
  const auto response = call(0, [&](const HandlerContext& context, RecordList& records) {
    return unregister_broker(context, unregistration, records).response;
  });
  if (response.error_code == ErrorCode::none) lives.forget(unregistration.broker_id, effects);
  apply_effects();
  return response;
}

Ids TestController::advance_time_ms(std::int64_t ms) {
  Ids fenced;
  Lines all_lines;
  const std::int64_t end_ms = now_ms_ + ms;
  while (now_ms_ < end_ms) {
    now_ms_ = std::min<std::int64_t>(end_ms, now_ms_ + 5);
    const auto expired = leases.expire(now());
    if (!expired) continue;
    const DeafTime::Verdict verdict = deaf_time_.review(expired->controller_epoch, leases.last_expired());
    for (const GrantLease& again : verdict.extended) apply_lease_effect(leases, access_, again);
    if (verdict.expired.brokers.empty()) continue;
    const auto brokers = expire(verdict.expired);
    call(0,
         [&](const HandlerContext& context, RecordList& records) { return fence_brokers(context, brokers, records); });
    for (const BrokerIncarnation& broker : brokers) fenced.push_back(broker.id.value);
    all_lines.insert(all_lines.end(), lines.begin(), lines.end());
  }
  lines = all_lines;
  return fenced;
}

void TestController::fail_over() {
  effects.clear();
  lives.deactivate(effects);
  epoch_ = Epoch{epoch_.value + 1};
  lives.activate(image.cluster(), epoch_, now(), effects);
  apply_effects();
}

void TestController::write_no_ops(int count) {
  RecordList records(next_offset(), image.features());
  for (int i = 0; i < count; ++i) records.add(records::NoOpRecord{});
  replay(records);
}

}  // namespace hayward::core
