// Checks the leases of a controller from outside. Its inputs are the heartbeats that arrive, the loop iterations, the
// records that the controller writes, and its responses. Covers the invariants L1 to L5, L7, L9 and L10, and shares no
// code with the engine. All times are nanoseconds of one clock. Owner: LeaseJudge.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"
#include "tests/sim/brokers/broker_view.h"

namespace hayward::sim {

class LeaseOracle {
 public:
  struct Incarnation {
    NodeId id;
    BrokerEpoch epoch;
    friend auto operator<=>(const Incarnation&, const Incarnation&) = default;
  };
  struct Heartbeat {
    Incarnation broker;
    Offset offset;
    bool want_fence = false;
    bool want_shut_down = false;
    std::int64_t at_ns = 0;   // set by arrived(): the time of the arrival
    bool recordable = false;  // set by arrived(): the offset was below the end of the log
    bool counts = false;      // set by arrived(): the heartbeat renews or starts a lease
    // Set by handled(): the controller must unfence the broker, because the broker has read its registration and wants
    // neither to stay fenced nor to shut down.
    bool must_be_unfenced = false;
    bool shutting_down = false;        // set by handled(): the broker is shutting down
    Offset fenced_before = no_offset;  // set by handled(): offset of the last record that had fenced the broker
  };

  // `tick_ns` is the possible delay of the controller's timer. With more than one shard, `shard_of` returns the shard
  // that owns a broker's lease, and mail between shards takes up to `mail_ns`.
  LeaseOracle(
      std::int64_t session_ns, std::int64_t tick_ns, std::size_t shards = 1, std::int64_t mail_ns = 0,
      std::function<std::size_t(NodeId)> shard_of = [](NodeId) { return std::size_t{0}; })
      : session_ns_(session_ns), tick_ns_(tick_ns), mail_ns_(mail_ns), shard_of_(std::move(shard_of)), loops_(shards) {}

  // A new process starts. `survives` contains all batches that the crash has left. The controller loads
  // a snapshot that ends at `snapshot_end` (0 if there is none). A broker can then be unfenced only after it has read
  // up to that offset, because a snapshot does not contain the offsets of registrations.
  void restarted(const std::vector<Bytes>& survives, Offset snapshot_end, std::int64_t now_ns);
  void activated(std::int64_t now_ns, const std::vector<Incarnation>& granted);
  // A shard starts a loop iteration.
  void iteration(std::size_t shard, std::int64_t now_ns);
  // The shard says that its pauses in this process have been this long in total.
  void check_pauses(std::size_t shard, std::int64_t paused_ns);
  // The shard has read this heartbeat from its socket.
  void arrived(std::size_t shard, Heartbeat& heartbeat, Offset log_end, std::int64_t now_ns);
  // The controller starts to handle this heartbeat.
  void handled(Heartbeat& heartbeat);
  // The controller has handled this heartbeat. Call appended() for the new records first. If a shutdown was granted,
  // the lease has ended.
  void decided(const Heartbeat& heartbeat);
  // The shard with the broker's lease has told the controller the metadata offset of the broker.
  void metadata_offset_reported(const Incarnation& broker, Offset recorded);
  // mailed(): a shard has reported these expired leases. expired(): the report is passed on to the controller, without
  // the brokers that have sent heartbeats to another shard in the meantime.
  void mailed(const std::vector<Incarnation>& brokers, std::int64_t now_ns);
  void expired(const std::vector<Incarnation>& brokers);
  // The controller has handled the expired leases: the brokers are now fenced, or are being fenced in slices.
  void expiry_handled(const std::vector<Incarnation>& brokers);
  // Instead of fencing the broker, the controller waits longer for its first heartbeat (L13).
  void extended(const Incarnation& broker, std::int64_t now_ns);
  // The controller has evidence of a crash, which the Judge checks (L11). It may now fence and replace the broker.
  void broker_crashed(const Incarnation& broker) { crashed_.insert(broker); }
  void appended(Bytes batch, std::int64_t now_ns);
  void committed(Bytes batch) { committed_.apply(batch); }
  void answered(const Heartbeat& heartbeat, ErrorCode error, bool is_fenced);
  // Call this at the end of each loop iteration: checks whether an expiration is overdue.
  void check_not_late(std::int64_t now_ns);

