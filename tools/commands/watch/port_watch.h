// Keeps a watch connection to each unfenced broker, with the controller's own code, and tells the ledger about them.
// It has a thread of its own, so that a slow leader or a large batch does not delay the news of a port.
//
// A controller connects to the address from which the heartbeats come. A command sees none, so it takes the advertised
// listeners, as a client does.
#pragma once

#include <mutex>
#include <thread>

#include "tools/commands/watch/crash_ledger.h"

namespace hayward::tools::watch {

Time time_now();

class PortWatch {
 public:
  // Throws Stop if the thread cannot do its I/O.
  PortWatch();

  // Any thread may call this.
  auto with_ledger(const auto& use) {
    const std::scoped_lock lock(mutex_);
    return use(ledger_);
  }

 private:
  std::mutex mutex_;
  CrashLedger ledger_;
  std::jthread thread_;  // destroyed first, because it uses the other members
};

}  // namespace hayward::tools::watch
