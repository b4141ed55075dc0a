// See jmx_exporter.h.
#include "tools/server/config/jmx_exporter.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <optional>

#include "engine/base/address_of.h"
#include "schemas/runtime/assert.h"
#include "tools/server/config/java_pattern.h"
#include "tools/server/config/text.h"
#include "tools/server/process/read_file.h"

namespace hayward::config {
namespace {

constexpr std::string_view agent_option = "-javaagent:";

// A jar is a ZIP file, so the names of its classes are in it as plain text. A jar that is missing proves nothing: an
// image without Java may have no jars.
bool is_another_agent(const std::string& jar) {
  const std::string bytes = tools::read_file(jar).value_or("");
  return bytes.contains(".class") && !bytes.contains("prometheus/jmx/");
}

// Whether this part of httpServer has only keys that are known to be harmless, so that the keys of later releases keep
// the port closed. The depth is limited, because an alias can make a part contain itself.
bool is_harmless(const YAML::Node& part, int depth, JmxExporter& exporter) {
  constexpr std::string_view harmless[] = {"threads", "minimum", "maximum", "keepAliveTime", "maximumRequestSeconds",
                                           "metrics", "path"};
  if (!part.IsMap()) return part.IsNull() || parse_integer(part.Scalar()) || part.Scalar().starts_with('/');
  for (const auto& entry : part) {
    const std::string &key = entry.first.Scalar(), &value = entry.second.Scalar();
    if (depth == 2 || std::ranges::count(harmless, key) == 0 || !is_harmless(entry.second, depth + 1, exporter))
      return false;
    if (key == "path" && value != "/metrics") exporter.other_path = value;
  }
  return true;
}

// Returns "" if the file surely asks for neither TLS nor a password. The result quotes nothing from the file.
std::string obstacle_in(const std::string& file, std::string yaml, JmxExporter& exporter) try {
  // The exporter reads YAML 1.1, in which all of these end a line. yaml-cpp would miss a key after most of them.
  for (const std::string_view line_end : {"\r\n", "\r", "\u0085", "\u2028", "\u2029"})
    for (std::size_t at = 0; (at = yaml.find(line_end, at)) != std::string::npos;)
      yaml.replace(at, line_end.size(), "\n");
  const YAML::Node root = YAML::Load(yaml);
  if (!root.IsMap() && !root.IsNull()) return file + " has no keys of YAML, so it may ask for TLS or a password";
  for (const auto& entry : root) {
    const std::string& key = entry.first.Scalar();  // "<<" brings in the keys of another part
    if (key == "<<" || (key == "httpServer" && !is_harmless(entry.second, 0, exporter)))
      return key + " in " + file + " may ask for TLS or a password";
  }
  // yaml-cpp accepts some invalid files, such as one with an open quote, and then overlooks their later keys.
  const bool has_lost_key = yaml.contains("\nhttpServer") && !root["httpServer"];
  return has_lost_key ? file + " is not valid YAML, so it may ask for TLS or a password" : "";
} catch (const YAML::Exception& error) {
  return file + " is not valid YAML at line " + std::to_string(error.mark.line + 1) +
         ", so it may ask for TLS or a password";
}

std::optional<JmxExporter> read_exporter(const std::string& jar, const std::string& argument) {
  static const auto form = JavaPattern::compile(R"(^(?:([\w.-]+|\[.+\]):)?(\d{1,5}):(.+)$)");
  HAYWARD_ASSERT(form.has_value(), "the pattern is valid");
  JmxExporter exporter{.agent = std::string(agent_option) + jar};
  const bool has_usual_name = jar.contains("jmx_prometheus_javaagent");
  if (!form->matches(argument)) {
    // With only a file, the exporter opens no port. It sends the metrics to a collector.
    const bool sends = tools::read_file(argument).value_or("").contains("openTelemetry");
    if (!has_usual_name && (!sends || is_another_agent(jar))) return std::nullopt;
    return exporter;
  }
  if (!has_usual_name && is_another_agent(jar)) return std::nullopt;
  const auto part = [&](const char* group) { return form->replace_first(argument, group).value_or(""); };
  const auto port = parse_integer(part("$2"), 1, 65535);
  if (!port) return exporter;
  exporter.address = address_of(part("$1").empty() ? "0.0.0.0" : part("$1"), *port);
  const std::string file = part("$3");
  const auto yaml = tools::read_file(file);
  exporter.obstacle =
      yaml ? obstacle_in(file, *yaml, exporter) : file + " cannot be read, so it may ask for TLS or a password";
  exporter.looks_protected = yaml && !exporter.obstacle.empty();
  return exporter;
}

std::string port_of_address(const std::string& address) {
  const std::string rest = address.substr(address.rfind(':') + 1);
  return rest.substr(0, rest.find('/'));
}

// Returns "" if there is nothing to say.
std::string note_on_exporter(const JmxExporter& exporter, const std::string& listener) {
  const std::string name = "the JMX exporter " + exporter.agent;
  if (exporter.address.empty()) {
    return name + " names no port, and Hayward sends no metrics to OpenTelemetry; let the collector scrape " +
           (listener.empty() ? "the address that you set in hayward.http.listener" : listener);
  }
  const std::string port = "the port " + port_of_address(exporter.address) + " of " + name;
  if (port_of_address(listener) == port_of_address(exporter.address)) {
    if (!exporter.obstacle.empty())
      return "hayward.http.listener opens " + port + " without TLS and passwords, although " + exporter.obstacle +
             "; restrict the access to it in another way";
    if (exporter.other_path.empty() || listener.ends_with(only_metrics_suffix)) return "";
    return port + " has the metrics at /metrics instead of " + exporter.other_path + "; change the path of the scrape";
  }
  const std::string setting = "set hayward.http.listener=" + exporter.address + std::string(only_metrics_suffix);
  if (!exporter.obstacle.empty())
    return port + " stays closed, because " + exporter.obstacle + "; to open it without them, " + setting;
  if (!listener.empty()) return port + " stays closed, because Hayward has only one such port; scrape " + listener;
  return port + " stays closed, unless the launcher opens it; to open it in any case, " + setting;
}

}  // namespace

std::vector<JmxExporter> find_jmx_exporters(const JvmOptions& jvm) {
  std::vector<JmxExporter> exporters;
  const auto add = [&](const std::string& text) {
    const std::size_t equals = std::min(text.find('='), text.size());
    auto exporter = read_exporter(text.substr(0, equals), text.substr(std::min(equals + 1, text.size())));
    if (exporter) exporters.push_back(std::move(*exporter));
  };
  for (const JvmOption& option : jvm.others) {
    if (!option.value.starts_with(agent_option)) continue;
    const std::string text = option.value.substr(agent_option.size());
    const std::string argument = text.substr(std::min(text.find('='), text.size() - 1) + 1);
    // The exporter's "isolator" agent starts several exporters. Its argument is JAR=ARGUMENT,JAR=ARGUMENT.
    if (!argument.contains(".jar=")) add(text);
    else std::ranges::for_each(split_list(argument), add);
  }
  return exporters;
}

void add_notes_on_metrics_ports(const Properties& properties, std::vector<std::string>& notes) {
  const JvmOptions jvm = JvmOptions::of_process();
  const auto setting = properties.find("hayward.http.listener");
  const std::string listener(setting == properties.end() ? "" : trim(setting->second));
  for (const JmxExporter& exporter : find_jmx_exporters(jvm))
    if (std::string note = note_on_exporter(exporter, listener); !note.empty()) notes.push_back(std::move(note));
  // Kafka's scripts turn the variable into the option.
  const char* variable = std::getenv("JMX_PORT");
  const std::string port = jvm.find("com.sun.management.jmxremote.port").value_or(variable == nullptr ? "" : variable);
  if (!port.empty())
    notes.push_back("the JMX port " + port +
                    " stays closed, because hayward.jmx.enable is not set; set it and use the launcher, or scrape " +
                    (listener.empty() ? "the address that you set in hayward.http.listener" : listener));
}

}  // namespace hayward::config
