// Decides how a controller is rebuilt after the quorum was lost.
//
// Every broker has a copy of the metadata log. If the new quorum continues the newest copy, the brokers see only a
// change of the leader. If it continues an older one, they stop or delete data. So the plan needs an answer or a
// copy from every broker, and all copies must have one history. The log of this node counts as one more copy. This is
// why the command can be repeated: the result of an earlier run continues all other copies.
#pragma once

#include <functional>
#include <set>

#include "tools/commands/recovery/ask_brokers.h"
#include "tools/lib/log_copy/copy.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools::recovery {

struct RecoverOptions {
  std::vector<std::string> copies;
  std::vector<std::string> listings;
  std::vector<std::string> without_brokers;  // ids, or "all"
  std::string cluster_id;
  bool standalone = false;
  bool ignore_own_log = false;
  bool accept_torn_end = false;
  bool accept_break = false;
  bool unclean_by_default = false;  // unclean.leader.election.enable in the settings
};

struct Plan {
  std::string cluster_id;
  std::vector<Copy> copies;  // the newest is the first
  std::vector<BrokerAnswer> brokers;
  std::size_t topics = 0;  // in the newest copy
  bool dynamic = false;
  bool copy_to_others = false;  // the other voters need the result of this node
  bool has_broker = false;      // this node or one of the old voters is a combined node
  bool has_listings = false;
  std::vector<core::Voter> voters;
  DirectoryId directory_id;
  Epoch epoch{0};                      // above all epochs that a copy knows
  std::vector<Buffer> batches;         // to append to the newest copy
  Offset end{0};                       // after these batches
  std::optional<std::string> old_log;  // where the present log of this node is kept
  std::set<std::string> addresses;     // where a controller of the old or the new quorum could run
  std::vector<std::string> adopted;    // topics that only the brokers' disks know
  std::vector<std::string> warnings;

  const Copy& newest() const { return copies.front(); }
};

// Asks these brokers. It is called once, when the plan has its cluster id and its addresses.
using AskBrokers =
    std::function<std::vector<BrokerAnswer>(const Plan&, const std::vector<const core::BrokerRegistration*>&)>;

// Changes no file.
Plan make_plan(const RecoverOptions& options, const config::ServerConfig& config, const AskBrokers& ask);

}  // namespace hayward::tools::recovery
