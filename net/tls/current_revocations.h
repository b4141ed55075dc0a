// CurrentRevocations: the revocation lists by which all handshakes of a listener are judged now.
//
// Lists can take hundreds of megabytes, and freeing them takes long enough to cause an election. So neither a context
// nor a connection ever owns them: a check only borrows them, and the thread that replaces them frees them.
// Owner: shared by the old and new TlsContexts of a listener, and the code that renews them. Any thread may use it.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <utility>

#include "net/tls/revocations.h"
#include "schemas/runtime/assert.h"

namespace hayward::net::tls {

class CurrentRevocations {
 public:
  explicit CurrentRevocations(std::shared_ptr<const Revocations> revocations) { set(std::move(revocations)); }

  // See Revocations::check().
  int check(const Revocations::Chain& chain, std::int64_t now_s) const {
    const std::shared_lock lock(mutex_);
    return revocations_->check(chain, now_s);
  }
  // The old lists are freed after the lock is released, so that no handshake waits for that.
  void set(std::shared_ptr<const Revocations> revocations) {
    HAYWARD_ASSERT(revocations != nullptr, "a listener that has lists never loses them");
    const std::lock_guard lock(mutex_);
    revocations_.swap(revocations);
  }

 private:
  mutable std::shared_mutex mutex_;
  std::shared_ptr<const Revocations> revocations_;
};

}  // namespace hayward::net::tls
