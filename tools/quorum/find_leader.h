// Finds the leader of a quorum by asking any of its controllers, and reads the state of the quorum from the leader.
// Owner: `hayward quorum`. Runs on the main thread.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "tools/client/client.h"
#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools {

struct LeaderSearchOptions {
  std::string servers;     // host:port,...
  int timeout_ms = 10000;  // for the whole search; one controller that does not answer takes only a part of this time
  std::int64_t patience_ms = 3000;  // see make_view()
  bool probe = true;                // see probe()
  ClientSecurity security{};
};

struct Leader {
  Client client;
  std::string address;
  QuorumView view;
};

// The error has one line for each controller that was asked, with its problem.
std::expected<Leader, std::string> find_leader(const LeaderSearchOptions& options);

// Checks whether each replica answers at its address, and stores the result in `view`. This finds a node that has just
// stopped, even if the leader does not know it yet. With `programs`, also finds out which controllers are Hayward's:
// this uses Hayward's private status request, which Java's controllers log as an error.
void probe(QuorumView& view, const ClientSecurity& security, bool programs);

}  // namespace hayward::tools
