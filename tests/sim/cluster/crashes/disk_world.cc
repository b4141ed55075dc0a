// See disk_world.h.
#include "tests/sim/cluster/crashes/disk_world.h"

#include <algorithm>
#include <array>
#include <utility>

#include "engine/core/image/emptied_replicas.h"
#include "schemas/messages/assign_replicas_to_dirs_request.h"
#include "schemas/messages/assign_replicas_to_dirs_response.h"
#include "schemas/messages/elect_leaders_request.h"
#include "tests/sim/brokers/frames.h"
#include "tests/sim/cluster/harmless/requests.h"
#include "tests/sim/cluster/work/partition_rules.h"

namespace hayward::sim {
namespace {

constexpr std::string_view disk_replaced = "a disk is replaced by an empty one";
constexpr std::string_view disk_left_out = "one of two disks is left out";
constexpr std::string_view disk_copied = "a disk is copied to a new one";
constexpr std::string_view mount_missing = "a broker starts once without its disks";
constexpr std::string_view voters_restart = "voters restart while the brokers return";
constexpr std::string_view early_report = "a broker reports directories before it has registered";
constexpr std::string_view postponed_report = "a broker must repeat a report";
constexpr std::string_view waits_for_operator = "a partition waits for an unclean election";
constexpr std::string_view all_empty = "a partition returns after all its replicas were emptied";
constexpr std::string_view copy_leads = "a copied replica is elected beside one with its old disk";

template <class Item>
std::vector<Item> shuffled(std::vector<Item> items, Prng& prng) {
  for (std::size_t i = items.size(); i > 1; --i) std::swap(items[i - 1], items[prng.below(i)]);
  return items;
}

}  // namespace

DiskWorld::DiskWorld(const Options& options)
    : SimCluster(options.seed, options.tell),
      judge_(clock_, story_, ids_up_to(3), core::default_fetch_timeout_ms * ms, 9000 * ms),
      fresh_(judge_, story_),
      user_port_(make_client_port(/*host=*/50)),
      users_(*user_port_, {1}, prng_.next(),
             {.received =
                  [this](auto connection, Bytes frame) {
                    if (requests_[connection]) requests_[connection](frame);
                    users_.close(connection);
                  },
              .ended = [](auto) {}}) {
  const bool has_elr = prng_.chance(1, 2), has_slices = prng_.chance(1, 3);
  for (const Id id : ids_up_to(3)) {
    core::NodeConfig config = controller_config(id, ids_up_to(3), /*dynamic=*/false);
    config.snapshot_bytes = 1000;
    if (has_slices) config.partitions_per_slice = config.records_per_whole_fence = 2;
    if (has_elr) bootstrap_feature(config, core::elr_feature, 1);
    add_controller(config, judge_);
  }
  for (const int number : {1, 2, 3}) {
    ModelBroker::Options broker = broker_options(number);
    if (prng_.chance(1, 2)) broker.dirs.push_back(DirectoryId{prng_.uuid()});
    disks_[broker.id] = {};
    add_broker(number, std::move(broker));
  }
  add_process(user_port_);
  judge_.has_looked_alive = [this](const core::BrokerIncarnation& broker) { return broker_has_looked_alive(broker); };
  judge_.commits = [this](const EncodedBatch& batch) { fresh_.apply(batch); };
  fresh_.registered = [](const core::BrokerRegistration&) {};
  fresh_.changed = std::bind_front(&DiskWorld::check_change, this);
}

std::optional<std::string> DiskWorld::run() {
  set_up();
  for (int episode = 0; episode < 3 && !has_failed(); ++episode) run_episode();
  return judge_.violation();
}

void DiskWorld::set_up() {
  for (const auto& voter : machines_) voter->start({});
  std::vector<NodeId> ids;
  for (const auto& host : brokers_) {
    host->start();
    ids.push_back(host->broker().id());
  }
  run_until("the brokers start", [this] { return all_are_back(); });
  for (std::size_t factor = 1; factor <= ids.size(); ++factor) {
    std::vector<std::vector<NodeId>> partitions;
    while (partitions.size() < Judge::partitions_per_topic)
      partitions.emplace_back(shuffled(ids, prng_)).resize(factor);
    ask_leader(topic_creation(factor, partitions, {{"min.insync.replicas", std::to_string(pick(1, 3))}}));
  }
  run_until("the topics exist", [&] { return fresh_.image().topics().all().size() == ids.size() && is_whole(); });
}

// --- faults

void DiskWorld::run_episode() {
  first_epoch_ = judge_.committed_epoch();
  std::vector<std::pair<BrokerHost*, bool>> stopped;
  for (const auto& host : brokers_) {
    if (prng_.chance(5, 6)) stopped.emplace_back(host.get(), prng_.chance(1, 2));
  }
  for (const auto& [host, is_clean] : shuffled(stopped, prng_)) {
    is_clean ? host->broker().begin_shutdown(clock_.now_ns() / ms) : host->kill();
    if (prng_.chance(2, 3)) pass(pick(0, 4000));
  }
  // Brokers that restart at once find their predecessors registered, and after a power cut even unfenced.
  const bool is_hasty = prng_.chance(1, 2);
  run_until("the brokers stop", [&] {
    return std::ranges::all_of(stopped, [&](const auto& each) {
      return !each.first->runs() && (is_hasty || judge_.committed().broker(each.first->broker().id())->fenced);
    });
  });
  if (is_hasty && prng_.chance(1, 2)) restart_voters();
  if (has_failed()) return;
  for (auto& [host, is_clean] : stopped) {
    const bool lacks_mount =
        !is_hasty && stopped.size() == brokers_.size() && host == stopped.front().first && prng_.chance(1, 3);
    if (lacks_mount) start_once_without_disks(*host);
    is_clean = !lacks_mount && change_disks(*host, is_clean);
  }
  for (const auto& [host, is_clean] : shuffled(stopped, prng_)) {
    host->start(is_clean);
    disks_[host->broker().id()].reports_from_ns = clock_.now_ns() + (prng_.chance(1, 2) ? 0 : pick(0, 3000)) * ms;
    pass(pick(0, 4000));
    if (prng_.chance(1, 5)) restart_voters();
  }
  run_until("the brokers return", [this] { return all_are_back(); });
  pass(1000);
  check_offline_partitions();
  ask_for_unclean_elections();
  for (auto& [id, disks] : disks_) {
    for (auto& [key, replica] : disks.replicas) replica = {replica.directory};
  }
}

void DiskWorld::ask_for_unclean_elections() {
  operator_elects_ = true;
  messages::ElectLeadersRequest everywhere;
  everywhere.election_type = 1;
  everywhere.topic_partitions = decltype(everywhere.topic_partitions)::null();
  ask_leader(request_frame(everywhere, messages::ElectLeadersRequest::max_version, 1));
  run_until("all replicas are in sync, in their real directories", [this] { return is_whole(); });
  operator_elects_ = false;
}

void DiskWorld::start_once_without_disks(BrokerHost& host) {
  story_.count(mount_missing);
  Disks& disks = disks_[host.broker().id()];
  const auto start_and_stop = [&] {
    host.start(/*was_clean=*/false);
    run_until("the broker starts", [&] { return disks.unreported.empty() && host.broker().reported_unfenced(); });
    host.broker().begin_shutdown(clock_.now_ns() / ms);
    run_until("the broker stops", [&] { return !host.runs(); });
  };
  const std::vector<DirectoryId> mounted = host.broker().options().dirs;
  for (const auto& [key, replica] : disks.replicas) disks.unreported.insert(key);
  const Disks before = disks;
  const DirectoryId empty{prng_.uuid()};
  for (auto& [key, replica] : disks.replicas) replica = {empty, Fate::emptied};
  host.broker().set_directories({empty});
  start_and_stop();
  host.broker().set_directories(mounted);
  disks = before;
  // Until this report, no controller can know that the old disks still exist.
  start_and_stop();
}

// Returns whether each directory still has the file of a clean shutdown.
bool DiskWorld::change_disks(BrokerHost& host, bool was_clean) {
  std::vector<DirectoryId> directories = shuffled(host.broker().options().dirs, prng_);
  const std::string_view what = std::array{disk_replaced, disk_replaced, disk_left_out, disk_copied}[prng_.below(4)];
  if (prng_.chance(1, 4) || (what == disk_left_out && directories.size() == 1)) return was_clean;
  story_.count(what);
  story_.tell("--- broker " + std::to_string(host.broker().id().value) + ": " + std::string(what));
  const DirectoryId old = std::exchange(directories.back(), DirectoryId{prng_.uuid()});
  if (what == disk_left_out) directories.pop_back();
  Disks& disks = disks_[host.broker().id()];
  for (auto& [key, replica] : disks.replicas) {
    if (replica.directory != old) continue;
    if (what == disk_copied)
      replica = {directories.back(), was_clean ? Fate::copied_cleanly : Fate::copied_after_crash};
    else replica = {directories[prng_.below(directories.size())], Fate::emptied};
    disks.unreported.insert(key);
  }
  host.broker().set_directories(std::move(directories));
  return was_clean && what != disk_replaced;
}

void DiskWorld::restart_voters() {
  story_.count(voters_restart);
  const Machine* only = prng_.chance(1, 2) ? active_controller() : nullptr;
  for (const auto& voter : machines_) {
    if (only != nullptr && voter.get() != only) continue;
    voter->end(Machine::Loss::process);
    voter->start({});
  }
  run_until("a leader is elected", [this] { return active_controller() != nullptr; });
}

// --- rules

std::size_t DiskWorld::count(const PartitionKey& key, Fate fate) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      fresh_.partition(key)->replicas(), [&](NodeId id) { return disks_.at(id).replicas.at(key).fate == fate; }));
}

