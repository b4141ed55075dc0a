// The events of the protection and the rules for topics: a refused request, and a setting that was replaced or lost.
// Runs on shard 0.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "engine/core/control/topics/rule_checks.h"
#include "engine/core/node/events/event_notes.h"
#include "schemas/records/frame.h"

namespace hayward::core::events {

// Gives a line to each of the first refusals of one request, and one line to all others.
class RuleRefusals {
 public:
  RuleRefusals(NodeState& node, const RequestContext& request) : node_(node), request_(request) {}

  void add(std::string_view error_text);
  void finish();

  bool only_validates = false;  // such a request would have changed nothing, so it has no events

 private:
  NodeState& node_;
  const RequestContext& request_;
  std::size_t count_ = 0;
};

// Call this before a ConfigRecord is replayed. The old AlterConfigs removes all configs that it does not name, so a
// client can lose a protection without knowing it.
void note_lost_rule(const Scene& scene, const records::Frame& frame, Offset offset);

}  // namespace hayward::core::events
