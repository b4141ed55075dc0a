// Serves the controller's status page, the metrics and the report for a watched cluster.
//
// The page shows what the user's rights allow to read, so other users of the machine must not get it. Every path
// therefore begins with a random token.
#pragma once

#include "tools/commands/watch/watched_cluster.h"
#include "tools/server/monitor/http_server.h"

namespace hayward::tools::watch {

class Page {
 public:
  // With the port 0, the kernel chooses one. Throws Stop if the port cannot be used.
  Page(WatchedCluster& cluster, std::uint16_t port);

  const std::string& address() const { return address_; }

 private:
  std::string route(std::string_view path) const;
  HttpResponse get(std::string_view path) const;
  HttpAnswer query(const HttpQuery& query) const;

  WatchedCluster& cluster_;
  std::string prefix_, address_;
  std::unique_ptr<HttpServer> server_;  // destroyed first, because its thread uses the other members
};

}  // namespace hayward::tools::watch
