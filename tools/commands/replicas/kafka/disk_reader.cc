// Asks each broker about itself: its directories, the sizes of its logs, and its own configs.
//
// Listing all logs costs a large broker much work, so a quick reading repeats most sizes. It asks at once for the
// partitions that move, or whose replicas, ISR or leader have changed, which includes new ones. A broker creates and
// deletes logs a little later, so these stay under watch for some seconds. A broker that has none of them is asked
// once a second for its free space and the logs under watch. Each broker lists all logs every 30 s, and when it is new,
// has been away, or has other directories.
// Runs on the main thread, and starts threads that end with the call.
#include <algorithm>
#include <atomic>
#include <exception>
#include <string_view>
#include <thread>
#include <utility>

#include "schemas/broker_messages/describe_log_dirs_request.h"
#include "schemas/broker_messages/describe_log_dirs_response.h"
#include "tools/commands/replicas/kafka/reader.h"
#include "tools/commands/replicas/kafka/requests.h"

namespace hayward::tools::replicas {
namespace {

constexpr std::size_t brokers_at_once = 32;
constexpr std::chrono::seconds visit_every{1}, watch_for{10}, list_every{30};
constexpr std::int16_t first_log_dirs_with_cordon = 5;
constexpr std::int8_t set_for_this_broker = 2;                // a ConfigSource
constexpr std::int64_t largest_size = std::int64_t{1} << 52;  // sums of sizes must not overflow

// What one broker says about itself. Its thread collects this, so that it need not share the topics.
struct BrokerReport {
  struct Log {
    std::string topic;
    PartitionIndex index;
    Copy copy;
    bool is_future = false;
  };
  std::vector<Directory> directories;  // without the sums of their logs
  std::vector<Log> logs;
  bool can_cordon = false;
};

// Asks for all logs if `only` is null.
BrokerReport read_directories(Connection& connection, NodeId broker, const std::vector<PartitionRef>* only) {
  Arena arena;
  broker_messages::DescribeLogDirsRequest request;
  request.topics = only == nullptr ? decltype(request.topics)::null() : decltype(request.topics){};
  for (std::size_t i = 0; only != nullptr && i < only->size(); ++i) {
    const auto& [topic, partition] = (*only)[i];
    if (i == 0 || topic != (*only)[i - 1].topic) request.topics.push_back(arena).topic = topic->name;
    request.topics[request.topics.size() - 1].partitions.push_back(arena, partition->index);
  }
  BrokerReport report;
  const bool knows_cordon = connection.knows(request.api_key, first_log_dirs_with_cordon);
  report.can_cordon = knows_cordon && knows_cordons(connection.peer());
  const auto response =
      connection.ask<broker_messages::DescribeLogDirsResponse>(request, knows_cordon ? first_log_dirs_with_cordon : 4);
  check(response.error_code, std::nullopt, "Describe on the cluster");
  for (const auto& result : response.results) {
    Directory directory{std::string(result.log_dir), std::min(result.total_bytes, largest_size),
                        std::min(result.usable_bytes, largest_size)};
    directory.online = result.error_code == ErrorCode::none;
    directory.cordoned = result.is_cordoned;
    for (const auto& topic : result.topics) {
      for (const auto& log : topic.partitions) {
        const std::int64_t bytes = std::clamp<std::int64_t>(log.partition_size, 0, largest_size);
        report.logs.push_back({std::string(topic.name),
                               log.partition_index,
                               {broker, report.directories.size(), bytes},
                               log.is_future_key});
      }
    }
    report.directories.push_back(std::move(directory));
  }
  return report;
}

// The order of the directories can change from one response to the next. Gives the report the earlier order and sums,
// or returns false if a directory has come, gone or failed.
bool continue_from(const std::vector<Directory>& earlier, BrokerReport& report) {
  if (earlier.size() != report.directories.size()) return false;
  std::vector<Directory> directories = earlier;
  std::vector<std::size_t> positions;
  for (const Directory& now : report.directories) {
    const auto same = std::ranges::find(directories, now.path, &Directory::path);
    if (same == directories.end() || same->online != now.online) return false;
    same->total_bytes = now.total_bytes;
    same->free_bytes = now.free_bytes;
    same->cordoned = now.cordoned;
    positions.push_back(static_cast<std::size_t>(same - directories.begin()));
  }
  for (BrokerReport::Log& log : report.logs) log.copy.directory = positions[log.copy.directory];
  report.directories = std::move(directories);
  return true;
}

Configs read_own_configs(Connection& connection, NodeId broker) {
  const std::string id = std::to_string(broker.value);
  const std::string_view names[] = {id}, keys[] = {follower_rate, leader_rate, cordon};
  const auto result = describe_configs(connection, broker_resource, names, keys).results[0];
  check(result.error_code, result.error_message, "DescribeConfigs on the cluster");
  Configs configs;
  for (const auto& config : result.configs) {
    if (config.config_source == set_for_this_broker) configs.emplace(config.name, config.value.value_or(""));
  }
  return configs;
}

// FNV-1a. It includes the leader and the ISR, because a follower that was still empty may lead by now.
std::uint64_t fingerprint_of(const Partition& partition) {
  std::uint64_t hash = 0xcbf29ce484222325;
  const auto mix = [&](std::int32_t value) { hash = (hash ^ static_cast<std::uint32_t>(value)) * 0x100000001b3; };
  mix(partition.index.value);
  mix(partition.leader.value);
  for (const Nodes* nodes : {&partition.replicas, &partition.isr, &partition.adding, &partition.removing}) {
    for (const NodeId node : *nodes) mix(node.value);
    mix(no_node.value);
  }
  return hash;
}

}  // namespace

struct DiskReader::Visit {
  Broker* broker = nullptr;
  bool is_due = false, lists_all = false;
  std::vector<PartitionRef> partitions{};  // unless it lists all
  BrokerReport report{};
  std::exception_ptr stop{};
};

std::set<std::string> DiskReader::read(Cluster& cluster, Reading reading) {
  align_topics(cluster);
  std::vector<Visit> visits = plan_visits(cluster, reading);
  std::atomic<std::size_t> next = 0;
  {
    std::vector<std::jthread> threads(std::min(visits.size(), brokers_at_once));
    for (std::jthread& thread : threads) {
      thread = std::jthread([&] {
        for (std::size_t i = next++; i < visits.size(); i = next++) ask(visits[i], reading);
      });
    }
  }
  drop_outdated_brokers(cluster, visits);
  std::set<std::string> unknown;
  for (Visit& visit : visits) {
    if (visit.broker->is_up()) note_answer(cluster, visit, unknown);
  }
  // Only now, because a later reading relies on the answers of the other brokers.
  for (const Visit& visit : visits) {
    if (visit.stop) std::rethrow_exception(visit.stop);
  }
  fill_in(cluster);
  return unknown;
}

void DiskReader::forget(NodeId broker) {
  if (const auto known = brokers_.find(broker); known != brokers_.end()) known->second.next_visit = {};
}

void DiskReader::align_topics(const Cluster& cluster) {
  const auto shorten = [this](std::vector<KnownPartition>& partitions, std::size_t size) {
    for (; partitions.size() > size; partitions.pop_back()) {
      for (const KnownLog& log : partitions.back().logs) count(log, -1);
    }
  };
  std::vector<KnownTopic> earlier = std::exchange(topics_, {});
  topics_.reserve(cluster.topics.size());
  auto old = earlier.begin();
  for (const Topic& topic : cluster.topics) {
    KnownTopic& known = topics_.emplace_back(KnownTopic{topic.name, topic.id});
    while (old != earlier.end() && old->name < topic.name) ++old;
    if (old != earlier.end() && old->name == topic.name && old->id == topic.id) known.partitions.swap(old->partitions);
    shorten(known.partitions, topic.partitions.size());
    known.partitions.resize(topic.partitions.size());
  }
  for (KnownTopic& deleted : earlier) shorten(deleted.partitions, 0);
}

std::vector<DiskReader::Visit> DiskReader::plan_visits(Cluster& cluster, Reading reading) {
  const Time now = std::chrono::steady_clock::now();
  std::map<NodeId, Visit> visits;
  for (Broker& broker : cluster.brokers) {
    broker.configs = configs_[broker.id];
    if (!broker.is_up()) continue;
    const auto known = brokers_.find(broker.id);
    const bool lists_all = reading == Reading::full || known == brokers_.end() || now >= known->second.next_listing;
    visits.emplace(broker.id, Visit{&broker, lists_all || now >= known->second.next_visit, lists_all});
  }
  const auto add = [&](NodeId broker, const PartitionRef& partition, bool is_urgent) {
    const auto found = visits.find(broker);
    if (found == visits.end() || found->second.lists_all) return;
    Visit& visit = found->second;
    visit.is_due = visit.is_due || is_urgent;
    if (visit.partitions.empty() || visit.partitions.back().partition != partition.partition)
      visit.partitions.push_back(partition);
  };
  for (const Topic& topic : cluster.topics) {
    for (const Partition& partition : topic.partitions) {
      KnownPartition& known = known_of(cluster, {&topic, &partition});
      const std::uint64_t fingerprint = fingerprint_of(partition);
      const bool has_changed = std::exchange(known.fingerprint, fingerprint) != fingerprint;
      if (has_changed && !brokers_.empty()) known.watched_until = now + watch_for;  // at first, everything is new
      const auto is_of_leader = [&](const KnownLog& log) { return log.copy.broker == partition.leader; };
      const bool lacks_size = std::ranges::none_of(known.logs, is_of_leader) && visits.contains(partition.leader);
      const bool is_urgent = has_changed || lacks_size || partition.is_moving();
      if (!is_urgent && now >= known.watched_until) continue;
      for (const NodeId replica : partition.replicas) add(replica, {&topic, &partition}, is_urgent);
      for (const KnownLog& log : known.logs) add(log.copy.broker, {&topic, &partition}, is_urgent);
    }
  }
  std::vector<Visit> due;
  for (auto& [id, visit] : visits) {
    if (visit.is_due) due.push_back(std::move(visit));
  }
  return due;
}

void DiskReader::ask(Visit& visit, Reading reading) const {
  Broker& broker = *visit.broker;
  Connection& connection = connections_.to(broker.id);
  try {
    if (!visit.lists_all) {
      visit.report = read_directories(connection, broker.id, &visit.partitions);
      visit.lists_all = !continue_from(brokers_.at(broker.id).directories, visit.report);
    }
    if (visit.lists_all) visit.report = read_directories(connection, broker.id, nullptr);
    if (reading == Reading::full) broker.configs = read_own_configs(connection, broker.id);
  } catch (const Unavailable& error) {
    broker.state = Broker::State::silent;
    broker.error = error.what();
  } catch (const Stop&) {
    broker.state = Broker::State::silent;
    visit.stop = std::current_exception();
  }
}

void DiskReader::drop_outdated_brokers(const Cluster& cluster, const std::vector<Visit>& visits) {
  const std::size_t before = brokers_.size();
  for (const Visit& visit : visits) {
    if (visit.lists_all) brokers_.erase(visit.broker->id);
  }
  std::erase_if(brokers_, [&](const auto& known) {
    const Broker* broker = cluster.find(known.first);
    return broker == nullptr || !broker->is_up();
  });
  if (brokers_.size() == before) return;
  for (KnownTopic& topic : topics_) {
    for (KnownPartition& partition : topic.partitions)
      std::erase_if(partition.logs, [this](const KnownLog& log) { return !brokers_.contains(log.copy.broker); });
  }
}

void DiskReader::note_answer(const Cluster& cluster, Visit& visit, std::set<std::string>& unknown) {
  const NodeId id = visit.broker->id;
  const Time now = std::chrono::steady_clock::now();
  configs_[id] = visit.broker->configs;
  KnownBroker& broker = brokers_[id];
  broker.directories = std::move(visit.report.directories);
  broker.can_cordon = visit.report.can_cordon;
  broker.next_visit = now + visit_every;
  if (visit.lists_all) broker.next_listing = now + list_every;
  for (const PartitionRef& asked : visit.partitions) {
    std::erase_if(known_of(cluster, asked).logs, [&](const KnownLog& log) {
      if (log.copy.broker == id) count(log, -1);
      return log.copy.broker == id;
    });
  }
  const Topic* topic = nullptr;
  for (const BrokerReport::Log& found : visit.report.logs) {
    const KnownLog log{found.copy, found.is_future};
    count(log, 1);
    if (topic == nullptr || topic->name != found.topic) topic = cluster.find(found.topic);
    const Partition* partition = topic == nullptr ? nullptr : topic->find(found.index);
    if (partition == nullptr) unknown.insert(found.topic);
    else known_of(cluster, {topic, partition}).logs.push_back(log);
  }
}

void DiskReader::fill_in(Cluster& cluster) {
  for (Broker& broker : cluster.brokers) {
    if (!broker.is_up()) continue;
    broker.directories = brokers_.at(broker.id).directories;
    broker.can_cordon = brokers_.at(broker.id).can_cordon;
  }
  for (Topic& topic : cluster.topics) {
    for (Partition& partition : topic.partitions) {
      const std::vector<KnownLog>& logs = known_of(cluster, {&topic, &partition}).logs;
      partition.copies.reserve(logs.size());
      for (const KnownLog& log : logs) {
        if (!log.is_future && contains(partition.replicas, log.copy.broker)) partition.copies.push_back(log.copy);
      }
    }
  }
}

DiskReader::KnownPartition& DiskReader::known_of(const Cluster& cluster, const PartitionRef& partition) {
  KnownTopic& topic = topics_[static_cast<std::size_t>(partition.topic - cluster.topics.data())];
  return topic.partitions[static_cast<std::size_t>(partition.partition - partition.topic->partitions.data())];
}

void DiskReader::count(const KnownLog& log, int sign) {
  Directory& directory = brokers_.at(log.copy.broker).directories[log.copy.directory];
  directory.log_bytes += sign * log.copy.bytes;
  directory.logs += sign;
}

}  // namespace hayward::tools::replicas
