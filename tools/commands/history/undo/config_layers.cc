// See config_layers.h.
#include "tools/commands/history/undo/config_layers.h"

#include <algorithm>
#include <cmath>

#include "engine/base/parse_number.h"
#include "engine/base/text.h"
#include "engine/core/control/configs/topic_configs.h"
#include "schemas/runtime/assert.h"

namespace hayward::tools::history {
namespace {

using core::ConfigResourceType;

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

// Such numbers compare in the same way as integers and as doubles, and are equal only if their texts are.
bool is_plain(Inherited value) {
  constexpr std::size_t most_digits = 15;
  if (!value || value == "-1" || value == "0") return true;
  return value->size() <= most_digits && !value->starts_with('0') && parse_number<std::uint64_t>(*value);
}

}  // namespace

std::int64_t limit_of(Inherited value, std::int64_t unknown) {
  const std::int64_t number = value ? parse_integer(trim(*value)).value_or(unknown) : unknown;
  return number < 0 ? INT64_MAX : number;
}

double real_limit_of(Inherited value, double unknown) {
  const auto number = parse_number<double>(trim(value.value_or("")));
  if (!number || std::isnan(*number)) return unknown;
  return *number < 0 ? HUGE_VAL : *number;
}

std::string_view family_of(const ConfigItem& item) {
  const std::string_view key = common_key(item.resource.type, item.key);
  if (core::find_key(core::topic_config_keys(), key) == nullptr) return "";
  if (key == "local.retention.ms" || key == "remote.copy.lag.ms") return "retention.ms";
  if (key == "local.retention.bytes" || key == "remote.copy.lag.bytes") return "retention.bytes";
  if (key == "max.compaction.lag.ms") return "min.compaction.lag.ms";
  return key.starts_with("remote.") ? "cleanup.policy" : key;
}

// Decides which resources share a layer.
//
// Each topic can have its own retention. But the model only compares a number with the other end of its config, or with
// what the topic inherits there. So topics are alike if all those comparisons have the same results.
class ConfigLayers::Likeness {
 public:
  using Shape = std::tuple<std::vector<std::ptrdiff_t>, Cells, Families>;

  // Only equal values are alike.
  Likeness() = default;
  // For topics.
  Likeness(const std::vector<Layer>& of_brokers, const Layer& of_cluster) : marks_(of_cluster.cells.size()) {
    for (std::size_t key = 0; key < marks_.size(); ++key) {
      std::set<double> marks{0, HUGE_VAL};
      const auto add = [&](const Layer& layer) {
        for (const Inherited value : {layer.cells[key].start, layer.cells[key].end, layer.cells[key].in_file})
          marks.insert({static_cast<double>(limit_of(value, 0)), real_limit_of(value, 0)});
      };
      std::ranges::for_each(of_brokers, add);
      add(of_cluster);
      marks_[key].assign(marks.begin(), marks.end());
    }
  }

  Shape shape_of(const Layer& layer) const {
    Shape shape{{}, layer.cells, layer.pending};
    auto& [results, cells, pending] = shape;
    for (std::size_t key = 0; key < marks_.size(); ++key) {
      Cell& cell = cells[key];
      if ((!cell.start && !cell.end) || !is_plain(cell.start) || !is_plain(cell.end)) continue;
      const double from = real_limit_of(cell.start, 0), to = real_limit_of(cell.end, 0);
      results.insert(results.end(), {static_cast<std::ptrdiff_t>(key), cell.now == cell.start});
      if (cell.start && cell.end) results.insert(results.end(), {from < to, to < from, std::max(from, to) == HUGE_VAL});
      else add_rank(marks_[key], cell.start ? from : to, results);
      for (Inherited* value : {&cell.start, &cell.now, &cell.end})
        if (*value) *value = "";
    }
    return shape;
  }

 private:
  static void add_rank(const std::vector<double>& marks, double number, std::vector<std::ptrdiff_t>& results) {
    const auto [first, end] = std::ranges::equal_range(marks, number);
    results.insert(results.end(), {first - marks.begin(), end - first});
  }

