// The order of configs; see order.h.
//
// A topic inherits from its broker, and a broker from the cluster, and several keys decide together what is deleted. No
// fixed order is safe for all of that. So this file tries a move in a model, and takes it if each topic on each broker
// is then safe. It prefers all configs of a resource, then single families of keys, and at last all that remains at
// once.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string_view>

#include "engine/base/parse_number.h"
#include "engine/base/text.h"
#include "engine/core/control/configs/topic_configs.h"
#include "schemas/runtime/assert.h"
#include "tools/commands/history/undo/order.h"
#include "tools/commands/history/words.h"

namespace hayward::tools::history {
namespace {

using core::ConfigResourceType;

// nullopt: the value comes from the next level, and at last from the broker's file.
using Inherited = std::optional<std::string_view>;

// The configs of a topic that decide together which records are deleted, and their effective values.
constexpr std::array<std::string_view, 5> retention_keys{"cleanup.policy", "retention.ms", "retention.bytes",
                                                         "min.compaction.lag.ms", "delete.retention.ms"};
using Retention = std::array<Inherited, retention_keys.size()>;

// The other configs of a topic that can cost records.
constexpr std::array<std::string_view, 6> other_harmful_keys{
    "max.compaction.lag.ms", "min.cleanable.dirty.ratio",      "local.retention.ms",
    "local.retention.bytes", "unclean.leader.election.enable", "remote.storage.enable"};

// The places in both lists, one after the other.
enum RetentionKey : std::uint8_t {
  policy,
  by_age,
  by_size,
  compaction_lag,
  tombstone_age,
  compaction_deadline,
  dirty_ratio,
  local_age,
  local_size,
  unclean,
  remote
};

constexpr std::string_view unknown_default = "the default of the brokers";

// Returns `unknown` if the log does not tell the number. A negative number is no limit.
std::int64_t limit_of(Inherited value, std::int64_t unknown) {
  const std::int64_t number = value ? parse_integer(trim(*value)).value_or(unknown) : unknown;
  return number < 0 ? INT64_MAX : number;
}

// The same rules for a limit that can also be a ratio.
bool may_fall(Inherited from, Inherited to) {
  const auto limit = [](Inherited value, double unknown) {
    const std::string_view text = trim(value.value_or(""));
    double number = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
    if (error != std::errc() || end != text.end() || std::isnan(number)) return unknown;
    return number < 0 ? HUGE_VAL : number;
  };
  return limit(to, 0) < limit(from, HUGE_VAL);
}

bool is_true(Inherited value) {
  return value && core::canonical_value({"", core::ConfigType::boolean, {}}, *value) == "true";
}

// Whether brokers may delete a record under the configs `tried` that they keep under each of `others`. The values in
// the brokers' files are not in the log, so the comparison must hold for any of them.
bool may_delete_more(const Retention& tried, std::span<const Retention> others) {
  // With this policy, a record is deleted when it is beyond all of these limits.
  const auto exceeds = [&](std::string_view name, std::initializer_list<RetentionKey> limits) {
    if (limit_of(tried[*limits.begin()], 0) == INT64_MAX) return false;
    if (!tried[policy].value_or(name).contains(name)) return false;
    return std::ranges::none_of(others, [&](const Retention& other) {
      const auto keeps_as_long = [&](RetentionKey key) {
        return tried[key] == other[key] || limit_of(tried[key], 0) >= limit_of(other[key], INT64_MAX);
      };
      const bool has_policy = other[policy] == tried[policy] || other[policy].value_or("").contains(name);
      return has_policy && std::ranges::all_of(limits, keeps_as_long);
    });
  };
  return exceeds("delete", {by_age}) || exceeds("delete", {by_size}) ||
         exceeds("compact", {compaction_lag, tombstone_age});
}

const ConfigItem& config_of(const Restoration* each) { return std::get<ConfigItem>(each->item); }

// A default of topics has the name of their config.
std::string_view common_key(ConfigResourceType type, std::string_view key) {
  if (type != ConfigResourceType::broker) return key;
  for (const core::ConfigKey& own : core::topic_config_keys())
    if (!key.empty() && core::broker_synonym_of_topic_config(own.name) == key) return own.name;
  return core::find_key(core::topic_config_keys(), key) == nullptr ? key : "";  // it has no effect on a broker
}

Inherited as_inherited(const Value& value) {
  if (const auto* words = std::get_if<Words>(&value)) return words->secret;
  return exists(value) ? Inherited(std::get<std::string>(value)) : std::nullopt;
}

class ConfigModel {
 public:
  // What moves together. A harmful key must not keep the rest of its family from a repair.
  enum class Unit : std::uint8_t { family, key };

