// Runs sweeps against a fake controller on the simulated ring, and checks what the report concludes from them.
#include <gtest/gtest.h>

#include "schemas/records/no_op_record.h"
#include "tests/unit/tools/commands/load/fake_controller.h"
#include "tools/commands/load/threshold.h"
#include "tools/commands/load/verdict.h"

namespace hayward::tools {
namespace {

LoadOptions sweep_over(std::vector<std::uint32_t> rates) {
  LoadOptions options;
  options.phases = {PhaseKind::register_, PhaseKind::unfence};
  options.brokers = 10;
  options.duration_s = 1;
  options.sweep = std::move(rates);
  return options;
}

LoadOutcome with_limit(std::vector<PhaseResult> phases) {
  LoadOutcome outcome;
  outcome.phases = std::move(phases);
  outcome.p99_limit_ns = 5 * ms;
  return outcome;
}

// One second in which every heartbeat has the same latency.
PhaseResult sweep_point(std::uint32_t rate, std::int64_t latency_ns) {
  PhaseResult result;
  result.name = "sweep/" + std::to_string(rate);
  result.offered_per_s = rate;
  result.connections = 10;
  result.sent = result.ok = rate;
  result.end_ns = 1000 * ms;
  for (std::uint32_t i = 0; i < rate; ++i) result.latency.record(latency_ns);
  return result;
}

TEST(LoadSweep, EachRateIsAPhase) {
  LoadWorld world;
  world.run(sweep_over({100, 300}));
  EXPECT_EQ(world.phase("sweep/100").ok, 100U);
  EXPECT_EQ(world.phase("sweep/300").ok, 300U);
  EXPECT_EQ(judge(with_limit(world.load->results())).sweep,
            "Highest rate with a p99 below 5.00 ms: 300/s. No higher rate was tried");
}

TEST(LoadSweep, SaturationEndsTheSweepAndIsNoFailure) {
  LoadWorld world;
  world.on_iteration = [&] {  // from the second rate on, each of the ten brokers gets ten responses a second
    const std::int64_t now_ns = world.clock.now_ns();
    if (world.controller->requests > 150 && now_ns > world.controller->silent_until_ns + 2 * ms)
      world.controller->silent_until_ns = now_ns + 100 * ms;
  };
  world.run(sweep_over({100, 50'000, 100'000}));
  const LoadOutcome outcome = with_limit(world.load->results());
  const PhaseResult& last = outcome.phases.back();
  ASSERT_EQ(last.name, "sweep/50000");
  EXPECT_GT(last.unanswered, 0U);
  EXPECT_EQ(last.latency.count(), 50'000U) << "a heartbeat that was never sent counts with its wait";
  EXPECT_LT(last.seconds(), 2.2);
  EXPECT_EQ(failures(outcome), 0U);
  EXPECT_TRUE(describe_missed_thresholds({}, outcome.phases).empty());
  EXPECT_EQ(judge(outcome).highest_rate, 100);
  EXPECT_TRUE(report_text(outcome).contains("saturated"));
}

TEST(LoadSweep, AControllerThatHangsIsAFailure) {
  LoadWorld world;
  world.on_iteration = [&] {
    if (world.controller->requests > 80) world.controller->silent_until_ns = INT64_MAX;
  };
  world.run(sweep_over({100, 200}));
  const LoadOutcome outcome = with_limit(world.load->results());
  EXPECT_EQ(failures(outcome), 10U);
  EXPECT_EQ(describe_missed_thresholds({}, outcome.phases).size(), 1U);
  EXPECT_EQ(judge(outcome).sweep, "Highest rate with a p99 below 5.00 ms: none. At 100/s, requests failed");
}

TEST(LoadSweep, BrokersThatFetchFromTheEndSkipOnlyTheOldRecords) {
  for (const bool from_end : {false, true}) {
    LoadWorld world;
    FakeController& controller = *world.controller;
    controller.brokers_fetch = true;
    controller.append(records::NoOpRecord{});
    world.on_iteration = [&] {
      if (controller.log.size() == 1 && controller.heartbeats[1000] > 5) controller.append(records::NoOpRecord{});
    };
    LoadOptions options = sweep_over({100});
    options.observers = options.brokers;
    options.from_end = from_end;
    world.run(options);
    EXPECT_EQ(controller.fetched_bytes, (from_end ? 10 : 20) * controller.log[0].bytes.size());
    EXPECT_EQ(controller.last_heartbeat.at(1009).current_metadata_offset.value, controller.log_end - 1);
  }
}

TEST(LoadSweep, ARateWithAnErrorIsNeverTheHighest) {
  PhaseResult refused = sweep_point(200, ms);
  --refused.ok;
  ++refused.errors["NOT_CONTROLLER"];
  refused.late.record(ms);
  const LoadOutcome outcome = with_limit({sweep_point(100, ms), refused});
  EXPECT_TRUE(judge(outcome).sweep.ends_with("100/s. At 200/s, requests failed"));
  EXPECT_EQ(failures(outcome), 1U);
}

TEST(LoadSweep, AStallAtALowRateDoesNotHideAHigherOne) {
  const auto verdict = judge(with_limit({sweep_point(100, 9 * ms), sweep_point(200, ms), sweep_point(300, 5 * ms)}));
  EXPECT_EQ(verdict.sweep, "Highest rate with a p99 below 5.00 ms: 200/s. At 300/s, it was 5.00 ms");
  EXPECT_EQ(verdict.warnings, std::vector<std::string>{"sweep/100: it missed the limit, unlike a higher rate"});
}

TEST(LoadSweep, ARateThatWasNotReachedIsNeverTheHighest) {
  PhaseResult behind = sweep_point(200, 800 * ms);
  behind.end_ns = 1600 * ms;
  LoadOutcome outcome = with_limit({sweep_point(100, ms), behind});
  outcome.p99_limit_ns = 1000 * ms;
  EXPECT_TRUE(judge(outcome).sweep.ends_with("100/s. At 200/s, only 125/s were answered"));
}

TEST(LoadSweep, ARateThatTheBrokersReachedOnlyInTheEndIsNeverTheHighest) {
  LoadOutcome outcome = with_limit({sweep_point(100, ms), sweep_point(200, 300 * ms)});
  outcome.p99_limit_ns = 1000 * ms;
  EXPECT_TRUE(judge(outcome).sweep.ends_with("100/s. At 200/s, the brokers fell behind their schedule"));
  EXPECT_TRUE(report_text(outcome).contains("saturated"));
}

TEST(LoadSweep, TheVerdictSaysWhenTheGeneratorWasTheLimit) {
  PhaseResult busy = sweep_point(200, 9 * ms);
  busy.cpu_ns = 950 * ms;
  PhaseResult late = sweep_point(300, 9 * ms);
  late.late.record(8 * ms);
  for (const PhaseResult& limited : {busy, late})
    EXPECT_TRUE(judge(with_limit({sweep_point(100, ms), limited})).sweep.ends_with("the load generator was the limit"));
  late = sweep_point(300, ms);
  late.late.record(ms);
  EXPECT_EQ(judge(with_limit({late})).level, "good") << "below the limit, it does not matter whose latency it is";
}

TEST(LoadSweep, AStallIsNotTakenForSaturation) {
  PhaseResult stalled = sweep_point(200, 900 * ms);
  stalled.sent = stalled.ok = 20;
  stalled.unanswered = 180;
  const LoadVerdict verdict = judge(with_limit({sweep_point(100, ms), stalled}));
  EXPECT_TRUE(verdict.sweep.ends_with("At 200/s, only 20/s were answered"));
  EXPECT_EQ(verdict.level, "warning");
}

TEST(LoadSweep, ABrokenConnectionEndsTheSweep) {
  LoadWorld world;
  world.controller->admit = [](std::uint64_t number) { return number != 80; };
  world.run(sweep_over({100, 200}));
  EXPECT_EQ(world.load->results().back().name, "sweep/100");
  EXPECT_EQ(failures(world.outcome()), 1U);
}

TEST(LoadSweep, ARunThatEndedEarlyNamesNoRate) {
  LoadOutcome outcome = with_limit({sweep_point(100, ms)});
  outcome.problem = "the run was interrupted";
  EXPECT_EQ(judge(outcome).sweep, "");
}

}  // namespace
}  // namespace hayward::tools
