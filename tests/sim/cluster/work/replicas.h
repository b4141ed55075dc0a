// The data of the model brokers. Each broker acts only on its own view of the metadata, which can be old. As in Kafka,
// a leader appends records, its followers copy them, and a record is acknowledged when the whole ISR has it and the ISR
// has min.insync.replicas members. Leaders ask the controller to shrink and to expand their ISRs. After an unclean
// shutdown, a broker may have lost any end of its logs.
//
// Every leader must have all acknowledged records (invariant C26). Kafka's promise ends in three cases: an unclean
// election that the topic allows, the election of the last known leader after ISR and ELR have become empty, and,
// without ELR, a loss of data at the last member of the ISR.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "schemas/messages/alter_partition_request.h"
#include "tests/sim/cluster/broker_host.h"
#include "tests/sim/cluster/work/partition_rules.h"

namespace hayward::sim {

class Replicas {
 public:
  Replicas(const FreshReplay& fresh, const PartitionRules& rules,
           const std::vector<std::unique_ptr<BrokerHost>>& brokers, SimPort& port, const std::vector<Host>& controllers,
           std::uint64_t seed, Judge& judge, Story& story);

  // Lets each broker append, copy and acknowledge records once, and ask for changes of its ISRs.
  void run_round();
  // From now on, no follower lags.
  void heal() { healed_ = true; }
  // The next request of a broker also lists all partitions of a very large topic that has been deleted.
  void send_huge_request() { wants_huge_request_ = true; }

  // The events of the fresh replay.
  void changed(const PartitionKey& key, const core::Partition* before, const core::Partition& after);
  void registered(const core::BrokerRegistration& broker);

 private:
  using Log = std::vector<std::uint32_t>;  // each record is a number that is never used again
  struct Follower {
    std::size_t end = 0;
    BrokerEpoch epoch{-1};
    std::uint64_t round = 0;  // of its last fetch
  };
  struct Replica {
    Log log;
    bool has_lost = false;  // the process has lost records, and the log does not have its registration yet
    // The state of a leader.
    LeaderEpoch epoch{-1};
    std::size_t epoch_start = 0;
    std::size_t high_watermark = 0;
    std::map<NodeId, Follower> followers;
  };
  struct Acknowledged {
    std::size_t count = 0;
    std::uint32_t last = 0;
  };
  struct Data {
    std::map<NodeId, Replica> replicas;
    std::map<PartitionEpoch, NodeSet> proposed;        // the members of all ISRs that a leader has asked for
    std::map<LeaderEpoch, Acknowledged> acknowledged;  // by the epoch of the leader that has acknowledged them
    LeaderEpoch promised_from{0};                      // records that earlier leaders acknowledge may be lost
  };
  struct Broker {
    const BrokerHost* host = nullptr;
    IncarnationId incarnation;
    std::uint64_t lags_until = 0;   // a round
    std::uint64_t waits_until = 0;  // for the response to its request
    std::int32_t requests = 0;
    std::unique_ptr<Connections> connections;
  };

  // Defined in replicas.cc:
  void note_restart(Broker& broker);
  void serve(Broker& broker);
  void lead(const ModelBroker& leader, const PartitionKey& key, const BrokerView::Partition& seen, Data& data);
  void follow(const ModelBroker& follower, const BrokerView::Partition& seen, Data& data);
  static void end_promise(Data& data, LeaderEpoch until);
  // Defined in replicas_isr.cc:
  std::vector<NodeId> wanted_isr(const ModelBroker& leader, const BrokerView::Partition& seen, Replica& replica) const;
  void ask_for_isr_changes(Broker& broker);
  void received(Broker& broker, Bytes frame);

  const FreshReplay& fresh_;
  const PartitionRules& rules_;
  Judge& judge_;
  Story& story_;
  Prng prng_;
  std::map<NodeId, Broker> brokers_;
  std::map<PartitionKey, Data> data_;
  std::uint64_t round_ = 0;
  std::uint32_t records_ = 0;
  bool healed_ = false;
  bool wants_huge_request_ = false;
};

// Whether the broker is up and has read its own registration. Only then does it lead or follow.
bool serves_partitions(const BrokerHost& host);

}  // namespace hayward::sim
