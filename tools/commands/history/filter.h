// Chooses the changes that concern some topics, principals or brokers, or that are of some kinds. A change must pass
// each list that is not empty, and one entry of a list is enough.
#pragma once

#include "tools/commands/history/change.h"

namespace hayward::tools::history {

struct Filter {
  std::vector<std::string> topics{};      // with the ACLs that apply to them by a prefix or by *
  std::vector<std::string> principals{};  // User:NAME or NAME; with the ACLs for User:* and the default quotas
  std::vector<std::int32_t> brokers{};    // with their assignments and the cluster-wide configs
  std::vector<std::string> kinds{};       // see kind_names

  bool is_set() const { return !topics.empty() || !principals.empty() || !brokers.empty() || !kinds.empty(); }
  bool passes(const Change& change) const;
};

}  // namespace hayward::tools::history
