// Replicas that catch up share one budget of memory, and those that do not read hold up nobody for long.
#include "engine/host/driver/replica_reads.h"

#include <map>
#include <set>

#include "engine/base/prng.h"
#include "tests/unit/engine/host/driver/fakes.h"

namespace hayward::driver {
namespace {

constexpr std::int32_t mebibyte = 1 << 20;

// The disk, and the replicas with their sockets. The log has batches of 1 MiB, and is in memory from offset 100 on.
class ReplicaReadsTest : public ::testing::Test, public LogPort, public NetPort {
 protected:
  ReplicaReadsTest() { reads_.attach(*this, *this); }

  void ask_snapshot(std::uint32_t slot, bool voter = false) {
    reads_.add(core::ReplyWithSnapshotBytes{{slot, 1, 0}, {}, {}, {}, 0, mebibyte, voter});
  }
  void ask_log(std::uint32_t slot, std::int64_t from, bool voter = false) {
    reads_.add(core::ReplyWithRecords{{slot, 1, 0}, {}, {}, Offset{from}, Offset{200}, mebibyte, true, voter});
  }
  void run(int iterations) {
    for (int i = 0; i < iterations; ++i) {
      port_.now += ms_to_ns(1);
      for (auto& [size, done] : std::exchange(disk_, {})) done(true, piece(size));
      reads_.end_iteration();
    }
  }
  std::size_t unsent_bytes() const {
    std::size_t sum = 0;
    for (const auto& [slot, slice] : unsent_) sum += slice.parts[0].size();
    return sum;
  }
  LogBytes piece(std::int32_t size) const {
    return {{Bytes(content_).first(static_cast<std::size_t>(size))}, std::make_shared<int>()};
  }

  bool has_in_memory(Offset offset) const override { return offset >= Offset{100}; }
  void read(Offset from, Offset, std::int32_t max_bytes, ReadDone done) override {
    last_max_bytes_ = max_bytes;
    if (has_in_memory(from)) done(true, piece(100));
    else disk_.emplace_back(mebibyte, std::move(done));
  }
  void read_history(const std::string&, std::int64_t, std::int32_t, ReadDone done) override { done(true, {}); }
  void read_snapshot(core::SnapshotId, std::int64_t, std::int32_t length, ReadDone done) override {
    disk_.emplace_back(length, std::move(done));
  }
  void reply_with_log_bytes(core::ConnectionId to, Buffer, LogBytes slice, Buffer, bool) override {
    unsent_[to.slot] = std::move(slice);
  }
  void close_connection(core::ConnectionId connection, const std::string&) override {
    closed_.insert(connection.slot);
    reads_.forget(connection);
  }
  void cut_off(core::ConnectionId connection) override {
    unsent_.erase(connection.slot);
    close_connection(connection, "");
  }
  void append(BatchPtr) override {}
  void persist_quorum_state(const core::QuorumState&, std::uint64_t) override {}
  void truncate(Offset) override {}
  void write_snapshot(core::WriteSnapshot&&) override {}
  void write_snapshot_part(core::WriteSnapshotPart&&) override {}
  void close(std::function<void()>) override {}
  void reply(core::ConnectionId, Buffer) override {}
  void reply_with_copy(core::ConnectionId, Bytes) override {}
  void adopt(Handover&&) override {}
  void moved_connection_closed(const core::ClientAddress&) override {}
  void stop(std::function<void()>) override {}

