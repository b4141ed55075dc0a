// See crash_watch.h.
#include "engine/host/driver/crash_watch.h"

#include <memory>
#include <utility>

namespace hayward::driver {

NetEvents with_connection_news(NetEvents events, std::function<bool(const core::Request&)> allows,
                               const std::function<void(const core::ConnectionNews&)>& tell) {
  const auto connections = std::make_shared<core::BrokerConnections>();
  const auto note = [connections, is_allowed = std::move(allows), tell](const core::Request& request) {
    if (!connections->may_be_news(request) || !is_allowed(request)) return;
    if (const auto news = connections->note(request)) tell(*news);
  };
  const auto end = [connections, tell](core::ConnectionId connection, bool by_peer) {
    if (const auto news = connections->closed(connection, by_peer)) tell(*news);
  };
  events.request = [note, next = std::move(events.request)](const core::Request& request) {
    note(request);
    next(request);
  };
  events.closed_by_peer = [end](core::ConnectionId connection) { end(connection, true); };
  events.closed = [end, next = std::move(events.closed)](core::ConnectionId connection) {
    end(connection, false);
    next(connection);
  };
  if (!events.owner) return events;
  // A connection that moves is a sign of life now, even if its new shard is slow. It gets another id there.
  events.owner = [note, end, next = std::move(events.owner)](const core::Request& request) {
    const std::optional<std::uint16_t> shard = next(request);
    if (shard) {
      note(request);
      end(request.connection, false);
    }
    return shard;
  };
  return events;
}

CrashWatch::CrashWatch(ring::Port& port, const Settings& settings, LogLine log_line)
    : port_(port),
      log_line_(std::move(log_line)),
      enabled_(settings.crash_detection != core::CrashDetection::off),
      metrics_(settings.controller_metrics),
      detector_(settings.crash_detection, settings.session_timeout_ms),
      timer_(port, [](void*) {}, this) {}

NetEvents CrashWatch::watch(NetEvents events) {
  if (!enabled_) return events;
  return with_connection_news(
      std::move(events), [this](const core::Request& request) { return access_.allows(request); },
      [this](const core::ConnectionNews& news) { note(news); });
}

void CrashWatch::follow(const core::Effect& effect) {
  if (!enabled_) return;
  if (const auto* reset = std::get_if<core::ResetLeases>(&effect)) detector_.reset(reset->controller_epoch);
  if (const auto* broker = std::get_if<core::PublishBroker>(&effect)) detector_.publish(*broker, now());
  if (const auto* drop = std::get_if<core::DropLease>(&effect)) detector_.forget(drop->broker);
  if (const auto* access = std::get_if<core::PublishClusterAccess>(&effect)) access_.replace(access->rules);
}

PortProber& CrashWatch::idle_prober() {
  for (PortProber& prober : probers_) {
    if (prober.idle()) return prober;
  }
  return probers_.emplace_back(port_, [this](const core::PortProbe& probe, core::PortProbe::Result result) {
    detector_.probed(probe, result, now());
  });
}

std::vector<core::BrokerCrashed> CrashWatch::poll() {
  if (!enabled_) return {};
  core::CrashDetector::Due due = detector_.poll(now());
  if (due.blames_network) {
    log_line_(core::LogLevel::info,
              "the ports of several brokers refuse connections, which points to the network; their leases decide");
  }
  for (const core::PortProbe& probe : due.probes) idle_prober().start(probe);
  timer_.set(detector_.next_wake().ns);
  if (metrics_ != nullptr) metrics_->watched_brokers = detector_.open_ports();
  return std::move(due.crashed);
}

}  // namespace hayward::driver
