// See voters.h.
#include "engine/core/raft/voters/voters.h"

#include <algorithm>
#include <utility>

namespace hayward::core::raft {
namespace {

template <class Entries>
const auto& value_at(const Entries& entries, Offset offset) {
  auto at = entries.rbegin();
  while (std::next(at) != entries.rend() && at->offset > offset) ++at;
  return at->value;
}

template <class Entries>
void remove_from(Entries& entries, Offset end) {
  while (entries.size() > 1 && entries.back().offset >= end) entries.pop_back();
}

template <class Entries>
void remove_before(Entries& entries, Offset offset) {
  while (entries.size() > 1 && entries[1].offset <= offset) entries.erase(entries.begin());
}

}  // namespace

VoterSet::VoterSet(std::vector<Voter> voters) : voters_(std::move(voters)) {
  std::sort(voters_.begin(), voters_.end(), [](const Voter& a, const Voter& b) { return a.id < b.id; });
}

const Voter* VoterSet::find(NodeId id) const {
  const auto at = std::find_if(voters_.begin(), voters_.end(), [&](const Voter& v) { return v.id == id; });
  return at == voters_.end() ? nullptr : &*at;
}

bool VoterSet::has(const ReplicaKey& key) const {
  const Voter* voter = find(key.id);
  return voter != nullptr && (voter->directory.is_zero() || voter->directory == key.directory);
}

bool VoterSet::matches_a_voter(const ReplicaKey& key) const {
  return key.directory.is_zero() ? find(key.id) != nullptr : has(key);
}

std::vector<NodeId> VoterSet::ids() const {
  std::vector<NodeId> ids;
  for (const Voter& voter : voters_) ids.push_back(voter.id);
  return ids;
}

VoterSet VoterSet::with(Voter voter) const {
  std::vector<Voter> all = without(voter.id).voters_;
  all.push_back(std::move(voter));
  return VoterSet(std::move(all));
}

VoterSet VoterSet::without(NodeId id) const {
  std::vector<Voter> rest = voters_;
  std::erase_if(rest, [&](const Voter& voter) { return voter.id == id; });
  return VoterSet(std::move(rest));
}

bool same_entry(const Voter& a, const Voter& b) {
  const auto same_address = [](const Endpoint& one, const Endpoint& other) {
    return one.listener == other.listener && one.host == other.host && one.port == other.port;
  };
  return a.id == b.id && a.directory == b.directory && a.min_kraft_version == b.min_kraft_version &&
         a.max_kraft_version == b.max_kraft_version &&
         std::ranges::is_permutation(a.endpoints, b.endpoints, same_address);
}

VoterHistory::VoterHistory(std::vector<Voter> static_voters) {
  voters_.push_back({from_config, VoterSet(std::move(static_voters))});
  versions_.push_back({from_config, 0});
}

bool VoterHistory::add_voters(Offset offset, VoterSet voters) {
  if (offset <= voters_.back().offset) return false;
  voters_.push_back({offset, std::move(voters)});
  return true;
}

bool VoterHistory::add_kraft_version(Offset offset, std::int16_t version) {
  if (offset <= versions_.back().offset) return false;
  versions_.push_back({offset, version});
  return true;
}

bool VoterHistory::may_be_voter(const ReplicaKey& key) const {
  for (auto at = voters_.rbegin(); at != voters_.rend(); ++at) {
    if (at->value.has(key)) return true;
    if (at->offset < committed_) return false;
  }
  return false;
}

const VoterSet& VoterHistory::voters_at(Offset offset) const { return value_at(voters_, offset); }

std::int16_t VoterHistory::kraft_version_at(Offset offset) const { return value_at(versions_, offset); }

void VoterHistory::truncated(Offset end) {
  remove_from(voters_, end);
  remove_from(versions_, end);
}

void VoterHistory::replaced_by(Offset offset, const VoterSet* voters, std::int16_t kraft_version) {
  voters_.resize(1);
  versions_.resize(1);
  if (voters != nullptr) voters_.push_back({offset, *voters});
  versions_.push_back({offset, kraft_version});
}

void VoterHistory::forget_before(Offset offset) {
  remove_before(voters_, offset);
  remove_before(versions_, offset);
}

}  // namespace hayward::core::raft
