// See history.h.
#include "tools/server/monitor/history.h"

#include <algorithm>
#include <numeric>

#include "schemas/messages/api_keys.h"
#include "tools/server/process/quantile.h"

namespace hayward::tools {

using messages::ApiKey;
using metrics::Histogram;

namespace {

constexpr ApiKey changes[] = {ApiKey::create_topics,
                              ApiKey::delete_topics,
                              ApiKey::create_partitions,
                              ApiKey::alter_partition,
                              ApiKey::alter_partition_reassignments,
                              ApiKey::elect_leaders,
                              ApiKey::alter_configs,
                              ApiKey::incremental_alter_configs,
                              ApiKey::alter_client_quotas,
                              ApiKey::alter_user_scram_credentials,
                              ApiKey::create_acls,
                              ApiKey::delete_acls,
                              ApiKey::update_features,
                              ApiKey::broker_registration,
                              ApiKey::allocate_producer_ids,
                              ApiKey::assign_replicas_to_dirs,
                              ApiKey::unregister_broker,
                              ApiKey::controller_registration,
                              ApiKey::unregister_controller,
                              ApiKey::create_delegation_token,
                              ApiKey::renew_delegation_token,
                              ApiKey::expire_delegation_token,
                              ApiKey::add_raft_voter,
                              ApiKey::remove_raft_voter,
                              ApiKey::update_raft_voter};

const Histogram& times_of(const metrics::ShardMetrics& shard, ApiKey key) {
  return shard.requests[metrics::ShardMetrics::api_index(static_cast<std::int16_t>(key))];
}

}  // namespace

void Distribution::add(const Histogram& histogram) {
  for (std::size_t i = 0; i < counts.size(); ++i) counts[i] += histogram.bucket(i);
  sum_ns += histogram.sum_ns();
}

void Distribution::add(const Distribution& other) {
  for (std::size_t i = 0; i < counts.size(); ++i) counts[i] += other.counts[i];
  sum_ns += other.sum_ns;
}

Distribution Distribution::since(const Distribution& before) const {
  Distribution result;
  for (std::size_t i = 0; i < counts.size(); ++i) result.counts[i] = counts[i] - before.counts[i];
  result.sum_ns = sum_ns - before.sum_ns;
  return result;
}

std::uint64_t Distribution::count() const { return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0}); }

double Distribution::mean_ms() const {
  const std::uint64_t all = count();
  return all == 0 ? 0 : static_cast<double>(sum_ns) / static_cast<double>(all) / 1e6;
}

double Distribution::quantile_ms(double quantile) const {
  return static_cast<double>(quantile_ns(counts, quantile)) / 1e6;
}

std::array<Distribution, series_count> History::read() const {
  std::array<Distribution, series_count> now{};
  const auto at = [&](Series series) -> Distribution& { return now[static_cast<std::size_t>(series)]; };
  for (const metrics::ShardMetrics& shard : sources_.shards) {
    at(Series::loop).add(shard.loop);
    at(Series::heartbeats).add(times_of(shard, ApiKey::broker_heartbeat));
    for (const ApiKey key : changes) at(Series::changes).add(times_of(shard, key));
  }
  at(Series::controller_loop).add(sources_.shards[0].loop);
  at(Series::event_wait).add(sources_.controller.event_wait);
  at(Series::event_work).add(sources_.controller.event_work);
  at(Series::commit).add(sources_.controller.commit);
  at(Series::sync).add(sources_.controller.sync);
  return now;
}

void History::update(std::int64_t now_ns, std::int64_t wall_ms, std::int64_t log_end) {
  if (before_ns_ != 0 && now_ns - before_ns_ < interval_ns) return;
  const std::array<Distribution, series_count> now = read();
  if (before_ns_ != 0) {
    Interval& interval = all_.emplace_back();
    interval.length_ns = now_ns - before_ns_;
    interval.end_wall_ms = wall_ms;
    interval.appended = std::max<std::int64_t>(0, log_end - log_end_);
    for (std::size_t i = 0; i < series_count; ++i) interval.series[i] = now[i].since(before_[i]);
    if (all_.size() > intervals) all_.pop_front();
  }
  before_ = now;
  before_ns_ = now_ns;
  log_end_ = log_end;
}

History::Interval History::last(std::size_t count) const {
  Interval sum;
  for (std::size_t i = all_.size() - std::min(count, all_.size()); i < all_.size(); ++i) {
    sum.length_ns += all_[i].length_ns;
    sum.appended += all_[i].appended;
    for (std::size_t s = 0; s < series_count; ++s) sum.series[s].add(all_[i].series[s]);
  }
  return sum;
}

}  // namespace hayward::tools