std::string DiskWorld::describe_replicas(const PartitionKey& key, const core::Partition& partition) const {
  std::string told;
  for (const NodeId id : partition.replicas()) {
    const Replica& replica = disks_.at(id).replicas.at(key);
    const DirectoryId stored = *partition.directory_of(id);
    told += "  " + std::to_string(id.value);
    told += id == partition.leader ? " leader" : partition.in_isr(id) ? " ISR" : partition.in_elr(id) ? " ELR" : " out";
    if (replica.fate == Fate::emptied) told += " empty";
    if (stored != replica.directory) told += core::is_placeholder(stored) ? " placeholder" : " unreported";
  }
  return told;
}

void DiskWorld::follow_replicas(const PartitionKey& key, const core::Partition& before, const core::Partition& after) {
  for (const NodeId id : after.replicas()) {
    Replica& replica = disks_[id].replicas[key];
    // A real broker reports its directory again when the metadata changes to another one.
    if (*after.directory_of(id) == directory_lost) disks_[id].unreported.insert(key);
    if (replica.fate == Fate::kept || !before.has_leader() || !after.has_leader()) continue;
    if (*after.directory_of(id) == replica.directory) replica.is_unmarked = true;
    if (!before.in_isr(id) && after.in_isr(id) && is_registered_process(after.leader)) replica.fate = Fate::kept;
  }
}

