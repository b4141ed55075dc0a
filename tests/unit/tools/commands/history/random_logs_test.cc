// On random logs: the changes between two offsets, as a program reads them from the JSON, turn the first state into the
// second. Each old value is the one that the state has at that moment.
#include <fmt/format.h>
#include <simdjson.h>

#include "engine/core/authorizer/acl_codes.h"
#include "tests/sim/seeds.h"
#include "tests/unit/engine/core/image/random_log.h"
#include "tests/unit/tools/commands/history/written_log.h"

namespace hayward::tools::history {
namespace {

using simdjson::dom::array;
using simdjson::dom::element;
using simdjson::dom::object;
using State = std::map<std::string, std::string>;

std::string list_of(std::span<const NodeId> ids) {
  std::string text;
  for (const NodeId id : ids) text += (text.empty() ? "" : ",") + std::to_string(id.value);
  return "[" + text + "]";
}

void add_topics(const core::Image& image, State& state) {
  for (const auto& [ordinal, topic] : image.topics().all()) {
    state["topic " + topic.name] = topic.id.to_string();
    for (const std::uint32_t slot : topic.slots) {
      const core::Partition& partition = image.topics().at_slot(slot);
      state[fmt::format("assignment {} {}", topic.name, partition.index.value)] = list_of(partition.replicas());
    }
  }
}

State state_of(const recovery::Metadata& metadata) {
  const core::Image& image = metadata.image;
  State state;
  add_topics(image, state);
  for (const auto& [resource, configs] : image.configs().all()) {
    const bool of_topic = resource.type == core::ConfigResourceType::topic;
    for (const auto& [key, value] : configs) {
      const bool is_secret = key == "no.such.key" || (!of_topic && key != "min.insync.replicas");
      state[fmt::format("config {} {} {}", of_topic ? "TOPIC" : "BROKER", resource.name, key)] =
          is_secret ? "[hidden]" : value;
    }
  }
  for (const auto& [id, acl] : image.acls().all())
    state[fmt::format("acl {} {}", acl.resource_name, core::name_of(static_cast<core::AclOperation>(acl.operation)))] =
        "present";
  for (const auto& [entity, quotas] : image.client_quotas().all()) {
    for (const auto& [key, value] : quotas)
      state[fmt::format("quota {} {} {}", entity.at("user").value_or("null"), entity.size(), key)] =
          fmt::format("{}", value);
  }
  for (const auto& [key, credential] : image.scram().all())
    state[fmt::format("user {} SCRAM-SHA-{}", key.user, key.mechanism * 256)] =
        fmt::format("[hidden] with {} iterations", credential.iterations);
  for (const auto& [name, level] : image.features().all()) state["feature " + name] = std::to_string(level);
  using Aspect = BrokerItem::Aspect;
  for (const auto& [id, broker] : image.cluster().brokers()) {
    for (const auto& [aspect, name] : {std::pair{Aspect::registration, "registration"},
                                       {Aspect::directories, "directories"},
                                       {Aspect::state, "state"}}) {
      if (const Value value = read(metadata, BrokerItem{id, aspect}); exists(value))
        state[fmt::format("broker {} {}", id.value, name)] = std::get<Words>(value).text;
    }
  }
  return state;
}

std::string text_of(element value) {
  if (value.is_string()) return std::string(value.get_string().value());
  return value.is_number() ? fmt::format("{}", value.get_double().value()) : simdjson::minify(value);
}

std::string key_of(element change) {
  const std::string kind = text_of(change["kind"]);
  std::string key = kind;
  const auto add = [&](std::initializer_list<const char*> names) {
    for (const char* name : names) key += " " + text_of(change[name]);
  };
  if (kind == "assignment") add({"topic", "partition"});
  if (kind == "config") add({"resource_type", "resource_name", "key"});
  if (kind == "acl") add({"resource_name", "operation"});
  if (kind == "user") add({"user", "mechanism"});
  if (kind == "feature") add({"feature"});
  if (kind == "broker") add({"broker", "key"});
  if (kind == "topic" || kind == "partitions") add({"topic"});
  if (kind != "quota") return key;
  key += fmt::format(" {} {}", text_of(change["entity"]["user"]), object(change["entity"]).size());
  add({"key"});
  return key;
}

State take_prefix(State& state, const std::string& prefix) {
  State taken;
  for (auto at = state.lower_bound(prefix); at != state.end() && at->first.starts_with(prefix);)
    taken.insert(state.extract(at++));
  return taken;
}

void add_partitions(const std::string& topic, element partitions, State& state) {
  for (const element each : array(partitions)) {
    const std::string key = fmt::format("assignment {} {}", topic, text_of(each["partition"]));
    EXPECT_TRUE(state.emplace(key, text_of(each["replicas"])).second) << key;
  }
}

State state_of_topic(const std::string& name, element topic) {
  State state{{"topic " + name, text_of(topic["id"])}};
  add_partitions(name, topic["partitions"], state);
  for (const auto [key, value] : object(topic["configs"]))
    state[fmt::format("config TOPIC {} {}", name, key)] = text_of(value);
  return state;
}

void apply_to_topic(element change, State& state) {
  const std::string name = text_of(change["topic"]);
  State had = take_prefix(state, "assignment " + name + " ");
  if (text_of(change["kind"]) == "partitions") {
    EXPECT_EQ(text_of(change["old"]), std::to_string(had.size()));
    add_partitions(name, change["added"], had);
    EXPECT_EQ(text_of(change["new"]), std::to_string(had.size()));
    state.merge(had);
    return;
  }
  had.merge(take_prefix(state, "config TOPIC " + name + " "));
  had.insert(state.extract("topic " + name));
  if (change["new"].is_null()) {
    EXPECT_EQ(state_of_topic(name, change["old"]), had);
    return;
  }
  EXPECT_FALSE(had.contains("topic " + name));
  state.merge(state_of_topic(name, change["new"]));
}

void apply(element change, State& state) {
  const std::string kind = text_of(change["kind"]), key = key_of(change);
  if (kind == "topic" || kind == "partitions") return apply_to_topic(change, state);
  EXPECT_EQ(text_of(change["old"]), state.contains(key) ? state[key] : "null") << key;
  EXPECT_TRUE(text_of(change["old"]) != text_of(change["new"]) || text_of(change["old"]).starts_with("[hidden]"))
      << key;
  if (change["new"].is_null()) state.erase(key);
  else state[key] = text_of(change["new"]);
}

struct RandomHistory {
  RandomHistory(std::uint64_t seed, int length) : random(seed) {
    recovery::Metadata metadata;
    core::Image& image = metadata.image;
    State stable;
    while (log.end.value < length) {
      BatchBuilder batch = log.begin_batch();
      for (std::uint64_t left = 1 + random.prng().below(6); left > 0; --left) {
        const Offset offset = batch.next_offset();
        if (!image.in_transaction()) stable = before[offset.value] = state_of(metadata);
        const Buffer record = random.next(image);
        EXPECT_TRUE(image.replay(record, offset));
        batch.add(std::nullopt, record);
      }
      log.append(batch);
    }
    before[INT64_MAX] = image.in_transaction() ? stable : state_of(metadata);
  }

