// What the status page and `hayward status` both say about a report: its problems, and the words for states. Neither
// of them judges a report by itself, so they cannot disagree.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/json.h"
#include "engine/core/node/report.h"
#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools {

struct Problem {
  bool severe = false;    // clients fail, or the cluster cannot react to a failure
  std::string_view kind;  // a constant, which tells the page which view has the details
  std::string text;
};

// Returns the severe problems first. `of_quorum` comes from core::quorum_problems(), or from a search for Java's
// leader. `voters` is empty if their states are not known.
std::vector<Problem> find_problems(const core::Report& report, std::span<const std::string> of_quorum,
                                   std::span<const ReplicaView> voters);
void add_problems(Json& json, std::string_view key, std::span<const Problem> problems);

// Without a leader, the node's metadata stands still, whatever happens to the brokers.
inline bool is_stale(const core::Report& report) { return report.live_leader() == no_node; }

std::string_view role_text(const core::Report& report);
// `session_ms` is broker.session.timeout.ms, or -1 if it is not known.
std::string_view state_text(const core::Report::Broker& broker, std::int64_t session_ms);

// Says why so many brokers are not watched. `tried` lists their addresses, or is empty if these are not known.
std::string unwatched_text(std::size_t brokers, std::string_view tried, core::MissingProof missing);
// Adds the object "crash_detection".
void add_crash_detection(Json& json, const core::Report& report);

// Adds the object "min_isr".
void add_min_isr(Json& json, const core::Report& report);

}  // namespace hayward::tools
