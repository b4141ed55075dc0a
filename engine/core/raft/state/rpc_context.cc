// See rpc_context.h.
#include "engine/core/raft/state/rpc_context.h"

#include <algorithm>

namespace hayward::core::raft {

namespace {

const Endpoint* on_listener(const std::vector<Endpoint>& endpoints, std::string_view listener) {
  const auto at =
      std::find_if(endpoints.begin(), endpoints.end(), [&](const Endpoint& e) { return e.listener == listener; });
  return at == endpoints.end() ? nullptr : &*at;
}

}  // namespace

const Endpoint* own_endpoint(const StateView& view, std::string_view listener) {
  return on_listener(view.config.advertised, listener);
}

const Endpoint* leader_endpoint(const StateView& view, std::string_view listener) {
  const NodeId leader = view.quorum.leader();
  if (leader == no_node) return nullptr;
  if (leader == view.quorum.self().id) return own_endpoint(view, listener);
  const std::vector<Endpoint>* announced = view.quorum.leader_endpoints();
  const Endpoint* endpoint = announced == nullptr ? nullptr : on_listener(*announced, listener);
  if (endpoint != nullptr) return endpoint;
  const Voter* voter = view.voters.last().find(leader);
  return voter == nullptr ? nullptr : on_listener(voter->endpoints, listener);
}

ErrorCode check_leader_request(const StateView& view, Epoch epoch) {
  if (epoch < view.quorum.epoch()) return ErrorCode::fenced_leader_epoch;
  if (epoch > view.quorum.epoch()) return ErrorCode::unknown_leader_epoch;
  if (view.quorum.leading() == nullptr) return ErrorCode::not_leader_or_follower;
  return view.stopping ? ErrorCode::broker_not_available : ErrorCode::none;
}

}  // namespace hayward::core::raft
