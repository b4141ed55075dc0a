// See backup_metrics.h.
#include "tools/lib/log_copy/backup_metrics.h"

#include <algorithm>

#include "engine/host/ring/wall_clock.h"
#include "net/inbound/listener.h"
#include "tools/lib/base/stop.h"
#include "tools/server/monitor/labelled_metrics.h"
#include "tools/server/monitor/metrics_text.h"

namespace hayward::tools::recovery {

BackupMetrics::BackupMetrics(const HttpSettings& settings, const fs::path& directory, const Copy& stored,
                             std::string cluster_id)
    : disk_(directory),
      cluster_id_(std::move(cluster_id)),
      end_(stored.end),
      committed_(stored.end),
      current_at_(std::chrono::steady_clock::now()) {
  // A restart must not make an old backup look current. It was current when its last record was written.
  if (stored.time_ms > 0)
    current_at_ -= std::chrono::milliseconds(std::max<std::int64_t>(ring::system_wall_ms() - stored.time_ms, 0));
  const net::ListenerSpec spec{.name = "--http-listener", .host = settings.host, .port = settings.port};
  const auto listeners = net::open_listeners({&spec, 1});
  if (!listeners) throw Stop(exit_unavailable, listeners.error());
  auto server = HttpServer::start(listeners->front().fd,
                                  {.get = [this](std::string_view path) { return get(path); }, .tick = [] {}});
  if (!server) throw Stop(exit_unavailable, server.error());
  server_ = std::move(*server);
}

void BackupMetrics::update(Offset end, Offset committed) {
  const std::scoped_lock lock(mutex_);
  end_ = end;
  if (committed > Offset{0}) committed_ = committed;
  if (end == committed) current_at_ = std::chrono::steady_clock::now();
}

void BackupMetrics::set_cluster_id(std::string id) {
  const std::scoped_lock lock(mutex_);
  cluster_id_ = std::move(id);
}

HttpResponse BackupMetrics::get(std::string_view path) {
  if (path != "/metrics") return {.status = 404, .body = "not found; there is: /metrics\n"};
  const std::scoped_lock lock(mutex_);
  MetricsText text;
  text.gauge("hayward_backup_end_offset", "The offset at which the backup ends", end_.value);
  text.gauge("hayward_backup_lag_records", "Committed records that the backup lacks, as of a leader's last answer",
             std::max<std::int64_t>(committed_.value - end_.value, 0));
  text.gauge("hayward_backup_lag_seconds", "Time since the backup was last known to have all committed records",
             std::chrono::duration<double>(std::chrono::steady_clock::now() - current_at_).count());
  add_build_info(text);
  add_cluster_id(cluster_id_, text);
  disk_.add_metrics(text);
  return {200, metrics_content_type, text.take()};
}

}  // namespace hayward::tools::recovery
