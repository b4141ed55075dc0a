// Decides whether a backup may take a leader's log. Controllers that were started on empty or old disks have the right
// cluster id and look healthy, so the other controllers and the backup itself must be the witnesses.
#pragma once

#include <string>
#include <vector>

#include "engine/core/image/image.h"
#include "tools/lib/client/find_leader.h"

namespace hayward::tools::recovery {

struct BackupSource {
  Leader leader;
  std::vector<std::string> alarms;  // as from find_lost_metadata()
};

// Asks all addresses of `search`, because `found` is only the first leader that answered. A leader that has been
// replaced may not know it yet. Its committed records are a part of its successor's log, so the successor is chosen.
BackupSource choose_source(const LeaderSearchOptions& search, Leader found);

// For two logs without a common offset: says why `later` cannot have come from `earlier`. Empty if nothing shows that.
std::string why_no_successor(const core::Image& earlier, const core::Image& later);

}  // namespace hayward::tools::recovery
