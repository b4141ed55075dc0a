// See broker_addresses.h.
#include "engine/core/node/brokers/broker_addresses.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "engine/core/node/node_state.h"
#include "schemas/messages/hayward_broker_addresses_request.h"
#include "schemas/runtime/reader.h"
#include "schemas/runtime/writer.h"

namespace hayward::core {
namespace {

using messages::HaywardBrokerAddressesRequest;
using messages::HaywardBrokerAddressesResponse;

constexpr std::int64_t first_address_pause_ns = ms_to_ns(100);
constexpr std::int64_t unsettled_pause_ns = ms_to_ns(1000);
constexpr std::int64_t longest_address_pause_ns = ms_to_ns(30'000);

bool is_loopback(const ClientAddress& address) {
  constexpr ClientAddress v6{.bytes = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}, .length = 16};
  return address.length == 4 ? address.bytes[0] == 127 : address == v6;
}

}  // namespace

HaywardBrokerAddressesResponse broker_addresses(const BrokerWatch& watch, const ClientAddress& standby, Arena& arena) {
  HaywardBrokerAddressesResponse response;
  watch.for_each_address([&](const BrokerIncarnation& broker, const ClientAddress& address, WindowScale proven_scale) {
    // On another machine, a loopback address would lead to another broker.
    if (is_loopback(address) && !is_loopback(standby)) return;
    auto& row = response.brokers.push_back(arena);
    row.broker_id = broker.id;
    row.broker_epoch = broker.epoch;
    row.address = std::as_bytes(std::span(address.bytes)).first(address.length);
    row.proven_scale = proven_scale;
  });
  return response;
}

Offset confirm_settled_offset(NodeState& node) {
  SettledOffset& settled = node.brokers.settled;
  if (!node.active) return settled.get();
  Offset lowest{node.raft.committed.value - 1};
  for (const auto& [id, broker] : node.image.cluster().brokers()) {
    const Offset applied = std::max(node.brokers.lives.of({id, broker.epoch}).metadata_offset, settled.get());
    if (!broker.fenced && applied < node.image.role_changes().last_of(id)) lowest = std::min(lowest, applied);
  }
  settled.confirm(lowest);
  return settled.get();
}

MonoTime AddressRequests::poll(NodeState& node, const Time& now, Effects& out) {
  const BrokerWatch& watch = node.brokers.watch;
  const auto* follower = node.raft.quorum.as<raft::Follower>();
  if (in_flight_ || follower == nullptr || !follower->fetched || node.stopping) return mono_never;
  if (!watch.misses_addresses() && !watch.has_watch_connections()) return mono_never;
  const bool has_new_leader = std::exchange(epoch_, node.raft.quorum.epoch()) != node.raft.quorum.epoch();
  if (std::exchange(addresses_missed_, watch.addresses_missed()) != watch.addresses_missed() || has_new_leader)
    pause_ns_ = first_address_pause_ns;
  MonoTime at = asked_at_ + (watch.misses_addresses() ? pause_ns_ : longest_address_pause_ns);
  if (node.image.role_changes().last() > node.brokers.settled.get()) at = std::min(at, asked_at_ + unsettled_pause_ns);
  if (now.mono < at) return at;
  const Endpoint* endpoint = raft::endpoint_to_use(node.raft_context(now, out), follower->leader_endpoints);
  if (endpoint == nullptr || !node.raft.quorum.is_voter()) return mono_never;
  const HaywardBrokerAddressesRequest request;
  Buffer body(encoded_size(request, 0));
  Writer writer(body);
  encode(writer, request, 0);
  out.push_back(SendToPeer{follower->leader, *endpoint, HaywardBrokerAddressesRequest::api_key, 0, 0, std::move(body)});
  in_flight_ = true;
  asked_at_ = now.mono;
  pause_ns_ = std::min(2 * pause_ns_, longest_address_pause_ns);
  return mono_never;
}

void AddressRequests::answered(NodeState& node, const PeerReply& reply, Effects& out) {
  in_flight_ = false;
  HaywardBrokerAddressesResponse response;
  Reader reader(reply.body);
  if (reply.failed || !decode(reader, reply.api_version, node.arena, response)) return;
  node.brokers.settled.confirm(response.settled_offset);
  for (const auto& row : response.brokers) {
    if (row.address.size() != 4 && row.address.size() != 16) continue;
    ClientAddress address{.length = static_cast<std::uint8_t>(row.address.size())};
    std::memcpy(address.bytes.data(), row.address.data(), row.address.size());
    node.brokers.watch.learn_address({row.broker_id, row.broker_epoch}, address, row.proven_scale, out);
  }
}

}  // namespace hayward::core
