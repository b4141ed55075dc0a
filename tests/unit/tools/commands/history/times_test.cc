// Times as people type them, in a zone with daylight saving time.
#include "tools/commands/history/times.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>

#include "tools/lib/base/time_text.h"

namespace hayward::tools::history {
namespace {

class HistoryTimes : public testing::Test {
 protected:
  static constexpr std::int64_t now_ms = 1'772'366'400'000;  // 2026-03-01 12:00:00 UTC, a Sunday

  HistoryTimes() {
    ::setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    ::tzset();
  }
  ~HistoryTimes() override {
    ::unsetenv("TZ");
    ::tzset();
  }

  static void expect(const std::string& utc, std::initializer_list<const char*> texts) {
    for (const char* text : texts) {
      const auto time_ms = parse_time(text, now_ms);
      EXPECT_EQ(time_ms ? recovery::utc_text(*time_ms) : "refused", utc.empty() ? "refused" : utc + " UTC") << text;
    }
  }
};

TEST_F(HistoryTimes, Ages) {
  expect("2026-03-01 12:00:00", {"now", "0s"});
  expect("2026-03-01 10:30:00", {"90m", "1h30m", "1h 30min", "1.5h", "-90m", "now-90m", " 90 Minutes ago ", "5400s"});
  expect("2026-02-15 12:00:00", {"2w", "14d", "14 days", "2 weeks ago"});
}

TEST_F(HistoryTimes, LocalDates) {
  expect("2026-02-28 13:00:00",
         {"2026-02-28 14:00", "2026-02-28T14:00:00", "2026/02/28 14:00", "28.02.2026 14:00", "28.2.2026, 14:00",
          "yesterday 14:00", "Yesterday at 2pm", "28 Feb 2026 14:00", "February 28, 2026 2:00 PM", "Feb 28 14:00:00",
          "Sat, 28 Feb 2026 14:00", "[2026-02-28 14:00:00,123]"});
  expect("2026-02-28 23:00:00", {"today", "2026-03-01", "2026-3-1", "March 1", "1 March 2026", "0:00", "12am"});
  expect("2026-03-01 08:15:00", {"9:15", "09:15:00", "today 9:15", "9:15am"});
  expect("2025-07-01 10:00:00", {"2025-07-01 12:00", "Jul 1 12:00"});
}

TEST_F(HistoryTimes, ZonesWithoutDaylightSavingTime) {
  for (const auto& [zone, time] : {std::pair{"UTC0", "14:00"}, {"IST-5:30", "19:30"}}) {
    ::setenv("TZ", zone, 1);
    ::tzset();
    expect("2026-02-28 14:00:00", {(std::string("2026-02-28 ") + time).c_str()});
  }
}

TEST_F(HistoryTimes, AnUnknownZoneIsNotTakenForUtc) {
  for (const char* zone : {"Europe/Berln", ":Europe/Berln", "Europe", "Etc/GMT+99", "CEST", "+01:00", "-0500", "UTC +2",
                           "\"CET-1\"", "zone.tab"}) {
    ::setenv("TZ", zone, 1);
    ::tzset();
    expect("", {"2026-02-28 14:00", "yesterday"});
    expect("2026-03-01 10:00:00", {"2h", "10:00 UTC", "11:00 +01:00"});
  }
  for (const char* zone : {"", ":", "UTC", "utc", "Z", "UTC0", "<+00>+0", "Etc/UTC", ":Europe/London",
                           "/usr/share/zoneinfo/Europe/London"}) {
    ::setenv("TZ", zone, 1);
    ::tzset();
    expect("2026-02-28 14:00:00", {"2026-02-28 14:00"});
  }
}

TEST_F(HistoryTimes, DatesWithAZone) {
  expect("2026-02-28 14:00:00",
         {"2026-02-28 14:00:00 UTC", "2026-02-28T14:00:00Z", "2026-02-28T14:00:00.250Z", "2026-02-28T19:30:00+05:30",
          "2026-02-28 09:00 -0500", "2026-02-28 16:00 UTC+02", "yesterday 14:00 utc", "Sat Feb 28 14:00:00 UTC 2026",
          "Sat Feb 28 02:00:00 PM UTC 2026", "Sat 2026-02-28 14:00:00 UTC", "Sat 28 Feb 14:00:00 GMT 2026",
          "2026-02-28 14:00:00 +0000 UTC", "Sat Feb 28 2026 15:00:00 GMT+0100", "Sat, 28 Feb 2026 15:00:00 +0100",
          "2026-02-28 09:00 GMT-5", "1772287200", "@1772287200", "1772287200000"});
  expect("2026-02-28 00:00:00", {"2026-02-28 UTC"});
  EXPECT_EQ(parse_time("2026-03-01T12:00:00.25Z", 0), now_ms + 250);
}

TEST_F(HistoryTimes, WhatIsUnclearIsRefused) {
  expect("", {"",
              "ago",
              "3M",
              "2025-10-26 02:30",
              "2025-03-30 02:30",
              "2",
              "14",
              "812",
              "20260301",
              "2x",
              "500ms",
              "h",
              "03/01/2026",
              "01-03-2026",
              "1.3.26",
              "26-03-01",
              "2026-02-30",
              "2026-13-01",
              "25:00",
              "14:61",
              "March 2026",
              "2026-03",
              "monday",
              "monday 14:00",
              "14:00 UTC 2026",
              "March 2026 14:00",
              ",",
              "yesterday-14:00",
              "today-1",
              "5 Jan-26",
              "2026-03-45pm",
              "2026-03-01 14:00 CET",
              "2026-03-01 14",
              "99999999999999999999w",
              "nan h",
              "utc",
              "+02"});
}

}  // namespace
}  // namespace hayward::tools::history
