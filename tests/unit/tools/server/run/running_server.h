// Runs a complete server in this process, with a newly formatted directory. The destructor stops it with SIGTERM. This
// header also has a function that sends a request and waits for the response.
// Owner: the test.
#pragma once

#include <gtest/gtest.h>
#include <poll.h>

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <thread>

#include "engine/base/properties.h"
#include "tests/sim/brokers/frames.h"
#include "tests/unit/reserved_port.h"
#include "tests/unit/temporary_folder.h"
#include "tests/unit/tools/server/run/real_brokers.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools {

inline constexpr const char* cluster_id = "kVZkUoYoQ2q1n0xq1m0Pxw";

class RunningServer {
 public:
  // `properties` replace or extend the settings that every test needs. The constructor returns when the controller is
  // active.
  RunningServer(int shards, const Properties& properties = {});
  ~RunningServer();
  RunningServer(const RunningServer&) = delete;
  RunningServer& operator=(const RunningServer&) = delete;

  std::uint16_t port() const { return port_.number(); }

 private:
  void format();
  bool is_active() const;

  TemporaryFolder directory_;
  ReservedPort port_;
  config::ServerConfig config_;
  std::thread server_;
  std::atomic<int> exit_code_ = -1;
};

// Sends a request and waits for the response. The response is valid as long as `frame` and `arena` exist. Returns false
// if the connection has ended or `stop` is set.
template <class Response, class Request>
bool ask(FrameSocket& socket, const Request& request, std::int16_t version, std::int32_t id, Arena& arena,
         Buffer& frame, Response& response, const std::atomic<bool>& stop) {
  socket.send(sim::request_frame(request, version, id));
  std::optional<Buffer> received;
  while (!stop.load() && !socket.ended() && !(received = socket.receive())) {
    pollfd readable{.fd = socket.fd(), .events = POLLIN, .revents = 0};
    ::poll(&readable, 1, 10);
  }
  if (!received) return false;
  frame = std::move(*received);
  return sim::read_response(frame, version, id, arena, response);
}

}  // namespace hayward::tools
