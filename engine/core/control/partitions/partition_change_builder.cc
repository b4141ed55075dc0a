#include "engine/core/control/partitions/partition_change_builder.h"

#include <algorithm>

#include "engine/core/control/partitions/reassignment.h"
#include "engine/core/image/emptied_replicas.h"

namespace hayward::core {
namespace {

using Nodes = std::vector<NodeId>;

bool contains(std::span<const NodeId> nodes, NodeId node) { return Partition::contains(nodes, node); }

bool contains_all(std::span<const NodeId> nodes, std::span<const NodeId> wanted) {
  return std::ranges::all_of(wanted, [&](NodeId node) { return contains(nodes, node); });
}

// Whether both lists have the same members in any order. No list may contain a member twice.
bool same_members(std::span<const NodeId> a, std::span<const NodeId> b) {
  return a.size() == b.size() && contains_all(a, b);
}

Nodes list(std::span<const NodeId> nodes) { return {nodes.begin(), nodes.end()}; }
Array<NodeId> view(std::span<const NodeId> nodes) { return Array<NodeId>(nodes); }

}  // namespace

PartitionChangeBuilder::PartitionChangeBuilder(const Partition& partition, TopicId topic,
                                               const Eligibility& eligibility, const Rules& rules)
    : partition_(partition),
      eligibility_(eligibility),
      rules_(rules),
      replicas_(partition.replicas()),
      recovery_state_(partition.leader_recovery_state) {
  isr_.reserve(replicas_.size());
  isr_.assign(partition.isr().begin(), partition.isr().end());
  if (partition.is_reassigning()) {
    removing_ = list(partition.removing_replicas());
    adding_ = list(partition.adding_replicas());
  }
  if (!partition.elr().empty()) elr_ = list(partition.elr());
  record_.topic_id = topic;
  record_.partition_id = partition.index;
}

PartitionChangeBuilder& PartitionChangeBuilder::target_isr(std::span<const NodeId> isr) {
  isr_.assign(isr.begin(), isr.end());
  return *this;
}
PartitionChangeBuilder& PartitionChangeBuilder::target_replicas(std::span<const NodeId> replicas) {
  replicas_ = new_replicas_ = list(replicas);
  return *this;
}
PartitionChangeBuilder& PartitionChangeBuilder::target_removing(std::span<const NodeId> replicas) {
  removing_ = list(replicas);
  return *this;
}
PartitionChangeBuilder& PartitionChangeBuilder::target_adding(std::span<const NodeId> replicas) {
  adding_ = list(replicas);
  return *this;
}
PartitionChangeBuilder& PartitionChangeBuilder::target_recovery_state(LeaderRecoveryState state) {
  recovery_state_ = state;
  return *this;
}
PartitionChangeBuilder& PartitionChangeBuilder::election(Election election) {
  election_ = election;
  return *this;
}
PartitionChangeBuilder& PartitionChangeBuilder::spread_leaders(std::function<std::int64_t(NodeId)> leaderships) {
  leaderships_ = std::move(leaderships);
  return *this;
}
PartitionChangeBuilder& PartitionChangeBuilder::directory(NodeId broker, DirectoryId directory) {
  new_directories_[broker] = directory;
  return *this;
}

// Beside a leader, the replica copies the records again, and can be elected once it has joined the ISR.
PartitionChangeBuilder& PartitionChangeBuilder::directory_after_loss(NodeId broker, DirectoryId directory) {
  // A report can be late. A restart leaves a broker in an ISR only without ELR, and only as its last member.
  const bool has_rejoined =
      contains(isr_, broker) && (isr_.size() > 1 || (rules_.elr_enabled && !partition_.last_known_elr().empty()));
  if (partition_.has_leader()) std::erase(elr_, broker);
  else if (replicas_.size() > 1 && !has_rejoined) directory = placeholder_for(directory_of(broker), directory);
  return this->directory(broker, directory);
}

// The order of the steps in build() matters. The election needs the new replicas and the new ELR, and whether the
// leader epoch must be raised depends on the result of the election.
const records::PartitionChangeRecord* PartitionChangeBuilder::build() {
  empty_isr_of_leaving_brokers();
  complete_reassignment();
  populate_elr();
  apply_election();
  if (!partition_.has_leader() && !leader_unchanged()) replace_placeholders();
  bump_leader_epoch_if_replica_left();
  write_elr();
  write_isr();
  write_last_known_leader();
  write_assignment();
  if (recovery_state_ != partition_.leader_recovery_state) {
    record_.leader_recovery_state = static_cast<std::int8_t>(recovery_state_);
  }
  return is_no_op() ? nullptr : &record_;
}

// A request can come between two slices of a fence or a shutdown, and find only leaving brokers in the ISR. The ELR
// counts only if the ISR is empty, so its members could be dropped, or passed over by an unclean election. Kafka would
// have emptied the ISR already (invariant C24).
void PartitionChangeBuilder::empty_isr_of_leaving_brokers() {
  if (!rules_.elr_enabled || !contains(isr_, partition_.leader) || may_lead(partition_.leader)) return;
  if (std::ranges::none_of(isr_, [this](NodeId node) { return may_lead(node); })) isr_.clear();
}

// A reassignment is complete when every added replica is in the ISR, and the ISR has at least one member that is not
// being removed. If the number of replicas decreases, all remaining replicas must be in the ISR; otherwise the ISR
// would become too small.
void PartitionChangeBuilder::complete_reassignment() {
  if (removing_.empty() && adding_.empty()) return;
  Nodes isr = without(isr_, removing_);
  Nodes replicas = without(replicas_, removing_);
  if (!removing_.empty() && (isr.empty() || replicas.empty())) return;
  if (!removing_.empty() && eligibility_.lack_their_directories(partition_, isr)) return;
  // A replica is in both `adding_` and `removing_` if the previous reassignment was adding it and the new reassignment
  // removes it. Such a replica counts neither as added nor as removed.
  const Nodes added = without(adding_, removing_), removed = without(removing_, adding_);
  if (!contains_all(isr, added)) return;
  if (added.size() < removed.size() && !contains_all(isr, replicas)) return;
  isr_ = std::move(isr);
  replicas_ = new_replicas_ = std::move(replicas);
  removing_.clear();
  adding_.clear();
}

// If the ISR is smaller than min.insync.replicas after this change, no new record can become committed. So the replicas
// that leave the ISR now will still have all committed records, and may be elected. This is not true for a replica
// after an unclean shutdown.
void PartitionChangeBuilder::populate_elr() {
  if (!rules_.elr_enabled) return;
  if (isr_.size() >= rules_.min_isr) {
    elr_.clear();
    return;
  }
  elr_.reserve(replicas_.size());
  for (NodeId node : partition_.isr()) {
    if (!contains(elr_, node)) elr_.push_back(node);
  }
  const std::span<const NodeId> unclean = eligibility_.changed_brokers().unclean_shutdown;
  std::erase_if(elr_, [&](NodeId node) { return contains(isr_, node) || contains_sorted(unclean, node); });
  std::erase_if(elr_, [&](NodeId node) { return !contains(replicas_, node); });  // invariant C2
  std::ranges::sort(elr_);
}

// Whether `node` is active and has its replica in an online directory. If this change sets a new directory for the
// replica, it is enough that either the old or the new directory is online. So a partition without a leader gets a
// leader as soon as a broker reports that its replica is in an online directory. If the new directory is offline, the
// caller removes the replica from the ISR with a second change.
bool PartitionChangeBuilder::may_lead(NodeId node) const {
  if (eligibility_.may_lead(partition_, node)) return true;
  if (!partition_.has_leader() && all_are_emptied()) return is_emptied_and_ready(node);
  const auto moved = new_directories_.find(node);
  return moved != new_directories_.end() && eligibility_.may_lead_in_directory(moved->second, node);
}

DirectoryId PartitionChangeBuilder::directory_of(NodeId node) const {
  if (const auto moved = new_directories_.find(node); moved != new_directories_.end()) return moved->second;
  const DirectoryId* current = partition_.directory_of(node);
  return current != nullptr ? *current : eligibility_.default_dir(node);
}

[[gnu::noinline]] bool PartitionChangeBuilder::is_emptied_and_ready(NodeId node) const {
  const DirectoryId stored = directory_of(node);
  return is_placeholder(stored) &&
         eligibility_.may_lead_in_directory(eligibility_.reported_directory(stored, node), node);
}

// A directory that has only failed does not count, because it may have been full, and can return with its records.
[[gnu::noinline]] bool PartitionChangeBuilder::all_are_emptied() const {
  return std::ranges::all_of(replicas_,
                             [this](NodeId node) { return eligibility_.is_emptied(directory_of(node), node); });
}

[[gnu::noinline]] void PartitionChangeBuilder::replace_placeholders() {
  for (const NodeId node : replicas_) {
    const DirectoryId stored = directory_of(node);
    if (!is_placeholder(stored)) continue;
    new_directories_[node] = eligibility_.reported_directory(stored, node);
    std::erase(elr_, node);
    if (node != record_.leader) std::erase(isr_, node);
  }
}

bool PartitionChangeBuilder::is_valid_leader(NodeId node) const {
  const bool in_sync = contains(isr_, node) || (isr_.empty() && contains(elr_, node));
  return in_sync && may_lead(node);
}

std::optional<NodeId> PartitionChangeBuilder::best_valid_leader(bool is_demoted) const {
  std::optional<NodeId> best, first_awaited;
  for (NodeId node : replicas_) {
    if (!is_valid_leader(node) || rules_.demoted.has(node) != is_demoted) continue;
    if (eligibility_.is_awaited(node)) first_awaited = first_awaited.value_or(node);
    else if (!leaderships_) return node;
    else if (!best || leaderships_(node) < leaderships_(*best)) best = node;
  }
  return best ? best : first_awaited;
}

// If both ISR and ELR are empty, the last known leader can be elected, because it probably has the most records.
bool PartitionChangeBuilder::can_elect_last_known_leader() const {
  return rules_.elr_enabled && isr_.empty() && elr_.empty() && partition_.last_known_elr().size() == 1 &&
         may_lead(partition_.last_known_elr()[0]);
}

PartitionChangeBuilder::Elected PartitionChangeBuilder::elect() const {
  const bool is_requested = election_ == Election::requested;
  const bool wants_first =
      (election_ == Election::preferred || is_requested) && !replicas_.empty() && !rules_.demoted.has(replicas_[0]);
  if (wants_first && is_valid_leader(replicas_[0])) {
    const bool is_absent = is_requested ? eligibility_.is_overdue(replicas_[0]) : eligibility_.is_awaited(replicas_[0]);
    if (!is_absent) return {replicas_[0]};
  }
  const bool may_stay = is_valid_leader(partition_.leader);
  if (may_stay && !(election_ == Election::hand_over && rules_.demoted.has(partition_.leader)))
    return {partition_.leader};
  if (const auto node = best_valid_leader(/*is_demoted=*/false)) return {*node};
  if (may_stay) return {partition_.leader};
  if (const auto node = best_valid_leader(/*is_demoted=*/true)) return {*node};
  if (can_elect_last_known_leader()) return {partition_.last_known_elr()[0], true};
  if (election_ == Election::unclean) {
    for (const bool is_demoted : {false, true}) {
      for (NodeId node : replicas_) {
        if (may_lead(node) && rules_.demoted.has(node) == is_demoted) return {node, true};
      }
    }
    for (NodeId node : replicas_) {
      if (is_emptied_and_ready(node)) return {node, true};
    }
  }
  if (election_ == Election::chosen && !replicas_.empty() &&
      (may_lead(replicas_[0]) || is_emptied_and_ready(replicas_[0])))
    return {replicas_[0], true};
  return {};
}

void PartitionChangeBuilder::apply_election() {
  const Elected elected = elect();
  if (elected.node == partition_.leader) return;
  if (contains(elr_, elected.node)) {
    std::erase(elr_, elected.node);
    isr_ = {elected.node};
    // With min.insync.replicas = 1 the new leader can commit records alone, so the other members of the ELR are no
    // longer safe to elect. (The ELR has several members if several brokers were fenced together.)
    if (isr_.size() >= rules_.min_isr) elr_.clear();
  }
  record_.leader = elected.node;
  if (!elected.unclean) return;
  unclean_isr_ = {elected.node};
  record_.isr = view(unclean_isr_);
  if (partition_.leader_recovery_state != LeaderRecoveryState::recovering) {
    record_.leader_recovery_state = static_cast<std::int8_t>(LeaderRecoveryState::recovering);
  }
}

void PartitionChangeBuilder::bump_leader_epoch_if_replica_left() {
  if (leader_unchanged() && !contains_all(replicas_, partition_.replicas())) record_.leader = partition_.leader;
}

void PartitionChangeBuilder::write_elr() {
  const bool clean = record_.isr.is_null();
  // If ELR was disabled while the ISR was empty, the partition keeps its ELR: only these replicas can be elected
  // without losing records.
  const bool is_needed = rules_.elr_enabled || isr_.empty();
  if (!clean || !is_needed) elr_.clear();
  if (!same_members(elr_, partition_.elr())) record_.eligible_leader_replicas = view(elr_);
}

void PartitionChangeBuilder::write_isr() {
  // Without ELR the last member stays in the ISR when the partition loses its leader, because only this member can be
  // elected without losing records.
  const bool writable = !isr_.empty() || rules_.elr_enabled;
  if (record_.isr.is_null() && writable && !std::ranges::equal(isr_, partition_.isr())) record_.isr = view(isr_);
  if (rules_.version.skips_leader_epoch_bump_on_isr_shrink()) return;
  if (leader_unchanged() && !record_.isr.is_null() &&
      !contains_all({record_.isr.begin(), record_.isr.size()}, partition_.isr())) {
    record_.leader = partition_.leader;
  }
}

void PartitionChangeBuilder::write_last_known_leader() {
  const auto& last_known = partition_.last_known_elr();
  if (record_.leader.value >= 0) {
    // The last known leader is cleared even if ELR is disabled now. Otherwise it could be elected after ELR is enabled
    // again.
    if (!last_known.empty()) record_.last_known_elr = Array<NodeId>();
    return;
  }
  if (!rules_.elr_enabled || !last_known.empty()) return;
  if (partition_.has_leader()) {
    if (record_.leader == no_node) last_known_leader_ = partition_.leader;
  } else if (isr_.empty() && partition_.isr().size() == 1) {
    // The partition lost its leader before ELR was enabled. The only member of the ISR is this former leader.
    last_known_leader_ = partition_.isr()[0];
  }
  if (last_known_leader_ != no_node)
    record_.last_known_elr = Array<NodeId>(std::span<const NodeId>(&last_known_leader_, 1));
}

void PartitionChangeBuilder::write_assignment() {
  if (!replicas_.empty()) {
    if (rules_.version.directory_assignment()) write_directories();
    if (!std::ranges::equal(replicas_, partition_.replicas())) record_.replicas = view(replicas_);
  }
  if (!std::ranges::equal(removing_, partition_.removing_replicas())) record_.removing_replicas = view(removing_);
  if (!std::ranges::equal(adding_, partition_.adding_replicas())) record_.adding_replicas = view(adding_);
}

void PartitionChangeBuilder::write_directories() {
  if (new_directories_.empty() && std::ranges::equal(replicas_, partition_.replicas())) return;
  for (NodeId node : replicas_) directories_.push_back(directory_of(node));
  if (std::ranges::equal(directories_, partition_.directories())) return;
  record_.directories = Array<DirectoryId>(std::span<const DirectoryId>(directories_));
}

bool PartitionChangeBuilder::is_no_op() const {
  records::PartitionChangeRecord nothing;
  nothing.topic_id = record_.topic_id;
  nothing.partition_id = record_.partition_id;
  return record_ == nothing;
}

}  // namespace hayward::core
