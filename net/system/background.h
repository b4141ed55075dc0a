// Background: runs work that may block, for example a request to an identity provider, on a thread of its own.
// Owner: one shard, which also gets the results.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <memory>

#include "engine/host/ring/ring.h"

namespace hayward::net {

class Background {
 public:
  explicit Background(ring::Port& port);
  Background(const Background&) = delete;
  Background& operator=(const Background&) = delete;

  // Runs `work` on a new thread, and then `done` on the shard. The end of the process does not wait for `work`: the
  // process can end while `work` is still running (see tools/server/process/end_process.h). So `work` must own
  // everything that it uses. Returns false if the system allows no more threads; then neither `work` nor `done` runs.
  [[nodiscard]] bool run(std::function<void()> work, std::function<void()> done);

 private:
  struct Shared;
  void wait();
  void on_wake_up(const ring::Completion& completion);

  ring::Port& port_;
  std::shared_ptr<Shared> shared_;  // null until the first call of run()
  std::array<std::byte, 8> counter_{};
  ring::Operation wake_up_;
};

}  // namespace hayward::net
