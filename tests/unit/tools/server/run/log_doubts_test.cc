// Everything in the log that Hayward does not obey is named, what it obeys is not, and the lines are few.
#include "tools/server/run/log_doubts.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>

#include "schemas/batch/batch_writer.h"
#include "schemas/records/remove_access_control_entry_record.h"
#include "schemas/records/remove_topic_record.h"
#include "schemas/records/topic_record.h"

namespace hayward::tools {
namespace {

class LogDoubtsTest : public testing::Test {
 protected:
  static constexpr std::int8_t topic = 2, broker = 4;

  static config::ServerConfig settings() {
    config::ServerConfig config;
    config.node.node_id = NodeId{1};
    config.node.authorizer.enabled = true;
    config.net.listeners.emplace_back().name = "CONTROLLER";
    return config;
  }
  static records::AccessControlEntryRecord deny(std::uint64_t id, std::string_view host, std::int8_t operation = 2) {
    records::AccessControlEntryRecord record;
    record.id = Uuid{1, id};
    record.resource_type = topic;
    record.pattern_type = 3;
    record.principal = "User:a";
    record.host = host;
    record.operation = operation;
    record.permission_type = 2;
    return record;
  }
  static records::ConfigRecord setting(std::int8_t type, std::string_view resource, std::string_view key,
                                       std::optional<std::string_view> value = "s3cret") {
    records::ConfigRecord record;
    record.resource_type = type;
    record.resource_name = resource;
    record.name = key;
    record.value = value;
    return record;
  }
  static Buffer batch_of(const auto&... records) {
    BatchBuilder builder(Offset{0}, Epoch{1}, 1);
    (builder.add(records, 0), ...);
    return builder.finish();
  }
  // What a start says about a log with these records.
  static std::string named(const auto&... records) {
    std::string text;
    LogDoubts fresh(settings(), [&](bool severe, const std::string& line) { text += (severe ? "! " : "") + line; });
    fresh.load_batch(batch_of(records...));
    fresh.loaded(5);
    EXPECT_FALSE(text.contains("s3cret")) << text;
    return text;
  }
  void arrive(std::int64_t ms, const auto& record) {
    auto batch = std::make_shared<EncodedBatch>();
    batch->bytes = batch_of(record);
    core::Effects effects;
    effects.emplace_back(core::Append{batch});
    doubts.follow(MonoTime{ms_to_ns(ms)}, effects);
  }

