// Tests which values --fail-if and --phases accept and refuse.
#include "tools/commands/load/threshold.h"

#include <gtest/gtest.h>

#include "tools/commands/load/options.h"

namespace hayward::tools {
namespace {

PhaseResult phase(const char* name, std::initializer_list<std::int64_t> latencies_us, std::uint64_t errors = 0) {
  PhaseResult result;
  result.name = name;
  for (const std::int64_t us : latencies_us) result.latency.record(us * 1000);
  if (errors > 0) result.errors["NOT_CONTROLLER"] = errors;
  result.end_ns = 1'000'000'000;
  return result;
}

auto parse_for_any_phase(const char* text) { return parse_threshold(text, {"steady", "kill", "kill/heartbeats"}); }

bool fails(const char* text, const std::vector<PhaseResult>& results) {
  const auto threshold = parse_for_any_phase(text);
  EXPECT_TRUE(threshold) << threshold.error();
  return threshold && !describe_missed_thresholds({*threshold}, results).empty();
}

TEST(LoadThreshold, TimesNeedAUnitAndApplyToAllPhasesOrOne) {
  const std::vector<PhaseResult> results = {phase("steady", {100, 200, 4000}), phase("kill/heartbeats", {9000})};
  EXPECT_TRUE(fails("max>5ms", results));
  EXPECT_FALSE(fails("steady.max>5ms", results));
  EXPECT_TRUE(fails("steady.p99.9>3999us", results));
  EXPECT_TRUE(fails("kill/heartbeats.p50>0.008s", results));
  EXPECT_FALSE(fails("max>9.1ms", results));
  EXPECT_TRUE(fails("steady.mean<2ms", results));
}

TEST(LoadThreshold, CountsAndRatesHaveNoUnit) {
  const std::vector<PhaseResult> results = {phase("steady", {1, 2, 3}, 2)};
  EXPECT_TRUE(fails("errors>1", results));
  EXPECT_FALSE(fails("errors>2", results));
  EXPECT_TRUE(fails("steady.rate<3.5", {phase("steady", {1, 2, 3})}));
  EXPECT_FALSE(fails("steady.rate<3", {phase("steady", {1, 2, 3})}));
}

TEST(LoadThreshold, FailuresAreAllowedOnlyByAThresholdForTheirPhaseAndKind) {
  std::vector<PhaseResult> results = {phase("steady", {1, 2, 3}, 2), phase("kill", {1})};
  for (const char* text : {"max>1s", "kill.errors>5", "unanswered>5"}) EXPECT_TRUE(fails(text, results)) << text;
  EXPECT_FALSE(fails("steady.errors>5", results));
  results[0].errors.clear();
  results[0].unanswered = 1;
  for (const char* text : {"max>1s", "kill.unanswered>5", "errors>5"}) EXPECT_TRUE(fails(text, results)) << text;
  EXPECT_FALSE(fails("unanswered>5", results));
}

TEST(LoadThreshold, ATimeThatWasNotMeasuredFails) {
  const std::vector<PhaseResult> results = {phase("steady", {1}), phase("kill", {})};
  EXPECT_TRUE(fails("kill.max>1s", results));
  EXPECT_FALSE(fails("kill.outage>1s", results));
  EXPECT_FALSE(fails("max>1s", results));
}

TEST(LoadThreshold, AThresholdForAPhaseThatDidNotRunFails) {
  EXPECT_TRUE(fails("kill.max>1s", {phase("steady", {1})}));
}

TEST(LoadThreshold, AMissedThresholdIsReportedWithTheActualValue) {
  const auto lines = describe_missed_thresholds({*parse_for_any_phase("max>1ms")}, {phase("steady", {2500})});
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_EQ(lines[0], "max>1ms: steady's max is 2.500 ms");
}

TEST(LoadThreshold, RefusesMalformedThresholds) {
  for (const char* text :
       {"", "p99.9", "p98>5ms", "p99.9>5", "p99.9>ms", "errors>1ms", "steady.>1", ".max>1ms", "max>1min",
        "steadymax>1ms", "max=1ms", "create.max>1s", "max>nans", "errors>inf", "errors>-1", "ok<0"}) {
    EXPECT_FALSE(parse_for_any_phase(text)) << text;
  }
}

TEST(LoadPhases, PhasesKeepTheirOrder) {
  const auto phases = parse_phases("register,unfence,create,kill,return,kill,steady,alter-partition");
  ASSERT_TRUE(phases) << phases.error();
  EXPECT_EQ(phases->size(), 8u);
  EXPECT_EQ(name(phases->at(4)), "return");
  EXPECT_TRUE(parse_phases("register"));
}

TEST(LoadPhases, PhasesInAnImpossibleOrderAreRefused) {
  for (const char* text : {"", "steady", "register,steady", "unfence,register", "register,unfence,unfence",
                           "register,unfence,return", "register,unfence,kill,kill", "register,unfence,sleep",
                           "register,unfence,", "register,unfence,kill,return,return"}) {
    EXPECT_FALSE(parse_phases(text)) << text;
  }
}

}  // namespace
}  // namespace hayward::tools
