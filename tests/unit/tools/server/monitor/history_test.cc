// The times of the last minutes, which the status page shows.
#include "tools/server/monitor/history.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

namespace hayward::tools {
namespace {

TEST(History, EachSeriesHasTheTimesOfItsSourceInTheLastInterval) {
  std::vector<metrics::ShardMetrics> shards(2);
  metrics::ControllerMetrics controller;
  const std::pair<Series, metrics::Histogram*> sources[] = {{Series::event_wait, &controller.event_wait},
                                                            {Series::event_work, &controller.event_work},
                                                            {Series::commit, &controller.commit},
                                                            {Series::sync, &controller.sync},
                                                            {Series::controller_loop, &shards[0].loop}};
  const auto ms_of = [](Series series) { return static_cast<std::int64_t>(series); };
  History history({shards, controller});
  for (const auto& [series, histogram] : sources) histogram->record(ms_to_ns(1000));
  history.update(1, 0, 0);
  for (const auto& [series, histogram] : sources) histogram->record(ms_to_ns(ms_of(series)));
  shards[1].loop.record(ms_to_ns(1));
  history.update(1 + History::interval_ns, 0, 0);

  const auto last = history.last(1).series;
  for (const auto& [series, histogram] : sources)
    EXPECT_EQ(last[static_cast<std::size_t>(series)].mean_ms(), static_cast<double>(ms_of(series)));
  EXPECT_EQ(last[static_cast<std::size_t>(Series::loop)].count(), 2u);
}

}  // namespace
}  // namespace hayward::tools
