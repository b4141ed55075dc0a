// How long a change waits for the broker that has forwarded it.
#include "engine/core/node/requests/forwarded_changes.h"

#include "engine/core/broker_alias.h"
#include "schemas/messages/alter_client_quotas_request.h"
#include "schemas/messages/alter_client_quotas_response.h"
#include "schemas/messages/delete_topics_request.h"
#include "schemas/messages/delete_topics_response.h"
#include "schemas/messages/envelope_request.h"
#include "schemas/messages/envelope_response.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/list_partition_reassignments_request.h"
#include "tests/unit/engine/core/node/broker_slices.h"
#include "tests/unit/engine/core/node/envelope.h"

namespace hayward::core {
namespace {

constexpr std::int64_t linger_ms = 25, apply_ms = 1;
constexpr std::int32_t forwarder = 2, other = 3;

class ForwardedChanges : public BrokerSlices {
 protected:
  ForwardedChanges() {
    machine.config.linger_ms = linger_ms;
    machine.restart_and_start();
    start_brokers(3);  // broker 1 has the id of the voter
    for (const std::int32_t broker : {forwarder, other}) forward_many(broker, 0);
  }

  AlterClientQuotasRequest quota(std::string_view key = "producer_byte_rate", double value = 1024) {
    AlterClientQuotasRequest request;
    auto& entry = request.entries.push_back(arena);
    entry.entity.push_back(arena, {.entity_type = "user", .entity_name = "alice"});
    entry.ops.push_back(arena, {.key = key, .value = value, .remove = false});
    return request;
  }
  CreateTopicsRequest topic(std::string_view name, std::int32_t partitions = 1) {
    CreateTopicsRequest request;
    request.topics.push_back(arena, {.name = name, .num_partitions = partitions, .replication_factor = 3});
    return request;
  }
  template <class Request>
  void forward(const Request& request, std::int32_t broker = forwarder, std::uint32_t slot = 1) {
    const Buffer data = inner(request), who = principal(), address(4);
    machine.client_id = std::to_string(broker);
    machine.ask(slot, EnvelopeRequest{data, Bytes(who), address});
    machine.flush();
  }
  // A shard has answered this fetch.
  void fetch(NodeId replica, std::int64_t lacking = 0) {
    const Offset end = machine.disk.end();
    machine.step(ObserverContacts{machine.node().view().epoch,
                                  {{replica, {}, Offset{end.value - lacking}, end, machine.now()}}});
  }
  FetchRequest fetch_request(std::int32_t replica) {
    FetchRequest request;
    request.replica_state.replica_id = NodeId{replica};
    request.max_wait_ms = 500;
    auto& asked = request.topics.push_back(arena);
    asked.topic_id = metadata_topic_id;
    auto& partition = asked.partitions.push_back(arena);
    partition.current_leader_epoch = partition.last_fetched_epoch = machine.node().view().epoch;
    partition.fetch_offset = partition.high_watermark = machine.disk.end();
    return request;
  }
  // The broker fetches each change after this delay.
  void forward_many(std::int32_t broker, std::int64_t delay_ms, int count = 40) {
    for (int i = 0; i < count; ++i) {
      forward(quota("producer_byte_rate", ++changes), broker);
      machine.advance_time_ms(delay_ms);
      fetch(NodeId{broker});
      ms_until_answered();
    }
  }
  std::int64_t wait_after_replicas(std::int32_t broker) {
    create_topic(arena.copy("t" + std::to_string(++changes)), 3, {broker});
    const std::string_view name = arena.copy("next" + std::to_string(changes));
    forward(topic(name), broker);
    const std::int64_t waited_ms = ms_until_exists(name);
    machine.advance_time_ms(1000);
    return waited_ms;
  }
  // Forwards one change after the other, and returns when the last wait has ended.
  std::int64_t ms_of_waiting_changes() {
    for (std::int64_t ms = 0;; ms += linger_ms + apply_ms) {
      const std::size_t before = machine.disk.batches.size();
      forward(quota("producer_byte_rate", ++changes));
      const std::int64_t waited_ms = ms_until([&] {
        const auto& batches = machine.disk.batches;
        return batches.size() > before && describe_batch(batches.back()->bytes).contains("ClientQuota");
      });
      fetch(NodeId{forwarder});
      EXPECT_EQ(ms_until_answered(), apply_ms);
      if (waited_ms != linger_ms) return ms + waited_ms;
    }
  }
  std::int64_t ms_until(const std::function<bool()>& condition) {
    std::int64_t ms = 0;
    for (; !condition() && ms < 1000; ++ms) {
      machine.advance_time_ms(1);
      machine.flush();
    }
    return ms;
  }
  std::int64_t ms_until_answered(std::uint32_t slot = 1) {
    return ms_until([&] { return machine.answered(slot); });
  }
  std::int64_t ms_until_exists(std::string_view name) {
    return ms_until([&] { return image().topics().find(name) != nullptr; });
  }

