// Observes all controllers of a cluster and reports their events and effects to the oracles. It also checks two rules
// that need the real log and driver: flushed batches are still there after a restart, and no lease expires early.
// Owner: a world.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/core/image/invariants.h"
#include "tests/sim/brokers/broker_view.h"
#include "tests/sim/cluster/machine.h"
#include "tests/sim/cluster/seen_log.h"
#include "tests/sim/cluster/story.h"
#include "tests/sim/oracle/oracle.h"

namespace hayward::sim {

class Judge : public MachineWatch {
 public:
  static constexpr std::int32_t partitions_per_topic = 2;  // of every topic of the TopicClient

  Judge(const SimClock& clock, Story& story, std::vector<Id> voters, std::int64_t fetch_timeout_ns,
        std::int64_t session_ns)
      : clock_(clock),
        story_(story),
        first_voters_(voters),
        oracle_(std::move(voters), fetch_timeout_ns),
        session_ns_(session_ns) {
    for (const Id voter : first_voters_) disks_[voter] = seen_[voter].log.view();
  }

  Oracle& oracle() { return oracle_; }
  // The brokers and partitions according to the committed log.
  const BrokerView& committed() const { return committed_; }
  // The log of a controller, according to its events and effects.
  DiskView disk(Id id) const { return disks_.at(id); }
  // The first violated invariant.
  const std::optional<std::string>& violation() const {
    if (violation_) return violation_;
    return oracle_.violation() ? oracle_.violation() : committed_.violation();
  }
  void report(const std::string& violation) {
    if (!violation_) violation_ = violation;
  }

  // Returns whether the cluster can now lose the disk of any single controller without harm: all controllers have
  // exactly the committed records, and know the same leader.
  bool can_spare_a_disk();
  // The disk of a stopped controller was replaced.
  void disk_replaced(Id id);
  // The operator has accepted that flushed records of the controller may be lost.
  void loss_accepted(Id id) { seen_[id].may_lose = true; }

  // A crash has interrupted the recovery of the controller's log.
  void recovery_interrupted(Id id) { seen_[id].recovery_interrupted = true; }

  // The highest offset from which this broker has asked a controller for records.
  Offset fetched(NodeId broker) { return fetched_[broker]; }
  // Whether the lease of this broker has ever expired, or it was reported as crashed.
  bool has_expired(const core::BrokerIncarnation& broker) const { return expired_.contains(broker); }
  // The epoch of the last committed batch.
  Epoch committed_epoch() const { return Epoch{committed_epoch_}; }
  // Whether the committed log has changed the voters.
  bool voters_have_changed() const { return voter_sets_ > 1; }
  // When a controller last became active.
  std::int64_t activated_ns() const { return activated_ns_; }
  // When a controller last asked for a vote or a pre-vote.
  std::int64_t vote_requested_ns() const { return vote_requested_ns_; }

  // Called when a controller begins to store a vote, and when it has stored it.
  std::function<void(Machine& machine)> voted = [](Machine&) {};
  // Called when a controller begins to download a snapshot.
  std::function<void()> downloads = [] {};
  // These three may be empty. They are called for each committed batch, after each step of a controller, and when a
  // controller gets a request to register a broker.
  std::function<void(const EncodedBatch& batch)> commits;
  std::function<void(Machine& machine, bool is_start, const core::Effects& effects)> stepped;
  std::function<void(NodeId broker, Offset log_end)> registers;
  // Whether this incarnation runs, and its port has never looked like that of a process that has ended.
  std::function<bool(const core::BrokerIncarnation& broker)> has_looked_alive;
  // Called when a controller has made its decision on a broker that seems to have crashed.
  enum class Verdict : std::uint8_t { fence, observe, wait_for_lease };
  std::function<void(const core::BrokerIncarnation& broker, Verdict verdict)> decides = [](const auto&, Verdict) {};

  void recovered(Machine& machine, const core::LogState& state, const std::vector<Buffer>& batches) override;
  void arrived(Machine& machine, const core::Request& request) override;
  void before(Machine& machine, const core::Event& event) override;
  void after(Machine& machine, const core::Event* event, const core::Effects& effects) override;
  void handled(Machine& machine, std::uint16_t shard, const core::Request& request) override;
  void expired(Machine& machine, const core::BrokerIncarnation& broker) override;
  void line(Machine& machine, core::LogLevel level, const std::string& text) override;

 protected:
  const SimClock& clock_;
  Story& story_;

