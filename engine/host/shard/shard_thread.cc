#include "engine/host/shard/shard_thread.h"

#include <pthread.h>
#include <sched.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "engine/host/shard/signal_stack.h"

namespace hayward::shard {

int pin_to_core(int core) {
  if (core < 0 || core >= CPU_SETSIZE) return EINVAL;
  cpu_set_t cores;
  CPU_ZERO(&cores);
  CPU_SET(core, &cores);
  return pthread_setaffinity_np(pthread_self(), sizeof cores, &cores);
}

std::expected<std::unique_ptr<ShardThread>, ring::RingError> ShardThread::start(ShardOptions options, Body body) {
  std::unique_ptr<ShardThread> shard(new ShardThread);
  shard->thread_ = std::thread([self = shard.get(), options = std::move(options), body = std::move(body)] {
    pthread_setname_np(pthread_self(), options.name.substr(0, 15).c_str());
    const SignalStack signal_stack;
    self->run(options, body);
  });
  shard->ready_.acquire();
  if (shard->error_.error != 0) return std::unexpected(shard->error_);
  return shard;
}

void ShardThread::run(const ShardOptions& options, const Body& body) {
  if (options.core >= 0) {
    if (const int error = pin_to_core(options.core); error != 0) {
      error_ = {error, "cannot run on core " + std::to_string(options.core) + ": " + std::strerror(error)};
      return ready_.release();
    }
  }
  std::expected<ring::OpenedPort, ring::RingError> opened = ring::open_port(options.ring, options.backend);
  if (!opened) {
    error_ = std::move(opened.error());
    return ready_.release();
  }
  opened_ = std::move(*opened);
  loop_ = std::make_unique<ShardLoop>(*opened_.port);
  ready_.release();
  body(*opened_.port, *loop_);
  release_.acquire();
  loop_.reset();
  opened_.port.reset();
}

ShardThread::~ShardThread() {
  if (error_.error == 0) {
    stop();
    release_.release();
  }
  thread_.join();
}

}  // namespace hayward::shard
