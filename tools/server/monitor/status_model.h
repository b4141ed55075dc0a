// What the status page and `hayward status` both say about a report: its problems, and the words for states. Neither
// of them judges a report by itself, so they cannot disagree.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/core/node/report.h"
#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools {

struct Problem {
  bool severe = false;    // clients fail, or the cluster cannot react to a failure
  std::string_view kind;  // a constant, which tells the page which view has the details
  std::string text;
};

// Returns the severe problems first. `voters` is empty if their states are not known.
std::vector<Problem> find_problems(const core::Report& report, std::span<const ReplicaView> voters);
std::size_t count_faulty_rules(const core::Report& report);

// Without a leader, the node's metadata stands still, whatever happens to the brokers.
inline bool is_stale(const core::Report& report) { return report.leader_id == no_node; }

std::string_view role_text(const core::Report& report);
// Only the leader knows the age of a heartbeat, so no broker is late in the report of a follower.
bool is_late(const core::Report::Broker& broker, std::int64_t session_ms);
std::string_view state_text(const core::Report::Broker& broker, std::int64_t session_ms);

// Says why so many brokers are not watched. `tried` lists their addresses, or is empty if these are not known.
std::string unwatched_text(std::size_t brokers, std::string_view tried, std::int8_t missing_proof);

}  // namespace hayward::tools
