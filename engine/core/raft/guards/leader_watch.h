// Replaces a killed, frozen or cut off leader long before the fetch timeout (invariants R26 and R27).
// Runs on shard 0.
//
// Fetches cannot show this quickly: a follower does not fetch while it writes, and the leader may have to read its disk
// for the response. So each voter sends the leader small probes on a connection of their own. A probe is an ApiVersions
// request, which every controller knows, and which waits for no disk and no job. Only a leader that agrees to be
// watched gives the short response of `probe_response`. Other leaders get no second probe, and keep the fetch timeout.
//
// The leader is silent if this node has waited too long for any response from it. The limit grows with the delays of
// the last minute. Only the time in which this node was running counts, because after its own pause the response may
// already be in the socket.
//
// A refused connection is only silence, too, because a proxy before a living leader can refuse for a moment. But if the
// leader's kernel has first closed the connection with FIN, its process has ended, and a much shorter wait is enough.
//
// Silence begins an early pre-vote, so a majority must miss the leader before anything changes. The voters notice the
// silence at different times, so those that refuse are asked again. The early pre-vote ends when the leader answers, or
// at the fetch timeout. The node is then the same follower as before, and Kafka's rules go on unchanged.
#pragma once

#include <cstdint>
#include <optional>

#include "engine/base/time.h"
#include "engine/core/raft/roles/follower.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {
struct PeerReply;
}  // namespace hayward::core

namespace hayward::core::raft {

struct Context;

// The longest delay of the last 30 to 60 seconds, and the limit for silence that follows from it.
class RecentDelays {
 public:
  void add(std::int64_t delay_ns, MonoTime now);
  std::int64_t limit_ns() const;

 private:
  MonoTime period_end_{INT64_MIN / 2};
  std::int64_t longest_ns_ = 0;
  std::int64_t longest_before_ns_ = 0;
};

class LeaderWatch {
 public:
  // Whether this node watches its leader, and agrees to be watched. A larger fetch timeout asks for patience.
  bool is_on() const { return is_on_; }
  void turn(Context& context, bool fast_failover);
  // Whether this node probes the leader of `epoch`. It stops as soon as the leader shows that it is Java's.
  bool probes_in(Epoch epoch) const { return watched_.epoch == epoch && watched_.consent != Consent::refused; }

  // Sends probes, and begins the early pre-vote. Call it before the role does its work. Returns when to call it again.
  MonoTime poll(Context& context);
  bool in_early_pre_vote() const { return interrupted_.has_value(); }
  // Does the work of a prospective node that has not won its early pre-vote yet. Returns when to call it again.
  MonoTime poll_early_pre_vote(Context& context);
  // Makes this node the follower that it was before the early pre-vote. Does nothing at other times.
  void end_early_pre_vote(Context& context);

  // Call this for each response or failure, before it is read.
  void peer_replied(Context& context, const PeerReply& reply);
  // This node has granted a pre-vote. If it went on with its own, both could become candidates and split the votes.
  void give_way_to(Context& context, NodeId rival, bool rival_has_longer_log);

  // The rest of the fetch timeout of the last silent leader. Brokers wait this long before they look for another one.
  std::int64_t time_gained_ns(MonoTime now) const { return now < timeout_at_ ? timeout_at_ - now : 0; }

 private:
  enum class Consent : std::uint8_t { unknown, given, refused };
  // What this node knows about the leader of one epoch.
  struct Watched {
    Epoch epoch{-1};
    NodeId leader = no_node;
    MonoTime since{0};
    Consent consent = Consent::unknown;
    bool probe_failed = false;
    MonoTime probe_at{INT64_MIN};
  };
  // The time since the first probe after the leader's last response.
  struct Wait {
    MonoTime counted_until;
    MonoTime poll_at;  // if this node runs again only after this time, it was paused
    std::int64_t ns = 0;
    bool has_ended = false;  // the leader has closed a connection, and refuses new ones
    bool silent = false;
    bool has_asked = false;  // there is only one early pre-vote for each silence
  };
  // A leader that fell silent directly after its election, and since when.
  struct ShortLived {
    NodeId leader;
    MonoTime silent_since;
  };

  MonoTime probe(Context& context, const Follower& follower);
  void count_wait(MonoTime now);
  MonoTime judge(Context& context, Follower& follower);
  void leader_has_ended(MonoTime now);
  void leader_answered(Context& context);

  bool is_on_ = false;
  RecentDelays delays_;
  Watched watched_;
  std::optional<Wait> wait_;
  std::optional<ShortLived> short_lived_;
  MonoTime timeout_at_{INT64_MIN};

  std::optional<Follower> interrupted_;  // the role before the early pre-vote
  MonoTime ask_from_{INT64_MIN};         // no early pre-vote begins before this time
  MonoTime ask_again_at_ = mono_never;
};

}  // namespace hayward::core::raft
