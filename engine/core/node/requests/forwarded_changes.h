// Gives a broker the time to apply a change that it has forwarded, because its client often reads the result from that
// broker next (invariant C31). Java's controller has no such rule, but its linger before each commit has that effect.
//
// A read is stale for one of two reasons, and each has a wait of its own:
// - The broker has not fetched the change yet. So the response waits for that fetch, and then for a moment more.
// - The broker applies changes in order, and still works on the partitions of earlier ones. That time depends on its
//   disk, and it fetches on meanwhile, so nothing shows when it is done. For a while after it has got or lost replicas,
//   or leaders have changed, its requests therefore wait as under Java, before their records are written. If the
//   controller died during a wait after the commit, the broker would repeat the request, and the client would get an
//   error for its own change.
//
// A request that changes nothing never waits. Each wait ends after controller.quorum.append.linger.ms, except the
// second one on an overloaded machine, where Java's commits take longer too.
// Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "engine/base/time.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class Effects;  // engine/core/effect.h
struct NodeState;
struct RequestContext;

// The broker that has sent an Envelope.
struct Forwarder {
  NodeId broker = no_node;  // no_node: the sender is unknown, so its response waits for the whole linger
  MonoTime free_at{};       // when it has probably finished its work on earlier changes
  std::int64_t linger_ns = 0;
  bool has_fetched = false;  // the committed change
};

// Estimates until when each broker works on its replicas.
class BrokerWork {
 public:
  // Call this after each event of the active controller.
  void follow(const NodeState& node, MonoTime now);
  // The broker has needed `delay_ns` from the commit of a change until its next fetch.
  void note_delay(NodeId id, std::int64_t delay_ns, MonoTime now);
  Forwarder forwarder_of(const NodeState& node, const RequestContext& envelope) const;

 private:
  // The least delay comes from the network and the speed of the broker's cores. The rest shows how long its threads
  // wait for a core.
  struct Delays {
    std::int64_t least_ns = INT64_MAX;
    std::int64_t slowness_ns = 0;  // the moving average of that rest
    MonoTime valid_until{INT64_MIN};

    Delays at(MonoTime now) const { return now < valid_until ? *this : Delays{}; }
    std::int64_t longest_wait_ns(std::int64_t linger_ns) const;
  };
  struct Broker {
    std::int64_t replicas = 0;
    MonoTime free_at{};
    Delays delays;
  };
  std::map<NodeId, Broker> brokers_;
  MonoTime all_free_at_{};  // a new leader also makes work for the followers, so it counts for all brokers
  std::uint64_t replica_changes_ = 0, leader_changes_ = 0;  // of the image, at the last call of follow()
};

// Call this when `replica` has asked for the records from `offset` on.
void note_fetch_of_forwarder(NodeState& node, NodeId replica, Offset offset, MonoTime now);
// The brokers for whose fetch a response waits. They get new records before all others.
std::vector<NodeId> awaited_forwarders(const NodeState& node);
// Ends the waits that are over. Returns when the next one is.
MonoTime poll_forwarded_changes(NodeState& node, MonoTime now, Effects& out);

}  // namespace hayward::core
