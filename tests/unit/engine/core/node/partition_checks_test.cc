// The controller checks the invariants C1 to C4 before it writes a partition, but accepts what others have written.
#include <gtest/gtest.h>

#include "engine/core/node/append.h"
#include "engine/core/node/load.h"
#include "schemas/records/partition_change_record.h"
#include "tests/unit/engine/core/node/broker_slices.h"

namespace hayward::core {
namespace {

// Broker 3 is fenced. The partitions of "t" have the brokers 1, 2 and 3 as replicas, and 1 and 2 in their ISR.
class PartitionChecks : public BrokerSlices {
 protected:
  PartitionChecks() : BrokerSlices({.format = Format::static_voters}) {
    start_brokers(4);
    expire({3});
    create_topic("t", 2, {1, 2, 3});
  }

  records::PartitionChangeRecord change(std::int32_t index, std::int32_t leader_id,
                                        std::initializer_list<std::int32_t> isr) {
    records::PartitionChangeRecord record;
    record.topic_id = image().topics().find("t")->id;
    record.partition_id = PartitionIndex{index};
    record.leader = NodeId{leader_id};
    record.isr = Array<NodeId>();
    for (const std::int32_t id : isr) record.isr.push_back(arena, NodeId{id});
    return record;
  }

  std::vector<std::pair<std::string, records::PartitionChangeRecord>> wrong_changes() {
    return {{"C1: ", change(0, 1, {2})},
            {"C2: ", change(0, 1, {1, 4})},
            {"C3: ", change(0, 1, {1, 3})},
            {"C3: ", change(0, -1, {})},
            {"C4: ", change(0, 3, {1, 3})}};
  }
};

TEST_F(PartitionChecks, ARequestIsRefusedAndOwnWorkLeavesThePartitionOut) {
  for (const auto& [rule, wrong] : wrong_changes()) {
    SCOPED_TRACE(rule);
    NodeState node(machine.config, machine.disk.state());
    for (const BatchPtr& batch : machine.disk.batches) ASSERT_TRUE(load_log_batch(node, batch->bytes));
    RecordList list = new_records(node);
    list.add(change(1, 1, {1, 2}));
    list.add(wrong);
    list.add(change(1, 1, {1}));

    Effects out;
    EXPECT_EQ(append_records(node, list, machine.now(), out), ErrorCode::unknown_server_error);
    ASSERT_EQ(out.size(), 1u);
    EXPECT_TRUE(std::get<LogLine>(out[0]).text.contains(rule + "topic t partition 0"));
    EXPECT_EQ(node.image.hash(), image().hash());

    out.clear();
    append_own_records(node, list, machine.now(), out);
    ASSERT_EQ(out.size(), 2u);
    EXPECT_TRUE(std::get<LogLine>(out[0]).text.contains(rule + "topic t partition 0"));
    EXPECT_EQ(changes_in(describe(out[1])), 2u);
    EXPECT_EQ(check(node.image), std::nullopt);
  }
}

TEST_F(PartitionChecks, AnOddPartitionInTheLogIsLoadedAndDoesNotBlockFencing) {
  const Disk healthy = machine.disk;
  for (const auto& [rule, odd] : wrong_changes()) {
    SCOPED_TRACE(rule);
    machine.disk = healthy;
    BatchBuilder builder(healthy.end(), healthy.batches.back()->epoch, 0);
    Buffer frame;
    records::append_frame(frame, odd, 0);
    builder.add(std::nullopt, frame);
    const Buffer batch = builder.finish();
    machine.disk.batches.push_back(raft::copy_of(*parse_batch_header(batch), batch));
    machine.boot_and_start();
    expire({1});
    EXPECT_TRUE(broker(1).fenced);
    EXPECT_EQ(std::ranges::count(partition("t", 1).isr(), NodeId{1}), 0);
    if (!rule.starts_with("C1")) {  // fencing finds the partitions of a broker by their ISR
      EXPECT_EQ(led_by(1), 0u);
    }
  }
}

}  // namespace
}  // namespace hayward::core