  ConfigModel(const core::Image& start, std::span<Restoration> all, const LossRules& loss, Unit unit = Unit::family)
      : start_(start), loss_(loss), unit_(unit) {
    std::map<core::ConfigResource, Group> changed;
    for (Restoration& each : all)
      if (const auto* config = std::get_if<ConfigItem>(&each.item)) changed[config->resource].push_back(&each);
    for (const auto& [resource, group] : changed)
      if (resource.type == ConfigResourceType::broker) add_keys(group);
    for (const auto& [id, broker] : start.cluster().brokers())
      changed[{ConfigResourceType::broker, std::to_string(id.value)}];
    changed[{ConfigResourceType::broker, ""}];
    if (changes_defaults_)
      for (const auto& [ordinal, topic] : start.topics().all()) changed[{ConfigResourceType::topic, topic.name}];
    for (auto& [resource, group] : changed) add(resource, std::move(group));
    // A topic or a broker without configs of its own can appear at any time.
    const bool knows_no_broker = std::ranges::none_of(
        start.cluster().brokers(), [this](const auto& each) { return may_have_records(each.first); });
    for (const Level level : {topics, brokers})
      layer_with(level, Cells(keys_.size()), {}).has_records |= knows_no_broker;
  }

  void hold_back_losses() {
    move_all_that_is_safe();
    std::vector<std::pair<Group, std::string>> harmful;
    for (const Level level : {topics, brokers, cluster}) {
      for (auto& [shape, layer] : layers_[level]) {
        for (const std::string_view key : layer.pending) {
          const std::string text = loss_of_move(level, layer, key);
          if (text.empty()) continue;
          for (Group& group : groups_of(layer, {key})) harmful.emplace_back(std::move(group), text);
        }
      }
    }
    if (harmful.empty()) return;
    move_everything();
    if (is_safe_around(cluster, layers_[cluster].begin()->second)) return;  // together, they do no harm
    for (const auto& [group, text] : harmful) {
      for (Restoration* each : group)
        each->give_up(Restoration::State::harmful,
                      "it can delete records, because " + text + ", so it needs --accept-data-loss");
    }
  }

  std::vector<Round> order(const OrderRules& rules) {
    move_all_that_is_safe();
    Group rest;
    for (const auto& level : layers_) {
      for (const auto& [shape, layer] : level)
        for (const Group& group : groups_of(layer, layer.pending)) rest.insert(rest.end(), group.begin(), group.end());
    }
    if (rest.empty()) return std::move(rounds_);
    move_everything();
    std::optional<std::string> reason = rules.why_not_at_once(rest);
    if (!is_safe_around(cluster, layers_[cluster].begin()->second))
      reason = "without a config that is not undone, it could delete records or apply a value that nobody has chosen";
    if (!reason) add_round({rest});
    else
      for (Restoration* each : rest) each->give_up(Restoration::State::held_back, *reason);
    return std::move(rounds_);
  }

  // The names of the topics, by the changes that endanger their records.
  std::map<std::string, std::set<std::string>> losses() {
    move_everything();
    std::map<std::string, std::set<std::string>> found;
    for (const auto& [topics_shape, topic] : layers_[topics]) {
      for (const auto& [brokers_shape, broker] : layers_[brokers]) {
        if (topic.names.empty() || (broker.names.empty() && !start_.cluster().brokers().empty())) continue;
        if (const std::string text = loss_text(topic, broker); !text.empty())
          found[text].insert(topic.names.begin(), topic.names.end());
      }
    }
    return found;
  }

