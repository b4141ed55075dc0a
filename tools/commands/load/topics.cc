// See topics.h.
#include "tools/commands/load/topics.h"

#include <algorithm>

#include "schemas/messages/create_topics_request.h"
#include "tools/commands/load/frame.h"

namespace hayward::tools {
namespace {

constexpr std::int16_t create_topics_version = 7;

}  // namespace

std::vector<NodeId> Placement::replicas(std::uint64_t n, std::int16_t replication_factor) const {
  std::vector<NodeId> result;
  const std::uint64_t brokers = killed.size();
  const std::uint64_t round = n / brokers;
  const auto wanted = std::min<std::uint64_t>(brokers, static_cast<std::uint64_t>(replication_factor));
  for (std::uint64_t i = 0; i < wanted; ++i) {
    // The first replica is the leader. The brokers in `killed` take turns as the leader. A follower is the broker that
    // comes `step` places after the leader in `killed`. The steps change when every broker has had its turn, so that
    // each leader then gets other followers.
    const std::uint64_t step = i == 0 ? 0 : 1 + (round + i - 1) % (brokers - 1);
    result.push_back(killed[(n + step) % brokers]);
  }
  // For 100 successive partitions, n * 37 % 100 takes each value from 0 to 99 once, because 37 and 100 have no common
  // factor. So exactly `survivors_percent` of them keep a replica.
  const bool has_survivor = !alive.empty() && n * 37 % 100 < survivors_percent;
  if (has_survivor && result.size() > 1) result.pop_back();
  if (has_survivor) result.push_back(alive[n % alive.size()]);
  return result;
}

Bytes CreateTopicsWork::request(std::size_t) {
  const std::string name = options_.prefix + std::to_string(sent_++);
  arena_.reset();
  messages::CreateTopicsRequest request;
  auto& topic = request.topics.push_back(arena_);
  topic.name = name;
  if (options_.placement.killed.empty()) {
    topic.num_partitions = options_.partitions;
    topic.replication_factor = options_.replication_factor;
  } else {
    topic.num_partitions = -1;
    topic.replication_factor = -1;
    for (std::int32_t i = 0; i < options_.partitions; ++i) {
      auto& assignment = topic.assignments.push_back(arena_);
      assignment.partition_index = PartitionIndex{i};
      assignment.broker_ids =
          Array<NodeId>::copy(arena_, options_.placement.replicas(partitions_placed_++, options_.replication_factor));
    }
  }
  request.timeout_ms = 30000;
  frame_ = load_frame(request, create_topics_version);
  return frame_;
}

// Most of a response is the topic's settings, which come after the error code. Decoding them would cost more than all
// other work for a request outside the kernel.
std::optional<ErrorCode> CreateTopicsWork::handle_response(std::size_t, Bytes body) {
  Reader reader(body);
  reader.read_i32();  // the throttle time
  const std::int32_t topics = reader.read_count(true, 1);
  reader.read_undecoded_string(true);  // the name
  reader.read_uuid();
  const auto error = static_cast<ErrorCode>(reader.read_i16());
  if (!reader.ok() || topics != 1) return std::nullopt;
  return error;
}

}  // namespace hayward::tools
