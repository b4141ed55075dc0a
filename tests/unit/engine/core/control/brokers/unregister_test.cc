// Tests UnregisterBroker, ControllerRegistration, UnregisterController and DescribeCluster.
#include <gtest/gtest.h>

#include "engine/core/control/quorum/unregister_controller.h"
#include "tests/unit/engine/core/control/brokers/test_controller.h"

namespace hayward::core {
namespace {

TEST(UnregisterBroker, AnUnknownIdIsRefused) {
  TestController controller;
  const auto response = controller.unregister(3);
  EXPECT_EQ(response.error_code, ErrorCode::broker_id_not_registered);
  EXPECT_EQ(response.error_message, "Broker ID 3 is not currently registered");
  EXPECT_EQ(controller.lines, Lines{});
}

TEST(UnregisterBroker, TheBrokerIsRemovedFromIsrsBeforeItIsUnregistered) {
  TestController controller;
  const BrokerEpoch epoch = controller.start_broker(1);
  controller.start_broker(2);
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {1, 2}});
  const auto response = controller.unregister(1);
  EXPECT_EQ(response.error_code, ErrorCode::none);
  EXPECT_EQ(response.error_message, "");
  EXPECT_EQ(controller.lines,
            (Lines{"Change t1-0 isr [2] leader 2", "UnregisterBroker v0 1 epoch " + std::to_string(epoch.value)}));
  EXPECT_EQ(controller.leases.size(), 1u);
  EXPECT_TRUE(controller.partition("t1").is_replica(NodeId{1})) << "the partition keeps its replica";
  auto heartbeat = controller.heartbeat(1);
  heartbeat.broker_epoch = epoch;
  EXPECT_EQ(controller.handle(heartbeat).error_code, ErrorCode::stale_broker_epoch);
  EXPECT_EQ(controller.leases.size(), 1u) << "the heartbeat must not start a lease";
}

TEST(UnregisterBroker, KeepsTheBrokerInElrs) {
  TestController controller({.elr = true});
  controller.start_broker(1);
  controller.start_broker(2);
  controller.set_config(2, "t1", "min.insync.replicas", "2");
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {2}, .elr = {1}});
  controller.add_topic("t2", {.replicas = {1}, .isr = {1}});
  controller.unregister(1);
  EXPECT_TRUE(controller.partition("t1").in_elr(NodeId{1}));
  EXPECT_TRUE(controller.partition("t2").in_elr(NodeId{1}));
  EXPECT_TRUE(controller.partition("t2").isr().empty());
}

TEST(UnregisterBroker, APartitionThatWaitsForTheBrokerGetsAnUncleanLeaderIfThatIsAllowed) {
  TestController controller({.elr = true});
  controller.start_broker(1);
  controller.start_broker(2);
  for (const char* name : {"clean", "unclean"}) controller.add_topic(name, {.replicas = {1, 2}, .isr = {1}});
  controller.fence({1});
  controller.set_config(2, "unclean", "unclean.leader.election.enable", "true");
  ASSERT_EQ(controller.partition("unclean").leader, no_node);
  controller.unregister(1);
  EXPECT_EQ(controller.partition("unclean").leader, NodeId{2});
  EXPECT_EQ(controller.partition("clean").leader, no_node);
}

messages::ControllerRegistrationRequest controller_registration_request(TestController& controller, std::int32_t id,
                                                                        std::string_view listener) {
  messages::ControllerRegistrationRequest request;
  request.controller_id = NodeId{id};
  request.incarnation_id = incarnation(static_cast<std::uint64_t>(id));
  request.zk_migration_ready = true;
  auto& endpoint = request.listeners.push_back(controller.arena);
  endpoint.name = listener;
  endpoint.host = "host";
  endpoint.port = 9093;
  auto& feature = request.features.push_back(controller.arena);
  feature.name = "metadata.version";
  feature.min_supported_version = 7;
  feature.max_supported_version = 30;
  return request;
}

messages::ControllerRegistrationResponse register_controller(TestController& controller,
                                                             const messages::ControllerRegistrationRequest& request) {
  return controller.call(0, [&](const HandlerContext& context, RecordList& list) {
    return controller_registration(context, request, list);
  });
}

// cases.md row 88: the registration of a controller that will not return can be removed.
TEST(UnregisterController, RemovesARegistration) {
  TestController controller;
  const auto unregister = [&](std::int32_t id) {
    return controller.call(0, [&](const HandlerContext& context, RecordList& list) {
      messages::UnregisterControllerRequest request;
      request.controller_id = NodeId{id};
      return unregister_controller(context, request, list);
    });
  };
  register_controller(controller, controller_registration_request(controller, 7, "CONTROLLER"));
  ASSERT_NE(controller.image.cluster().controller(NodeId{7}), nullptr);
  const auto own = unregister(controller.config.node_id.value);
  EXPECT_EQ(own.error_code, ErrorCode::invalid_request);
  EXPECT_EQ(own.error_message, "Controller cannot unregister itself while it is active.");
  EXPECT_EQ(unregister(7).error_code, ErrorCode::none);
  EXPECT_EQ(controller.lines, Lines{"UnregisterController v0 7"});
  EXPECT_EQ(controller.image.cluster().controller(NodeId{7}), nullptr);
  const auto again = unregister(7);
  EXPECT_EQ(again.error_code, ErrorCode::controller_id_not_registered);
  EXPECT_EQ(again.error_message, "Controller ID 7 is not currently registered.");
  EXPECT_EQ(controller.lines, Lines{});
}

