// See log_end.h.
#include "tools/commands/load/log_end.h"

#include "schemas/messages/describe_quorum_response.h"
#include "tools/commands/load/frame.h"
#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools {
namespace {

constexpr std::int16_t describe_quorum_version = 2;

}  // namespace

Bytes LogEndWork::request(std::size_t) {
  sent_ = true;
  arena_.reset();
  const auto request = describe_quorum_request(arena_);
  frame_ = load_frame(request, describe_quorum_version);
  return frame_;
}

std::optional<ErrorCode> LogEndWork::handle_response(std::size_t, Bytes body) {
  answered_ = true;
  arena_.reset();
  messages::DescribeQuorumResponse response;
  Reader reader(body);
  if (!decode(reader, describe_quorum_version, arena_, response)) return std::nullopt;
  if (response.error_code != ErrorCode::none) return response.error_code;
  if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1) return std::nullopt;
  const auto& partition = response.topics[0].partitions[0];
  high_watermark_ = partition.high_watermark;
  leader_epoch_ = partition.leader_epoch;
  return partition.error_code;
}

}  // namespace hayward::tools