 private:
  enum Level : std::uint8_t { topics, brokers, cluster };
  struct Cell {
    Inherited start{}, now{}, end{};
    std::optional<std::string_view> moves_with{};  // the unit, if the config is wanted
    Inherited in_file{};                           // of a broker
    friend auto operator<=>(const Cell&, const Cell&) = default;
  };
  using Cells = std::vector<Cell>;  // one for each of keys_
  using Families = std::set<std::string_view>;
  // Resources that are alike in all that matters. Thousands of topics mostly have a few such layers.
  struct Layer {
    Cells cells;
    Families pending;
    std::vector<std::string> names{};
    std::vector<Group> wanted{};
    bool has_records = false;  // of brokers: one of them is registered, or the undo changes it
  };

  std::size_t place_of(std::string_view key) const {
    return static_cast<std::size_t>(std::ranges::find(keys_, key) - keys_.begin());
  }

  std::string_view unit_of(const Restoration* each) const {
    if (unit_ == Unit::family) return family_of(config_of(each));
    const std::string_view key = common_key(config_of(each).resource.type, config_of(each).key);
    return place_of(key) < keys_.size() ? key : "";
  }

  // The controller decides about unclean elections, so a broker's file says nothing about them.
  void add_file(const std::string& broker, Cells& cells) const {
    const auto file = loss_.defaults.known.find(broker);
    if (file == loss_.defaults.known.end()) return;
    for (const auto& [key, value] : file->second)
      if (place_of(key) < unclean) cells[place_of(key)].in_file = value;
  }

  void add_keys(const Group& of_broker) {
    changes_defaults_ = true;
    for (const Restoration* each : of_broker) {
      const std::string_view key = common_key(ConfigResourceType::broker, config_of(each).key);
      if (!key.empty() && place_of(key) == keys_.size()) keys_.push_back(key);
    }
  }

  Layer& layer_with(Level level, const Cells& cells, const Families& pending) {
    return layers_[level].try_emplace({cells, pending}, Layer{cells, pending}).first->second;
  }

  void add(const core::ConfigResource& resource, Group changed) {
    const bool is_broker = resource.type == ConfigResourceType::broker;
    Cells cells(keys_.size() + 1);  // the last one takes the keys that do not matter
    const auto cell_of = [&](std::string_view key) -> Cell& { return cells[place_of(common_key(resource.type, key))]; };
    for (const auto& [key, value] : start_.configs().of(resource.type, resource.name))
      cell_of(key) = {value, value, value};
    Families pending;
    for (const Restoration* each : changed) {
      Cell& cell = cell_of(config_of(each).key);
      cell.end = as_inherited(each->value);
      if (each->state == Restoration::State::done) cell.now = cell.end;
      if (each->is_wanted()) pending.insert(cell.moves_with.emplace(unit_of(each)));
    }
    cells.pop_back();
    if (is_broker) add_file(resource.name, cells);
    std::erase_if(changed, [](const Restoration* each) { return !each->is_wanted(); });
    // Groups and the metrics of clients are like topics, but none of their keys matters.
    Layer& layer = layer_with(!is_broker ? topics : resource.name.empty() ? cluster : brokers, cells, pending);
    if (is_broker || resource.type == ConfigResourceType::topic) layer.names.push_back(resource.name);
    const NodeId id{parse_number<std::int32_t>(resource.name).value_or(no_node.value)};
    layer.has_records |= !changed.empty() || may_have_records(id);
    layer.wanted.push_back(std::move(changed));
  }

  // A retired broker often stays registered, and can no longer tell its defaults.
  bool may_have_records(NodeId id) const {
    const core::BrokerRegistration* broker = start_.cluster().broker(id);
    return broker != nullptr && (!broker->fenced || start_.topics().replica_of(id).size() > 0);
  }

  Inherited effective(const Layer& topic, const Layer& broker, std::size_t key, Inherited Cell::* when) const {
    for (const Layer* layer : {&topic, &broker, &layers_[cluster].begin()->second})
      if (const Inherited value = layer->cells[key].*when) return value;
    return broker.cells[key].in_file;
  }

