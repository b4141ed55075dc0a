// Tests the validation of config values, their canonical text, and the rules that involve several configs of a topic.
#include <gtest/gtest.h>

#include <algorithm>

#include "engine/core/control/configs/broker_configs.h"
#include "engine/core/control/configs/client_metrics_configs.h"
#include "engine/core/control/configs/config_definition.h"
#include "engine/core/control/configs/group_configs.h"
#include "engine/core/control/configs/topic_configs.h"

namespace hayward::core {
namespace {

std::string shown(std::span<const ConfigKey> keys, std::string_view key, std::string_view value) {
  return canonical_value(*find_key(keys, key), value).value_or("refused");
}
std::string canonical_topic(std::string_view key, std::string_view value) {
  return shown(topic_config_keys(), key, value);
}

TEST(ConfigDef, TablesAreSortedAndTheirDefaultsAreValid) {
  for (const auto keys : {topic_config_keys(), group_config_keys(), client_metrics_config_keys()}) {
    EXPECT_TRUE(std::ranges::is_sorted(keys, {}, &ConfigKey::name));
    for (const ConfigKey& key : keys) {
      if (!key.default_value) continue;
      EXPECT_EQ(canonical_value(key, *key.default_value).value_or("refused"), *key.default_value);
    }
  }
  EXPECT_EQ(broker_config_keys().size(), 379u);
  EXPECT_TRUE(std::ranges::is_sorted(broker_config_keys(), {}, &BrokerKey::name));
  for (const BrokerKey& key : broker_config_keys()) {
    if (!key.default_value) continue;
    EXPECT_EQ(canonical_value({key.name, key.type, {}}, *key.default_value).value_or("refused"), *key.default_value);
  }
}

TEST(ConfigDef, ReplayAcceptsAllKeysOfTheTables) {
  const auto check = [](ConfigResourceType type, std::span<const ConfigKey> keys) {
    for (const ConfigKey& key : keys)
      EXPECT_TRUE(is_supported_config(static_cast<std::int8_t>(type), key.name)) << key.name;
    EXPECT_FALSE(is_supported_config(static_cast<std::int8_t>(type), "nonsense"));
  };
  check(ConfigResourceType::topic, topic_config_keys());
  check(ConfigResourceType::group, group_config_keys());
  check(ConfigResourceType::client_metrics, client_metrics_config_keys());
}

TEST(ConfigDef, EverySynonymIsABrokerKey) {
  for (const ConfigKey& key : topic_config_keys()) {
    const auto synonym = broker_synonym_of_topic_config(key.name);
    EXPECT_TRUE(synonym.empty() || find_broker_key(synonym) != nullptr) << synonym;
  }
  for (const ConfigKey& key : group_config_keys()) {
    const auto synonym = broker_synonym_of_group_config(key.name);
    EXPECT_TRUE(synonym.empty() || find_broker_key(synonym) != nullptr) << synonym;
  }
}

TEST(ConfigDef, ValidatesIntegers) {
  EXPECT_EQ(canonical_topic("retention.ms", " 007 "), "7");
  EXPECT_EQ(canonical_topic("retention.ms", "+7"), "7");
  EXPECT_EQ(canonical_topic("retention.ms", "-1"), "-1");
  EXPECT_EQ(canonical_topic("retention.ms", "9223372036854775807"), "9223372036854775807");
  for (const std::string_view bad : {"", "-2", "9223372036854775808", "1.5", "1e3", "+-1", "0x10", "7 7", "seven"}) {
    EXPECT_EQ(canonical_topic("retention.ms", bad), "refused") << bad;
  }
  EXPECT_EQ(canonical_topic("segment.bytes", "2147483648"), "refused");
  EXPECT_EQ(canonical_topic("segment.bytes", "1048575"), "refused");
  EXPECT_EQ(canonical_topic("compression.gzip.level", "-1"), "-1");
  EXPECT_EQ(canonical_topic("compression.gzip.level", "0"), "refused");
  EXPECT_EQ(canonical_topic("compression.gzip.level", "9"), "9");
  EXPECT_EQ(canonical_topic("compression.gzip.level", "10"), "refused");
}

TEST(ConfigDef, ValidatesDoubles) {
  EXPECT_EQ(canonical_topic("min.cleanable.dirty.ratio", "1"), "1.0");
  EXPECT_EQ(canonical_topic("min.cleanable.dirty.ratio", ".25"), "0.25");
  EXPECT_EQ(canonical_topic("min.cleanable.dirty.ratio", "1e-5"), "1.0E-5");
  EXPECT_EQ(canonical_topic("min.cleanable.dirty.ratio", "1.01"), "refused");
  EXPECT_EQ(canonical_topic("min.cleanable.dirty.ratio", "NaN"), "refused");
  EXPECT_EQ(format_double(12345678.5), "1.23456785E7");
  EXPECT_EQ(format_double(1234567.25), "1234567.25");
  EXPECT_EQ(format_double(0.001), "0.001");
  EXPECT_EQ(format_double(0), "0.0");
}

TEST(ConfigDef, ValidatesBooleansStringsAndLists) {
  EXPECT_EQ(canonical_topic("preallocate", " TRUE"), "true");
  EXPECT_EQ(canonical_topic("preallocate", "yes"), "refused");
  EXPECT_EQ(canonical_topic("compression.type", " zstd "), "zstd");
  EXPECT_EQ(canonical_topic("compression.type", "rar"), "refused");
  EXPECT_EQ(canonical_topic("cleanup.policy", " compact , delete "), "compact,delete");
  EXPECT_EQ(canonical_topic("cleanup.policy", "compact,compact"), "compact");
  EXPECT_EQ(canonical_topic("cleanup.policy", ""), "");
  EXPECT_EQ(canonical_topic("cleanup.policy", "compact,"), "refused");
  EXPECT_EQ(canonical_topic("cleanup.policy", "keep"), "refused");
  EXPECT_EQ(canonical_topic("leader.replication.throttled.replicas", "*"), "*");
  EXPECT_EQ(canonical_topic("leader.replication.throttled.replicas", "0:1,1:2"), "0:1,1:2");
  EXPECT_EQ(canonical_topic("leader.replication.throttled.replicas", "0:1,1"), "refused");
  EXPECT_EQ(canonical_topic("leader.replication.throttled.replicas", "*,0:1"), "refused");
}

TEST(ConfigDef, ValidatesDurations) {
  for (const std::string_view good :
       {"earliest", "latest", "by_duration:PT1H30M", "by_duration:P2D", "by_duration:P1DT0.5S"}) {
    EXPECT_EQ(shown(group_config_keys(), "share.auto.offset.reset", good), good);
  }
  for (const std::string_view bad :
       {"none", "by_duration", "by_duration:", "by_duration:P", "by_duration:PT", "by_duration:1H", "by_duration:PT-1H",
        "by_duration:P1H", "by_duration:PT1M1H", "by_duration:PT1"}) {
    EXPECT_EQ(shown(group_config_keys(), "share.auto.offset.reset", bad), "refused") << bad;
  }
}

// The expected texts come from Kafka.
TEST(ConfigDef, InvalidValuesHaveKafkasErrorTexts) {
  const auto error = [](std::span<const ConfigKey> keys, std::string_view key, std::string_view value) {
    const auto result = canonical_value(*find_key(keys, key), value);
    return result ? "no error" : result.error();
  };
  const auto topic_error = [&](std::string_view key, std::string_view value) {
    return error(topic_config_keys(), key, value);
  };
  EXPECT_EQ(topic_error("retention.ms", " x"),
            "Invalid value  x for configuration retention.ms: Not a number of type LONG");
  EXPECT_EQ(topic_error("segment.ms", "00"), "Invalid value 0 for configuration segment.ms: Value must be at least 1");
  EXPECT_EQ(topic_error("min.cleanable.dirty.ratio", "2"),
            "Invalid value 2.0 for configuration min.cleanable.dirty.ratio: Value must be no more than 1");
  EXPECT_EQ(topic_error("compression.gzip.level", "0"),
            "Invalid value 0 for configuration compression.gzip.level: Value must be between 1 and 9 or equal to -1");
  EXPECT_EQ(topic_error("preallocate", "yes"),
            "Invalid value yes for configuration preallocate: Expected value to be either true or false");
  EXPECT_EQ(topic_error("cleanup.policy", "delete,keep"),
            "Invalid value keep for configuration cleanup.policy: String must be one of: compact, delete");
  EXPECT_EQ(topic_error("cleanup.policy", "delete,"), "Configuration 'cleanup.policy' values must not be empty.");
  EXPECT_EQ(topic_error("leader.replication.throttled.replicas", "0:1,1"),
            "Invalid value [0:1, 1] for configuration leader.replication.throttled.replicas: "
            "leader.replication.throttled.replicas must be the literal '*' or a list of replicas in the following "
            "format: [partitionId]:[brokerId],[partitionId]:[brokerId],...");
  EXPECT_EQ(error(group_config_keys(), "share.auto.offset.reset", "soon"),
            "Invalid value soon for configuration share.auto.offset.reset: Invalid value `soon` for configuration "
            "share.auto.offset.reset. The value must be either 'earliest', 'latest' or of the format "
            "'by_duration:<PnDTnHnMn.nS>'.");
}

class TopicConfigRules : public ::testing::Test {
 protected:
  bool valid(const ConfigMap& proposed, const ConfigMap* existing = nullptr) {
    BrokerLayers layers;
    layers.statics = &statics_;
    return !validate_topic_configs(proposed, existing, layers).has_value();
  }
  std::map<std::string, std::string> statics_;
};

TEST_F(TopicConfigRules, MinCompactionLagMustNotExceedTheMaximum) {
  EXPECT_FALSE(valid({{"min.compaction.lag.ms", "10"}, {"max.compaction.lag.ms", "9"}}));
  EXPECT_TRUE(valid({{"min.compaction.lag.ms", "10"}, {"max.compaction.lag.ms", "10"}}));
  statics_["log.cleaner.max.compaction.lag.ms"] = "5";
  EXPECT_FALSE(valid({{"min.compaction.lag.ms", "10"}})) << "the maximum is a broker config";
}

TEST_F(TopicConfigRules, RemoteStorageRestrictsOtherConfigs) {
  EXPECT_FALSE(valid({{"remote.storage.enable", "true"}}));
  statics_["remote.log.storage.system.enable"] = "true";
  EXPECT_TRUE(valid({{"remote.storage.enable", "true"}}));
  EXPECT_FALSE(valid({{"remote.storage.enable", "true"}, {"cleanup.policy", "compact"}}));
  EXPECT_TRUE(valid({{"remote.storage.enable", "true"}, {"cleanup.policy", ""}}));
  EXPECT_FALSE(valid({{"remote.storage.enable", "true"}, {"retention.ms", "5"}, {"local.retention.ms", "6"}}));
  EXPECT_FALSE(valid({{"remote.storage.enable", "true"}, {"retention.bytes", "5"}, {"local.retention.bytes", "-1"}}));
  EXPECT_TRUE(valid({{"remote.storage.enable", "true"}, {"retention.bytes", "5"}, {"local.retention.bytes", "5"}}));
  const ConfigMap copied = {{"remote.storage.enable", "true"},
                            {"remote.log.copy.disable", "true"},
                            {"retention.ms", "5"},
                            {"local.retention.ms", "4"}};
  EXPECT_FALSE(valid(copied));
  const ConfigMap was = {{"remote.storage.enable", "true"}};
  EXPECT_FALSE(valid({}, &was));
  EXPECT_TRUE(valid({{"remote.log.delete.on.disable", "true"}}, &was));
}

TEST(BrokerConfigs, KnowsTheTypesOfListenerOverridesAndDynamicKeys) {
  EXPECT_EQ(broker_config_type("listener.name.x.ssl.key.password"), ConfigType::password);
  EXPECT_EQ(broker_config_type("listener.name.x.plain.sasl.jaas.config"), ConfigType::password);
  EXPECT_EQ(broker_config_type("leader.replication.throttled.rate"), ConfigType::long_integer);
  EXPECT_EQ(broker_config_type("strange"), ConfigType::unknown);
  EXPECT_EQ(broker_config_type("listener.name.x"), ConfigType::unknown);
}

TEST(BrokerConfigs, DynamicValuesOfFixedKeysHaveNoEffect) {
  const ConfigMap dynamic = {{"num.partitions", "9"}, {"max.connections", "5"}};
  BrokerLayers layers;
  layers.cluster_default = &dynamic;
  EXPECT_EQ(broker_integer(layers, "num.partitions"), 1);
  EXPECT_EQ(broker_integer(layers, "max.connections"), 5);
}

}  // namespace
}  // namespace hayward::core
