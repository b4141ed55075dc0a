// Retention waits for replicas that catch up, but not for ever.
#include "log/store/retention_hold.h"

#include "tests/unit/log/log_fixture.h"

namespace hayward::log {
namespace {

class RetentionHoldTest : public LogTest {
 protected:
  void fill() {
    options.retention_bytes = 0;
    options.cache_bytes = 1;
    open_successfully();
    append_many(40, 1);
    for (const std::int64_t offset : {10, 20, 30}) {
      const std::size_t before = snapshots_written.size();
      core::WriteSnapshot order;
      order.id = {Offset{offset}, Epoch{1}};
      order.last_contained_wall_ms = clock.wall_ms();
      order.batches = make_snapshot_batches(1, clock.wall_ms(), 100);
      log->write_snapshot(std::move(order));
      run_until([&] { return snapshots_written.size() > before; });
    }
  }
  // Reads a piece of the second snapshot, and lets five seconds pass.
  bool download_slowly() {
    bool found = false;
    log->read_snapshot({Offset{20}, Epoch{1}}, 10, 10, [&](bool ok, const driver::LogBytes&) { found = ok; });
    run_for_ms(5000);
    return found;
  }
};

TEST_F(RetentionHoldTest, ASnapshotAndTheLogAfterItStayWhileAReplicaReadsThem) {
  fill();
  for (int i = 0; i < 30; ++i) ASSERT_TRUE(download_slowly());
  for (int i = 0; i < 30; ++i) {
    ASSERT_TRUE(read(25, 26).first);
    run_for_ms(5000);
  }
  EXPECT_EQ(starts, (std::vector<std::int64_t>{20}));
  run_for_ms(75'000);
  EXPECT_EQ(starts, (std::vector<std::int64_t>{20, 30}));
}

TEST_F(RetentionHoldTest, AReplicaThatNeverFinishesCannotFillTheDisk) {
  fill();
  int pieces = 0;
  while (pieces < 1000 && download_slowly()) ++pieces;
  EXPECT_NEAR(pieces, 12 * (RetentionHold::max_postponed_checks + 1), 2);
}

}  // namespace
}  // namespace hayward::log
