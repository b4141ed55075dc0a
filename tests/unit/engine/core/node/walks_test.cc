// Requests whose work grows with the cluster are walks in steps. The tests count the steps, and compare each response
// with the one that a single step gives.
#include <gtest/gtest.h>

#include "schemas/messages/alter_partition_reassignments_request.h"
#include "schemas/messages/alter_partition_reassignments_response.h"
#include "schemas/messages/create_acls_request.h"
#include "schemas/messages/create_acls_response.h"
#include "schemas/messages/create_delegation_token_request.h"
#include "schemas/messages/delete_acls_request.h"
#include "schemas/messages/delete_acls_response.h"
#include "schemas/messages/delete_topics_request.h"
#include "schemas/messages/describe_acls_request.h"
#include "schemas/messages/describe_acls_response.h"
#include "schemas/messages/elect_leaders_request.h"
#include "schemas/messages/elect_leaders_response.h"
#include "schemas/messages/envelope_request.h"
#include "schemas/messages/envelope_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/list_partition_reassignments_request.h"
#include "schemas/messages/renew_delegation_token_request.h"
#include "tests/unit/engine/core/node/broker_slices.h"
#include "tests/unit/engine/core/node/envelope.h"

namespace hayward::core {
namespace {

class Walks : public BrokerSlices {
 protected:
  static constexpr std::size_t per_step = 5;
  static constexpr std::size_t many = 200;
  static constexpr std::int8_t any = 1;

  Walks() {
    machine.config.authorizer = {true, {"User:ANONYMOUS", "User:alice"}, false};
    machine.config.delegation_token_secret_key = "secret";
    restart_with_steps_of(1000);
    start_brokers(3);
  }

  void restart_with_steps_of(std::size_t work) {
    machine.config.records_per_step = machine.config.partitions_per_scan = machine.config.tokens_per_step = work;
    machine.restart_and_start();
    finish();
  }
  template <class Message>
  void forward(std::uint32_t slot, const Message& message) {
    const Buffer data = inner(message), user = principal(), address(4);
    EnvelopeRequest request;
    request.request_data = data;
    request.request_principal = user;
    request.client_host_address = address;
    machine.ask(slot, request);
  }
  // Returns the number of steps until the request on `slot` has its response.
  std::size_t steps_until_answered(std::uint32_t slot) {
    std::size_t steps = 0;
    for (; !machine.answered(slot) && steps < 100 * many; ++steps) {
      machine.step(Tick{});
      machine.flush();
    }
    EXPECT_TRUE(machine.answered(slot));
    return steps;
  }
  // The response without its correlation id.
  Buffer response_on(std::uint32_t slot) {
    const Buffer& bytes = machine.find_answer(slot)->bytes;
    return {bytes.begin() + 4, bytes.end()};
  }
  // `request` must change nothing. Each version is sent directly, and the last one is also forwarded if brokers do so.
  template <class Message>
  void expect_same_response_in_steps(const Message& request, bool is_forwardable = true) {
    const auto responses = [&](std::size_t fewest_steps) {
      std::vector<Buffer> all;
      for (int version = Message::min_version; version <= Message::max_version + (is_forwardable ? 1 : 0); ++version) {
        if (version > Message::max_version) forward(1, request);
        else machine.ask(1, request, static_cast<std::int16_t>(version));
        EXPECT_GE(steps_until_answered(1), fewest_steps) << "version " << version;
        all.push_back(response_on(1));
      }
      return all;
    };
    const std::vector<Buffer> in_one_step = responses(0);
    restart_with_steps_of(per_step);
    EXPECT_EQ(responses(many / per_step), in_one_step);
  }

