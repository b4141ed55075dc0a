// No state on the way of an undo deletes records or changes an access on which both of its ends agree.
#include <fmt/format.h>

#include <map>
#include <set>
#include <sstream>

#include "engine/base/prng.h"
#include "engine/core/control/configs/topic_configs.h"
#include "tests/sim/seeds.h"
#include "tests/unit/tools/commands/history/written_log.h"
#include "tools/lib/base/stop.h"

namespace hayward::tools::history::model {
namespace {

// A cluster whose configs and ACLs a test can change, with a model of what its brokers then delete and allow. The model
// tries records and requests one by one, and shares no code with the plan of an undo.

using Text = std::optional<std::string>;
using State = std::map<Item, std::string>;  // an ACL has an empty text
using Facts = std::set<std::string>;
constexpr std::int8_t topic_type = 2, cluster_type = 4, literal = 3, prefixed = 4, deny = 2, allow = 3;
const std::vector<std::string> topics{"a", "ab", "b"}, users{"User:akhq", "User:broker", "User:*"};
const std::map<std::string, std::int8_t> operations{{"All", 2}, {"Alter", 7}, {"Describe", 8}};

struct Key {
  std::string of_topic, of_broker;
  std::vector<std::string> values;
};
const std::vector<Key> keys{{"cleanup.policy", "log.cleanup.policy", {"delete", "compact", "compact,delete"}},
                            {"retention.ms", "log.retention.ms", {"-1", "10", "20"}},
                            {"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", {"0", "10", "20"}},
                            {"retention.bytes", "log.retention.bytes", {"-1", "10", "20"}},
                            {"delete.retention.ms", "log.cleaner.delete.retention.ms", {"0", "10", "20"}}};

ConfigItem of_topic(const std::string& name, const std::string& key) {
  return {{core::ConfigResourceType::topic, name}, key};
}
ConfigItem of_broker(const std::string& id, const std::string& key) {
  return {{core::ConfigResourceType::broker, id}, key};
}

class Cluster {
 public:
  explicit Cluster(std::uint64_t seed) : prng(seed), allows_everyone(prng.chance(1, 2)) {
    for (std::uint64_t i = 0; i < topics.size(); ++i)
      log.add(records::TopicRecord{topics[i], core::testing::topic_id(i + 1)});
    for (const std::int32_t id : {1, 2}) {
      records::RegisterBrokerRecord broker;
      broker.broker_id = NodeId{id};
      broker.fenced = false;
      log.add(broker);
      for (const Key& key : keys) files_[of_broker(std::to_string(id), key.of_broker)] = any_of(key.values);
    }
  }

  void set(const Item& item, const Text& value) {
    if (const auto* config = std::get_if<ConfigItem>(&item)) {
      log.add(records::ConfigRecord{static_cast<std::int8_t>(config->resource.type), config->resource.name, config->key,
                                    value});
    } else if (const auto& acl = std::get<core::Acl>(item); value && !state.contains(item)) {
      ids_[acl] = prng.uuid();
      log.add(records::AccessControlEntryRecord{ids_[acl], acl.resource_type, acl.resource_name, acl.pattern_type,
                                                acl.principal, acl.host, acl.operation, acl.permission_type});
    } else if (!value && state.contains(item)) {
      log.add(records::RemoveAccessControlEntryRecord{ids_[acl]});
    }
    if (value) state[item] = *value;
    else state.erase(item);
  }

  void change_at_random(std::uint64_t changes, std::uint64_t removals_in_ten) {
    for (; changes > 0; --changes) {
      const Key& key = keys[prng.below(1 + prng.below(keys.size()))];
      if (!state.empty() && prng.chance(removals_in_ten, 10)) set(any_of(state).first, std::nullopt);
      else if (prng.chance(1, 3)) set(random_acl(), "");
      else if (const std::string value = any_of(key.values); prng.chance(1, 2))
        set(of_topic(any_of(topics), key.of_topic), value);
      else set(of_broker(any_of(std::array{"", "", "1", "2"}), key.of_broker), value);
    }
  }