  Retention retention(const Layer& topic, const Layer& broker, Inherited Cell::* when) const {
    Retention values;
    for (std::size_t key = 0; key < values.size(); ++key) values[key] = effective(topic, broker, key, when);
    return values;
  }

  // Other keys can stop producers or allow unclean elections, so each key but the limits must also have the value of
  // one end.
  bool is_safe(const Layer& topic, const Layer& broker) const {
    for (std::size_t key = 0; key < keys_.size(); ++key) {
      if (key > 0 && key < retention_keys.size()) continue;
      const Inherited now = effective(topic, broker, key, &Cell::now);
      if (now != effective(topic, broker, key, &Cell::start) && now != effective(topic, broker, key, &Cell::end))
        return false;
    }
    if (!forbidden_loss(topic, broker).empty()) return false;
    const std::array ends{retention(topic, broker, &Cell::start), retention(topic, broker, &Cell::end)};
    return !may_delete_more(retention(topic, broker, &Cell::now), ends);
  }

  // Whether the condition holds for each topic on each broker that `moved` affects.
  bool holds_around(Level level, const Layer& moved, const auto& condition) const {
    const auto for_each = [&](Level of, const auto& holds) {
      return of == level ? holds(moved) : std::ranges::all_of(layers_[of] | std::views::values, holds);
    };
    return for_each(topics, [&](const Layer& topic) {
      return for_each(brokers, [&](const Layer& broker) { return condition(topic, broker); });
    });
  }

  bool is_safe_around(Level level, const Layer& moved) const {
    return holds_around(level, moved, [&](const Layer& topic, const Layer& broker) { return is_safe(topic, broker); });
  }

  static void move(Layer& layer, const Families& families) {
    for (Cell& cell : layer.cells)
      if (cell.moves_with && families.contains(*cell.moves_with)) cell.now = cell.end;
  }

  void move_everything() {
    for (auto& level : layers_)
      for (auto& [shape, layer] : level) move(layer, layer.pending);
  }

  bool try_move(Level level, Layer& layer, const Families& families) {
    const Cells before = layer.cells;
    move(layer, families);
    if (layer.cells == before || is_safe_around(level, layer)) return true;
    layer.cells = before;
    return false;
  }

  std::string loss_of_move(Level level, Layer& layer, std::string_view key) {
    const Cells before = layer.cells;
    move(layer, {key});
    std::string text;
    holds_around(level, layer, [&](const Layer& topic, const Layer& broker) {
      text = forbidden_loss(topic, broker);
      return text.empty();
    });
    layer.cells = before;
    return text;
  }

  std::vector<Group> groups_of(const Layer& layer, const Families& families) const {
    std::vector<Group> groups = families.empty() ? std::vector<Group>() : layer.wanted;
    for (Group& group : groups) {
      std::erase_if(group, [&](const Restoration* each) { return !families.contains(unit_of(each)); });
      HAYWARD_ASSERT(!group.empty(), "all resources of a layer have the same families");
    }
    return groups;
  }

  // The resources of one level do not affect each other, so their moves make one round.
  bool move_what_is_safe(bool in_families) {
    const std::size_t rounds = rounds_.size();
    for (const Level level : {topics, brokers, cluster}) {
      std::vector<Group> groups;
      for (auto& [shape, layer] : layers_[level]) {
        Families moved;
        if (try_move(level, layer, layer.pending)) moved = layer.pending;
        for (const std::string_view family : in_families ? layer.pending : Families())
          if (try_move(level, layer, {family})) moved.insert(family);
        std::ranges::move(groups_of(layer, moved), std::back_inserter(groups));
        for (const std::string_view family : moved) layer.pending.erase(family);
      }
      if (!groups.empty()) add_round(std::move(groups));
    }
    return rounds_.size() > rounds;
  }

  void move_all_that_is_safe() {
    while (move_what_is_safe(false) || move_what_is_safe(true)) {
    }
  }

  void add_round(std::vector<Group> groups) {
    std::ranges::sort(groups);  // by their places among all items
    rounds_.push_back({std::move(groups), changes_defaults_});
  }