  FakePort port_;
  ReplicaReads reads_{port_, Settings{}};
  const Buffer content_ = Buffer(mebibyte);
  std::vector<std::pair<std::int32_t, ReadDone>> disk_;
  std::map<std::uint32_t, LogBytes> unsent_;
  std::set<std::uint32_t> closed_;
  std::int32_t last_max_bytes_ = 0;
};

TEST_F(ReplicaReadsTest, AThousandReplicasAreServedWithinTheBudget) {
  Prng prng(1);
  for (std::uint32_t slot = 0; slot < 1000; ++slot) slot % 4 == 0 ? ask_log(slot, 5) : ask_snapshot(slot);
  std::size_t served = 0;
  for (int i = 0; i < 1500 && served < 1000; ++i) {
    run(1);
    ASSERT_LE(unsent_bytes(), 24u << 20);
    served += std::erase_if(unsent_, [&](const auto&) { return prng.chance(1, 20); });
  }
  EXPECT_EQ(served, 1000u);
  EXPECT_TRUE(closed_.empty());
  EXPECT_EQ(reads_.end_iteration(), INT64_MAX);
}

TEST_F(ReplicaReadsTest, ASingleReplicaGetsWholePiecesAndMayBeSlow) {
  ask_snapshot(1);
  run(10'000);
  EXPECT_EQ(unsent_bytes(), 1u << 20);
  EXPECT_TRUE(closed_.empty());
}

TEST_F(ReplicaReadsTest, ACrowdGetsSmallPiecesWithoutWaitingForLargeOnes) {
  for (std::uint32_t slot = 1000; slot < 1007; ++slot) ask_snapshot(slot);  // these never read
  for (std::uint32_t slot = 0; slot < 200; ++slot) ask_snapshot(slot);
  std::size_t served = 0;
  for (int round = 0; round < 200 / 8 + 1; ++round) {
    run(1);
    served += std::erase_if(unsent_, [&](const auto& sent) { return sent.first < 1000; });
  }
  EXPECT_EQ(served, 200U);
}

TEST_F(ReplicaReadsTest, PiecesFromMemoryShrinkOnlyIfThereAreManyObserversAndNeverForVoters) {
  const auto piece_bytes = [&](std::size_t observers, bool voter) {
    reads_.add(core::ReplyWithRecords{{1, 1, 0}, {}, {}, Offset{100}, Offset{200}, mebibyte, true, voter, observers});
    return last_max_bytes_;
  };
  EXPECT_EQ(piece_bytes(64, false), mebibyte);
  EXPECT_EQ(piece_bytes(256, false), mebibyte / 4);
  EXPECT_EQ(piece_bytes(5000, false), mebibyte / 8);
  EXPECT_EQ(piece_bytes(5000, true), mebibyte);
}

TEST_F(ReplicaReadsTest, ReplicasThatKeepTheLargePiecesDelayOthersOnlyOnceAndBriefly) {
  for (std::uint32_t slot = 10; slot < 18; ++slot) ask_snapshot(slot);
  run(60);
  for (int piece = 0; piece < 100; ++piece) {
    ask_snapshot(1);
    run(1);
    ASSERT_EQ(unsent_.erase(1), 1U);
  }
  EXPECT_TRUE(closed_.empty());
}

TEST_F(ReplicaReadsTest, StalledReplicasNeverDelayVotersAndDelayOthersForOneTimeout) {
  for (std::uint32_t slot = 10; slot < 1010; ++slot) ask_log(slot, 5);
  run(100);
  ask_log(1, 5, true);
  ask_snapshot(2, true);
  ask_log(3, 100);
  ask_snapshot(4);
  run(1);
  for (const std::uint32_t slot : {1u, 2u, 3u}) EXPECT_EQ(unsent_.erase(slot), 1u) << slot;
  EXPECT_FALSE(unsent_.contains(4));
  EXPECT_TRUE(closed_.empty());
  run(2000);
  ASSERT_TRUE(closed_.contains(4));
  ask_snapshot(5);  // the same replica, on a new connection
  run(3);
  EXPECT_TRUE(unsent_.contains(5));
}

TEST_F(ReplicaReadsTest, ResponsesFromMemoryAreSentInSlices) {
  for (std::uint32_t slot = 0; slot < 100; ++slot) ask_log(slot, 100);
  EXPECT_EQ(reads_.end_iteration(), port_.now);
  EXPECT_EQ(unsent_.size(), 8u);
  run(1);
  EXPECT_EQ(unsent_.size(), 16u);
  reads_.stop();
  EXPECT_EQ(unsent_.size(), 100u);
}

TEST_F(ReplicaReadsTest, NothingIsReadForClosedConnectionsOrAfterTheStop) {
  for (std::uint32_t slot = 0; slot < 10; ++slot) ask_snapshot(slot);
  reads_.forget({8, 1, 0});
  reads_.stop();
  run(3);
  EXPECT_EQ(unsent_.size(), 8u);
  EXPECT_EQ(closed_, std::set<std::uint32_t>{9});
}

}  // namespace
}  // namespace hayward::driver
