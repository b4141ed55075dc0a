// See clean_up.h.
#include "tools/commands/load/clean_up.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <thread>
#include <vector>

#include "schemas/messages/alter_partition_request.h"
#include "schemas/messages/alter_partition_response.h"
#include "schemas/messages/delete_topics_request.h"
#include "schemas/messages/delete_topics_response.h"
#include "schemas/messages/unregister_broker_request.h"
#include "schemas/messages/unregister_broker_response.h"
#include "tools/commands/load/target.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/base/wait.h"
#include "tools/lib/client/client.h"

namespace hayward::tools {
namespace {

constexpr int removal_timeout_ms = 120'000;
constexpr std::uint64_t topics_per_deletion = 1000;
// Each broker needs a request of its own, and Java waits 25 ms before each commit.
constexpr std::size_t most_removing_clients = 16;

void note_problem(Removed& removed, std::string problem) {
  if (removed.problem.empty()) removed.problem = std::move(problem);
}

void delete_topics(Client& client, const Footprint::Topics& series, Removed& removed) {
  for (std::uint64_t next = 0; next < series.requested;) {
    Arena arena;
    messages::DeleteTopicsRequest request;
    request.timeout_ms = removal_timeout_ms;
    for (; next < series.requested && request.topics.size() < topics_per_deletion; ++next)
      request.topics.push_back(arena).name = arena.copy(series.prefix + std::to_string(next));
    const auto answer = client.call<messages::DeleteTopicsResponse>(request, 6);
    if (!answer) return note_problem(removed, answer.error());
    for (const auto& topic : answer->responses) {
      if (topic.error_code == ErrorCode::none) ++removed.topics;
      else if (topic.error_code != ErrorCode::unknown_topic_or_partition)
        note_problem(removed, fmt::format("cannot delete {}: {}", topic.name.value_or(""), name(topic.error_code)));
    }
  }
}

// After a model broker's session has ended, another broker can register with its id. UnregisterBroker has no epoch, so
// an AlterPartition without partitions first shows whether the registration is still ours. Unlike a heartbeat, it
// changes nothing.
void unregister_own_broker(Client& client, const Footprint::Broker& broker, Removed& removed) {
  Arena arena;
  messages::AlterPartitionRequest question;
  question.broker_id = broker.id;
  question.broker_epoch = broker.epoch;
  question.topics.push_back(arena);  // Java checks the epoch only if there is a topic
  const auto own = client.call<messages::AlterPartitionResponse>(question, 2);
  if (!own) return note_problem(removed, own.error());
  ErrorCode error = own->error_code;
  if (error == ErrorCode::none) {
    const auto answer =
        client.call<messages::UnregisterBrokerResponse>(messages::UnregisterBrokerRequest{.broker_id = broker.id}, 0);
    if (!answer) return note_problem(removed, answer.error());
    error = answer->error_code;
  }
  if (error == ErrorCode::none) ++removed.brokers;
  else if (error != ErrorCode::stale_broker_epoch && error != ErrorCode::broker_id_not_registered)
    note_problem(removed, fmt::format("cannot unregister broker {}: {}", broker.id.value, name(error)));
}

void unregister_own_brokers(std::vector<Client>& clients, const std::vector<Footprint::Broker>& brokers,
                            Removed& removed) {
  std::vector<Removed> parts(clients.size());
  std::vector<std::thread> threads;
  threads.reserve(clients.size());
  for (std::size_t part = 0; part < clients.size(); ++part) {
    threads.emplace_back([&, part] {
      for (std::size_t i = part; i < brokers.size(); i += clients.size())
        unregister_own_broker(clients[part], brokers[i], parts[part]);
    });
  }
  for (std::thread& thread : threads) thread.join();
  for (const Removed& part : parts) {
    removed.brokers += part.brokers;
    note_problem(removed, part.problem);
  }
}

Removed try_to_clean_up(const LeaderSearchOptions& search, const std::string& cluster_id, const Footprint& footprint) {
  const auto found = try_step([&] { return find_controller(search); });
  if (!found) return {.problem = found.error().what()};
  if (found->cluster_id != cluster_id)
    return {.problem = fmt::format("expected the cluster {}, found {}", cluster_id, found->cluster_id)};
  std::vector<Client> clients;
  while (clients.size() < std::clamp<std::size_t>(footprint.brokers.size(), 1, most_removing_clients)) {
    auto client = Client::connect(found->address, removal_timeout_ms, search.security);
    if (!client) return {.problem = client.error().line};
    clients.push_back(std::move(*client));
  }
  Removed removed;
  // The topics go first, so that the brokers leave no partition that needs a new leader.
  for (const Footprint::Topics& series : footprint.topics) delete_topics(clients.front(), series, removed);
  unregister_own_brokers(clients, footprint.brokers, removed);
  return removed;
}

}  // namespace

// During a failover, the voters can still name the old leader. Another try is safe, because it skips what is gone.
Removed clean_up(const LeaderSearchOptions& search, const std::string& cluster_id, const Footprint& footprint) {
  if (footprint.brokers.empty() && footprint.topics.empty()) return {};
  Removed removed = try_to_clean_up(search, cluster_id, footprint);
  for (Wait wait(std::chrono::milliseconds(search.timeout_ms)); !removed.problem.empty() && wait.again();) {
    const Removed more = try_to_clean_up(search, cluster_id, footprint);
    removed.brokers += more.brokers;
    removed.topics += more.topics;
    removed.problem = more.problem;
  }
  return removed;
}

}  // namespace hayward::tools
