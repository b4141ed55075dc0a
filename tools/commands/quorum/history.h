// Finds out when the leader of the quorum changed, and why. It reads the metadata log, where the first record of every
// leader is a LeaderChange.
// Owner: `hayward quorum`. Runs on the main thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/lib/client/client.h"
#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools {

struct LeaderChange {
  Epoch epoch;
  NodeId leader;
  std::int64_t offset = 0;
  std::int64_t time_ms = 0;              // by the clock of `leader`
  std::optional<std::int64_t> quiet_ms;  // time since the last record of the previous epoch; nullopt: not known
  std::vector<NodeId> elected_by;
  std::vector<NodeId> voters;
};

// Returns the newest `count` changes of the leader, newest first. Returns fewer if the log no longer contains them.
// `leader` is the controller that `view` came from. Throws Stop.
std::vector<LeaderChange> read_history(Client& leader, const QuorumView& view, std::size_t count);

// Says in one sentence why the newest change happened. The text is empty if the reason is not known.
std::string why_changed(const QuorumView& view, const std::vector<LeaderChange>& history);

}  // namespace hayward::tools
