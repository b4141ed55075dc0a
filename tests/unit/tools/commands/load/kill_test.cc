// Tests for the phases "kill", "return" and "alter-partition", and for brokers that fetch. The test plays the
// controller and writes its metadata log.
#include <gtest/gtest.h>

#include "schemas/batch/batch_reader.h"
#include "schemas/records/broker_registration_change_record.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/register_broker_record.h"
#include "schemas/records/topic_record.h"
#include "tests/unit/tools/commands/load/fake_controller.h"
#include "tools/commands/load/false_fences.h"
#include "tools/commands/load/threshold.h"
#include "tools/commands/load/verdict.h"

namespace hayward::tools {
namespace {

constexpr TopicId topic{Uuid{7, 7}};

records::PartitionRecord partition(Arena& arena, std::int32_t index, std::initializer_list<std::int32_t> replicas) {
  records::PartitionRecord record;
  record.topic_id = topic;
  record.partition_id = PartitionIndex{index};
  for (const std::int32_t replica : replicas) {
    record.replicas.push_back(arena, NodeId{replica});
    record.directories.push_back(arena, DirectoryId{Uuid{1, static_cast<std::uint64_t>(replica)}});
  }
  record.isr = record.replicas;
  record.leader = record.replicas[0];
  record.leader_epoch = LeaderEpoch{0};
  record.partition_epoch = PartitionEpoch{0};
  return record;
}

records::PartitionChangeRecord led_by(std::int32_t index, std::int32_t leader) {
  records::PartitionChangeRecord record;
  record.topic_id = topic;
  record.partition_id = PartitionIndex{index};
  record.leader = NodeId{leader};
  return record;
}

records::RegisterBrokerRecord broker(std::int32_t id) {
  records::RegisterBrokerRecord record;
  record.broker_id = NodeId{id};
  record.broker_epoch = BrokerEpoch{100 + id};
  record.fenced = false;
  return record;
}

records::BrokerRegistrationChangeRecord fenced(std::int32_t id) {
  records::BrokerRegistrationChangeRecord record;
  record.broker_id = NodeId{id};
  record.broker_epoch = BrokerEpoch{100 + id};
  record.fenced = 1;
  return record;
}

LoadOptions killing(std::vector<PhaseKind> parts) {
  LoadOptions options;
  options.phases = {PhaseKind::register_, PhaseKind::unfence};
  options.phases.insert(options.phases.end(), parts.begin(), parts.end());
  options.brokers = 6;  // with the ids 1000 to 1005
  options.kill = 2;
  options.session_timeout_s = 2;
  options.heartbeat_interval_s = 0.1;
  return options;
}

// Three partitions. The brokers 1004 and 1005, which will be killed, lead two of them.
void fill(FakeController& controller) {
  Arena arena;
  for (std::int32_t id = 1000; id < 1006; ++id) controller.append(broker(id));
  controller.append(records::TopicRecord{.name = "load-0", .topic_id = topic});
  controller.append(partition(arena, 0, {1004, 1000}), partition(arena, 1, {1005, 1004}),
                    partition(arena, 2, {1001, 1004}));
}

// Plays the controller after the kill. The session of the killed brokers ends 2 s after their last heartbeat.
// `delay_ns` later, this controller changes the leaders of the partitions. After another 30 ms, it fences the killed
// brokers.
struct Fencing {
  LoadWorld& world;
  std::int64_t delay_ns;
  int step = 0;
  void run_iteration() {
    auto& seen = world.controller->last_contact_ns;
    if (step == 2 || !seen.contains(1004) || !seen.contains(1005)) return;
    const std::int64_t due_ns = std::max(seen[1004], seen[1005]) + 2000 * ms + delay_ns + step * 30 * ms;
    if (world.clock.now_ns() < due_ns) return;
    if (++step == 1) return world.controller->append(led_by(0, 1000), led_by(1, -1));
    world.controller->append(fenced(1004), fenced(1005));
  }
};

TEST(LoadKill, MeasuresFromTheEndOfTheSessionUntilEveryLeaderHasMoved) {
  LoadWorld world;
  fill(*world.controller);
  Fencing fencing{world, 250 * ms};
  world.on_iteration = [&] { fencing.run_iteration(); };
  world.run(killing({PhaseKind::kill}));
  EXPECT_EQ(world.load->problem(), "");
  const PhaseResult& kill = world.phase("kill");
  EXPECT_EQ(kill.sent, 2u) << "partitions that the killed brokers led";
  EXPECT_EQ(kill.ok, 2u);
  EXPECT_EQ(kill.error_count(), 0u);
  EXPECT_EQ(kill.details.at("moved"), 1);
  EXPECT_EQ(kill.details.at("leaderless"), 1);
  EXPECT_NEAR(kill.details.at("last_change_ms"), 250, 15);
  EXPECT_NEAR(kill.details.at("last_fenced_ms"), 280, 15);
  EXPECT_NEAR(static_cast<double>(kill.latency.max_ns()), 250 * ms, 15 * ms);
  const PhaseResult& background = world.phase("kill/heartbeats");
  EXPECT_EQ(background.error_count() + background.unanswered, 0u);
  EXPECT_GE(background.ok, 4 * 20u) << "the other four brokers send a heartbeat every 0.1 s";
}

TEST(LoadKill, TheOutageCountsFromTheKill) {
  LoadWorld world;
  fill(*world.controller);
  Fencing fencing{world, 250 * ms};
  world.on_iteration = [&] { fencing.run_iteration(); };
  world.run(killing({PhaseKind::kill}));
  const PhaseResult& kill = world.phase("kill");
  EXPECT_NEAR(kill.details.at("outage_ms"), 2280, 15);
  EXPECT_NEAR(static_cast<double>(kill.since_kill.value().max_ns()), 2250 * ms, 15 * ms);
  EXPECT_EQ(judge(world.outcome()).level, "warning");
  EXPECT_TRUE(report_text(world.outcome()).ends_with("1 partition was left without a leader.\n"));
}

TEST(LoadKill, AnEarlyFenceAfterACrashIsNoError) {
  LoadWorld world;
  fill(*world.controller);
  world.controller->brokers_fetch = true;
  LoadOptions options = killing({PhaseKind::kill});
  options.crash = true;
  Fencing fencing{world, -1000 * ms};
  world.on_iteration = [&] { fencing.run_iteration(); };
  world.run(options);
  EXPECT_EQ(world.load->problem(), "");
  EXPECT_EQ(failures(world.outcome()), 0u);
  EXPECT_EQ(world.phase("kill").details.at("fenced_early"), 2);
  EXPECT_NEAR(world.phase("kill").details.at("outage_ms"), 1030, 15);
  EXPECT_NEAR(world.phase("kill").details.at("first_change_ms"), -1000, 15);
  EXPECT_NEAR(world.phase("kill").details.at("first_change_since_kill_ms"), 1000, 15);
  const std::string text = report_text(world.outcome());
  EXPECT_TRUE(text.contains("from the kill: first leader change 1.0") && !text.contains("_ms")) << text;
}

TEST(LoadFalseFences, OnlyTheLastFenceOfAKilledBrokerIsRight) {
  const Footprint::Life lives[] = {{NodeId{1}, BrokerEpoch{101}, false}, {NodeId{2}, BrokerEpoch{102}, true}};
  FalseFences fences(lives);
  const auto count_after = [&](std::int32_t id, std::int64_t epoch, std::int8_t change) {
    auto record = fenced(id);
    record.broker_epoch = BrokerEpoch{epoch};
    record.fenced = change;
    BatchBuilder builder(Offset{0}, Epoch{1}, 0);
    builder.add(record, 0);
    const Buffer batch = builder.finish();
    fences.apply(RecordIterator(parse_batch_header(batch).value(), batch).next().value().value.value());
    return fences.count();
  };
  EXPECT_EQ(count_after(1, 101, -1) + count_after(2, 102, -1), 0u) << "the first unfencing";
  EXPECT_EQ(count_after(1, 50, 1) + count_after(3, 103, 1), 0u) << "brokers of other runs";
  EXPECT_EQ(count_after(1, 101, 1), 1u);
  EXPECT_EQ(count_after(1, 101, -1), 1u);
  EXPECT_EQ(count_after(2, 102, 1), 1u);
  EXPECT_EQ(count_after(2, 102, -1), 2u) << "the broker was still alive";
  EXPECT_EQ(count_after(2, 102, 1), 2u);
}

TEST(LoadFalseFences, AThresholdFailsIfTheyCouldNotBeCounted) {
  const std::vector thresholds{parse_threshold("false_fences>0", {}).value()};
  EXPECT_EQ(describe_missed_thresholds(thresholds, {}, 0).size(), 0u);
  EXPECT_EQ(describe_missed_thresholds(thresholds, {}, 2).at(0), "false_fences>0: false_fences is 2");
  EXPECT_EQ(describe_missed_thresholds(thresholds, {}, std::nullopt).size(), 1u);
  EXPECT_FALSE(parse_threshold("steady.false_fences>0", {"steady"}));
}

TEST(LoadVerdict, IsGoodOnlyWithoutWarnings) {
  LoadOutcome outcome;
  PhaseResult& steady = outcome.phases.emplace_back();
  steady.name = "steady";
  steady.latency.record(10 * ms);
  steady.late.record(1 * ms);
  EXPECT_EQ(judge(outcome).level, "good");
  steady.late.record(8 * ms);
  const LoadVerdict verdict = judge(outcome);
  EXPECT_EQ(verdict.level, "warning");
  ASSERT_EQ(verdict.warnings.size(), 1u);
  EXPECT_TRUE(verdict.warnings[0].starts_with("steady: the load generator sent requests late"));
  EXPECT_TRUE(report_text(outcome).contains(verdict.warnings[0]));
  EXPECT_TRUE(report_json(outcome, "host:9093", {}, 1).contains(verdict.warnings[0]));
}

TEST(LoadVerdict, AFenceOfALivingBrokerIsAWarningButNoFailedRequest) {
  LoadOutcome outcome;
  EXPECT_TRUE(report_json(outcome, "host:9093", {}, 1).contains(R"("false_fences":null)"));
  outcome.false_fences = 0;
  EXPECT_EQ(judge(outcome).headline, "Every request succeeded");
  outcome.false_fences = 2550;
  EXPECT_EQ(judge(outcome).level, "warning");
  EXPECT_TRUE(judge(outcome).headline.starts_with("The controller fenced a living broker 2"));
  EXPECT_EQ(failures(outcome), 0u);
}

TEST(LoadKill, BrokersThatAreNeverFencedAreAnError) {
  LoadWorld world;
  fill(*world.controller);
  LoadOptions options = killing({PhaseKind::kill});
  options.give_up_s = 1;
  world.run(options);
  const PhaseResult& kill = world.phase("kill");
  EXPECT_EQ(kill.unanswered, 2u);
  EXPECT_EQ(kill.errors.at("NOT_FENCED"), 2u);
  EXPECT_GT(kill.latency.max_ns(), 900 * ms)
      << "a partition without a new leader counts with the time that it has waited";
  EXPECT_TRUE(judge(world.outcome()).outages.at(0).starts_with("Outage: more than 3.0"));
}

TEST(LoadKill, FencingBeforeTheSessionHasEndedIsAnError) {
  LoadWorld world;
  fill(*world.controller);
  Fencing fencing{world, -500 * ms};
  world.on_iteration = [&] { fencing.run_iteration(); };
  world.run(killing({PhaseKind::kill}));
  EXPECT_EQ(world.phase("kill").errors.at("TOO_EARLY"), 4u) << "two changes of leader, two fenced brokers";
}

TEST(LoadKill, KilledBrokersReturnWithNewIncarnations) {
  LoadWorld world;
  fill(*world.controller);
  Fencing fencing{world, 0};
  world.on_iteration = [&] { fencing.run_iteration(); };
  world.run(killing({PhaseKind::kill, PhaseKind::return_, PhaseKind::steady}));
  EXPECT_EQ(world.load->problem(), "");
  EXPECT_EQ(failures(world.outcome()), 0u);
  EXPECT_EQ(world.phase("return").ok, 2u);
  EXPECT_EQ(world.phase("return/unfence").ok, 2u);
  EXPECT_GT(world.phase("return/heartbeats").sent, 0u);
  EXPECT_GT(world.phase("steady").ok, 0u);
}

TEST(LoadAlterPartition, FollowersLeaveTheIsrAndReturn) {
  LoadWorld world;
  fill(*world.controller);
  LoadOptions options = killing({PhaseKind::alter_partition});
  options.alter_partitions = 7;
  world.run(options);
  EXPECT_EQ(failures(world.outcome()), 0u) << world.load->problem();
  EXPECT_EQ(world.phase("alter-partition").ok, 7u);
  ASSERT_EQ(world.controller->new_isrs.size(), 7u);
  std::map<std::size_t, int> sizes;
  for (const auto& isr : world.controller->new_isrs) ++sizes[isr.size()];
  EXPECT_EQ(sizes[1], 4) << "three partitions in turn: followers leave, return, and leave the first partition again";
  EXPECT_EQ(sizes[2], 3);
}

TEST(LoadObservers, ABrokerThatFetchesReportsTheOffsetItHasRead) {
  LoadWorld world;
  fill(*world.controller);
  world.controller->brokers_fetch = true;
  LoadOptions options;
  options.brokers = 3;
  options.observers = 1;
  options.duration_s = 1;
  options.rate_per_s = 100;
  bool more = false;
  world.on_iteration = [&] {
    if (more || world.controller->requests < 50) return;
    more = true;
    world.controller->append(broker(1));
  };
  world.run(options);
  EXPECT_EQ(failures(world.outcome()), 0u);
  EXPECT_EQ(world.controller->last_heartbeat.at(1000).current_metadata_offset.value, world.controller->log_end - 1);
  EXPECT_LT(world.controller->last_heartbeat.at(1001).current_metadata_offset.value, world.controller->log_end - 1)
      << "the other brokers report the log end at their registration";
}

}  // namespace
}  // namespace hayward::tools
