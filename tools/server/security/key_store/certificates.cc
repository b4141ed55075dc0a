#include "tools/server/security/key_store/certificates.h"

#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <utility>

#include "net/tls/current_revocations.h"
#include "tools/server/config/providers/resolve_variables.h"
#include "tools/server/config/security/listener_values.h"
#include "tools/server/security/key_store/fips_mode.h"
#include "tools/server/security/key_store/identity.h"
#include "tools/server/security/key_store/lists_in_use.h"
#include "tools/server/security/key_store/tls_context.h"

namespace hayward::key_store {
namespace {

using Level = core::LogLevel;
using net::tls::CurrentContext;
using net::tls::Role;

constexpr std::chrono::seconds check_interval{1};
constexpr std::int64_t list_warning_interval_s = 3600;
// Even without a new file, a list can become valid, and a handshake can show who has signed it.
constexpr std::int64_t lifetimes_interval_s = 60;

// The settings that can be changed at run time, as in Kafka.
constexpr std::array<std::string_view, 10> store_keys = {
    "ssl.keystore.type",       "ssl.keystore.location",          "ssl.keystore.password", "ssl.key.password",
    "ssl.keystore.key",        "ssl.keystore.certificate.chain", "ssl.truststore.type",   "ssl.truststore.location",
    "ssl.truststore.password", "ssl.truststore.certificates"};

// Tells whether a file or its permissions have changed. Follows links, because Kubernetes changes a mounted file by
// replacing a link.
struct FileStamp {
  ino_t file = 0;
  off_t size = -1;
  std::int64_t changed_s = 0;
  std::int64_t changed_ns = 0;
  friend bool operator==(const FileStamp&, const FileStamp&) = default;
};
using Stamps = std::array<FileStamp, 3>;

FileStamp stamp_of(const std::optional<std::string>& path) {
  struct stat found{};
  if (!path || ::stat(path->c_str(), &found) != 0) return {};
  return {found.st_ino, found.st_size, found.st_ctim.tv_sec, found.st_ctim.tv_nsec};
}

Stamps stamps_of(const config::TlsSettings& settings) {
  return {stamp_of(settings.key_store ? settings.key_store->location : std::nullopt),
          stamp_of(settings.trust_store.location), stamp_of(settings.revocation_lists)};
}

// The settings of the key store and the trust store in the form of server.properties, so that changes at run time can
// replace some of them.
Properties store_settings(const config::TlsSettings& settings) {
  Properties found;
  const auto add = [&](const char* key, const std::optional<std::string>& value) {
    if (value) found[key] = *value;
  };
  const auto add_secret = [&](const char* key, const std::optional<config::Secret>& value) {
    if (value) found[key] = value->reveal();
  };
  if (const auto& store = settings.key_store) {
    add("ssl.keystore.type", store->type);
    add("ssl.keystore.location", store->location);
    add_secret("ssl.keystore.password", store->password);
    add_secret("ssl.key.password", store->key_password);
    add_secret("ssl.keystore.key", store->key);
    add_secret("ssl.keystore.certificate.chain", store->certificate_chain);
  }
  add("ssl.truststore.type", settings.trust_store.type);
  add("ssl.truststore.location", settings.trust_store.location);
  add_secret("ssl.truststore.password", settings.trust_store.password);
  add_secret("ssl.truststore.certificates", settings.trust_store.certificates);
  return found;
}

Properties store_settings(const Properties& node_settings, const std::string& listener) {
  Properties found;
  for (const std::string_view key : store_keys) {
    const auto at = node_settings.find(config::listener_prefix(listener) + std::string(key));
    if (at != node_settings.end()) found.insert(*at);
  }
  return found;
}

// Reads the stores, and checks that they may take the place of those in `before`.
std::expected<net::tls::Identity, std::string> load_successor(const net::tls::TlsContext& before,
                                                              const config::TlsSettings& settings) {
  auto identity = load_stores(settings);
  if (!identity) return identity;
  const auto context = make_tls_context(*identity, settings, Role::server);
  if (!context) return std::unexpected(context.error());
  if (const auto reason = why_not_replaceable(before, **context, settings)) return std::unexpected(*reason);
  return identity;
}

}  // namespace

struct Certificates::Listener {
  std::string name;
  Properties file_settings;      // the settings of the stores in server.properties
  config::TlsSettings settings;  // the settings at the latest attempt to read the stores, even if it failed
  std::shared_ptr<net::ListenerSecurity> security;
  std::shared_ptr<CurrentContext> context;
  std::shared_ptr<CurrentContext> outgoing;  // for connections to other controllers; only the first listener has it
  net::tls::Identity identity;               // the content of the stores in use
  ListsInUse lists;
  std::string list_file_error;  // of the latest attempt to read the file of the lists
  std::vector<CertificateInfo> certificates;
  Properties node_settings;             // as they were at the last check
  Stamps tried;                         // the state of the files at the latest attempt to read the stores
  Stamps seen;                          // the state of the files at the last check
  std::vector<std::int64_t> warn_at_s;  // when to warn next, for each of `certificates`
  std::vector<std::pair<Level, std::string>> list_warnings;  // the latest ones about revocation lists
  std::int64_t list_warning_at_s = 0;                        // when to repeat them
  ListenerLifetimes lifetimes;                               // guarded by Certificates::mutex_
  std::int64_t lifetimes_at_s = 0;                           // when to find them again

