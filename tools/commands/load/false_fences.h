// Counts how often the controller has fenced a model broker that was alive. Heartbeats cannot show this, because the
// next one unfences the broker again. So the count comes from the metadata log. It is read after the last phase, where
// it disturbs no measurement.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <span>
#include <string>
#include <utility>

#include "schemas/runtime/arena.h"
#include "schemas/runtime/bytes.h"
#include "tools/commands/load/footprint.h"
#include "tools/commands/load/target.h"

namespace hayward::tools {

class FalseFences {
 public:
  explicit FalseFences(std::span<const Footprint::Life> lives);
  // Takes the value of the next record of the log.
  void apply(Bytes value);
  std::uint64_t count() const { return count_; }

 private:
  struct State {
    bool killed = false;
    bool fenced = false;  // by a record; the registration does not count
  };
  void set_fenced(NodeId broker, BrokerEpoch epoch, bool fenced);

  std::map<std::pair<NodeId, BrokerEpoch>, State> lives_;
  std::uint64_t count_ = 0;
  Arena arena_;
};

// Reads the log from the first registration in `lives` to its present end. The brokers must still send heartbeats. The
// error says why the log could not be read.
std::expected<std::uint64_t, std::string> count_false_fences(const ControllerAccess& access,
                                                             const FoundController& controller,
                                                             std::span<const Footprint::Life> lives);

}  // namespace hayward::tools