  int changes = 0;
};

TEST_F(ForwardedChanges, TheResponseWaitsForTheFetchOfItsBrokerAndAMomentMore) {
  forward(quota());
  fetch(NodeId{other});
  fetch(NodeId{forwarder}, 1);
  machine.advance_time_ms(10);
  fetch(NodeId{forwarder});
  EXPECT_EQ(ms_until_answered(), apply_ms);
  EXPECT_EQ(machine.answer<EnvelopeResponse>(1).value().error_code, ErrorCode::none);
}

TEST_F(ForwardedChanges, TheBrokerGetsTheRecordsFirstAndItsFetchAtTheControllerCounts) {
  machine.ask(5, fetch_request(other));
  machine.ask(6, fetch_request(forwarder));
  std::vector<std::uint32_t> served;
  std::vector<NodeId> awaited;
  machine.watch = [&](const Effect& effect) {
    if (const auto* reply = std::get_if<ReplyWithRecords>(&effect)) served.push_back(reply->connection.slot);
    if (const auto* published = std::get_if<PublishLog>(&effect)) awaited = published->awaited;
  };
  forward(quota());
  EXPECT_EQ(served, (std::vector<std::uint32_t>{6, 5}));
  EXPECT_EQ(awaited, std::vector{NodeId{forwarder}});
  machine.ask(6, fetch_request(forwarder));
  EXPECT_EQ(ms_until_answered(), apply_ms);
}

TEST_F(ForwardedChanges, OnACombinedNodeOnlyTheFetchUnderTheAliasCounts) {
  forward(quota(), 1);
  fetch(NodeId{1});
  machine.advance_time_ms(10);
  fetch(alias_of(NodeId{1}));
  EXPECT_EQ(ms_until_answered(), apply_ms);
}

TEST_F(ForwardedChanges, WithoutAFetchTheLingerEndsTheWaitAndNoOtherRequestWaits) {
  const Buffer data = inner(quota()), who = principal(), address(4);
  machine.ask(1, EnvelopeRequest{data, Bytes(who), address});
  machine.ask(2, quota("consumer_byte_rate"));
  machine.advance_time_ms(100);  // a slow disk must not use up the broker's time
  machine.flush();
  EXPECT_TRUE(machine.answered(2));
  fetch(no_node);
  EXPECT_EQ(ms_until_answered(), linger_ms);
}

TEST_F(ForwardedChanges, AChangeWaitsNeitherForItsOwnReplicasNorForThoseOfOtherBrokers) {
  create_topic("elsewhere", 3, {other});
  forward(topic("first", 3));
  EXPECT_EQ(ms_until_exists("first"), 0);
  fetch(NodeId{forwarder});
  EXPECT_EQ(ms_until_answered(), apply_ms);
}

// The broker's quick fetches say nothing about its disk.
TEST_F(ForwardedChanges, ChangesWaitAsUnderJavaForAWhileAfterTheirBrokerHasGotOrLostReplicas) {
  create_topic("one", 1, {forwarder});
  EXPECT_EQ(ms_of_waiting_changes(), 50);
  DeleteTopicsRequest deletion;
  deletion.timeout_ms = 30'000;
  deletion.topics.push_back(arena, {.name = "one"});
  machine.asked<DeleteTopicsResponse>(deletion);
  EXPECT_EQ(ms_of_waiting_changes(), 100);
  for (const char* name : {"a", "b"}) create_topic(name, 20, {forwarder});
  EXPECT_EQ(ms_of_waiting_changes(), 400);
  create_topic("huge", 1000, {forwarder});
  finish();
  EXPECT_EQ(ms_of_waiting_changes(), 5000);
}

TEST_F(ForwardedChanges, ChangesWaitForAWhileAfterLeadersHaveChanged) {
  machine.config.partitions_per_slice = 20;
  machine.restart_and_start();
  create_topic("t", 20, {other, forwarder});
  machine.advance_time_ms(1000);
  expire({other});
  finish();
  EXPECT_EQ(ms_of_waiting_changes(), 100);
}

TEST_F(ForwardedChanges, ABrokerThatIsAlwaysBusyDelaysAChangeOnlyByTheLinger) {
  create_topic("t", 10, {forwarder});
  forward(topic("late"));
  int others = 0;
  EXPECT_EQ(ms_until([&] {
              create_topic(arena.copy("t" + std::to_string(++others)), 10, {forwarder});
              return image().topics().find("late") != nullptr;
            }),
            linger_ms);
  fetch(NodeId{forwarder});
  EXPECT_EQ(ms_until_answered(), apply_ms);
}

TEST_F(ForwardedChanges, ABrokerThatHasBecomeSlowGetsMoreThanTheLingerButADistantOneDoesNot) {
  forward_many(forwarder, 20, 20);
  EXPECT_EQ(wait_after_replicas(forwarder), 2 * linger_ms);
  create_topic("slow", 1, {forwarder});
  machine.advance_time_ms(90);
  EXPECT_EQ(ms_of_waiting_changes(), 10) << "its work lasts twice as long too";
  machine.advance_time_ms(10'000);
  EXPECT_EQ(wait_after_replicas(forwarder), linger_ms) << "without recent delays, it gets Java's time";
  forward_many(forwarder, 20);
  EXPECT_EQ(wait_after_replicas(forwarder), linger_ms);
}

TEST_F(ForwardedChanges, TheBrokerOfJavasCombinedNodeWaitsOnlyAfterTheCommit) {
  EXPECT_EQ(wait_after_replicas(1), 0);
  fetch(alias_of(NodeId{1}));
  EXPECT_EQ(wait_after_replicas(1), linger_ms);
}

TEST_F(ForwardedChanges, ARequestThatChangesNothingWaitsNeitherForABusyBrokerNorAfterOthersCommits) {
  create_topic("exists", 10, {forwarder});
  CreateTopicsRequest trial = topic("new");
  trial.validate_only = true;
  auto answered = [&, rate = 1024.0](const auto& request) mutable {
    machine.ask(2, quota("consumer_byte_rate", ++rate));
    forward(request);
    return machine.answered(1);
  };
  EXPECT_TRUE(answered(trial));
  EXPECT_TRUE(answered(topic("exists")));
  EXPECT_TRUE(answered(topic("not/valid")));
  EXPECT_TRUE(answered(ListPartitionReassignmentsRequest{}));
}

TEST_F(ForwardedChanges, AShortTimeoutMovesTheWaitBehindTheCommit) {
  create_topic("t", 3, {forwarder});
  CreateTopicsRequest hurried = topic("hurried");
  hurried.timeout_ms = 5;
  forward(hurried);
  EXPECT_EQ(ms_until_exists("hurried"), 0);
  fetch(NodeId{forwarder});
  EXPECT_EQ(ms_until_answered(), linger_ms);
}

TEST_F(ForwardedChanges, ARequestWithALoggerIsDecidedOnlyOnce) {
  create_topic("t", 3, {forwarder});
  IncrementalAlterConfigsRequest request;
  request.resources.push_back(arena, {.resource_type = 2, .resource_name = "t"})
      .configs.push_back(arena, {.name = "retention.ms", .value = "1000"});
  request.resources.push_back(arena, {.resource_type = 8, .resource_name = "1"})
      .configs.push_back(arena, {.name = "root", .value = "DEBUG"});
  const Offset before = machine.disk.end();
  forward(request);
  EXPECT_GT(machine.disk.end(), before);
}

TEST_F(ForwardedChanges, ARequestThatHasWaitedIsChargedOnce) {
  machine.asked<AlterClientQuotasResponse>(quota("controller_mutation_rate", 1));
  create_topic("t", 3, {forwarder});
  forward(topic("more-than-a-full-bucket", 50));
  EXPECT_EQ(ms_until_exists("more-than-a-full-bucket"), linger_ms);
}

TEST_F(ForwardedChanges, AStoppingNodeAnswersBothKindsOfWaitUnlessTheConnectionHasClosed) {
  forward(quota(), forwarder, 1);
  forward(topic("written", 3), other, 2);
  forward(topic("refused"), forwarder, 3);
  forward(topic("abandoned"), other, 4);
  for (const std::uint32_t slot : {2u, 4u}) machine.step(ConnectionClosed{{slot, 1, 0}});
  machine.step(Stop{});
  EXPECT_EQ(ms_until([&] { return machine.stopped(); }), linger_ms);
  EXPECT_EQ(machine.answer<EnvelopeResponse>(1).value().error_code, ErrorCode::none);
  EXPECT_EQ(machine.answer<EnvelopeResponse>(3).value().error_code, ErrorCode::not_controller);
  EXPECT_FALSE(machine.answered(2) || machine.answered(4));
  EXPECT_EQ(image().topics().all().size(), 1u);
}

}  // namespace
}  // namespace hayward::core
