// See replicas.h. This file has the requests of the leaders for changes of their ISRs.
#include <algorithm>
#include <utility>

#include "schemas/messages/alter_partition_response.h"
#include "tests/sim/brokers/frames.h"
#include "tests/sim/cluster/work/replicas.h"

namespace hayward::sim {
namespace {

constexpr std::int16_t alter_partition_version = 3;
constexpr std::uint64_t max_lag_rounds = 10;
constexpr std::uint64_t max_response_rounds = 60;

void add_huge_topic(Arena& arena, messages::AlterPartitionRequest& request) {
  constexpr std::int32_t partitions = 60'000;
  auto& topic = request.topics.push_back(arena);
  topic.topic_id = TopicId{Uuid{7, 7}};
  topic.partitions.reserve(arena, partitions);
  for (std::int32_t index = 0; index < partitions; ++index) {
    auto& item = topic.partitions.push_back(arena);
    item.partition_index = PartitionIndex{index};
    item.new_isr_with_epochs.push_back(arena, {request.broker_id, request.broker_epoch});
  }
}

}  // namespace

std::vector<NodeId> Replicas::wanted_isr(const ModelBroker& leader, const BrokerView::Partition& seen,
                                         Replica& replica) const {
  std::vector<NodeId> isr = seen.isr;
  std::erase_if(
      isr, [&](NodeId node) { return node != leader.id() && replica.followers[node].round + max_lag_rounds < round_; });
  for (const auto& [node, follower] : replica.followers) {
    const BrokerView::Broker* known = leader.view().broker(node);
    const bool has_caught_up =
        follower.round + 1 >= round_ && follower.end >= std::max(replica.high_watermark, replica.epoch_start);
    if (has_caught_up && !core::Partition::contains(seen.isr, node) && known != nullptr && known->may_join() &&
        known->epoch == follower.epoch)
      isr.push_back(node);
  }
  return isr;
}

void Replicas::ask_for_isr_changes(Broker& broker) {
  if (round_ < broker.waits_until) return;
  if (broker.waits_until != 0) broker.connections->change_server();
  broker.waits_until = 0;
  const ModelBroker& leader = broker.host->broker();
  Arena arena;
  messages::AlterPartitionRequest request;
  request.broker_id = leader.id();
  request.broker_epoch = leader.epoch();
  for (const auto& [key, seen] : leader.view().partitions()) {
    const auto data = seen.leader == leader.id() ? data_.find(key) : data_.end();
    if (data == data_.end() || data->second.replicas[leader.id()].epoch != seen.leader_epoch) continue;
    const std::vector<NodeId> isr = wanted_isr(leader, seen, data->second.replicas[leader.id()]);
    if (isr == seen.isr) continue;
    data->second.proposed[seen.partition_epoch].insert(isr.begin(), isr.end());
    if (request.topics.empty() || request.topics[request.topics.size() - 1].topic_id != key.topic)
      request.topics.push_back(arena).topic_id = key.topic;
    auto& item = request.topics[request.topics.size() - 1].partitions.push_back(arena);
    item.partition_index = key.index;
    item.leader_epoch = seen.leader_epoch;
    item.partition_epoch = seen.partition_epoch;
    for (const NodeId node : isr) {
      const BrokerView::Broker* known = leader.view().broker(node);
      item.new_isr_with_epochs.push_back(arena, {node, known != nullptr ? known->epoch : BrokerEpoch{-1}});
    }
  }
  if (request.topics.empty()) return;
  if (std::exchange(wants_huge_request_, false)) add_huge_topic(arena, request);
  broker.waits_until = round_ + max_response_rounds;
  broker.connections->send(0, request_frame(request, alter_partition_version, ++broker.requests));
}

void Replicas::received(Broker& broker, Bytes frame) {
  Arena arena;
  messages::AlterPartitionResponse response;
  if (!read_response(frame, alter_partition_version, broker.requests, arena, response))
    return judge_.report("a broker got a response to AlterPartition that it cannot read");
  // If `waits_until` is not 0 but has passed, the next request goes to another controller.
  broker.waits_until = response.error_code == ErrorCode::not_controller ? round_ : 0;
  if (response.error_code != ErrorCode::none && response.error_code != ErrorCode::not_controller &&
      response.error_code != ErrorCode::stale_broker_epoch)
    judge_.report("V10: AlterPartition is refused as a whole with error " +
                  std::to_string(static_cast<int>(response.error_code)) + ", so the broker would repeat it for ever");
  if (frame.size() > 100'000) story_.count("huge AlterPartition");
  for (const auto& topic : response.topics) {
    for (const auto& item : topic.partitions) {
      if (item.error_code != ErrorCode::none) continue;
      const PartitionKey key{topic.topic_id, item.partition_index};
      const core::Partition* committed = fresh_.partition(key);
      if (committed == nullptr || committed->partition_epoch > item.partition_epoch) continue;
      if (committed->partition_epoch < item.partition_epoch || set_of(committed->isr()) != set_of(item.isr))
        judge_.report("C12: a change of the ISR of " + name_of(fresh_, key) + " is acknowledged, but not committed");
    }
  }
}

}  // namespace hayward::sim
