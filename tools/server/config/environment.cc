// See environment.h.
#include "tools/server/config/environment.h"

#include <algorithm>

#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

constexpr std::string_view prefix = "KAFKA_";
// Only Kafka's start scripts use these environment variables; they are not settings. The names are listed without the
// prefix KAFKA_.
constexpr std::string_view options_of_java[] = {
    "VERSION",       "HEAP_OPTS",           "LOG4J_OPTS",          "OPTS",
    "JMX_OPTS",      "JMX_HOSTNAME",        "GC_LOG_OPTS",         "JVM_PERFORMANCE_OPTS",
    "LOG4J_LOGGERS", "LOG4J_ROOT_LOGLEVEL", "TOOLS_LOG4J_LOGLEVEL"};

}  // namespace

std::string setting_of_variable(std::string_view variable) {
  const std::size_t equals = variable.find('=');
  if (!variable.starts_with(prefix) || equals == std::string_view::npos) return {};
  const std::string_view name = variable.substr(prefix.size(), equals - prefix.size());
  if (std::ranges::find(options_of_java, name) != std::end(options_of_java)) return {};
  std::string key;
  for (std::size_t i = 0; i < name.size();) {
    const std::size_t next = std::min(name.find_first_not_of("_.", i), name.size());
    const std::size_t underscores = std::min<std::size_t>(next - i, 3);
    if (underscores == 0) key += name[i];
    else key += ".._-"[underscores];
    i += std::max<std::size_t>(underscores, 1);
  }
  return lower(key) + std::string(variable.substr(equals));
}

}  // namespace hayward::config
