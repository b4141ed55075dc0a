// Certificates: the TLS contexts of all listeners, and of our connections to other controllers. A separate thread
// checks the key stores and trust stores for changes, and renews the contexts without a restart. It also warns before a
// certificate expires.
// Owner: the server. Runs on any thread.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "engine/core/log_level.h"
#include "net/inbound/listener_security.h"
#include "tools/server/config/security/connection_security.h"
#include "tools/server/security/key_store/certificate_info.h"
#include "tools/server/security/key_store/lifetimes.h"

namespace hayward::key_store {

class Certificates {
 public:
  using Log = std::function<void(core::LogLevel level, const std::string& text)>;

  // Reads all stores. The error names the listener, the file and the reason. `log` must be thread-safe.
  static std::expected<std::unique_ptr<Certificates>, std::string> load(const config::SecuritySettings& settings,
                                                                        Log log);
  ~Certificates();

  // Returns nullptr if the listener does not use TLS.
  std::shared_ptr<const net::ListenerSecurity> find(const std::string& listener) const;
  // Returns the TLS context for our connections to other controllers; nullptr if they do not use TLS.
  std::shared_ptr<const net::tls::CurrentContext> outgoing() const { return outgoing_; }

  // Starts the thread that calls check() every second.
  void watch();
  // Takes the settings of this node (resource BROKER) that were changed at run time. Uses only those that set the key
  // store or the trust store of one listener, for example listener.name.controller.ssl.keystore.location.
  void set_node_settings(Properties settings);
  // Checks the settings, the files and the expiry dates once. The thread that watch() starts calls this function every
  // second.
  void check(std::int64_t now_s);
  // Describes the certificates and revocation lists that new connections use.
  std::vector<ListenerLifetimes> lifetimes();

 private:
  struct Listener;

  explicit Certificates(Log log);
  void check(Listener& listener, const Properties& node_settings, std::int64_t now_s);
  // Reads the stores and the revocation lists of a listener again. If one of the two cannot be used, the old one stays.
  // The other one is still renewed, so that a wrong key store does not hold back a revocation.
  void renew(Listener& listener, std::int64_t now_s);
  // Makes the contexts from listener.identity and listener.lists.
  std::expected<void, std::string> use_identity(Listener& listener, std::int64_t now_s);
  void keep_old_stores(const Listener& listener, const std::string& reason);
  void warn_about_lists(Listener& listener, std::int64_t now_s);
  void warn(Listener& listener, std::int64_t now_s);
  void publish_lifetimes(Listener& listener, std::int64_t now_s);

  const Log log_;
  Properties providers_;                              // see SecuritySettings
  std::vector<std::unique_ptr<Listener>> listeners_;  // only the listeners that use TLS
  std::shared_ptr<net::tls::CurrentContext> outgoing_;
  std::mutex mutex_;  // guards the members below
  std::condition_variable changed_;
  Properties node_settings_;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace hayward::key_store
