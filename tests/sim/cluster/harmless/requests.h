// The requests of the users and the old clients of a HarmlessWorld, as frames.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/prng.h"
#include "engine/core/node/node.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::sim {

// Creates the topic with this number. `partitions` has the replicas of each partition.
Buffer topic_creation(std::size_t number, const std::vector<std::vector<NodeId>>& partitions,
                      const std::map<std::string, std::string>& configs = {});
// Creates `count` ACLs, with numbers from `first` on.
Buffer acl_creation(std::size_t first, std::size_t count);

// Each request that only reads, in the form with the most work, and the two changes that search all ACLs or partitions.
// The cluster has `topics` topics.
std::vector<Buffer> largest_reads(std::size_t topics);

// A Fetch with this id from any position: from the start, from the leader's end, or beyond it.
Buffer fetch_from_anywhere(NodeId sender, const core::NodeView& leader, Prng& prng);
// A Fetch with this id from the high watermark, which is what a living broker sends.
Buffer ordinary_fetch(NodeId sender, const core::NodeView& leader);
// A request of an earlier process of this broker or voter, which has an outdated epoch.
Buffer outdated_request(NodeId broker, BrokerEpoch broker_epoch, NodeId voter, const core::NodeView& leader,
                        Prng& prng);

}  // namespace hayward::sim
