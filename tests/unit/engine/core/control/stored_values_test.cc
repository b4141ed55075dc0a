// Java can have stored what Hayward would refuse as a new value. All of it can be removed.
#include <gtest/gtest.h>

#include "engine/core/control/configs/alter_client_quotas.h"
#include "engine/core/control/configs/incremental_alter_configs.h"
#include "engine/core/control/security/alter_user_scram_credentials.h"
#include "engine/core/control/security/delete_acls.h"
#include "schemas/records/access_control_entry_record.h"
#include "schemas/records/client_quota_record.h"
#include "schemas/records/user_scram_credential_record.h"
#include "tests/unit/engine/core/control/cluster.h"
#include "tests/unit/engine/core/control/configs/resource_types.h"

namespace hayward::core {
namespace {

class StoredValues : public ::testing::Test {
 protected:
  StoredValues() { cluster.add_topic("t", {.replicas = {1}, .isr = {1}}); }

  void store(const auto& record) {
    cluster.run([&](const HandlerContext&, RecordList& records) { return records.add(record); });
  }
  auto ask(auto handler, const auto& request) {
    return cluster.run(
        [&](const HandlerContext& context, RecordList& records) { return handler(context, request, records); });
  }
  ErrorCode result_of(const messages::IncrementalAlterConfigsRequest& request) {
    const auto handler = [](auto&... arguments) { return incremental_alter_configs(arguments...); };
    return ask(handler, request).responses[0].error_code;
  }
  // Without a value, it removes the config.
  ErrorCode alter(std::int8_t type, std::string_view name, std::string_view key,
                  std::optional<std::string_view> value = {}) {
    messages::IncrementalAlterConfigsRequest request;
    request.resources.push_back(cluster.arena, {type, name}).configs.push_back(cluster.arena, {key, 0, value});
    return result_of(request);
  }

