// Reads the responses of other replicas to raft requests. Their content is not trusted: a response that cannot be
// decoded counts as a failed request, and a response that names a second leader for the same epoch is ignored.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine/core/raft/state/context.h"
#include "schemas/runtime/reader.h"

namespace hayward::core::raft {

// Decodes a response; nullopt if it is malformed.
template <class Response>
std::optional<Response> read_answer(Context& context, const PeerReply& reply) {
  Response response;
  Reader reader(reply.body);
  if (!decode(reader, reply.api_version, context.arena, response)) return std::nullopt;
  return response;
}

// The endpoints of `node` in a response; empty if the response has none.
template <class Response>
std::vector<Endpoint> endpoints_of(const Context& context, const Response& response, NodeId node) {
  std::vector<Endpoint> endpoints;
  for (const auto& each : response.node_endpoints) {
    if (each.node_id != node || each.host.empty() || each.port <= 0 || each.port > 65535) continue;
    endpoints.push_back({context.config.advertised.empty() ? "" : context.config.advertised.front().listener,
                         std::string(each.host), static_cast<std::uint16_t>(each.port), 0});
  }
  return endpoints;
}

// The only partition of a response; nullptr if it has none or several.
template <class Topics>
auto* only_partition(Topics& topics) {
  using Pointer = decltype(&topics[0].partitions[0]);
  if (topics.size() != 1 || topics[0].partitions.size() != 1) return Pointer{nullptr};
  return &topics[0].partitions[0];
}

// Updates epoch and leader from a response to Vote, BeginQuorumEpoch or EndQuorumEpoch.
template <class Response, class Partition>
bool note_leader_in(Context& context, const Response& response, const Partition& partition) {
  return note_leader(context, partition.leader_epoch, partition.leader_id,
                     endpoints_of(context, response, partition.leader_id));
}

// Describes an error response for the log, as the end of a sentence that begins with the peer's name. `partition` may
// be nullptr.
template <class Response, class Partition>
std::string describe_response(const std::optional<Response>& response, const Partition* partition) {
  if (!response) return "sends a response that cannot be decoded";
  if (response->error_code == ErrorCode::inconsistent_cluster_id) {
    return "belongs to another cluster (INCONSISTENT_CLUSTER_ID)";
  }
  if (partition == nullptr || response->error_code != ErrorCode::none) {
    return "answers " + std::string(name(response->error_code));
  }
  return "answers " + std::string(name(partition->error_code));
}

}  // namespace hayward::core::raft
