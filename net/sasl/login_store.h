// LoginStore: the SCRAM credentials and delegation tokens in the metadata, for the threads that log clients in.
// Owner: the server. The controller's shard replaces the content; any thread reads it.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "engine/core/image/security.h"

namespace hayward::net::sasl {

struct KnownLogins {
  std::map<core::ScramKey, core::ScramCredential> users;
  std::map<std::string, core::DelegationToken, std::less<>> tokens;
};

class LoginStore {
 public:
  std::shared_ptr<const KnownLogins> get() const {
    const std::lock_guard lock(mutex_);
    return known_;
  }
  void set(KnownLogins known) {
    auto next = std::make_shared<const KnownLogins>(std::move(known));
    const std::lock_guard lock(mutex_);
    known_.swap(next);
  }

  // Declares that this node has caught up. Until then, the content may be older than the cluster's, or may come only
  // from this node's format command.
  void confirm() {
    const std::lock_guard lock(mutex_);
    confirmed_ = known_;
  }
  // The content at the time of confirm(); null before it.
  std::shared_ptr<const KnownLogins> confirmed() const {
    const std::lock_guard lock(mutex_);
    return confirmed_;
  }

 private:
  mutable std::mutex mutex_;  // held for a few instructions only
  std::shared_ptr<const KnownLogins> known_ = std::make_shared<const KnownLogins>();
  std::shared_ptr<const KnownLogins> confirmed_;
};

}  // namespace hayward::net::sasl
