// Tests heartbeats that arrive at a shard which does not own the lease of the broker. Also tests which shard owns a
// lease.
#include "engine/core/shards/remote_heartbeats.h"

#include <gtest/gtest.h>

#include "engine/core/shards/shard_of_broker.h"
#include "tests/unit/engine/core/shards/leases.h"

namespace hayward::core {
namespace {

// The last contact of a lease that was reported as expired, after the correction.
MonoTime last_contact(const RemoteHeartbeats& heartbeats, BrokerIncarnation of, Offset recorded) {
  LeaseTable::Lease lease{.broker = of, .last_contact = at(0), .offset = recorded, .deadline = at(9000)};
  heartbeats.update(lease);
  return lease.last_contact;
}

// Invariant L1 in docs/internals/invariants.md.
TEST(RemoteHeartbeats, ABrokerWithARecentHeartbeatKeepsItsLease) {
  RemoteHeartbeats heartbeats(9000);
  heartbeats.record(broker(2), Offset{5}, at(3000));
  heartbeats.record(broker(2), Offset{4}, at(3500));  // a late message with an older offset
  heartbeats.record(broker(3, 4), Offset{5}, at(9000));
  heartbeats.record(broker(5), Offset{5}, at(9000));
  EXPECT_EQ(last_contact(heartbeats, broker(2), Offset{5}), at(3000));
  EXPECT_EQ(last_contact(heartbeats, broker(3), Offset{5}), at(0)) << "another epoch";
  EXPECT_EQ(last_contact(heartbeats, broker(4), Offset{5}), at(0)) << "no heartbeat";
  EXPECT_EQ(last_contact(heartbeats, broker(5), Offset{6}), at(0)) << "the offset was too low";
}

TEST(RemoteHeartbeats, RemembersALimitedNumberOfBrokers) {
  RemoteHeartbeats heartbeats(9000);
  for (std::int32_t id = 0; id < 100'000; ++id) heartbeats.record(broker(id), no_offset, at(1));
  heartbeats.record(broker(100'001), no_offset, at(20'000));  // removes the other heartbeats, which are too old
  EXPECT_EQ(last_contact(heartbeats, broker(99'999), no_offset), at(0));
  EXPECT_EQ(last_contact(heartbeats, broker(100'001), no_offset), at(20'000));
}

// Invariant L6 in docs/internals/invariants.md.
TEST(ShardOfBroker, Shard0OwnsNoBrokerIfThereAreOtherShards) {
  for (std::int32_t id : {0, 1, 2, 17, 2147483647, -5}) {
    EXPECT_EQ(shard_of_broker(NodeId{id}, 1), 0);
    EXPECT_EQ(shard_of_broker(NodeId{id}, 2), 1);
    EXPECT_GE(shard_of_broker(NodeId{id}, 4), 1);
    EXPECT_LT(shard_of_broker(NodeId{id}, 4), 4);
  }
  EXPECT_NE(shard_of_broker(NodeId{1}, 4), shard_of_broker(NodeId{2}, 4));
}

}  // namespace
}  // namespace hayward::core
