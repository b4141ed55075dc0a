// Guards the speed of the controller by counts, which do not depend on the machine. A small and a large cluster must
// keep the same limits for the allocations and the memory of a heartbeat and of a partition.
#include <numeric>

#include "engine/core/shards/shard_leases.h"
#include "schemas/messages/create_acls_request.h"
#include "schemas/messages/create_acls_response.h"
#include "schemas/messages/describe_acls_request.h"
#include "schemas/messages/describe_acls_response.h"
#include "schemas/records/frame.h"
#include "schemas/records/topic_record.h"
#include "tests/hostile/meter.h"
#include "tests/unit/engine/core/node/broker_slices.h"

namespace hayward::core {
namespace {

// The parameter is the number of brokers.
class Costs : public BrokerSlices, public ::testing::WithParamInterface<std::int32_t> {
 protected:
  Costs() : BrokerSlices({.bootstrap_features = true}) {
    machine.config.partitions_per_slice = WorkLimits{}.partitions_per_slice;
    machine.restart_and_start();
    start_brokers(GetParam());
    machine.before_step = hostile::begin_measuring;
    machine.after_step = hostile::end_measuring;
  }

  void create(std::int32_t topics, std::int32_t partitions, std::int16_t replicas) {
    for (std::int32_t i = 0; i < topics; ++i) {
      const std::string name = "topic-" + std::to_string(image().topics().all().size());
      CreateTopicsRequest request;
      auto& topic = request.topics.push_back(arena);
      topic.name = name;
      topic.num_partitions = partitions;
      topic.replication_factor = replicas;
      ASSERT_EQ(machine.asked<CreateTopicsResponse>(request).topics[0].error_code, ErrorCode::none);
    }
  }
  void fill(std::int16_t replicas) { create(GetParam() / 4, 400, replicas); }
  std::size_t per_partition(std::size_t count) { return count / image().topics().partition_count(); }
};

TEST_P(Costs, ANewPartition) {
  hostile::reset_meter();
  fill(3);
  EXPECT_LE(per_partition(hostile::cost().allocations), 2U);
  EXPECT_LE(per_partition(image().topics().memory_bytes()), 125U);
}

TEST_P(Costs, ASmallTopic) {
  fill(3);
  hostile::reset_meter();
  create(100, 1, 3);
  EXPECT_LE(hostile::cost().allocations / 100, 40U);
}

TEST_P(Costs, FencingAllBrokers) {
  fill(3);
  std::vector<std::int32_t> all(static_cast<std::size_t>(GetParam()));
  std::iota(all.begin(), all.end(), 1);
  const Offset before = machine.disk.end();
  hostile::reset_meter();
  expire(all);
  finish();
  ASSERT_TRUE(broker(1).fenced);
  EXPECT_EQ(static_cast<std::size_t>(machine.disk.end().value - before.value),
            image().topics().partition_count() + all.size());
  EXPECT_LE(per_partition(hostile::cost().allocations), 3U);
  EXPECT_LE(per_partition(image().topics().memory_bytes()), 145U);
}

TEST_P(Costs, LoadingATopic) {
  const auto count = 50 * static_cast<std::uint64_t>(GetParam());
  Image loaded;
  loaded.set_committed(Offset{INT64_MAX});
  hostile::reset_meter();
  for (std::uint64_t i = 0; i < count; ++i) {
    const std::string name = "a.b_" + std::to_string(i);  // such a name can also collide with others
    Buffer frame;
    records::append_frame(frame, records::TopicRecord{name, TopicId{Uuid{7, i}}}, 0);
    hostile::begin_measuring();
    const bool replayed = loaded.replay(frame, Offset{0}, ReplaySource::snapshot).has_value();
    hostile::end_measuring();
    ASSERT_TRUE(replayed);
  }
  EXPECT_LE(hostile::cost().allocations / count, 2U);
}

TEST_P(Costs, NoSnapshotBeginsUntilTheBrokersAreFenced) {
  fill(3);
  machine.config.snapshot_bytes = 1;
  machine.config.static_configs["metadata.log.max.record.bytes.between.snapshots"] = "1";
  machine.restart_and_start();
  finish();
  const std::size_t before = machine.disk.snapshots.size();
  std::vector<std::int32_t> all(static_cast<std::size_t>(GetParam()));
  std::iota(all.begin(), all.end(), 1);
  expire(all);
  finish();
  finish();
  ASSERT_TRUE(broker(1).fenced);
  ASSERT_EQ(machine.disk.snapshots.size(), before + 1);
  EXPECT_EQ(machine.disk.snapshots.back().id.end, machine.disk.end());
}

TEST_P(Costs, FourReplicasNeedNoHeap) {
  fill(4);
  EXPECT_EQ(partition("topic-0", 0).heap_bytes(), 0U);
}

TEST_P(Costs, ASteadyHeartbeatAllocatesNothing) {
  const MonoTime now = machine.now().mono;
  ShardLeases leases(9000, 2000, now);
  leases.apply(PublishClusterAccess{std::make_shared<const AccessRules>(AuthorizerConfig{})});
  leases.apply(ResetLeases{Epoch{1}});
  leases.apply(SignOfLife{now});
  for (std::int32_t id = 1; id <= GetParam(); ++id) {
    const BrokerIncarnation sender{NodeId{id}, broker(id).epoch};
    leases.apply(GrantLease{sender, Offset{0}, now});
    leases.apply(PublishBroker{sender, false, Offset{0}, {dir(id)}, std::nullopt});
  }
  for (std::int32_t id = 1; id <= GetParam(); ++id) {
    if (id == 2) hostile::reset_meter();  // the first heartbeat also finds out what the client may do
    Buffer body(encoded_size(heartbeat(id), 1));
    Writer writer(body);
    encode(writer, heartbeat(id), 1);
    Request request;
    request.api_key = BrokerHeartbeatRequest::api_key;
    request.api_version = 1;
    request.body = body;
    request.arrival = now;
    hostile::begin_measuring();
    leases.touch(request, machine.disk.end());
    const auto* answer = leases.answer(request, now);
    hostile::end_measuring();
    ASSERT_NE(answer, nullptr);
  }
  EXPECT_EQ(hostile::cost().allocations, 0U);
}

INSTANTIATE_TEST_SUITE_P(Brokers, Costs, ::testing::Values(40, 1000));

// The parameter is the number of ACLs. Each has a topic of its own, and texts that need no allocation.
class AclCosts : public BrokerSlices, public ::testing::WithParamInterface<std::size_t> {
 protected:
  AclCosts() : BrokerSlices({.bootstrap_features = true}) {
    machine.config.authorizer = {true, {"User:ANONYMOUS"}, false};
    machine.restart_and_start();
    for (std::size_t first = 0; first < GetParam(); first += 500) {
      CreateAclsRequest request;
      for (std::size_t i = first; i < first + 500; ++i)
        request.creations.push_back(arena, {2, arena.copy("topic-" + std::to_string(i)), 3, "User:a", "*", 3, 3});
      EXPECT_EQ(machine.asked<CreateAclsResponse>(request).results[0].error_code, ErrorCode::none);
    }
    hostile::reset_meter();
  }
};

TEST_P(AclCosts, ARestart) {
  hostile::begin_measuring();
  machine.restart_and_start();
  hostile::end_measuring();
  ASSERT_EQ(image().acls().all().size(), GetParam());
  EXPECT_LE(hostile::cost().allocations / GetParam(), 3U);
  EXPECT_LE(hostile::cost().peak_bytes / GetParam(), 500U);
}

TEST_P(AclCosts, DescribingAll) {
  machine.before_step = hostile::begin_measuring;
  machine.after_step = hostile::end_measuring;
  machine.ask(1, DescribeAclsRequest{1, std::nullopt, 1, std::nullopt, std::nullopt, 1, 1});
  for (int steps = 0; steps < 1000 && !machine.answered(1); ++steps) machine.step(Tick{});
  ASSERT_EQ(machine.answer<DescribeAclsResponse>(1).value().resources.size(), GetParam());
  EXPECT_LE(hostile::cost().allocations, GetParam() / 50);
  EXPECT_LE(hostile::cost().peak_bytes / GetParam(), 320U);
}

INSTANTIATE_TEST_SUITE_P(Acls, AclCosts, ::testing::Values(5000, 40'000));

}  // namespace
}  // namespace hayward::core
