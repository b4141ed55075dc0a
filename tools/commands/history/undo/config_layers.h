// The resources whose configs an undo changes or affects, as config_order.cc needs them for its model.
//
// The model checks each topic on each broker, and a large cluster has too many such pairs. So resources that are alike
// in all that matters form a layer, and the model checks and moves layers.
#pragma once

#include <set>

#include "tools/commands/history/undo/order.h"

namespace hayward::tools::history {

// nullopt: the value comes from the next level, and at last from the broker's file.
using Inherited = std::optional<std::string_view>;

// The configs of a topic that decide together which records are deleted, and their effective values.
inline constexpr std::array<std::string_view, 5> retention_keys{"cleanup.policy", "retention.ms", "retention.bytes",
                                                                "min.compaction.lag.ms", "delete.retention.ms"};
using Retention = std::array<Inherited, retention_keys.size()>;

// The other configs of a topic that can cost records.
inline constexpr std::array<std::string_view, 6> other_harmful_keys{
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

// Returns `unknown` if the log does not tell the number. A negative number is no limit.
std::int64_t limit_of(Inherited value, std::int64_t unknown);
// The same rules for a limit that can also be a ratio.
double real_limit_of(Inherited value, double unknown);

class ConfigLayers {
 public:
  // What moves together. A harmful key must not keep the rest of its family from a repair.
  enum class Unit : std::uint8_t { family, key };

  ConfigLayers(const core::Image& start, std::span<Restoration> all, const BrokerDefaults& defaults, Unit unit);
  ConfigLayers(const ConfigLayers&) = delete;
  ConfigLayers& operator=(const ConfigLayers&) = delete;

  // How many checks the model needs for a move of the whole cluster.
  std::size_t pairs() const { return layers_[topics].size() * layers_[brokers].size(); }

 protected:
  enum Level : std::uint8_t { topics, brokers, cluster };
  struct Cell {
    Inherited start{}, now{}, end{};
    std::optional<std::string_view> moves_with{};  // the unit, if the config is wanted
    Inherited in_file{};                           // of a broker
    friend auto operator<=>(const Cell&, const Cell&) = default;
  };
  using Cells = std::vector<Cell>;  // one for each of keys_
  using Families = std::set<std::string_view>;
  using Member = std::pair<const core::ConfigResource, Group>;  // with its items
  struct Layer {
    Cells cells;  // of the lowest member; other topics can have other numbers
    Families pending{};
    std::vector<const Member*> members{};
    bool has_records = false;  // of brokers: one of them is registered, or the undo changes it
  };

  // The member's own values, after the moves that its layer has made.
  Layer alone(const Member& member, const Layer& layer) const;
  // The wanted items of these families.
  Group group_of(const Member& member, const Families& families) const;

  const core::Image& start_;
  std::vector<std::string_view> keys_;  // those that can cost records, and then the defaults that change
  bool changes_defaults_ = false;
  std::array<std::vector<Layer>, 3> layers_;  // by Level, and in the order of what they were at first

 private:
  class Likeness;

  std::size_t place_of(std::string_view key) const;
  std::string_view unit_of(const Restoration* each) const;
  void add_keys(const Group& of_broker);
  void add_level(Level level, const Likeness& likeness);
  Layer layer_of(const Member& member) const;
  bool may_have_records(NodeId id) const;

  const BrokerDefaults& defaults_;
  Unit unit_;
  std::map<core::ConfigResource, Group> members_;
};

}  // namespace hayward::tools::history
