// The four settings that protect topics and set rules for them. Each comes from server.properties, unless a
// cluster-wide broker config of the same name overrides it. control/topics/rule_checks.h applies them to requests.
//
// Hayward refuses an invalid value, but Java's controller stores any value. A protection must not vanish because of a
// typing error, so an invalid hayward.topics.protected protects all topics. An invalid rule is ignored and the value of
// the file holds, because otherwise nobody could create a topic.
//
// A valid pattern can still be a mistake (base/patterns/topic_pattern.h). It is refused as a new value. If it is in the
// file or in the log already, it holds and is reported, because its other parts may protect topics.
// Runs on shard 0.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/patterns/bounded_pattern.h"
#include "engine/core/image/configs.h"
#include "engine/core/topic_rule_names.h"

namespace hayward::core {

using FileSettings = std::map<std::string, std::string>;  // NodeConfig::static_configs

class Topics;

// How many topics a pattern matches (topic_matches.h).
struct TopicMatches {
  std::size_t matched = 0;
  std::size_t checked = 0;
  std::optional<std::uint32_t> next =
      0;  // the ordinal of the topic at which the count goes on; nullopt: it is complete
};

// One value of one setting. The empty pattern and the number 0 turn a setting off.
struct TopicRule {
  static TopicRule parse(std::string_view name, std::string_view text);
  bool is_on() const { return pattern.has_value() || number > 0; }

  std::string value;
  std::string error;    // why the value is invalid; empty: it is valid
  std::string mistake;  // why a valid pattern is probably not what was meant
  bool is_clearly_wrong = false;
  std::optional<BoundedPattern> pattern;
  std::size_t number = 0;
  TopicMatches running_count;
  std::optional<TopicMatches> last_count;
};

// What operators are told about a setting.
struct ShownTopicRule {
  std::string name;
  std::string value;
  std::string source;                     // "file", "cluster", or "broker ID"
  std::string problem;                    // empty: the value is in force
  bool is_obeyed = false;                 // a pattern with a mistake has a problem, and is in force nevertheless
  std::optional<TopicMatches> matches{};  // only a pattern that is in force has it
};

class TopicRules {
 public:
  // Returns the value that holds for one of topic_rule_keys, or nullptr if the setting is off. Only the protection can
  // have an invalid value. A value is parsed again only if it has changed. The result is valid until the next call for
  // the same name.
  const TopicRule* in_force(std::string_view name, const FileSettings& file, const Configs& configs);

  // Lists the settings that are on or overridden, and some stored configs that look like them but have no effect.
  std::vector<ShownTopicRule> show(const FileSettings& file, const Configs& configs);

  // Counts one more slice of the topics for each pattern. show() has the last complete count, or else the partial one.
  void count_more(const FileSettings& file, const Configs& configs, const Topics& topics);

 private:
  struct Sources {
    std::optional<TopicRule> file;
    std::optional<TopicRule> cluster;
  };
  Sources& update(std::string_view name, const FileSettings& file, const Configs& configs);

  std::array<Sources, topic_rule_keys.size()> sources_;
};

bool is_topic_rule(std::string_view name);

// Cuts a long value, because a response repeats it for each topic.
std::string shortened_rule(std::string_view value);

}  // namespace hayward::core
