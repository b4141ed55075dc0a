// Each error in a response counts once, when the response is sent. tests/interop compares the counts with Java's.
#include "engine/core/node/requests/response_errors.h"

#include <gtest/gtest.h>

#include "engine/core/node/report.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/describe_configs_request.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "tests/unit/engine/core/node/samples.h"

namespace hayward::core {
namespace {

// The parameter is the size of steps. With small ones, the requests are handled in parts.
class SentErrors : public testing::TestWithParam<std::size_t> {
 protected:
  SentErrors() {
    machine.config.records_per_step = machine.config.resources_per_step = GetParam();
    machine.boot_and_start();
    start_broker(machine);
    finish();
  }
  void finish() {
    for (int i = 0; i < 50; ++i) {
      machine.advance_time_ms(1);
      machine.finish_all_writes();
    }
  }
  std::string counts() {
    const Report report = machine.node().report(machine.now());
    std::string text;
    for (const ErrorCounts::Count& count : report.sent_errors.all())
      text += std::to_string(count.api_key) + " " + std::string(name(count.error)) + " " + std::to_string(count.times) +
              ";";
    return text;
  }
  std::string_view topic(int number) { return arena.copy("t" + std::to_string(number)); }

  Machine machine;
  Arena arena;
};
INSTANTIATE_TEST_SUITE_P(Steps, SentErrors, testing::Values(std::size_t{3}, std::size_t{1000}));

TEST_P(SentErrors, WaitForTheCommitOfTheOtherItems) {
  messages::CreateTopicsRequest request;
  request.topics.push_back(arena, {"good", 9, 1});
  for (int i = 0; i < 2; ++i) request.topics.push_back(arena, {topic(i), 1, 7});
  machine.ask(1, request);
  EXPECT_EQ(counts(), "");
  finish();
  EXPECT_EQ(counts(), "19 INVALID_REPLICATION_FACTOR 2;");
}

TEST_P(SentErrors, OfLongRequests) {
  messages::DescribeConfigsRequest read;
  messages::IncrementalAlterConfigsRequest change;
  for (int i = 0; i < 10; ++i) {
    read.resources.push_back(arena, {2, topic(i)});
    change.resources.push_back(arena, {2, topic(i)}).configs.push_back(arena, {"retention.ms", 0, "1"});
  }
  machine.ask(1, read);
  finish();
  machine.ask(1, change);
  finish();
  EXPECT_EQ(counts(), "32 UNKNOWN_TOPIC_OR_PARTITION 10;44 UNKNOWN_TOPIC_OR_PARTITION 10;");
}

}  // namespace
}  // namespace hayward::core
