// The checks of server.properties at start, and the notes about keys without effect.
#include "tools/server/config/server_config.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "engine/base/time.h"
#include "tests/unit/temporary_folder.h"
#include "tools/server/config/kafka_keys.h"

namespace hayward::config {
namespace {

Properties minimal() {
  return {{"process.roles", "controller"},
          {"node.id", "3000"},
          {"controller.listener.names", "CONTROLLER"},
          {"listeners", "CONTROLLER://127.0.0.1:9093"},
          {"controller.quorum.bootstrap.servers", "127.0.0.1:9093"},
          {"log.dirs", "/data/a,/data/b"}};
}

Properties with(const std::string& key, const std::string& value) {
  Properties p = minimal();
  p[key] = value;
  return p;
}

// The only fault of `p`, or "" when there is none.
std::string fault(const Properties& p) {
  const auto config = read_server_config(p);
  if (config) return "";
  EXPECT_EQ(config.error().size(), 1u) << (config.error().size() > 1 ? config.error()[1] : "");
  return config.error()[0];
}

TEST(ServerConfig, OnlyTheDefaultForSetAsideBytesDependsOnTheVolume) {
  Properties p = with("metadata.log.dir", "/dev/not-formatted-yet");  // this volume is small, and its size is fixed
  const auto tenth = static_cast<std::int64_t>(std::filesystem::space("/dev").capacity / 10);
  const std::int64_t most = std::int64_t{2} << 30;
  EXPECT_EQ(read_server_config(p)->log.set_aside_bytes, tenth == 0 ? most : std::min(tenth, most));
  p["hayward.set.aside.bytes"] = std::to_string(most);
  EXPECT_EQ(read_server_config(p)->log.set_aside_bytes, most);
}

TEST(ServerConfig, TheHistoryFitsTheVolumeAndYieldsToARetentionThatIsSet) {
  const auto bytes_with = [](const char* key, const char* value) {
    return read_server_config(with(key, value))->log.history_bytes;
  };
  const auto tenth = static_cast<std::int64_t>(std::filesystem::space("/dev").capacity / 10);
  EXPECT_EQ(bytes_with("metadata.log.dir", "/dev/not-formatted-yet"),
            tenth == 0 ? 1 << 30 : std::min<std::int64_t>(tenth, 1 << 30));
  EXPECT_EQ(bytes_with("metadata.max.retention.bytes", "104857600"), 0);
  EXPECT_EQ(bytes_with("metadata.max.retention.ms", "3600000"), 0);
  EXPECT_GT(bytes_with("metadata.max.retention.ms", "2592000000"), 0);
}

TEST(ServerConfig, SegmentsAreSmallerThanKafkasUnlessTheirSizeIsSet) {
  EXPECT_EQ(read_server_config(minimal())->log.segment_bytes, 128 << 20);
  EXPECT_EQ(read_server_config(with("metadata.log.segment.bytes", "1073741824"))->log.segment_bytes, 1 << 30);
}

TEST(ServerConfig, EachModeOfCrashDetectionIsRead) {
  using enum core::CrashDetection;
  EXPECT_EQ(read_server_config(minimal())->node.crash_detection, refused);
  for (const auto& [value, mode] : {std::pair("off", off), std::pair("disconnected", refused),
                                    std::pair("silent", silent), std::pair("observe", observe)})
    EXPECT_EQ(read_server_config(with("hayward.broker.crash.detection", value))->node.crash_detection, mode);
}

TEST(ServerConfig, MostConfigsAreOptional) {
  const auto config = read_server_config(minimal());
  ASSERT_TRUE(config.has_value()) << config.error()[0];
  EXPECT_EQ(config->node.node_id, NodeId{3000});
  EXPECT_EQ(config->node.broker_session_timeout_ms, 9000);
  EXPECT_EQ(config->log.metadata_dir, "/data/a");
  EXPECT_EQ(config->log.log_dirs.size(), 2u);
  ASSERT_EQ(config->node.advertised.size(), 1u);
  EXPECT_EQ(config->node.advertised[0].host, "127.0.0.1");
  EXPECT_TRUE(config->notes.empty());
}

TEST(ServerConfig, ANoteAboutAnUnknownKeySuggestsTheMostSimilarKey) {
  const auto config = read_server_config(with("broker.sesion.timeout.ms", "1"));
  ASSERT_TRUE(config.has_value());
  ASSERT_EQ(config->notes.size(), 1u);
  EXPECT_NE(config->notes[0].find("did you mean broker.session.timeout.ms?"), std::string::npos) << config->notes[0];
}

// If 300 brokers connect at the same time, Kafka's default listen backlog of 50 delays some of them for seconds.
TEST(ServerConfig, TheListenBacklogIsLongerThanKafkas) {
  EXPECT_EQ(read_server_config(minimal())->net.backlog, 4096);
  EXPECT_EQ(read_server_config(with("socket.listen.backlog.size", "50"))->net.backlog, 50);
}

TEST(ServerConfig, NotesNameTheKeysWithoutEffect) {
  Properties p = with("num.io.threads", "4");
  p["log.cleaner.threads"] = "2";
  p["listener.name.controller.max.connections"] = "100";  // this key has an effect, so the notes must not name it
  const auto config = read_server_config(p);
  ASSERT_TRUE(config.has_value());
  ASSERT_EQ(config->notes.size(), 2u);
  EXPECT_EQ(config->notes[0], "these keys have no effect in Hayward: num.io.threads");
  EXPECT_NE(config->notes[1].find("log.cleaner.threads"), std::string::npos);
}

TEST(ServerConfig, LimitsForConnectionsHaveAnEffect) {
  Properties p = with("max.connections.per.ip.overrides", "localhost:100");
  p["max.connection.creation.rate"] = "50";
  p["connection.failed.authentication.delay.ms"] = "200";
  const auto config = read_server_config(p);
  ASSERT_TRUE(config.has_value()) << config.error()[0];
  EXPECT_TRUE(config->notes.empty()) << config->notes[0];
}

TEST(ServerConfig, PolicyClassesAreRefusedByName) {
  for (const char* key : {"create.topic.policy.class.name", "alter.config.policy.class.name"})
    EXPECT_TRUE(fault(with(key, "x")).contains("you lose its protection"));
  EXPECT_NE(fault(with("create.topic.policy.class.name", "x")).find("create.topic.policy.class.name: not supported"),
            std::string::npos);
}

TEST(ServerConfig, TheRulesForTopicsAreCheckedAndReplaceSimplePolicies) {
  EXPECT_TRUE(fault(with("create.topic.policy.class.name", "x")).contains("hayward.topics.name.pattern"));
  for (const char* key : {"hayward.topics.protected", "hayward.topics.name.pattern", "hayward.topics.max.partitions",
                          "hayward.topics.min.replication.factor"}) {
    EXPECT_TRUE(fault(with(key, "(")).contains(std::string("Invalid value ( for configuration ") + key));
    EXPECT_EQ(read_server_config(with(key, "3")).value().node.static_configs.at(key), "3");
  }
  EXPECT_TRUE(read_server_config(with("hayward.topics.protect", "a"))
                  .value()
                  .notes.at(0)
                  .contains("did you mean hayward.topics.protected?"));
}

TEST(ServerConfig, SecretsDoNotReachTheController) {
  Properties p = with("ssl.keystore.password", "s3cret");
  p["listener.name.controller.plain.sasl.jaas.config"] = "s3cret";
  p["com.acme.password"] = "s3cret";
  p["ssl.keystore.type"] = "PKCS12";
  const auto config = read_server_config(p);
  ASSERT_TRUE(config.has_value()) << config.error()[0];
  for (const auto& [name, value] : config->node.static_configs)
    EXPECT_EQ(value.find("s3cret"), std::string::npos) << name;
  EXPECT_TRUE(config->node.static_configs.contains("ssl.keystore.password")) << "DescribeConfigs lists the key";
  EXPECT_EQ(config->node.static_configs.at("ssl.keystore.type"), "PKCS12");
  for (const auto& note : config->notes) EXPECT_EQ(note.find("s3cret"), std::string::npos) << note;
}

TEST(ServerConfig, ValuesFromProvidersAreNotShownInFaults) {
  const TemporaryFolder folder;
  const std::string path = folder.path_of("hidden.properties");
  std::ofstream(path) << "port=s3cret\nid=3000\n";
  Properties p = with("config.providers", "file");
  p["config.providers.file.class"] = "org.apache.kafka.common.config.provider.FileConfigProvider";
  p["node.id"] = "${file:" + path + ":id}";
  EXPECT_EQ(read_server_config(p)->node.node_id, NodeId{3000});
  p["num.partitions"] = "${file:" + path + ":port}";
  EXPECT_EQ(fault(p),
            "Invalid value " + p["num.partitions"] + " for configuration num.partitions: Not a number of type INT");
}

TEST(ServerConfig, OnlyKafkasStandardAuthorizerIsSupported) {
  EXPECT_NE(fault(with("authorizer.class.name", "com.acme.Authorizer")).find("StandardAuthorizer"), std::string::npos);
  EXPECT_FALSE(read_server_config(minimal())->node.authorizer.enabled);
  EXPECT_FALSE(read_server_config(with("authorizer.class.name", ""))->node.authorizer.enabled);
  Properties p = with("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
  EXPECT_TRUE(read_server_config(p)->node.authorizer.enabled);
  EXPECT_FALSE(read_server_config(p)->node.authorizer.allow_everyone_if_no_acl_found);
  p["super.users"] = " User:a ;; User:CN=b, O=c;";
  p["allow.everyone.if.no.acl.found"] = " True";
  const auto config = read_server_config(p);
  ASSERT_TRUE(config.has_value());
  EXPECT_EQ(config->node.authorizer.super_users, (std::vector<std::string>{"User:a", "User:CN=b, O=c"}));
  EXPECT_TRUE(config->node.authorizer.allow_everyone_if_no_acl_found);
  p["super.users"] = "alice";
  EXPECT_NE(fault(p).find("super.users"), std::string::npos);
  const auto unused = read_server_config(with("super.users", "User:a"));
  ASSERT_TRUE(unused.has_value());
  EXPECT_NE(unused->notes.at(0).find("super.users"), std::string::npos) << "it has no effect without an authorizer";
}

TEST(ServerConfig, ASecretKeyEnablesDelegationTokens) {
  EXPECT_FALSE(read_server_config(minimal())->node.delegation_token_secret_key.has_value());
  EXPECT_FALSE(
      read_server_config(with("delegation.token.secret.key", ""))->node.delegation_token_secret_key.has_value());
  Properties p = with("delegation.token.secret.key", "s3cret");
  p["delegation.token.max.lifetime.ms"] = "1000";
  p["delegation.token.expiry.time.ms"] = "100";
  p["delegation.token.expiry.check.interval.ms"] = "10";
  const auto config = read_server_config(p);
  ASSERT_TRUE(config.has_value());
  EXPECT_EQ(config->node.delegation_token_secret_key, "s3cret");
  EXPECT_EQ(config->node.delegation_token_max_lifetime_ms, 1000);
  EXPECT_EQ(config->node.delegation_token_expiry_time_ms, 100);
  EXPECT_EQ(config->node.delegation_token_expiry_check_interval_ms, 10);
}

TEST(ServerConfig, ContradictionsAreRefused) {
  EXPECT_NE(fault(with("process.roles", "broker")).find("controller only"), std::string::npos);
  EXPECT_NE(fault(with("broker.id", "1")).find("broker.id"), std::string::npos);
  EXPECT_NE(fault(with("listeners", "CONTROLLER://h:1,OTHER://h:2")).find("OTHER"), std::string::npos);
  EXPECT_NE(fault(with("listeners", "CONTROLLER:9093")).find("NAME://host:port"), std::string::npos);
  EXPECT_NE(fault(with("controller.listener.names", "CONTROLLER,SECOND")).find("SECOND"), std::string::npos);
  EXPECT_NE(fault(with("controller.quorum.voters", "1@h:9093")).find("3000"), std::string::npos);
  EXPECT_NE(fault(with("inter.broker.listener.name", "CONTROLLER")).find("inter.broker"), std::string::npos);
  EXPECT_NE(fault(with("advertised.listeners", "CONTROLLER://0.0.0.0:9093")).find("advertised"), std::string::npos);
  EXPECT_NE(fault(with("log.dirs", ",")).find("log.dirs"), std::string::npos);
  Properties none = minimal();
  none.erase("controller.quorum.bootstrap.servers");
  EXPECT_NE(fault(none).find("bootstrap.servers"), std::string::npos);
}

TEST(ServerConfig, InvalidConfigValuesGetKafkasErrorTexts) {
  EXPECT_EQ(fault(with("broker.session.timeout.ms", "9s")),
            "Invalid value 9s for configuration broker.session.timeout.ms: Not a number of type INT");
  EXPECT_EQ(fault(with("metadata.log.segment.bytes", "1024")),
            "Invalid value 1024 for configuration metadata.log.segment.bytes: Value must be at least 8388608");
  EXPECT_NE(fault(with("socket.request.max.bytes", "99999999999")).find("type INT"), std::string::npos);
  EXPECT_NE(fault(with("delete.topic.enable", "yes")).find("either true or false"), std::string::npos);
  EXPECT_NE(fault(with("broker.session.timeout.ms", "0")).find("expected a number of 1 or more"), std::string::npos);
  EXPECT_NE(fault(with("log.cleanup.policy", "delete,shrink")).find("must be one of: compact, delete"),
            std::string::npos);
  EXPECT_EQ(fault(with("sasl.enabled.mechanisms", "PLAIN,,GSSAPI")),
            "Configuration 'sasl.enabled.mechanisms' values must not be empty.");
}

TEST(ServerConfig, AListenerOnEveryAddressAdvertisesTheHostName) {
  const auto config = read_server_config(with("listeners", "CONTROLLER://:9093"));
  ASSERT_TRUE(config.has_value());
  EXPECT_FALSE(config->node.advertised[0].host.empty());
  EXPECT_EQ(config->net.listeners[0].host, "");
}

TEST(ServerConfig, AListenerOnEveryAddressAdvertisesItsAddressInControllerQuorumVoters) {
  for (const char* listeners : {"CONTROLLER://:9093", "CONTROLLER://0.0.0.0:9093"}) {
    Properties p = with("listeners", listeners);
    p["controller.quorum.voters"] = "3000@full.name:19093,3001@other:9093";
    const auto config = read_server_config(p);
    ASSERT_TRUE(config.has_value()) << config.error()[0];
    EXPECT_EQ(config->node.advertised[0].host, "full.name");
    EXPECT_EQ(config->node.advertised[0].port, 19093);
    EXPECT_EQ(config->net.listeners[0].port, 9093);
  }
}

TEST(ServerConfig, AListenerOnEveryAddressDoesNotAdvertiseLocalhost) {
  char own_name[256] = {};
  gethostname(own_name, sizeof own_name - 1);
  RecordProperty("may_skip", "this machine has no other name");
  if (std::string_view(own_name).starts_with("localhost")) GTEST_SKIP() << "this machine has no other name";
  Properties p = with("listeners", "CONTROLLER://:9093");
  for (const char* voters : {"", "3000@localhost:9093", "3000@[::]:9093"}) {
    p["controller.quorum.voters"] = voters;
    const auto config = read_server_config(p);
    ASSERT_TRUE(config.has_value()) << config.error()[0];
    const std::string& host = config->node.advertised[0].host;
    EXPECT_TRUE(host != "localhost" && host != "0.0.0.0" && !host.starts_with("127.")) << host;
  }
}

TEST(ServerConfig, BrokerIdIsTheOldNameOfNodeId) {
  Properties p = with("broker.id", "3000");
  p.erase("node.id");
  const auto config = read_server_config(p);
  ASSERT_TRUE(config.has_value()) << config.error()[0];
  EXPECT_EQ(config->node.node_id, NodeId{3000});
}

TEST(ServerConfig, ConnectionsMayBeIdleForever) {
  for (const char* idle : {"-1", "9223372036854775807"}) {
    const auto config = read_server_config(with("connections.max.idle.ms", idle));
    ASSERT_TRUE(config.has_value()) << config.error()[0];
    EXPECT_GT(config->net.idle_ms, std::int64_t{365} * 24 * 60 * 60 * 1000);
    EXPECT_GT(ms_to_ns(config->net.idle_ms), 0);
  }
}

TEST(ServerConfig, TheLargestPeriodsStillFitIntoNanoseconds) {
  Properties p = minimal();
  for (const char* key : {"metadata.log.max.snapshot.interval.ms", "leader.imbalance.check.interval.seconds",
                          "internal.metadata.delete.delay.millis"})
    p[key] = "9223372036854775807";
  const auto config = read_server_config(p);
  ASSERT_TRUE(config.has_value()) << config.error()[0];
  EXPECT_GT(ms_to_ns(config->node.snapshot_interval_ms), 0);
  EXPECT_GT(ms_to_ns(config->node.leader_imbalance_check_interval_s * 1000), 0);
  EXPECT_GT(ms_to_ns(config->log.delete_delay_ms), 0);
}

TEST(ServerConfig, HostsMayBeIpv6Addresses) {
  Properties p = with("listeners", "controller://[::1]:9093");
  p["controller.quorum.voters"] = "3000@[::1]:9093, 3001@host:9094";
  const auto config = read_server_config(p);
  ASSERT_TRUE(config.has_value()) << config.error()[0];
  EXPECT_EQ(config->node.advertised[0].host, "::1");
  ASSERT_EQ(config->node.static_voters.size(), 2u);
  EXPECT_EQ(config->node.static_voters[1].endpoints[0].host, "host");
}

TEST(KafkaKeys, TheTableOfKeysIsSortedAndItsDefaultsAreValid) {
  int known = 0;
  for (const char* name : {"broker.session.timeout.ms", "zzz", "add.partitions.to.txn.retry.backoff.max.ms",
                           "unstable.feature.versions.enable"})
    known += find_key(name) != nullptr;
  EXPECT_EQ(known, 3);
  const Key* key = find_key("log.cleaner.min.cleanable.ratio");
  ASSERT_NE(key, nullptr);
  EXPECT_EQ(check_value(*key, key->default_value, ""), std::nullopt);
  EXPECT_NE(check_value(*key, "1.5", ""), std::nullopt);
}

TEST(LoadProperties, OverridesReplaceValuesOfTheFile) {
  const TemporaryFolder folder;
  const std::string path = folder.path_of("server.properties");
  FILE* file = fopen(path.c_str(), "w");
  fputs("node.id=1\na=b\n", file);
  fclose(file);
  const auto p = load_properties(path, {"node.id=2"});
  ASSERT_TRUE(p.has_value());
  EXPECT_EQ(p->at("node.id"), "2");
  EXPECT_EQ(p->at("a"), "b");
  EXPECT_FALSE(load_properties(path, {"node.id"}).has_value());
  EXPECT_FALSE(load_properties("/no/such/file", {}).has_value());
}

}  // namespace
}  // namespace hayward::config
