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
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string_view>

#include "engine/core/control/configs/topic_configs.h"
#include "tools/commands/history/undo/config_layers.h"
#include "tools/commands/history/words.h"

namespace hayward::tools::history {
namespace {

using Names = std::vector<std::string_view>;

constexpr std::string_view unknown_default = "the default of the brokers";

bool may_fall(Inherited from, Inherited to) { return real_limit_of(to, 0) < real_limit_of(from, HUGE_VAL); }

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

class ConfigModel : private ConfigLayers {
 public:
  ConfigModel(const core::Image& start, std::span<Restoration> all, const LossRules& loss, Unit unit = Unit::family)
      : ConfigLayers(start, all, loss.defaults, unit), accepts_data_loss_(loss.accepts_data_loss) {}

  void hold_back_losses() {
    move_all_that_is_safe();
    Harmful harmful;
    for (const Level level : {topics, brokers, cluster}) {
      for (Layer& layer : layers_[level])
        for (const std::string_view key : layer.pending) add_losses_of_move(level, layer, key, harmful);
    }
    if (harmful.empty()) return;
    move_everything();
    if (is_safe_around(cluster, layers_[cluster].front())) return;  // together, they do no harm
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
      for (const Layer& layer : level) {
        if (layer.pending.empty()) continue;
        for (const Member* member : layer.members)
          std::ranges::copy(group_of(*member, layer.pending), std::back_inserter(rest));
      }
    }
    if (rest.empty()) return std::move(rounds_);
    move_everything();
    std::optional<std::string> reason = rules.why_not_at_once(rest);
    if (!is_safe_around(cluster, layers_[cluster].front()))
      reason = "without a config that is not undone, it could delete records or apply a value that nobody has chosen";
    if (!reason) add_round({rest});
    else
      for (Restoration* each : rest) each->give_up(Restoration::State::held_back, *reason);
    return std::move(rounds_);
  }

  // The names of the topics, by the changes that endanger their records.
  std::map<std::string, Names> losses() {
    move_everything();
    std::map<std::string, Names> found;
    for (const Layer& topic : layers_[topics]) {
      std::map<Names*, const Layer*> lists;  // each with one broker, because most would only repeat a text
      for (const Layer& broker : layers_[brokers]) {
        if ((!broker.members.empty() || start_.cluster().brokers().empty()) && loses(topic, broker))
          lists.emplace(&found[loss_text(topic, broker)], &broker);
      }
      for (const Member* member : topic.members) {
        if (lists.empty() || member->first.type != core::ConfigResourceType::topic) continue;
        const Layer own = alone(*member, topic);
        const bool has_own_numbers = own.cells != topic.cells;
        for (const auto& [names, broker] : lists)
          (has_own_numbers ? found[loss_text(own, *broker)] : *names).push_back(member->first.name);
      }
    }
    for (auto& [text, names] : found) {
      if (!std::ranges::is_sorted(names)) std::ranges::sort(names);
      names.erase(std::ranges::unique(names).begin(), names.end());
    }
    return found;
  }

 private:
  using Harmful = std::vector<std::pair<Group, std::string>>;  // with the text of the loss
  using Pair = std::pair<const Layer&, const Layer&>;          // a topic on a broker

  Inherited effective(const Layer& topic, const Layer& broker, std::size_t key, Inherited Cell::* when) const {
    for (const Layer* layer : {&topic, &broker, &layers_[cluster].front()})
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
    if (!accepts_data_loss_ && loses(topic, broker)) return false;
    const std::array ends{retention(topic, broker, &Cell::start), retention(topic, broker, &Cell::end)};
    return !may_delete_more(retention(topic, broker, &Cell::now), ends);
  }

  // The first topic on a broker that `moved` affects, and that meets the condition.
  std::optional<Pair> find_around(Level level, const Layer& moved, const auto& condition) const {
    const auto affected = [&](Level of) { return of == level ? std::span(&moved, 1) : std::span(layers_[of]); };
    for (const Layer& topic : affected(topics)) {
      for (const Layer& broker : affected(brokers))
        if (condition(topic, broker)) return Pair(topic, broker);
    }
    return std::nullopt;
  }

  bool is_safe_around(Level level, const Layer& moved) const {
    return !find_around(level, moved, [&](const Layer& topic, const Layer& broker) { return !is_safe(topic, broker); });
  }

  static void move(Layer& layer, const Families& families) {
    for (Cell& cell : layer.cells)
      if (cell.moves_with && families.contains(*cell.moves_with)) cell.now = cell.end;
  }

  void move_everything() {
    for (auto& level : layers_)
      for (Layer& layer : level) move(layer, layer.pending);
  }

  bool try_move(Level level, Layer& layer, const Families& families) {
    const Cells before = layer.cells;
    move(layer, families);
    if (layer.cells == before || is_safe_around(level, layer)) return true;
    layer.cells = before;
    return false;
  }

  void add_losses_of_move(Level level, Layer& layer, std::string_view key, Harmful& harmful) {
    const Cells before = layer.cells;
    move(layer, {key});
    if (const auto pair = find_around(level, layer, std::bind_front(&ConfigModel::loses, this))) {
      const auto& [topic, broker] = *pair;
      for (const Member* member : layer.members)
        harmful.emplace_back(group_of(*member, {key}),
                             loss_text(level == topics ? alone(*member, topic) : topic, broker));
    }
    layer.cells = before;
  }

  // The resources of one level do not affect each other, so their moves make one round.
  bool move_what_is_safe(bool in_families) {
    const std::size_t rounds = rounds_.size();
    for (const Level level : {topics, brokers, cluster}) {
      std::vector<Group> groups;
      for (Layer& layer : layers_[level]) {
        Families moved;
        if (try_move(level, layer, layer.pending)) moved = layer.pending;
        for (const std::string_view family : in_families ? layer.pending : Families())
          if (try_move(level, layer, {family})) moved.insert(family);
        if (moved.empty()) continue;
        for (const Member* member : layer.members) groups.push_back(group_of(*member, moved));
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

  bool loses(const Layer& topic, const Layer& broker) const {
    for (std::size_t key = 0; key <= remote; ++key)
      if (harms(topic, broker, key)) return true;
    return false;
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

  bool accepts_data_loss_;
  std::vector<Round> rounds_;
};

}  // namespace

void hold_back_losses(const core::Image& start, std::span<Restoration> all, const LossRules& rules) {
  if (!rules.accepts_data_loss) ConfigModel(start, all, rules, ConfigLayers::Unit::key).hold_back_losses();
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
  ConfigModel model(start, all, accepted);  // it owns the names
  for (const auto& [changes, topics] : model.losses()) {
    std::size_t count = 0;
    for (const std::string_view topic : topics) {
      if (count++ % names_in_a_line == 0) lines.push_back("Brokers may DELETE RECORDS, because " + changes + ", in: ");
      else lines.back() += ", ";
      lines.back() += as_word(topic);
    }
  }
  return lines;
}

}  // namespace hayward::tools::history
