// See check.h.
#include "tools/commands/check/check.h"

#include <fmt/format.h>
#include <unistd.h>

#include <ctime>
#include <fstream>
#include <set>

#include "engine/base/address_of.h"
#include "net/system/resolver.h"
#include "tools/server/config/security/jvm_checks.h"
#include "tools/server/config/settings.h"
#include "tools/server/config/text.h"
#include "tools/server/launcher/java_command.h"
#include "tools/server/launcher/metrics_port.h"
#include "tools/server/launcher/own_files.h"
#include "tools/server/monitor/http_settings.h"
#include "tools/server/process/read_file.h"
#include "tools/server/run/log_output.h"
#include "tools/server/run/login_tracker.h"
#include "tools/server/run/prepared_net.h"

namespace hayward::tools::check {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view in_empty_dir = "an emptyDir";

// Only the names are shown, because the values can be passwords.
void check_bitnami_variables(bool container, Findings& findings) {
  std::vector<std::string> names;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view variable = *entry;
    if (variable.starts_with("KAFKA_CFG_")) names.emplace_back(variable.substr(0, variable.find('=')));
  }
  if (names.empty()) return;
  std::ranges::sort(names);
  const std::string text = "Hayward does not read Bitnami's variables " + joined(names) +
                           ". Use the file that Bitnami's script writes from them, or, for Hayward's image, remove "
                           "CFG_ from their names";
  if (container) findings.problem(exit_usage, "environment", text);
  else findings.note("environment", text);
}

// That Java has found the host proves nothing, because the archive and the image have a C library of their own.
void check_host(const char* subject, const std::string& host, Findings& findings) {
  if (host.empty()) return;
  const net::NameRecord found = net::look_up_record(host, 0);
  if (found.addresses.empty())
    findings.problem(exit_usage, subject, fmt::format("cannot resolve {}: {}", host, found.error));
}

void check_system(const config::ServerConfig& settings, Findings& findings) {
  check_resources(settings, findings);
  const auto http = read_http_settings(settings.node.static_configs);
  if (!http) findings.problem(exit_usage, "metrics", http.error());
  else if (const auto& at = *http) findings.ok("metrics", fmt::format("on http://{}/metrics", address_of(*at)));
  else if (settings.needs_jvm) findings.ok("metrics", "the JVM shows the MBeans of the controller");
  else
    findings.note("metrics",
                  "To get Kafka's metrics, set hayward.http.listener for Prometheus, or hayward.jmx.enable for JMX");
  if (http && *http) check_host("metrics", (*http)->host, findings);
  for (const auto& listener : settings.net.listeners) check_host("listeners", listener.host, findings);
}

// Says where the directory is if that place is temporary, or else returns "". proc(5) describes the columns.
std::string_view temporary_place(const fs::path& directory) {
  std::error_code ignored;
  std::string path;
  for (const char c : fs::weakly_canonical(directory, ignored).string() + "/")
    path += c == ' ' ? "\\040" : std::string{c};
  std::string_view place;
  std::size_t longest = 0;
  std::ifstream mounts("/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    const std::vector<std::string> words = config::split_list(line, ' ');
    if (words.size() < 9) continue;
    const std::string point = words[4] == "/" ? "/" : words[4] + "/";
    if (point.size() < longest || !path.starts_with(point)) continue;
    longest = point.size();
    if (words[3].contains("/kubernetes.io~empty-dir/")) place = in_empty_dir;
    else if (line.contains(" - tmpfs ")) place = "memory (tmpfs)";
    else if (line.contains(" - overlay ") || line.contains(" - fuse.fuse-overlayfs "))
      place = "the container's own files";
    else place = "";
  }
  return place;
}

// Finds data of a node that ends with its container. The switch sets a variable, and for that, Docker and Kubernetes
// replace the container. This is certain for a pod, and if the node is the first process of its container. Any other
// node can be restarted in place, as on a machine whose /tmp is in memory.
void check_volumes(const config::ServerConfig& settings, const RunningController& running, Findings& findings) {
  const bool is_first_process = running.process && running.process->jvm == "/proc/1";
  std::set<fs::path> directories(settings.log.log_dirs.begin(), settings.log.log_dirs.end());
  directories.insert(settings.log.metadata_dir);
  for (const fs::path& directory : directories) {
    const std::string_view place = temporary_place(directory);
    if (place.empty()) continue;
    std::string text = fmt::format(
        "{} is in {}, and not on a persistent volume. A new variable replaces a "
        "container or pod, which erases this data. Move it to a volume first",
        directory.string(), place);
    const bool has_data = settings.has_broker || directory == settings.log.metadata_dir;
    if (has_data && (is_first_process || place == in_empty_dir))
      findings.problem(exit_refused, "volume", std::move(text));
    else findings.note("volume", std::move(text));
  }
}

