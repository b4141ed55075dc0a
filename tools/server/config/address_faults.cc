// See address_faults.h.
#include "tools/server/config/address_faults.h"

#include <arpa/inet.h>

#include <algorithm>
#include <map>
#include <set>

#include "tools/server/config/listeners.h"
#include "tools/server/config/settings.h"

namespace hayward::config {
namespace {

bool is_digits(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

// Kafka's form is "host:port". It does not care whether the brackets around the host are there, or match.
std::optional<std::string> cure_for_address(std::string_view address) {
  const auto colon = address.rfind(':');
  if (colon == std::string_view::npos) return "Add a port, as in host:9093";
  std::string_view host = address.substr(0, colon);
  if (host.starts_with('[')) host.remove_prefix(1);
  if (host.ends_with(']')) host.remove_suffix(1);
  if (auto cure = cure_for_host(host)) return cure;
  if (!is_digits(address.substr(colon + 1))) return "Write the port with digits only";
  return std::nullopt;
}

// An address of the quorum may have a listener's name before it.
std::optional<std::string> cure_for_server(std::string_view address) {
  const auto separator = address.find("://");
  if (separator == std::string_view::npos) return cure_for_address(address);
  const std::string_view name = address.substr(0, separator);
  if (!is_valid_host(name) || name.contains(':')) return "Write only host:port";
  return cure_for_address(address.substr(separator + 3));
}

// AF_INET or AF_INET6 for an address, and AF_UNSPEC for a name.
int family_of(const std::string& host) {
  in6_addr ignored{};
  if (::inet_pton(AF_INET, host.c_str(), &ignored) == 1) return AF_INET;
  return ::inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), &ignored) == 1 ? AF_INET6 : AF_UNSPEC;
}

class AddressChecks {
 public:
  explicit AddressChecks(const ServerConfig& config) : settings_(config.node.static_configs) {}

  void check_listeners(std::string_view key) {
    for (const std::string& item : distinct_items(settings_.text(key))) {
      std::string address = item.substr(item.find("://") + 3);
      if (const auto sign = address.rfind(":-"); sign != std::string::npos && sign == address.rfind(':'))
        address.erase(sign + 1, 1);  // the port "-0"
      add(key, item, cure_for_address(address));
    }
  }

  void check_shared_ports(const std::vector<Listener>& listeners) {
    std::map<std::uint16_t, std::multiset<int>> families;
    for (const Listener& listener : listeners) families[listener.port].insert(family_of(listener.host));
    for (const auto& [port, sharing] : families) {
      if (port == 0 || sharing.size() == 1 || sharing == std::multiset<int>{AF_INET, AF_INET6}) continue;
      add("listeners", settings_.text("listeners"),
          "Give each listener its own port; only one IPv4 address and one IPv6 address may share one");
    }
  }

  void check_advertised() {
    constexpr std::string_view key = "advertised.listeners";
    check_listeners(key);
    std::set<std::string> seen;
    for (const auto& endpoint : parse_listeners(key, settings_.text(key)).value_or(std::vector<core::Endpoint>{})) {
      if (endpoint.host == "0.0.0.0") add(key, settings_.text(key), use_reachable_host);
      if (!seen.insert(endpoint.listener).second) add(key, settings_.text(key), "Use each name once");
    }
  }

  void check_quorum(const std::vector<core::Voter>& voters) {
    constexpr std::string_view servers_key = "controller.quorum.bootstrap.servers";
    for (const std::string& item : distinct_items(settings_.text(servers_key))) {
      const auto at = item.find('@');
      if (at != std::string::npos && is_digits(item.substr(0, at)))
        add(servers_key, item, "Remove \"" + item.substr(0, at + 1) + "\": only controller.quorum.voters has ids");
      else add(servers_key, item, cure_for_server(item));
    }
    constexpr std::string_view key = "controller.quorum.voters";
    for (const std::string& item : distinct_items(settings_.text(key))) {
      const auto at = item.find('@');
      const std::string id = item.substr(0, at);
      add(key, item, trim(id) != id ? "Remove the white space" : cure_for_server(item.substr(at + 1)));
    }
    for (const core::Voter& voter : voters)
      if (voter.endpoints.front().host == "0.0.0.0") add(key, settings_.text(key), use_reachable_host);
  }

  void check_limits_of_hosts() {
    constexpr std::string_view key = "max.connections.per.ip.overrides";
    for (const std::string& item : split_list(settings_.text(key))) {
      const auto colon = item.rfind(':');
      const auto limit = colon == std::string::npos ? std::nullopt : parse_integer(trim(item.substr(colon + 1)));
      add(key, item, limit ? cure_for_host(trim(item.substr(0, colon))) : "Write each entry as host:number");
    }
    // Kafka ignores empty entries only at the end.
    std::string entries = "," + settings_.text(key);
    std::erase_if(entries, [](unsigned char c) { return c <= ' '; });
    if (entries.find_first_not_of(',', entries.find(",,")) != std::string::npos)
      add(key, settings_.text(key), "Remove the empty entry");
  }

  Faults take_faults() { return std::move(faults_); }

 private:
  static constexpr const char* use_reachable_host = "Replace 0.0.0.0 by a host that the other nodes can reach";

  void add(std::string_view key, const std::string& value, const std::optional<std::string>& cure) {
    if (!cure) return;
    std::string fault = std::string(key) + ": Kafka's own controller would not start with this value: \"" + value;
    fault += "\". " + *cure;
    if (std::ranges::count(faults_, fault) == 0) faults_.push_back(std::move(fault));
  }

  Settings settings_;
  Faults faults_;
};

}  // namespace

std::optional<std::string> cure_for_host(std::string_view host) {
  if (is_valid_host(host)) return std::nullopt;
  if (host.find_first_of("${") != std::string_view::npos)
    return "Nothing has replaced the variable. Write the host itself, or ${env:NAME} with a config provider";
  if (host.find_first_of(" \t") != std::string_view::npos) return "Remove the white space";
  if (host.find_first_of("\"'") != std::string_view::npos) return "Remove the quotes";
  if (host.find_first_of("[]") != std::string_view::npos) return "Remove the brackets";
  return "Write the host with only ASCII letters, digits and the characters -%._:";
}

Faults address_faults(const ServerConfig& config) {
  AddressChecks checks(config);
  checks.check_listeners("listeners");
  checks.check_shared_ports(config.net.listeners);
  checks.check_advertised();
  checks.check_quorum(config.node.static_voters);
  checks.check_limits_of_hosts();
  return checks.take_faults();
}

}  // namespace hayward::config