  // Whether the way of this key from the start until now can cost records.
  bool harms(const Layer& topic, const Layer& broker, std::size_t key) const {
    const auto now = [&](std::size_t of) { return effective(topic, broker, of, &Cell::now); };
    const Inherited from = effective(topic, broker, key, &Cell::start), to = now(key);
    if (from == to) return false;
    if (key == unclean) return !is_true(from) && is_true(to.value_or("true"));
    if (key == remote) return is_true(from) && !is_true(to);
    if (!broker.has_records || (key != policy && !may_fall(from, to))) return false;
    if (key == compaction_deadline || key == dirty_ratio) return now(policy).value_or("compact").contains("compact");
    if (key == local_age || key == local_size) return is_true(now(remote));
    const std::array<Retention, 1> present{retention(topic, broker, &Cell::start)};
    return may_delete_more(retention(topic, broker, &Cell::now), present);
  }

  std::string loss_text(const Layer& topic, const Layer& broker) const {
    const auto text_of = [&](std::size_t key, Inherited Cell::* when) {
      const Inherited value = effective(topic, broker, key, when);
      return value ? as_word(*value) : std::string(unknown_default);
    };
    std::vector<std::string> parts;
    for (std::size_t key = 0; key <= remote; ++key) {
      if (harms(topic, broker, key))
        parts.push_back(
            fmt::format("{} goes from {} to {}", keys_[key], text_of(key, &Cell::start), text_of(key, &Cell::now)));
    }
    return fmt::format("{}", fmt::join(parts, ", and "));
  }

  std::string forbidden_loss(const Layer& topic, const Layer& broker) const {
    return loss_.accepts_data_loss ? "" : loss_text(topic, broker);
  }

  const core::Image& start_;
  const LossRules& loss_;
  Unit unit_;
  // After the keys that can cost records come the defaults that change.
  std::vector<std::string_view> keys_ = [] {
    std::vector<std::string_view> keys(retention_keys.begin(), retention_keys.end());
    keys.insert(keys.end(), other_harmful_keys.begin(), other_harmful_keys.end());
    return keys;
  }();
  bool changes_defaults_ = false;
  std::array<std::map<std::pair<Cells, Families>, Layer>, 3> layers_;  // by Level, and by what they were at first
  std::vector<Round> rounds_;
};

}  // namespace

std::string_view family_of(const ConfigItem& item) {
  const std::string_view key = common_key(item.resource.type, item.key);
  if (core::find_key(core::topic_config_keys(), key) == nullptr) return "";
  if (key == "local.retention.ms" || key == "remote.copy.lag.ms") return "retention.ms";
  if (key == "local.retention.bytes" || key == "remote.copy.lag.bytes") return "retention.bytes";
  if (key == "max.compaction.lag.ms") return "min.compaction.lag.ms";
  return key.starts_with("remote.") ? "cleanup.policy" : key;
}

void hold_back_losses(const core::Image& start, std::span<Restoration> all, const LossRules& rules) {
  if (!rules.accepts_data_loss) ConfigModel(start, all, rules, ConfigModel::Unit::key).hold_back_losses();
}

bool needs_broker_defaults(const core::Image& start, std::span<const Restoration> all) {
  std::vector<Restoration> tried(all.begin(), all.end());
  hold_back_losses(start, tried, {});
  return std::ranges::any_of(tried, [](const Restoration& each) { return each.state == Restoration::State::harmful; });
}

std::vector<Round> order_configs(const core::Image& start, std::span<Restoration> all, const OrderRules& rules) {
  hold_back_losses(start, all, rules.loss);
  return ConfigModel(start, all, rules.loss).order(rules);
}

std::vector<std::string> losses_at_the_end(const core::Image& start, std::span<Restoration> all) {
  constexpr std::size_t names_in_a_line = 20;
  std::vector<std::string> lines;
  const LossRules accepted{true};
  for (const auto& [changes, topics] : ConfigModel(start, all, accepted).losses()) {
    std::size_t count = 0;
    for (const std::string& topic : topics) {
      if (count++ % names_in_a_line == 0) lines.push_back("Brokers may DELETE RECORDS, because " + changes + ", in: ");
      else lines.back() += ", ";
      lines.back() += as_word(topic);
    }
  }
  return lines;
}

}  // namespace hayward::tools::history
