// The metrics of `hayward backup --follow`.
// Owner: the backup. The main thread sets the numbers, and the thread of the HTTP server reads them.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>

#include "tools/lib/log_copy/copy.h"
#include "tools/server/monitor/disk_space.h"
#include "tools/server/monitor/http_server.h"
#include "tools/server/monitor/http_settings.h"

namespace hayward::tools::recovery {

class BackupMetrics {
 public:
  // `stored` is what the directory has at the start. Throws if the address cannot be used; see stop.h.
  BackupMetrics(const HttpSettings& settings, const fs::path& directory, const Copy& stored, std::string cluster_id);

  // Call this only for a leader that continues the backup's history. `committed` is what it has just reported.
  void update(Offset end, Offset committed);
  // A new backup learns its cluster from the first leader.
  void set_cluster_id(std::string id);

 private:
  HttpResponse get(std::string_view path);

  DiskSpace disk_;
  std::mutex mutex_;
  std::string cluster_id_;  // empty: not known yet
  Offset end_, committed_;
  std::chrono::steady_clock::time_point current_at_;
  std::unique_ptr<HttpServer> server_;  // destroyed first, because its thread uses the other members
};

}  // namespace hayward::tools::recovery
