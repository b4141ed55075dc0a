// See page.h.
#include "tools/commands/watch/page.h"

#include <openssl/crypto.h>

#include "engine/base/address_of.h"
#include "net/inbound/listener.h"
#include "tools/commands/watch/report.h"
#include "tools/lib/base/stop.h"
#include "tools/server/monitor/labelled_metrics.h"
#include "tools/server/monitor/monitor.h"
#include "tools/server/monitor/status_json.h"
#include "tools/server/monitor/web/pages.h"
#include "tools/server/process/random_seed.h"

namespace hayward::tools::watch {
namespace {

std::string status_of(const Snapshot& snapshot, std::vector<LogEvent> events, const Findings& findings) {
  static const metrics::ControllerMetrics no_metrics;
  const History no_history({{}, no_metrics});
  Json json;
  add_page(json.begin_object(), {.shards = {},
                                 .controller = no_metrics,
                                 .history = no_history,
                                 .report = &snapshot.report,
                                 .quorum = snapshot.quorum ? &*snapshot.quorum : nullptr,
                                 .events = std::move(events),
                                 .now_ns = snapshot.report.at.mono.ns});
  json.key("watch").begin_object().key("summary").array(summary_of(findings));
  json.key("unexplained").value(findings.decisions.unequal[Reason::unexplained]);
  return json.end_object().end_object().take();
}

std::string metrics_of(const core::Report& report, const Findings& findings) {
  MetricsText text;
  add_kafka_cluster_metrics(report, text);
  add_own_cluster_metrics(report, text);
  add_metrics(findings, text);
  add_process_metrics(report, text);
  add_build_info(text);
  add_cluster_id(report.cluster_id, text);
  return text.take();
}

}  // namespace

Page::Page(WatchedCluster& cluster, std::uint16_t port)
    : cluster_(cluster), prefix_(fmt::format("/{:016x}{:016x}/", random_seed(), random_seed())) {
  const net::ListenerSpec spec{.name = "--port", .host = "127.0.0.1", .port = port};
  const net::OpenListener listener = or_stop(net::open_listeners({&spec, 1}), exit_unavailable).front();
  address_ = "http://" + address_of(spec.host, listener.port) + prefix_;
  server_ = or_stop(HttpServer::start(listener.fd, {.get = [this](std::string_view path) { return get(path); },
                                                    .tick = [] {},
                                                    .query = [this](const HttpQuery& asked) { return query(asked); },
                                                    .route = [this](const char* path) { return route(path); }}),
                    exit_unavailable);
}

// Without the token, the result is empty. The time of the comparison must not tell how much of it was right.
std::string Page::route(std::string_view path) const {
  if (path.size() < prefix_.size() || CRYPTO_memcmp(path.data(), prefix_.data(), prefix_.size()) != 0) return {};
  return std::string(path.substr(prefix_.size() - 1));
}

HttpResponse Page::get(std::string_view path) const {
  if (path.empty())
    return {.status = 404,
            .body = "not found; use the whole address that `hayward watch` has printed, with its last /\n"};
  if (path == "/") return {.type = "text/html; charset=utf-8", .body = std::string(web::status_page())};
  const Findings findings = cluster_.findings();
  if (path == "/report.txt") return {.body = report_text(findings)};
  if (path == "/report.json") return {.type = "application/json", .body = report_json(findings)};
  const Snapshot snapshot = cluster_.snapshot(findings);
  if (path == "/metrics") return {200, metrics_content_type, metrics_of(snapshot.report, findings)};
  if (path == "/status.json")
    return {.type = "application/json", .body = status_of(snapshot, cluster_.events(), findings)};
  return {.status = 404,
          .body =
              "not found; there are: / /report.txt /report.json /status.json /offline.json /topics.json "
              "/topic.json /metrics\n"};
}

HttpAnswer Page::query(const HttpQuery& query) const {
  if (query.path.empty()) return {};
  core::Report report;
  report.knows_metadata = cluster_.has_caught_up();
  const auto page = topic_page(query, {.why_hidden = "", .events = ShownEvents::all}, report);
  if (!page) return {};
  if (*page) cluster_.complete(*(*page)->survey);
  return [response = *page ? (*page)->respond() : page->error()] { return response; };
}

}  // namespace hayward::tools::watch
