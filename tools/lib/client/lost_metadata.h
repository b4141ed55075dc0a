// Looks for signs that a cluster has lost metadata, or has two histories. The leader's own description of the quorum
// cannot show these, so every known controller is asked.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/lib/client/find_leader.h"

namespace hayward::tools {

// Returns one line for each sign. `leader` is nullptr if none was found.
std::vector<std::string> find_lost_metadata(const LeaderSearchOptions& options, const Leader* leader);

// Whether the sign only says that some brokers are ahead of the leader, while at least as many agree with it.
bool is_about_few_brokers(std::string_view sign);

}  // namespace hayward::tools
