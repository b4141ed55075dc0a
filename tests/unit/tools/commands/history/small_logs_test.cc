// What `hayward history` says about small logs: the list, the filters, the net difference, and the commands to undo.
// NOLINTBEGIN(bugprone-suspicious-missing-comma): long lines of output are split.
#include <sstream>

#include "engine/core/authorizer/acl_codes.h"
#include "engine/core/raft/voters/voters_record.h"
#include "schemas/batch/control.h"
#include "tests/unit/tools/commands/history/written_log.h"

namespace hayward::tools::history {
namespace {

using namespace records;
using core::AclOperation;
using core::ResourceType;
using core::testing::topic_id;
using Lines = std::vector<std::string>;

class HistoryStory : public testing::Test {
 protected:
  static ConfigRecord config(std::string_view topic, std::string_view key, std::optional<std::string_view> value) {
    return {2, topic, key, value};
  }
  static ConfigRecord broker_config(std::string_view id, std::string_view key, std::optional<std::string_view> value) {
    return {4, id, key, value};
  }
  static AccessControlEntryRecord acl(std::uint64_t id, std::string_view name, std::string_view principal,
                                      AclOperation operation = AclOperation::read, bool allows = true,
                                      ResourceType type = ResourceType::topic) {
    return {Uuid{9, id},
            static_cast<std::int8_t>(type),
            name,
            3,
            principal,
            "*",
            static_cast<std::int8_t>(operation),
            static_cast<std::int8_t>(allows ? 3 : 2)};
  }
  static RemoveAccessControlEntryRecord no_acl(std::uint64_t id) { return {Uuid{9, id}}; }

  Array<NodeId> nodes(std::initializer_list<std::int32_t> ids) {
    Array<NodeId> array;
    for (const std::int32_t id : ids) array.push_back(arena, NodeId{id});
    return array;
  }
  PartitionRecord partition(std::uint64_t topic, std::int32_t index, std::initializer_list<std::int32_t> replicas) {
    PartitionRecord record;
    record.topic_id = topic_id(topic);
    record.partition_id = PartitionIndex{index};
    record.replicas = record.isr = nodes(replicas);
    return record;
  }
  ClientQuotaRecord quota(std::optional<std::string_view> user, std::optional<double> value) {
    ClientQuotaRecord record;
    record.entity.push_back(arena, {"user", user});
    record.key = "producer_byte_rate";
    record.value = value.value_or(0);
    record.remove = !value;
    return record;
  }
  void create_orders() {
    log.add(TopicRecord{"orders", topic_id(1)}, config("orders", "retention.ms", "-1"), partition(1, 0, {1, 2}),
            partition(1, 1, {2, 3}));
  }
  // Later questions begin here.
  void begin_incident() { question.window.since.offset = log.end.value; }

  Lines lines() const {
    Lines all;
    std::istringstream said(log.say(question));
    for (std::string line; std::getline(said, line);) all.push_back(line);
    return all;
  }
  // Without their places, and without the summary.
  Lines changes() const {
    Lines found;
    for (const std::string& line : lines()) {
      if (line.empty() || line.starts_with("0 ")) break;
      const std::size_t gap = line.rfind("  ");
      found.push_back(gap == line.npos ? line : line.substr(gap + 2));
    }
    return found;
  }
  // Without the address, and without the comments that every script has.
  Lines undo() {
    question.view = View::undo;
    question.is_live = true;
    question.tools.servers = "b:1";
    Lines found;
    for (std::string line : lines()) {
      constexpr std::string_view address = " --bootstrap-server b:1";
      if (const std::size_t at = line.find(address); at != line.npos) line.erase(at, address.size());
      if (!line.starts_with('#') || line.starts_with("# NOT")) found.push_back(line);
    }
    return found;
  }
  bool says(std::string_view text) const { return log.say(question).contains(text); }