  // Calls `after_request` for each request that Kafka's tool sends.
  void run(std::string command, const std::function<void()>& after_request) {
    std::erase(command, '\'');
    std::map<std::string, std::vector<std::string>> flags;
    std::istringstream words(command);
    std::string flag;
    for (std::string word; words >> word;) {
      if (word.starts_with("--")) flags[flag = word];
      else flags[flag].push_back(word);
    }
    if (flags.contains("--alter")) {
      run_configs(flags);
      return after_request();
    }
    if (flags.contains("--cluster")) flags["--topic"].emplace_back("kafka-cluster");
    const bool allows = flags.contains("--allow-principal");
    for (const std::string& name : flags["--topic"]) {
      for (const std::string& user : flags[allows ? "--allow-principal" : "--deny-principal"]) {
        for (const std::string& operation : flags["--operation"]) {
          set(core::Acl{name == "kafka-cluster" ? cluster_type : topic_type, name,
                        flags.contains("--resource-pattern-type") ? prefixed : literal, user, "*",
                        operations.at(operation), allows ? allow : deny},
              flags.contains("--add") ? Text("") : std::nullopt);
        }
      }
      after_request();
    }
  }

  // The records that are kept, and the decision about each request.
  Facts facts() const {
    Facts all;
    for (const std::string& topic : topics)
      for (const char* broker : {"1", "2"}) add_kept_records(topic, broker, all);
    for (const char* name : {"a", "ab", "ac", "abc", "b", "c", "kafka-cluster"}) {
      for (const char* user : {"User:akhq", "User:broker", "User:other"})
        for (const char* operation : {"Alter", "Describe"})
          all.insert(fmt::format("{} may {}{} {}", user, is_allowed(user, operations.at(operation), name) ? "" : "not ",
                                 operation, name));
    }
    return all;
  }

  BrokerDefaults defaults() const {
    BrokerDefaults all;
    for (const char* broker : {"1", "2"})
      for (const Key& key : keys) all.known[broker][key.of_topic] = files_.at(of_broker(broker, key.of_broker));
    return all;
  }

  Prng prng;
  bool allows_everyone;
  WrittenLog log;
  State state;

 private:
  template <class Range>
  std::ranges::range_value_t<Range> any_of(const Range& range) {
    return *std::next(range.begin(), static_cast<std::ptrdiff_t>(prng.below(range.size())));
  }

  core::Acl random_acl() {
    core::Acl acl{topic_type,
                  any_of(topics),
                  prng.chance(1, 3) ? prefixed : literal,
                  any_of(users),
                  "*",
                  any_of(operations).second,
                  prng.chance(1, 4) ? deny : allow};
    if (acl.pattern_type == literal && prng.chance(1, 8)) acl.resource_name = "*";
    if (prng.chance(1, 3))
      std::tie(acl.resource_type, acl.resource_name, acl.pattern_type) =
          std::tuple(cluster_type, "kafka-cluster", literal);
    return acl;
  }

  void run_configs(std::map<std::string, std::vector<std::string>>& flags) {
    const auto first = [&](const char* flag) { return flags[flag].empty() ? "" : flags[flag].front(); };
    const auto item = first("--entity-type") == "topics" ? of_topic : of_broker;
    std::istringstream added(first("--add-config")), deleted(first("--delete-config"));
    for (std::string key, value; std::getline(added, key, '=');) {
      if (added.peek() == '[') std::getline(added.ignore(), value, ']').ignore();
      else std::getline(added, value, ',');
      set(item(first("--entity-name"), key), value);
    }
    for (std::string key; std::getline(deleted, key, ',');) set(item(first("--entity-name"), key), std::nullopt);
  }

