// The event log says only what was committed, and counts every event of a storm. tests/hostile checks that each request
// that changes metadata has an event.
#include "engine/core/node/events/event_log.h"

#include <gtest/gtest.h>

#include <numeric>

#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/delete_topics_request.h"
#include "schemas/messages/unregister_broker_request.h"
#include "tests/unit/engine/core/node/samples.h"

namespace hayward::core::events {
namespace {

// The parameter is the size of steps and slices.
class EventsOfANode : public testing::TestWithParam<std::size_t> {
 protected:
  EventsOfANode() {
    machine.config.records_per_step = machine.config.partitions_per_slice = GetParam();
    machine.config.records_per_whole_fence = GetParam();
    machine.boot_and_start();
    broker = {NodeId{100}, start_broker(machine)};
    finish();
  }
  void create(std::string_view topic_name, std::int32_t partitions, bool validate_only = false) {
    messages::CreateTopicsRequest request;
    request.validate_only = validate_only;
    auto& topic = request.topics.push_back(arena);
    topic.name = topic_name;
    topic.num_partitions = partitions;
    topic.replication_factor = 1;
    machine.ask(1, request);
  }
  std::string lines() {
    std::string text;
    for (const LogLine& line : machine.node().take_events(mono_never, SIZE_MAX)) text += line.text + "\n";
    return text;
  }
  std::string finish() {
    for (int i = 0; i < 20; ++i) {
      machine.advance_time_ms(1);
      machine.finish_all_writes();
    }
    return lines();
  }
  static bool has(const std::string& text, const char* part) { return text.contains(part); }

  Machine machine;
  Arena arena;
  BrokerIncarnation broker;
};
INSTANTIATE_TEST_SUITE_P(Steps, EventsOfANode, testing::Values(std::size_t{7}, std::size_t{1000}));

TEST_P(EventsOfANode, OnlyCommittedChangesAppearAndOnlyOnce) {
  create("t", 30, true);
  EXPECT_EQ(finish(), "");
  create("t", 30);
  machine.advance_time_ms(10);
  EXPECT_EQ(lines(), "");
  EXPECT_PRED2(has, finish(), "was created with 30 partitions; CreateTopics by");
  create("t", 30);
  EXPECT_EQ(finish(), "");

  messages::DeleteTopicsRequest request;
  request.timeout_ms = 1000;
  request.topics.push_back(arena, {"t", TopicId{}});
  machine.ask(1, request);
  const std::string text = finish();
  EXPECT_PRED2(has, text, "was deleted with 30 partitions; DeleteTopics by");
  EXPECT_EQ(std::ranges::count(text, '\n'), 1);
}

TEST_P(EventsOfANode, TheCauseIsKnownAfterTheLastSlice) {
  create("t", 150);
  finish();
  LeasesExpired expired;
  expired.controller_epoch = machine.node().view().epoch;
  expired.brokers = {broker};
  machine.step(expired);
  const std::string text = finish();
  EXPECT_PRED2(has, text, "was fenced: no heartbeat came");
  EXPECT_PRED2(has, text, "partition t-0 went offline");
  EXPECT_PRED2(has, text, "\n50 more partitions went offline");

  messages::BrokerHeartbeatRequest heartbeat;
  heartbeat.broker_id = broker.id;
  heartbeat.broker_epoch = broker.epoch;
  heartbeat.current_metadata_offset = Offset{machine.disk.end().value - 1};
  for (const bool fence : {false, true, false}) {
    heartbeat.want_fence = fence;
    machine.ask(1, heartbeat);
    EXPECT_PRED2(has, finish(), fence ? "was fenced: it asked" : "more partitions came online");
  }

  messages::UnregisterBrokerRequest request;
  request.broker_id = broker.id;
  machine.ask(1, request);
  EXPECT_PRED2(has, finish(), "was unregistered; UnregisterBroker by \"User:ANONYMOUS\"");
}

// Changes are refused, replaced by another leader, or committed by it. The model is a count of the events in the log.
TEST(EventLog, LinesAndSummariesAddUpToWhatIsInTheLog) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    Prng prng(seed);
    EventLog event_log;
    raft::LogView log{LogState{}};
    std::vector<std::size_t> changes;  // the number of events at each offset
    Epoch epoch{1};
    std::size_t committed = 0, told = 0;
    const auto append = [&](std::size_t count) {
      log.appended(epoch, log.end(), Offset{log.end().value + 1});
      changes.push_back(count);
    };
    const auto commit = [&](MonoTime now) {
      committed = changes.size();
      event_log.settle(log.end(), log);
      for (const LogLine& line : event_log.take(now, SIZE_MAX)) told += std::stoul(line.text);
    };
    for (std::int64_t second = 0; second < 100; ++second) {
      const MonoTime now{ms_to_ns(1000 * second)};
      const std::size_t count = prng.next() % 50, fate = prng.next() % 5;
      event_log.prepare(now, LogLevel::info);
      event_log.begin(epoch);
      for (std::size_t i = 0; i < count; ++i)
        event_log.add(Kind::online, log.end(), {}, []() -> Text { return [](std::size_t) { return "1"; }; });
      if (fate == 0) continue;
      event_log.appended(0);
      append(count);
      if (fate == 1) commit(now);
      if (fate != 2) continue;
      changes.resize(committed + prng.next() % (changes.size() - committed));
      log.truncated(Offset{std::ssize(changes)});
      ++epoch.value;
      append(0);
    }
    commit(mono_never);
    EXPECT_EQ(told, std::accumulate(changes.begin(), changes.end(), std::size_t{0})) << "seed " << seed;
  }
}

TEST(EventLog, AStormCapturesNothingButDoesNotHideOtherCallers) {
  EventLog event_log;
  std::size_t captured = 0;
  Caller by;
  by.api_key = messages::DeleteTopicsRequest::api_key;
  for (int i = 0; i < 1000; ++i) {
    by.principal = i == 900 ? "User:bob" : "User:storm";
    event_log.add(Kind::topic_deleted, no_offset, by, [&]() -> Text {
      ++captured;
      return [](std::size_t) { return ""; };
    });
  }
  EXPECT_EQ(captured, lines_per_period + 2);
  EXPECT_TRUE(event_log.take(MonoTime{0}, SIZE_MAX).back().text.contains("User:bob"));
  ASSERT_EQ(event_log.due(), MonoTime{ms_to_ns(period_ms)});
  EXPECT_EQ(event_log.take(event_log.due(), 1).at(0).text, "898 more topics were deleted");
  EXPECT_EQ(event_log.due(), mono_never);
}

}  // namespace
}  // namespace hayward::core::events
