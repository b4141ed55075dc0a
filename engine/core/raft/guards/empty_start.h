// R23: a voter that has started with an empty log may have lost records that it had acknowledged, so a majority with
// its vote proves nothing. Until it has caught up with a leader, it therefore helps to elect nobody, not even itself,
// who lacks records that are known to be committed. Empty voters then wait for the one that survived or was recovered,
// instead of beginning a second history. There are two kinds of witnesses:
//
// - A broker's fetch shows committed records by its high watermark, or by the length of its log.
// - A voter with a log refuses the pre-vote of an empty node. So that node needs the pre-votes of all voters. One
//   that does not answer within the election timeout is left out, so a majority can start a new cluster.
//
// After an outage of all nodes, no witness runs yet, and the first voter with a log may be one that failed early. So an
// empty voter does not help a candidate with a history until each other voter has shown a log that is not longer. One
// that stays away is left out after half a minute.
//
// A broker of a new cluster has no records, and the leader of a healthy quorum has all of them. So neither is delayed.
// Runs on shard 0.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/raft/requests/fetch.h"
#include "engine/core/raft/state/epochs.h"

namespace hayward::core::raft {

struct Context;

class EmptyStart {
 public:
  explicit EmptyStart(bool log_is_empty) : applies_(log_is_empty) {}

  // Called for each fetch of a broker.
  void note_fetch(const FetchParameters& call, MonoTime now);
  // Called when this node has all committed records, or leads.
  void end();
  // Whether this node must not help `candidate`, whose log ends at `end`.
  bool refuses(Context& context, NodeId candidate, EpochEnd end);
  // Called for each request for a vote or pre-vote.
  void note_candidate(const Context& context, NodeId candidate, EpochEnd end);
  // Whether this node must not help `candidate` yet, because another voter may have a longer log.
  bool waits_for_voters(Context& context, NodeId candidate, EpochEnd end);

  // The brokers because of which the quorum has no leader, and a sentence for the operator. Both are empty after a
  // single refusal, because another candidate may have the records.
  std::vector<NodeId> brokers(const Quorum& quorum, MonoTime now) const;
  std::string problem(const Quorum& quorum, MonoTime now) const;

 private:
  struct Copy {
    EpochEnd committed;
    Offset log_end;
    MonoTime last_fetch;
  };
  std::vector<NodeId> brokers_beyond(EpochEnd end, MonoTime now) const;

  bool applies_;
  std::map<NodeId, Copy> copies_;  // at most max_observers
  // The present series of refusals, and the longest log among its candidates.
  MonoTime first_refusal_{INT64_MIN / 2};
  MonoTime last_refusal_{INT64_MIN / 2};
  EpochEnd longest_;
  MonoTime next_log_{INT64_MIN};
  std::map<NodeId, EpochEnd> logs_of_voters_;
  MonoTime waits_until_ = mono_never;
};

// Like poll_prospective(), but a node that has started empty first hears the witnesses.
MonoTime poll_guarded_prospective(Context& context);

}  // namespace hayward::core::raft
