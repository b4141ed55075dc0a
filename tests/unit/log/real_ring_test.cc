// Tests the log with a real ring and a real file system instead of the simulator: append, new segments, snapshot,
// quorum-state, an orderly end, an abrupt end, and a restart after each.
#include <unistd.h>

#include <filesystem>
#include <functional>
#include <vector>

#include "tests/unit/log/log_fixture.h"
#include "tests/unit/real_port.h"
#include "tests/unit/temporary_folder.h"

namespace hayward::log {
namespace {

class RealLog : public testing::Test {
 protected:
  void SetUp() override { port = open_real_port(); }
  void TearDown() override {
    log.reset();
    port.reset();
  }

  void open() {
    LogOptions options;
    options.directory = directory.string();
    options.segment_bytes = 8000;
    auto opened = Log::open(*port, options);
    ASSERT_TRUE(opened.has_value()) << opened.error().to_line();
    log = std::move(*opened);
    log->start(
        {.flushed = [this](Offset o) { flushed = o.value; },
         .quorum_state_persisted = [this](std::uint64_t token) { persisted = token; },
         .snapshot_batches_written = {},
         .snapshot_written = [this](core::SnapshotId, bool ok, std::int64_t size) { snapshot_bytes = ok ? size : -1; },
         .log_start_moved = {},
         .failed = [this](std::string reason) { failure = std::move(reason); },
         .note = {}});
  }
  void run_until(const std::function<bool()>& done) {
    while (!done() && failure.empty()) port->run_once(true);
    ASSERT_EQ(failure, "");
  }
  void close() {
    bool closed = false;
    log->close([&closed] { closed = true; });
    run_until([&closed] { return closed; });
    log.reset();
  }
  // Runs in a separate process, which exits abruptly when everything is flushed.
  void write_and_exit(const std::vector<BatchPtr>& batches, const core::QuorumState& state) {
    port = open_real_port();
    open();
    log->persist_quorum_state(state, 7);
    for (const BatchPtr& batch : batches) log->append(batch);
    run_until([&] { return flushed == batches.back()->last.value + 1 && persisted == 7; });
    _exit(HasFailure() ? 1 : 0);
  }
  // Returns the bytes of all batches in the log. Counts the batches of the snapshot, but does not return them.
  Buffer replayed() {
    Buffer all;
    snapshot_batches = 0;
    const auto done = log->replay_now(
        [this](Bytes) {
          ++snapshot_batches;
          return std::expected<void, std::string>();
        },
        [&all](Bytes batch) {
          all.insert(all.end(), batch.begin(), batch.end());
          return std::expected<void, std::string>();
        });
    EXPECT_TRUE(done.has_value()) << done.error().to_line();
    return all;
  }
  std::size_t files_that_end_with(std::string_view suffix) const {
    std::size_t count = 0;
    for (const auto& entry : std::filesystem::directory_iterator(directory / partition_directory_name))
      if (entry.path().filename().string().ends_with(suffix)) ++count;
    return count;
  }

  const TemporaryFolder temporary;
  const std::filesystem::path directory = temporary.path();
  std::unique_ptr<ring::Port> port;
  std::unique_ptr<Log> log;
  std::int64_t flushed = 0;
  std::uint64_t persisted = 0;
  std::int64_t snapshot_bytes = 0;
  int snapshot_batches = 0;
  std::string failure;
};

TEST_F(RealLog, ManyReplicasThatCatchUpNeedFewDescriptors) {
  ASSERT_NO_FATAL_FAILURE(open());
  core::QuorumState state;
  state.epoch = Epoch{1};
  log->persist_quorum_state(state, 1);
  log->append(make_control_batch(0, 1));
  for (std::int64_t base = 1; base < 60; ++base) log->append(make_batch(base, 1, 1, 500));
  run_until([this] { return flushed == 60; });
  close();  // empties the cache
  ASSERT_NO_FATAL_FAILURE(open());
  const core::SnapshotId snapshot{Offset{40}, Epoch{1}};
  log->write_snapshot({snapshot, 1'750'000'000'000, make_snapshot_batches(1, 1'750'000'000'000)});
  run_until([this] { return snapshot_bytes != 0; });

  const auto descriptors = [] { return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {}); };
  const auto before = descriptors();
  auto most = before;
  int reads = 0;
  const auto done = [&](bool ok, const driver::LogBytes&) {
    EXPECT_TRUE(ok);
    ++reads;
  };
  for (int replica = 0; replica < 100; ++replica) {
    log->read(Offset{replica % 30}, Offset{60}, 1000, done);
    log->read_snapshot(snapshot, 1, 10, done);
  }
  run_until([&] {
    most = std::max(most, descriptors());
    return reads == 200;
  });
  EXPECT_LE(most - before, max_files_for_replicas);
  close();
}

TEST_F(RealLog, HasTheSameContentAfterEachRestart) {
  core::QuorumState state;
  state.epoch = Epoch{1};
  std::vector<BatchPtr> batches = {make_control_batch(0, 1)};
  for (std::int64_t base = 1; base < 60; ++base) batches.push_back(make_batch(base, 1, 1, 500));
  Buffer written;
  for (const BatchPtr& batch : batches) written.insert(written.end(), batch->bytes.begin(), batch->bytes.end());
  port.reset();  // a ring belongs to one thread, so the child could not even close it
  ASSERT_EXIT(write_and_exit(batches, state), testing::ExitedWithCode(0), "");
  port = open_real_port();
  EXPECT_GE(files_that_end_with(log_suffix), 4u) << "the log must have several segments";

  ASSERT_NO_FATAL_FAILURE(open());
  EXPECT_EQ(log->state().end, Offset{60});
  ASSERT_TRUE(log->state().quorum_state);
  EXPECT_EQ(*log->state().quorum_state, state);
  EXPECT_EQ(replayed(), written);
  log->write_snapshot({{Offset{40}, Epoch{1}}, 1'750'000'000'000, make_snapshot_batches(1, 1'750'000'000'000)});
  run_until([this] { return snapshot_bytes != 0; });
  EXPECT_GT(snapshot_bytes, 0);
  log->truncate(Offset{55});
  const BatchPtr other = make_batch(55, 1, 2);
  log->append(other);
  flushed = 0;
  run_until([this] { return flushed == 57; });
  close();

  ASSERT_NO_FATAL_FAILURE(open());
  EXPECT_EQ(log->state().end, Offset{57});
  ASSERT_EQ(log->state().snapshots.size(), 1u);
  EXPECT_EQ(log->state().snapshots[0].size, snapshot_bytes);
  Buffer kept;
  batches.resize(55);
  batches.push_back(other);
  for (std::size_t i = 40; i < batches.size(); ++i)
    kept.insert(kept.end(), batches[i]->bytes.begin(), batches[i]->bytes.end());
  EXPECT_EQ(replayed(), kept) << "the batches after the snapshot";
  EXPECT_EQ(snapshot_batches, 3);
  close();
}

}  // namespace
}  // namespace hayward::log
