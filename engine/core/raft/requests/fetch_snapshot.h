// The leader's side of FetchSnapshot (59): sends a part of a snapshot file.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include <cstdint>

#include "engine/core/raft/state/rpc_context.h"
#include "schemas/messages/fetch_snapshot_request.h"
#include "schemas/messages/fetch_snapshot_response.h"
#include "schemas/runtime/ids.h"

namespace hayward::core::raft {

// `hayward history` reads the leader's old files by naming this prefix and a file instead of the topic; see
// LogPort::read_history(). No topic can have such a name, so Java and earlier releases answer that they do not know it.
inline constexpr std::string_view history_file_prefix = "hayward.history:";

struct SnapshotPiece {
  messages::FetchSnapshotResponse response;  // without the bytes of the snapshot
  SnapshotId id{};
  std::int64_t position = 0;
  std::int32_t length = 0;  // 0: nothing to read, because of an error or because the request asks for no bytes
  std::optional<std::string> history_file{};
};

// If the snapshot cannot be sent, the response has the error code that Kafka's protocol defines for the reason, such as
// SNAPSHOT_NOT_FOUND. (Because of a bug, a Java leader sends UNKNOWN_SERVER_ERROR for every reason.)
SnapshotPiece fetch_snapshot(const StateView& view, const RequestInfo& call,
                             const messages::FetchSnapshotRequest& request);

}  // namespace hayward::core::raft
