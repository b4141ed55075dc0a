// See target.h.
#include "tools/commands/load/target.h"

#include <chrono>
#include <utility>

#include "engine/base/address_of.h"
#include "engine/core/metadata_version.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/hayward_status_request.h"
#include "schemas/messages/hayward_status_response.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/base/wait.h"

namespace hayward::tools {
namespace {

constexpr std::int16_t oldest_fetch = 17, newest_fetch = 18;
constexpr std::int64_t recently_ms = 10'000;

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

// A Java controller that has just started leads before it has read its metadata, and does not tell its cluster id yet.
Leader find_leader_with_cluster_id(const LeaderSearchOptions& search) {
  for (Wait wait(std::chrono::milliseconds(search.timeout_ms));;) {
    auto leader = find_leader(search);
    if (!leader) throw Stop(exit_unavailable, leader.error().line);
    if (leader->told_cluster_id) return std::move(*leader);
    if (wait.again()) continue;
    throw Stop(exit_unavailable,
               search.with_sources(leader->address + ": expected a controller that tells its cluster id, found a "
                                                     "broker, or a user without the right ALTER on the cluster"));
  }
}

}  // namespace

FoundController find_controller(const LeaderSearchOptions& search) {
  const Leader leader = find_leader_with_cluster_id(search);
  FoundController found{.address = leader.address, .cluster_id = leader.view.cluster_id};
  for (const auto* group : {&leader.view.voters, &leader.view.observers}) {
    for (const ReplicaView& node : *group) {
      // The given address may be that of a load balancer, which leads other connections to other controllers.
      if (node.id == leader.view.leader && !node.address.empty()) found.address = node.address;
      if (node.voter || !node.address.empty()) found.controller_ids.push_back(node.id.value);
      // Every running broker fetches the log, so the leader lists it as an observer.
      if (!node.voter && node.fetched_ago_ms.value_or(0) < recently_ms) found.has_running_brokers = true;
    }
  }
  auto active = Client::connect(found.address, search.timeout_ms, search.security);
  if (!active) throw Stop(exit_unavailable, search.with_sources(active.error().line));
  found.fetch_version = fetch_version(*active);
  found.identity = identify(*active, found.address);
  found.target = {{}, search.security.tls, std::string(host_of(found.address)), search.security.login};
  found.target.address.length = active->peer_address(found.target.address.storage);
  return found;
}

}  // namespace hayward::tools
