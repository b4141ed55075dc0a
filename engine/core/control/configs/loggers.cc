// See loggers.h.
#include "engine/core/control/configs/loggers.h"

#include <algorithm>

namespace hayward::core {
namespace {

// Kafka writes to these loggers what Hayward writes to its log.
constexpr std::string_view loggers_of_log[] = {"kafka.authorizer.logger", "kafka.server.ControllerServer",
                                               "org.apache.kafka.controller.QuorumController",
                                               "org.apache.kafka.raft.KafkaRaftClient"};

// kafka-configs changes only the loggers that the node lists. These are the loggers of Kafka's log4j2.yaml, and other
// well-known loggers of a controller.
constexpr std::string_view usual_loggers[] = {"kafka",
                                              "kafka.controller",
                                              "kafka.log.LogCleaner",
                                              "kafka.network.Processor",
                                              "kafka.network.RequestChannel$",
                                              "kafka.network.SocketServer",
                                              "kafka.request.logger",
                                              "kafka.server.ControllerApis",
                                              "kafka.server.KafkaApis",
                                              "org.apache.kafka",
                                              "org.apache.kafka.clients.NetworkClient",
                                              "org.apache.kafka.common.network.Selector",
                                              "org.apache.kafka.controller",
                                              "org.apache.kafka.controller.BrokerHeartbeatManager",
                                              "org.apache.kafka.controller.ClusterControlManager",
                                              "org.apache.kafka.controller.ConfigurationControlManager",
                                              "org.apache.kafka.controller.ReplicationControlManager",
                                              "org.apache.kafka.image.loader.MetadataLoader",
                                              "org.apache.kafka.metadata.authorizer.StandardAuthorizerData",
                                              "org.apache.kafka.raft",
                                              "org.apache.kafka.raft.QuorumState",
                                              "org.apache.kafka.storage.internals.log.LogCleaner",
                                              "state.change.logger"};

}  // namespace

Loggers::Loggers() {
  levels_.emplace(root_logger, std::nullopt);
  for (const std::string_view logger : loggers_of_log) levels_.emplace(logger, std::nullopt);
  for (const std::string_view logger : usual_loggers) levels_.emplace(logger, std::nullopt);
}

bool Loggers::exists(std::string_view logger, std::size_t changes) const {
  const bool is_kafkas = logger.starts_with("kafka.") || logger.starts_with("org.apache.kafka.");
  return levels_.contains(logger) ||
         (is_kafkas && logger.size() <= longest_name && levels_.size() + changes <= most_loggers);
}

void Loggers::set(std::string_view logger, std::optional<LogLevel> level) {
  levels_[std::string(logger)] = level;
  level_of_log_ = LogLevel::fatal;
  for (const std::string_view used : loggers_of_log) level_of_log_ = std::min(level_of_log_, level_of(used));
}

std::vector<std::pair<std::string_view, LogLevel>> Loggers::all() const {
  std::vector<std::pair<std::string_view, LogLevel>> listed;
  listed.reserve(levels_.size());
  for (const auto& entry : levels_) listed.emplace_back(entry.first, level_of(entry.first));
  return listed;
}

LogLevel Loggers::level_of(std::string_view logger) const {
  while (true) {
    const auto at = levels_.find(logger);
    if (const auto own = at == levels_.end() ? std::nullopt : at->second) return *own;
    if (logger == root_logger) return LogLevel::info;
    const auto dot = logger.rfind('.');
    logger = dot == std::string_view::npos ? root_logger : logger.substr(0, dot);
  }
}

}  // namespace hayward::core