  bool checks_peers() const {
    return outgoing != nullptr || settings.client_authentication != config::ClientAuthentication::none;
  }
};

std::expected<std::unique_ptr<Certificates>, std::string> Certificates::load(const config::SecuritySettings& settings,
                                                                             Log log) {
  std::unique_ptr<Certificates> made(new Certificates(std::move(log)));
  made->providers_ = settings.providers;
  if (const FipsMode mode = fips_mode(); mode != FipsMode::off)
    made->log_(mode == FipsMode::on || mode == FipsMode::turned_off ? Level::info : Level::warn, fips_mode_text());
  for (const config::ConnectionSecurity& security : settings.listeners) {
    if (!security.tls) continue;
    auto listener = std::make_unique<Listener>();
    listener->name = security.listener;
    listener->file_settings = store_settings(*security.tls);
    listener->settings = *security.tls;
    listener->tried = listener->seen = stamps_of(*security.tls);
    const auto failure = [&](const std::string& reason) {
      return std::unexpected("listener " + security.listener + ": " + reason);
    };
    auto identity = load_stores(*security.tls);
    if (!identity) return failure(identity.error());
    listener->identity = std::move(*identity);
    if (security.tls->revocation_lists) {
      auto file = read_revocation_lists(*security.tls->revocation_lists);
      if (!file) return failure(file.error());
      listener->lists.set_file(std::move(*file));
    }
    listener->context = std::make_shared<CurrentContext>(nullptr);
    if (security.listener == settings.outgoing.listener)
      made->outgoing_ = listener->outgoing = std::make_shared<CurrentContext>(nullptr);
    if (const auto used = made->use_identity(*listener, std::time(nullptr)); !used) return failure(used.error());
    listener->security = std::make_shared<net::ListenerSecurity>();
    listener->security->name = security.listener;
    listener->security->tls = listener->context;
    listener->security->user_name = [names = security.tls->principal_names](const std::string& subject) {
      return names.apply(subject);
    };
    made->listeners_.push_back(std::move(listener));
  }
  return made;
}

Certificates::Certificates(Log log) : log_(std::move(log)) {}

Certificates::~Certificates() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

std::shared_ptr<const net::ListenerSecurity> Certificates::find(const std::string& listener) const {
  const auto at = std::ranges::find(listeners_, listener, [](const auto& each) { return each->name; });
  return at == listeners_.end() ? nullptr : (*at)->security;
}

void Certificates::watch() {
  if (listeners_.empty()) return;
  thread_ = std::thread([this] {
    std::unique_lock lock(mutex_);
    while (!stopping_) {
      lock.unlock();
      check(std::time(nullptr));
      lock.lock();
      changed_.wait_for(lock, check_interval, [this] { return stopping_; });
    }
  });
}

void Certificates::set_node_settings(Properties settings) {
  const std::lock_guard lock(mutex_);
  node_settings_ = std::move(settings);
}

void Certificates::check(std::int64_t now_s) {
  Properties node_settings;
  {
    const std::lock_guard lock(mutex_);
    node_settings = node_settings_;
  }
  for (const auto& listener : listeners_) {
    check(*listener, store_settings(node_settings, listener->name), now_s);
    warn_about_lists(*listener, now_s);
    warn(*listener, now_s);
    if (now_s >= listener->lifetimes_at_s) publish_lifetimes(*listener, now_s);
  }
}

std::vector<ListenerLifetimes> Certificates::lifetimes() {
  const std::lock_guard lock(mutex_);
  std::vector<ListenerLifetimes> all;
  for (const auto& listener : listeners_) all.push_back(listener->lifetimes);
  return all;
}

void Certificates::publish_lifetimes(Listener& listener, std::int64_t now_s) {
  ListenerLifetimes found{listener.name, certificate_lifetimes(listener.identity), {}};
  if (listener.settings.revocation_lists && listener.checks_peers())
    found.revocation_lists = list_lifetimes(*listener.lists.revocations(), listener.identity, now_s);
  listener.lifetimes_at_s = now_s + lifetimes_interval_s;
  const std::lock_guard lock(mutex_);
  listener.lifetimes = std::move(found);
}

void Certificates::check(Listener& listener, const Properties& node_settings, std::int64_t now_s) {
  const bool new_settings = node_settings != listener.node_settings;
  if (new_settings) {
    listener.node_settings = node_settings;
    Properties all = listener.file_settings;
    all.insert(providers_.begin(), providers_.end());
    // The keys in node_settings have the listener's prefix, so they take precedence over the keys in file_settings,
    // which have no prefix.
    all.insert(node_settings.begin(), node_settings.end());
    auto resolved = config::resolve_variables(all, config::make_config_provider);
    auto settings = resolved ? config::read_tls_settings(config::ListenerValues(resolved->values, listener.name), false)
                             : std::unexpected(resolved.error());
    if (!settings) return keep_old_stores(listener, settings.error());
    listener.settings.key_store = std::move(settings->key_store);
    listener.settings.trust_store = std::move(settings->trust_store);
  }
  // A file that has just changed may still be incomplete. So wait until two checks find the same state.
  const Stamps stamps = stamps_of(listener.settings);
  const bool complete = std::exchange(listener.seen, stamps) == stamps;
  if (!new_settings && (stamps == listener.tried || !complete)) return;
  listener.tried = stamps;
  renew(listener, now_s);
}

void Certificates::keep_old_stores(const Listener& listener, const std::string& reason) {
  log_(Level::error,
       "listener " + listener.name + ": cannot use the new certificates, and keeps the old ones: " + reason);
}

void Certificates::renew(Listener& listener, std::int64_t now_s) {
  std::string changed;
  if (auto identity = load_successor(*listener.context->get(), listener.settings)) {
    identity->revocations = listener.identity.revocations;
    listener.identity = std::move(*identity);
    changed = "the changed key store and trust store";
  } else {
    keep_old_stores(listener, identity.error());
  }
  if (const auto& path = listener.settings.revocation_lists) {
    auto file = read_revocation_lists(*path);
    listener.list_file_error = file ? "" : file.error();
    listener.list_warning_at_s = 0;
    if (file) {
      listener.lists.set_file(std::move(*file));
      changed += (changed.empty() ? "the old stores" : "") + (", and the revocation lists in " + *path);
    }
  }
  if (changed.empty()) return;
  if (const auto used = use_identity(listener, now_s); !used) return keep_old_stores(listener, used.error());
  std::string text = "listener " + listener.name + ": new connections use " + changed;
  if (!listener.certificates.empty()) {
    const CertificateInfo& own = listener.certificates.front();
    text += "; the certificate " + own.subject + " is valid until " + date_text(own.expires_s);
  }
  log_(Level::info, text);
}

std::expected<void, std::string> Certificates::use_identity(Listener& listener, std::int64_t now_s) {
  std::vector<std::string> notes = listener.identity.notes;
  if (listener.settings.revocation_lists) {
    for (std::string& note : listener.lists.renew(listener.identity, now_s)) notes.push_back(std::move(note));
    if (listener.identity.revocations == nullptr)
      listener.identity.revocations = std::make_shared<net::tls::CurrentRevocations>(listener.lists.revocations());
  }
  auto context = make_tls_context(listener.identity, listener.settings, Role::server);
  if (!context) return std::unexpected(context.error());
  auto client =
      listener.outgoing == nullptr ? nullptr : make_tls_context(listener.identity, listener.settings, Role::client);
  if (!client) return std::unexpected("connections to other controllers: " + client.error());
  // A resumed session is not checked again, but only the context that began it can resume it. So the lists change
  // first, and the new context has no session of a client that they revoke.
  if (listener.identity.revocations != nullptr) listener.identity.revocations->set(listener.lists.revocations());
  if (listener.outgoing != nullptr) listener.outgoing->set(std::move(*client));
  listener.certificates = own_certificates(**context);
  listener.context->set(std::move(*context));
  listener.warn_at_s.clear();
  publish_lifetimes(listener, now_s);
  for (const std::string& note : notes) log_(Level::warn, "listener " + listener.name + ": " + note);
  return {};
}

void Certificates::warn_about_lists(Listener& listener, std::int64_t now_s) {
  if (!listener.settings.revocation_lists) return;
  std::vector<std::pair<Level, std::string>> lines;
  if (!listener.list_file_error.empty())
    lines.emplace_back(Level::error,
                       "keeps the old revocation lists, and misses new revocations: " + listener.list_file_error);
  for (std::string& text : listener.lists.warnings(now_s)) lines.emplace_back(Level::warn, std::move(text));
  if (listener.checks_peers())
    for (std::string& text : listener.lists.errors(now_s)) lines.emplace_back(Level::error, std::move(text));
  if (lines == listener.list_warnings && now_s < listener.list_warning_at_s) return;
  for (const auto& [level, text] : lines) log_(level, "listener " + listener.name + ": " + text);
  listener.list_warnings = std::move(lines);
  listener.list_warning_at_s = now_s + list_warning_interval_s;
}

void Certificates::warn(Listener& listener, std::int64_t now_s) {
  listener.warn_at_s.resize(listener.certificates.size());
  for (std::size_t i = 0; i < listener.certificates.size(); ++i) {
    const CertificateInfo& certificate = listener.certificates[i];
    if (now_s < listener.warn_at_s[i]) continue;
    if (certificate.expires_s - now_s <= first_expiry_warning_s) {
      log_(Level::warn, "listener " + listener.name + ": the certificate " + certificate.subject + " " +
                            expiry_text(certificate.expires_s, now_s));
    }
    listener.warn_at_s[i] = next_expiry_warning(certificate.expires_s, now_s);
  }
}

}  // namespace hayward::key_store