  Arena arena;
  WrittenLog log;
  Question question;
};

TEST_F(HistoryStory, EachChangeHasItsTimeAndBothValues) {
  create_orders();
  log.add(config("orders", "retention.ms", "1000"));
  log.add(NoOpRecord{});
  EXPECT_EQ(
      lines(),
      (Lines{"2026-03-01 12:00:00 UTC  offset 0  created topic orders with 2 partitions of 2 replicas, retention.ms=-1",
             "2026-03-01 12:00:01 UTC  offset 4  topic orders, retention.ms: -1 -> 1000", "", "2 changes in the log.",
             "The log reaches back to its start, 2026-03-01 12:00:00 UTC at offset 0, and ends 2026-03-01 12:00:02 UTC "
             "at offset 5.",
             "The log does not name the caller. The controller's audit line does."}));
}

TEST_F(HistoryStory, ATopicGrowsMovesAndIsDeleted) {
  create_orders();
  begin_incident();
  log.add(partition(1, 2, {3, 1}), partition(1, 3, {1, 2}));
  log.add(partition(1, 4, {2, 3}));
  PartitionChangeRecord move;
  move.topic_id = topic_id(1);
  move.partition_id = PartitionIndex{0};
  move.isr = nodes({1});
  log.add(move);
  move.replicas = nodes({1, 4, 2});
  move.directories = Array<DirectoryId>();
  move.adding_replicas = nodes({4});
  move.removing_replicas = nodes({2});
  log.add(move);
  log.add(config("orders", "retention.ms", std::nullopt), RemoveTopicRecord{topic_id(1)});
  EXPECT_EQ(changes(), (Lines{"topic orders, partitions: 2 -> 4", "topic orders, partitions: 4 -> 5",
                              "partition orders-0, replicas: 1,2 -> 1,4,2 (moving: adds 4, removes 2)",
                              "deleted topic orders, which had 5 partitions of 2 to 3 replicas, retention.ms=-1"}));
  question.view = View::net;
  EXPECT_EQ(changes(), Lines{"deleted topic orders, which had 2 partitions of 2 replicas, retention.ms=-1"});
}

TEST_F(HistoryStory, ARemovedAclAppearsInWordsAndUsersTextStaysText) {
  log.add(acl(1, "orders", "User:a\n\"b\x1b[2J"));
  begin_incident();
  log.add(no_acl(1));
  EXPECT_EQ(changes(), Lines{R"(removed the ACL that allows "User:a\u000a\"b\u001b[2J" from * to READ TOPIC orders)"});
}

TEST_F(HistoryStory, VotersAndTheVersionOfKRaftComeFromControlRecords) {
  std::vector<core::Voter> voters;
  for (const std::int32_t id : {1, 2}) {
    BatchBuilder batch = log.begin_batch(BatchKind::control);
    add_control(batch, KRaftVersionRecord{0, 1});
    voters.assign(1, {NodeId{id}, DirectoryId{Uuid{0, 1}}, {{"CONTROLLER", "c", 9093}}});
    add_control(batch, core::raft::to_record(voters, arena));
    log.append(batch);
  }
  const std::string voter = "directory AAAAAAAAAAAAAAAAAAAAAQ, CONTROLLER://c:9093";
  EXPECT_EQ(changes(), (Lines{"feature kraft.version: (none) -> 1", "voter 1: (none) -> " + voter,
                              "voter 1: " + voter + " -> (none)", "voter 2: (none) -> " + voter}));
}

TEST_F(HistoryStory, SecretsStayHiddenInEveryView) {
  UserScramCredentialRecord user;
  user.name = "alice";
  user.mechanism = 1;
  user.iterations = 4096;
  for (const char* secret : {"SECRET-1", "SECRET-2"}) {
    begin_incident();
    user.salt = user.stored_key = user.server_key = as_bytes(secret);
    log.add(broker_config("", "listener.name.a.ssl.key.password", secret), broker_config("", "plugin.token", secret),
            user);
  }
  EXPECT_EQ(
      changes(),
      (Lines{
          "all brokers, listener.name.a.ssl.key.password: [hidden] -> [hidden]",
          "all brokers, plugin.token: [hidden] -> [hidden]",
          "user alice, password for SCRAM-SHA-256: [hidden] with 4096 iterations -> [hidden] with 4096 iterations"}));
  for (const View view : {View::changes, View::net, View::undo}) {
    for (const bool json : {false, true}) {
      question.view = view;
      question.json = json;
      EXPECT_TRUE(says("plugin.token") && !says("SECRET")) << log.say(question);
    }
  }
}

TEST_F(HistoryStory, FiltersIncludeWhatAppliesIndirectly) {
  create_orders();
  auto prefixed = acl(2, "ord", "User:*");
  prefixed.pattern_type = 4;
  log.add(acl(1, "other", "User:alice"), prefixed,
          acl(3, "orders", "User:bob", AclOperation::read, true, ResourceType::group));
  log.add(quota("alice", 1), quota("bob", 2), quota(std::nullopt, 3));
  log.add(broker_config("", "log.retention.ms", "4"), broker_config("3", "num.io.threads", "5"),
          broker_config("30", "num.io.threads", "6"));
  const Lines all = changes();
  const auto expect = [&](const Filter& filter, std::initializer_list<std::size_t> places) {
    question.filter = filter;
    Lines wanted;
    for (const std::size_t place : places) wanted.push_back(all.at(place));
    EXPECT_EQ(changes(), wanted);
  };
  expect({.topics = {"orders"}}, {0, 2});
  expect({.principals = {"alice"}}, {1, 2, 4, 6});
  expect({.principals = {"User:alice"}, .kinds = {"quota"}}, {4, 6});
  expect({.brokers = {3}}, {0, 7, 8});
  expect({.brokers = {4, 30}}, {7, 9});
  expect({.topics = {"orders"}, .brokers = {4}}, {});
}

TEST_F(HistoryStory, ARangeOfTimesIncludesItsStartButNotItsEnd) {
  for (const char* value : {"1", "2", "3", "4"}) log.add(broker_config("", "num.io.threads", value));
  question.window = {{.time_ms = WrittenLog::start_ms + 1000}, {.time_ms = WrittenLog::start_ms + 3000}};
  EXPECT_EQ(changes(), (Lines{"all brokers, num.io.threads: 1 -> 2", "all brokers, num.io.threads: 2 -> 3"}));
  EXPECT_FALSE(says("WARNING"));
  log.now_ms = WrittenLog::start_ms + 2000;  // a leader whose clock is behind
  log.add(broker_config("", "num.io.threads", "5"));
  EXPECT_TRUE(says("WARNING: The time in the log goes backward at offset 4"));
}

TEST_F(HistoryStory, AnUndoRefusesTimesIfTheClockWasCorrectedInsideOfTheRange) {
  log.add(broker_config("", "log.retention.ms", "-1"));
  log.now_ms += 600'000;
  log.add(broker_config("", "log.retention.ms", "2"));
  log.now_ms -= 300'000;
  log.add(broker_config("", "log.retention.ms", "3"));
  question.window.since.time_ms = WrittenLog::start_ms + 5000;
  EXPECT_TRUE(undo().at(0).starts_with("STOP: the time in the log goes backward at offset 2"));
  EXPECT_TRUE(says("the offsets from 1 to before 3"));
  question.window.since = {.offset = 1};
  EXPECT_FALSE(says("STOP"));
}

TEST_F(HistoryStory, AnUndoRefusesTimesIfTheRangeBeginsWhileTheClockIsSetBack) {
  log.add(broker_config("", "log.retention.ms", "-1"));
  log.now_ms -= 3'600'000;
  log.add(broker_config("", "log.retention.ms", "2"));
  log.now_ms += 3'600'000 + 60'000;
  log.add(broker_config("", "log.retention.ms", "3"));
  log.add(broker_config("", "log.retention.ms", "4"));
  question.window.since.time_ms = WrittenLog::start_ms + 5000;
  EXPECT_TRUE(undo().at(0).starts_with("STOP: the time in the log goes backward at offset 1"));
  question.window.since.time_ms = log.now_ms - 1000;
  EXPECT_FALSE(says("goes backward"));
}

TEST_F(HistoryStory, WhatIsLeftOutIsNamed) {
  log.add(config("orders", "key.of.a.later.kafka", "1"));
  EXPECT_TRUE(says("WARNING: 1 change of a config is left out"));
  question.filter.topics = {"order*"};
  EXPECT_TRUE(says("WARNING: No topic has the name order* at the end of the log"));
  question.window.since.time_ms = log.now_ms;
  EXPECT_TRUE(says("WARNING: This copy of the log ends before 2026-03-01 12:00:01 UTC"));
}

TEST_F(HistoryStory, JsonStaysOneObjectIfTheReplayFails) {
  log.add(quota("alice", 1));
  log.add(no_acl(1));
  question.json = true;
  EXPECT_TRUE(says(R"("old":null,"new":1}],"done":false,"error":)") && says("\"}\nSTOP: ")) << log.say(question);
}

TEST_F(HistoryStory, UndoRestoresTheFirstOldValueWithOneCommandForEachEntity) {
  question.accepts_data_loss = true;  // it restores a policy
  create_orders();
  log.add(config("orders", "cleanup.policy", "compact,delete"), quota("alice", 1048576), quota(std::nullopt, 5));
  begin_incident();
  log.add(config("orders", "retention.ms", "1000"), config("orders", "segment.ms", "5"), quota("alice", std::nullopt));
  log.add(config("orders", "retention.ms", "2000"), config("orders", "cleanup.policy", std::nullopt));
  log.add(quota(std::nullopt, 6), quota(std::nullopt, 5));
  EXPECT_EQ(
      undo(),
      (Lines{
          "kafka-configs.sh --alter --entity-type topics --entity-name orders --add-config "
          "'cleanup.policy=[compact,delete],retention.ms=-1' --delete-config segment.ms",
          "kafka-configs.sh --alter --entity-type users --entity-name alice --add-config producer_byte_rate=1048576"}));
}

TEST_F(HistoryStory, UndoKeepsTheConfigsOfACreationWhateverTheFilter) {
  begin_incident();
  create_orders();
  log.add(config("orders", "retention.ms", std::nullopt));
  question.filter.kinds = {"config"};
  EXPECT_EQ(undo(),
            Lines{"kafka-configs.sh --alter --entity-type topics --entity-name orders --add-config retention.ms=-1"});
}

TEST_F(HistoryStory, UndoDoesNotGiveANewTopicTheConfigsOfItsNamesake) {
  create_orders();
  begin_incident();
  log.add(config("orders", "retention.ms", "1000"));
  const std::int64_t deletion = log.add(RemoveTopicRecord{topic_id(1)});
  log.add(TopicRecord{"orders", topic_id(2)}, config("orders", "retention.ms", "1000"), partition(2, 0, {1}));
  question.filter.kinds = {"config"};
  EXPECT_EQ(undo(), Lines{});
  question.window.until.offset = deletion;
  EXPECT_EQ(undo(), Lines{"# NOT UNDONE: topic orders, retention.ms, was -1: the topic was deleted later."});
}

TEST_F(HistoryStory, UndoLeavesALaterRepairAlone) {
  create_orders();
  begin_incident();
  log.add(config("orders", "retention.ms", "1000"), quota("alice", 1));
  question.window.until.offset = log.add(config("orders", "retention.ms", "86400000"), quota("alice", std::nullopt));
  EXPECT_EQ(undo(),
            Lines{"# NOT UNDONE: topic orders, retention.ms, was -1: it was changed again later, to 86400000."});
}

TEST_F(HistoryStory, UndoNeverLetsATopicInheritADefaultOfTheIncident) {
  create_orders();
  log.add(TopicRecord{"ledger", topic_id(2)}, partition(2, 0, {1}));
  log.add(broker_config("", "log.retention.ms", "-1"));
  begin_incident();
  log.add(config("ledger", "retention.ms", "-1"), config("ledger", "segment.ms", "5"),
          config("orders", "retention.ms", "5"));
  log.add(broker_config("", "log.retention.ms", "1000"), acl(1, "*", "User:a"));
  const std::string topics = "kafka-configs.sh --alter --entity-type topics --entity-name ";
  EXPECT_EQ(undo(),
            (Lines{"kafka-acls.sh --remove --force --allow-principal User:a --operation Read --topic '*'",
                   topics + "orders --add-config retention.ms=-1",
                   "kafka-configs.sh --alter --entity-type brokers --entity-default --add-config log.retention.ms=-1",
                   topics + "ledger --delete-config retention.ms,segment.ms"}));
}

TEST_F(HistoryStory, UndoNeverLetsAnAddressInheritAQuotaOfTheIncident) {
  const auto rate = [&](std::optional<std::string_view> address, std::optional<double> value) {
    ClientQuotaRecord record = quota(address, value);
    record.entity[0].entity_type = "ip";
    record.key = "connection_creation_rate";
    return record;
  };
  log.add(rate("127.0.0.2", 50), rate(std::nullopt, 1));
  begin_incident();
  log.add(rate("127.0.0.1", 50), rate("127.0.0.2", std::nullopt), rate(std::nullopt, 0));
  const std::string ips = "kafka-configs.sh --alter --entity-type ips --entity-";
  EXPECT_EQ(undo(), (Lines{ips + "name 127.0.0.2 --add-config connection_creation_rate=50",
                           ips + "default --add-config connection_creation_rate=1",
                           ips + "name 127.0.0.1 --delete-config connection_creation_rate"}));
}

TEST_F(HistoryStory, UndoLeavesOutWhatBrokersWouldRefuse) {
  const auto set = [&](std::string_view key, std::optional<std::string_view> value) {
    log.add(broker_config("", key, value));
  };
  set("log.retention.hours", "5");
  set("background.threads", "10");
  for (const char* name : {"old", "new"}) {
    begin_incident();
    for (const char* key : {"listener.name.a.ssl.keystore.location", "listener.name.a.ssl.keystore.password"})
      set(key, name);
  }
  set("log.retention.hours", std::nullopt);
  for (const char* count : {"16", "32"}) set("num.io.threads", count);
  for (const char* count : {"16", "20"}) set("background.threads", count);
  const std::string left = "# NOT UNDONE: all brokers, ";
  EXPECT_EQ(
      undo(),
      (Lines{
          "kafka-configs.sh --alter --entity-type brokers --entity-default --add-config background.threads=10",
          left + "listener.name.a.ssl.keystore.location, was old: it must be set in one command with the secret "
                 "listener.name.a.ssl.keystore.password.",
          left + "listener.name.a.ssl.keystore.password, was [hidden]: the old value is a secret, so set it yourself.",
          left +
              "log.retention.hours, was 5: brokers refuse this config, because it has an effect only in their files.",
          left + "num.io.threads, was (none): Kafka can at most halve or double a number of threads at once, so go "
                 "back in steps."}));
}

TEST_F(HistoryStory, UndoNamesEachDeletedTopicAmongManyNewOnes) {
  create_orders();
  begin_incident();
  for (std::uint64_t id = 2; id < 14; ++id) log.add(TopicRecord{"new-" + std::to_string(id), topic_id(id)});
  log.add(RemoveTopicRecord{topic_id(1)});
  const Lines said = undo();
  ASSERT_EQ(said.size(), 12U);
  EXPECT_TRUE(said[10].contains("deleted topic orders, which had 2 partitions of 2 replicas, retention.ms=-1"));
  EXPECT_EQ(said[11], "# NOT UNDONE: 2 more changes of the kind topic.");
}

TEST_F(HistoryStory, UndoOfAclsNeverPermitsMoreOnTheWay) {
  question.may_allow_everyone = false;
  log.add(acl(1, "a", "User:a"), acl(2, "a", "User:a", AclOperation::describe_configs), acl(3, "b", "User:a"),
          acl(4, "b", "User:a", AclOperation::describe_configs), acl(5, "a", "User:b", AclOperation::all, false));
  begin_incident();
  log.add(no_acl(1), no_acl(2), no_acl(3), no_acl(4), no_acl(5));
  log.add(acl(6, "c", "User:c", AclOperation::read, false), acl(7, "*", "User:c"));
  EXPECT_EQ(undo(), (Lines{"kafka-acls.sh --add --deny-principal User:b --operation All --topic a",
                           "kafka-acls.sh --add --allow-principal User:a --operation Read --operation DescribeConfigs "
                           "--topic a --topic b",
                           "kafka-acls.sh --remove --force --allow-principal User:c --operation Read --topic '*'",
                           "kafka-acls.sh --remove --force --deny-principal User:c --operation Read --topic c"}));
}

TEST_F(HistoryStory, UndoPrintsNoCommandThatWouldFailOrReachSomethingElse) {
  log.add(FeatureLevelRecord{"eligible.leader.replicas.version", 1}, broker_config("", "plugin.token", "SECRET"));
  begin_incident();
  log.add(acl(1, "orders ", "User:a"), acl(2, "g", "User:a", AclOperation::write, true, ResourceType::group),
          acl(3, std::string_view("a\0b", 3), "User:$(a)`b`!"), quota("", 1));
  log.add(broker_config("", "min.insync.replicas", "2"), broker_config("", "plugin.token", std::nullopt),
          broker_config("7", "num.io.threads", "4"));
  create_orders();
  Lines found = undo();
  for (std::string& line : found) line.erase(0, std::string_view("# NOT UNDONE: ").size());
  EXPECT_EQ(
      found,
      (Lines{
          "all brokers, min.insync.replicas, was (none): Kafka refuses this while eligible leader replicas are "
          "enabled.",
          "all brokers, plugin.token, was [hidden]: the old value is a secret, so set it yourself.",
          "broker 7, num.io.threads, was (none): kafka-configs.sh sends the change through this broker, which is not "
          "running.",
          R"(added the ACL that allows "User:\u0024(a)\u0060b\u0060\u0021" from * to READ TOPIC "a\u0000b": kafka-acls.sh would change one of its names.)",
          R"(added the ACL that allows User:a from * to READ TOPIC "orders ": kafka-acls.sh would change one of its names.)",
          "added the ACL that allows User:a from * to WRITE GROUP g: kafka-acls.sh refuses this operation for this "
          "type of resource.",
          R"(user "", quota producer_byte_rate, was (none): kafka-configs.sh cannot name it.)",
          "created topic orders with 2 partitions of 2 replicas, retention.ms=-1: creating or deleting a topic cannot "
          "be undone without a loss of records."}));
}

}  // namespace
}  // namespace hayward::tools::history
// NOLINTEND(bugprone-suspicious-missing-comma)
