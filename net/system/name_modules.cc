// See name_modules.h.
#include "net/system/name_modules.h"

#include <dlfcn.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <map>
#include <memory>
#include <sstream>

#include "engine/base/text.h"

namespace hayward::net {
namespace {

constexpr const char* myhostname = "myhostname";

// Returns the loader's error for each module that is installed but cannot be loaded.
std::map<std::string, std::string> find_unusable_modules() {
  std::ostringstream configuration;
  configuration << std::ifstream("/etc/nsswitch.conf").rdbuf();
  std::map<std::string, std::string> unusable;
  for (const std::string& source : sources_of_host_names(configuration.str())) {
    if (source == "files" || source == "dns") continue;  // these are a part of the C library
    const std::string file = "libnss_" + source + ".so.2";
    if (::dlopen(file.c_str(), RTLD_LAZY) != nullptr) continue;  // it stays loaded, as it would after a look-up
    const std::string error = ::dlerror();
    if (!error.starts_with(file + ": cannot open shared object file")) unusable[source] = error;
  }
  return unusable;
}

// The object is never destroyed, because a look-up may still run when the process ends.
const std::map<std::string, std::string>& unusable_modules() {
  static const auto& found = *new std::map<std::string, std::string>(find_unusable_modules());
  return found;
}

std::string comparable_name(std::string name) {
  if (name.ends_with('.')) name.pop_back();
  return lower(name);
}

bool is_reachable_from_outside(const ifaddrs& entry) {
  if (entry.ifa_addr == nullptr || (entry.ifa_flags & IFF_LOOPBACK) != 0) return false;
  if (entry.ifa_addr->sa_family != AF_INET6) return entry.ifa_addr->sa_family == AF_INET;
  return reinterpret_cast<const sockaddr_in6*>(entry.ifa_addr)->sin6_scope_id == 0;
}

// Like myhostname, gives loopback addresses to a machine that has no other address. IPv4 comes first.
std::vector<std::string> addresses_of_this_machine() {
  ifaddrs* entries = nullptr;
  if (::getifaddrs(&entries) != 0) return {};
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(entries, &::freeifaddrs);
  std::vector<std::string> ipv4, ipv6;
  for (const ifaddrs* entry = entries; entry != nullptr; entry = entry->ifa_next) {
    if (!is_reachable_from_outside(*entry)) continue;
    const bool is_ipv4 = entry->ifa_addr->sa_family == AF_INET;
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(entry->ifa_addr, is_ipv4 ? sizeof(sockaddr_in) : sizeof(sockaddr_in6), text.data(), text.size(),
                      nullptr, 0, NI_NUMERICHOST) == 0)
      (is_ipv4 ? ipv4 : ipv6).emplace_back(text.data());
  }
  if (ipv4.empty() && ipv6.empty()) return {"127.0.0.2", "::1"};
  ipv4.insert(ipv4.end(), ipv6.begin(), ipv6.end());
  return ipv4;
}

}  // namespace

std::vector<std::string> sources_of_host_names(std::string_view nsswitch_conf) {
  std::vector<std::string> sources;
  std::istringstream lines{std::string(nsswitch_conf)};
  for (std::string line; std::getline(lines, line);) {
    line.resize(std::min(line.size(), line.find('#')));
    bool in_action = false;
    for (char& c : line) {
      in_action = in_action || c == '[';
      const bool ends_action = c == ']';
      if (in_action || c == ':') c = ' ';
      in_action = in_action && !ends_action;
    }
    std::istringstream words(line);
    std::string word;
    if (!(words >> word) || word != "hosts") continue;
    sources.clear();  // the last line counts
    while (words >> word) sources.push_back(word);
  }
  return sources;
}

std::vector<std::string> answer_for_myhostname(const std::string& host) {
  if (!unusable_modules().contains(myhostname)) return {};
  const std::string name = comparable_name(host);
  for (const std::string_view local : {".localhost", ".localhost.localdomain"}) {
    if (("." + name).ends_with(local)) return {"127.0.0.1", "::1"};
  }
  std::array<char, NI_MAXHOST> own{};
  if (::gethostname(own.data(), own.size() - 1) != 0 || name != comparable_name(own.data())) return {};
  return addresses_of_this_machine();
}

std::string note_on_unusable_modules() {
  std::string skipped;
  for (const auto& [source, error] : unusable_modules()) {
    if (source != myhostname) skipped.append(skipped.empty() ? "" : ", ").append(source + " (").append(error + ")");
  }
  if (skipped.empty()) return "";
  return ". Hayward cannot load these modules of /etc/nsswitch.conf: " + skipped +
         ". If only they know the name, add it to /etc/hosts, or use the address";
}

}  // namespace hayward::net