 private:
  // The sender of the last request on a connection.
  struct Requester {
    Id id = 0;  // 0: not a controller
    std::int16_t api_key = 0;
    std::int16_t version = 0;
    Epoch pre_vote{-1};            // the epoch of the requested pre-vote; -1: not a pre-vote
    bool leader_answered = false;  // for a pre-vote: whether its receiver was in contact with the leader
    bool anonymous = false;        // a fetch without a replica id, so its receiver cannot know who asks
  };
  // The last heartbeat with which a broker renewed its lease at this controller.
  struct Heard {
    std::int64_t at_ns = 0;
    std::int64_t time_without_pauses_ns = 0;  // at_ns minus all earlier pauses of the shard that has the lease
    std::int64_t metadata_offset = -1;
    std::int64_t controller_awake_ns = 0;  // at_ns minus all earlier pauses of shard 0
  };
  // How long a broker had been silent when its lease expired.
  struct Silence {
    std::int64_t ns = INT64_MAX;
    std::int64_t time_without_pauses_ns = INT64_MAX;  // `ns` minus the pauses of the shard that has the lease
    std::int64_t awake_since_activation_ns = INT64_MAX;
    std::optional<std::int64_t> controller_awake_ns;  // of the last heartbeat, as in Heard
  };
  struct Seen {
    SeenLog log;
    std::map<core::ConnectionId, Requester> requesters;
    std::map<core::BrokerIncarnation, Heard> heard;
    std::map<core::BrokerIncarnation, Silence> expired;  // reported by a shard, but not handled by the node yet
    std::int64_t image_offset = -1;                      // -1: check the next image, even if it is not new
    std::uint64_t image_hash = 0;
    bool loaded_snapshot = false;  // a snapshot was loaded, but not yet compared with the image of the whole log
    std::int16_t metadata_version = 0;
    std::int64_t download_begun_ns = 0;  // when the download of a snapshot began
    std::int64_t last_step_ns = 0;
    std::int64_t steps_at_once = 0;
    Epoch led{-1};  // the last epoch in which the node was the leader
    Epoch epoch{-1};
    NodeId leader = no_node;
    bool is_leader = false;
    bool is_active = false;
    std::int64_t activated_ns = 0;
    std::vector<std::int64_t> paused_at_activation;  // by shard
    std::int64_t paused_ns = 0;                      // the length of the pauses of all shards
    Epoch voted{-1};                                 // the last epoch in which the node has voted
    bool may_lose = false;                           // flushed records may be missing after the next start
    bool recovery_interrupted = false;
    Offset refetch_to{0};  // the end of the flushed records that are lost; 0: none
  };

  void note_fetch(const core::Request& request);
  void note_request(Machine& machine, Seen& seen, const core::Request& request);
  std::int64_t time_without_pauses_ns(const Machine& machine, NodeId broker) const;
  Silence silence_of(const Machine& machine, Seen& seen, const core::BrokerIncarnation& broker) const;
  void check_vote(Machine& machine, Seen& seen, const core::QuorumState& durable);
  void observe_role(Machine& machine, Seen& seen, const core::NodeView& view);
  void check_expired(Machine& machine, Seen& seen, const core::LeasesExpired& expired);
  void check_crashed(Machine& machine, const std::string& line);
  void observe(Machine& machine, Seen& seen);
  void observe_image(Machine& machine, Seen& seen, const core::Image& image);
  void check_message(Machine& machine, Seen& seen, const core::Effect& effect);
  void check_response(Machine& machine, Seen& seen, core::ConnectionId connection, Bytes frame);
  // Defined in judge_votes.cc:
  bool leader_answers(const Machine& machine) const;
  void note_vote_request(const Machine& machine, const core::Request& request, Requester& from) const;
  void note_resignation(const Machine& machine, const core::Request& request);
  void check_pre_vote(Machine& machine, const Requester& to, Bytes frame);
  void check_candidate(Machine& machine, Seen& seen, Epoch epoch);

  const std::vector<Id> first_voters_;
  Oracle oracle_;
  std::int64_t session_ns_;
  BrokerView committed_;
  core::InvariantHistory history_;  // gets each new image from the first follower that has it
  Offset newest_image_ = no_offset;
  std::map<NodeId, Offset> fetched_;
  Arena arena_;
  std::map<Id, Seen> seen_;
  std::map<Id, DiskView> disks_;
  std::int64_t voters_changed_ns_ = 0;
  int voter_sets_ = 0;
  std::int32_t committed_epoch_ = -1;
  std::int64_t vote_requested_ns_ = 0;
  std::int64_t activated_ns_ = 0;
  std::set<core::BrokerIncarnation> expired_;
  std::map<std::pair<Id, Epoch>, std::set<Id>> pre_votes_;  // the nodes that granted a pre-vote, by candidate and epoch
  std::set<std::pair<Id, Epoch>> chosen_;  // the only successors, with the epoch of the leader that has named them
  std::optional<std::string> violation_;
};

}  // namespace hayward::sim
