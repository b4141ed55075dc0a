// The orderly stop of a node (SIGTERM), so that a rolling restart harms no broker.
// Runs on shard 0.
//
// In Kubernetes, a restarted controller has a new address, and the old one falls silent. A broker that tries the old
// address loses many seconds, and its JVM keeps that address for 30 s. So a leader proposes the voter that has run
// longest, whose address the brokers are most likely to know. And it keeps answering until they have left for that
// voter, so that they do not look up its name just before the address changes. After a fetch response that names no
// leader, a broker asks a controller at random. So their fetches wait until the election is over.
#pragma once

#include "engine/core/effect.h"
#include "engine/core/event.h"

namespace hayward::core {

struct NodeState;

struct Stopping {
  bool sends_brokers_on = false;        // brokers were connected when the node began to stop
  bool holds_fetches = false;           // of observers, until the next leader is known
  MonoTime redirected_at = mono_never;  // from then on, the brokers know that leader
};

void begin_stop(NodeState& node, const Time& now, Effects& out);
// Call this after each event of a stopping node. Adds the effect Stopped at the end.
void finish_stop(NodeState& node, const Time& now, Effects& out);

}  // namespace hayward::core
