// What all commands of `hayward replicas` share: the first reading of the cluster, rounds that outlast an outage, and
// the result.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "engine/base/json.h"
#include "tools/commands/replicas/admin.h"
#include "tools/commands/replicas/console.h"

namespace hayward::tools::replicas {

struct Options {
  bool dry_run = false;
  bool force = false;  // neither the moves and throttles of other tools nor the risks of a plan are a reason to stop
  std::optional<std::int64_t> rate{};
  int places = 2;
  double patience_s = 30;
  std::string access_flags{};  // for advice, so that it reaches the same cluster
};

struct Session {
  Admin& admin;
  Console& console;
  Options options;
  Json json{};  // an open object, to which a command adds its keys

  // Waits for a broker that answers, and then for those that are neither fenced nor answering. Both waits end after
  // the patience, the first one with Stop.
  Cluster first_reading(bool waits_for_all = true);
  // Repeats a request that is safe to repeat, for as long as the patience lasts.
  void insist(const std::function<void()>& request);
  // The same for a request to the controller about a broker that is not up. If it fails, the error says that the
  // broker may keep these configs, and how to remove them.
  void insist_at_controller(NodeId broker, const std::string& keys, const std::function<void()>& request);
  // Calls `round` until it returns true. An outage can last for any time, because the moves go on without the command.
  // Only the user's interruption ends the wait.
  void repeat(const std::function<bool()>& round);

  // Says whether to go on after the plan was shown: not in a dry run, and only if the user agrees.
  bool may_change();
  // A command line in backquotes, for the same cluster.
  std::string advise(const std::string& command) const;
};

}  // namespace hayward::tools::replicas
