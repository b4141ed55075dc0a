// A cluster whose configs and ACLs a test can change, with a model of what its brokers then delete and allow. The model
// tries records and requests one by one, and shares no code with the plan of an undo.
#pragma once

#include <fmt/format.h>

#include <map>
#include <set>
#include <sstream>

#include "engine/base/prng.h"
#include "tests/unit/tools/commands/history/written_log.h"

namespace hayward::tools::history::model {

using Text = std::optional<std::string>;
using State = std::map<Item, std::string>;  // an ACL has an empty text
using Facts = std::set<std::string>;
inline constexpr std::int8_t topic_type = 2, cluster_type = 4, literal = 3, prefixed = 4, deny = 2, allow = 3;
inline const std::vector<std::string> topics{"a", "ab", "b"}, users{"User:akhq", "User:broker", "User:*"};
inline const std::map<std::string, std::int8_t> operations{{"All", 2}, {"Alter", 7}, {"Describe", 8}};

struct Key {
  std::string of_topic, of_broker;
  std::vector<std::string> values;
};
inline const std::vector<Key> keys{{"cleanup.policy", "log.cleanup.policy", {"delete", "compact", "compact,delete"}},
                                   {"retention.ms", "log.retention.ms", {"-1", "10", "20"}},
                                   {"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", {"0", "10", "20"}},
                                   {"retention.bytes", "log.retention.bytes", {"-1", "10", "20"}},
                                   {"delete.retention.ms", "log.cleaner.delete.retention.ms", {"0", "10", "20"}}};

inline ConfigItem of_topic(const std::string& name, const std::string& key) {
  return {{core::ConfigResourceType::topic, name}, key};
}
inline ConfigItem of_broker(const std::string& id, const std::string& key) {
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

}  // namespace hayward::tools::history::model
