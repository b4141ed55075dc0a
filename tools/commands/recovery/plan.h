// Decides how a controller is rebuilt after the quorum was lost.
//
// Every broker has a copy of the metadata log. If the new quorum continues the newest copy, the brokers see only a
// change of the leader. If it continues an older one, they stop or delete data. So the plan needs an answer or a
// copy from every broker, and all copies must have one history. The log of this node counts as one more copy. This is
// why the command can be repeated: the result of an earlier run continues all other copies.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/core/image/cluster.h"
#include "tools/commands/recovery/listing.h"
#include "tools/lib/log_copy/copy.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools::recovery {

struct BrokerAnswer {
  NodeId broker;
  std::optional<Offset> end;  // after its last applied record; nullopt: it has not answered
  std::string address;        // that has answered
  std::string error;          // why no address has
};

// Asks running brokers how much of the metadata log they have (ask_brokers.cc).
// Returns one answer for each broker, in the same order. `security_file` is read only if a listener uses TLS.
std::vector<BrokerAnswer> ask_brokers(const std::vector<const core::BrokerRegistration*>& brokers,
                                      const std::string& cluster_id, const std::string& security_file);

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

// The copy of a combined node's broker, if it cannot be used, but shows later records than its voter has.
struct DamagedCopy {
  NodeId broker;
  fs::path place;
  Epoch epoch;
  Offset end;
};

struct Plan {
  std::string cluster_id;
  std::vector<Copy> copies;  // the newest is the first
  std::vector<DamagedCopy> damaged_copies;
  std::vector<BrokerAnswer> brokers;
  std::size_t topics = 0;  // in the newest copy
  bool dynamic = false;
  bool copy_to_others = false;  // the other voters need the result of this node
  bool has_broker = false;      // this node or one of the old voters is a combined node
  bool has_listings = false;
  bool quorum_runs = false;  // only in a dry run; the brokers are then ahead of any copy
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

// Asks these brokers. It is called once, when the plan has its cluster id and its addresses. It sets
// `quorum_runs`.
using AskBrokers = std::function<std::vector<BrokerAnswer>(Plan&, const std::vector<const core::BrokerRegistration*>&)>;

// Changes no file.
Plan make_plan(const RecoverOptions& options, const config::ServerConfig& config, const AskBrokers& ask);

// The steps of make_plan() that check what the brokers know (witnesses.cc).

// Refuses, or adds warnings to the plan. `image` is that of the newest copy, and `waived` has ids or "all".
void check_witnesses(const core::Image& image, const Comparison& comparison, const std::vector<Listing>& listings,
                     const std::vector<std::string>& waived, Plan& plan);

// The broker of a combined node is stopped, and its copy is outdated if plain Java has run since. So its disks must
// show that it knows no more than the newest copy.
void check_own_broker(const core::Image& image, const config::ServerConfig& config,
                      const std::vector<std::string>& waived, Plan& plan);

// Java's leaders send uncommitted records to brokers, and every leader has some in its own log. A copy that ends with
// such records is accepted if nothing shows that they were committed, and a broker or a backup has followed a later
// leader. Controllers are no witnesses for this, because those on old disks also elect one. Refuses any other fork.
void check_forks(const core::Image& image, const Comparison& comparison, Plan& plan);

// The step of make_plan() that makes old metadata agree with the disks of the stopped brokers (adopt.cc).
// Adds batches and warnings to `plan`. `image` is the result of its newest copy; an open transaction in it is aborted.
void adopt_replicas(const std::vector<Listing>& listings, core::Image& image, bool unclean_by_default, Plan& plan);

// The plan for people and for programs (describe.cc).
void print_plan(const Plan& plan, const config::ServerConfig& config);
std::string plan_json(const Plan& plan, bool done);
std::string next_step(const Plan& plan);

}  // namespace hayward::tools::recovery
