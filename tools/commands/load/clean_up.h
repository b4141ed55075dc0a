// Removes the topics and brokers that a run has added. It has connections of its own, so it also works after a failed
// phase, and after a failover of the controller.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "tools/commands/load/footprint.h"
#include "tools/commands/load/options.h"
#include "tools/lib/client/controller_access.h"
#include "tools/lib/client/find_leader.h"

namespace hayward::tools {

struct Removed {
  std::uint64_t brokers = 0;
  std::uint64_t topics = 0;
  std::string problem;  // why something may be left; empty if nothing is
};

// `cluster_id` is the cluster in which the run took place. Nothing is removed from another one.
Removed clean_up(const LeaderSearchOptions& search, const std::string& cluster_id, const Footprint& footprint);

// These find and remove what an earlier run has left (leftovers.cc).

// The prefix has a random part, so that it matches only the topics of one run.
std::string topic_prefix_of_run(std::uint32_t random);
bool is_topic_prefix_of_run(std::string_view text);

// The port is 0 for a broker without a listener.
bool is_real_listener(std::string_view host, int port);

// A sentence with the command that removes the brokers and topics of this run.
std::string advice_on_removal(ControllerAccess access, const LoadOptions& load);

// Removes the model brokers among the ids of `load`, and the topics with the prefix unless that is empty. Throws Stop
// if something may be left.
void remove_leftovers(const LeaderSearchOptions& search, const LoadOptions& load, const std::string& topic_prefix);

// Other people's topics keep their replicas on model brokers that were removed. Returns a warning that names them, or
// "".
std::string find_stranded_topics(const LeaderSearchOptions& search, const LoadOptions& load);

}  // namespace hayward::tools
