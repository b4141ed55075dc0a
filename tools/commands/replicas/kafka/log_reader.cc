// Asks replicas about their logs, although their partitions have no leader.
//
// A follower answers ListOffsets for the replica id -2, which Kafka keeps for debugging. OffsetsForLeaderEpoch needs a
// leader, whatever the id. But a Fetch beyond the end of the log gets the same answer as its "diverging epoch", also
// from a follower, and transfers no records.
// Runs on the main thread, and starts threads that end with the call.
#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <exception>
#include <map>
#include <thread>

#include "schemas/broker_messages/describe_producers_request.h"
#include "schemas/broker_messages/describe_producers_response.h"
#include "schemas/broker_messages/list_offsets_request.h"
#include "schemas/broker_messages/list_offsets_response.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"
#include "tools/commands/replicas/kafka/reader.h"

namespace hayward::tools::replicas {
namespace {

constexpr NodeId debugging_replica{-2};
constexpr std::int64_t latest_timestamp = -1, earliest_timestamp = -2;
constexpr std::int16_t list_offsets_version = 7, fetch_version = 12;
constexpr std::size_t logs_in_one_request = 2000, most_threads = 32;

// The questions of one request, which can name a partition only once.
class LogRequest {
 public:
  bool try_add(const LogQuestion& question, LogPosition& answer) {
    if (size_ == logs_in_one_request) return false;
    const bool is_new =
        topics_[question.topic->name].try_emplace(question.partition->index, question.epoch, &answer).second;
    size_ += is_new ? 1 : 0;
    return is_new;
  }

  void send(Connection& broker, LogPlace place) const {
    if (place == LogPlace::end_of_epoch) fetch(broker);
    else if (place == LogPlace::transactions) describe_producers(broker);
    else list_offsets(broker, place == LogPlace::end ? latest_timestamp : earliest_timestamp);
  }

 private:
  void list_offsets(Connection& broker, std::int64_t timestamp) const {
    Arena arena;
    broker_messages::ListOffsetsRequest request;
    request.replica_id = debugging_replica;
    for (const auto& [name, partitions] : topics_) {
      auto& topic = request.topics.push_back(arena);
      topic.name = name;
      for (const auto& [index, asked] : partitions) {
        auto& partition = topic.partitions.push_back(arena);
        partition.partition_index = index;
        partition.timestamp = timestamp;
      }
    }
    const auto response = broker.ask<broker_messages::ListOffsetsResponse>(request, list_offsets_version);
    for (const auto& topic : response.topics) {
      for (const auto& each : topic.partitions)
        take(topic.name, each.partition_index, each.error_code, each.offset, each.leader_epoch);
    }
  }

  void fetch(Connection& broker) const {
    Arena arena;
    messages::FetchRequest request;
    request.replica_id = debugging_replica;
    for (const auto& [name, partitions] : topics_) {
      auto& topic = request.topics.push_back(arena);
      topic.topic = name;
      for (const auto& [index, asked] : partitions) {
        auto& partition = topic.partitions.push_back(arena);
        partition.partition = index;
        partition.fetch_offset = Offset{INT64_MAX};
        partition.last_fetched_epoch = Epoch{asked.first.value};
      }
    }
    const auto response = broker.ask<messages::FetchResponse>(request, fetch_version);
    for (const auto& topic : response.responses) {
      for (const auto& each : topic.partitions)
        take(topic.topic, each.partition_index, each.error_code, each.diverging_epoch.end_offset.value,
             each.diverging_epoch.epoch);
    }
  }

  // The election is over by now, so no refusal may end the command.
  void describe_producers(Connection& broker) const {
    Arena arena;
    broker_messages::DescribeProducersRequest request;
    if (!broker.knows(request.api_key, 0)) return;
    for (const auto& [name, partitions] : topics_) {
      auto& topic = request.topics.push_back(arena);
      topic.name = name;
      for (const auto& [index, asked] : partitions) topic.partition_indexes.push_back(arena, index);
    }
    const auto response = broker.ask<broker_messages::DescribeProducersResponse>(request, 0);
    for (const auto& topic : response.topics) {
      for (const auto& each : topic.partitions) {
        LogPosition* answer = answer_for(topic.name, each.partition_index);
        if (answer == nullptr || each.error_code != ErrorCode::none) continue;
        answer->result = LogPosition::Result::found;
        for (const auto& producer : each.active_producers)
          answer->transactions[producer.current_txn_start_offset] = producer.producer_id;
        answer->transactions.erase(-1);  // the producers without a transaction
      }
    }
  }

  LogPosition* answer_for(std::string_view name, PartitionIndex index) const {
    const auto topic = topics_.find(name);
    return topic == topics_.end() || !topic->second.contains(index) ? nullptr : topic->second.at(index).second;
  }

  void take(std::string_view name, PartitionIndex index, ErrorCode code, std::int64_t offset, Epoch epoch) const {
    using Result = LogPosition::Result;
    if (code == ErrorCode::topic_authorization_failed) lack_right(fmt::format("Read on the topic {}", name));
    LogPosition* answer = answer_for(name, index);
    if (answer == nullptr) return;
    if (code == ErrorCode::none && offset >= 0) *answer = {Result::found, offset, LeaderEpoch{epoch.value}};
    else if (code == ErrorCode::offset_out_of_range) *answer = {Result::not_in_log};
    else if (code == ErrorCode::kafka_storage_error || code == ErrorCode::not_leader_or_follower)
      *answer = {Result::no_log};
  }

  std::map<std::string_view, std::map<PartitionIndex, std::pair<LeaderEpoch, LogPosition*>>> topics_;
  std::size_t size_ = 0;
};

// Returns the error that must end the command, if there is one.
std::exception_ptr send_all(Connection& broker, LogPlace place, const std::vector<LogRequest>& requests) {
  try {
    for (const LogRequest& request : requests) request.send(broker, place);
  } catch (const Unavailable&) {
    return nullptr;  // the other questions stay without an answer
  } catch (const Stop&) {
    return std::current_exception();
  }
  return nullptr;
}

}  // namespace

std::vector<LogPosition> ask_about_logs(Connections& connections, LogPlace place,
                                        const std::vector<LogQuestion>& questions) {
  std::vector<LogPosition> answers(questions.size());
  std::map<NodeId, std::vector<LogRequest>> requests;
  Nodes brokers;
  for (std::size_t i = 0; i < questions.size(); ++i) {
    std::vector<LogRequest>& of_broker = requests[questions[i].broker];
    if (of_broker.empty()) brokers.push_back(questions[i].broker);
    const auto takes = [&](LogRequest& request) { return request.try_add(questions[i], answers[i]); };
    if (std::ranges::find_if(of_broker, takes) == of_broker.end()) takes(of_broker.emplace_back());
  }
  std::vector<std::exception_ptr> stops(brokers.size());
  std::atomic<std::size_t> next = 0;
  {
    std::vector<std::jthread> threads(std::min(brokers.size(), most_threads));
    for (std::jthread& thread : threads) {
      thread = std::jthread([&] {
        for (std::size_t i = next++; i < brokers.size(); i = next++)
          stops[i] = send_all(connections.to(brokers[i]), place, requests.at(brokers[i]));
      });
    }
  }
  for (const std::exception_ptr& stop : stops) {
    if (stop) std::rethrow_exception(stop);
  }
  return answers;
}

}  // namespace hayward::tools::replicas