// The operator asks for its election only when all brokers are back, so that one must not take an empty replica either.
void DiskWorld::check_change(const PartitionKey& key, const core::Partition* before, const core::Partition& after) {
  for (const auto& host : brokers_) {
    const ModelBroker::Options& broker = host->broker().options();
    if (before != nullptr || !after.is_replica(broker.id)) continue;
    disks_[broker.id].replicas[key] = {broker.dirs[prng_.below(broker.dirs.size())]};
    disks_[broker.id].unreported.insert(key);
  }
  if (before == nullptr) return;
  if (story_.is_told) story_.tell(name_of(fresh_, key) + ":" + describe_replicas(key, after));
  follow_replicas(key, *before, after);
  if (!after.has_leader()) return;
  for (const NodeId id : after.elr()) {
    const Replica& replica = disks_[id].replicas[key];
    if (replica.fate == Fate::emptied && *after.directory_of(id) == replica.directory)
      judge_.report("C29: an empty replica of " + name_of(fresh_, key) + " could be elected from the ELR");
  }
  // A process opens its port only after its own registration, so it cannot lead in the name of its predecessor.
  if (before->has_leader() || !is_registered_process(after.leader)) return;
  const auto [directory, fate, is_unmarked] = disks_[after.leader].replicas[key];
  if (after.replicas().size() > 1 && count(key, Fate::emptied) == after.replicas().size()) story_.count(all_empty);
  if (count(key, Fate::kept) == 0) return;
  if (fate == Fate::copied_cleanly) story_.count(copy_leads);
  if (fate == Fate::emptied && !(operator_elects_ && is_unmarked))
    judge_.report("C29: the empty replica on broker " + std::to_string(after.leader.value) + " leads " +
                  name_of(fresh_, key) + ", although another one has its records");
}