  TestCluster cluster;
};

TEST_F(StoredValues, TheQuotaOfAHostName) {
  records::ClientQuotaRecord record{.key = "connection_creation_rate", .value = 5};
  record.entity.push_back(cluster.arena, {"ip", "client.example.com"});
  store(record);
  messages::AlterClientQuotasRequest request;
  auto& entry = request.entries.push_back(cluster.arena);
  entry.entity.push_back(cluster.arena, {"ip", "client.example.com"});
  auto& op = entry.ops.push_back(cluster.arena, {record.key, 5});
  EXPECT_EQ(ask(alter_client_quotas, request).entries[0].error_code, ErrorCode::none) << "it can be repeated";
  op.value = 6;
  EXPECT_EQ(ask(alter_client_quotas, request).entries[0].error_code, ErrorCode::invalid_request);
  op.remove = true;
  EXPECT_EQ(ask(alter_client_quotas, request).entries[0].error_code, ErrorCode::none);
  EXPECT_EQ(cluster.lines, Lines{"Quota ip=client.example.com connection_creation_rate removed"});
  EXPECT_EQ(ask(alter_client_quotas, request).entries[0].error_code, ErrorCode::none) << "so can its removal";
}

TEST_F(StoredValues, AScramUserWithoutAName) {
  store(records::UserScramCredentialRecord{.name = "", .mechanism = 1, .iterations = 1});
  messages::AlterUserScramCredentialsRequest request;
  request.deletions.push_back(cluster.arena, {"", 1});
  EXPECT_EQ(ask(alter_user_scram_credentials, request).results[0].error_code, ErrorCode::none);
  EXPECT_EQ(cluster.image.scram().find("", 1), nullptr);
}

TEST_F(StoredValues, AnAclWithAnInvalidNamePrincipalAndHost) {
  store(records::AccessControlEntryRecord{Uuid{1, 2}, 4, "", 3, "no colon", "10.0.0.0/99", 3, 3});
  messages::DeleteAclsRequest request;
  request.filters.push_back(cluster.arena, {4, "", 3, "no colon", "10.0.0.0/99", 3, 3});
  EXPECT_EQ(ask(delete_acls, request).filter_results[0].matching_acls.size(), 1u);
  EXPECT_EQ(cluster.image.acls().all().size(), 0u);
}

// As under Java, the configs that remain must be valid, so several invalid ones go in one request.
TEST_F(StoredValues, InvalidConfigsAndThoseThatHaveOutlivedTheirOwner) {
  struct Stored {
    std::int8_t type;
    std::string_view name;
    std::vector<std::pair<std::string_view, std::string_view>> configs;
  };
  const Stored all[] = {
      {resource_type::topic, "t", {{"retention.ms", "5"}, {"segment.bytes", "14"}, {"segment.index.bytes", "0"}}},
      {resource_type::topic, "deleted", {{"retention.ms", "5"}}},
      {resource_type::broker, "99", {{"log.cleaner.threads", "2"}}},
      {resource_type::broker, "", {{"hayward.topics.protected", "("}}},
      {resource_type::group, "g", {{"consumer.session.timeout.ms", "1"}, {"streams.assignor.name", "gone"}}},
      {resource_type::client_metrics, "m", {{"interval.ms", "1"}, {"match", "other=a"}}}};
  cluster.check_invariants = false;  // they forbid the configs of a deleted topic
  for (const auto& [type, name, configs] : all) {
    messages::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.push_back(cluster.arena, {type, name});
    for (const auto& [key, value] : configs) {
      cluster.set_config(type, name, key, value);
      resource.configs.push_back(cluster.arena, {key, 1, std::nullopt});
    }
    EXPECT_EQ(result_of(request), ErrorCode::none) << name;
    EXPECT_EQ(cluster.lines.size(), configs.size()) << name;
  }
}

TEST_F(StoredValues, ARemovalNeitherMakesConfigsInvalidNorDeletesTieredData) {
  cluster.set_config(resource_type::group, "g", "consumer.heartbeat.interval.ms", "15000");
  cluster.config.static_configs["group.consumer.session.timeout.ms"] = "10000";
  cluster.set_config(resource_type::group, "g", "consumer.session.timeout.ms", "45000");
  cluster.set_config(resource_type::group, "g", "streams.assignor.name", "gone");
  EXPECT_EQ(alter(resource_type::group, "g", "consumer.session.timeout.ms"), ErrorCode::invalid_config);
  cluster.set_config(resource_type::topic, "t", "remote.storage.enable", "true");
  cluster.set_config(resource_type::topic, "t", "segment.bytes", "14");
  EXPECT_EQ(alter(resource_type::topic, "t", "remote.storage.enable"), ErrorCode::invalid_config);
}

TEST_F(StoredValues, PatternsThatJavaCompilesAreValid) {
  for (const char* match : {"client_id=\\Q(\\E", "client_id=[](]", "client_id=[a[b](]", "client_id=(?x)a#("})
    EXPECT_EQ(alter(resource_type::client_metrics, "m", "match", match), ErrorCode::none) << match;
  for (const char* match : {"client_id=\\Qapp\\E(", "client_id=(?i)(app#1"})
    EXPECT_EQ(alter(resource_type::client_metrics, "m", "match", match), ErrorCode::invalid_config) << match;
}

TEST_F(StoredValues, AGroupChoosesAnAssignorByTheNameThatItsClassGivesItself) {
  const auto choose = [&](std::string_view name) {
    return alter(resource_type::group, "g", "streams.assignor.name", name);
  };
  std::string& assignors = cluster.config.static_configs["group.streams.assignors"] = "sticky,example.ByZone";
  EXPECT_EQ(choose("sticky"), ErrorCode::none);
  EXPECT_EQ(choose("example.ByZone"), ErrorCode::invalid_config);
  EXPECT_EQ(choose(""), ErrorCode::invalid_config);
  EXPECT_EQ(choose("by-zone"), ErrorCode::none);
  EXPECT_EQ(alter(resource_type::group, "g", "streams.num.standby.replicas", "1"), ErrorCode::none);
  assignors = "example.ByZone";
  EXPECT_EQ(choose("sticky"), ErrorCode::invalid_config) << "no class may take this name";
  assignors = "org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor";
  EXPECT_EQ(choose("sticky"), ErrorCode::none);
  EXPECT_EQ(choose("by-zone"), ErrorCode::invalid_config);
}

}  // namespace
}  // namespace hayward::core
