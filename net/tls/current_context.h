// CurrentContext: the TLS context that new connections use. It is replaced when certificates are renewed; connections
// that are open stay open.
// Owner: shared by a listener, or the connections to other controllers, and the code that renews certificates. Any
// thread.
#pragma once

#include <memory>
#include <mutex>
#include <utility>

#include "net/tls/context.h"

namespace hayward::net::tls {

class CurrentContext {
 public:
  explicit CurrentContext(std::shared_ptr<const TlsContext> context) : context_(std::move(context)) {}

  std::shared_ptr<const TlsContext> get() const {
    const std::lock_guard lock(mutex_);
    return context_;
  }
  void set(std::shared_ptr<const TlsContext> context) {
    const std::lock_guard lock(mutex_);
    context_.swap(context);
  }

 private:
  mutable std::mutex mutex_;  // held for a few instructions
  std::shared_ptr<const TlsContext> context_;
};

}  // namespace hayward::net::tls
