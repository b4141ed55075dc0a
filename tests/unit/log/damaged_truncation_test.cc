// A truncation reads the last batch that remains from the disk, and copies it into the flush mark. No checksum covers
// the offset and the epoch of a batch, so the log must compare them with what it knows (invariant S2).
#include <string>

#include "tests/unit/log/log_fixture.h"

namespace hayward::log {
namespace {

class DamagedTruncation : public LogTest {
 protected:
  static constexpr std::size_t batches = 5;
  static constexpr std::size_t last_byte_of_offset = 7;
  static constexpr std::size_t last_byte_of_epoch = 15;

  DamagedTruncation() {
    open_successfully();
    append_many(batches, 1);
    run_for_ms(100);
  }

  void flip_bit(std::size_t batch, std::size_t byte, unsigned bit) {
    disk.file(segment)->flip_bit(batch * (disk.content(segment).size() / batches) + byte, bit);
  }
  void expect_failed_truncation(Offset at) {
    const std::string mark = disk.content(path(flush_mark_name));
    log->truncate(at);
    run_for_ms(100);
    EXPECT_EQ(disk.content(path(flush_mark_name)), mark);
    ASSERT_EQ(failures.size(), 1u);
    EXPECT_NE(failures[0].find(segment), std::string::npos) << failures[0];
  }

  const std::string segment = path(segment_file_name(Offset{0}, log_suffix));
};

// With the wrong epoch in the flush mark, the next start would take that epoch for the true one.
TEST_F(DamagedTruncation, AWrongEpochIsReported) {
  flip_bit(2, last_byte_of_epoch, 6);
  expect_failed_truncation(Offset{3});
}

// The batch at offset 3 claims offset 2, so the truncation would keep it.
TEST_F(DamagedTruncation, AWrongOffsetIsReported) {
  flip_bit(3, last_byte_of_offset, 0);
  expect_failed_truncation(Offset{3});
}

}  // namespace
}  // namespace hayward::log