  std::string effective(const std::string& topic, const std::string& broker, const Key& key) const {
    for (const ConfigItem& item :
         {of_topic(topic, key.of_topic), of_broker(broker, key.of_broker), of_broker("", key.of_broker)})
      if (const auto at = state.find(item); at != state.end()) return at->second;
    return files_.at(of_broker(broker, key.of_broker));
  }

  void add_kept_records(const std::string& topic, const std::string& broker, Facts& all) const {
    const std::string policy = effective(topic, broker, keys[0]);
    const auto limit = [&](std::size_t key) {
      return std::stoul(effective(topic, broker, keys[key]));
    };  // -1 is the largest
    const auto ms = limit(1), lag = limit(2), bytes = limit(3), tombstone_ms = limit(4);
    for (const unsigned age : {5U, 15U, 25U}) {
      for (const unsigned later_bytes : {5U, 15U, 25U}) {
        if (policy.contains("delete") && (age > ms || later_bytes > bytes)) continue;
        const std::string place = fmt::format("topic {} keeps on broker {}, at the age {} and before {} bytes, ", topic,
                                              broker, age, later_bytes);
        const bool is_cleaned = policy.contains("compact") && age > lag;
        all.insert(place + "a last value");
        if (!is_cleaned) all.insert(place + "a replaced value");
        if (!is_cleaned || age < tombstone_ms) all.insert(place + "a tombstone");
      }
    }
  }

  // The rules of Kafka's StandardAuthorizer.
  bool is_allowed(std::string_view user, std::int8_t operation, std::string_view name) const {
    bool has_acls = false, allowed = false;
    for (const auto& [item, value] : state) {
      const auto* acl = std::get_if<core::Acl>(&item);
      if (acl == nullptr || (acl->resource_type == cluster_type) != (name == "kafka-cluster")) continue;
      if (acl->pattern_type == prefixed ? !name.starts_with(acl->resource_name)
                                        : acl->resource_name != name && acl->resource_name != "*")
        continue;
      has_acls = true;
      if (acl->principal != user && acl->principal != "User:*") continue;
      const bool is_named = acl->operation == operation || acl->operation == operations.at("All");
      if (acl->permission_type == deny && is_named) return false;
      allowed = allowed || (acl->permission_type == allow && (is_named || acl->operation == operations.at("Alter")));
    }
    return has_acls ? allowed : allows_everyone;
  }

  State files_;
  std::map<core::Acl, Uuid> ids_;
};

class Incident final : public Cluster, public UndoTarget {
 public:
  using Cluster::Cluster;

  void begin() {
    question.window.since.offset = log.end.value;
    question.may_allow_everyone = allows_everyone;
    old_state = state;
    old_facts = facts();
  }
  void happen_at_random() {
    change_at_random(prng.below(20), 0);
    begin();
    const std::uint64_t changes = 1 + prng.below(20);
    change_at_random(changes, prng.below(10));
  }

  std::string run_script() {
    const std::string script = log.say(question);
    note_the_ends();
    std::istringstream lines(script);
    for (std::string line; std::getline(lines, line);)
      if (line.starts_with("kafka-")) run(line, [this] { check(); });
    return script;
  }

  std::string apply(const std::function<void()>& meanwhile = [] {}) {
    const Applying applying{*this, [&] {
                              meanwhile();
                              note_the_ends();
                            }};
    Question with_apply = question;
    with_apply.applying = &applying;
    return log.say(with_apply);
  }

