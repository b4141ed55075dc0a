// See running_server.h.
#include "tests/unit/tools/server/run/running_server.h"

#include <signal.h>
#include <unistd.h>

#include <chrono>

#include "engine/core/metadata_version.h"
#include "log/store/format_directory.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/broker_heartbeat_response.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/frame.h"
#include "tests/unit/real_port.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/run/server.h"
#include "tools/server/run/stop_signal.h"

namespace hayward::tools {
namespace {

// A server that has failed does not read its SIGTERM, which would then stop the server of the next test.
void discard_stop_signal() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  const timespec no_wait{};
  ::sigtimedwait(&signals, nullptr, &no_wait);
}

}  // namespace

RunningServer::RunningServer(int shards, const Properties& properties) {
  Properties all{{"process.roles", "controller"},
                 {"node.id", "3000"},
                 {"listeners", "CONTROLLER://127.0.0.1:" + std::to_string(port())},
                 {"controller.listener.names", "CONTROLLER"},
                 {"controller.quorum.voters", "3000@127.0.0.1:" + std::to_string(port())},
                 {"log.dirs", directory_.path()},
                 {"hayward.shards", std::to_string(shards)},
                 {"hayward.io.backend", tested_backend() == ring::Backend::epoll ? "epoll" : "io_uring"}};
  for (const auto& [key, value] : properties) all[key] = value;
  auto config = config::read_server_config(all);
  EXPECT_TRUE(config.has_value()) << config.error()[0];
  config_ = std::move(*config);
  format();
  prepare_signals();
  server_ = std::thread([this] { exit_code_ = run_server(config_, false); });
  bool active = false;
  for (int i = 0; i < 6000 && !active && exit_code_ == -1; ++i) {
    active = is_active();
    if (!active) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  EXPECT_TRUE(active) << "the controller was not active within 60 s";
}

// Only an active controller answers the heartbeat of an unknown broker with STALE_BROKER_EPOCH.
bool RunningServer::is_active() const {
  FrameSocket socket(port());
  if (socket.ended()) return false;
  messages::BrokerHeartbeatRequest request;
  request.broker_id = NodeId{1};
  messages::BrokerHeartbeatResponse response;
  Arena arena;
  Buffer frame;
  const std::atomic<bool> never = false;
  return ask(socket, request, 1, 1, arena, frame, response, never) &&
         response.error_code == ErrorCode::stale_broker_epoch;
}

RunningServer::~RunningServer() {
  ::kill(::getpid(), SIGTERM);
  server_.join();
  discard_stop_signal();
  EXPECT_EQ(exit_code_.load(), exit_ok);
}

void RunningServer::format() {
  log::FormatRequest request;
  request.cluster_id = cluster_id;
  request.node_id = config_.node.node_id;
  request.directories = {directory_.path()};
  request.metadata_directory = directory_.path();
  request.metadata_directory_id = DirectoryId{Uuid{1, 1}};
  request.random_seed = 1;
  records::FeatureLevelRecord level;
  level.name = "metadata.version";
  level.feature_level = core::latest_metadata_version(false).level;
  records::append_frame(request.bootstrap_records.emplace_back(), level, 0);
  const auto port = open_real_port();
  ASSERT_TRUE(log::format_directories(*port, request).has_value());
}

}  // namespace hayward::tools
