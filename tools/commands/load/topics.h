// CreateTopics requests with one topic each. The names are a prefix and a number. Either the controller places the
// replicas, or this tool places them on the brokers that the `kill` phase will stop.
// Owner: `hayward load`. Only one thread may use it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "schemas/runtime/arena.h"
#include "schemas/runtime/ids.h"
#include "tools/commands/load/phase.h"

namespace hayward::tools {

// Places replicas on the brokers that the `kill` phase will stop, so that partitions lose all their replicas. Only
// `survivors_percent` % of the partitions keep one replica.
struct Placement {
  std::vector<NodeId> killed;  // these get all leaders and most followers; empty: the controller places the replicas
  std::vector<NodeId> alive;   // `survivors_percent` % of the partitions have one replica on one of these brokers
  unsigned survivors_percent = 0;

  // The replicas of the n-th partition. Over many partitions, all killed brokers lead equally often, and follow equally
  // often.
  std::vector<NodeId> replicas(std::uint64_t n, std::int16_t replication_factor) const;
};

struct TopicsOptions {
  std::string prefix;
  std::uint64_t count = 0;
  std::int32_t partitions = 1;
  std::int16_t replication_factor = 1;
  Placement placement;
};

class CreateTopicsWork final : public Work {
 public:
  explicit CreateTopicsWork(TopicsOptions options) : options_(std::move(options)) {}
  bool has_next(std::size_t) override { return sent_ < options_.count; }
  Bytes request(std::size_t slot) override;
  std::optional<ErrorCode> handle_response(std::size_t slot, Bytes body) override;
  bool finished() const override { return sent_ == options_.count; }

 private:
  TopicsOptions options_;
  std::uint64_t sent_ = 0;
  std::uint64_t partitions_placed_ = 0;
  Buffer frame_;
  Arena arena_;
};

}  // namespace hayward::tools
