// See leader.h.
#include "engine/core/raft/roles/leader.h"

#include <algorithm>

#include "schemas/runtime/assert.h"

namespace hayward::core::raft {
namespace {

void note_fetch(ReplicaProgress& progress, Offset fetch_offset, Offset log_end, MonoTime now) {
  if (fetch_offset >= log_end) {
    progress.last_caught_up = now;
  } else if (progress.leader_end_at_last_fetch > Offset{0} && fetch_offset >= progress.leader_end_at_last_fetch) {
    progress.last_caught_up = std::max(progress.last_caught_up, std::optional(progress.last_fetch));
  }
  progress.leader_end_at_last_fetch = log_end;
  progress.last_fetch = now;
  progress.end = fetch_offset;
}

std::int64_t wall_ms_at(MonoTime then, const Time& now) {
  return now.wall_ms - std::max<std::int64_t>(0, now.mono - then) / ms_to_ns(1);
}

}  // namespace

std::int64_t ReplicaProgress::last_fetch_wall_ms(const Time& now) const {
  return has_fetched() ? wall_ms_at(last_fetch, now) : -1;
}

std::int64_t ReplicaProgress::last_caught_up_wall_ms(const Time& now) const {
  return last_caught_up ? wall_ms_at(*last_caught_up, now) : -1;
}

Leader::Leader(ReplicaKey self, Offset epoch_start, Offset flushed, std::vector<NodeId> granting,
               const VoterSet& voters, MonoTime now)
    : self_(self), epoch_start_(epoch_start), flushed_(flushed), granting_(std::move(granting)) {
  voters_changed(voters, now);
}

void Leader::voters_changed(const VoterSet& voters, MonoTime now) {
  std::erase_if(voters_, [&](const auto& entry) {
    const Voter* voter = voters.find(entry.first);
    return voter == nullptr || voter->directory != entry.second.directory;
  });
  for (const Voter& voter : voters.all()) {
    if (voter.id == self_.id || voters_.contains(voter.id)) continue;
    VoterProgress progress;
    progress.directory = voter.directory;
    progress.last_contact = progress.next_begin_quorum_epoch = now;
    voters_[voter.id] = progress;
  }
  // Forget the observers that have become voters.
  std::erase_if(observers_, [&](const auto& entry) { return voters.has(entry.first); });
}

bool Leader::flushed(Offset end, const VoterSet& voters) {
  HAYWARD_ASSERT(end >= flushed_, "R10: the flushed end never falls");
  flushed_ = end;
  return update_high_watermark(voters);
}

// Raises the high watermark to the offset that a majority of the voters has stored. This node counts only if it is a
// voter (invariant R14); observers never count (invariant R17).
bool Leader::update_high_watermark(const VoterSet& voters) {
  std::vector<Offset> ends;
  ends.reserve(voters.size());
  for (const Voter& each : voters.all()) {
    const VoterProgress* progress = voter(each.id);
    const bool self = each.id == self_.id && voters.has(self_);
    ends.push_back(self ? flushed_ : progress != nullptr ? progress->end : no_offset);
  }
  std::sort(ends.begin(), ends.end(), [](Offset a, Offset b) { return a > b; });
  const Offset reached = ends.empty() ? no_offset : ends[ends.size() / 2];
  // R9: no majority has stored a record of this epoch yet
  if (reached <= epoch_start_) return false;
  // R7: a new voter that lags must not lower the high watermark
  if (reached <= high_watermark_) return false;
  high_watermark_ = reached;
  return true;
}

bool Leader::fetched(const ReplicaKey& replica, Offset fetch_offset, Offset log_end, const VoterSet& voters,
                     MonoTime now) {
  if (replica.id < NodeId{0} || replica.id == self_.id) return false;  // a consumer has a negative id
  if (voters.has(replica)) {
    HAYWARD_ASSERT(fetch_offset <= log_end, "R10: a voter counts only with records that the leader has");
    VoterProgress& progress = voters_.at(replica.id);
    progress.last_contact = now;
    note_fetch(progress, fetch_offset, log_end, now);
    return update_high_watermark(voters);
  }
  if (!observers_.contains(replica)) forget_silent_observers(now);
  note_fetch(observers_[replica], fetch_offset, log_end, now);
  return false;
}

void Leader::note_contact(const ReplicaKey& replica, const VoterSet& voters, MonoTime now) {
  if (replica.id != self_.id && voters.has(replica)) voters_.at(replica.id).last_contact = now;
}

const VoterProgress* Leader::voter(NodeId id) const {
  const auto at = voters_.find(id);
  return at == voters_.end() ? nullptr : &at->second;
}

const Voter* Leader::update_of(NodeId id) const {
  const auto at = updates_.find(id);
  return at == updates_.end() ? nullptr : &at->second;
}

std::optional<MonoTime> Leader::last_fetch_of(NodeId id) const {
  std::optional<MonoTime> last;
  if (const VoterProgress* progress = voter(id); progress != nullptr && progress->has_fetched())
    last = progress->last_fetch;
  for (auto at = observers_.lower_bound({id, {}}); at != observers_.end() && at->first.id == id; ++at)
    last = std::max(last.value_or(at->second.last_fetch), at->second.last_fetch);
  return last;
}

bool Leader::has_caught_up(const ReplicaKey& observer, MonoTime now) const {
  const auto at = observers_.find(observer);
  return at != observers_.end() && at->second.last_caught_up &&
         now - at->second.last_fetch < ms_to_ns(observer_session_ms);
}

MonoTime Leader::last_majority_contact(const VoterSet& voters) const {
  const std::size_t others = voters.majority() - (voters.has(self_) ? 1 : 0);
  if (others == 0) return mono_never;
  std::vector<MonoTime> contacts;
  contacts.reserve(voters_.size());
  for (const auto& [id, progress] : voters_) contacts.push_back(progress.last_contact);
  if (contacts.size() < others) return mono_never;
  std::sort(contacts.begin(), contacts.end(), [](MonoTime a, MonoTime b) { return a > b; });
  return contacts[others - 1];
}

std::vector<ReplicaKey> Leader::successors(const VoterSet& voters) const {
  std::vector<std::pair<Offset, ReplicaKey>> order;
  for (const Voter& each : voters.all()) {
    if (const VoterProgress* progress = voter(each.id)) order.push_back({progress->end, {each.id, each.directory}});
  }
  std::sort(order.begin(), order.end(),
            [](const auto& a, const auto& b) { return a.first != b.first ? a.first > b.first : a.second < b.second; });
  std::vector<ReplicaKey> keys;
  for (const auto& [end, key] : order) keys.push_back(key);
  return keys;
}

void Leader::forget_silent_observers(MonoTime now) {
  if (now >= none_silent_before_) {
    std::erase_if(observers_,
                  [&](const auto& entry) { return now - entry.second.last_fetch >= ms_to_ns(observer_session_ms); });
    MonoTime oldest = now;
    for (const auto& [key, progress] : observers_) oldest = std::min(oldest, progress.last_fetch);
    none_silent_before_ = oldest + ms_to_ns(observer_session_ms);
  }
  if (observers_.size() < max_observers) return;
  observers_.erase(std::min_element(observers_.begin(), observers_.end(), [](const auto& a, const auto& b) {
    return a.second.last_fetch < b.second.last_fetch;
  }));
}

std::vector<std::pair<ReplicaKey, ReplicaProgress>> Leader::observers(MonoTime now) const {
  std::vector<std::pair<ReplicaKey, ReplicaProgress>> recent;
  for (const auto& entry : observers_) {
    if (now - entry.second.last_fetch < ms_to_ns(observer_session_ms)) recent.push_back(entry);
  }
  return recent;
}

}  // namespace hayward::core::raft
