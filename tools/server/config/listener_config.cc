#include "tools/server/config/listener_config.h"

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "tools/server/config/listeners.h"
#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

void check_bindings(Settings& s, const std::vector<core::Endpoint>& listeners, const std::vector<std::string>& names) {
  std::set<std::string> seen;
  for (const auto& listener : listeners) {
    if (!seen.insert(listener.listener).second)
      s.faults.push_back("listeners: expected each name once, found " + listener.listener + " twice");
    if (std::ranges::find(names, listener.listener) == names.end()) {
      s.faults.push_back("listeners: expected only the names of controller.listener.names (" + joined(names) +
                         "), found " + listener.listener);
    }
    const auto same_port = [&](const core::Endpoint& other) {
      return &other != &listener && other.port == listener.port && other.port != 0 && other.host == listener.host;
    };
    if (std::ranges::any_of(listeners, same_port))
      s.faults.push_back("listeners: expected each address once, found port " + std::to_string(listener.port) +
                         " twice");
  }
  for (const auto& name : names) {
    if (!seen.contains(name))
      s.faults.push_back("listeners: expected an entry for " + name + " of controller.listener.names, found none");
  }
  const std::string inter_broker = upper(s.text("inter.broker.listener.name"));
  if (!inter_broker.empty() && std::ranges::find(names, inter_broker) != names.end())
    s.faults.push_back("inter.broker.listener.name: expected a broker's listener, found the controller listener " +
                       inter_broker);
}

// Returns true if other machines cannot use this name or address to connect to this machine.
bool is_only_local(const std::string& host) {
  return is_wildcard(host) || host.starts_with("localhost") || host.starts_with("127.") || host == "::1";
}

// Returns the full name of this machine, or its address if the address has no name, like Java's getCanonicalHostName().
// The short name is the last choice, because other machines often cannot resolve it.
std::string canonical_host_name() {
  char name[NI_MAXHOST] = {};
  if (gethostname(name, sizeof name - 1) != 0) return "localhost";
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  for (const int family : {AF_INET, AF_UNSPEC}) {  // Java prefers IPv4
    hints.ai_family = family;
    if (getaddrinfo(name, nullptr, &hints, &found) == 0) break;
  }
  if (found == nullptr) return name;
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner(found, &freeaddrinfo);
  char full_name[NI_MAXHOST];
  const int error = getnameinfo(found->ai_addr, found->ai_addrlen, full_name, sizeof full_name, nullptr, 0, 0);
  return error == 0 && !is_only_local(full_name) ? full_name : name;
}

// Sets the address that other machines use for a listener that is bound to all addresses. For the first controller
// listener, this is the address of this node in controller.quorum.voters, if other machines can use that address.
// Otherwise, it is the name of this machine.
void set_reachable_address(core::Endpoint& endpoint, const core::NodeConfig& node) {
  const auto self = std::ranges::find(node.static_voters, node.node_id, &core::Voter::id);
  const bool is_known = self != node.static_voters.end() && !is_only_local(self->endpoints.front().host);
  if (node.advertised.empty() && is_known) {
    endpoint.host = self->endpoints.front().host;
    endpoint.port = self->endpoints.front().port;
  } else {
    endpoint.host = canonical_host_name();
  }
}

// Advertises the address from advertised.listeners, or else the address to which the listener is bound, but never a
// wildcard.
void read_advertised(Settings& s, const std::vector<core::Endpoint>& listeners, core::NodeConfig& node) {
  const auto advertised = parse_listeners("advertised.listeners", s.text("advertised.listeners"));
  if (!advertised) {
    s.faults.push_back(advertised.error());
    return;
  }
  for (core::Endpoint endpoint : listeners) {
    const auto at = std::ranges::find(*advertised, endpoint.listener, &core::Endpoint::listener);
    if (at != advertised->end()) {
      endpoint.host = at->host;
      if (at->port != 0) endpoint.port = at->port;
      if (endpoint.host.empty() || endpoint.host == "::") endpoint.host = canonical_host_name();
      else if (is_wildcard(endpoint.host))
        s.faults.push_back("advertised.listeners: expected a host that others can reach, found \"" + at->host + "\"");
    } else if (is_wildcard(endpoint.host)) {
      set_reachable_address(endpoint, node);
    }
    node.advertised.push_back(std::move(endpoint));
  }
}

}  // namespace

void read_listeners(Settings& s, core::NodeConfig& node, NetSettings& net, const std::vector<std::string>& names) {
  if (names.empty())
    s.faults.push_back("controller.listener.names: expected the name of a controller listener, found nothing");
  auto listeners = parse_listeners("listeners", s.text("listeners"));
  if (!listeners) {
    s.faults.push_back(listeners.error());
    return;
  }
  check_bindings(s, *listeners, names);
  // Moves the first listener of controller.listener.names to the front. The records about voters contain this listener,
  // and outgoing connections use it.
  const auto first =
      std::ranges::find_if(*listeners, [&](const auto& e) { return !names.empty() && e.listener == names[0]; });
  if (first != listeners->end()) std::rotate(listeners->begin(), first, first + 1);
  for (const auto& l : *listeners) net.listeners.push_back({l.listener, l.host, l.port});
  read_advertised(s, *listeners, node);
}

}  // namespace hayward::config
