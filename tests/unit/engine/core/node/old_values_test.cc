// The line of a change ends with the value that the change has replaced.
#include <gtest/gtest.h>

#include "engine/core/node/events/event_log.h"
#include "schemas/messages/alter_client_quotas_request.h"
#include "schemas/messages/alter_configs_request.h"
#include "schemas/messages/create_partitions_request.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "tests/unit/engine/core/node/samples.h"

namespace hayward::core::events {
namespace {

class OldValues : public testing::Test {
 protected:
  static constexpr std::int8_t of_topic = 2, of_broker = 4, of_logger = 8, of_subscription = 16;

  OldValues() {
    machine.boot_and_start();
    start_broker(machine);
    messages::CreateTopicsRequest request;
    request.topics.push_back(arena, {"t", 1, 1});
    ask(request);
  }
  // Returns the lines without their callers and offsets.
  template <class Request>
  std::string ask(const Request& request) {
    machine.ask(1, request);
    machine.finish_all_writes();
    std::string text;
    for (const LogLine& line : machine.node().take_events(mono_never, SIZE_MAX)) {
      const std::size_t before = line.text.find("; before: ");
      text += line.text.substr(0, line.text.find("; ")) +
              (before == std::string::npos ? "" : line.text.substr(before)) + "\n";
      last_line = line.text;
    }
    return text;
  }
  std::string set(std::int8_t type, std::string_view owner, std::string_view key, std::string_view value) {
    messages::IncrementalAlterConfigsRequest request;
    request.resources.push_back(arena, {type, owner}).configs.push_back(arena, {key, 0, value});
    return ask(request);
  }
  static bool has(const std::string& text, const std::string& part) { return text.contains(part); }

  Machine machine;
  Arena arena;
  std::string last_line;
};

TEST_F(OldValues, OfConfigsAlsoIfTheOldRequestDeletesThemByAccident) {
  EXPECT_PRED2(has, set(of_topic, "t", "retention.ms", "-1"), "was set to \"-1\"; before: not set\n");
  EXPECT_PRED2(has, set(of_topic, "t", "retention.ms", "1000"), "was set to \"1000\"; before: \"-1\"\n");
  EXPECT_TRUE(last_line.ends_with("; offset " + std::to_string(machine.disk.end().value - 1) + "; before: \"-1\""));
  messages::AlterConfigsRequest request;
  request.resources.push_back(arena, {of_topic, "t"}).configs.push_back(arena, {"cleanup.policy", "compact"});
  EXPECT_PRED2(has, ask(request), "config \"retention.ms\" of topic \"t\" was deleted; before: \"1000\"\n");
}

TEST_F(OldValues, AreHiddenOrQuotedAndCut) {
  for (const char* key : {"listener.name.other.ssl.key.password", "plugin.token"}) {
    set(of_broker, "100", key, "swordfish");
    EXPECT_PRED2(has, set(of_broker, "100", key, "trout"), "was set to [hidden]; before: [hidden]\n");
  }
  messages::AlterConfigsRequest request;
  request.resources.push_back(arena, {of_broker, "100"});
  const std::string wiped = ask(request);
  EXPECT_PRED2(has, wiped, "was deleted; before: [hidden]\n");
  EXPECT_FALSE(wiped.contains("trout"));

  const std::string key = "metrics", value = "\"" + std::string(300, 'x');
  set(of_subscription, "s", key, value);
  EXPECT_PRED2(has, set(of_subscription, "s", key, "b"),
               "; before: \"\\\"" + std::string(max_quoted_bytes - 1, 'x') + "\"...\n");
}

TEST_F(OldValues, OfQuotas) {
  const auto change = [&](std::optional<std::string_view> user, double value) {
    messages::AlterClientQuotasRequest request;
    auto& entry = request.entries.push_back(arena);
    entry.entity.push_back(arena, {"user", user});
    entry.ops.push_back(arena, {"producer_byte_rate", value, value == 0});
    return ask(request);
  };
  EXPECT_PRED2(has, change("carol", 1000), "; before: not set\n");
  EXPECT_PRED2(has, change(std::nullopt, 5), "; before: not set\n");
  EXPECT_PRED2(has, change("carol", 2000), "; before: 1000");
  EXPECT_PRED2(has, change(std::nullopt, 0), "was deleted; before: 5");
}

TEST_F(OldValues, OfPartitionCountsAlsoOnThePublicPage) {
  messages::CreatePartitionsRequest request;
  request.timeout_ms = 1000;
  auto& topic = request.topics.push_back(arena);
  topic.name = "t";
  topic.count = 3;
  topic.assignments = decltype(topic.assignments)::null();
  EXPECT_PRED2(has, ask(request), "was grown to 3 partitions; before: 1 partition\n");
  const std::string shown = public_text(last_line).value_or("");
  EXPECT_TRUE(shown.ends_with("; before: 1 partition") && !shown.contains("ANONYMOUS")) << shown;
}

TEST_F(OldValues, OfLoggers) {
  EXPECT_PRED2(has, set(of_logger, "1", "root", "WARN"), "was set to WARN; before: INFO\n");
  EXPECT_PRED2(has, set(of_logger, "1", "kafka.controller", "DEBUG"), "was set to DEBUG; before: WARN\n");
}

}  // namespace
}  // namespace hayward::core::events
