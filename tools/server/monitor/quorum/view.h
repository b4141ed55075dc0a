// The state of a quorum as its leader reports it, and what follows from it: which voters are up to date, and which can
// be stopped or removed.
// Owner: `hayward quorum`. Pure functions, which run on the main thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schemas/messages/describe_quorum_request.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/runtime/ids.h"

namespace hayward::tools {

enum class ReplicaState {
  leader,
  current,  // had the leader's whole log at some time in the last `patience_ms`
  behind,   // has fetched in the last `patience_ms`, but never had the whole log in that time
  silent,   // has not fetched in the last `patience_ms`
};
std::string_view name(ReplicaState state);

struct ReplicaView {
  NodeId id;
  DirectoryId directory{};
  bool voter = false;
  std::int64_t log_end = 0;
  std::int64_t lag = 0;                          // how many records of the leader's log are missing
  std::optional<std::int64_t> fetched_ago_ms;    // by the leader's clock; nullopt: never
  std::optional<std::int64_t> caught_up_ago_ms;  // how long ago it last had the whole log; nullopt: never
  ReplicaState state = ReplicaState::silent;
  std::string address;          // host:port of its first listener; empty if not known
  std::string program;          // "Hayward 0.1.0" or "other"; empty if not asked
  std::string implementation;   // "hayward", "java" or "other"; empty if it has not answered
  std::optional<bool> answers;  // whether it answers this tool; nullopt if not asked
  NodeId alias_of = no_node;    // for the broker of a combined node: its true id

  NodeId node() const { return alias_of == no_node ? id : alias_of; }
  // Whether this is a leader that has waited for its disk since `caught_up_ago_ms`. Only Hayward reports this.
  bool is_stalled_leader() const;
};

// The state of a replica that does not lead, from the times of its last fetches.
ReplicaState state_of(const ReplicaView& r, std::int64_t patience_ms);

struct QuorumView {
  std::string cluster_id;
  NodeId leader{-1};
  Epoch epoch{0};
  std::int64_t high_watermark = -1;    // -1: the leader has not committed anything in its epoch yet
  std::int64_t log_end = 0;            // end offset of the leader's log
  std::int64_t now_ms = 0;             // the leader's clock at the time of its response
  std::vector<ReplicaView> voters;     // by id
  std::vector<ReplicaView> observers;  // by id

  // The leader lists an observer for minutes after its last fetch, so a node with a new disk is there with both of its
  // directories. Without `directory`, this returns the voter, or else the observer that has fetched last.
  const ReplicaView* find(NodeId id, std::optional<DirectoryId> directory = std::nullopt) const;
  std::size_t majority() const { return voters.size() / 2 + 1; }
  // The number of voters that are up to date: their state is `leader` or `current`. Does not count the voter `except`,
  // nor voters that did not answer this tool, nor a stalled leader.
  std::size_t up_to_date(NodeId except = NodeId{-1}) const;
  // How many up-to-date voters the quorum can lose and still commit.
  std::size_t spare() const;
  // Whether every voter is up to date and the leader can commit.
  bool healthy() const;
};

// Asks for the quorum of the metadata log.
messages::DescribeQuorumRequest describe_quorum_request(Arena& arena);

// A replica that has not fetched for `patience_ms` is silent. A replica that fetches, but has not had the whole log for
// `patience_ms`, is behind.
QuorumView make_view(const messages::DescribeQuorumResponse& response, std::int64_t patience_ms);

struct Verdict {
  bool allowed = false;
  std::string reason;  // one sentence
  std::string advice;  // what to do first, or what to pay attention to; may be empty
};
// Whether the quorum can commit while `id` is stopped. `id` must be in the view.
Verdict may_stop(const QuorumView& view, NodeId id);
// The same for one entry of the view, which can be an observer with the id of a voter.
Verdict may_stop(const QuorumView& view, const ReplicaView& replica);
// Whether the quorum can commit if `id` is removed from the voters. `id` must be a voter.
Verdict may_remove(const QuorumView& view, NodeId id);

}  // namespace hayward::tools
