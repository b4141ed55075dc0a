// A broker's Raft client, with the reactions of Kafka's own that matter when controllers have lost records. It stays
// with the leader that it knows, and asks others only after a failure. It ignores lower epochs, exits if it hears of
// another leader of its epoch, and believes whatever a successful response says. It also registers and sends
// heartbeats.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "schemas/messages/fetch_response.h"
#include "tests/sim/cluster/connections.h"

namespace hayward::sim {

// Batches of different histories differ in their times, and so in their checksums.
struct BatchMark {
  Offset end;
  Epoch epoch;
  std::uint32_t crc = 0;
  friend bool operator==(const BatchMark&, const BatchMark&) = default;
};
using History = std::vector<BatchMark>;

BatchMark mark_of(Bytes batch);

class JavaObserver {
 public:
  enum class Harm : std::uint8_t { exits, cut, mixed };
  struct Options {
    NodeId id;
    std::string cluster_id;
    std::vector<Host> controllers;
    bool sends_high_watermark = true;  // older releases do not
    // Whether this controller has the last batch of the copy.
    std::function<bool(Host controller, const History& copy)> continues;
    // After a harm, the broker stays stopped.
    std::function<void(JavaObserver& broker, Host controller, Harm harm)> harmed;
    // All committed batches. With them, the broker can load snapshots and drop other batches without harm.
    const History* committed = nullptr;
    // What Java's leader would send after this copy, beyond the committed records.
    std::function<History(Host controller, const History& copy)> uncommitted = nullptr;
  };
  JavaObserver(SimClock& clock, SimNetwork& network, SimDisk& no_disk, Options options, std::uint64_t seed);

  // The copy, the epoch and the leader survive a restart. The high watermark does not.
  void start();
  void kill();
  void run();
  std::int64_t next_due_ns() const;

  NodeId id() const { return options_.id; }
  bool runs() const { return port_ != nullptr; }
  const History& copy() const { return copy_; }
  Epoch epoch() const { return epoch_; }
  // Whether the fetches of this broker now say that its records are committed.
  bool shows_high_watermark() const { return options_.sends_high_watermark && high_watermark_ != no_offset; }
  std::string describe(Harm harm, Host controller) const;

 private:
  void send_fetch();
  void send_to_active_controller();
  void received(Connections::Number connection, Bytes frame);
  void end_fetch(bool is_handled);
  // Returns false if the broker must ask another controller next.
  bool handle(const messages::FetchResponse::PartitionData& answer);
  void append(const messages::FetchResponse::PartitionData& answer);
  void truncate(Offset end, Epoch epoch);
  void load_snapshot(Offset end);
  void suffer(Harm harm);
  Offset end() const { return copy_.empty() ? Offset{0} : copy_.back().end; }

  SimClock& clock_;
  SimNetwork& network_;
  SimDisk& no_disk_;
  Options options_;
  Prng prng_;
  History copy_;
  Epoch epoch_{0};
  NodeId leader_ = no_node;
  bool is_harmed_ = false;

  std::unique_ptr<SimPort> port_;  // null while the process does not run
  std::unique_ptr<Connections> connections_;
  Offset high_watermark_{-1};
  IncarnationId incarnation_;
  BrokerEpoch broker_epoch_{-1};
  Host asked_ = 0;  // 0: no fetch is in flight
  bool leader_backs_off_ = false;
  std::int64_t next_fetch_ns_ = 0;  // or the timeout of the fetch in flight
  std::int64_t next_heartbeat_ns_ = 0;
};

}  // namespace hayward::sim
