// Implements client_security.h.
//
// SecurityFiles: the file of --command-config, and all files that it names. Some tools run for months, and meanwhile
// certificates and passwords are renewed. So before a new connection, the files are checked for changes, at most once a
// second. Without a change, the old ClientSecurity stays, because it holds tokens that are still valid.
// Owner: each ClientSecurity that was made from these files. Runs on any thread.
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <expected>
#include <filesystem>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/properties.h"
#include "tools/lib/client/addresses.h"
#include "tools/lib/client/client_security.h"
#include "tools/lib/client/read_security.h"
#include "tools/server/config/listeners.h"
#include "tools/server/config/providers/resolve_variables.h"
#include "tools/server/config/security/jvm_options.h"
#include "tools/server/config/server_config.h"
#include "tools/server/config/settings.h"
#include "tools/server/config/text.h"
#include "tools/server/config/used_settings.h"
#include "tools/server/process/report_error.h"
#include "tools/server/security/key_store/identity.h"
#include "tools/server/security/key_store/tls_context.h"
#include "tools/server/security/sasl/mechanisms.h"

namespace hayward::tools {
namespace {

constexpr std::chrono::seconds check_interval{1};

// Follows links, because Kubernetes changes a mounted file by replacing a link.
std::string stamp_of(const std::optional<std::string>& path) {
  struct stat found{};
  if (!path || ::stat(path->c_str(), &found) != 0 || !S_ISREG(found.st_mode)) return "";
  return fmt::format("{} {} {} {}", found.st_ino, found.st_size, found.st_ctim.tv_sec, found.st_ctim.tv_nsec);
}

// Keytabs, ticket caches and files with a token are not listed, because the logins read them by themselves.
std::vector<std::string> inputs_of(const Properties& values, const config::ConnectionSecurity& settings) {
  std::vector<std::string> inputs{stamp_of(config::find_java_property("javax.net.ssl.trustStore"))};
  for (const auto& [key, value] : values) inputs.insert(inputs.end(), {key, value});
  if (const auto& tls = settings.tls) {
    inputs.insert(inputs.end(), {stamp_of(tls->key_store ? tls->key_store->location : std::nullopt),
                                 stamp_of(tls->trust_store.location), stamp_of(tls->revocation_lists)});
  }
  if (!settings.sasl) return inputs;
  // These options can come from a JAAS file, and can name the stores for an identity provider.
  for (const auto& [key, value] : settings.sasl->mechanisms.front().login.options)
    inputs.insert(inputs.end(), {key, value.reveal(), key.ends_with(".location") ? stamp_of(value.reveal()) : ""});
  return inputs;
}

std::expected<ClientSecurity, std::string> make_security(const config::ConnectionSecurity& settings) {
  ClientSecurity security;
  if (settings.sasl) {
    auto mechanism = make_client_mechanism(*settings.sasl);
    if (!mechanism) return std::unexpected(mechanism.error());
    security.login = std::move(*mechanism);
  }
  if (settings.tls) {
    const auto identity = key_store::load_identity(*settings.tls);
    if (!identity) return std::unexpected(identity.error());
    for (const std::string& note : identity->notes) report_error(exit_ok, "warning: " + note);
    auto context = key_store::make_tls_context(*identity, *settings.tls, net::tls::Role::client);
    if (!context) return std::unexpected(context.error());
    security.tls = std::move(*context);
  }
  return security;
}

// The advertised name comes first, because a certificate is valid for it. Empty if the file names no host.
std::string own_address(const config::Settings& settings) {
  const auto names = config::split_list(config::upper(settings.text("controller.listener.names")));
  if (names.empty()) return "";
  for (const char* key : {"advertised.listeners", "listeners"}) {
    const auto endpoints = config::parse_listeners(key, settings.text(key)).value_or(std::vector<core::Endpoint>{});
    const auto own = std::ranges::find(endpoints, names.front(), &core::Endpoint::listener);
    if (own != endpoints.end() && !config::is_wildcard(own->host) && own->port != 0) return address_of(*own);
  }
  return "";
}

// Returns host:port,... A broker's server.properties gives its listeners, and a wildcard then means this machine.
std::string brokers_in(const Properties& properties) {
  const config::Settings settings(properties);
  if (!properties.contains("process.roles")) return settings.text("bootstrap.servers");
  if (!settings.text("process.roles").contains("broker")) return "";
  const auto of_controllers = config::split_list(config::upper(settings.text("controller.listener.names")));
  for (const char* key : {"advertised.listeners", "listeners"}) {
    std::string list;
    for (core::Endpoint endpoint :
         config::parse_listeners(key, settings.text(key)).value_or(std::vector<core::Endpoint>{})) {
      if (config::is_wildcard(endpoint.host)) endpoint.host = "127.0.0.1";
      if (std::ranges::count(of_controllers, endpoint.listener) == 0)
        list += (list.empty() ? "" : ",") + address_of(endpoint);
    }
    if (!list.empty()) return list;
  }
  return "";
}

// Returns host:port,... For a server.properties, the node's own controller listener comes first, and then the quorum.
std::string controllers_in(const Properties& properties) {
  const config::Settings settings(properties);
  if (!properties.contains("process.roles")) return settings.text("bootstrap.controllers");
  std::string list = own_address(settings);
  for (const char* key : {"controller.quorum.voters", "controller.quorum.bootstrap.servers"})
    for (const std::string& item : config::distinct_items(settings.text(key)))
      list += (list.empty() ? "" : ",") + item.substr(item.find('@') + 1);
  return joined(split_addresses(list), ",");
}

}  // namespace

class SecurityFiles {
 public:
  // `properties` were read from `path`. If that is no regular file, such as a pipe, it is not read again.
  SecurityFiles(std::string path, Properties properties) : path_(std::move(path)), properties_(std::move(properties)) {}