  // Every resource has two ACLs.
  CreateAclsRequest acls(std::size_t from, std::size_t to) {
    CreateAclsRequest request;
    for (std::size_t i = from; i < to; ++i) {
      request.creations.push_back(
          arena, {2, arena.copy("topic-" + std::to_string(i / 2)), 3, i % 2 == 0 ? "User:a" : "User:b", "*", 3, 3});
    }
    return request;
  }
  static DescribeAclsRequest all_acls() {
    DescribeAclsRequest request;
    request.resource_type_filter = request.pattern_type_filter = request.operation = request.permission_type = any;
    request.resource_name_filter = request.principal_filter = request.host_filter = std::nullopt;
    return request;
  }
  DeleteAclsRequest deletion_of_acls(std::string_view user, std::size_t filters = 1) {
    DeleteAclsRequest request;
    for (std::size_t i = 0; i < filters; ++i)
      request.filters.push_back(arena, {any, std::nullopt, any, user, std::nullopt, any, any});
    return request;
  }
  static ElectLeadersRequest all_elections() {
    ElectLeadersRequest request;
    request.topic_partitions = decltype(request.topic_partitions)::null();
    return request;
  }
  void make_partitions_without_preferred_leader() {
    for (const char* name : {"a", "b", "c"}) create_topic(name, many, {1, 2});
    create_topic("balanced", 3, {2, 3});
    expire({1});
    for (int i = 0; i < 3; ++i) finish();
    ASSERT_EQ(image().topics().imbalanced().size(), 3 * many / 2);
  }
  void begin_a_walk_over_the_image() {
    make_partitions_without_preferred_leader();
    restart_with_steps_of(per_step);
    machine.ask(1, all_elections());
    for (int i = 0; i < 3; ++i) machine.step(Tick{});
    ASSERT_FALSE(machine.answered(1));
  }
  void ask_to_delete_topic(std::uint32_t slot, std::string_view name) {
    DeleteTopicsRequest request;
    request.timeout_ms = 5000;
    request.topics.push_back(arena).name = name;
    machine.ask(slot, request);
  }
};

TEST_F(Walks, DescribeAcls) {
  machine.asked<CreateAclsResponse>(acls(0, 300));
  expect_same_response_in_steps(all_acls(), false);
  EXPECT_EQ(machine.answer<DescribeAclsResponse>(1).value().resources.size(), 150u);
}

TEST_F(Walks, DeleteAclsThatFindsNothing) {
  machine.asked<CreateAclsResponse>(acls(0, many));
  expect_same_response_in_steps(deletion_of_acls("User:nobody", 2));
}

TEST_F(Walks, ElectLeadersWithoutAList) {
  make_partitions_without_preferred_leader();
  expect_same_response_in_steps(all_elections());
}

TEST_F(Walks, ListPartitionReassignmentsWithoutAList) {
  AlterPartitionReassignmentsRequest moves;
  for (const char* name : {"a", "b"}) {
    create_topic(name, many, {1, 2});
    auto& topic = moves.topics.push_back(arena);
    topic.name = name;
    for (std::int32_t i = 0; i < 150; ++i) {
      auto& move = topic.partitions.push_back(arena);
      move.partition_index = PartitionIndex{i};
      move.replicas.push_back(arena, NodeId{3});
    }
  }
  machine.asked<AlterPartitionReassignmentsResponse>(moves);
  ASSERT_EQ(image().topics().reassigning().size(), 300u);
  ListPartitionReassignmentsRequest request;
  request.topics = decltype(request.topics)::null();
  expect_same_response_in_steps(request);
}

TEST_F(Walks, DeleteAclsWithOverlappingFiltersOfEveryKind) {
  machine.asked<CreateAclsResponse>(acls(0, many));
  restart_with_steps_of(per_step);
  DeleteAclsRequest request = deletion_of_acls("User:a", 2);
  request.filters.push_back(arena, {2, "topic-3", 3, std::nullopt, std::nullopt, any, any});
  request.filters.push_back(arena, {any, std::nullopt, any, "User:b", "another host", any, any});
  machine.ask(1, request);
  steps_until_answered(1);
  const auto response = machine.answer<DeleteAclsResponse>(1);
  std::vector<std::size_t> matches;
  for (const auto& result : response.value().filter_results) matches.push_back(result.matching_acls.size());
  EXPECT_EQ(matches, (std::vector<std::size_t>{many / 2, many / 2, 2, 0}));
  EXPECT_EQ(image().acls().all().size(), many / 2 - 1);
}

TEST_F(Walks, ElectLeadersWithAList) {
  make_partitions_without_preferred_leader();
  ElectLeadersRequest request;
  for (const char* name : {"a", "unknown", "balanced"}) {
    auto& topic = request.topic_partitions.push_back(arena);
    topic.topic = name;
    for (std::int32_t i = 0; i < 100; ++i) topic.partitions.push_back(arena, PartitionIndex{i});
  }
  expect_same_response_in_steps(request);
}

TEST_F(Walks, ReassignmentsThatChangeNothing) {
  create_topic("a", many, {1, 2});
  AlterPartitionReassignmentsRequest request;
  for (const char* name : {"a", "unknown"}) {
    auto& topic = request.topics.push_back(arena);
    topic.name = name;
    for (std::int32_t i = 0; i < 150; ++i) {
      auto& cancellation = topic.partitions.push_back(arena);
      cancellation.partition_index = PartitionIndex{i};
      cancellation.replicas = Array<NodeId>::null();
    }
  }
  expect_same_response_in_steps(request);
}

TEST_F(Walks, ConfigsThatChangeNothing) {
  create_topic("topic-7", 1, {1, 2});
  IncrementalAlterConfigsRequest request;
  for (std::size_t i = 0; i < many; ++i) {
    auto& resource = request.resources.push_back(arena);
    resource.resource_type = 2;
    resource.resource_name = arena.copy("topic-" + std::to_string(i % (many - 2)));  // two are listed twice
    resource.configs.push_back(arena, {"retention.ms", 1, std::nullopt});
  }
  expect_same_response_in_steps(request);
}

TEST_F(Walks, AForwardedDeletionOfAclsIsOneBatch) {
  machine.asked<CreateAclsResponse>(acls(0, many));
  restart_with_steps_of(per_step);
  const std::size_t batches = machine.disk.batches.size();
  forward(1, deletion_of_acls("User:a"));
  EXPECT_GE(steps_until_answered(1), (many + many / 2) / per_step) << "the search, and then the replay";
  EXPECT_EQ(machine.answer<EnvelopeResponse>(1).value().error_code, ErrorCode::none);
  EXPECT_EQ(image().acls().all().size(), many / 2);
  EXPECT_EQ(machine.disk.batches.size(), batches + 1);
}

TEST_F(Walks, DescribeAclsShowsOneMoment) {
  machine.asked<CreateAclsResponse>(acls(0, many));
  machine.ask(1, all_acls());
  const Buffer before = response_on(1);
  restart_with_steps_of(per_step);
  // This change is committed in the middle of the walk.
  machine.ask(2, acls(many, many + 2));
  machine.ask(3, deletion_of_acls("User:b"));
  while (image().acls().all().size() > many / 2 + 1) machine.step(Tick{});
  machine.ask(1, all_acls());
  for (int i = 0; i < 5; ++i) machine.step(Tick{});
  machine.flush();
  ASSERT_TRUE(machine.answered(2) && machine.answered(3));
  ASSERT_FALSE(machine.answered(1));
  steps_until_answered(1);
  EXPECT_EQ(response_on(1), before);
}

TEST_F(Walks, ChangesAndFencesWaitForAWalkOverTheImage) {
  begin_a_walk_over_the_image();
  const Offset end = machine.disk.end();
  ask_to_delete_topic(2, "c");
  expire({2});
  while (!machine.answered(1)) {
    ASSERT_EQ(machine.disk.end(), end);
    machine.step(Tick{});
  }
  EXPECT_EQ(machine.answer<ElectLeadersResponse>(1).value().replica_election_results[2].partition_result.size(),
            many / 2);
  for (int i = 0; i < 5; ++i) finish();
  EXPECT_TRUE(machine.answered(2));
  EXPECT_TRUE(broker(2).fenced);
}

TEST_F(Walks, AClosedConnectionReleasesTheImage) {
  begin_a_walk_over_the_image();
  machine.step(ConnectionClosed{ConnectionId{1, 1, 0}});
  ask_to_delete_topic(2, "balanced");
  EXPECT_EQ(image().topics().find("balanced"), nullptr);
}

TEST_F(Walks, AStopEndsAWalkOverTheImage) {
  begin_a_walk_over_the_image();
  machine.step(Stop{});
  EXPECT_EQ(machine.answer<ElectLeadersResponse>(1).value().error_code, ErrorCode::not_controller);
}

TEST_F(Walks, ANewLeaderComputesTheHmacsOfTokensInSteps) {
  for (std::size_t i = 0; i < many; ++i) {
    forward(1, CreateDelegationTokenRequest{});
    machine.finish_all_writes();
  }
  ASSERT_EQ(image().delegation_tokens().all().size(), many);
  restart_with_steps_of(per_step);
  forward(1, RenewDelegationTokenRequest{});
  EXPECT_GE(steps_until_answered(1), many / per_step);
  forward(1, RenewDelegationTokenRequest{});
  EXPECT_EQ(steps_until_answered(1), 0u);
}

TEST_F(Walks, ALargeChangeOfAclsIsCommittedBeforeTheNextBegins) {
  restart_with_steps_of(per_step);
  machine.ask(1, acls(0, many));
  forward(2, acls(many, many + 1));
  for (std::size_t i = 0; i < many; ++i) machine.step(Tick{});
  EXPECT_EQ(image().acls().all().size(), many);
  finish();
  EXPECT_EQ(image().acls().all().size(), many + 1);
}

}  // namespace
}  // namespace hayward::core
