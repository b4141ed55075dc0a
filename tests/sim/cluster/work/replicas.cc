// See replicas.h. This file has the records; replicas_isr.cc has the requests for changes of the ISR.
#include "tests/sim/cluster/work/replicas.h"

#include <algorithm>
#include <utility>

namespace hayward::sim {

bool serves_partitions(const BrokerHost& host) {
  const ModelBroker& broker = host.broker();
  const BrokerView::Broker* own = broker.view().broker(broker.id());
  const bool is_up =
      broker.state() == ModelBroker::State::running || broker.state() == ModelBroker::State::shutting_down;
  return host.runs() && is_up && own != nullptr && own->epoch == broker.epoch();
}

Replicas::Replicas(const FreshReplay& fresh, const PartitionRules& rules,
                   const std::vector<std::unique_ptr<BrokerHost>>& brokers, SimPort& port,
                   const std::vector<Host>& controllers, std::uint64_t seed, Judge& judge, Story& story)
    : fresh_(fresh), rules_(rules), judge_(judge), story_(story), prng_(seed) {
  for (const auto& host : brokers) {
    Broker& broker = brokers_[host->broker().id()];
    broker.host = host.get();
    broker.connections = std::make_unique<Connections>(
        port, controllers, prng_.next(),
        Connections::Events{.received = [this, &broker](auto, Bytes frame) { received(broker, frame); },
                            .ended = [this, &broker](auto) { broker.waits_until = round_; }});
  }
}

void Replicas::run_round() {
  ++round_;
  std::erase_if(data_, [this](const auto& entry) { return fresh_.partition(entry.first) == nullptr; });
  for (auto& [id, broker] : brokers_) note_restart(broker);
  for (auto& [id, broker] : brokers_) {
    if (prng_.chance(1, 100)) broker.lags_until = round_ + prng_.below(40);
    if (!serves_partitions(*broker.host)) continue;
    serve(broker);
    ask_for_isr_changes(broker);
  }
}

void Replicas::note_restart(Broker& broker) {
  const ModelBroker& process = broker.host->broker();
  if (std::exchange(broker.incarnation, process.incarnation()) == process.incarnation()) return;
  const bool loses = !process.was_shut_down_cleanly() && prng_.chance(2, 3);
  for (auto& [key, data] : data_) {
    Replica& replica = data.replicas[process.id()];
    replica.epoch = LeaderEpoch{-1};
    if (!loses || replica.log.empty()) continue;
    story_.count("broker that loses records");
    replica.log.resize(prng_.below(replica.log.size()));
    replica.has_lost = true;
  }
}

void Replicas::serve(Broker& broker) {
  const ModelBroker& process = broker.host->broker();
  const bool lags = !healed_ && round_ < broker.lags_until;
  for (const auto& [key, seen] : process.view().partitions()) {
    const auto data = data_.find(key);
    if (data == data_.end()) continue;
    const DirectoryId* directory = fresh_.partition(key)->directory_of(process.id());
    const bool is_offline = directory != nullptr && *directory == process.lost_directory();
    if (!core::Partition::contains(seen.replicas, process.id())) data->second.replicas.erase(process.id());
    else if (is_offline) data->second.replicas[process.id()].epoch = LeaderEpoch{-1};
    else if (seen.leader == process.id()) lead(process, key, seen, data->second);
    else if (seen.leader != no_node && !lags) follow(process, seen, data->second);
  }
}

void Replicas::lead(const ModelBroker& leader, const PartitionKey& key, const BrokerView::Partition& seen, Data& data) {
  Replica& replica = data.replicas[leader.id()];
  Log& log = replica.log;
  if (std::exchange(replica.epoch, seen.leader_epoch) != seen.leader_epoch) {
    replica.epoch_start = log.size();
    replica.high_watermark = 0;
    replica.followers.clear();
    for (const NodeId member : seen.isr) replica.followers[member].round = round_;
    if (!data.acknowledged.empty()) story_.count("C26");
  }
  // A replaced leader can still acknowledge records, so this check is needed in every round.
  for (const auto& [epoch, records] : data.acknowledged) {
    if (epoch > replica.epoch || (log.size() >= records.count && log[records.count - 1] == records.last)) continue;
    judge_.report("C26: broker " + std::to_string(leader.id().value) + " leads " + name_of(fresh_, key) +
                  " in leader epoch " + std::to_string(replica.epoch.value) +
                  ", but lacks records that were acknowledged in leader epoch " + std::to_string(epoch.value));
  }
  const std::size_t min_isr = std::min(leader.view().min_isr(key.topic), seen.replicas.size());
  if (seen.isr.size() < min_isr) return;
  if (prng_.chance(1, 2)) log.push_back(++records_);
  // The controller may have accepted any ISR that this leader has asked for. So the leader waits for their members,
  // too.
  std::size_t end = log.size();
  const auto wait_for = [&](const auto& members) {
    for (const NodeId member : members)
      end = member == leader.id() ? end : std::min(end, replica.followers[member].end);
  };
  wait_for(seen.isr);
  if (const auto at = data.proposed.find(seen.partition_epoch); at != data.proposed.end()) wait_for(at->second);
  if (end <= replica.high_watermark) return;
  replica.high_watermark = end;
  if (replica.epoch < data.promised_from) return;
  data.acknowledged[replica.epoch] = {end, log[end - 1]};
  constexpr std::size_t kept_epochs = 4;  // the later entries include the records of the earlier ones
  if (data.acknowledged.size() > kept_epochs) data.acknowledged.erase(data.acknowledged.begin());
}

void Replicas::follow(const ModelBroker& follower, const BrokerView::Partition& seen, Data& data) {
  Replica& leader = data.replicas[seen.leader];
  if (leader.epoch != seen.leader_epoch || !serves_partitions(*brokers_[seen.leader].host)) return;
  Replica& replica = data.replicas[follower.id()];
  replica.epoch = LeaderEpoch{-1};
  std::size_t same = std::min(replica.log.size(), leader.log.size());
  while (same > 0 && replica.log[same - 1] != leader.log[same - 1]) --same;
  replica.log.resize(same);
  replica.log.insert(replica.log.end(), leader.log.begin() + static_cast<std::ptrdiff_t>(same), leader.log.end());
  leader.followers[follower.id()] = {replica.log.size(), follower.epoch(), round_};
}

void Replicas::end_promise(Data& data, LeaderEpoch until) {
  data.acknowledged.clear();
  data.promised_from = until;
}

void Replicas::changed(const PartitionKey& key, const core::Partition* before, const core::Partition& after) {
  Data& data = data_[key];
  if (before == nullptr) return;
  if (before->in_elr(after.leader)) story_.count("election from the ELR");
  const auto proposed = data.proposed.find(before->partition_epoch);
  const bool is_clean = std::ranges::all_of(after.isr(), [&](NodeId node) {
    return before->in_isr(node) || before->in_elr(node) ||
           (proposed != data.proposed.end() && proposed->second.contains(node));
  });
  if (is_clean) return;
  story_.count("unclean election");
  const auto has_restarted = [this](NodeId node) { return rules_.may_have_restarted(node); };
  const bool is_last_resort = core::Partition::contains(before->last_known_elr(), after.leader) &&
                              std::ranges::all_of(before->isr(), has_restarted) &&
                              std::ranges::all_of(before->elr(), has_restarted);
  if (!is_last_resort && !name_of(fresh_, key).starts_with(risky_topics))
    judge_.report("C26: " + name_of(fresh_, key) +
                  " gets an ISR member that may lack records, although nobody allowed it");
  end_promise(data, LeaderEpoch{before->leader_epoch.value + 1});
}

void Replicas::registered(const core::BrokerRegistration& registration) {
  Broker& broker = brokers_[registration.id];
  note_restart(broker);
  for (auto& [key, data] : data_) {
    Replica& replica = data.replicas[registration.id];
    const core::Partition* partition = fresh_.partition(key);
    if (!replica.has_lost || partition == nullptr) continue;
    if (registration.incarnation_id == broker.incarnation) replica.has_lost = false;
    const bool is_electable = partition->in_isr(registration.id) || partition->in_elr(registration.id);
    if (is_electable && !partition->has_leader() && !fresh_.image().features().elr_enabled())
      end_promise(data, LeaderEpoch{partition->leader_epoch.value + 1});
  }
}

}  // namespace hayward::sim
