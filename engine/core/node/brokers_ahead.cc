// See brokers_ahead.h.
#include "engine/core/node/brokers_ahead.h"

#include <algorithm>
#include <optional>

#include "engine/core/broker_alias.h"
#include "engine/core/limits.h"
#include "engine/core/node/brokers/broker_fetches.h"
#include "engine/core/node/node_state.h"
#include "schemas/messages/fetch_snapshot_request.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

constexpr std::int64_t suspect_silence_ns = ms_to_ns(raft::Leader::observer_session_ms);
// A running broker fetches twice a second, but may pause, or wait for other controllers in between.
constexpr std::int64_t broker_silence_ns = ms_to_ns(10'000);
constexpr std::int64_t suspect_repeat_ns = ms_to_ns(60'000);

// If the sender has records that this node lacks: an offset from which on all its records are of that kind.
std::optional<Offset> start_of_surplus(const NodeState& node, const raft::FetchParameters& call) {
  if (call.fetch_offset == Offset{0}) return std::nullopt;
  const raft::FetchPosition position = node.raft.log.check(call.fetch_offset, call.last_fetched_epoch);
  if (position.kind == raft::FetchPosition::Kind::diverging) return position.diverging.end;
  if (position.kind != raft::FetchPosition::Kind::snapshot) return std::nullopt;
  const SnapshotId oldest = node.raft.log.snapshots().front().id;
  if (call.last_fetched_epoch < oldest.epoch && call.fetch_offset > oldest.end) return oldest.end;
  if (call.last_fetched_epoch > oldest.epoch && call.fetch_offset <= oldest.end)
    return Offset{call.fetch_offset.value - 1};
  return std::nullopt;
}

// Whether the sender's last record has an epoch that begins later in this log. Kafka's check only asks where an epoch
// ends, because in one history it has only one beginning.
bool has_epoch_too_early(const NodeState& node, const raft::FetchParameters& call) {
  const raft::LogView& log = node.raft.log;
  const auto own = log.epochs().at(Offset{call.fetch_offset.value - 1});
  return own && *own < call.last_fetched_epoch &&
         log.check(call.fetch_offset, call.last_fetched_epoch).kind == raft::FetchPosition::Kind::valid;
}

bool proves_loss(const NodeState& node, const raft::FetchParameters& call) {
  const auto surplus = start_of_surplus(node, call);
  if (!surplus) return has_epoch_too_early(node, call);
  if (call.last_fetched_epoch == node.raft.quorum.epoch()) return true;  // a leader has all records of its epoch
  return call.committed() > *surplus || call.committed() >= call.fetch_offset;
}

// The number of registered brokers that follow this leader. `ahead` is sorted.
std::size_t count_agreeing(const NodeState& node, const std::vector<NodeId>& ahead, MonoTime now) {
  const raft::Leader* leader = node.raft.quorum.leading();
  HAYWARD_ASSERT(leader != nullptr, "only the active controller reports brokers that are ahead");
  std::set<NodeId> agreeing;
  for (const auto& [key, progress] : leader->observers(now)) {
    const bool is_broker = node.image.cluster().broker(broker_of_replica(node, key.id)) != nullptr;
    if (is_broker && now - progress.last_fetch <= broker_silence_ns && !std::ranges::binary_search(ahead, key.id))
      agreeing.insert(key.id);
  }
  return agreeing.size();
}

}  // namespace

bool fetches_like_a_broker(const NodeState& node, const raft::FetchParameters& call) {
  return call.replica.id >= NodeId{0} && call.max_wait_ms > 0 && !node.raft.voters.last().has(call.replica);
}

bool must_send_to_leader(const NodeState& node, const raft::FetchParameters& call) {
  const raft::Quorum& quorum = node.raft.quorum;
  if (quorum.leading() != nullptr || call.current_leader_epoch < quorum.epoch()) return false;
  return fetches_like_a_broker(node, call) && (start_of_surplus(node, call) || has_epoch_too_early(node, call));
}

void warn_of_truncation(NodeState& node, const raft::FetchParameters& call, const Time& now, Effects& out) {
  const bool knows_of_commits = call.committed() > Offset{0};
  if (knows_of_commits || !fetches_like_a_broker(node, call) || !start_of_surplus(node, call)) return;
  // Anybody can claim any id, so all senders share one limit for this warning.
  node.raft_context(now, out).warn_about(
      no_node, messages::FetchSnapshotRequest::api_key,
      "node " + std::to_string(broker_of_replica(node, call.replica.id).value) +
          " must drop records that the leader lacks, up to offset " + std::to_string(call.fetch_offset.value) +
          ". This is normal after a failover from Java's controller. But if controllers "
          "have got empty or old disks, stop them now; see docs/operating/recovery.md");
}

LostMetadata lost_metadata(const NodeState& node, MonoTime now) {
  if (node.active) return {node.brokers.ahead.brokers(now).size(), node.brokers.ahead.problem(node, now)};
  const raft::EmptyStart& start = node.raft.empty_start;
  return {start.brokers(node.raft.quorum, now).size(), start.problem(node.raft.quorum, now)};
}

void BrokersAhead::activate(MonoTime now) { all_heard_at_ = now + broker_silence_ns; }

BrokersAhead::Position BrokersAhead::position_of(const raft::FetchParameters& call) {
  return {call.replica.directory, call.last_fetched_epoch, call.fetch_offset};
}

bool BrokersAhead::are_most(const NodeState& node, const std::vector<NodeId>& ahead, MonoTime now) const {
  if (now >= all_heard_at_) return ahead.size() > count_agreeing(node, ahead, now);
  const auto may_agree = [&](const auto& entry) {
    return !std::ranges::binary_search(ahead, entry.first) && !std::ranges::binary_search(ahead, alias_of(entry.first));
  };
  return std::ssize(ahead) > std::ranges::count_if(node.image.cluster().brokers(), may_agree);
}

// A quorum with an empty or old log may know none of the running brokers, and they do not register again.
bool BrokersAhead::is_reported(const NodeState& node, NodeId id, MonoTime now) const {
  const auto& registered = node.image.cluster().brokers();
  if (registered.empty() || registered.contains(broker_of_replica(node, id))) return true;
  return now >= all_heard_at_ && node.image.cluster().controller(id) == nullptr && count_agreeing(node, {}, now) == 0;
}

void BrokersAhead::note_fetch(const NodeState& node, const raft::FetchParameters& call, MonoTime now, Effects& out) {
  const Epoch epoch = node.raft.quorum.epoch();
  if (node.raft.quorum.leading() == nullptr || !fetches_like_a_broker(node, call)) return;
  auto known = suspects_.find(call.replica.id);
  if (known != suspects_.end() &&
      (known->second.position != position_of(call) || (!known->second.proven && known->second.leader_epoch != epoch))) {
    suspects_.erase(known);
    brokers_.erase(call.replica.id);
    known = suspects_.end();
  }
  if (known == suspects_.end()) {
    const bool has_more = proves_loss(node, call);
    if (!has_more && call.last_fetched_epoch <= epoch) return;
    const bool proven = has_more && call.current_leader_epoch <= epoch;
    if (suspects_.size() >= max_observers && now >= next_cleanup_) {
      next_cleanup_ = now + suspect_repeat_ns;
      std::erase_if(suspects_, [&](const auto& entry) {
        return !brokers_.contains(entry.first) || now - entry.second.last_fetch > suspect_silence_ns;
      });
      std::erase_if(brokers_, [&](NodeId id) { return !suspects_.contains(id); });
    }
    if (suspects_.size() >= max_observers) return;
    const Suspect found{position_of(call), epoch, node.raft.log.end(), now, proven};
    known = suspects_.emplace(call.replica.id, found).first;
  } else {
    known->second.repeats = now - known->second.last_fetch <= broker_silence_ns;
  }
  Suspect& suspect = known->second;
  suspect.last_fetch = now;
  // Records of a higher epoch can mean that this leader has been replaced. But then it could commit nothing new.
  if (node.raft.high_watermark() > suspect.leader_end) suspect.proven = true;
  if (!node.active || !suspect.proven) return;
  if (!brokers_.contains(call.replica.id) && is_reported(node, call.replica.id, now)) brokers_.insert(call.replica.id);
  if (!suspect.repeats || !brokers_.contains(call.replica.id) || now < next_log_) return;
  const bool may_change = now < all_heard_at_ && !are_most(node, brokers(now), now);
  next_log_ = may_change ? all_heard_at_ : now + suspect_repeat_ns;
  out.push_back(LogLine{LogLevel::error, problem(node, now)});
}

void BrokersAhead::note_broker(NodeId id) {
  for (const NodeId replica : {id, alias_of(id)})
    if (suspects_.contains(replica)) brokers_.insert(replica);
}

bool BrokersAhead::withholds(const NodeState& node, const raft::FetchParameters& call,
                             const raft::FetchOutcome& outcome) const {
  if (outcome.error == ErrorCode::fenced_leader_epoch || node.raft.quorum.leading() == nullptr ||
      !fetches_like_a_broker(node, call))
    return false;
  const auto known = suspects_.find(call.replica.id);
  if (known != suspects_.end() && known->second.proven && known->second.position == position_of(call)) return true;
  return outcome.error == ErrorCode::none && proves_loss(node, call);
}

bool BrokersAhead::wants_short_log(const NodeState& node, MonoTime now) const {
  std::vector<NodeId> ahead;
  for (const auto& [id, suspect] : suspects_) {
    const bool may_be_passed = std::get<Epoch>(suspect.position) == node.raft.quorum.epoch() &&
                               std::get<Offset>(suspect.position) > node.raft.log.end();
    if (suspect.proven && may_be_passed && now - suspect.last_fetch <= broker_silence_ns) ahead.push_back(id);
  }
  return !ahead.empty() && ahead.size() > count_agreeing(node, ahead, now);
}

std::vector<NodeId> BrokersAhead::brokers(MonoTime now) const {
  std::vector<NodeId> ids;
  for (const auto& [id, suspect] : suspects_) {
    const bool keeps_fetching = suspect.repeats && now - suspect.last_fetch <= broker_silence_ns;
    if (suspect.proven && keeps_fetching && brokers_.contains(id)) ids.push_back(id);
  }
  return ids;
}

std::string BrokersAhead::problem(const NodeState& node, MonoTime now) const {
  const std::vector<NodeId> ids = brokers(now);
  if (ids.empty()) return {};
  const Position& position = suspects_.at(ids.front()).position;
  const std::size_t agreeing = count_agreeing(node, ids, now);
  const std::string finding = "broker " + std::to_string(broker_of_replica(node, ids.front()).value) +
                              " has records that the leader lacks, up to offset " +
                              std::to_string(std::get<Offset>(position).value) + " of epoch " +
                              std::to_string(std::get<Epoch>(position).value) +
                              " (brokers ahead: " + std::to_string(ids.size()) +
                              ", brokers that agree with the leader: " + std::to_string(agreeing) + "). ";
  // `hayward quorum` reads the first two words.
  return are_most(node, ids, now)
             ? "lost metadata: " + finding +
                   "Leave the brokers running, stop all controllers, the leader last, and use `hayward recover`; see "
                   "docs/operating/recovery.md"
             : "broker ahead: " + finding +
                   "This does not show that the quorum has lost metadata. Keep this broker's copy, and check whether "
                   "another program uses its id, or a controller got an empty or old disk; see "
                   "docs/operating/recovery.md";
}

}  // namespace hayward::core
