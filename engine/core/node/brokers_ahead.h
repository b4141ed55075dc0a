// R25: a broker with committed records that the leader lacks shows that the quorum has lost metadata. Its copy is the
// way back. So the leader does not tell it to truncate, and sends it neither records nor a snapshot.
//
// A diverging log alone proves nothing, because Java's leaders also send uncommitted records to brokers. A loss is
// proven by the broker's high watermark, or by a position that no single history can have. Without proof, the broker
// gets Kafka's answer. Only a leader can judge, so other nodes send such a broker on.
//
// The quorum itself goes on, so a false claim only harms its sender. A broker fetches before it registers, so every
// observer is protected, but strangers are reported only if no registered broker follows the leader.
// Runs on shard 0.
#pragma once

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/raft/requests/fetch.h"

namespace hayward::core {

struct NodeState;

// Brokers let their fetches wait. Tools and controllers that compare logs do not, and need the true answer.
bool fetches_like_a_broker(const NodeState& node, const raft::FetchParameters& call);

// Whether this node does not lead, and the sender has records that it lacks. Raft's answer could then harm a broker: it
// ignores a lower epoch and asks the same node for ever, and it exits if it hears of another leader of its epoch.
bool must_send_to_leader(const NodeState& node, const raft::FetchParameters& call);

// Called when the leader tells a broker to drop records. That is normal after Java's leader, but may be the only sign
// of a loss that nothing proves.
void warn_of_truncation(NodeState& node, const raft::FetchParameters& call, const Time& now, Effects& out);

// What this node reports in any role: the number of brokers that are ahead, and a sentence if there are any.
struct LostMetadata {
  std::size_t brokers = 0;
  std::string problem;
};
LostMetadata lost_metadata(const NodeState& node, MonoTime now);

class BrokersAhead {
 public:
  // Called when this node becomes the active controller.
  void activate(MonoTime now);
  // Called when a fetch arrives.
  void note_fetch(const NodeState& node, const raft::FetchParameters& call, MonoTime now, Effects& out);
  // Called when a broker tries to register, or sends a heartbeat.
  void note_broker(NodeId id);
  // Whether the sender must not get `outcome`.
  bool withholds(const NodeState& node, const raft::FetchParameters& call, const raft::FetchOutcome& outcome) const;
  // Whether the log must not grow without need. If the leader has reused the epoch of such brokers and passes their
  // offsets, the logs seem to match, and only this process knows better. This lasts only while they keep fetching.
  bool wants_short_log(const NodeState& node, MonoTime now) const;

  // The brokers that may be ahead. Their fetches must come here, and not be answered by a shard.
  const std::set<NodeId>& suspected_brokers() const { return brokers_; }

  // Anybody can fetch with a broker's id, and a needless recovery discards metadata. So the report needs more evidence
  // than the protection. A broker that is ahead asks again and again, and is reported only while it does. A real loss
  // leaves most brokers ahead, so the report advises a recovery only if they outnumber those that agree with the
  // leader. At a new leader, the brokers that have not found it yet may still agree.
  //
  // Returns the brokers that are ahead, and still fetch from this node.
  std::vector<NodeId> brokers(MonoTime now) const;
  // A sentence for the operator; empty if no broker is ahead.
  std::string problem(const NodeState& node, MonoTime now) const;

 private:
  // The verdict stays while the position is the same. The leader's log grows, and would seem to match some day.
  using Position = std::tuple<DirectoryId, Epoch, Offset>;
  struct Suspect {
    Position position;
    Epoch leader_epoch;  // the leader's epoch and log end when it first saw this position
    Offset leader_end;
    MonoTime last_fetch;
    bool proven = false;
    bool repeats = false;  // its last fetch came soon after the one before it
  };
  static Position position_of(const raft::FetchParameters& call);
  bool are_most(const NodeState& node, const std::vector<NodeId>& ahead, MonoTime now) const;
  bool is_reported(const NodeState& node, NodeId id, MonoTime now) const;

  std::map<NodeId, Suspect> suspects_;  // at most max_observers
  std::set<NodeId> brokers_;            // the suspects that are no strangers
  MonoTime all_heard_at_{INT64_MIN};    // by then, all running brokers have found this leader
  MonoTime next_log_{INT64_MIN};
  MonoTime next_cleanup_{INT64_MIN};
};

}  // namespace hayward::core
