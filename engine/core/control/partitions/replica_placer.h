// Chooses brokers for new partitions. As in Kafka, the replicas of a partition and the leaders of a topic take the
// racks in turn, and the first replica is always on an active broker.
// Owner: engine/core/control; lives for one operation. Runs on shard 0.
//
// A placement lasts, but the load of a broker does not: one that has just restarted leads nothing for minutes. So, as
// in Kafka, the choice depends only on the brokers' registrations and on chance, and never on existing partitions.
//
// One thing differs from Kafka. The second replica, which leads when the first one fails, is not always the leader's
// neighbour: a topic begins at a random distance, and each further partition of a leader takes the next broker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "engine/base/prng.h"
#include "engine/core/control/request/context.h"
#include "engine/core/image/rack_layout.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class ReplicaPlacer {
 public:
  // Every registered broker may get replicas, unless all its directories are cordoned or it is being unregistered.
  // Fenced brokers may get replicas too. Otherwise, no topic with a replica on every broker could be created while one
  // broker restarts. Brokers that are being drained get replicas only if they are needed (draining_brokers.cc).
  // A demoted broker comes last among the replicas, unless no other broker can lead. It stays a follower, because a
  // demotion is usually short, and a placement that avoids the broker could use fewer racks for good.
  explicit ReplicaPlacer(const HandlerContext& context);
  // Uses all brokers of `own_layout`, or those of `cluster` if it is null, and ignores their marks.
  ReplicaPlacer(Prng& prng, const Cluster& cluster, std::unique_ptr<RackLayout> own_layout);

  // Returns Kafka's error text for INVALID_REPLICATION_FACTOR if no partition can get so many replicas.
  std::optional<std::string> check(std::int32_t replication_factor) const;
  // Chooses the replicas of `partitions` new partitions. The first replica of each partition is its preferred leader.
  // Fails only with the error of check().
  std::expected<std::vector<std::vector<NodeId>>, std::string> place(std::size_t partitions,
                                                                     std::int32_t replication_factor);

 private:
  // In a round, each active broker becomes a leader once. A round consists of passes, which take each rack once.
  // avoid_as_leaders() takes brokers out of the rounds.
  using Rack = RackLayout::Rack;
  struct RackRound {
    std::size_t left = 0;     // the first `left` candidates of the rack have not led in this round
    std::uint64_t round = 0;  // the round for which `left` is valid
    std::size_t avoided = 0;  // the last `avoided` candidates of the rack never lead
  };
  struct Position {
    std::size_t rack = 0;
    std::size_t index = 0;  // of Rack::active
  };

  void avoid_as_leaders(std::vector<NodeId> demoted);
  ReplicaPlacer& without_spared_brokers(std::size_t replication_factor);
  std::vector<std::vector<NodeId>> choose(std::size_t partitions, std::size_t replication_factor);
  void begin_round();
  Position take_leader();
  // Successive values of `turn` give the second replica to each possible broker in turn.
  std::vector<NodeId> with_followers(Position leader, std::size_t turn, std::size_t replication_factor) const;

  Prng& prng_;
  const Cluster& cluster_;
  const std::unique_ptr<RackLayout> own_layout_;  // only while brokers are leaving, which the image does not know yet
  const RackLayout& layout_;
  std::vector<RackRound> rounds_;
  // An index of Rack::active for each active broker. Those of a rack begin at Rack::first.
  std::vector<std::uint32_t> candidates_;
  // The racks with active brokers. The first racks_in_round_ of them have candidates left, and the first
  // racks_in_pass_ were not taken in this pass.
  std::vector<std::size_t> leading_racks_;
  std::size_t racks_in_round_ = 0;
  std::size_t racks_in_pass_ = 0;
  std::uint64_t round_ = 0;
  const std::size_t active_brokers_;
  std::size_t leaders_in_round_ = active_brokers_;

  std::vector<NodeId> demoted_;  // in ascending order
  std::vector<NodeId> draining_;
  std::span<const NodeId> ineligible_;
  std::span<const NodeId> unregistering_;
  std::map<std::size_t, std::unique_ptr<ReplicaPlacer>> sparing_placers_;  // by replication factor
};

// Returns the draining brokers that a placement can do without (draining_brokers.cc).
// `layout` has at least `replication_factor` brokers, of which one is active. The same is true without the returned
// brokers. `draining` and the result are in ascending order.
std::vector<NodeId> spared_brokers(const RackLayout& layout, std::span<const NodeId> draining,
                                   std::size_t replication_factor);

}  // namespace hayward::core
