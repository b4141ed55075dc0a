// A small read-only HTTP server for operators. It runs on a thread of its own with a low priority, so that its clients
// cannot slow down the requests of brokers. It creates the response for each path at most once per tick, and sends the
// same bytes to all clients until the next tick.
// Owner: the server (tools/server). The functions in `Handlers` run on the thread of the HTTP server.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "engine/core/reached_limit.h"

namespace hayward::tools {

struct HttpResponse {
  unsigned status = 200;
  const char* type = "text/plain; charset=utf-8";
  std::string body{};
  // If `later` is set, the server sends the response that this function returns. The function may take long, so it runs
  // on a thread of its own, and the server sends other responses meanwhile. The thread may live longer than the server.
  std::function<HttpResponse()> later{};
};

class HttpServer {
 public:
  struct Handlers {
    std::function<HttpResponse(std::string_view path)> get;
    std::function<void()> tick;  // called once a second, even if no client is connected
    std::function<void(core::Limit limit, const core::ClientAddress& client)> reached =
        [](core::Limit, const core::ClientAddress&) {};
  };

  // Takes over the listening socket. The error message is a single line.
  static std::expected<std::unique_ptr<HttpServer>, std::string> start(int listener, Handlers handlers);
  ~HttpServer();  // closes all connections and waits for the thread
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

 private:
  class Daemon;
  HttpServer();
  std::unique_ptr<Daemon> daemon_;
};

}  // namespace hayward::tools