  // The first reading. The error is one line.
  std::expected<ClientSecurity, std::string> load();
  // If the files cannot be used, this warns once, and returns what has worked before.
  ClientSecurity current();

 private:
  std::expected<void, std::string> read_again();
  std::expected<void, std::string> read(const Properties& properties);

  std::mutex mutex_;
  const std::string path_;
  Properties properties_;
  ClientSecurity security_;
  std::vector<std::string> inputs_;  // all that `security_` was made from; empty before the first reading
  std::size_t unresolved_ = 0;       // how many variables had no value then
  std::string last_error_;
  std::chrono::steady_clock::time_point checked_at_;
};

std::expected<ClientSecurity, std::string> SecurityFiles::load() {
  const std::scoped_lock lock(mutex_);
  if (const auto done = read(properties_); !done) return std::unexpected(done.error());
  checked_at_ = std::chrono::steady_clock::now();
  return security_;
}

ClientSecurity SecurityFiles::current() {
  const std::scoped_lock lock(mutex_);
  if (std::chrono::steady_clock::now() - checked_at_ < check_interval) return security_;
  const auto done = read_again();
  const std::string error = done ? "" : done.error();
  if (std::exchange(last_error_, error) != error && !done)
    report_error(exit_ok,
                 "warning: cannot use the changed settings for TLS and SASL, and keeps the old ones: " + error);
  checked_at_ = std::chrono::steady_clock::now();
  return security_;
}

std::expected<void, std::string> SecurityFiles::read_again() {
  if (std::error_code ignored; !std::filesystem::is_regular_file(path_, ignored)) return read(properties_);
  auto properties = config::load_properties(path_, {});
  if (!properties) return std::unexpected(properties.error().front());
  auto done = read(*properties);
  if (done) properties_ = std::move(*properties);
  return done;
}

std::expected<void, std::string> SecurityFiles::read(const Properties& properties) {
  const bool is_first = inputs_.empty();
  const auto resolved = config::resolve_variables(config::used_settings(properties, config::Purpose::connect),
                                                  config::make_config_provider);
  if (!resolved) return std::unexpected(resolved.error());
  const auto settings = read_client_security(resolved->values);
  if (!settings) return std::unexpected(settings.error());
  // The stamps come before the reading, so that a change during it is noticed next time.
  std::vector<std::string> inputs = inputs_of(resolved->values, *settings);
  if (inputs == inputs_) return {};
  // A file is empty or incomplete while somebody writes it.
  if (!is_first && resolved->notes.size() > unresolved_) return std::unexpected(resolved->notes.back());
  if ((security_.tls != nullptr && !settings->tls) || (security_.login != nullptr && !settings->sasl))
    return std::unexpected(path_ + " now describes a connection without TLS or without a login, which needs a restart");
  auto security = make_security(*settings);
  if (!security) return std::unexpected(security.error());
  security->controllers = controllers_in(resolved->values);
  security->brokers = brokers_in(resolved->values);
  security_ = std::move(*security);
  inputs_ = std::move(inputs);
  unresolved_ = resolved->notes.size();
  if (!is_first) report_error(exit_ok, "new connections use the changed settings for TLS and SASL");
  return {};
}

ClientSecurity ClientSecurity::current() const { return files == nullptr ? *this : files->current(); }

std::expected<ClientSecurity, std::string> load_client_security(const std::string& path, const std::string& source) {
  if (path.empty()) return ClientSecurity{};
  const auto properties = config::load_properties(path, {});
  if (!properties) return std::unexpected(source + " " + properties.error().front());
  auto files = std::make_shared<SecurityFiles>(path, *properties);
  auto security = files->load();
  if (!security) return std::unexpected(source + " " + path + ": " + security.error());
  security->files = std::move(files);
  return security;
}

std::expected<ClientSecurity, std::string> client_security_from(const Properties& properties) {
  return SecurityFiles("", properties).load();
}

}  // namespace hayward::tools
