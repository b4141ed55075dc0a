// Asks the brokers which defaults for topics their files have. Most topics have no retention of their own, so the undo
// of a wrong one removes a config, and only the brokers know whether that keeps more records or fewer.
// Runs on the main thread, and starts threads that end with the call.
#include <fmt/format.h>

#include <future>

#include "engine/core/control/configs/topic_configs.h"
#include "schemas/messages/describe_cluster_request.h"
#include "schemas/messages/describe_cluster_response.h"
#include "schemas/messages/describe_configs_request.h"
#include "schemas/messages/describe_configs_response.h"
#include "tools/commands/history/undo/apply.h"
#include "tools/commands/history/words.h"
#include "tools/lib/client/addresses.h"
#include "tools/server/config/listeners.h"

namespace hayward::tools::history {
namespace {

constexpr int defaults_patience_ms = 3000;  // brokers may be deleting records meanwhile

using Defaults = std::expected<core::ConfigMap, std::string>;

// The synonyms of a config also show the values that a dynamic one hides.
core::ConfigMap defaults_in(const auto& configs) {
  std::map<std::string, std::string> file;
  for (const auto& config : configs) {
    for (const auto& synonym : config.synonyms) {
      const auto source = static_cast<core::ConfigSource>(synonym.source);
      if (synonym.value && (source == core::ConfigSource::static_broker || source == core::ConfigSource::default_value))
        file.emplace(synonym.name, *synonym.value);
    }
  }
  core::ConfigMap defaults;
  for (const core::ConfigKey& key : core::topic_config_keys()) {
    const auto found = core::effective_topic_config(key, nullptr, {.statics = &file});
    if (found.value && found.source == core::ConfigSource::static_broker) defaults.emplace(key.name, *found.value);
  }
  return defaults;
}

Defaults defaults_at(const std::string& address, NodeId broker, const std::string& cluster_id,
                     const ClientSecurity& security) {
  auto client = Client::connect(address, defaults_patience_ms, security);
  if (!client) return std::unexpected(about_a_broker(client.error().line));
  const auto cluster = client->call<messages::DescribeClusterResponse>(messages::DescribeClusterRequest{}, 0);
  if (!cluster) return std::unexpected(about_a_broker(cluster.error()));
  if (cluster->cluster_id != cluster_id) return std::unexpected(address + " belongs to another cluster");
  const std::string id = std::to_string(broker.value);
  Arena arena;
  messages::DescribeConfigsRequest request;
  request.include_synonyms = true;
  request.resources.push_back(
      arena, {static_cast<std::int8_t>(core::ConfigResourceType::broker), id, Array<std::string_view>::null()});
  const auto response = client->call<messages::DescribeConfigsResponse>(request, 4);
  if (!response) return std::unexpected(about_a_broker(response.error()));
  if (response->results.size() != 1) return std::unexpected(address + " leaves out its configs");
  if (const ErrorCode code = response->results[0].error_code; code != ErrorCode::none)
    return std::unexpected(fmt::format("{} answers {}", address, name(code)));
  return defaults_in(response->results[0].configs);
}

// A login is sent only with the protocol that the user has chosen for it.
Defaults defaults_of(const core::BrokerRegistration& broker, const std::string& cluster_id, const ClientSecurity& own) {
  if (broker.fenced) return std::unexpected("it is not running");
  const int own_protocol = (own.tls != nullptr ? 1 : 0) + (own.login != nullptr ? 2 : 0);  // see core::Endpoint
  Defaults found = std::unexpected("it has no listener with the security protocol of this command");
  for (const core::Endpoint& endpoint : broker.endpoints) {
    const bool is_plain = endpoint.security_protocol == 0;
    if (config::is_wildcard(endpoint.host) || (!is_plain && endpoint.security_protocol != own_protocol)) continue;
    found = defaults_at(address_of(endpoint), broker.id, cluster_id,
                        is_plain ? ClientSecurity{} : ClientSecurity{own.tls, own.login});
    if (found) break;
  }
  return found;
}

}  // namespace

BrokerDefaults ask_for_defaults(const core::Image& present, const recovery::BackupOptions& source) {
  const ClientSecurity security = source.search.security.current();
  std::map<std::string, std::future<Defaults>> answers;
  for (const auto& [id, broker] : present.cluster().brokers())
    answers[std::to_string(id.value)] = std::async(std::launch::async, defaults_of, std::cref(broker),
                                                   std::cref(source.cluster_id), std::cref(security));
  BrokerDefaults defaults;
  if (answers.empty()) defaults.fault = "no broker is registered";
  for (auto& [id, answer] : answers) {
    if (Defaults found = answer.get()) defaults.known[id] = std::move(*found);
    else defaults.fault = fmt::format("broker {} does not tell it: {}", id, as_word(found.error()));
  }
  return defaults;
}

}  // namespace hayward::tools::history