  std::vector<std::vector<double>> marks_;  // for each key, the numbers that a topic can inherit, in ascending order
};

ConfigLayers::ConfigLayers(const core::Image& start, std::span<Restoration> all, const BrokerDefaults& defaults,
                           Unit unit)
    : start_(start), keys_(retention_keys.begin(), retention_keys.end()), defaults_(defaults), unit_(unit) {
  keys_.insert(keys_.end(), other_harmful_keys.begin(), other_harmful_keys.end());
  for (Restoration& each : all)
    if (const auto* config = std::get_if<ConfigItem>(&each.item)) members_[config->resource].push_back(&each);
  for (const auto& [resource, group] : members_)
    if (resource.type == ConfigResourceType::broker) add_keys(group);
  for (const auto& [id, broker] : start.cluster().brokers())
    members_[{ConfigResourceType::broker, std::to_string(id.value)}];
  members_[{ConfigResourceType::broker, ""}];
  if (changes_defaults_)
    for (const auto& [ordinal, topic] : start.topics().all()) members_[{ConfigResourceType::topic, topic.name}];
  add_level(cluster, {});
  add_level(brokers, {});
  add_level(topics, {layers_[brokers], layers_[cluster].front()});
}

ConfigLayers::Layer ConfigLayers::alone(const Member& member, const Layer& layer) const {
  Layer own = layer_of(member);
  for (std::size_t key = 0; key < keys_.size(); ++key)
    if (layer.cells[key].now == layer.cells[key].end) own.cells[key].now = own.cells[key].end;
  return own;
}

Group ConfigLayers::group_of(const Member& member, const Families& families) const {
  Group group = member.second;
  std::erase_if(group,
                [&](const Restoration* each) { return !each->is_wanted() || !families.contains(unit_of(each)); });
  HAYWARD_ASSERT(!group.empty(), "all resources of a layer have the same families");
  return group;
}

std::size_t ConfigLayers::place_of(std::string_view key) const {
  return static_cast<std::size_t>(std::ranges::find(keys_, key) - keys_.begin());
}

std::string_view ConfigLayers::unit_of(const Restoration* each) const {
  if (unit_ == Unit::family) return family_of(config_of(each));
  const std::string_view key = common_key(config_of(each).resource.type, config_of(each).key);
  return place_of(key) < keys_.size() ? key : "";
}

void ConfigLayers::add_keys(const Group& of_broker) {
  changes_defaults_ = true;
  for (const Restoration* each : of_broker) {
    const std::string_view key = common_key(ConfigResourceType::broker, config_of(each).key);
    if (!key.empty() && place_of(key) == keys_.size()) keys_.push_back(key);
  }
}

void ConfigLayers::add_level(Level level, const Likeness& likeness) {
  std::map<Likeness::Shape, Layer> found;
  const auto add = [&](Layer own) -> Layer& {
    Layer& layer = found.try_emplace(likeness.shape_of(own), own).first->second;
    if (own.cells < layer.cells) layer.cells = std::move(own.cells);
    layer.has_records |= own.has_records;
    return layer;
  };
  for (const Member& member : members_) {
    // Groups and the metrics of clients are like topics, but none of their keys matters.
    const auto& [type, name] = member.first;
    if (level == (type != ConfigResourceType::broker ? topics : name.empty() ? cluster : brokers))
      add(layer_of(member)).members.push_back(&member);
  }
  // A topic or a broker without configs of its own can appear at any time.
  const bool knows_no_broker = std::ranges::none_of(start_.cluster().brokers(),
                                                    [this](const auto& each) { return may_have_records(each.first); });
  if (level != cluster) add({.cells = Cells(keys_.size()), .has_records = knows_no_broker});
  for (auto& [shape, layer] : found) layers_[level].push_back(std::move(layer));
  std::ranges::sort(layers_[level], {}, [](const Layer& layer) { return std::tie(layer.cells, layer.pending); });
}

ConfigLayers::Layer ConfigLayers::layer_of(const Member& member) const {
  const core::ConfigResource& resource = member.first;
  Layer layer{Cells(keys_.size() + 1)};  // the last one takes the keys that do not matter
  const auto cell_of = [&](std::string_view key) -> Cell& {
    return layer.cells[place_of(common_key(resource.type, key))];
  };
  for (const auto& [key, value] : start_.configs().of(resource.type, resource.name))
    cell_of(key) = {value, value, value};
  for (const Restoration* each : member.second) {
    Cell& cell = cell_of(config_of(each).key);
    cell.end = as_inherited(each->value);
    if (each->state == Restoration::State::done) cell.now = cell.end;
    if (each->is_wanted()) layer.pending.insert(cell.moves_with.emplace(unit_of(each)));
  }
  layer.cells.pop_back();
  if (resource.type != ConfigResourceType::broker) return layer;
  // The controller decides about unclean elections, so a broker's file says nothing about them.
  if (const auto file = defaults_.known.find(resource.name); file != defaults_.known.end()) {
    for (const auto& [key, value] : file->second)
      if (place_of(key) < unclean) layer.cells[place_of(key)].in_file = value;
  }
  const NodeId id{parse_number<std::int32_t>(resource.name).value_or(no_node.value)};
  layer.has_records = !layer.pending.empty() || may_have_records(id);
  return layer;
}

// A retired broker often stays registered, and can no longer tell its defaults.
bool ConfigLayers::may_have_records(NodeId id) const {
  const core::BrokerRegistration* broker = start_.cluster().broker(id);
  return broker != nullptr && (!broker->fenced || start_.topics().replica_of(id).size() > 0);
}

}  // namespace hayward::tools::history
