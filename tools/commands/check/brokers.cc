// Connects to the brokers, as a voter does to notice a crash. It sends nothing, and closes each connection at once.
//
// A voter connects to an advertised port, at the address from which the broker's heartbeats come. The log does not have
// that address, so the check takes the host of the listener for other brokers (probed_listeners.h).
// Runs on the main thread, and on threads that end before it returns.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <future>
#include <set>

#include "engine/base/counted.h"
#include "engine/core/control/configs/switches.h"
#include "engine/core/node/brokers/probed_listeners.h"
#include "tools/commands/check/check.h"
#include "tools/lib/client/addresses.h"
#include "tools/server/security/channel.h"

namespace hayward::tools::check {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t most_named = 12;
constexpr std::size_t brokers_at_once = 16;
constexpr std::int64_t one_port_ms = 2000;  // enough to repeat a lost packet

// Returns why no port of the broker accepts a connection, or "" if one does.
std::string try_ports(const core::BrokerRegistration& broker, const core::ProbedListeners& listeners,
                      Clock::time_point end) {
  const auto internal = listeners.of(broker, 0);
  if (internal.empty()) return "it advertises no address of its own";
  std::vector<std::string> errors;
  for (const core::Endpoint& listener : broker.endpoints) {
    if (listener.host != internal.front()->host || listeners.of(broker, listener.port).front() != &listener) continue;
    const std::int64_t left_ms = std::chrono::duration_cast<std::chrono::milliseconds>(end - Clock::now()).count();
    if (left_ms <= 0) return errors.empty() ? "not tried, because --timeout-ms has passed" : errors.front();
    const auto channel = Channel::connect(address_of(listener), static_cast<int>(std::min(left_ms, one_port_ms)), {});
    if (channel) return "";
    const bool is_silent = channel.error() == std::strerror(EINPROGRESS);
    errors.push_back(fmt::format("{}: {}", address_of(listener), is_silent ? "no answer" : channel.error()));
  }
  return fmt::to_string(fmt::join(errors, "; "));
}

// Returns true if there are unfenced brokers, and all of them accept a connection.
bool reach_all(const core::NodeConfig& config, const core::Cluster& cluster, int timeout_ms, Findings& findings) {
  std::vector<std::pair<const core::BrokerRegistration*, std::string>> tried;
  for (const auto& [id, broker] : cluster.brokers()) {
    if (!broker.fenced) tried.emplace_back(&broker, "");
  }
  if (tried.empty()) return false;
  const core::ProbedListeners listeners(cluster, config);
  const auto end = Clock::now() + std::chrono::milliseconds(timeout_ms);
  std::atomic<std::size_t> next = 0;
  std::vector<std::future<void>> workers(std::min(tried.size(), brokers_at_once));
  for (auto& worker : workers) {
    // A worker that gets no thread is deferred, so a low `ulimit -u` does not end the check.
    worker = std::async(std::launch::async | std::launch::deferred, [&] {
      for (std::size_t at = next++; at < tried.size(); at = next++)
        tried[at].second = try_ports(*tried[at].first, listeners, end);
    });
  }
  for (auto& worker : workers) worker.get();
  std::size_t missed = 0;
  for (const auto& [broker, error] : tried) {
    if (!error.empty() && ++missed <= most_named)
      findings.note("brokers", fmt::format("cannot connect to broker {}: {}", broker->id.value, error));
  }
  const std::string text =
      fmt::format("connected to {} of {}", tried.size() - missed, counted(tried.size(), "unfenced broker"));
  if (missed == 0) findings.ok("brokers", text);
  else findings.note("brokers", text);
  return missed == 0;
}

}  // namespace

void check_brokers(const core::NodeConfig& config, const core::Image& image, std::optional<int> timeout_ms,
                   Findings& findings) {
  if (core::switches_in_force(config, image.configs()).crash_detection == core::CrashDetection::off) return;
  if (timeout_ms && reach_all(config, image.cluster(), *timeout_ms, findings)) return;
  std::set<std::uint16_t> ports;
  for (const auto& [id, broker] : image.cluster().brokers()) {
    for (const core::Endpoint& endpoint : broker.endpoints) ports.insert(endpoint.port);
  }
  if (ports.empty()) return;
  std::string named;
  std::size_t count = 0;
  for (auto port = ports.begin(); port != ports.end() && count < most_named; ++port, ++count)
    named += (count == 0 ? "" : ", ") + std::to_string(*port);
  if (ports.size() > count) named += fmt::format(" and {} more", ports.size() - count);
  findings.note("brokers",
                fmt::format("unlike Java's controller, each voter connects to each broker, to notice a crash at "
                            "once. Let it reach one of the broker's advertised ports ({}) at the address from "
                            "which that broker connects. Otherwise only the broker's session counts",
                            named));
}

}  // namespace hayward::tools::check
