// See shard_threads.h.
#include "tools/server/run/shard_threads.h"

#include <cstdint>
#include <utility>

#include "engine/core/node/requests/served_apis.h"
#include "engine/host/driver/broker_shard.h"
#include "engine/host/shard/shard_thread.h"

namespace hayward::tools {

// The objects of one shard. Its thread creates them; they are deleted after the thread and its ring have ended.
struct ShardThreads::Shard {
  driver::ShardLink link;
  std::unique_ptr<driver::BrokerShard> leases;
  std::unique_ptr<net::Server> net;
  std::unique_ptr<shard::ShardThread> thread;
};

std::expected<std::unique_ptr<ShardThreads>, std::string> ShardThreads::start(
    const driver::Settings& settings, const std::vector<int>& cores, ring::Backend backend, ring::Port& controller,
    const net::ServerConfig& net, const driver::LogLine& log_line) {
  std::unique_ptr<ShardThreads> threads(new ShardThreads);
  std::vector<driver::ShardSet::Other> others;
  for (std::uint16_t index = 1; index < settings.shards; ++index) {
    Shard& shard = *threads->shards_.emplace_back(std::make_unique<Shard>());
    net::ServerConfig config = net;  // without limits: shard 0 accepts all connections and enforces the limits
    config.shard = index;
    config.limits = {};
    config.metrics = settings.shard_metrics == nullptr ? nullptr : &settings.shard_metrics[index];
    const auto body = [&shard, &log_end = threads->log_end_, &controller, settings, config, log_line, index](
                          ring::Port& port, shard::ShardLoop& loop) {
      shard.leases = std::make_unique<driver::BrokerShard>(
          port, settings, index, shard.link, log_end, [&controller] { controller.wake(); }, log_line);
      shard.net =
          std::make_unique<net::Server>(port, config, core::served_apis(), shard.leases->net_events(), log_line);
      shard.leases->attach(*shard.net);
      while (!loop.stopped()) shard.leases->run_once(true);
    };
    const std::string name = "shard-" + std::to_string(index);
    auto thread = shard::ShardThread::start({name, cores[index], {}, backend}, body);
    if (!thread) return std::unexpected(thread.error().what);
    if (const std::string& why = (*thread)->why_not_uring(); !why.empty()) {
      log_line(core::LogLevel::warn, name + " uses epoll, because " + why);
    }
    shard.thread = std::move(*thread);
    others.push_back({shard.link, [&shard] { shard.thread->wake(); }});
  }
  threads->set_ = std::make_unique<driver::ShardSet>(settings, std::move(others), threads->log_end_);
  return threads;
}

// Stop all threads first, because a running shard may use objects of the other shards.
ShardThreads::~ShardThreads() {
  for (const auto& shard : shards_) shard->thread.reset();
}

}  // namespace hayward::tools
