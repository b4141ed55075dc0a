// The log has few lines about bad connections, but says how many there were.
#include "net/inbound/report.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "engine/base/time.h"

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

}  // namespace
}  // namespace hayward::net