TEST(UnregisterController, NeedsMetadataVersion33) {
  TestController controller({.metadata_version = 32});
  register_controller(controller, controller_registration_request(controller, 7, "CONTROLLER"));
  const auto refused = controller.call(0, [&](const HandlerContext& context, RecordList& list) {
    messages::UnregisterControllerRequest request;
    request.controller_id = NodeId{7};
    return unregister_controller(context, request, list);
  });
  EXPECT_EQ(refused.error_code, ErrorCode::unsupported_version);
  EXPECT_EQ(refused.error_message, "The current MetadataVersion is too old to support controller unregistration.");
}

TEST(ControllerRegistration, ReplacesTheEarlierRegistration) {
  TestController controller;
  EXPECT_EQ(register_controller(controller, controller_registration_request(controller, 100, "CONTROLLER")).error_code,
            ErrorCode::none);
  EXPECT_EQ(controller.lines, Lines{"RegisterController v0 100"});
  EXPECT_FALSE(controller.image.cluster().controller(NodeId{100})->zk_migration_ready);
  auto request = controller_registration_request(controller, 100, "OTHER");
  request.incarnation_id = incarnation(77);
  EXPECT_EQ(register_controller(controller, request).error_code, ErrorCode::none);
  EXPECT_EQ(controller.image.cluster().controller(NodeId{100})->endpoints[0].listener, "OTHER");
}

TEST(ControllerRegistration, RefusesInvalidRequestsAndOldMetadataVersions) {
  TestController old({.metadata_version = 14});
  EXPECT_EQ(register_controller(old, controller_registration_request(old, 100, "CONTROLLER")).error_code,
            ErrorCode::unsupported_version);
  TestController controller;
  auto request = controller_registration_request(controller, -2, "CONTROLLER");
  EXPECT_EQ(register_controller(controller, request).error_code, ErrorCode::invalid_request);
  request = controller_registration_request(controller, 100, "CONTROLLER");
  request.listeners[0].security_protocol = 9;
  EXPECT_EQ(register_controller(controller, request).error_code, ErrorCode::invalid_request);
  EXPECT_EQ(controller.lines, Lines{});
}

messages::DescribeClusterResponse describe(TestController& controller, std::int16_t version, std::int8_t endpoint_type,
                                           std::int32_t leader, bool operations = false) {
  messages::DescribeClusterRequest request;
  request.endpoint_type = endpoint_type;
  request.include_cluster_authorized_operations = operations;
  return controller.call(version, [&](const HandlerContext& context, RecordList&) {
    return describe_cluster(context, request, NodeId{leader});
  });
}

TEST(DescribeCluster, ListsOnlyControllersThatHaveTheListenerOfTheRequest) {
  TestController controller;
  register_controller(controller, controller_registration_request(controller, 100, "CONTROLLER"));
  register_controller(controller, controller_registration_request(controller, 101, "CONTROLLER_B"));
  auto response = describe(controller, 1, 2, 100);
  EXPECT_EQ(response.error_code, ErrorCode::none);
  EXPECT_EQ(response.cluster_id, test_cluster_id);
  EXPECT_EQ(response.endpoint_type, 2);
  EXPECT_EQ(response.controller_id, NodeId{100});
  ASSERT_EQ(response.brokers.size(), 1u);
  EXPECT_EQ(response.brokers[0].broker_id, NodeId{100});
  EXPECT_EQ(response.brokers[0].port, 9093);
  EXPECT_EQ(response.cluster_authorized_operations, INT32_MIN);
  EXPECT_EQ(describe(controller, 1, 2, 101).controller_id, no_node) << "the leader has no listener of this name";
  EXPECT_EQ(describe(controller, 1, 2, 100, true).cluster_authorized_operations, 0b1111110100000);
}

TEST(DescribeCluster, RefusesOtherEndpointTypesAndOldMetadataVersions) {
  TestController controller;
  EXPECT_EQ(describe(controller, 1, 1, 100).error_code, ErrorCode::mismatched_endpoint_type);
  EXPECT_EQ(describe(controller, 1, 9, 100).error_code, ErrorCode::unsupported_endpoint_type);
  EXPECT_EQ(describe(controller, 0, 1, 100).error_code, ErrorCode::invalid_request);
  TestController old({.metadata_version = 14});
  EXPECT_EQ(describe(old, 1, 2, 100).error_code, ErrorCode::unsupported_version);
}

}  // namespace
}  // namespace hayward::core
