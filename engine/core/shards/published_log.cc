// See published_log.h.
#include "engine/core/shards/published_log.h"

#include <utility>

namespace hayward::core {

void PublishedLog::update(bool active, const NodeConfig& config, Epoch epoch, const raft::VoterHistory& voters,
                          const std::set<NodeId>& suspects, Offset high_watermark, Offset log_start,
                          std::vector<NodeId> awaited, Effects& out) {
  if (leader_ && (!active || leader_->epoch != epoch)) {
    leader_.reset();
    out.push_back(PublishLog{});
  }
  if (!active) return;
  const bool same_leader = leader_ && voters_offset_ == voters.last_offset() && suspects_ == suspects;
  if (same_leader && high_watermark_ == high_watermark && log_start_ == log_start) return;
  if (!same_leader) {
    suspects_ = suspects;
    std::set<NodeId> listed = suspects;
    for (const NodeId id : voters.last().ids()) listed.insert(id);
    leader_ =
        std::make_shared<const LeaderFacts>(LeaderFacts{.id = config.node_id,
                                                        .epoch = epoch,
                                                        .cluster_id = config.cluster_id,
                                                        .endpoints = config.advertised,
                                                        .voters = std::vector<NodeId>(listed.begin(), listed.end()),
                                                        .max_bytes = config.max_batch_bytes});
    voters_offset_ = voters.last_offset();
  }
  high_watermark_ = high_watermark;
  log_start_ = log_start;
  out.push_back(PublishLog{leader_, high_watermark, log_start, std::move(awaited)});
}

}  // namespace hayward::core
