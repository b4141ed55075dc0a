// The work and the memory of `history` and `explain` grow no faster than the log. The tests count, and use no clock.
#include <fmt/format.h>

#include "engine/base/prng.h"
#include "tests/hostile/meter.h"
#include "tests/sim/seeds.h"
#include "tests/unit/tools/commands/history/written_log.h"
#include "tools/commands/history/explain/explain.h"
#include "tools/commands/history/undo/config_layers.h"

namespace hayward::tools::history {
namespace {

using core::testing::topic_id;

std::string name_of_topic(std::uint64_t number) { return fmt::format("topic-of-team-{}", number); }

// The first topic has as many partitions as there are topics. Each topic and broker has its own retention.
class LargeCluster {
 public:
  LargeCluster(std::uint64_t seed, std::uint64_t topics) : prng_(seed), topics_(topics) {
    for (std::int32_t id = 0; id < brokers(); ++id) {
      records::RegisterBrokerRecord broker;
      broker.broker_id = NodeId{id};
      broker.fenced = false;
      log.add(broker, records::ConfigRecord{4, std::to_string(id), "log.retention.ms", any_number()});
    }
    for (std::uint64_t topic = 0; topic < topics; ++topic) {
      log.add(records::TopicRecord{name_of_topic(topic), topic_id(topic)});
      set_retention(topic);
      add_partition(topic, 0);
      if (topic > 0) add_partition(0, topic);
    }
    since.offset = log.end.value;
  }

  // Something happens once for each topic but the first. Each bit of `kinds` chooses one kind of change.
  void change(std::uint64_t kinds) {
    for (std::uint64_t topic = 1; topic < topics_; ++topic) {
      const std::string name = name_of_topic(topic);
      records::ClientQuotaRecord quota{{}, "producer_byte_rate", 1000};
      quota.entity.push_back(arena_, {"user", name});
      if ((kinds & 1) != 0) set_retention(topic);
      if ((kinds & 2) != 0) set_retention(0);
      if ((kinds & 4) != 0) log.add(records::ClearElrRecord{name});
      if ((kinds & 8) != 0) log.add(records::AccessControlEntryRecord{prng_.uuid(), 2, name, 3, "User:a", "*", 3, 3});
      if ((kinds & 16) != 0) log.add(quota);
      if ((kinds & 32) != 0) add_partition(0, topics_ + topic);
      if ((kinds & 64) != 0) log.add(records::RemoveTopicRecord{topic_id(topic)});
    }
  }

  WrittenLog log;
  Bound since;

 private:
  std::int32_t brokers() const { return static_cast<std::int32_t>(topics_ / 20); }
  std::string any_number() { return std::to_string(prng_.below(1'000'000'000)); }
  void set_retention(std::uint64_t topic) {
    log.add(records::ConfigRecord{2, name_of_topic(topic), "retention.ms", any_number()});
  }
  void add_partition(std::uint64_t topic, std::uint64_t index) {
    records::PartitionRecord record;
    record.topic_id = topic_id(topic);
    record.partition_id = PartitionIndex{static_cast<std::int32_t>(index)};
    record.replicas.push_back(arena_, NodeId{static_cast<std::int32_t>(topic + index) % brokers()});
    record.isr = record.replicas;
    log.add(record);
  }

  Prng prng_;
  std::uint64_t topics_;
  Arena arena_;
};

std::map<std::string, hostile::Cost> costs_of_commands(const LargeCluster& cluster) {
  const recovery::Copy copy = cluster.log.copy();
  std::map<std::string, hostile::Cost> costs;
  const auto measure = [&](const std::string& name, const std::function<void()>& command) {
    hostile::reset_meter();
    hostile::begin_measuring();
    command();
    hostile::end_measuring();
    costs[name] = hostile::cost();
  };
  const auto history = [&](const std::string& name, Question question) {
    question.window.since = cluster.since;
    measure(name, [&] { cluster.log.say(question); });
  };
  history("history", {});
  history("history --net", {.view = View::net});
  history("history --undo", {.view = View::undo});
  history("history --undo --accept-data-loss", {.view = View::undo, .accepts_data_loss = true});
  measure("explain TOPIC", [&] { explain::answer(copy, {name_of_topic(0)}); });
  measure("explain PARTITION", [&] { explain::answer(copy, {name_of_topic(0) + "-1"}); });
  measure("explain --broker", [&] { explain::answer(copy, {"", NodeId{0}}); });
  return costs;
}

TEST(HistoryCosts, EachCommandAllocatesInProportionToTheLog) {
  for (const std::uint64_t seed : sim::Seeds::scaled(12)) {
    const std::uint64_t kinds = Prng(seed).below(128);
    LargeCluster small(seed, 60), large(seed, 600);
    small.change(kinds);
    large.change(kinds);
    const auto before = costs_of_commands(small);
    for (const auto& [command, cost] : costs_of_commands(large))
      EXPECT_LT(cost.allocations, 14 * before.at(command).allocations) << command << " with the kinds " << kinds;
  }
}

TEST(HistoryCosts, AnUndoNeedsLittleMemoryForATopicWithItsOwnRetention) {
  constexpr std::uint64_t topics = 3000;
  LargeCluster cluster(1, topics);
  cluster.change(1);
  const auto costs = costs_of_commands(cluster);
  EXPECT_LT(costs.at("history --undo").peak_bytes, costs.at("history").peak_bytes + topics * 1100);
}

// The checks of a topic on a broker allocate nothing, so they are counted by themselves.
TEST(HistoryCosts, MoreTopicsWithTheirOwnRetentionNeedNoMoreChecksOnBrokers) {
  constexpr std::uint64_t topics = 1000, brokers = topics / 20;
  const recovery::Metadata present(LargeCluster(1, topics).log.copy());
  const BrokerDefaults defaults;
  const auto pairs = [&](const Value& old_value) {
    std::deque<Item> items;
    std::vector<Restoration> all;
    for (std::uint64_t topic = 0; topic < topics; ++topic) {
      items.emplace_back(ConfigItem{{core::ConfigResourceType::topic, name_of_topic(topic)}, "retention.ms"});
      all.push_back({items.back(), old_value});
    }
    return ConfigLayers(present.image, all, defaults, ConfigLayers::Unit::key).pairs();
  };
  EXPECT_LE(pairs(std::string("500000000")), 3 * (brokers + 1));  // it rises, it falls, or the topic has none
  EXPECT_LE(pairs({}), (brokers + 2) * (brokers + 1));            // one layer between each two brokers' values
}

}  // namespace
}  // namespace hayward::tools::history