// Only the leader that has seen the registration can tell a clean copy from an empty disk.
void DiskWorld::check_offline_partitions() {
  const core::Topics& topics = fresh_.image().topics();
  for (const core::Partition& partition : topics.leaderless()) {
    const PartitionKey key{topics.topic_of(partition).id, partition.index};
    const auto counts_as_empty = [&](NodeId id) {
      const Replica& replica = disks_[id].replicas[key];
      return (replica.fate == Fate::emptied || replica.fate == Fate::copied_after_crash) && !replica.is_unmarked;
    };
    const auto is_in_doubt = [&](NodeId id) {
      const Fate fate = disks_[id].replicas[key].fate;
      return fate != Fate::kept && (fate != Fate::copied_cleanly || judge_.committed_epoch() != first_epoch_);
    };
    const auto candidates = !partition.isr().empty()   ? partition.isr()
                            : !partition.elr().empty() ? partition.elr()
                                                       : partition.last_known_elr();
    story_.count(waits_for_operator);
    if (std::ranges::all_of(partition.replicas(), counts_as_empty) || partition.replicas().size() == 1 ||
        !std::ranges::all_of(candidates, is_in_doubt))
      judge_.report("V5: " + name_of(fresh_, key) + " has no leader, although waiting can save no records");
  }
}

bool DiskWorld::is_registered_process(NodeId id) const {
  return std::ranges::any_of(brokers_, [&](const auto& host) {
    return host->runs() && host->broker().incarnation() == fresh_.image().cluster().broker(id)->incarnation_id;
  });
}

bool DiskWorld::all_are_back() const {
  return std::ranges::all_of(brokers_, [this](const auto& host) {
    const BrokerView::Broker* known = judge_.committed().broker(host->broker().id());
    return known != nullptr && known->may_join() && known->epoch == host->broker().epoch() &&
           disks_.at(host->broker().id()).unreported.empty();
  });
}

bool DiskWorld::is_whole() const {
  for (const auto& [id, disks] : disks_) {
    for (const auto& [key, replica] : disks.replicas) {
      const core::Partition& partition = *fresh_.partition(key);
      if (!partition.has_leader() || !partition.in_isr(id) || *partition.directory_of(id) != replica.directory)
        return false;
    }
  }
  return all_are_back();
}

// --- the processes

// Like a real broker, this takes the epoch from its metadata as soon as it has loaded its partitions, which can be
// before its registration. By then it has tried to register, unless it had to wait for a new leader.
std::optional<BrokerEpoch> DiskWorld::epoch_for_report(const ModelBroker& broker) const {
  const BrokerView::Broker* known = broker.view().broker(broker.id());
  if (known == nullptr || !broker.replicas().are_loaded()) return std::nullopt;
  const bool has_tried = broker.state() != ModelBroker::State::registering ||
                         broker.last_registration_error() == ErrorCode::duplicate_broker_registration;
  if (!has_tried && judge_.committed_epoch() == first_epoch_) return std::nullopt;
  return known->epoch;
}

