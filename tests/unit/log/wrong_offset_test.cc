// No checksum covers the offset of a batch. A wrong one must neither add records to the log nor hide a loss.
#include <string>

#include "tests/unit/log/log_fixture.h"

namespace hayward::log {
namespace {

class WrongOffset : public LogTest {
 protected:
  static constexpr std::int64_t batches = 5;

  void write_log(std::int64_t snapshot_end, std::size_t value_bytes) {
    open_successfully();
    append_many(batches, 1, value_bytes);
    close();
    std::string file;
    for (const Buffer& batch : make_snapshot_batches(1, 5)) file += as_text(batch);
    disk.put(path(snapshot_file_name({Offset{snapshot_end}, Epoch{1}})), file);
  }

  const std::string segment = path(segment_file_name(Offset{0}, log_suffix));
};

class WrongOffsetBelow : public WrongOffset, public testing::WithParamInterface<std::int64_t> {};

TEST_P(WrongOffsetBelow, TheSnapshotChangesNoRecord) {
  write_log(GetParam(), 20);
  const sim::SimDisk intact = disk;
  const auto batch_bytes = std::ssize(disk.content(segment)) / batches;
  for (std::int64_t batch = 0; batch < GetParam(); ++batch) {
    for (unsigned bit = 0; bit < 4; ++bit) {
      for (const bool has_mark : {true, false}) {
        SCOPED_TRACE(testing::Message() << "batch " << batch << ", bit " << bit << ", flush mark " << has_mark);
        disk = intact;
        new_port();
        disk.file(segment)->flip_bit(static_cast<std::size_t>(batch * batch_bytes) + sizeof(Offset) - 1, bit);
        if (!has_mark) disk.put(path(flush_mark_name), "");
        ASSERT_EQ(open(), "");
        ASSERT_EQ(log->state().end, Offset{batches});
        ASSERT_EQ(std::ssize(replayed()), batches - GetParam());
        close();
      }
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Snapshots, WrongOffsetBelow, testing::Values(3, 4, 5));

// Java's controller has replaced the log by a longer one with smaller batches, and has left the flush mark as it was.
TEST_F(WrongOffset, AnOldFlushMarkDoesNotHideALoss) {
  write_log(batches, 500);
  std::string replaced;
  for (std::int64_t offset = 0; offset < batches + 3; ++offset)
    replaced += as_text(make_batch(offset, 1 + (offset > batches))->bytes);
  disk.put(segment, replaced);
  const std::size_t batch_bytes = replaced.size() / (batches + 3);
  for (const std::size_t damaged : {1, 5}) disk.file(segment)->flip_bit((damaged + 1) * batch_bytes - 1, 0);
  const std::string error = open();
  EXPECT_NE(error.find("This node has lost offsets 1 to 7"), std::string::npos) << error;
}

}  // namespace
}  // namespace hayward::log