// Returns what this node would use for its connections to other controllers.
std::optional<ClientSecurity> check_listeners(const config::ServerConfig& settings, const Properties& changed_settings,
                                              const RunningController& running, Findings& findings) {
  LoginTracker logins;
  const auto prepared = prepare_net(settings, logins.store(), [&](core::LogLevel level, const std::string& text) {
    if (level == core::LogLevel::error) findings.problem(exit_usage, "listeners", text);
    else if (level == core::LogLevel::warn) findings.note("listeners", text);
    else findings.ok("listeners", text);
  });
  if (!prepared) {
    findings.problem(exit_usage, "listeners", prepared.error());
    return std::nullopt;
  }
  prepared->certificates->set_node_settings(changed_settings);
  prepared->certificates->check(std::time(nullptr));
  check_handshakes(settings, *prepared->certificates, findings);
  check_ports(settings, prepared->listeners, running, findings);
  const auto tls = prepared->certificates->outgoing();
  return ClientSecurity{.tls = tls ? tls->get() : nullptr, .login = prepared->login};
}

// A node is switched with the launcher, which obeys the JDK, so the check does too. The image and `hayward run` know no
// JDK, so the rules that they would lose are named.
std::expected<config::ServerConfig, config::Faults> with_jdk(config::ServerConfig settings,
                                                             const Properties& properties,
                                                             const RunningController& running, bool is_image) {
  const config::Jdk jdk = launcher::find_jdk(running.process ? running.process->jvm : fs::path());
  if (jdk.file.empty()) return settings;
  const auto lost =
      settings.needs_jvm ? std::vector<std::string>() : config::differences_from(jdk, properties, settings.security);
  if (!is_image) config::Jdk::of_process() = jdk;
  auto obeying = is_image ? std::move(settings) : config::read_server_config(properties);
  for (const std::string& note : lost)
    if (obeying && std::ranges::count(obeying->notes, note) == 0) obeying->notes.push_back(note);
  return obeying;
}

}  // namespace

void check_node(std::expected<Properties, config::Faults> properties, const Options& options, Findings& findings) {
  // Strimzi starts Hayward by the launcher, so this is rehearsed too.
  if (properties && !options.container && !config::needs_jvm(*properties) &&
      launcher::keep_port_of_reporter(*properties))
    findings.note("metrics",
                  "the launcher takes hayward.http.listener from the address of Strimzi's Metrics Reporter, and so "
                  "does this check. For `hayward run`, set it yourself");
  check_bitnami_variables(options.container, findings);
  if (properties && properties->contains("zookeeper.connect") && !properties->contains("process.roles"))
    return findings.problem(exit_usage, "settings", "this node uses ZooKeeper. Migrate to KRaft with Kafka 3.9 first");
  auto settings = properties ? config::read_server_config(*properties) : std::unexpected(properties.error());
  const RunningController running =
      settings ? find_running_controller(settings->log.metadata_dir) : RunningController{};
  if (settings && become_user_of_controller(options.user, running, settings->log.metadata_dir, findings)) {
    // This user must be able to read the same files: the settings, and those that they name.
    std::error_code error;
    if (fs::is_regular_file(options.config, error) || error == std::errc::permission_denied) {
      if (const auto text = read_file(options.config); !text)
        findings.problem(exit_usage, "settings", text.error().line(options.config));
    }
    settings = config::read_server_config(*properties);
  }
  if (settings) settings = with_jdk(std::move(*settings), *properties, running, options.container);
  if (!settings) {
    for (const std::string& fault : settings.error()) findings.problem(exit_usage, "settings", fault);
    return;
  }
  findings.ok("settings", fmt::format("read for node {}", settings->node.node_id.value));
  for (const std::string& note : settings->notes) findings.note("settings", note);
  check_system(*settings, findings);
  findings.note("log", log_note_for_check(settings->needs_jvm));
  if (settings->needs_jvm && options.container) {
    findings.problem(exit_usage, "settings",
                     "a broker and JMX need Kafka's JVM, which `hayward container` does not have");
  } else if (settings->needs_jvm) {
    findings.java_home = launcher::combined_home();
    check_kafka_classes(options.kafka, running, findings);
  }
  check_volumes(*settings, running, findings);
  const Stored stored =
      check_directory(*settings, options.skip_voters ? std::nullopt : std::optional(options.timeout_ms), findings);
  check_auto_join(settings->node, stored, findings);
  const auto security = check_listeners(*settings, stored.node_settings, running, findings);
  if (options.skip_voters || !security) findings.note("voters", "they were not asked");
  else check_voters(*settings, stored, *security, options.timeout_ms, findings);
}

}  // namespace hayward::tools::check