// Like a real broker, this repeats a report only until it is acknowledged.
void DiskWorld::report_directories(const BrokerHost& host) {
  Disks& disks = disks_[host.broker().id()];
  const std::optional<BrokerEpoch> epoch = epoch_for_report(host.broker());
  if (!host.runs() || !epoch || clock_.now_ns() < disks.reports_from_ns) return;
  Arena arena;
  messages::AssignReplicasToDirsRequest request{host.broker().id(), *epoch};
  std::vector<PartitionKey> sent;
  for (const PartitionKey& key : disks.unreported) {
    if (prng_.chance(1, 2)) continue;
    sent.push_back(key);
    auto& directory = request.directories.push_back(arena, {disks.replicas[key].directory, {}});
    directory.topics.push_back(arena, {key.topic, {}}).partitions.push_back(arena, {key.index});
  }
  if (sent.empty()) return;
  if (*epoch != host.broker().epoch()) story_.count(early_report);
  ask_leader(request_frame(request, 0, 1), [this, &disks, sent, id = request.broker_id](Bytes frame) {
    Arena of_response;
    messages::AssignReplicasToDirsResponse response;
    if (!read_response(frame, 0, 1, of_response, response) || response.error_code != ErrorCode::none) return;
    for (std::size_t i = 0; i < sent.size(); ++i) {
      if (response.directories[i].topics[0].partitions[0].error_code != ErrorCode::none) story_.count(postponed_report);
      else if (*fresh_.partition(sent[i])->directory_of(id) != directory_lost) disks.unreported.erase(sent[i]);
    }
  });
}

void DiskWorld::ask_leader(const Buffer& frame, std::function<void(Bytes)> answered) {
  const Machine* leader = active_controller();
  if (leader == nullptr) return;
  users_.send(requests_.size(), frame, static_cast<Host>(leader->id()));
  requests_.push_back(std::move(answered));
}

void DiskWorld::pass(std::int64_t length_ms) {
  for (; length_ms > 0 && !has_failed(); length_ms -= 100) {
    for (const auto& host : brokers_) report_directories(*host);
    run_for(100);
  }
}

void DiskWorld::run_until(std::string_view what, const std::function<bool()>& is_reached) {
  for (const std::int64_t until_ns = clock_.now_ns() + 60'000 * ms; !has_failed() && !is_reached(); pass(100)) {
    if (clock_.now_ns() >= until_ns) judge_.report("V5: it takes more than a minute until " + std::string(what));
  }
}

void DiskWorld::controller_ended(Machine& machine, Machine::Outcome /*outcome*/) {
  judge_.report(text(machine.id()) + " ends: " + machine.failure());
}

void DiskWorld::broker_ran(BrokerHost& host) {
  if (const auto& violation = host.broker().violation()) judge_.report(*violation);
  if (!host.broker().alive()) host.kill();
}

std::vector<std::string> disk_cases_that_never_occurred(const Tally& tally) {
  std::vector<std::string> missing;
  for (const std::string_view what : {disk_replaced, disk_left_out, disk_copied, mount_missing, voters_restart,
                                      early_report, postponed_report, waits_for_operator, all_empty, copy_leads}) {
    if (!tally.contains(what)) missing.emplace_back(what);
  }
  return missing;
}

std::uint64_t changed_disks_in(const Tally& tally) {
  std::uint64_t sum = 0;
  for (const std::string_view what : {disk_replaced, disk_left_out, disk_copied}) {
    if (const auto found = tally.find(what); found != tally.end()) sum += found->second;
  }
  return sum;
}

}  // namespace hayward::sim
