// See layout.h.
#include "tools/commands/replicas/plan/layout.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "schemas/runtime/assert.h"

namespace hayward::tools::replicas {
namespace {

bool accepts_replicas(const Directory& directory) { return directory.online && !directory.cordoned; }

void update_largest_fit(Host& host) {
  host.largest_fit = -1;
  for (std::size_t i = 0; i < host.logs.size(); ++i) {
    if (accepts_replicas(host.broker->directories[i])) host.largest_fit = std::max(host.largest_fit, host.room.of(i));
  }
}

// Logs grow, so the best directory is the one with the most room for each of its logs.
std::size_t take_room(Host& host, std::int64_t bytes) {
  const auto room_for_each = [&](std::size_t i) { return host.room.of(i) / (host.logs[i] + 1); };
  std::optional<std::size_t> best;
  for (std::size_t i = 0; i < host.logs.size(); ++i) {
    if (!accepts_replicas(host.broker->directories[i]) || host.room.of(i) < bytes) continue;
    if (!best || room_for_each(i) > room_for_each(*best)) best = i;
  }
  HAYWARD_ASSERT(best.has_value(), "the planner has checked that the replica fits");
  host.room.take(*best, bytes);
  ++host.logs[*best];
  update_largest_fit(host);
  return *best;
}

void count(const Draft& draft, int sign) {
  if (!draft.replicas.empty()) draft.replicas.front()->preferred += sign;
  for (Host* host : draft.replicas) {
    host->replicas += sign;
    host->bytes += sign * draft.bytes;
  }
}

}  // namespace

DiskRoom::DiskRoom(const Broker& broker, int max_percent) {
  for (const Directory& directory : broker.directories) {
    volumes_.push_back(broker.volume_of(volumes_.size()));
    const bool is_known = directory.total_bytes > 0 && directory.free_bytes >= 0;
    room_.push_back(is_known ? directory.free_bytes - directory.total_bytes / 100 * (100 - max_percent) : INT64_MAX);
  }
}

void DiskRoom::take_everywhere(std::int64_t bytes) {
  for (std::int64_t& room : room_) room -= bytes;
}

bool Draft::is_on(const Host& host) const { return std::ranges::find(replicas, &host) != replicas.end(); }

bool Draft::is_in_sync(const Host& host) const {
  const NodeId id = host.id();
  return contains(partition->isr, id) || !contains(partition->replicas, id) || contains(partition->adding, id);
}

std::size_t count_racks(const Hosts& hosts) {
  std::size_t racks = 0;
  for (auto at = hosts.begin(); at != hosts.end(); ++at)
    racks += std::none_of(hosts.begin(), at, [&](const Host* earlier) { return earlier->rack == (*at)->rack; });
  return racks;
}

Layout::Layout(const Cluster& cluster, const Goal& goal)
    : hosts_by_rack_(cluster.brokers.size()),
      brokers_in_rack_(cluster.brokers.size()),
      staying_in_rack_(cluster.brokers.size()) {
  std::map<std::string_view, std::size_t> rack_numbers;
  const auto is_fenced = [](const Broker& broker) { return broker.state == Broker::State::fenced; };
  const auto holders =
      std::ranges::any_of(cluster.brokers, is_fenced) ? brokers_with_replicas(cluster) : std::set<NodeId>{};
  hosts_.reserve(cluster.brokers.size());
  for (const Broker& broker : cluster.brokers) {
    const std::size_t number = hosts_.size();
    Host& host = hosts_.emplace_back(Host{&broker, DiskRoom(broker, goal.max_disk_percent)});
    const bool is_registered = broker.state != Broker::State::unregistered;
    host.is_drained = broker.draining || (goal.kind == Goal::Kind::drain && contains(goal.brokers, broker.id));
    host.rack = is_registered ? rack_numbers.try_emplace(broker.rack, number).first->second : number;
    hosts_by_rack_[host.rack].push_back(&host);
    host.stays = is_registered && !host.is_drained && !broker.is_cordoned();
    host.counts = host.stays && !is_left_over(broker, holders);
    host.is_expected = host.counts && !broker.has_unknown_rack();
    if (host.counts && brokers_in_rack_[host.rack]++ == 0) ++racks_in_use_;
    if (host.stays && !broker.has_unknown_rack() && staying_in_rack_[host.rack]++ == 0) ++racks_;
    for (const Directory& directory : broker.directories) host.logs.push_back(directory.logs);
  }
  std::erase(hosts_by_rack_, Hosts{});
  topics_.reserve(cluster.topics.size());
  for (const Topic& topic : cluster.topics) {
    std::vector<Draft>& drafts = topics_.emplace_back(TopicDraft{&topic}).partitions;
    drafts.reserve(topic.partitions.size());
    for (const Partition& partition : topic.partitions) drafts.push_back(draft_of(topic, partition));
  }
  for (Host& host : hosts_) update_largest_fit(host);
}

Draft Layout::draft_of(const Topic& topic, const Partition& partition) {
  const Host* leader = find(partition.leader);
  Draft draft{&topic, &partition, partition.bytes(), leader != nullptr && leader->broker->is_up()};
  // The mover cancels a move to a broker that is being drained.
  const bool goes_back = std::ranges::any_of(partition.adding, [this](NodeId id) { return find(id)->is_drained; }) &&
                         partition.can_cancel();
  draft.replicas.reserve(partition.replicas.size());
  for (const NodeId replica : partition.replicas) {
    Host* host = find(replica);
    HAYWARD_ASSERT(host != nullptr, "the cluster has the broker of every replica");
    if (!contains(goes_back ? partition.adding : partition.removing, replica)) draft.replicas.push_back(host);
    if (!contains(partition.adding, replica)) continue;
    if (const Copy* copy = partition.copy_on(replica)) host->room.take(copy->directory, partition.bytes_left(replica));
    else host->room.take_everywhere(draft.bytes);
  }
  count(draft, 1);
  return draft;
}

Host* Layout::find(NodeId broker) {
  const auto at = std::ranges::lower_bound(hosts_, broker, {}, &Host::id);
  return at != hosts_.end() && at->id() == broker ? &*at : nullptr;
}

void Layout::count_topic(const TopicDraft& topic, int sign) {
  for (const Draft& draft : topic.partitions) {
    for (Host* host : draft.replicas) host->of_topic += sign;
  }
}

void Layout::assign(Draft& draft, Hosts replicas, const Risks& risks) {
  draft.risks.is_weaker |= risks.is_weaker;
  draft.risks.pauses_clients |= risks.pauses_clients;
  draft.risks.has_no_spare |= risks.has_no_spare;
  draft.risks.gives_up_dead_rack |= risks.gives_up_dead_rack;
  for (Host* host : replicas) {
    if (!draft.is_on(*host)) draft.added.push_back({host->id(), take_room(*host, draft.bytes)});
    ++host->of_topic;
  }
  for (Host* host : draft.replicas) --host->of_topic;
  count(draft, -1);
  draft.replicas = std::move(replicas);
  count(draft, 1);
}

std::vector<Move> Layout::moves() const {
  std::vector<Move> moves;
  Nodes target;
  for (const TopicDraft& topic : topics_) {
    for (const Draft& draft : topic.partitions) {
      target.clear();
      for (const Host* host : draft.replicas) target.push_back(host->id());
      const Partition& now = *draft.partition;
      if (now.is_moving() ? target != now.target() : target != now.replicas)
        moves.push_back({{topic.topic, &now}, target, draft.added, draft.risks});
    }
  }
  return moves;
}

}  // namespace hayward::tools::replicas
