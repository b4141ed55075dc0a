// Layout: the planner's draft of the cluster, as it will be after the moves that are under way or planned. It keeps the
// counts and the free space of each broker true while the planner changes the replicas of partitions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "tools/commands/replicas/plan/cluster.h"
#include "tools/commands/replicas/plan/planner.h"

namespace hayward::tools::replicas {

// How many more bytes the volume of each directory may take. Negative: the moves under way already take more.
class DiskRoom {
 public:
  DiskRoom(const Broker& broker, int max_percent);
  std::int64_t of(std::size_t directory) const { return room_[volumes_[directory]]; }
  void take(std::size_t directory, std::int64_t bytes) { room_[volumes_[directory]] -= bytes; }
  // For a copy whose directory is not known yet.
  void take_everywhere(std::int64_t bytes);

 private:
  std::vector<std::size_t> volumes_;
  std::vector<std::int64_t> room_;
};

struct Host {
  const Broker* broker = nullptr;
  DiskRoom room;
  std::size_t rack = 0;  // an unregistered broker has a rack of its own, because nobody knows the real one
  // False for a broker that is unregistered, cordoned or being drained. A controller refuses an assignment that names
  // one of the first two, so a partition that moves leaves all such brokers. A fenced broker stays: it may restart.
  bool stays = false;
  bool is_drained = false;
  bool counts = false;       // it stays, and is no leftover registration
  bool is_expected = false;  // it counts, and would take replicas if it were up and had room
  std::int64_t replicas = 0, preferred = 0, bytes = 0;
  std::int64_t of_topic = 0;            // its replicas of the topic that Layout::visit() is at
  std::int64_t largest_fit = -1;        // the size of the largest replica that it can take
  std::vector<std::int64_t> logs = {};  // by directory

  NodeId id() const { return broker->id; }
  bool has_rack() const { return !broker->rack.empty(); }
  bool is_open() const { return stays && broker->is_up(); }
};
using Hosts = std::vector<Host*>;

struct Draft {
  const Topic* topic = nullptr;
  const Partition* partition = nullptr;
  std::int64_t bytes = 0;
  bool has_leader = false;  // and the leader's broker answers
  Hosts replicas{};
  std::vector<NewReplica> added{};
  Risks risks{};

  PartitionRef ref() const { return {topic, partition}; }
  bool is_on(const Host& host) const;
  // After the move, so a new replica is.
  bool is_in_sync(const Host& host) const;
  // A leader needs min.insync.replicas in sync, or all its replicas if it has fewer. That count includes the new ones.
  bool would_pause() const { return std::ssize(partition->replicas) < topic->configs.min_insync_replicas; }
};

struct TopicDraft {
  const Topic* topic = nullptr;
  std::vector<Draft> partitions{};
};

std::size_t count_racks(const Hosts& hosts);
inline std::int64_t count_in(const Hosts& hosts, std::size_t rack) {
  return std::ranges::count(hosts, rack, &Host::rack);
}

class Layout {
 public:
  Layout(const Cluster& cluster, const Goal& goal);
  Layout(const Layout&) = delete;
  Layout& operator=(const Layout&) = delete;

  std::vector<Host>& hosts() { return hosts_; }
  // No rack is empty, and each has its hosts in the order of their ids.
  const std::vector<Hosts>& hosts_by_rack() const { return hosts_by_rack_; }
  std::vector<TopicDraft>& topics() { return topics_; }
  // Returns nullptr for an id that the cluster does not know.
  Host* find(NodeId broker);
  // How many of the brokers that count are in this rack, and how many racks have such a broker.
  std::int64_t brokers_in(std::size_t rack) const { return brokers_in_rack_[rack]; }
  std::size_t racks_in_use() const { return racks_in_use_; }
  // The same for all brokers that stay. A fenced broker without replicas may also be a new one that restarts.
  std::int64_t staying_in(std::size_t rack) const { return staying_in_rack_[rack]; }
  std::size_t racks() const { return racks_; }

  // Calls `work` for each partition of the topic, and keeps Host::of_topic true meanwhile.
  template <class Work>
  void visit(TopicDraft& topic, Work&& work) {
    count_topic(topic, 1);
    for (Draft& draft : topic.partitions) work(draft);
    count_topic(topic, -1);
  }

  // Call this only inside visit(). Each new replica must fit on its broker.
  void assign(Draft& draft, Hosts replicas, const Risks& risks = {});

  std::vector<Move> moves() const;

 private:
  static void count_topic(const TopicDraft& topic, int sign);
  Draft draft_of(const Topic& topic, const Partition& partition);

  std::vector<Host> hosts_;
  std::vector<Hosts> hosts_by_rack_;
  std::vector<TopicDraft> topics_;
  std::vector<std::int64_t> brokers_in_rack_, staying_in_rack_;
  std::size_t racks_ = 0, racks_in_use_ = 0;
};

// Plans the goal `fill` (fill.cc).
// Changes `layout`, and adds the obstacles and the elections to `plan`.
void plan_fill(Layout& layout, const Goal& goal, Plan& plan);

}  // namespace hayward::tools::replicas
