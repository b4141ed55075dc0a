// LoginStore: the SCRAM credentials and delegation tokens in the metadata, for the threads that log clients in.
// Owner: the server. The controller's shard changes the content; any thread reads it.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "engine/core/image/security.h"

namespace hayward::net::sasl {

struct KnownLogins {
  std::map<core::ScramKey, core::ScramCredential> users;
  std::map<std::string, core::DelegationToken, std::less<>> tokens;
};

class LoginStore {
 public:
  std::optional<core::ScramCredential> user(const core::ScramKey& key) const {
    const std::lock_guard lock(mutex_);
    const auto at = known_.users.find(key);
    return at == known_.users.end() ? std::nullopt : std::optional(at->second);
  }
  std::optional<core::DelegationToken> token(std::string_view id) const {
    const std::lock_guard lock(mutex_);
    const auto at = known_.tokens.find(id);
    return at == known_.tokens.end() ? std::nullopt : std::optional(at->second);
  }
  // A copy of the whole content.
  std::shared_ptr<const KnownLogins> get() const {
    const std::lock_guard lock(mutex_);
    return std::make_shared<const KnownLogins>(known_);
  }

  void set(KnownLogins known) {
    const std::lock_guard lock(mutex_);
    std::swap(known_, known);
  }
  // Calls `edit(KnownLogins&)`. Readers see all of its changes or none.
  template <class Edit>
  void change(Edit&& edit) {
    const std::lock_guard lock(mutex_);
    edit(known_);
  }

  // Declares that this node has caught up. Until then, the content may be older than the cluster's, or may come only
  // from this node's format command.
  void confirm() {
    auto present = get();
    const std::lock_guard lock(mutex_);
    confirmed_ = std::move(present);
  }
  // The content at the time of confirm(); null before it.
  std::shared_ptr<const KnownLogins> confirmed() const {
    const std::lock_guard lock(mutex_);
    return confirmed_;
  }

 private:
  mutable std::mutex mutex_;
  KnownLogins known_;
  std::shared_ptr<const KnownLogins> confirmed_;
};

}  // namespace hayward::net::sasl
