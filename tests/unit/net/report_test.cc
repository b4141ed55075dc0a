// The log has few lines about bad connections, but says how many there were.
#include "net/inbound/report.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "engine/base/time.h"
#include "net/inbound/limit_log.h"

namespace hayward::net {
namespace {

TEST(ConnectionReport, TheNextLineCountsTheSuppressedOnes) {
  std::vector<std::string> lines;
  Report report([&](core::LogLevel, std::string text) { lines.push_back(std::move(text)); });
  for (const std::int64_t ms : {0, 1, 2, 9999, 10'000, 20'000})
    report.peer_failed(ms_to_ns(ms), {}, "the login", "why");
  ASSERT_EQ(lines.size(), 3u);
  EXPECT_EQ(lines[1], lines[0] + "; suppressed 3 similar lines before this one");
  EXPECT_EQ(lines[2], lines[0]);
}

TEST(LimitLog, EveryLimitIsCountedAndHasOneLineForEachEpisode) {
  std::vector<std::string> lines;
  LimitLog log([&](core::LogLevel, std::string text) { lines.push_back(std::move(text)); });
  std::set<std::string_view> names;
  for (std::size_t i = 0; i < core::limit_count; ++i) {
    const auto limit = static_cast<Limit>(i);
    const LimitText text = net::text_of(limit);
    ASSERT_FALSE(text.name.empty() || text.effect.empty() || text.cure.empty()) << i;
    EXPECT_TRUE(names.insert(text.name).second) << text.name;
    lines.clear();
    constexpr std::int64_t almost_quiet_ns = LimitLog::quiet_ns - 1;
    for (std::int64_t n = 0; n < 10; ++n) log.reached(limit, n * almost_quiet_ns, "here");
    ASSERT_EQ(lines.size(), 1u) << text.name;
    EXPECT_TRUE(lines[0].contains(text.name) && lines[0].ends_with(text.cure)) << lines[0];
    log.reached(limit, 9 * almost_quiet_ns + LimitLog::quiet_ns, "here");
    EXPECT_EQ(lines.size(), 2u) << text.name;
    EXPECT_EQ(log.count(limit), 11u);
  }
}

}  // namespace
}  // namespace hayward::net
