// A controller keeps copies of parts of its log: the image with its indexes, the logins, the limits for connections,
// and the access rules and brokers that it publishes to its shards. Restarts, snapshots and changes of the leader must
// leave each copy equal to a fresh replay of the committed log (invariant C23).
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "engine/core/authorizer/access_rules.h"
#include "tests/sim/cluster/work/fresh_replay.h"
#include "tools/server/run/login_tracker.h"
#include "tools/server/run/node_settings.h"

namespace hayward::sim {

// The principals of the requests that brokers forward. ACLs decide what they may do.
inline constexpr std::string_view forwarded_users[] = {"alice", "bob"};

class DerivedState {
 public:
  DerivedState(const FreshReplay& fresh, core::AuthorizerConfig authorizer, Judge& judge, Story& story);

  // Call this after each batch that has changed the fresh replay.
  void committed();
  // Call this after each step of a controller. `is_start` is true for the first step of a process.
  void stepped(Machine& machine, bool is_start, const core::Effects& effects);

 private:
  // What the committed log says about logins and access.
  struct Security {
    net::sasl::KnownLogins logins;
    std::uint32_t rights = 0;  // see rights_in()
  };
  // The copies of one process. The server connects `logins` and `settings` with its node in the same way.
  struct Copies {
    tools::LoginTracker logins;
    std::optional<Offset> local_logins_until;  // below this commit, a process may use the logins of its local files
    tools::CommittedSettings settings;
    tools::NodeSettings taken_settings;
    std::shared_ptr<const core::AccessRules> rules;
    std::map<NodeId, core::PublishBroker> brokers;
    Offset checked_commit = no_offset;
    Epoch compared_epoch{-1};  // the last epoch in which the image was compared
  };

  static void note(Copies& copies, const core::Effect& effect);
  void check_security(const Machine& machine, const Copies& copies, Offset commit);
  void check_confirmation(const Machine& machine, const Copies& copies, const core::NodeView& view);
  void check_settings(const Machine& machine, const Copies& copies);
  void check_brokers(const Machine& machine, const Copies& copies);
  void check_image(const Machine& machine);
  void differs(const Machine& machine, const std::string& what);

  const FreshReplay& fresh_;
  const core::AuthorizerConfig authorizer_;
  Judge& judge_;
  Story& story_;
  std::map<Offset, Security> history_;  // each entry is valid from this high watermark on
  std::map<Id, std::unique_ptr<Copies>> copies_;
};

}  // namespace hayward::sim
