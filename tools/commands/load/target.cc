// See target.h.
#include "tools/commands/load/target.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>

#include "engine/base/address_of.h"
#include "engine/core/metadata_version.h"
#include "schemas/messages/describe_cluster_request.h"
#include "schemas/messages/describe_cluster_response.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/hayward_status_request.h"
#include "schemas/messages/hayward_status_response.h"
#include "tools/lib/client/client.h"

namespace hayward::tools {
namespace {

constexpr std::int16_t oldest_fetch = 17, newest_fetch = 18;

// Asks the controller behind `client` which controller is active.
std::expected<FoundController, std::string> find_active(Client& client, const std::string& address) {
  // The model brokers would fail later, without a reason that names the release.
  if (const auto peer = client.peer(); peer && !peer->unsupported_release().empty())
    return std::unexpected(address + ": expected Kafka 3.9 or later, found " + peer->unsupported_release());
  constexpr std::int8_t controllers = 2;
  messages::DescribeClusterRequest request;
  request.endpoint_type = controllers;
  const auto answer = client.call<messages::DescribeClusterResponse>(request, 1);
  if (!answer) return std::unexpected(answer.error());
  if (answer->error_code != ErrorCode::none) {
    return std::unexpected(address + ": expected a controller, found " + std::string(name(answer->error_code)));
  }
  for (const auto& node : answer->brokers) {
    if (node.broker_id != answer->controller_id) continue;
    FoundController found{address_of(node), std::string(answer->cluster_id), 17, {}};
    for (const auto& controller : answer->brokers) found.controller_ids.push_back(controller.broker_id.value);
    return found;
  }
  return std::unexpected(address + ": expected an active controller, found none");
}

std::int16_t fetch_version(Client& client) {
  const auto peer = client.peer();
  return peer && peer->knows(messages::FetchRequest::api_key, newest_fetch) ? newest_fetch : oldest_fetch;
}

// Java does not tell its version. But each release has metadata versions of its own, with names such as 4.1-IV1.
std::string kafka_release(Client& client) {
  const auto answer = client.api_versions({}, 3);
  if (!answer) return {};
  for (const auto& feature : answer->supported_features) {
    if (feature.name != core::metadata_version_feature) continue;
    const auto newest = core::metadata_version_from_level(feature.max_version);
    // With unstable.feature.versions.enable, a controller also lists the versions of the next release.
    if (newest && *newest <= core::latest_metadata_version(false))
      return std::string(newest->name().substr(0, newest->name().find('-')));
  }
  return {};
}

ControllerIdentity identify(Client& client, const std::string& address) {
  const auto peer = client.peer();
  if (!peer || !peer->knows(messages::FetchRequest::api_key, oldest_fetch)) return {"other", {}, address};
  const std::string implementation(json_name(peer->implementation()));
  if (peer->implementation() != Implementation::hayward) {
    const std::string release = kafka_release(client);
    return {implementation, release, release.empty() ? "Java" : "Java (Kafka " + release + ")"};
  }
  const auto status = client.call<messages::HaywardStatusResponse>(messages::HaywardStatusRequest{}, 0);
  const std::string version(status ? status->version : "");
  return {implementation, version, version.empty() ? "Hayward" : "Hayward " + version};
}

std::expected<FoundController, std::string> ask_in_turn(const ControllerAccess& access) {
  const auto notice = announce_search("the active controller", access.servers);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(access.timeout_ms);
  std::map<std::string, std::string> problems;
  std::vector<std::string> addresses = access.addresses();
  do {
    for (const std::string& address : std::exchange(addresses, {})) {
      auto client = Client::connect(address, access.timeout_of_one_ms(), access.security);
      auto found = client ? find_active(*client, address) : std::unexpected(client.error().line);
      if (found) return found;
      problems[address] = found.error();
      if (client && client->usable()) addresses.push_back(address);
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  } while (!addresses.empty() && std::chrono::steady_clock::now() < deadline);
  std::string text;
  for (const auto& [address, problem] : problems) text += (text.empty() ? "" : ". ") + problem;
  return std::unexpected(text);
}

}  // namespace

std::expected<FoundController, std::string> find_controller(const ControllerAccess& access) {
  const ClientSecurity& security = access.security;
  auto found = ask_in_turn(access);
  if (!found) return std::unexpected(access.with_sources(found.error()));
  auto active = Client::connect(found->address, access.timeout_ms, security);
  if (!active) return std::unexpected(access.with_sources(active.error().line));
  found->fetch_version = fetch_version(*active);
  found->target.address.length = active->peer_address(found->target.address.storage);
  found->identity = identify(*active, found->address);
  found->target.tls = security.tls;
  found->target.login = security.login;
  found->target.host = host_of(found->address);
  return found;
}

}  // namespace hayward::tools
