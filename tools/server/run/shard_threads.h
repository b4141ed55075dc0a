// Runs all shards except shard 0. Each has its own thread, ring and network connections.
// Owner: tools; the main thread, which runs shard 0.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "engine/host/driver/driver_settings.h"
#include "engine/host/driver/shard_set.h"
#include "engine/host/ring/backend.h"
#include "net/inbound/server.h"

namespace hayward::tools {

class ShardThreads {
 public:
  // Starts the shards 1 to settings.shards - 1. `cores` has the core of each shard, or -1 for any core. `controller` is
  // the port of shard 0. This port must outlive this object, because the other shards wake it when they have sent a
  // message to shard 0.
  static std::expected<std::unique_ptr<ShardThreads>, std::string> start(const driver::Settings& settings,
                                                                         const std::vector<int>& cores,
                                                                         ring::Backend backend, ring::Port& controller,
                                                                         const net::ServerConfig& net,
                                                                         const driver::LogLine& log_line);
  ~ShardThreads();  // stops the threads and waits for their end
  ShardThreads(const ShardThreads&) = delete;
  ShardThreads& operator=(const ShardThreads&) = delete;

  driver::ShardSet& set() { return *set_; }

 private:
  struct Shard;
  ShardThreads() = default;

  driver::SharedLogEnd log_end_{0};
  std::vector<std::unique_ptr<Shard>> shards_;
  std::unique_ptr<driver::ShardSet> set_;
};

}  // namespace hayward::tools
