// Definitions of config keys, like Kafka's ConfigDef: the type of a value, the checks that it must pass, and its
// canonical text. The controller validates the configs of topics, groups and client metrics. Brokers validate their
// own.
// Owner: engine/core/control; constant data and pure functions. Runs on any shard.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/parse_number.h"
#include "engine/base/text.h"
#include "engine/core/image/configs.h"

namespace hayward::core {

// The type of a config value. DescribeConfigs sends these numbers as ConfigType.
enum class ConfigType : std::int8_t {
  unknown = 0,
  boolean = 1,
  string = 2,
  integer = 3,        // 32 bits
  short_integer = 4,  // 16 bits
  long_integer = 5,   // 64 bits
  floating = 6,
  list = 7,  // comma-separated
  class_name = 8,
  password = 9,
};

// Where the effective value of a config comes from. DescribeConfigs sends these numbers as ConfigSource.
enum class ConfigSource : std::int8_t {
  topic = 1,
  dynamic_broker = 2,
  dynamic_default_broker = 3,
  static_broker = 4,
  default_value = 5,
  broker_logger = 6,
  client_metrics = 7,
  group = 8,
};

// The resource type of a node's loggers. It only occurs in requests; engine/core/image/configs.h has the types that
// records can hold.
inline constexpr std::int8_t broker_logger_resource_type = 8;

// A condition on a value, in addition to its type.
struct ConfigCheck {
  enum class Kind : std::uint8_t {
    none,
    range,               // min <= value <= max
    range_or_minus_one,  // min <= value <= max, or -1
    one_of,              // one of the strings in `allowed`
    list_of,             // a list of strings from `allowed`, may be empty; duplicates are removed
    distinct_list,       // a list without empty entries; duplicates are removed
    throttled_replicas,  // '*' or a list of partition:broker pairs
    offset_reset,        // earliest, latest or by_duration:<ISO 8601 duration>
  };
  Kind kind = Kind::none;
  std::int64_t min = INT64_MIN;
  std::int64_t max = INT64_MAX;
  std::string_view allowed;  // comma-separated
};

// Short names for defaults and checks. The tables of config keys (*_config_keys.inc) use them.
inline constexpr std::nullopt_t none = std::nullopt;
inline constexpr ConfigCheck anything{};
inline constexpr ConfigCheck distinct_list{ConfigCheck::Kind::distinct_list, 0, 0, {}};
inline constexpr ConfigCheck throttled_replicas{ConfigCheck::Kind::throttled_replicas, 0, 0, {}};
inline constexpr ConfigCheck offset_reset{ConfigCheck::Kind::offset_reset, 0, 0, {}};
constexpr ConfigCheck at_least(std::int64_t min) { return {ConfigCheck::Kind::range, min, INT64_MAX, {}}; }
constexpr ConfigCheck between(std::int64_t min, std::int64_t max) { return {ConfigCheck::Kind::range, min, max, {}}; }
constexpr ConfigCheck between_or_minus_one(std::int64_t min, std::int64_t max) {
  return {ConfigCheck::Kind::range_or_minus_one, min, max, {}};
}
constexpr ConfigCheck one_of(std::string_view allowed) { return {ConfigCheck::Kind::one_of, 0, 0, allowed}; }
constexpr ConfigCheck list_of(std::string_view allowed) { return {ConfigCheck::Kind::list_of, 0, 0, allowed}; }

struct ConfigKey {
  std::string_view name;
  ConfigType type = ConfigType::unknown;
  std::optional<std::string_view> default_value;  // canonical text; nullopt: the key has no default
  ConfigCheck check{};
  bool internal = false;  // DescribeConfigs omits the key unless it has been set
};

// A broker config whose value is the default of the topic or group config `name`. If `name` has several such broker
// configs, the first one that is set counts.
struct DefaultFromBroker {
  std::string_view name;
  std::string_view broker_key;
  std::int64_t factor;  // the default is the broker config's value times this factor, because the units can differ
};

// Returns the canonical text of `raw`, as Kafka shows it: trimmed, and with numbers and lists in a uniform format. If
// `raw` is not a valid value of `key`, returns Kafka's error text.
std::expected<std::string, std::string> canonical_value(const ConfigKey& key, std::string_view raw);

// Finds a key in a table that is sorted by name; nullptr if the table does not contain it.
const ConfigKey* find_key(std::span<const ConfigKey> sorted, std::string_view name);

// Splits a list value at its commas and trims the entries. An empty text is an empty list.
std::vector<std::string_view> split_list(std::string_view text);
// Formats a double like Double.toString() in Java: 0.5, 1.0E-5.
std::string format_double(double value);

}  // namespace hayward::core
