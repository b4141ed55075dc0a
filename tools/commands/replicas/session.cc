// See session.h.
#include "tools/commands/replicas/session.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace hayward::tools::replicas {
namespace {

constexpr double shortest_pause_s = 0.1, pause_after_error_s = 0.5, warning_every_s = 60;

bool is_silent(const Broker& broker) { return broker.state == Broker::State::silent; }

}  // namespace

void Session::insist(const std::function<void()>& request) {
  const double deadline = console.now_s() + options.patience_s;
  for (bool is_first = true;; is_first = false) {
    try {
      return request();
    } catch (const Unavailable& error) {
      if (console.now_s() + pause_after_error_s >= deadline || console.is_interrupted())
        throw Stop(exit_unavailable, error.what());
      if (is_first) console.warn(fmt::format("{}. Trying again", error.what()));
      console.sleep(pause_after_error_s);
    }
  }
}

void Session::insist_at_controller(NodeId broker, const std::string& keys, const std::function<void()>& request) {
  try {
    insist(request);
  } catch (const Stop& stop) {
    throw Stop(exit_failed,
               "broker {0} does not answer, and may keep the config {1}, because {2}. Run the command again "
               "when the broker runs, or use `kafka-configs.sh --bootstrap-controller CONTROLLERS --alter "
               "--broker {0} --delete-config {1}`",
               broker.value, keys, stop.what());
  }
}

Cluster Session::first_reading(bool waits_for_all) {
  const double deadline = console.now_s() + options.patience_s;
  Cluster cluster;
  std::set<NodeId> named;
  while (true) {
    insist([&] { cluster = admin.read(Reading::full); });
    for (const Broker& broker : cluster.brokers) {
      if ((!is_silent(broker) && !broker.has_unknown_rack()) || !named.insert(broker.id).second) continue;
      console.warn(is_silent(broker) ? fmt::format("broker {} does not answer: {}", broker.id.value, broker.error)
                                     : broker.error);
    }
    if (!waits_for_all || std::ranges::none_of(cluster.brokers, is_silent) || console.now_s() >= deadline) break;
    console.sleep(pause_after_error_s);
  }
  json.key("cluster_id").value(cluster.id);
  return cluster;
}

void Session::repeat(const std::function<bool()>& round) {
  double next_warning = 0;
  while (true) {
    const double begun = console.now_s();
    try {
      if (round()) return;
      next_warning = 0;
      // A round costs the brokers of a large cluster some work, so the pauses grow with it.
      console.sleep(std::clamp(2 * (console.now_s() - begun), shortest_pause_s, 10.0));
    } catch (const Unavailable& error) {
      if (console.is_interrupted()) {
        throw Stop(exit_unavailable, "{}. Run the command again, or clean up with {}", error.what(), advise("cancel"));
      }
      if (begun >= next_warning) {
        console.warn(fmt::format("{}. Trying again", error.what()));
        next_warning = begun + warning_every_s;
      }
      console.sleep(pause_after_error_s);
    }
  }
}

bool Session::may_change() {
  if (options.dry_run) console.say("This was a dry run, so nothing was changed.");
  else console.confirm();
  return !options.dry_run;
}

std::string Session::advise(const std::string& command) const {
  return "`hayward replicas " + command + options.access_flags + "`";
}

}  // namespace hayward::tools::replicas
