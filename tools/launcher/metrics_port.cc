// See metrics_port.h.
#include "tools/launcher/metrics_port.h"

#include "tools/server/config/security/jvm_options.h"
#include "tools/server/config/settings.h"
#include "tools/server/process/read_file.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools::launcher {
namespace {

// "HOST:PORT" or ":PORT"; empty if no port is wanted. The error says why a wanted port stays closed.
using WantedAddress = std::expected<std::string, std::string>;

constexpr const char* reporter_listener = "prometheus.metrics.reporter.listener";
constexpr const char* reporter_switch = "prometheus.metrics.reporter.listener.enable";

WantedAddress address_of_reporter(const config::Settings& settings) {
  constexpr std::string_view scheme = "http://";
  const std::string reporters = settings.text("metric.reporters") + settings.text("kafka.metrics.reporters");
  if (!reporters.contains("io.strimzi.kafka.metrics.")) return "";
  if (settings.given(reporter_switch) && !settings.boolean(reporter_switch)) return "";
  if (!settings.given(reporter_listener)) return ":8080";  // the reporter's default
  const std::string url = settings.text(reporter_listener);
  if (url.starts_with(scheme)) return url.substr(scheme.size());
  return std::unexpected(std::string(reporter_listener) + " does not begin with http://");
}

// The argument of the agent is [HOST:]PORT:FILE.
WantedAddress address_of_exporter() {
  const auto jvm = config::JvmOptions::of_process();
  for (const config::JvmOption& option : jvm.others) {
    const std::size_t equals = option.value.find('=');
    const std::string jar = option.value.substr(0, equals);
    if (!jar.starts_with("-javaagent:") || !jar.contains("jmx_prometheus_javaagent")) continue;
    const std::size_t colon = option.value.rfind(':');
    if (colon < equals) return std::unexpected("the option of the JMX exporter names no port");
    const std::string file = option.value.substr(colon + 1);
    const auto rules = read_file(file);
    if (!rules) return std::unexpected(file + " cannot be read");
    if (rules->contains("httpServer"))
      return std::unexpected("httpServer in " + file + " may ask for TLS or a password");
    const std::string address = option.value.substr(equals + 1, colon - equals - 1);
    return address.contains(':') ? address : ":" + address;
  }
  return "";
}

}  // namespace

void keep_metrics_port(Properties& settings) {
  constexpr const char* own_key = "hayward.http.listener";
  if (settings.contains(own_key)) return;
  WantedAddress address = address_of_reporter(config::Settings(settings));
  if (address && address->empty()) address = address_of_exporter();
  if (!address)
    report_error(exit_ok, "the metrics port stays closed, because " + address.error() + "; to open it, set " + own_key);
  if (!address || address->empty()) return;
  settings[own_key] = (address->starts_with(':') ? "0.0.0.0" : "") + *address;
  // Otherwise the log would say that these keys have no effect.
  settings.erase(reporter_listener);
  settings.erase(reporter_switch);
}

}  // namespace hayward::tools::launcher
