// What leaves the log is set aside (invariant S9). tests/sim/log adds a crash at every step.
#include "log/store/set_aside.h"

#include "schemas/records/frame.h"
#include "schemas/records/remove_topic_record.h"
#include "schemas/records/topic_record.h"
#include "tests/unit/log/log_fixture.h"

namespace hayward::log {
namespace {

class SetAsideTest : public LogTest {
 protected:
  std::string aside(std::int64_t offset, std::int64_t cut) const {
    return disk.durable_content(path(AsideName{segment_file_name(Offset{offset}, log_suffix), cut}.text()));
  }
  void cut_to(std::int64_t offset) {
    log->truncate(Offset{offset});
    run_for_ms(1000);
    end = offset;
    flushed.clear();
  }
  template <class Record>
  void append_record(const Record& record) {
    Buffer value;
    records::append_frame(value, record, 0);
    auto batch = std::make_shared<EncodedBatch>(*make_batch(end, 1));
    BatchBuilder builder(batch->base, batch->epoch, batch->append_wall_ms);
    builder.add(std::nullopt, value);
    batch->bytes = builder.finish();
    append({batch});
  }

  const std::string first = path("00000000000000000000.log");
  const std::size_t one = make_batch(0, 1)->bytes.size();
};

TEST_F(SetAsideTest, TheOldestCutsMakeRoom) {
  options.set_aside_bytes = static_cast<std::int64_t>(5 * one);
  open_successfully();
  append_many(20, 1);
  const std::string whole = disk.content(first);
  cut_to(18);
  cut_to(15);
  EXPECT_EQ(aside(15, 2) + aside(18, 1), whole.substr(15 * one));
  cut_to(14);
  EXPECT_EQ(aside(18, 1), "");
  EXPECT_TRUE(notes.back().contains("set aside earlier were erased")) << notes.back();
  cut_to(2);  // too large, so it must not push the others out
  EXPECT_TRUE(notes.back().contains("left the log were erased")) << notes.back();
  EXPECT_EQ(aside(14, 3) + aside(15, 2), whole.substr(14 * one, 4 * one));
  close();
  options.set_aside_bytes = 0;
  open_successfully();
  EXPECT_EQ(aside(14, 3) + aside(15, 2), "");
}

TEST_F(SetAsideTest, TheNumberOfFilesIsLimited) {
  const std::string damaged = path("00000000000000000001-0000000001.checkpoint.damaged");
  disk.put(damaged, "x");
  for (std::size_t cut = 1; cut <= max_aside_files + 1; ++cut)
    disk.put(first + "." + std::to_string(cut) + ".aside", "x");
  open_successfully();
  EXPECT_FALSE(disk.exists(damaged));
  EXPECT_EQ(aside(0, 1), "");
  EXPECT_EQ(aside(0, 2), "x");
}

TEST_F(SetAsideTest, OnAFullDiskOnlyAnIncompleteWriteIsErased) {
  open_successfully();
  append_many(1000, 1);
  const std::string whole = disk.content(first);
  close();
  disk.put(first, whole + std::string(50'000, 'x'));
  disk.capacity_bytes = disk.used_bytes();
  open_successfully();
  EXPECT_TRUE(log->notes().back().contains("the disk is full"));
  cut_to(5);
  ASSERT_EQ(failures.size(), 1u);
  EXPECT_TRUE(failures[0].contains("hayward.set.aside.bytes=0")) << failures[0];
  kill();
  EXPECT_EQ(disk.content(first), whole);
  disk.file(first)->flip_bit(one + 30, 0);
  options.accept_data_loss = true;
  EXPECT_TRUE(open().contains("ENOSPC"));
  EXPECT_EQ(disk.content(first).size(), whole.size());
}

TEST_F(SetAsideTest, OnAFullDiskTheOldestCutMakesRoom) {
  disk.put(first + ".1.aside", std::string(200'000, 'x'));
  disk.put(first + ".2.aside", "newer");
  open_successfully();
  append_many(500, 1);
  const std::string whole = disk.content(first);
  disk.capacity_bytes = disk.used_bytes();
  cut_to(5);
  EXPECT_TRUE(failures.empty());
  EXPECT_FALSE(disk.exists(first + ".1.aside"));
  EXPECT_EQ(aside(0, 2), "newer");
  EXPECT_EQ(aside(5, 3), whole.substr(5 * one));
  ASSERT_FALSE(notes.empty());
  EXPECT_TRUE(notes.back().contains("earlier were erased, because the disk is full")) << notes.back();
}

TEST_F(SetAsideTest, ACutDoesNotWaitForTheDeletionOfAnOlderOne) {
  options.set_aside_bytes = 10'000;
  options.bytes_per_deletion = 1000;
  options.deletion_pause_ms = 400;
  disk.put(first + ".1.aside", std::string(10'000, 'x'));
  open_successfully();
  append_many(5, 1);
  cut_to(4);
  EXPECT_EQ(aside(4, 2).size(), one);
  const std::string doomed = first + ".1.aside.deleted";
  ASSERT_TRUE(disk.exists(doomed));
  EXPECT_LT(disk.content(doomed).size(), 10'000u);
  run_for_ms(10'000);
  EXPECT_FALSE(disk.exists(doomed));
}

TEST_F(SetAsideTest, AnUnreadablePageBecomesZeros) {
  open_successfully();
  append_many(200, 1);
  close();
  const std::string expected = disk.content(first).replace(4096, 4096, 4096, '\0');
  options.accept_data_loss = true;
  port->faults().bad_sector = 5120;
  open_successfully();
  EXPECT_EQ(aside(end, 1), expected.substr(disk.content(first).size()));
}

TEST_F(SetAsideTest, BytesAfterTheLastBatchDoNotOverwriteTheNextSegment) {
  options.segment_bytes = static_cast<std::int64_t>(3 * one);
  open_successfully();
  append_many(5, 1);
  close();
  disk.put(first, disk.content(first) + "more");
  options.accept_data_loss = true;
  open_successfully();
  EXPECT_EQ(aside(3, 1).size(), 2 * one);
  EXPECT_EQ(aside(3, 2), "more");
}

TEST_F(SetAsideTest, ALossNamesItsTopicsAndRecoverFirst) {
  options.segment_bytes = 400;
  open_successfully();
  Prng prng(1);
  append_record(records::TopicRecord{"safe", TopicId{prng.uuid()}});
  const std::size_t intact = disk.content(first).size();
  append_many(1, 1);
  const TopicId deleted{prng.uuid()};
  append_record(records::TopicRecord{"deleted", deleted});
  for (int number = 10; number < 33; ++number) {
    const std::string topic = std::to_string(number);
    append_record(records::TopicRecord{topic, TopicId{prng.uuid()}});
  }
  append_record(records::RemoveTopicRecord{deleted});
  close();
  disk.file(first)->flip_bit(intact + 30, 0);
  const std::string error = open();
  EXPECT_TRUE(error.contains("topics: 10, 11, ") && error.contains(", 29 and 3 more")) << error;
  EXPECT_LT(error.find("hayward recover"), error.find("--accept-data-loss"));
  new_port();
  options.accept_data_loss = true;
  open_successfully();
  EXPECT_TRUE(log->notes()[0].contains("topics: 10, 11, "));
  for (const std::string& note : log->notes()) EXPECT_FALSE(note.contains("No action")) << note;
}

}  // namespace
}  // namespace hayward::log
