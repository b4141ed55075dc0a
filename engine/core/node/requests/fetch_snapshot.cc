// See fetch_snapshot.h.
#include "engine/core/node/requests/fetch_snapshot.h"

#include <utility>

#include "engine/core/control/request/access.h"
#include "engine/core/encode_response.h"
#include "engine/core/node/requests/fetch.h"
#include "engine/core/raft/requests/fetch_snapshot.h"

namespace hayward::core {
namespace {

// A voter that downloads a snapshot sends no Fetch requests. So this request must show the leader that the voter is
// alive.
void note_contact(RaftState& raft, const messages::FetchSnapshotRequest& request, const Time& now) {
  raft::Leader* leader = raft.quorum.leading();
  if (leader == nullptr || request.topics.empty() || request.topics[0].partitions.empty()) return;
  const auto& partition = request.topics[0].partitions[0];
  if (partition.current_leader_epoch != raft.quorum.epoch()) return;
  leader->note_contact({request.replica_id, partition.replica_directory_id}, raft.voters.last(), now.mono);
}

}  // namespace

void handle_fetch_snapshot(NodeState& node, const Request& request, Decision access, const Time& now, Effects& out) {
  messages::FetchSnapshotRequest body;
  Reader reader(request.body);
  if (!decode(reader, request.api_version, node.arena, body)) {
    out.push_back(CloseConnection{request.connection, "malformed FetchSnapshot"});
    return;
  }
  if (access != Decision::allowed || must_send_away(node.raft, body.replica_id)) {
    messages::FetchSnapshotResponse response;
    response.error_code =
        access == Decision::allowed ? ErrorCode::broker_not_available : access_error_code(access, request.api_key);
    node.sent_errors.add_errors_of(response);
    node.reply_without_epoch(
        {request.connection, encode_response(request.correlation_id, request.api_version, response)}, out);
    return;
  }
  const raft::RequestInfo call{request.api_version, request.listener, node.arena};
  note_contact(node.raft, body, now);
  raft::SnapshotPiece piece = raft::fetch_snapshot(node.raft_view(), call, body);
  if (piece.length == 0) {
    node.sent_errors.add_errors_of(piece.response);
    out.push_back(
        Reply{request.connection, encode_response(request.correlation_id, request.api_version, piece.response)});
    return;
  }
  auto& bytes = piece.response.topics[0].partitions[0].unaligned_records;
  SplitAnswer split = split_answer(request.correlation_id, request.api_version, piece.response, bytes);
  const raft::ReplicaKey replica{body.replica_id, body.topics[0].partitions[0].replica_directory_id};
  out.push_back(ReplyWithSnapshotBytes{request.connection, std::move(split.head), std::move(split.tail), piece.id,
                                       piece.position, piece.length, node.raft.voters.last().has(replica),
                                       std::move(piece.history_file)});
}

}  // namespace hayward::core
