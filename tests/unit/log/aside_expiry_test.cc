// Files that were set aside are erased after a week of work, and by nothing else that looks like a week.
#include "log/formats/aside_name.h"
#include "tests/unit/log/log_fixture.h"

namespace hayward::log {
namespace {

class AsideExpiryTest : public LogTest {
 protected:
  static constexpr std::int64_t minute_ms = 60'000, hour_ms = 60 * minute_ms;
  static constexpr int week = 7 * 24;

  AsideExpiryTest() { disk.put(old_file, "of an older release"); }
  // A quorum writes at least one record in every step of the ages.
  void work(int hours) {
    for (int i = 0; i < hours * 12; ++i) {
      append_many(1, 1);
      run_for_ms(5 * minute_ms);
    }
  }
  void restart() {
    close();
    open_successfully();
  }

  const std::string old_file = path("00000000000000000000.log.1.aside"), ages = path(aside_ages_name);
};

TEST_F(AsideExpiryTest, EachFileGetsAWeekAcrossRestarts) {
  const std::string damaged = path("00000000000000000001-0000000001.checkpoint.damaged");
  disk.put(damaged, "x");
  open_successfully();
  work(24);
  log->truncate(Offset{--end});
  const std::string newer = path(AsideName{segment_file_name(Offset{end}, log_suffix), 2}.text());
  run_for_ms(1000);
  flushed.clear();
  for (int day = 1; day < 7; ++day) {
    work(23);
    restart();
  }
  EXPECT_TRUE(disk.exists(old_file));
  work(8);
  EXPECT_FALSE(disk.exists(old_file) || disk.exists(old_file + ".deleted") || disk.exists(damaged));
  EXPECT_TRUE(notes.back().starts_with(damaged + " was erased")) << notes.back();
  EXPECT_TRUE(disk.exists(newer));
  work(24);
  EXPECT_FALSE(disk.exists(newer) || disk.exists(ages));
}

TEST_F(AsideExpiryTest, ClocksAndWeeksWithoutAQuorumDoNotCount) {
  open_successfully();
  work(1);
  clock.jump_wall_ms(hour_ms * week * 500);
  work(1);
  run_for_ms(hour_ms * week * 2);
  restart();
  work(2);
  EXPECT_TRUE(disk.exists(old_file));
}

TEST_F(AsideExpiryTest, NoStoredAgeErasesAFileAtTheStart) {
  disk.put(ages, "00000000000000000000.log.1.aside 9223372036854775807\nflush-mark 9223372036854775807\n");
  open_successfully();
  for (int i = 0; i < 10; ++i) {
    append_many(1, 1);
    run_for_ms(5 * minute_ms);
  }
  EXPECT_TRUE(disk.exists(old_file));
  work(1);
  EXPECT_FALSE(disk.exists(old_file));
  EXPECT_TRUE(disk.exists(path(flush_mark_name)));
}

TEST_F(AsideExpiryTest, DamagedAgesBeginAgain) {
  options.set_aside_ms = 20 * hour_ms;
  disk.put(ages, "00000000000000000000.log.1.aside \xff\x01");
  open_successfully();
  work(19);
  EXPECT_TRUE(disk.exists(old_file));
  work(2);
  EXPECT_FALSE(disk.exists(old_file));
}

TEST_F(AsideExpiryTest, TheLimitCanBeTurnedOff) {
  options.set_aside_ms = -1;
  open_successfully();
  work(week + 2);
  EXPECT_TRUE(disk.exists(old_file));
  EXPECT_TRUE(notes.empty());
}

}  // namespace
}  // namespace hayward::log