  core::testing::RandomLog random;
  WrittenLog log;
  std::map<std::int64_t, State> before;  // by each offset at which no transaction is open
};

TEST(HistoryProperty, TheChangesBetweenTwoOffsetsTurnTheFirstStateIntoTheSecond) {
  constexpr int length = 500;
  std::set<std::string> kinds;
  const sim::Seeds seeds = sim::Seeds::scaled(16);
  for (const std::uint64_t seed : seeds) {
    RandomHistory history(seed, length);
    for (int turn = 0; turn < 12; ++turn) {
      const auto any_offset = [&] { return static_cast<std::int64_t>(history.random.prng().below(length * 11 / 10)); };
      const auto [since, until] = std::minmax({any_offset(), any_offset()});
      const View view = turn % 2 == 0 ? View::changes : View::net;
      SCOPED_TRACE(fmt::format("from {} to {}, turn {}", since, until, turn));
      const std::string said =
          history.log.say({.window = {{.offset = since}, {.offset = until}}, .view = view, .json = true});
      simdjson::dom::parser parser;
      State state = history.before.lower_bound(since)->second;
      std::set<std::string> keys;
      for (const element change : array(parser.parse(said)["changes"])) {
        apply(change, state);
        kinds.insert(text_of(change["kind"]));
        const bool is_first = keys.insert(key_of(change) + (change["new"].is_null() ? " removed" : "")).second;
        EXPECT_TRUE(is_first || view != View::net) << key_of(change);
      }
      ASSERT_EQ(state, history.before.lower_bound(until)->second);
    }
  }
  EXPECT_TRUE(!seeds.are_enough() || kinds.size() == kind_names.size() - 1) << "all kinds but voters";
}

}  // namespace
}  // namespace hayward::tools::history
