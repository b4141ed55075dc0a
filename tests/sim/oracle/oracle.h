// Checks the invariants of raft and of the controller (docs/internals/invariants.md) from outside: with the content of
// the simulated disks, the messages on the network, and the public state of each node. It uses no code of the engine
// except the schemas and the id types.
// Owner: Judge.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/base/batch.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"
#include "tests/sim/oracle/oracle_log.h"

namespace hayward::sim {

using Id = std::int32_t;

// These functions return phrases for the text of a violation.
inline std::string text(Id node) { return "controller " + std::to_string(node); }
inline std::string in_epoch(Epoch epoch) { return " in epoch " + std::to_string(epoch.value); }

// Returns a response without its header, which is the correlation id and, in flexible versions, the tagged fields.
Bytes response_body(Bytes frame, std::int16_t api_key, std::int16_t version);
// Whether this is a fetch without a replica id. Its receiver cannot know who asks.
bool is_anonymous_fetch(std::int16_t api_key, std::int16_t version, Bytes body);

// The current content of a node's disk.
struct DiskView {
  const std::vector<BatchPtr>* batches = nullptr;
  Offset flushed{0};
  Offset start{0};
};

// The public state of a node after an event.
struct ObservedNode {
  Id id = 0;
  std::uint64_t incarnation = 0;  // number of the process; a restart changes it
  Epoch epoch{0};
  NodeId leader = no_node;
  bool is_leader = false;  // the node says that it is the leader
  Offset high_watermark = no_offset;
  Offset log_end{0};
  Offset image_offset = no_offset;
  std::uint64_t image_hash = 0;
  friend bool operator==(const ObservedNode&, const ObservedNode&) = default;
};

struct PersistedState {
  Epoch epoch{0};
  NodeId leader = no_node;
  NodeId voted = no_node;
};

class Oracle {
 public:
  Oracle(std::vector<Id> voters, std::int64_t fetch_timeout_ns)
      : voters_(std::move(voters)), fetch_timeout_ns_(fetch_timeout_ns) {}

  // The simulation calls one of the following functions for each event that the oracle must know.
  void persisted(Id node, const PersistedState& state);
  void request_sent(Id from, Id to, std::int16_t api_key, std::int16_t version, Bytes body, Offset flushed);
  void response_sent(Id from, Id to, std::int16_t api_key, std::int16_t version, Bytes body);
  void fetch_received(Id leader, Id voter, std::int64_t now_ns);
  void truncated(Id node, bool is_leader, Offset end, const DiskView& disk);
  void event_handled(const ObservedNode& observed, const std::map<Id, DiskView>& disks, std::int64_t now_ns);
  void restarted(Id node);
  // The disk of the node was replaced, so the node has forgotten its votes and its epoch.
  void disk_replaced(Id node);
  // A client sends a write that contains the unique bytes `mark`.
  void expect(Bytes mark);
  // The client knows that the write had no effect.
  void stop_expecting(Bytes mark);
  // The client's write was acknowledged, so it must be committed.
  void acknowledged(Bytes mark);

  // The first violated invariant.
  const std::optional<std::string>& violation() const { return violation_; }
  const OracleLog& log() const { return log_; }
  // Whether the disk has exactly the committed records.
  bool is_up_to_date(const DiskView& disk) const;
  const PersistedState& persisted(Id node) { return nodes_[node].persisted; }
  std::size_t leaders() const { return leaders_.size(); }
  // The voters in the last Voters record of the node's log, even if it is not committed (invariant R14).
  std::vector<Id> voters_of(const DiskView& disk) const;
  // Returns the hash of the image that another node or an earlier process had at this offset, or nullptr if none is
  // known.
  const std::uint64_t* image_hash(Offset offset) const {
    const auto at = images_.find(offset.value);
    return at == images_.end() ? nullptr : &at->second;
  }

 private:
  void report_violation(const std::string& what);
  void note_leader(Id node, Epoch epoch, const char* who_says);
  void check_answer_leader(Id from, Id to, Epoch epoch, NodeId leader, std::size_t endpoints, bool can_carry,
                           bool claimed);
  void check_situation(const ObservedNode& observed, const std::map<Id, DiskView>& disks);
  void check_high_watermark(const ObservedNode& observed, const std::map<Id, DiskView>& disks);
  void check_log(const ObservedNode& observed, const DiskView& disk);
  void check_image(const ObservedNode& observed);
  void check_single_voter_change(const ObservedNode& observed, const DiskView& disk);
  void check_resigns_without_majority(const ObservedNode& observed, const DiskView& disk, std::int64_t now_ns);
  bool is_flushed(const DiskView& disk, const EncodedBatch& batch) const;

  // All data that the checks of a node use, except the time.
  struct Situation {
    ObservedNode observed;
    Offset flushed{0};
    Offset start{0};
    std::size_t batches = 0;
    BatchPtr last_batch;
    std::int64_t committed_end = -1;
    std::size_t leaders = 0;
    friend bool operator==(const Situation&, const Situation&) = default;
  };
  struct Node {
    PersistedState persisted;
    Situation checked_situation;
    std::map<std::int32_t, Id> votes;   // by epoch
    Offset checked{0};                  // the log below this offset is known to be equal to the committed log
    Offset high_watermark = no_offset;  // of this process in this epoch
    Epoch epoch{0};
    bool was_leader = false;
    std::int64_t leads_since_ns = -1;
    std::map<Id, std::int64_t> last_fetch_ns;  // when the last fetch of each voter arrived
    std::vector<Id> voters;                    // only while this node leads
    std::int64_t must_resign_ns = INT64_MAX;   // when this leader must resign, unless more voters fetch
  };

  // The last Voters record in a log, and how far the log was searched for it. The next search continues there.
  struct VoterSearch {
    std::size_t size = 0;  // how many batches were read
    BatchPtr last;         // the last batch that was read
    std::optional<std::vector<Id>> voters;
  };

  std::vector<Id> voters_;  // at the start of the simulation
  std::int64_t fetch_timeout_ns_;
  OracleLog log_;
  std::map<Id, Node> nodes_;
  mutable std::map<const std::vector<BatchPtr>*, VoterSearch> voter_searches_;
  std::map<std::int32_t, Id> leaders_;                           // by epoch
  std::map<std::int32_t, std::pair<Id, std::uint64_t>> led_by_;  // by epoch: the leader and its process
  std::map<std::int64_t, std::uint64_t> images_;                 // hash of the image, by offset
  std::vector<Buffer> expected_;                                 // marks of writes that are not committed yet
  std::set<Buffer> committed_marks_;
  std::optional<std::string> violation_;
};

}  // namespace hayward::sim
