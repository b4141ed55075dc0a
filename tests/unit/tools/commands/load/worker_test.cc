// Runs whole loads against a fake controller on the simulated ring. Time is virtual, so the numbers are exact.
#include <gtest/gtest.h>

#include "tests/unit/tools/commands/load/fake_controller.h"
#include "tools/commands/load/report.h"

namespace hayward::tools {
namespace {

LoadOptions small(double rate_per_s, double duration_s) {
  LoadOptions options;
  options.brokers = 10;
  options.rate_per_s = rate_per_s;
  options.duration_s = duration_s;
  return options;
}

TEST(LoadWorker, BrokersAreUnfencedAndThenSendHeartbeatsAtTheGivenRate) {
  LoadWorld world;
  world.run(small(1000, 2));
  EXPECT_EQ(world.load->problem(), "");
  EXPECT_EQ(failures(world.outcome()), 0u);
  EXPECT_EQ(world.phase("register").ok, 10u);
  EXPECT_EQ(world.phase("unfence").ok, 30u) << "each broker is still fenced in its first two responses";
  const PhaseResult& beats = world.phase("steady");
  EXPECT_EQ(beats.ok, 2000u);
  EXPECT_EQ(beats.latency.count(), 2000u);
  EXPECT_NEAR(beats.seconds(), 2, 0.02);
  EXPECT_LT(beats.latency.max_ns(), 5 * ms);
  for (const auto& [id, count] : world.controller->heartbeats) EXPECT_EQ(count, 203u) << "broker " << id;
  EXPECT_EQ(world.controller->heartbeats.size(), 10u);
}

TEST(LoadWorker, LatencyDuringAStallIsMeasuredFromTheIntendedSendTimes) {
  LoadWorld world;
  bool stalled = false;
  world.on_iteration = [&] {
    // The first phases send 40 requests. The next phase sends 1000 heartbeats per second, so it has run for half a
    // second when request 540 arrives. Then the stall begins.
    if (stalled || world.controller->requests < 540) return;
    stalled = true;
    world.controller->silent_until_ns = world.clock.now_ns() + 1000 * ms;
  };
  world.run(small(1000, 2));
  ASSERT_TRUE(stalled);
  EXPECT_EQ(failures(world.outcome()), 0u);
  const PhaseResult& beats = world.phase("steady");
  EXPECT_EQ(beats.ok, 2000u) << "requests that were due during the stall are sent after it";
  // 1000 of the 2000 requests were due during the stall. They wait half a second on average.
  EXPECT_GT(beats.latency.max_ns(), 990 * ms);
  EXPECT_NEAR(static_cast<double>(beats.latency.percentile_ns(75)), 500 * ms, 60 * ms);
  EXPECT_LT(beats.latency.percentile_ns(40), 5 * ms);
}

TEST(LoadWorker, AClosedLoopSendsTheNextRequestAfterEachResponse) {
  LoadWorld world;
  world.run(small(0, 1));
  const PhaseResult& beats = world.phase("steady");
  EXPECT_EQ(beats.ok, beats.sent);
  const double expected = 10 * 1e9 / beats.latency.mean_ns();  // each of ten brokers sends one request at a time
  EXPECT_NEAR(static_cast<double>(beats.ok), expected, expected / 10);
}

TEST(LoadWorker, ARequestWithoutAResponseCountsWithTheTimeItHasWaited) {
  LoadWorld world;
  world.on_iteration = [&] {
    if (world.controller->requests >= 100) world.controller->silent_until_ns = INT64_MAX;
  };
  LoadOptions options = small(100, 2);
  options.drain_ns = 3000 * ms;
  world.run(options);
  const PhaseResult& beats = world.phase("steady");
  EXPECT_EQ(beats.ok + beats.unanswered, 200u);
  EXPECT_GT(beats.unanswered, 100u);
  EXPECT_EQ(beats.latency.count(), 200u);
  EXPECT_GT(beats.latency.max_ns(), 4000 * ms);
  EXPECT_EQ(failures(world.outcome()), beats.unanswered);
}

TEST(LoadWorker, ErrorsAreCountedByKafkasName) {
  LoadWorld world;
  world.controller->registration_errors[1003] = ErrorCode::duplicate_broker_registration;
  world.run(small(0, 1));
  EXPECT_NE(world.load->problem(), "");
  EXPECT_EQ(world.load->results().size(), 1u);
  EXPECT_EQ(world.phase("register").errors.at("DUPLICATE_BROKER_REGISTRATION"), 1u);
  EXPECT_EQ(world.phase("register").ok, 9u);
}

TEST(LoadWorker, BrokersThatStayFencedEndTheRun) {
  LoadWorld world;
  world.controller->fenced_responses = INT32_MAX;
  LoadOptions options = small(0, 1);
  options.give_up_s = 0.3;
  EXPECT_NE(world.run(options).problem(), "");
  EXPECT_EQ(world.load->results().size(), 2u);
}

TEST(LoadWorker, UnfencedBrokersKeepTheirLeasesWhileAnotherAsksEvery10Ms) {
  LoadWorld world;
  world.controller->more_fenced_responses[1003] = 1000;
  LoadOptions options = small(0, 0);
  options.phases = {PhaseKind::register_, PhaseKind::unfence};
  world.run(options);
  EXPECT_EQ(failures(world.outcome()), 0u);
  EXPECT_EQ(world.phase("unfence").ok, 1030u) << "the heartbeats of unfenced brokers are not measured";
  EXPECT_NEAR(world.phase("unfence").seconds(), 11, 1);
  EXPECT_EQ(world.controller->heartbeats.at(1000), 3u + 5);
  EXPECT_LT(world.controller->longest_silence_ns, 2200 * ms);
}

TEST(LoadWorker, ManyShortPhasesLeaveOutNoBroker) {
  LoadWorld world;
  LoadOptions options = small(0, 0);
  options.phases = {PhaseKind::register_, PhaseKind::unfence};
  options.phases.insert(options.phases.end(), 40, PhaseKind::create);
  options.heartbeat_interval_s = 0.2;
  world.run(options);
  EXPECT_EQ(failures(world.outcome()), 0u);
  EXPECT_GT(world.controller->heartbeats.at(1009), 4u);
  EXPECT_LT(world.controller->longest_silence_ns, 320 * ms);
}

TEST(LoadWorker, ABrokenConnectionIsCountedAndReplaced) {
  LoadWorld world;
  world.controller->admit = [](std::uint64_t number) { return number != 500; };
  world.run(small(1000, 2));
  const PhaseResult& beats = world.phase("steady");
  EXPECT_EQ(beats.errors.at("CONNECTION_LOST"), 1u);
  EXPECT_EQ(beats.ok, 1999u);
  EXPECT_EQ(failures(world.outcome()), 1u);
  EXPECT_GT(beats.latency.max_ns(), 90 * ms) << "the next requests waited for the new connection";
}

TEST(LoadWorker, TopicsAreCreatedWhileBrokersSendHeartbeats) {
  LoadWorld world;
  LoadOptions options = small(0, 0);
  options.phases = {PhaseKind::register_, PhaseKind::unfence, PhaseKind::create};
  options.topics = 5000;
  options.partitions = 3;
  options.replication_factor = 3;
  options.clients = 2;
  world.run(options);
  EXPECT_EQ(failures(world.outcome()), 0u);
  EXPECT_EQ(world.phase("create").ok, 5000u);
  EXPECT_EQ(world.controller->topics, 5000u);
  EXPECT_EQ(world.controller->last_partitions, 3);
  const PhaseResult& background = world.phase("create/heartbeats");
  EXPECT_NEAR(static_cast<double>(background.ok), 5 * world.phase("create").seconds(), 2);
}

TEST(LoadWorker, TopicErrorsDoNotEndTheLoad) {
  LoadWorld world;
  world.controller->topic_error = ErrorCode::topic_already_exists;
  LoadOptions options = small(0, 0);
  options.phases = {PhaseKind::register_, PhaseKind::unfence, PhaseKind::create};
  options.topics = 50;
  world.run(options);
  EXPECT_EQ(failures(world.outcome()), 50u);
  EXPECT_EQ(world.phase("create").errors.at("TOPIC_ALREADY_EXISTS"), 50u);
}

TEST(LoadWorker, PartialSendsAndReceivesLoseNoRequest) {
  sim::SimFaults faults;
  faults.partial_send_ppm = faults.small_receive_ppm = faults.no_buffers_ppm = faults.multishot_end_ppm = 100'000;
  faults.batch_limit = 3;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    LoadWorld world(seed, faults);
    world.run(small(500, 1));
    EXPECT_EQ(failures(world.outcome()), 0u) << "seed " << seed;
    EXPECT_EQ(world.phase("steady").ok, 500u) << "seed " << seed;
  }
}

TEST(LoadWorker, TheReportHasAllMeasuredValues) {
  LoadWorld world;
  LoadOptions options = small(100, 1);
  world.run(options);
  const std::string json = report_json(world.outcome(), "10.0.0.1:9093", options, 1);
  for (const char* part : {R"("brokers":10)", R"("problem":null)", R"("failures":0)", R"("name":"steady")",
                           R"("ok":100)", R"("p99_99":)", R"("offered_per_s":100)"}) {
    EXPECT_NE(json.find(part), std::string::npos) << part << " in " << json;
  }
  EXPECT_NE(report_text(world.outcome()).find("steady: 100 responses"), std::string::npos)
      << report_text(world.outcome());
}

}  // namespace
}  // namespace hayward::tools
