#include "tests/unit/tools/commands/recovery/java_leader.h"

#include <poll.h>

#include <algorithm>

#include "schemas/messages/api_keys.h"
#include "schemas/messages/api_versions_response.h"
#include "schemas/messages/describe_cluster_response.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/messages/fetch_snapshot_request.h"
#include "schemas/messages/fetch_snapshot_response.h"
#include "schemas/messages/request_header.h"
#include "schemas/runtime/assert.h"
#include "schemas/runtime/codec.h"

namespace hayward::tools::recovery {
namespace {

using messages::ApiKey;

template <class Response>
Buffer response_frame(const messages::RequestHeader& header, const Response& response) {
  const bool has_tags = header.request_api_key != static_cast<std::int16_t>(ApiKey::api_versions);
  const std::size_t header_bytes = has_tags ? 9 : 8;
  Buffer frame(header_bytes + encoded_size(response, header.request_api_version));
  Writer writer(frame);
  writer.write_i32(static_cast<std::int32_t>(frame.size() - 4));
  writer.write_i32(header.correlation_id);
  if (has_tags) writer.write_uvarint(0);
  encode(writer, response, header.request_api_version);
  return frame;
}

messages::ApiVersionsResponse java_versions(Arena& arena) {
  messages::ApiVersionsResponse response;
  for (const ApiKey key : {ApiKey::fetch, ApiKey::fetch_snapshot, ApiKey::describe_quorum, ApiKey::describe_cluster,
                           ApiKey::broker_heartbeat})
    response.api_keys.push_back(arena, {static_cast<std::int16_t>(key), 0, 17});
  return response;
}

messages::DescribeQuorumResponse quorum_of(const LeaderState& state, Arena& arena) {
  messages::DescribeQuorumResponse response;
  auto& partition = response.topics.push_back(arena).partitions.push_back(arena);
  partition.leader_id = model_voter;
  partition.leader_epoch = state.log.epoch();
  partition.high_watermark = state.high_watermark;
  partition.current_voters.push_back(arena, {model_voter, {}, state.log.end()});
  return response;
}

messages::DescribeClusterResponse cluster_of(const LeaderState& state) {
  messages::DescribeClusterResponse response;
  if (state.tells_cluster_id) response.cluster_id = state.cluster_id;
  else response.error_code = ErrorCode::cluster_authorization_failed;
  return response;
}

messages::FetchSnapshotResponse part_of_snapshot(const LeaderState& state,
                                                 const messages::FetchSnapshotRequest& request, Arena& arena) {
  const auto& asked = request.topics[0].partitions[0];
  const std::string whole = state.log.snapshot(asked.snapshot_id.end_offset);
  messages::FetchSnapshotResponse response;
  auto& part = response.topics.push_back(arena).partitions.push_back(arena);
  part.size = std::ssize(whole);
  part.position = asked.position;
  part.unaligned_records =
      as_bytes(arena.copy(whole.substr(static_cast<std::size_t>(asked.position), state.fetch_bytes)));
  return response;
}

bool receive_all(int fd, Buffer& buffer) {
  return ::recv(fd, buffer.data(), buffer.size(), MSG_WAITALL) == std::ssize(buffer);
}

}  // namespace

JavaLeader::JavaLeader() {
  HAYWARD_ASSERT(::listen(port_.fd(), 16) == 0, "the port is reserved");
  thread_ = std::thread([this] { serve(); });
}

JavaLeader::~JavaLeader() {
  ::shutdown(port_.fd(), SHUT_RDWR);
  thread_.join();
}

void JavaLeader::change(const std::function<void(LeaderState&)>& change) {
  const std::scoped_lock lock(mutex_);
  change(state_);
}

LeaderState JavaLeader::state() {
  const std::scoped_lock lock(mutex_);
  return state_;
}

void JavaLeader::serve() {
  std::vector<pollfd> sockets{{port_.fd(), POLLIN, 0}};
  while (::poll(sockets.data(), sockets.size(), -1) < 0 || (sockets[0].revents & POLLHUP) == 0) {
    std::erase_if(sockets, [this](const pollfd& socket) {
      return socket.fd != port_.fd() && socket.revents != 0 && !answer_one(socket.fd);
    });
    if (sockets[0].revents != 0) sockets.push_back({::accept4(port_.fd(), nullptr, nullptr, SOCK_CLOEXEC), POLLIN, 0});
  }
  for (std::size_t i = 1; i < sockets.size(); ++i) ::close(sockets[i].fd);
}

// Closes the connection and returns false if the client has gone.
bool JavaLeader::answer_one(int fd) {
  if (Buffer size(4); receive_all(fd, size)) {
    if (Buffer frame(static_cast<std::size_t>(Reader(size).read_i32())); receive_all(fd, frame)) {
      const Buffer response = answer(frame);
      if (::send(fd, response.data(), response.size(), MSG_NOSIGNAL) == std::ssize(response)) return true;
    }
  }
  ::close(fd);
  return false;
}

Buffer JavaLeader::answer(Bytes frame) {
  const std::scoped_lock lock(mutex_);
  Arena arena;
  Reader reader(frame);
  const auto read = [&](auto message, std::int16_t version) {
    HAYWARD_ASSERT(decode(reader, version, arena, message), "the tools send valid requests");
    return message;
  };
  const auto header = read(messages::RequestHeader{}, 2);
  const auto key = static_cast<ApiKey>(header.request_api_key);
  if (key == ApiKey::api_versions) return response_frame(header, java_versions(arena));
  if (key == ApiKey::describe_quorum) return response_frame(header, quorum_of(state_, arena));
  if (key == ApiKey::describe_cluster) return response_frame(header, cluster_of(state_));
  if (key == ApiKey::fetch_snapshot) {
    const auto request = read(messages::FetchSnapshotRequest{}, header.request_api_version);
    return response_frame(header, part_of_snapshot(state_, request, arena));
  }
  const auto request = read(messages::FetchRequest{}, header.request_api_version);
  messages::FetchResponse response;
  if (request.cluster_id && *request.cluster_id != state_.cluster_id)
    response.error_code = ErrorCode::inconsistent_cluster_id;
  else response.responses.push_back(arena).partitions.push_back(arena, fetch(request.topics[0].partitions[0], arena));
  return response_frame(header, response);
}

messages::FetchResponse::PartitionData JavaLeader::fetch(const messages::FetchRequest::FetchPartition& asked,
                                                         Arena& arena) {
  const ModelLog& log = state_.log;
  const Offset offset = asked.fetch_offset, start = state_.log_start;
  const Epoch epoch = asked.last_fetched_epoch;
  messages::FetchResponse::PartitionData data;
  if (asked.current_leader_epoch != log.epoch()) {
    data.error_code = ErrorCode::fenced_leader_epoch;
    return data;
  }
  data.high_watermark = state_.high_watermark;
  data.log_start_offset = start;
  const Epoch first_epoch = start > Offset{0} ? log.snapshot_id(start).epoch : Epoch{0};
  const bool is_too_old = offset < start || epoch < first_epoch || (offset == start && epoch != first_epoch);
  if (state_.snapshot_end > Offset{0} && (offset == Offset{0} || is_too_old)) {
    data.snapshot_id = {state_.snapshot_end, log.snapshot_id(state_.snapshot_end).epoch};
    return data;
  }
  messages::FetchResponse::EpochEndOffset known;
  for (const ModelLog::Batch& batch : log.batches())
    if (batch.epoch <= epoch) known = {batch.epoch, batch.end};
  if (offset > Offset{0} && (known.epoch != epoch || known.end_offset < offset)) {
    data.diverging_epoch = known;
    return data;
  }
  // The limit can cut a batch in two.
  const std::string records = log.bytes(offset, log.end()).substr(0, state_.fetch_bytes);
  data.records = as_bytes(arena.copy(records));
  if (records.size() > log.bytes(offset, state_.high_watermark).size()) ++state_.uncommitted_answers;
  if (!state_.script || offset < state_.high_watermark) return data;
  if (state_.script->empty()) {
    data.error_code = ErrorCode::cluster_authorization_failed;
    return data;
  }
  state_.script->front()(state_);
  state_.script->pop_front();
  return data;
}

}  // namespace hayward::tools::recovery
