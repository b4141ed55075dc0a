// Finds the leader of a quorum by asking any of its controllers, and reads the state of the quorum from the leader.
// Owner: `hayward quorum`. Runs on the main thread.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "tools/lib/client/client.h"
#include "tools/lib/client/controller_access.h"
#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools {

struct LeaderSearchOptions : ControllerAccess {
  std::int64_t patience_ms = 3000;  // see make_view()
  bool probe = true;                // see probe()
};

struct Leader {
  Client client;
  std::string address;
  QuorumView view;
  bool told_cluster_id = false;  // the id in `view` is empty if it did not, but a real id can be empty, too
};

// Only the leader describes the quorum; the others answer with an error code. If there is no response, the error is
// network_exception, and `fault` says why.
std::expected<QuorumView, ErrorCode> describe_quorum(Client& client, std::int64_t patience_ms, std::string& fault);

// The error has one line for each controller that was asked, with its problem. A refusal ends the search before its
// timeout if it comes from the leader, or if no other controller answers.
std::expected<Leader, ClientError> find_leader(const LeaderSearchOptions& options);

// Java's leader tells its cluster id only to users with the right ALTER, but it refuses a fetch that names another
// cluster. Returns nullopt if it does not answer that either, as without the right CLUSTER_ACTION.
std::optional<bool> leads_cluster(Leader& leader, const std::string& cluster_id);

// Checks whether each replica answers at its address, and stores the result in `view`. This finds a node that has just
// stopped, even if the leader does not know it yet. It also finds out which controllers are Java's, and
// with `programs`, which release each of Hayward's has.
void probe(QuorumView& view, const ClientSecurity& security, bool programs);

}  // namespace hayward::tools
