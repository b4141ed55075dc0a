// The combined nodes of a ClusterWorld. The broker of such a node starts and ends with its voter, and its copy of the
// log may be short at any start. It must still not load its partitions from outdated metadata (invariant B1).
#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "engine/core/node/report.h"
#include "tests/sim/cluster/cluster_world.h"

namespace hayward::sim {
namespace {

constexpr std::string_view whole_copy = "broker that starts with its whole copy";
constexpr std::string_view only_snapshot = "broker that starts with only the snapshot of its voter";
constexpr std::string_view cut_copy = "broker that starts with a part of its copy";
constexpr std::string_view empty_copy = "broker that starts with an empty copy";
constexpr std::string_view first_voter = "voter that starts while all others are down";
constexpr std::string_view voter_behind = "voter that starts without records on which its broker has acted";
constexpr std::string_view voter_empty = "voter that starts empty beside a broker that has acted";
constexpr std::string_view waits_for_voter = "B1 at risk before the voter has caught up";
constexpr std::string_view waits_for_records = "B1 at risk after the voter has caught up";
constexpr std::string_view drops_deleted = "broker that drops a replica of a deleted topic";

}  // namespace

ClusterWorld::Options ClusterWorld::options_with_combined_nodes(std::uint64_t seed) {
  constexpr std::array often = {Fault::count_, Fault::power_loss_everywhere, Fault::kill, Fault::partition,
                                Fault::empty_disk};
  return {.seed = seed, .often = often[seed % often.size()], .fast_failover = seed % 3 > 0, .combined_nodes = true};
}

// Gives the broker the id of a controller, and lets most of its fetches return only a part of the log.
void ClusterWorld::combine(int number, ModelBroker::Options& broker) {
  broker.id = NodeId{number};
  broker.has_alias = true;
  if (prng_.chance(3, 4)) broker.fetch_max_bytes = static_cast<std::int32_t>(pick(100, 3000));
  combined_[number] = {};
  judge_.commits = [this](const EncodedBatch& batch) { committed_batches_.push_back(batch.bytes); };
  judge_.stepped = [this](Machine& voter, bool is_start, const core::Effects&) { voter_stepped(voter, is_start); };
}

void ClusterWorld::voter_stepped(Machine& voter, bool is_start) {
  const auto node = combined_.find(voter.id());
  if (node == combined_.end()) return;
  if (is_start) voter_started(voter);
  if (node->second.caught_up_commit != no_offset) return;
  node->second.caught_up_commit = voter.node().view().caught_up_commit;
  if (node->second.caught_up_commit == no_offset) return;
  if (story_.is_told)
    story_.tell(text(voter.id()) + " has caught up to " + std::to_string(node->second.caught_up_commit.value));
  if (node->second.broker_has_started) broker_of(voter).broker().wait_for(node->second.caught_up_commit);
}

// Either process can be the slower one, so the broker's first fetch comes before or after the voter has caught up.
void ClusterWorld::voter_started(Machine& voter) {
  const core::Report report = voter.node().report({{clock_.now_ns()}, clock_.wall_ms()});
  const ModelBroker& broker = broker_of(voter).broker();
  if (broker.replicas().are_loaded() && report.log_end_offset <= broker.view().offset())
    story_.count(report.log_end_offset == Offset{0} ? voter_empty : voter_behind);
  const auto is_up = [](const auto& machine) { return machine->exists(); };
  if (machines_.size() > 1 && std::ranges::count_if(machines_, is_up) == 1) story_.count(first_voter);
  const Offset snapshot_end = report.snapshot ? report.snapshot->first : Offset{0};
  plan(prng_.chance(1, 2) ? 0 : pick(0, 2000), [this, &voter, snapshot_end, process = voter.process()] {
    if (!voter.exists() || voter.process() != process) return;
    if (may_occur(Fault::pause) && prng_.chance(1, 4)) voter.pause_until(clock_.now_ns() + pick(50, 1000) * ms);
    start_beside(voter, snapshot_end);
  });
}

// A broker gets only committed records. So each possible copy has the same metadata as a prefix of the committed log.
void ClusterWorld::start_beside(const Machine& voter, Offset snapshot_end) {
  BrokerHost& host = broker_of(voter);
  if (&host == dead_) return;
  const Offset old_end{host.broker().view().offset().value + 1};
  const std::array<std::pair<std::string_view, Offset>, 4> copies = {{{whole_copy, std::max(old_end, snapshot_end)},
                                                                      {only_snapshot, snapshot_end},
                                                                      {cut_copy, Offset{pick(0, old_end.value)}},
                                                                      {empty_copy, Offset{0}}}};
  const auto [what, end] = copies[prng_.below(copies.size())];
  story_.count(what);
  if (story_.is_told)
    story_.tell(std::string(what) + ": " + std::to_string(voter.id()) + ", up to " + std::to_string(end.value));
  CombinedNode& node = combined_.at(voter.id());
  node.broker_has_started = true;
  host.start();
  host.broker().replace_copy(committed_batches_, end);
  host.broker().wait_for(node.caught_up_commit);
}

void ClusterWorld::end_broker_beside(const Machine& voter) {
  if (!combined_.contains(voter.id())) return;
  combined_[voter.id()] = {};
  broker_of(voter).kill();
}

// The broker of a combined node can only start again together with its voter.
void ClusterWorld::restart_combined_node(Id id) {
  Machine& voter = *machines_[static_cast<std::size_t>(id - 1)];
  if (combined_.at(id).broker_has_started) end(voter, Machine::Loss::process, pick(0, 500));
}

// No replica moves in these clusters. So if the committed log assigns a dropped one to the broker, records are lost.
void ClusterWorld::check_replicas(const ModelBroker& broker) {
  CombinedNode& node = combined_.at(broker.id().value);
  const LocalReplicas& replicas = broker.replicas();
  const auto count_once = [&](std::string_view what) {
    if (node.counted.insert(what).second) story_.count(what);
  };
  if (replicas.are_held_back() && broker.view().offset() < replicas.acted_on())
    count_once(node.caught_up_commit == no_offset ? waits_for_voter : waits_for_records);
  for (const PartitionKey& key : replicas.dropped()) {
    if (judge_.committed().assigns(key, broker.id()))
      judge_.report("B1: broker " + std::to_string(broker.id().value) +
                    " drops a replica that is still assigned to it");
    count_once(drops_deleted);
  }
}

std::vector<std::string> combined_cases_that_never_occurred(const Tally& tally) {
  std::vector<std::string> missing;
  for (const std::string_view what : {whole_copy, only_snapshot, cut_copy, empty_copy, first_voter, voter_behind,
                                      voter_empty, waits_for_voter, waits_for_records, drops_deleted}) {
    if (!tally.contains(what)) missing.emplace_back(what);
  }
  return missing;
}

}  // namespace hayward::sim