  std::unique_ptr<recovery::Metadata> read() override { return std::make_unique<recovery::Metadata>(log.copy()); }
  void pause() override {}
  Refusals send(const Group& items, bool only_validate) override {
    if (!only_validate && requests_left-- == 0) throw Stop(exit_unavailable, "no leader");
    largest_request = std::max(largest_request, items.size());
    const bool refuses_all = prng.chance(refusals_in_ten, 10);
    std::set<core::ConfigResource> refused;
    for (const Restoration* each : items)
      if (invalid.contains(each->item)) refused.insert(std::get<ConfigItem>(each->item).resource);
    Refusals refusals;
    for (const Restoration* each : items) {
      const auto* config = std::get_if<ConfigItem>(&each->item);
      if (refuses_all || (config != nullptr && refused.contains(config->resource))) refusals[each] = "refused";
      else if (!only_validate)
        set(each->item, !exists(each->value) ? Text() : config != nullptr ? std::get<std::string>(each->value) : "");
    }
    if (!only_validate) check();
    return refusals;
  }

  Question question{.view = View::undo, .is_live = true, .accepts_data_loss = true};
  State old_state;
  Facts old_facts, broken;
  std::set<Item> invalid;
  std::uint64_t refusals_in_ten = 0, requests_left = UINT64_MAX;
  std::size_t largest_request = 0;

 private:
  void note_the_ends() {
    must_last_.clear();
    for (const std::string& fact : facts())
      if (old_facts.contains(fact) || (!question.accepts_data_loss && fact.contains(" keeps ")))
        must_last_.insert(fact);
  }
  void check() { std::ranges::set_difference(must_last_, facts(), std::inserter(broken, broken.end())); }

