// One partition on a real controller, with model brokers. A seed decides how brokers crash, pause, shut down, lose
// disks and return, and how the ISR, the replicas and the settings change, until the partition is offline. The same
// seed always gives the same outage, so a test can try several ways out of it.
//
// The model also knows what the controller cannot know: which brokers have crashed, and which have all committed
// messages.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "engine/base/prng.h"
#include "engine/core/image/image.h"
#include "tests/node_machine/machine.h"

namespace hayward::sim {

class Outage {
 public:
  // Afterwards the partition is offline, and the controller has fenced all brokers that are silent.
  explicit Outage(std::uint64_t seed);

  const core::Image& image() { return machine_.node().image(); }
  const core::Partition& partition();
  // What has happened so far, for the message of a failure.
  const std::string& story() const { return story_; }

  // Does what it takes to have the broker running with all of its disks. With `crashed`, its old process has not ended
  // cleanly, whatever happened before.
  void bring_back(NodeId id, bool crashed);
  void elect_uncleanly();
  void wait_for_periodic_election();

  // Whether the broker has crashed since it was last in sync.
  bool has_crashed(NodeId id) const { return brokers_.at(id).has_crashed; }
  // Without ELR, the controller takes no note of crashes, and it cannot make up for that later.
  bool was_elr_enabled_late() const { return was_elr_enabled_late_; }
  // Whether the last election chose a replica that lacked committed messages.
  bool has_lost_messages() const { return has_lost_messages_; }

 private:
  enum class State : std::uint8_t { stopped, registered, running, paused, shutting_down };
  struct Broker {
    State state = State::stopped;
    BrokerEpoch epoch{-1};
    bool can_prove_clean_shutdown = false;
    bool has_disk = true;  // the one with the replica
    bool is_complete = true;
    bool has_crashed = false;
  };

  void take_random_step();
  void change_broker(NodeId id);
  std::vector<NodeId> random_replicas();

  // What happens to brokers.
  void register_broker(NodeId id, bool with_disk);
  void run(NodeId id);
  void crash(NodeId id);
  void shut_down(NodeId id);
  void lose_disk(NodeId id);
  void fence_silent_brokers();
  void heartbeat(NodeId id);
  void report_directories();
  bool serves(NodeId id) const;

  // What the leader does.
  void commit_message();
  void change_isr();

  // What an operator does.
  void create_topic();
  void configure(std::int8_t resource_type, std::string_view key, const std::string& value);
  void switch_elr();
  void reassign();
  void unregister(NodeId id);

  template <class Response, class Request>
  Response ask(const Request& request);
  void settle();
  void tell(const std::string& what, NodeId id = no_node);

  Prng prng_;
  core::Machine machine_;
  Arena arena_;
  std::map<NodeId, Broker> brokers_;
  TopicId topic_;
  std::size_t min_isr_ = 1;
  std::uint64_t incarnations_ = 0;
  NodeId leader_ = no_node;
  bool has_lost_messages_ = false;
  bool was_elr_enabled_late_ = false;
  std::string story_;
};

}  // namespace hayward::sim
