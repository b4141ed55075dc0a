// Compares LeaseTable and DeafTime with a simple model, a sorted map of exact deadlines, in random histories with
// pauses, late reports, broker restarts, lower offsets and resets.
#include <gtest/gtest.h>

#include <map>
#include <vector>

#include "engine/base/prng.h"
#include "engine/core/shards/deaf_time.h"
#include "engine/core/shards/lease_table.h"

namespace hayward::core {
namespace {

class History {
 public:
  explicit History(std::uint64_t seed)
      : prng_(seed),
        session_ns_((1 + pick(20'000)) * 1'000'000),
        now_(pick(1'000'000'000)),
        last_iteration_(now_),
        table_(session_ns_, {now_}),
        deaf_time_(session_ns_ / 1'000'000) {
    deaf_time_.leases_reset({Epoch{0}}, {now_});
  }

  void step() {
    begin_iteration();
    const auto inputs = pick(4);
    for (std::int64_t i = 0; i < inputs; ++i) input();
    expire();
  }

  std::uint64_t expired = 0;
  std::uint64_t pauses = 0;
  std::uint64_t ignored = 0;

 private:
  std::int64_t pick(std::int64_t bound) {
    return static_cast<std::int64_t>(prng_.below(static_cast<std::uint64_t>(bound)));
  }

  // Starts the next loop iteration: usually in time, sometimes after a pause.
  void begin_iteration() {
    const std::int64_t wake = table_.next_wake().ns;
    const bool pause = prng_.chance(1, 60);
    std::int64_t to = now_ + pick(session_ns_ / 10 + 1);
    if (pause) to = now_ + pick(session_ns_ * 3);
    else if (wake != INT64_MAX) to = std::max(now_, std::min(to, wake));
    now_ = to;
    const std::int64_t gap = now_ - last_iteration_;
    const std::int64_t expected = gap > session_ns_ / 4 ? gap : 0;
    if (expected > 0) {
      ++pauses;
      deaf_time_.add({{last_iteration_}, {now_}});
      pauses_.push_back({last_iteration_, now_});
    }
    for (auto& [id, lease] : model_) lease.deadline += expected;
    last_iteration_ = now_;
  }

  void input() {
    const auto id = static_cast<std::int32_t>(pick(12));
    const auto found = model_.find(id);
    const std::int64_t epoch = found != model_.end() && !prng_.chance(1, 8) ? found->second.epoch : pick(5);
    const BrokerIncarnation broker{NodeId{id}, BrokerEpoch{epoch}};
    const std::int64_t arrival = now_ - (prng_.chance(1, 5) ? pick(session_ns_ / 8 + 1) : 0);
    const auto kind = pick(20);
    if (kind == 0) {
      table_.drop(NodeId{id});
      model_.erase(id);
    } else if (kind == 1 && prng_.chance(1, 10)) {
      table_.reset(Epoch{++controller_epoch_});
      deaf_time_.leases_reset({Epoch{controller_epoch_}}, {now_});
      reset();
    } else if (kind < 6) {
      grant(broker, arrival);
    } else {
      touch(broker, arrival);
    }
  }

  // Returns the deadline of a lease that was renewed at `arrival`. All pauses after the arrival extend the lease.
  std::int64_t deadline_of(std::int64_t arrival) const {
    std::int64_t paused_ns = 0;
    for (auto pause = pauses_.rbegin(); pause != pauses_.rend() && pause->end > arrival; ++pause) {
      paused_ns += pause->end - std::max(pause->begin, arrival);
    }
    return arrival + session_ns_ + paused_ns;
  }

  void grant(BrokerIncarnation broker, std::int64_t from) {
    const std::int64_t offset = pick(100) - 1;
    table_.grant(broker, Offset{offset}, {from});
    Lease& lease = model_[broker.id.value];
    if (lease.epoch > broker.epoch.value) return;
    if (lease.epoch != broker.epoch.value) lease = {};
    lease.epoch = broker.epoch.value;
    lease.offset = std::max(lease.offset, offset);
    const EarlyHeartbeat& early = early_heartbeats_[broker.id.value];
    if (early.epoch == broker.epoch.value && early.offset >= offset) from = std::max(from, early.arrival);
    lease.deadline = std::max(lease.deadline, deadline_of(from));
    lease.contact = std::max(lease.contact, from);
  }

  void touch(BrokerIncarnation broker, std::int64_t arrival) {
    const std::int64_t log_end = 80 + pick(20);
    const std::int64_t offset = prng_.chance(1, 4) ? pick(110) - 1 : 70 + pick(30);
    const auto result = table_.touch(broker, Offset{offset}, Offset{log_end}, {arrival});
    const auto found = model_.find(broker.id.value);
    if (found == model_.end() || found->second.epoch != broker.epoch.value) {
      EXPECT_EQ(result, LeaseTable::Touch::no_lease);
      record_early(broker, offset, log_end, arrival);
    } else if (offset < found->second.offset) {
      EXPECT_EQ(result, LeaseTable::Touch::lower_offset);
      ++ignored;
    } else {
      EXPECT_EQ(result, LeaseTable::Touch::renewed);
      found->second.deadline = std::max(found->second.deadline, deadline_of(arrival));
      found->second.contact = std::max(found->second.contact, arrival);
      if (offset < log_end) found->second.offset = offset;
    }
  }

  // Removes all leases, but keeps the arrival times of the last heartbeats. Recorded offsets are forgotten.
  void reset() {
    for (auto& [id, early] : early_heartbeats_) early.recorded = -1;
    for (const auto& [id, lease] : model_) {
      EarlyHeartbeat& early = early_heartbeats_[id];
      if (lease.epoch >= early.epoch) early = {lease.epoch, lease.offset, -1, lease.contact};
    }
    model_.clear();
  }

  // Ignores heartbeats of older broker epochs. Does not record an offset beyond the end of the log.
  void record_early(BrokerIncarnation broker, std::int64_t offset, std::int64_t log_end, std::int64_t arrival) {
    EarlyHeartbeat& early = early_heartbeats_[broker.id.value];
    if (broker.epoch.value < early.epoch) return;
    if (broker.epoch.value > early.epoch) early = {.epoch = broker.epoch.value};
    if (offset < early.recorded) return;
    if (offset < log_end) early.recorded = offset;
    early.offset = offset;
    early.arrival = std::max(early.arrival, arrival);
  }

  // Checks that no lease expires before its deadline (invariant L1), and that every lease expires at most one tick late
  // (invariant L2).
  void expire() {
    while (const auto mail = table_.expire({now_})) {
      EXPECT_EQ(mail->controller_epoch, Epoch{controller_epoch_});
      const DeafTime::Verdict verdict = deaf_time_.review(mail->controller_epoch, table_.last_expired());
      for (const GrantLease& again : verdict.extended)
        table_.grant(again.broker, again.recorded, again.from, again.extra_ns);
      for (const BrokerIncarnation& broker : verdict.expired.brokers) {
        const auto found = model_.find(broker.id.value);
        ASSERT_NE(found, model_.end()) << "expired twice, or never granted";
        EXPECT_EQ(found->second.epoch, broker.epoch.value);
        EXPECT_LT(found->second.deadline, now_) << "L1";
        model_.erase(found);
        ++expired;
      }
    }
    for (const auto& [id, lease] : model_) {
      EXPECT_TRUE(lease.deadline + table_.tick_ns() > now_ || table_.next_wake().ns <= now_ + table_.tick_ns())
          << "L2: broker " << id;
      EXPECT_EQ(table_.find(NodeId{id})->offset.value, lease.offset);
    }
    EXPECT_EQ(table_.size(), model_.size());
  }

  struct Lease {
    std::int64_t epoch = -1;
    std::int64_t deadline = INT64_MIN;
    std::int64_t offset = -1;
    std::int64_t contact = INT64_MIN;
  };
  Prng prng_;
  std::int64_t session_ns_;
  std::int64_t now_;
  std::int64_t last_iteration_;
  LeaseTable table_;
  DeafTime deaf_time_;
  std::map<std::int32_t, Lease> model_;
  struct Pause {
    std::int64_t begin;
    std::int64_t end;
  };
  std::vector<Pause> pauses_;
  struct EarlyHeartbeat {
    std::int64_t epoch = -1;
    std::int64_t offset = -1;
    std::int64_t recorded = -1;
    std::int64_t arrival = INT64_MIN;
  };
  std::map<std::int32_t, EarlyHeartbeat> early_heartbeats_;
  std::int32_t controller_epoch_ = 0;
};

TEST(LeaseModel, TheLeaseTableAgreesWithASimpleModel) {
  std::uint64_t expired = 0, pauses = 0, ignored = 0;
  for (std::uint64_t seed = 1; seed <= 300 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    History history(seed);
    for (int step = 0; step < 1500 && !testing::Test::HasFailure(); ++step) history.step();
    expired += history.expired;
    pauses += history.pauses;
    ignored += history.ignored;
  }
  EXPECT_GT(expired, 1000u);
  EXPECT_GT(pauses, 1000u);
  EXPECT_GT(ignored, 1000u);
}

}  // namespace
}  // namespace hayward::core