  std::optional<std::string> violation() const;

  std::uint64_t expiries = 0;
  std::uint64_t detected_pauses = 0;
  std::uint64_t ignored = 0;         // heartbeats with an offset that was too low
  std::uint64_t at_other_shard = 0;  // heartbeats that arrived at a shard which does not own the lease
  std::uint64_t unknown_epochs = 0;  // heartbeats with a broker epoch that is not registered
  std::uint64_t activations = 0;
  std::uint64_t fenced_in_slices = 0;  // expired leases whose broker was fenced in more than one event
  std::uint64_t quick_restarts = 0;    // new processes that registered before the old session would have ended

 private:
  struct Contact {
    BrokerEpoch epoch{-1};
    std::size_t shard = 0;
    std::int64_t at_ns = 0;       // time of the last heartbeat that counts, or of the activation if there was none
    std::int64_t paused_ns = 0;   // sum of all pauses of the owner shard before at_ns
    Offset recorded{-1};          // highest metadata offset of the heartbeats that have arrived, at any shard
    Offset recorded_by_node{-1};  // highest offset of the heartbeats that the controller has handled, in any order
    bool mailed = false;          // the expiration was reported, but not handled yet
    bool confirmed = false;       // the expiration can no longer be withdrawn
    std::int64_t mailed_ns = 0;   // when the expiration was reported
    std::int64_t silence_ns = 0;  // how long the broker had been silent when the expiration was reported
    Offset fenced_before{-1};     // offset of the last record that had fenced the broker before the expiration
    bool leased = false;          // the controller considers the broker alive
    bool may_stop = false;        // the broker's shutdown was granted
    bool is_known = false;        // the controller has heard of a heartbeat since its activation
    std::optional<std::int64_t> extended_ns{};  // when the lease was last extended
  };
  // How long the broker has been silent, without the pauses of its owner shard.
  std::int64_t silent_ns(const Contact& contact, std::int64_t now_ns) const {
    return now_ns - contact.at_ns - (loops_[contact.shard].paused_ns - contact.paused_ns);
  }
  // How long at least one shard was paused after this time.
  std::int64_t any_shard_paused_ns(std::int64_t after_ns) const;
  // Returns true if the controller has handled the expired lease, but has not yet written the record that fences the
  // broker.
  bool being_fenced(const Incarnation& broker) const;
  void record_early_heartbeat(const Heartbeat& heartbeat);
  void count_early_heartbeat(Heartbeat& heartbeat);
  void fail(std::string what);
  static std::string text(const Incarnation& broker);

  std::int64_t session_ns_;
  std::int64_t tick_ns_;
  std::int64_t mail_ns_;
  std::function<std::size_t(NodeId)> shard_of_;
  struct Loop {
    std::int64_t paused_ns = 0;
    std::int64_t last_iteration_ns = 0;
  };
  std::vector<Loop> loops_;                           // by shard
  std::multimap<std::int64_t, std::int64_t> pauses_;  // of all shards, from their beginning to their end
  bool active_ = false;
  std::int64_t activated_ns_ = 0;
  Offset snapshot_end_{0};
  std::map<NodeId, Contact> contacts_;
  struct Early {  // the last heartbeat that arrived before the controller was active
    Offset recorded{-1};
    Offset offset{-1};
    std::int64_t at_ns = 0;
    std::int64_t paused_ns = 0;
  };
  std::map<Incarnation, Early> early_;
  struct Fencing {
    BrokerEpoch epoch;
    std::int64_t since_ns;
    // Offset of the last record that fenced the broker earlier. This fencing ends when a newer such record is written.
    Offset fenced_before;
  };
  std::map<NodeId, Fencing> fencing_;
  std::set<Incarnation> crashed_;
  BrokerView appended_;
  BrokerView committed_;
  std::optional<std::string> violation_;
};

}  // namespace hayward::sim
