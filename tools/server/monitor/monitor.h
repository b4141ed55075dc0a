// Monitor: the status page, the health checks and the metrics of a running controller. Once a second, the HTTP thread
// asks for a copy of the controller's state, and the main loop makes this copy between two events. Neither thread waits
// for the other. The views of topics need more than this copy: see survey_queue.h.
// Owner: the server (tools/server). The comments below say which thread may call each function.
#pragma once

#include <atomic>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/core/node/report.h"
#include "engine/host/metrics/metrics.h"
#include "engine/host/shard/mailbox.h"
#include "net/inbound/limit_log.h"
#include "tools/server/monitor/disclosure.h"
#include "tools/server/monitor/history.h"
#include "tools/server/monitor/http_server.h"
#include "tools/server/monitor/http_settings.h"
#include "tools/server/monitor/metrics_text.h"
#include "tools/server/monitor/quorum_watch.h"
#include "tools/server/monitor/status.h"
#include "tools/server/monitor/survey_queue.h"
#include "tools/server/security/key_store/lifetimes.h"

namespace hayward::tools {

// Returns the survey that answers the query, or a refusal. Returns nullopt if the path is no route for topics.
std::optional<std::expected<SurveyRequest, HttpResponse>> topic_page(const HttpQuery& query,
                                                                     const Disclosure& disclosure,
                                                                     const core::Report& report);

HttpResponse json_error(unsigned status, std::string_view text);

class Monitor {
 public:
  struct Facts {
    std::function<std::vector<LogEvent>()> last_events;  // called on the HTTP thread
    std::shared_ptr<net::LimitLog> limit_log;
    Disclosure disclosure;
    std::function<void(MetricsText&)> add_disk_metrics;                    // called on the HTTP thread
    std::function<std::vector<key_store::ListenerLifetimes>()> lifetimes;  // called on the HTTP thread
    std::function<void(std::string)> show_in_jvm;  // gets the text of Kafka's metrics on that thread; may be empty
  };
  // How the monitor reads the controller, on shard 0.
  struct Source {
    std::function<core::Report()> report;  // copies the present state
    SurveyQueue::Begin begin_survey;
  };

  Monitor(std::size_t shards, Facts facts) : shard_metrics(shards), facts_(std::move(facts)) {}
  Monitor(const Monitor&) = delete;
  Monitor& operator=(const Monitor&) = delete;

  // The shards write these metrics, and the HTTP thread reads them.
  std::vector<metrics::ShardMetrics> shard_metrics;
  metrics::ControllerMetrics controller_metrics;

  // --- Only shard 0 may call these functions.
  // Starts the HTTP server. `peers` says how to connect to the leader. The error message is a single line.
  // Without `settings`, only its thread runs.
  std::expected<void, std::string> start(const std::optional<HttpSettings>& settings, ring::Port& port,
                                         net::Resolver& resolver, const net::PeersConfig& peers, Source source);
  // Call this after every loop iteration.
  void update();
  // Ends the HTTP server. Call this before the ring::Port is destroyed.
  void stop() { server_.reset(); }

 private:
  std::shared_ptr<const Snapshot> make_snapshot();

  // --- Only the HTTP thread may call these functions.
  void tick();
  Status status_now() const;
  HttpResponse get(std::string_view path) const;
  HttpAnswer query(const HttpQuery& query);

  const Facts facts_;
  bool only_metrics_ = false;  // see HttpSettings; set before the HTTP thread starts
  std::atomic<bool> wanted_ = false;
  shard::Mailbox<std::shared_ptr<const Snapshot>> snapshots_{2};
  Source source_;
  SurveyQueue surveys_{[this] { wake_(); }};
  std::unique_ptr<QuorumWatch> quorum_watch_;
  std::function<void()> wake_;                // wakes the main loop, which then calls update()
  std::shared_ptr<const Snapshot> snapshot_;  // never null
  History history_{{shard_metrics, controller_metrics}};
  std::unique_ptr<HttpServer> server_;  // destroyed first, because its thread uses the other members
};

}  // namespace hayward::tools
