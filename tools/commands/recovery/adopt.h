// Makes old metadata agree with the disks of the stopped brokers.
//
// Old metadata destroys data in several ways. Brokers set aside replicas that it does not assign to them. A replica
// that has fallen behind can lead, and the others then cut their logs. A producer id that is given out twice makes new
// batches look like repeats. So the appended records describe a cluster in which all brokers have stopped, each
// partition is where its data is, its newest replica was the last leader, and all counters are far ahead.
// Runs on the main thread.
#pragma once

#include "tools/commands/recovery/listing.h"
#include "tools/commands/recovery/plan.h"

namespace hayward::tools::recovery {

// Adds batches and warnings to `plan`. `image` is the result of its newest copy; an open transaction in it is aborted.
void adopt_replicas(const std::vector<Listing>& listings, core::Image& image, bool unclean_by_default, Plan& plan);

}  // namespace hayward::tools::recovery
