// A broker that knows more than the recovered log stops or loses data. So each registered broker must show that it
// knows no more: by its answer, or else by its copy or listing.
#pragma once

#include <vector>

#include "tools/commands/recovery/listing.h"
#include "tools/commands/recovery/plan.h"

namespace hayward::tools::recovery {

// Refuses, or adds warnings to the plan. `image` is that of the newest copy, and `waived` has ids or "all".
void check_witnesses(const core::Image& image, const std::vector<Listing>& listings,
                     const std::vector<std::string>& waived, Plan& plan);

// The broker of a combined node is stopped, and its copy is outdated if plain Java has run since. So its disks must
// show that it knows no more than the newest copy.
void check_own_broker(const core::Image& image, const config::ServerConfig& config,
                      const std::vector<std::string>& waived, Plan& plan);

// Java's leaders send uncommitted records to brokers, and every leader has some in its own log. A copy that ends with
// such records is accepted if nothing shows that they were committed, and a broker or a backup has followed a later
// leader. Controllers are no witnesses for this, because those on old disks also elect one. Refuses any other fork.
void check_forks(const core::Image& image, const Comparison& comparison, Plan& plan);

}  // namespace hayward::tools::recovery
