// No state on the way of an undo deletes records or changes an access on which both of its ends agree.
#include "tests/sim/seeds.h"
#include "tests/unit/tools/commands/history/undo_model.h"
#include "tools/lib/base/stop.h"

namespace hayward::tools::history::model {
namespace {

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
    if (!only_validate && requests_left-- == 0) throw recovery::Stop(exit_unavailable, "no leader");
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

  Question question{.view = View::undo, .is_live = true};
  State old_state;
  Facts old_facts, broken;
  std::set<Item> invalid;
  std::uint64_t refusals_in_ten = 0, requests_left = UINT64_MAX;
  std::size_t largest_request = 0;

 private:
  void note_the_ends() {
    at_both_ends_.clear();
    std::ranges::set_intersection(old_facts, facts(), std::inserter(at_both_ends_, at_both_ends_.end()));
  }
  void check() { std::ranges::set_difference(at_both_ends_, facts(), std::inserter(broken, broken.end())); }

  Facts at_both_ends_;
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
    ASSERT_EQ(incident.state != incident.old_state, script.contains("so use --apply") && script.ends_with("; false\n"))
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
