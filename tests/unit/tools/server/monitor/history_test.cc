// The times of the last minutes, which the status page shows.
#include "tools/server/monitor/history.h"

#include <gtest/gtest.h>

#include <set>
#include <utility>
#include <vector>

#include "engine/core/node/requests/envelope.h"
#include "engine/core/node/requests/served_apis.h"
#include "schemas/messages/api_keys.h"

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

TEST(History, EveryApiIsAChangeUnlessItIsListedHere) {
  using enum messages::ApiKey;
  const std::set others = {fetch,
                           fetch_snapshot,
                           vote,
                           begin_quorum_epoch,
                           end_quorum_epoch,
                           hayward_transfer,
                           sasl_handshake,
                           sasl_authenticate,
                           api_versions,
                           broker_heartbeat,
                           describe_acls,
                           describe_configs,
                           describe_quorum,
                           describe_cluster,
                           list_partition_reassignments,
                           hayward_status,
                           hayward_broker_addresses,
                           envelope};  // the request inside it counts
  for (const core::ServedApi& api : core::served_apis()) {
    std::vector<metrics::ShardMetrics> shards(1);
    const metrics::ControllerMetrics controller;
    History history({shards, controller});
    history.update(1, 0, 0);
    shards[0].requests[metrics::ShardMetrics::api_index(api.key)].record(1000);
    history.update(1 + History::interval_ns, 0, 0);
    const bool is_change = history.last(1).series[static_cast<std::size_t>(Series::changes)].count() == 1;
    EXPECT_NE(is_change, others.contains(static_cast<messages::ApiKey>(api.key))) << messages::find_api(api.key)->name;
  }
}

TEST(ForwardedApi, IsOnlyTakenFromAnEnvelopeWithAnApiThatBrokersForward) {
  const auto key_in = [](messages::ApiKey outer, const std::vector<std::uint8_t>& body) {
    core::Request request;
    request.api_key = static_cast<std::int16_t>(outer);
    request.body = std::as_bytes(std::span(body));
    return core::forwarded_api_key(request);
  };
  using enum messages::ApiKey;
  EXPECT_EQ(key_in(envelope, {5, 0, 19, 0, 7}), 19);
  EXPECT_EQ(key_in(envelope, {0x81, 0x01, 0, 44}), 44) << "only the beginning of a large request";
  EXPECT_EQ(key_in(envelope, {5, 0, 63, 0, 1}), std::nullopt) << "it must not spoil the latency of heartbeats";
  EXPECT_EQ(key_in(envelope, {1, 0, 19}), std::nullopt) << "an empty request";
  EXPECT_EQ(key_in(envelope, {5, 0}), std::nullopt);
  EXPECT_EQ(key_in(envelope, {}), std::nullopt);
  EXPECT_EQ(key_in(create_topics, {5, 0, 19, 0, 7}), std::nullopt);
}

}  // namespace
}  // namespace hayward::tools