  Facts must_last_;
};

core::Acl on_cluster(const std::string& user, const char* operation) {
  return {cluster_type, "kafka-cluster", literal, user, "*", operations.at(operation), allow};
}

TEST(UndoSafety, AScriptIsSafeAndNamesWhatItLeavesToApply) {
  for (const std::uint64_t seed : sim::Seeds::scaled(400)) {
    Incident incident(seed);
    incident.happen_at_random();
    const std::string script = incident.run_script();
    ASSERT_EQ(incident.broken, Facts{}) << script;
    ASSERT_EQ(incident.state != incident.old_state,
              script.contains("so use --apply") && script.contains("; false\nSTOP: "))
        << script;
  }
}

TEST(UndoSafety, TheModelFindsALockedOutBrokerIfTheOrderIgnoresThatEveryoneIsAllowed) {
  Facts broken;
  for (std::uint64_t seed = 1; seed <= 400 && !broken.contains("User:broker may Alter kafka-cluster"); ++seed) {
    Incident incident(seed);
    incident.happen_at_random();
    incident.question.may_allow_everyone = false;
    incident.run_script();
    broken = incident.broken;
  }
  EXPECT_TRUE(broken.contains("User:broker may Alter kafka-cluster"));
}

TEST(UndoSafety, ApplyIsSafeRestoresEverythingAndNamesEachTopicThatLosesRecords) {
  for (const std::uint64_t seed : sim::Seeds::scaled(400)) {
    Incident incident(seed);
    incident.happen_at_random();
    const Facts before = incident.facts();
    const std::string said = incident.apply();
    ASSERT_EQ(incident.broken, Facts{}) << said;
    ASSERT_TRUE(incident.state == incident.old_state && !said.contains("STOP")) << said;
    std::string named;
    std::istringstream lines(said);
    for (std::string line; std::getline(lines, line);)
      if (line.contains("DELETE RECORDS")) named += line.substr(line.rfind(':'));
    std::ranges::replace(named, '.', ',');
    for (const std::string& topic : topics) {
      const auto is_lost = [&](const std::string& fact) {
        return fact.starts_with("topic " + topic + " ") && !incident.old_facts.contains(fact);
      };
      ASSERT_TRUE(std::ranges::none_of(before, is_lost) || named.contains(" " + topic + ",")) << topic << said;
    }
  }
}

TEST(UndoSafety, ApplyIsSafeAmongRefusalsOtherChangesAndOutagesAndCanBeRepeated) {
  for (const std::uint64_t seed : sim::Seeds::scaled(400)) {
    Incident incident(seed);
    incident.happen_at_random();
    for (const auto& [item, value] : incident.state)
      if (std::holds_alternative<ConfigItem>(item) && incident.prng.chance(1, 8)) incident.invalid.insert(item);
    incident.refusals_in_ten = incident.prng.below(3);
    incident.requests_left = incident.prng.below(15);
    std::string said = incident.apply([&] { incident.change_at_random(incident.prng.below(4), 5); });
    ASSERT_EQ(incident.broken, Facts{}) << said;
    incident.invalid.clear();
    incident.refusals_in_ten = 0;
    incident.requests_left = UINT64_MAX;
    said += incident.apply();
    ASSERT_EQ(incident.broken, Facts{}) << said;
    ASSERT_TRUE(incident.state == incident.old_state) << said;
  }
}

TEST(UndoSafety, WithoutTheFlagNoStateDeletesARecordThatThePresentKeeps) {
  for (const std::uint64_t seed : sim::Seeds::scaled(400)) {
    Incident incident(seed);
    incident.happen_at_random();
    incident.question.accepts_data_loss = false;
    if (incident.prng.chance(1, 2))
      incident.question.broker_defaults = [&](const core::Image&) { return incident.defaults(); };
    incident.refusals_in_ten = incident.prng.below(3);
    std::string said = incident.prng.chance(1, 2)
                           ? incident.run_script()
                           : incident.apply([&] { incident.change_at_random(incident.prng.below(4), 5); });
    ASSERT_EQ(incident.broken, Facts{}) << said;
    incident.refusals_in_ten = 0;
    said = incident.apply();
    ASSERT_EQ(incident.broken, Facts{}) << said;
    ASSERT_EQ(incident.state != incident.old_state, said.contains("STOP") && said.contains("needs --accept-data-loss"))
        << said;
    incident.question.accepts_data_loss = true;
    said += incident.apply();
    ASSERT_TRUE(incident.state == incident.old_state) << said;
  }
}

// An undo of one config, while the topic "a" has the configs `beside`.
struct OneUndo {
  std::string key;
  Text keeps_more, keeps_less;
  core::ConfigMap beside{};
};

const std::vector<OneUndo> harmful_undos{{"retention.ms", "-1", "10"},
                                         {"retention.ms", "20", "10"},
                                         {"retention.ms", "-1", std::nullopt},
                                         {"retention.bytes", "-1", "10"},
                                         {"cleanup.policy", "compact", "compact,delete"},
                                         {"cleanup.policy", "delete", "compact,delete"},
                                         {"cleanup.policy", "", std::nullopt},
                                         {"min.compaction.lag.ms", "20", "10"},
                                         {"delete.retention.ms", "20", "10"},
                                         {"max.compaction.lag.ms", "20", "10"},
                                         {"min.cleanable.dirty.ratio", "0.9", "0.1"},
                                         {"local.retention.ms", "-2", "10", {{"remote.storage.enable", "true"}}},
                                         {"local.retention.bytes", "20", "10", {{"remote.storage.enable", "true"}}},
                                         {"remote.storage.enable", "true", "false"},
                                         {"remote.storage.enable", "true", std::nullopt},
                                         {"unclean.leader.election.enable", "false", "TRUE"},
                                         {"unclean.leader.election.enable", "false", std::nullopt}};

void check_both_directions(const OneUndo& undo, const ConfigItem& item) {
  for (const bool harms : {true, false}) {
    Incident incident(1);
    incident.question.accepts_data_loss = false;
    for (const auto& [key, value] : undo.beside) incident.set(of_topic("a", key), value);
    incident.set(item, harms ? undo.keeps_less : undo.keeps_more);
    incident.begin();
    incident.set(item, harms ? undo.keeps_more : undo.keeps_less);
    const std::string script = incident.log.say(incident.question);
    EXPECT_EQ(script.contains("\nkafka-configs.sh"), !harms) << script;
    EXPECT_EQ(script.contains("; false\nSTOP: 1 item is not undone"), harms) << script;
  }
}

TEST(UndoSafety, EachConfigThatCanCostRecordsIsHeldBackOnlyInThatDirection) {
  for (const OneUndo& undo : harmful_undos) {
    check_both_directions(undo, of_topic("a", undo.key));
    const std::string synonym(core::broker_synonym_of_topic_config(undo.key));
    if (synonym.empty()) continue;
    for (const char* broker : {"", "1"}) check_both_directions(undo, of_broker(broker, synonym));
  }
}

TEST(UndoSafety, AHarmfulConfigDoesNotKeepItsTopicFromARepair) {
  Incident incident(1);
  incident.question.accepts_data_loss = false;
  const ConfigItem total = of_topic("a", "retention.ms"), local = of_topic("a", "local.retention.ms");
  incident.set(of_topic("a", "remote.storage.enable"), "true");
  incident.set(total, "-1");
  incident.set(local, "5");
  incident.begin();
  for (const ConfigItem& item : {total, local}) incident.set(item, "10");
  const std::string said = incident.apply();
  EXPECT_TRUE(incident.state.at(total) == "-1" && incident.state.at(local) == "10") << said;
  EXPECT_TRUE(said.contains("because local.retention.ms goes from 10 to 5, so it needs --accept-data-loss")) << said;
}

TEST(UndoSafety, ARetentionIsRemovedOnlyIfTheDefaultOfEachBrokerIsAsLong) {
  for (const Text& of_second : {Text("-1"), Text("10"), Text("5"), Text()}) {
    Incident incident(1);
    incident.question.accepts_data_loss = false;
    incident.question.broker_defaults = [&](const core::Image&) {
      BrokerDefaults defaults{{{"1", {{"retention.ms", "20"}}}}};
      if (of_second) defaults.known["2"]["retention.ms"] = *of_second;
      return defaults;
    };
    incident.begin();
    incident.set(of_topic("a", "retention.ms"), "10");
    const std::string said = incident.apply();
    EXPECT_EQ(incident.state.empty(), of_second == "-1" || of_second == "10") << said;
  }
}

TEST(UndoSafety, TheBrokersAreAskedAboutAnUnchangedConfigButARetiredOneNeedNotAnswer) {
  Incident incident(1);
  records::RegisterBrokerRecord retired;
  retired.broker_id = NodeId{9};
  retired.fenced = true;
  incident.log.add(retired);
  incident.question.accepts_data_loss = false;
  incident.question.broker_defaults = [](const core::Image&) {
    const core::ConfigMap file{{"retention.bytes", "-1"}};
    return BrokerDefaults{{{"1", file}, {"2", file}}};
  };
  incident.set(of_topic("a", "retention.ms"), "-1");
  incident.set(of_topic("a", "cleanup.policy"), "delete");
  incident.begin();
  incident.set(of_topic("a", "cleanup.policy"), "compact");
  const std::string said = incident.apply();
  EXPECT_TRUE(incident.state == incident.old_state) << said;
}

TEST(UndoSafety, ARefusedKeyOrALaterChangeStopsOnlyWhatDependsOnIt) {
  Incident incident(1);
  for (const std::string& topic : topics) {
    incident.set(of_topic(topic, "retention.ms"), "-1");
    incident.set(of_topic(topic, "cleanup.policy"), "delete");
  }
  incident.begin();
  for (const std::string& topic : topics) {
    incident.set(of_topic(topic, "retention.ms"), std::nullopt);
    incident.set(of_topic(topic, "cleanup.policy"), "compact");
  }
  incident.set(of_topic("a", "segment.ms"), "5");
  incident.invalid = {of_topic("a", "segment.ms")};
  const std::string said = incident.apply([&] { incident.set(of_topic("b", "retention.ms"), "10"); });
  for (const char* text : {"topic a, segment.ms, was (none): refused",
                           "topic b, retention.ms, was -1: it was changed again since the plan, to 10",
                           "topic b, cleanup.policy, was delete: without a config that is not undone",
                           "4 items were restored", "STOP: some items"})
    EXPECT_TRUE(said.contains(text)) << said;
}

TEST(UndoSafety, ATopicThatIsCreatedAgainDuringTheQuestionKeepsItsConfigs) {
  Incident incident(1);
  incident.set(of_topic("a", "retention.ms"), "10");
  incident.begin();
  incident.set(of_topic("a", "retention.ms"), std::nullopt);
  const std::string said = incident.apply([&] {
    incident.log.add(records::RemoveTopicRecord{core::testing::topic_id(1)},
                     records::TopicRecord{"a", core::testing::topic_id(9)});
  });
  EXPECT_TRUE(incident.state.empty() && said.contains("the topic was deleted since the plan")) << said;
}

TEST(UndoSafety, AFilterDoesNotLockOutThoseWhomItLeavesOut) {
  for (const bool is_open : {true, false}) {
    Incident incident(1);
    incident.allows_everyone = is_open;
    for (const Text& value : {Text(""), Text()}) {
      incident.begin();
      for (const char* user : {"User:akhq", "User:broker"}) incident.set(on_cluster(user, "All"), value);
    }
    incident.question.filter.principals = {"akhq"};
    EXPECT_EQ(incident.apply().contains("filtered out"), is_open);
    EXPECT_EQ(incident.state.size(), is_open ? 0U : 1U);
  }
}

TEST(UndoSafety, ARangeThatEndsBetweenTwoAclsLocksNobodyOut) {
  Incident incident(1);
  incident.allows_everyone = true;
  for (const char* user : {"User:akhq", "User:broker"}) incident.set(on_cluster(user, "All"), "");
  incident.begin();
  incident.set(on_cluster("User:akhq", "All"), std::nullopt);
  incident.question.window.until.offset = incident.log.end.value;
  incident.set(on_cluster("User:broker", "All"), std::nullopt);
  EXPECT_TRUE(incident.apply().contains("after the range") && incident.run_script().contains("after the range"));
  EXPECT_TRUE(incident.state.empty());
}

TEST(UndoSafety, ALongerRetentionIsNotHeldBack) {
  Incident incident(1);
  const ConfigItem own = of_topic("a", "retention.ms"), of_all = of_broker("", "log.retention.ms");
  incident.set(own, "-1");
  incident.set(of_all, "20");
  incident.begin();
  for (const ConfigItem& item : {own, of_all}) incident.set(item, "10");
  incident.apply([&] { incident.set(own, std::nullopt); });
  EXPECT_EQ(incident.state.at(of_all), "20");
}

TEST(UndoSafety, NoRequestIsLargerThanKafkaAccepts) {
  Incident incident(1);
  for (const Text& value : {Text(""), Text()}) {
    incident.begin();
    for (int user = 0; user <= 10'000; ++user) incident.set(on_cluster("User:" + std::to_string(user), "Alter"), value);
  }
  incident.question.may_allow_everyone = true;
  EXPECT_TRUE(incident.apply().contains("more items than one request can hold") && incident.state.empty());
  incident.question.may_allow_everyone = false;
  EXPECT_TRUE(incident.apply().contains("10001 items were restored"));
  EXPECT_EQ(incident.largest_request, 1000U);
}

TEST(UndoSafety, ApplyLeavesToTheScriptWhatOnlyABrokerCanCheck) {
  Incident incident(1);
  incident.begin();
  incident.set(of_broker("1", "listener.name.a.ssl.keystore.location"), "/new");
  EXPECT_TRUE(incident.apply().contains("only a broker can check") && !incident.state.empty());
  incident.run_script();
  EXPECT_TRUE(incident.state.empty());
}

}  // namespace
}  // namespace hayward::tools::history::model