  std::vector<std::string> lines;
  LogDoubts doubts{settings(), [this](bool, const std::string& line) { lines.push_back(line); }};
};

TEST_F(LogDoubtsTest, OnlyADenyWithAnUnknownPartIsSevere) {
  for (const char* host : {"*", "10.0.0.1", "0:0:0:0:0:0:0:1", "[::1]/128", "10.0.0.0/8"})
    EXPECT_EQ(named(deny(1, host)), "");
  for (const char* host : {"broker.example.com", "foo/bar", "::1", "127.1", "10.0.0.0/33", "::ffff:10.0.0.1/128", ""}) {
    const std::string text = named(deny(1, host, 99));
    EXPECT_TRUE(text.starts_with("ACL DENY") && text.contains("matches no client")) << text;
  }
  EXPECT_TRUE(named(deny(1, "fe80::%eth0/64")).contains("network interface"));
  EXPECT_TRUE(named(deny(1, "fe80:0:0:0:0:0:0:1%2")).contains("in every zone"));
  EXPECT_TRUE(named(deny(1, "a\nb")).contains("a\\u000ab"));
  auto unknown = deny(2, "*", 99);
  EXPECT_TRUE(named(deny(1, "name"), unknown).starts_with("! ACL DENY"));
  unknown.permission_type = 3;
  EXPECT_TRUE(named(unknown).starts_with("ACL ALLOW") && named(unknown).contains("allows nothing"));
}

TEST_F(LogDoubtsTest, ConfigsAreNamedIfTheyConcernThisControllerAndAreNotObeyed) {
  EXPECT_EQ(named(setting(topic, "t", "min.insync.replicas", "2"), setting(broker, "", "min.insync.replicas", " 2"),
                  setting(broker, "", "log.cleaner.threads"), setting(broker, "2", "plugin.key"),
                  setting(broker, "", "leader.replication.throttled.rate"),
                  setting(broker, "1", "listener.name.other.ssl.client.auth"),
                  setting(broker, "1", "listener.name.controller.ssl.keystore.password"),
                  setting(broker, "", "listener.name.controller.max.connections", "5"),
                  setting(broker, "", "max.connections.per.ip.overrides", "127.0.0.1:5, [::1]:6")),
            "");
  for (const auto& record :
       {setting(topic, "t", "confluent.placement.constraints"), setting(topic, "t", "min.insync.replicas", "\uff12"),
        setting(topic, "t", "unclean.leader.election.enable"), setting(64, "x", "key"), setting(32, "g", "key"),
        setting(broker, "", "plugin.key"), setting(broker, "1", "metric.reporters"), setting(broker, "1", "listeners"),
        setting(broker, "", "max.connections"), setting(broker, "", "min.insync.replicas", "${env:s3cret}"),
        setting(broker, "", "max.connections.per.ip.overrides", "s3cret.example.com:5"),
        setting(broker, "1", "ssl.keystore.password"), setting(broker, "1", "listener.name.controller.ssl.client.auth"),
        setting(broker, "1", "listener.name.controller.plain.sasl.jaas.config")})
    EXPECT_TRUE(named(record).contains(record.name)) << record.name;
}

TEST_F(LogDoubtsTest, QuotasCredentialsAndTokensAreNamed) {
  const auto quota = [](std::string_view type, std::string_view name, std::string_view key, double value = 5) {
    Arena arena;
    records::ClientQuotaRecord record;
    auto& part = record.entity.push_back(arena);
    part.entity_type = type;
    part.entity_name = name;
    record.key = key;
    record.value = value;
    return named(record);
  };
  EXPECT_EQ(quota("ip", "[::1]", "connection_creation_rate") + quota("user", "a", "producer_byte_rate"), "");
  EXPECT_TRUE(quota("ip", "client.example.com", "connection_creation_rate").contains("client.example.com"));
  EXPECT_TRUE(quota("tenant", "a", "controller_mutation_rate").contains("tenant"));
  EXPECT_TRUE(quota("user", "a", "later_rate").contains("later_rate"));
  EXPECT_NE(quota("user", "a", "controller_mutation_rate", std::nan("")), "");
  records::UserScramCredentialRecord credential;
  credential.mechanism = 2;
  EXPECT_EQ(named(credential), "");
  credential.mechanism = 3;
  EXPECT_TRUE(named(credential).contains("SCRAM mechanism 3"));
  records::DelegationTokenRecord token;
  token.owner = token.requester = "User:a";
  EXPECT_EQ(named(token), "");
  token.owner = "a";
  EXPECT_TRUE(named(token).contains("delegation token"));
}

TEST_F(LogDoubtsTest, WhatWasDeletedIsNotNamed) {
  records::RemoveAccessControlEntryRecord remove_acl;
  remove_acl.id = deny(1, "").id;
  EXPECT_EQ(named(deny(1, "name"), remove_acl, setting(broker, "", "key"), setting(broker, "", "key", {})), "");
  records::TopicRecord created;
  created.name = "t";
  records::RemoveTopicRecord removed;
  removed.topic_id = created.topic_id = TopicId{Uuid{1, 2}};
  const std::string text = named(created, setting(topic, "t", "gone"), setting(topic, "t2", "kept"), removed);
  EXPECT_TRUE(text.contains("kept") && !text.contains("gone")) << text;
}

TEST_F(LogDoubtsTest, ADeletionEndsOnlyTheDoubtsOfItsOwnTopic) {
  const auto created = [](std::string_view name, std::uint64_t id) {
    return records::TopicRecord{name, TopicId{Uuid{1, id}}};
  };
  const auto removed = [](std::uint64_t id) { return records::RemoveTopicRecord{TopicId{Uuid{1, id}}}; };
  // The first deletion comes before any doubt, and its name and id are used again.
  const std::string text =
      named(created("t", 1), removed(1), created("t", 2), setting(topic, "t", "kept"), created("u", 1),
            setting(topic, "u", "gone"), removed(1), created("v", 3), setting(topic, "v", "gone"), removed(3));
  EXPECT_TRUE(text.contains("kept") && !text.contains("gone")) << text;
}

TEST_F(LogDoubtsTest, ManyRecordsGiveFewLinesAndHideNoSevereOne) {
  for (std::uint64_t id = 0; id < 1000; ++id) doubts.load_batch(batch_of(deny(id, "name")));
  doubts.loaded(5);
  ASSERT_EQ(lines.size(), 6u);
  EXPECT_TRUE(lines.back().starts_with("995 more"));
  for (int i = 0; i < 1000; ++i) arrive(i, setting(broker, "", "key" + std::to_string(i)));
  EXPECT_LT(lines.size(), 70u);
  arrive(2000, deny(1, "*", 99));
  EXPECT_TRUE(lines.back().contains("operation=99"));
  arrive(4'000'000, setting(broker, "", "an.hour.later"));
  EXPECT_TRUE(lines.back().contains("an.hour.later"));
}

TEST_F(LogDoubtsTest, AHarmlessConfigThatAnOperatorKeepsWritingIsNamedOnce) {
  const auto allow_list = setting(broker, "1", "prometheus.metrics.reporter.allowlist");
  doubts.load_batch(batch_of(allow_list));
  doubts.loaded(5);
  for (std::int64_t minute = 0; minute < 180; minute += 2) {
    arrive(minute * 60'000, allow_list);
    arrive(minute * 60'000, setting(broker, "1", "metric.reporters"));
  }
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_TRUE(lines[0].contains("allowlist"));
  EXPECT_TRUE(lines[1].contains("metric.reporters"));
  // An operator who corrects a value must learn that the new one is wrong too.
  for (int attempt = 0; attempt < 2; ++attempt) arrive(180 * 60'000, setting(broker, "", "max.connections"));
  EXPECT_EQ(lines.size(), 4u);
}

TEST_F(LogDoubtsTest, ASnapshotOfTheLeaderIsReadInAnyParts) {
  doubts.loaded(5);
  Buffer snapshot = batch_of(deny(1, "first"));
  std::ranges::copy(batch_of(deny(2, "second")), std::back_inserter(snapshot));
  for (std::size_t at = 0; at < snapshot.size(); at += 7) {
    const Bytes part = Bytes(snapshot).subspan(at, std::min<std::size_t>(7, snapshot.size() - at));
    core::Effects effects;
    effects.emplace_back(core::WriteSnapshotPart{{}, static_cast<std::int64_t>(at), Buffer(part.begin(), part.end())});
    doubts.follow(MonoTime{0}, effects);
  }
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_TRUE(lines[1].contains("second"));
}

}  // namespace
}  // namespace hayward::tools
