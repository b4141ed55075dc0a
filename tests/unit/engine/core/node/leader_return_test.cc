// A broker that has returned gets its leaderships back, each one when its replica is in sync.
#include "schemas/messages/alter_partition_request.h"
#include "schemas/messages/alter_partition_response.h"
#include "tests/unit/engine/core/node/broker_slices.h"

namespace hayward::core {
namespace {

class ReturnOfLeaders : public BrokerSlices {
 protected:
  static constexpr std::int32_t period_s = 10;

  // Broker 1 is the preferred leader of every second partition. It is unfenced again, but in no ISR.
  void lose_and_return(std::int32_t partitions) {
    machine.config.leader_imbalance_check_interval_s = period_s;
    machine.config.partitions_per_slice = 64;
    machine.restart_and_start();
    start_brokers(2);
    create_topic("t", partitions, {1, 2});
    expire({1});
    finish();
    beat(1);
  }
  void catch_up(std::int32_t from, std::int32_t to) {
    const std::size_t before = in_isr_of(1);
    for (std::int32_t index = from; index < to; ++index) {
      AlterPartitionRequest request;
      request.broker_id = NodeId{2};
      request.broker_epoch = broker(2).epoch;
      auto& topic = request.topics.push_back(arena);
      topic.topic_id = image().topics().find("t")->id;
      auto& item = topic.partitions.push_back(arena);
      item.partition_index = PartitionIndex{index};
      item.leader_epoch = partition("t", index).leader_epoch;
      item.partition_epoch = partition("t", index).partition_epoch;
      for (const std::int32_t id : {2, 1}) item.new_isr_with_epochs.push_back(arena, {NodeId{id}, broker(id).epoch});
      machine.asked<AlterPartitionResponse>(request);
    }
    ASSERT_EQ(in_isr_of(1), before + static_cast<std::size_t>(to - from));
  }
  std::size_t led_after_s(std::int32_t seconds) {
    for (std::int32_t i = 0; i < seconds; ++i) {
      machine.advance_time_ms(1000);
      finish();
    }
    return led_by(1);
  }
};

TEST_F(ReturnOfLeaders, HasBatchesAsLargeAsKafkas) {
  lose_and_return(2400);
  catch_up(0, 2400);
  const std::size_t before = machine.disk.batches.size();
  EXPECT_EQ(led_after_s(period_s), 1200u);
  EXPECT_EQ(changes_per_batch(before), (std::vector<std::size_t>{1000, 200}));
}

TEST_F(ReturnOfLeaders, ReplicasThatAreBehindDoNotSplitABatch) {
  machine.config.partitions_per_scan = 100;
  lose_and_return(2400);
  for (std::int32_t index = 0; index < 2400; index += 20) catch_up(index, index + 1);
  const std::size_t before = machine.disk.batches.size();
  EXPECT_EQ(led_after_s(period_s), 120u);
  EXPECT_EQ(changes_per_batch(before), (std::vector<std::size_t>{100, 20}));
}

TEST_F(ReturnOfLeaders, AReplicaThatStaysBehindDelaysOnlyItsOwnPartition) {
  lose_and_return(6);
  catch_up(0, 4);
  EXPECT_EQ(led_after_s(period_s), 2u);
  EXPECT_EQ(partition("t", 4).leader, NodeId{2});
  catch_up(4, 5);
  EXPECT_EQ(led_after_s(period_s), 3u) << "partition 5 is still behind";
}

TEST_F(ReturnOfLeaders, CanBeSwitchedOff) {
  machine.config.auto_leader_rebalance_enable = false;
  lose_and_return(6);
  catch_up(0, 6);
  EXPECT_EQ(led_after_s(2 * period_s), 0u);
}

}  // namespace
}  // namespace hayward::core
