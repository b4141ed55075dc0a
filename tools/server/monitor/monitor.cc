// See monitor.h.
#include "tools/server/monitor/monitor.h"

#include <utility>

#include "engine/host/ring/wall_clock.h"
#include "net/inbound/listener.h"
#include "tools/server/monitor/health.h"
#include "tools/server/monitor/labelled_metrics.h"
#include "tools/server/monitor/metrics_text.h"
#include "tools/server/monitor/status_json.h"
#include "tools/server/monitor/web/pages.h"

namespace hayward::tools {
namespace {

void add_limits(const net::LimitLog& limits, MetricsText& text) {
  text.family("hayward_limit_reached_total", "counter",
              "How often a limit has turned a client away, or begun to make clients wait");
  for (std::size_t i = 0; i < core::limit_count; ++i) {
    const auto limit = static_cast<core::Limit>(i);
    text.sample(limits.count(limit), label("limit", net::text_of(limit).name));
  }
}

HttpResponse metrics_page(const Status& status, const Monitor::Facts& facts) {
  MetricsText text;
  add_kafka_metrics(status, text);
  add_own_metrics(status, text);
  add_build_info(text);
  add_cluster_id(status.report->cluster_id, text);
  std::vector<key_store::ListenerLifetimes> lifetimes = facts.lifetimes();
  if (!facts.disclosure.shows_names()) hide_names(lifetimes);
  add_lifetimes(lifetimes, text);
  add_errors(status.report->sent_errors, text);
  add_limits(*facts.limit_log, text);
  facts.add_disk_metrics(text);
  return {200, metrics_content_type, text.take()};
}

constexpr const char* no_status_page =
    "This port has only the metrics, /livez, /readyz and /may-stop. For the status page, set "
    "hayward.http.listener=HOST:PORT and restart the controller.\n";
constexpr const char* no_route = "";

// This list is all that a port without the status page serves, so a new route stays closed there. The JMX exporter
// has /-/healthy, and before its release 1.0 it had the metrics at every other path, so scrapers may use any.
std::string route_of(std::string_view path, bool only_metrics) {
  if (path == "/-/healthy") return "/livez";
  if (!only_metrics || path == "/metrics" || path == "/livez" || path == "/readyz" || path == "/may-stop")
    return std::string(path);
  return path.ends_with(".json") ? no_route : "/";
}

}  // namespace

std::expected<void, std::string> Monitor::start(const std::optional<HttpSettings>& settings, ring::Port& port,
                                                net::Resolver& resolver, const net::PeersConfig& peers, Source source) {
  int listener = HttpServer::no_listener;
  if (settings) {
    const net::ListenerSpec spec{.name = "hayward.http.listener", .host = settings->host, .port = settings->port};
    const auto listeners = net::open_listeners({&spec, 1});
    if (!listeners) return std::unexpected(listeners.error());
    listener = listeners->front().fd;
    only_metrics_ = settings->only_metrics;
    quorum_watch_ = std::make_unique<QuorumWatch>(port, resolver, peers);
  }
  source_ = std::move(source);
  wake_ = [&port] { port.wake(); };
  snapshot_ = make_snapshot();
  auto server =
      HttpServer::start(listener, {.get = [this](std::string_view path) { return get(path); },
                                   .tick = [this] { tick(); },
                                   .reached =
                                       [this](core::Limit limit, const core::ClientAddress& client) {
                                         facts_.limit_log->reached(limit, ring::system_mono_ns(), client);
                                       },
                                   .query = [this](const HttpQuery& asked) { return query(asked); },
                                   .route = [this](const char* path) { return route_of(path, only_metrics_); }});
  if (!server) return std::unexpected(server.error());
  server_ = std::move(*server);
  return {};
}

void Monitor::update() {
  if (wanted_.load(std::memory_order_relaxed) && wanted_.exchange(false)) snapshots_.push(make_snapshot());
  surveys_.serve(source_.begin_survey);
}

std::shared_ptr<const Snapshot> Monitor::make_snapshot() {
  core::Report report = source_.report();
  if (!facts_.disclosure.shows_names()) hide_names(report);
  std::optional<QuorumView> quorum = quorum_watch_ ? quorum_watch_->update(report) : std::nullopt;
  return std::make_shared<const Snapshot>(Snapshot{std::move(report), std::move(quorum)});
}

void Monitor::tick() {
  while (snapshots_.pop(snapshot_)) {
  }
  history_.update(ring::system_mono_ns(), ring::system_wall_ms(), snapshot_->report.log_end_offset.value);
  surveys_.update(ring::system_mono_ns());
  if (!wanted_.exchange(true)) wake_();
  if (!facts_.show_in_jvm || ring::system_mono_ns() - snapshot_->report.at.mono.ns > stuck_after_ns) return;
  MetricsText text;
  add_kafka_metrics(status_now(), text);
  facts_.show_in_jvm(text.take());
}

Status Monitor::status_now() const {
  return {.shards = shard_metrics,
          .controller = controller_metrics,
          .history = history_,
          .report = &snapshot_->report,
          .quorum = snapshot_->quorum ? &*snapshot_->quorum : nullptr,
          .events = {},
          .why_hidden = facts_.disclosure.why_hidden,
          .now_ns = ring::system_mono_ns(),
          .now_wall_ms = ring::system_wall_ms()};
}

HttpResponse Monitor::get(std::string_view path) const {
  Status status = status_now();
  if (path == "/status.json") status.events = facts_.last_events();
  if (path == "/metrics") return metrics_page(status, facts_);
  if (path == "/livez") return livez(status);
  if (path == "/readyz") return readyz(status);
  if (path == "/may-stop") return may_stop_page(status);
  if (only_metrics_ && path != "/") return {.status = 404, .body = no_status_page};
  // A person reads the comment, and a scraper skips it.
  if (only_metrics_)
    return {200, metrics_content_type, std::string("# ") + no_status_page + metrics_page(status, facts_).body};
  if (path == "/") return {.type = "text/html; charset=utf-8", .body = std::string(web::status_page())};
  if (path == "/status.json") return {.type = "application/json", .body = status_json(status)};
  return {.status = 404,
          .body =
              "not found; there are: / /status.json /offline.json /topics.json /topic.json /metrics /livez /readyz "
              "/may-stop\n"};
}

HttpAnswer Monitor::query(const HttpQuery& query) {
  auto page = topic_page(query, facts_.disclosure, snapshot_->report);
  if (!page) return {};
  if (!page->has_value()) return [refusal = std::move(page->error())] { return refusal; };
  const auto ticket = surveys_.ask(std::move(**page), query.client);
  if (ticket == nullptr) return [] { return json_error(503, "Too many views are being made. Try again in a moment."); };
  return [this, ticket] {
    surveys_.update(ring::system_mono_ns());
    return ticket->response;
  };
}

}  // namespace hayward::tools
