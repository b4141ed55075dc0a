// The replicas on the disk of a model broker. Once in each process, Kafka's broker loads them, and drops those that its
// metadata does not assign to it. It does so when it has reached its high watermark. But an observer takes the end of
// its own log for the high watermark if that is lower, so this can happen after any fetch or snapshot. The first such
// moment has the oldest metadata, so the model always takes that one.
#pragma once

#include <optional>
#include <vector>

#include "tests/sim/brokers/broker_view.h"

namespace hayward::sim {

class LocalReplicas {
 public:
  explicit LocalReplicas(NodeId broker) : broker_(broker) {}

  // A new process begins. `last` is the metadata with which the previous one has ended.
  void restart(const BrokerView& last);
  // This process must first apply all records below `end`. With no_offset, it waits until it is told another value.
  void wait_for(Offset end) { required_end_ = end; }
  void note_high_watermark() { has_high_watermark_ = true; }
  // Loads the replicas if this process has not done so yet, and nothing holds it back.
  void try_to_load(const BrokerView& view);

  bool are_loaded() const { return loaded_at_.has_value(); }
  // Whether Kafka alone would have loaded them by now.
  bool are_held_back() const { return has_high_watermark_ && !are_loaded(); }
  // The last offset of the metadata from which this process has loaded them.
  std::optional<Offset> loaded_at() const { return loaded_at_; }
  // The last offset on which an earlier process has acted.
  Offset acted_on() const { return acted_on_; }
  // The replicas that this process has dropped when it loaded them.
  const std::vector<PartitionKey>& dropped() const { return dropped_; }

 private:
  NodeId broker_;
  std::vector<PartitionKey> on_disk_;  // at the start of this process
  Offset acted_on_{-1};
  Offset required_end_{0};
  bool has_high_watermark_ = false;
  std::optional<Offset> loaded_at_;
  std::vector<PartitionKey> dropped_;
};

}  // namespace hayward::sim
