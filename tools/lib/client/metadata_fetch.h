// The requests with which the tools read the metadata log. They have no replica id, so the leader does not track them.
#pragma once

#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/fetch_snapshot_request.h"
#include "tools/lib/client/client.h"

namespace hayward::tools {

inline constexpr std::int32_t metadata_fetch_bytes = 1 << 20;

inline messages::FetchRequest metadata_fetch(Epoch leader_epoch, Offset offset, Epoch last_epoch, Arena& arena) {
  messages::FetchRequest request;
  request.max_bytes = metadata_fetch_bytes;
  auto& topic = request.topics.push_back(arena);
  topic.topic_id = metadata_topic_id;
  auto& partition = topic.partitions.push_back(arena);
  partition.current_leader_epoch = leader_epoch;
  partition.fetch_offset = offset;
  partition.last_fetched_epoch = last_epoch;
  return request;
}

// Empty unless these topics of a response have exactly one partition.
auto only_partition(const auto& topics) {
  const bool has_one = topics.size() == 1 && topics[0].partitions.size() == 1;
  return has_one ? std::optional(topics[0].partitions[0]) : std::nullopt;
}

struct FetchedMetadata {
  ErrorCode error_code;  // of the whole response; the partition has its own
  std::optional<messages::FetchResponse::PartitionData> partition;
};

// The records are valid until the next call of `client`.
inline std::expected<FetchedMetadata, std::string> fetch_metadata(Client& client, const messages::FetchRequest& request,
                                                                  std::int16_t version) {
  const auto answer = client.call<messages::FetchResponse>(request, version);
  if (!answer) return std::unexpected(answer.error());
  return FetchedMetadata{answer->error_code, only_partition(answer->responses)};
}

// `end` and `epoch` are the id of the snapshot.
inline messages::FetchSnapshotRequest snapshot_fetch(Epoch leader_epoch, Offset end, Epoch epoch, std::int64_t position,
                                                     Arena& arena) {
  messages::FetchSnapshotRequest request;
  request.max_bytes = metadata_fetch_bytes;
  auto& topic = request.topics.push_back(arena);
  topic.name = "__cluster_metadata";
  auto& partition = topic.partitions.push_back(arena);
  partition.current_leader_epoch = leader_epoch;
  partition.snapshot_id.end_offset = end;
  partition.snapshot_id.epoch = epoch;
  partition.position = position;
  return request;
}

}  // namespace hayward::tools
