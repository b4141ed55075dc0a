// The client of a simulated quorum; see QuorumClient.
#include <utility>

#include "schemas/messages/add_raft_voter_request.h"
#include "schemas/messages/add_raft_voter_response.h"
#include "schemas/messages/api_keys.h"
#include "schemas/messages/controller_registration_request.h"
#include "schemas/messages/controller_registration_response.h"
#include "schemas/messages/hayward_transfer_request.h"
#include "schemas/messages/hayward_transfer_response.h"
#include "schemas/messages/remove_raft_voter_request.h"
#include "schemas/messages/remove_raft_voter_response.h"
#include "tests/sim/brokers/frames.h"
#include "tests/sim/cluster/sim_cluster.h"
#include "tests/sim/quorum/quorum_world.h"

namespace hayward::sim {

QuorumClient::QuorumClient(SimPort& port, const std::vector<std::unique_ptr<Machine>>& controllers, Judge& judge,
                           Story& story)
    : controllers_(controllers),
      judge_(judge),
      story_(story),
      connections_(port, {1}, 1,
                   {.received = [this](auto connection, Bytes frame) { received(connection, frame); },
                    .ended = [this](auto connection) { calls_.erase(connection); }}) {}

// --- requests

void QuorumClient::send(Call call, Bytes frame) {
  const auto idle = idle_.extract(call.to);
  const Connections::Number connection = idle ? idle.mapped() : ++last_connection_;
  connections_.send(connection, frame, static_cast<Host>(call.to));
  calls_[connection] = std::move(call);
}

template <class Request>
void QuorumClient::ask_all(const Request& request, const Buffer& mark) {
  const Buffer frame = request_frame(request, Request::max_version, 1);
  for (const auto& controller : controllers_) {
    if (controller->serves()) send({controller->id(), Request::api_key, mark}, frame);
  }
}

// Each write contains a unique mark. When the write is acknowledged, the committed log must contain this mark.
void QuorumClient::write() {
  Arena arena;
  messages::ControllerRegistrationRequest request;
  request.controller_id = NodeId{static_cast<std::int32_t>(1000 + writes_ % 20)};
  request.incarnation_id = IncarnationId{Uuid{0x5eed'0000'0000'0000ull, ++writes_}};
  request.listeners.push_back(arena, {"CONTROLLER", "elsewhere", 9093, 0});
  Buffer mark(16);
  Writer(mark).write_uuid(request.incarnation_id.value);
  judge_.oracle().expect(mark);
  ask_all(request, mark);
}

void QuorumClient::add_voter(Id id, bool ack_when_committed) {
  Arena arena;
  messages::AddRaftVoterRequest request;
  request.cluster_id = std::nullopt;
  request.timeout_ms = 2000;
  request.voter_id = NodeId{id};
  request.voter_directory_id = directory_of(id);
  const core::Endpoint endpoint = endpoint_of(id);
  request.listeners.push_back(arena, {endpoint.listener, endpoint.host, endpoint.port});
  request.ack_when_committed = ack_when_committed;
  ask_all(request);
}

void QuorumClient::remove_voter(Id id) {
  messages::RemoveRaftVoterRequest request;
  request.cluster_id = std::nullopt;
  request.voter_id = NodeId{id};
  request.voter_directory_id = directory_of(id);
  ask_all(request);
}

void QuorumClient::transfer(Epoch current, Id to) {
  messages::HaywardTransferRequest request;
  request.current_leader_epoch = current;
  request.voter_id = NodeId{to};
  ask_all(request);
}

void QuorumClient::repeat(Id from, const core::SendToPeer& request) {
  const std::string client_id = "raft-client-" + std::to_string(from);
  messages::RequestHeader header;
  header.request_api_key = request.api_key;
  header.request_api_version = request.api_version;
  header.client_id = client_id;
  const std::int16_t version = messages::find_api(request.api_key)->request_header_version(request.api_version);
  Buffer frame(encoded_size(header, version));
  Writer writer(frame);
  encode(writer, header, version);
  frame.insert(frame.end(), request.body.begin(), request.body.end());
  send({.to = id_of(request), .api_key = -1, .mark = {}}, frame);
}

// --- responses

template <class Response>
ErrorCode QuorumClient::error_in(Bytes frame) {
  Arena arena;
  Response response;
  if (!read_response(frame, Response::max_version, 1, arena, response))
    judge_.report("a client got a response that cannot be decoded");
  return response.error_code;
}

void QuorumClient::received(Connections::Number connection, Bytes frame) {
  using namespace messages;
  const auto entry = calls_.extract(connection);
  if (!entry) return judge_.report("a client got a response without a request");
  const Call& call = entry.mapped();
  if (!idle_.try_emplace(call.to, connection).second) connections_.close(connection);
  if (call.api_key == AddRaftVoterRequest::api_key) {
    if (error_in<AddRaftVoterResponse>(frame) == ErrorCode::none) story_.count("added voter");
  } else if (call.api_key == RemoveRaftVoterRequest::api_key) {
    if (error_in<RemoveRaftVoterResponse>(frame) == ErrorCode::none) story_.count("removed voter");
  } else if (call.api_key == HaywardTransferRequest::api_key) {
    if (error_in<HaywardTransferResponse>(frame) == ErrorCode::none) story_.count("transfer");
  } else if (call.api_key == ControllerRegistrationRequest::api_key) {
    write_answered(call.mark, error_in<ControllerRegistrationResponse>(frame));
  }
}

void QuorumClient::write_answered(const Buffer& mark, ErrorCode error) {
  if (error == ErrorCode::not_controller) return story_.count("refused write");
  if (error != ErrorCode::none)
    return judge_.report("a write failed with error " + std::to_string(static_cast<int>(error)));
  ++acknowledged_;
  judge_.oracle().acknowledged(mark);
}

}  // namespace hayward::sim
