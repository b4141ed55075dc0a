// Finds out whether Hayward could open its listeners after the running controller has stopped. It binds their
// addresses, but does not listen, so no client can reach it, and a controller can start meanwhile.
#include <fmt/format.h>
#include <netinet/in.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <string>

#include "tools/commands/check/check.h"
#include "tools/server/monitor/http_settings.h"

namespace hayward::tools::check {
namespace {

// The addresses on which a socket accepts connections. nullopt: none of this family; empty: all of this family.
struct Claim {
  std::optional<std::string> ipv4{};
  std::optional<std::string> ipv6{};
};

template <class Address>
std::string claimed(const Address& address) {
  const std::string bytes(reinterpret_cast<const char*>(&address), sizeof address);
  return bytes.find_first_not_of('\0') == std::string::npos ? "" : bytes;
}

Claim claim_of(const net::TriedListener& tried) {
  if (tried.address.ss_family == AF_INET)
    return {.ipv4 = claimed(reinterpret_cast<const sockaddr_in&>(tried.address).sin_addr)};
  const in6_addr& address = reinterpret_cast<const sockaddr_in6&>(tried.address).sin6_addr;
  if (IN6_IS_ADDR_V4MAPPED(&address)) return {.ipv4 = claimed(address.s6_addr32[3])};
  if (IN6_IS_ADDR_UNSPECIFIED(&address) && !tried.ipv6_only) return {.ipv4 = "", .ipv6 = ""};
  return {.ipv6 = claimed(address)};
}

bool overlap(const std::optional<std::string>& one, const std::optional<std::string>& other) {
  return one && other && (one->empty() || other->empty() || *one == *other);
}

// The kernel reports this conflict only between sockets that listen.
bool collide(const net::TriedListener& one, const net::TriedListener& other) {
  const Claim first = claim_of(one), second = claim_of(other);
  return one.port != 0 && one.port == other.port &&
         (overlap(first.ipv4, second.ipv4) || overlap(first.ipv6, second.ipv6));
}

void judge_binding(const net::TriedListener& tried, const RunningController& running, Findings& findings) {
  const auto line = [&](std::string_view text) { return fmt::format("{}: {}", tried.description, text); };
  const bool is_hidden = running.exists && !running.process;
  const bool is_its_port = running.process && running.process->ports.contains(tried.port);
  if (tried.error == 0 || (tried.error == EADDRINUSE && is_its_port)) return;
  if (tried.error == EACCES && running.process && running.process->passes_on_low_ports) return;
  if (is_hidden && (tried.error == EADDRINUSE || tried.error == EADDRNOTAVAIL)) {
    findings.note("listeners", line(fmt::format("{}. This user cannot see the process of the running controller, and "
                                                "assumes that the address is its own",
                                                std::strerror(tried.error))));
  } else if (tried.error == EADDRINUSE) {
    findings.problem(exit_unavailable, "listeners",
                     line("another program than this directory's controller has this port. Stop it (`ss -ltnp` "
                          "names it), or choose another port"));
  } else if (tried.error == EADDRNOTAVAIL) {
    findings.problem(exit_usage, "listeners",
                     line("this machine has no such address. Use one of its own (`ip address` lists them)"));
  } else if (tried.error == EACCES) {
    findings.problem(exit_usage, "listeners",
                     line("this user may not use this port. Choose one of 1024 or more, or give Hayward the "
                          "capability CAP_NET_BIND_SERVICE"));
  } else {
    findings.problem(exit_usage, "listeners",
                     line(fmt::format("{}. Choose another address", std::strerror(tried.error))));
  }
}

}  // namespace

void check_ports(const config::ServerConfig& settings, std::span<const net::ListenerSpec> listeners,
                 const RunningController& running, Findings& findings) {
  std::vector<net::TriedListener> all = net::try_listeners(listeners);
  if (const auto http = read_http_settings(settings.node.static_configs).value_or(std::nullopt)) {
    const net::ListenerSpec spec{.name = "hayward.http.listener", .host = http->host, .port = http->port};
    std::ranges::move(net::try_listeners({&spec, 1}), std::back_inserter(all));
  }
  for (auto tried = all.begin(); tried != all.end(); ++tried) {
    const auto rival = std::find_if(all.begin(), tried, [&](const auto& other) { return collide(*tried, other); });
    if (rival == tried) judge_binding(*tried, running, findings);
    else
      findings.problem(exit_usage, "listeners",
                       fmt::format("{}: {} has this port, too. Give each a port of its own", tried->description,
                                   rival->description));
  }
}

}  // namespace hayward::tools::check
