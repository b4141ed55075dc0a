// Raft assumes that a majority keeps its disks. If it does not, a cluster can get a second history: empty voters elect
// each other, or lost voters return after `hayward recover`. Both histories use the same epochs and offsets, so Raft's
// own checks would join them, or erase one. This guard uses only Kafka's requests, so it works with Java's peers, too.
//
// R24: before a node takes anything from a new leader, it fetches one of its own batches again, and compares the bytes.
// If this proves another history, the node stays apart: it keeps its log, and takes no part in elections. This lasts
// until a leader has that batch, or until a restart.
// Runs on shard 0.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "engine/base/batch.h"
#include "engine/base/time.h"
#include "engine/core/raft/state/peer_requests.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"

namespace hayward::core::raft {

struct Context;

class HistoryGuard {
 public:
  // Whether this follower has yet to compare its log with that of its leader.
  bool must_compare(const Context& context);
  // Empty voters can elect the old leader's id in the old epoch. So a follower compares again if it has lost its
  // connection to the leader, and has not heard from it within the fetch timeout.
  void note_failed_request(const Context& context, NodeId peer);
  bool compares_again(const Context& context) const;
  // Turns a fetch into the request for the comparison. Only allowed if must_compare().
  void ask_for_sample(const Context& context, messages::FetchRequest& request);
  RequestResult compare(Context& context, const messages::FetchResponse::PartitionData& answer);
  // Called when a peer's response names another leader of this epoch than the one that this node knows.
  void note_second_leader(Context& context, NodeId leader);

  // R28: a leader that is not among this node's voters is an outsider. The voters may have changed while this node was
  // stopped, but the outsider may also be a controller that was formatted with --standalone by mistake. An epoch cannot
  // be given back, so the node compares first, and takes the outsider's epoch only afterwards. It ignores an outsider
  // with another history, and goes on with its own voters.
  //
  // Called when a message says that `leader` leads `epoch`. Returns true if the message must be ignored because it
  // names an outsider. Then this node asks the outsider for the comparison.
  bool doubts_outsider(Context& context, Epoch epoch, NodeId leader, std::span<const Endpoint> endpoints);
  bool has_asked_outsider(const InFlightRequest& request) const { return request.token == outsider_.token; }
  // Follows the outsider, unless its answer proves another history or a later answer will tell more.
  RequestResult outsider_answered(Context& context, const messages::FetchResponse::PartitionData& answer);
  // Why this node stays apart; empty if it does not.
  const std::string& conflict() const { return conflict_; }

  struct Sample {
    BatchPtr batch;
    Offset committed{0};        // the records below this offset are certainly committed
    Epoch committed_epoch{0};   // the epoch of the last of them
    bool has_fallback = false;  // `batch` may be uncommitted, but the batch before it is committed
  };

 private:
  // The outsider that was asked last. Only one is asked at a time.
  struct Outsider {
    NodeId id = no_node;
    Epoch epoch{-1};
    std::vector<Endpoint> endpoints;
    Sample sample;
    std::uint64_t token = 0;  // of the request; no request has the token 0
  };

  void end_comparison(const Context& context);
  void stay_apart(Context& context, NodeId leader, const std::string& evidence);

  Epoch compared_in_{-1};
  Epoch repeats_in_{-1};  // the last epoch in which one comparison was not enough
  Sample sample_;
  // A leader has a batch of a later epoch at this offset. That proves nothing, so the batch before it is compared.
  Offset replaced_at_ = no_offset;
  // After a restart, the leader may still know this node's position. Java's leader warns if that goes back, so the node
  // first asks without its id. The same holds when it compares with a leader for the second time.
  bool asks_as_consumer_ = true;
  std::string conflict_;
  Outsider outsider_;
};

}  // namespace hayward::core::raft
