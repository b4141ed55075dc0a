// Topics with different numbers can share a layer of the undo's model. That must not change what is said about any.
#include <fmt/format.h>

#include <sstream>

#include "engine/base/prng.h"
#include "tests/sim/seeds.h"
#include "tests/unit/tools/commands/history/written_log.h"

namespace hayward::tools::history {
namespace {

// The lines of a script that name the topic. A warning loses its list of topics.
std::set<std::string> lines_about(const std::string& topic, const std::string& script) {
  std::set<std::string> found;
  std::istringstream lines(script);
  for (std::string line; std::getline(lines, line);)
    if (line.contains(topic)) found.insert(line.substr(0, line.find(", in: ")));
  return found;
}

TEST(ConfigLayers, ATopicAmongOthersIsUndoneAsIfItWereAlone) {
  const std::vector<std::optional<std::string>> values{{},  {},  {},  "-1", "0",  "1",  "2",
                                                       "3", "4", "5", "10", "+3", "2.5"};
  for (const std::uint64_t seed : sim::Seeds::scaled(20)) {
    Prng prng(seed);
    WrittenLog log;
    const auto set_at_random = [&](std::int8_t type, const std::string& name, const std::string& prefix) {
      log.add(records::ConfigRecord{type, name, prefix + "retention.ms", values[prng.below(values.size())]});
    };
    for (const std::int32_t id : {1, 2}) {
      records::RegisterBrokerRecord broker;
      broker.broker_id = NodeId{id};
      broker.fenced = false;
      log.add(broker);
    }
    for (const char* broker : {"", "1", "2"}) set_at_random(4, broker, "log.");
    std::vector<std::string> topics;
    for (std::uint64_t number = 10; number < 50; ++number) {
      log.add(
          records::TopicRecord{topics.emplace_back(fmt::format("team-{}", number)), core::testing::topic_id(number)});
      set_at_random(2, topics.back(), "");
    }
    Question question{
        .window = {.since = {.offset = log.end.value}}, .view = View::undo, .accepts_data_loss = seed % 2 == 0};
    for (const std::string& topic : topics) set_at_random(2, topic, "");
    const std::string together = log.say(question);
    for (const std::string& topic : topics) {
      question.filter.topics = {topic};
      ASSERT_EQ(lines_about(topic, together), lines_about(topic, log.say(question)));
    }
  }
}

}  // namespace
}  // namespace hayward::tools::history
