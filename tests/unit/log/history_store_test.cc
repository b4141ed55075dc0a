// What retention removes stays for `hayward history`, within limits, and the log never depends on it.
#include <map>

#include "log/formats/history_file.h"
#include "tests/unit/log/log_fixture.h"

namespace hayward::log {
namespace {

class HistoryStoreTest : public LogTest {
 protected:
  static constexpr std::int64_t hour_ms = 3'600'000;

  HistoryStoreTest() {
    options.segment_bytes = 2000;
    options.retention_bytes = 0;                     // each snapshot ends the log before it, as in a large cluster
    options.clean_interval_ms = hour_ms / 2 - 1000;  // so that no file moves while the test reads it
    options.history_bytes = 1 << 20;
    options.history_ms = 48 * hour_ms;
  }

  void work_for_hours(int hours) {
    for (; hours > 0; --hours) {
      hour_at[Offset{end}] = hour++;
      append_many(10, 1);
      core::WriteSnapshot order;
      order.id = {Offset{end}, Epoch{1}};
      order.last_contained_wall_ms = clock.wall_ms();
      order.batches = make_snapshot_batches(1, clock.wall_ms(), 1000);
      log->write_snapshot(std::move(order));
      run_for_ms(hour_ms);
      ASSERT_LE(stored_bytes(), options.history_bytes);
    }
  }

  std::string served(const std::string& name, std::int64_t position = 0) {
    std::optional<std::string> text;
    log->read_history(name, position, 1 << 20, [&](bool ok, const driver::LogBytes& bytes) {
      EXPECT_TRUE(ok);
      text = bytes.parts.empty() ? "" : as_text(bytes.parts.front());
    });
    run_until([&] { return text.has_value(); });
    return text.value_or("");
  }

  // How far back a reader gets.
  int hours_of_history() {
    std::vector<HistoryFile> files = parse_history_list(served(""));
    sort_history(files);
    for (const HistoryFile& file : files) EXPECT_EQ(std::ssize(served(file.original_name())), file.size);
    const Offset first = start_of_history(files, Offset{end});
    if (first == Offset{0}) return hour;
    const Offset start =
        std::ranges::find_if(files, [&](const auto& file) { return file.snapshot && file.end >= first; })->end;
    return start.value == end ? 0 : hour - hour_at.at(start);
  }

  std::vector<std::string> stored(std::string_view part = ".") const {
    std::vector<std::string> names;
    disk.list(partition, names);
    std::erase_if(names,
                  [&](const std::string& name) { return !name.ends_with(history_suffix) || !name.contains(part); });
    return names;
  }
  std::int64_t stored_bytes() const {
    std::int64_t bytes = 0;
    for (const std::string& name : stored()) bytes += std::ssize(disk.content(path(name)));
    return bytes;
  }

  int hour = 0;
  std::map<Offset, int> hour_at;
};

TEST_F(HistoryStoreTest, TwoDaysStayWithAFewSnapshotsAlsoAcrossPowerCuts) {
  open_successfully();
  while (hour < 170) {
    work_for_hours(1);
    ASSERT_GE(hours_of_history(), std::min(hour, 47));
    ASSERT_LE(hours_of_history(), 73);
    ASSERT_LE(stored(".checkpoint").size(), 3U);
    if (hour % 17 != 0) continue;
    power_cut();
    open_successfully();
    ASSERT_GT(log->state().start.value, end - 30) << "the log itself stays short";
  }
}

TEST_F(HistoryStoreTest, AtItsLimitItLosesOnlyTheOldestPart) {
  options.history_bytes = 24'000;  // for about 20 hours
  open_successfully();
  while (hour < 100) {
    work_for_hours(1);
    ASSERT_GE(hours_of_history(), std::min(hour, 12));
  }
}

TEST_F(HistoryStoreTest, ItGivesWayWhenOthersFillTheDisk) {
  std::int64_t room = 1 << 30;
  options.free_bytes = [&] { return std::max<std::int64_t>(room - stored_bytes(), 0); };
  open_successfully();
  work_for_hours(40);
  room = stored_bytes();
  run_for_ms(hour_ms);
  EXPECT_LE(stored_bytes(), room / 2);
  EXPECT_GT(hours_of_history(), 0);
}

TEST_F(HistoryStoreTest, DamagedOrDeletedFilesCostOnlyTheirOwnHistory) {
  open_successfully();
  work_for_hours(10);
  close();
  for (const std::string& name : stored()) disk.file(path(name))->flip_bit(70, 0);
  open_successfully();
  EXPECT_TRUE(log->notes().empty());
  disk.unlink(path(stored(".log").back()));
  work_for_hours(10);
  EXPECT_GE(hours_of_history(), 9);
  EXPECT_FALSE(stored().front().starts_with("00000000000000000000")) << "nobody can use what lies before a gap";
  EXPECT_TRUE(failures.empty() && notes.empty());
}

TEST_F(HistoryStoreTest, ALimitOfZeroDeletesIt) {
  open_successfully();
  work_for_hours(10);
  ASSERT_FALSE(stored().empty());
  close();
  options.history_bytes = 0;
  open_successfully();
  work_for_hours(1);
  EXPECT_TRUE(stored().empty());
}

TEST_F(HistoryStoreTest, OnlySegmentsAndSnapshotsAreServed) {
  open_successfully();
  work_for_hours(10);
  const std::string first = segment_file_name(Offset{0}, log_suffix);
  EXPECT_EQ(served(first, 100), served(first).substr(100));
  for (const std::int64_t position : {INT64_MIN, std::int64_t{2000}, INT64_MAX}) EXPECT_EQ(served(first, position), "");
  for (const std::string& name : {std::string(flush_mark_name), "./" + first, path(first)}) EXPECT_EQ(served(name), "");
}

}  // namespace
}  // namespace hayward::log
