// Quantiles over the last minutes, and the text format of Prometheus.
#include <gtest/gtest.h>

#include "tools/server/monitor/history.h"
#include "tools/server/monitor/metrics_text.h"

namespace hayward::tools {
namespace {

TEST(HistoryTest, HasQuantilesAndRatesOfTheLastIntervals) {
  std::vector<metrics::ShardMetrics> shards(2);
  metrics::ControllerMetrics controller;
  History history({shards, controller});
  constexpr std::int64_t interval_ns = History::interval_ns;
  controller.sync.record(ms_to_ns(500));  // before the first interval, so it does not count
  history.update(interval_ns, 0, 100);
  for (int i = 0; i < 99; ++i) shards[static_cast<std::size_t>(i % 2)].requests[63].record(ms_to_ns(1));
  shards[1].requests[63].record(ms_to_ns(40));
  controller.sync.record(ms_to_ns(2));
  history.update(interval_ns + 1000, 0, 100);
  EXPECT_TRUE(history.all().empty()) << "the interval is not over";
  history.update(2 * interval_ns, 5000, 150);
  history.update(3 * interval_ns, 10'000, 150);
  ASSERT_EQ(history.all().size(), 2u);

  const History::Interval both = history.last(10);
  EXPECT_EQ(both.appended, 50);
  EXPECT_EQ(both.length_ns, 2 * interval_ns);
  const Distribution& heartbeats = both.series[static_cast<std::size_t>(Series::heartbeats)];
  EXPECT_EQ(heartbeats.count(), 100u);
  EXPECT_NEAR(heartbeats.quantile_ms(0.5), 1, 0.3);
  EXPECT_NEAR(heartbeats.quantile_ms(1), 40, 10);
  EXPECT_NEAR(heartbeats.mean_ms(), 1.39, 0.001);
  EXPECT_EQ(both.series[static_cast<std::size_t>(Series::sync)].count(), 1u);
  EXPECT_EQ(history.last(1).series[static_cast<std::size_t>(Series::heartbeats)].count(), 0u);
}

TEST(MetricsTextTest, LabelsAreEscaped) {
  MetricsText text;
  text.family("name", "gauge", "What it is");
  text.sample(1.5, label("topic", "a\"b\\c\nd"));
  text.sample(7, "", "_count");
  EXPECT_EQ(text.take(),
            "# HELP name What it is\n# TYPE name gauge\nname{topic=\"a\\\"b\\\\c\\nd\"} 1.5\nname_count 7\n");
}

}  // namespace
}  // namespace hayward::tools
