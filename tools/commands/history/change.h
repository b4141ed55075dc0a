// What `hayward history` talks about. The metadata is a set of items, such as one config of one topic. Each item has a
// value, and a change replaces that value. The values are read from the controller's own image of the log, so the
// history follows the controller's rules for records.
#pragma once

#include <array>
#include <string>
#include <variant>
#include <vector>

#include "tools/lib/base/stamp.h"
#include "tools/lib/log_copy/copy.h"

namespace hayward::tools::history {

struct TopicItem {
  std::string topic;
  friend auto operator<=>(const TopicItem&, const TopicItem&) = default;
};
struct PartitionCountItem {
  std::string topic;
  friend auto operator<=>(const PartitionCountItem&, const PartitionCountItem&) = default;
};
struct AssignmentItem {
  std::string topic;
  PartitionIndex partition;
  friend auto operator<=>(const AssignmentItem&, const AssignmentItem&) = default;
};
struct ConfigItem {
  core::ConfigResource resource;
  std::string key;
  friend auto operator<=>(const ConfigItem&, const ConfigItem&) = default;
};
struct QuotaItem {
  core::QuotaEntity entity;
  std::string key;
  friend auto operator<=>(const QuotaItem&, const QuotaItem&) = default;
};
struct FeatureItem {
  std::string name;
  friend auto operator<=>(const FeatureItem&, const FeatureItem&) = default;
};
struct BrokerItem {
  enum class Aspect : std::uint8_t { registration, directories, state };
  NodeId id;
  Aspect aspect;
  friend auto operator<=>(const BrokerItem&, const BrokerItem&) = default;
};
struct VoterItem {
  NodeId id;
  friend auto operator<=>(const VoterItem&, const VoterItem&) = default;
};

using Item = std::variant<TopicItem, PartitionCountItem, AssignmentItem, ConfigItem, core::Acl, QuotaItem,
                          core::ScramKey, FeatureItem, BrokerItem, VoterItem>;
// In the order of Item.
inline constexpr std::array<std::string_view, std::variant_size_v<Item>> kind_names{
    "topic", "partitions", "assignment", "config", "acl", "quota", "user", "feature", "broker", "voter"};
inline std::string_view kind_of(const Item& item) { return kind_names[item.index()]; }

// The topic to which the item belongs, or nullptr. An ACL belongs to no topic, because it outlives it.
const std::string* topic_of(const Item& item);

using Replicas = std::vector<NodeId>;
struct Assignment {
  PartitionIndex partition;
  Replicas replicas;
  friend bool operator==(const Assignment&, const Assignment&) = default;
};

struct TopicValue {
  TopicId id;
  std::vector<Assignment> assignments;  // in ascending order of partition
  core::ConfigMap configs;              // no config of a topic is a secret
  friend bool operator==(const TopicValue&, const TopicValue&) = default;
};

// A description by this program. `secret` only tells two values apart, and is never printed.
struct Words {
  std::string text, secret{};
  friend bool operator==(const Words&, const Words&) = default;
};

// std::monostate: the item does not exist. std::string: the value of a config.
using Value = std::variant<std::monostate, std::string, Words, std::int64_t, double, Replicas, TopicValue>;
inline bool exists(const Value& value) { return !std::holds_alternative<std::monostate>(value); }

Value read(const recovery::Metadata& metadata, const Item& item);
// A secret is wrapped here, so that no printer can show it.
Value config_value(const ConfigItem& item, std::string_view text);

struct Change {
  Stamp at;  // a net difference has no place
  Item item;
  Value before{}, after{};
  std::vector<Assignment> added{};  // the new partitions, if their count has grown
  Replicas adding{}, removing{};    // of an assignment that is in the middle of a move
};

using Sink = std::function<void(const Change&)>;

}  // namespace hayward::tools::history
