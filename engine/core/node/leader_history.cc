// See leader_history.h.
#include "engine/core/node/leader_history.h"

#include "engine/core/raft/state/quorum.h"

namespace hayward::core {
namespace {

constexpr std::size_t kept_changes = 20;

bool ends_term_of(const raft::Resignation& resignation, const LeaderChange& term) {
  return resignation.epoch == term.epoch && resignation.leader == term.leader;
}

}  // namespace

std::string_view name(LeaderChange::Reason reason) {
  switch (reason) {
    case LeaderChange::Reason::first: return "first";
    case LeaderChange::Reason::stopped: return "stopped";
    case LeaderChange::Reason::silent: return "silent";
    case LeaderChange::Reason::replaced:
    case LeaderChange::Reason::count_: break;
  }
  return "replaced";
}

void LeaderHistory::update(const raft::Quorum& quorum, const Time& now) {
  const auto* follower = quorum.as<raft::Follower>();
  const auto* prospective = quorum.as<raft::Prospective>();
  const bool seems_gone = follower != nullptr && (follower->leader_gone || follower->leader_refuses);
  const bool works = quorum.leading() != nullptr || (follower != nullptr && !seems_gone);
  if (!works && missed_at_ == mono_never) missed_at_ = now.mono;
  if (seems_gone || (prospective != nullptr && prospective->leader_gone) || quorum.as<raft::Resigned>() != nullptr) {
    stopped_ = true;
  } else if ((prospective != nullptr && prospective->leader != no_node) ||
             (follower != nullptr && follower->leader_silent)) {
    silent_ = true;
  }
  const raft::Resignation& resignation = quorum.last_resignation();
  if (resignation.hands_over && last_.size() > 1 && ends_term_of(resignation, last_[last_.size() - 2]))
    last_.back().handed_over = true;
  const bool changed = last_.empty() || last_.back().epoch != quorum.epoch() || last_.back().leader != quorum.leader();
  if (!changed && !seems_gone &&
      quorum.has_live_leader(now.mono)) {  // a false alarm says nothing about the next change
    stopped_ = silent_ = false;
    missed_at_ = mono_never;
  }
  if (!works || !changed) return;

  LeaderChange change{.epoch = quorum.epoch(), .leader = quorum.leader(), .at_wall_ms = now.wall_ms};
  if (!last_.empty()) {
    change.before = last_.back().leader;
    // The role can have changed in the event that brought the resignation, or a late response can have hidden it.
    const bool resigned = ends_term_of(resignation, last_.back());
    change.handed_over = resigned && resignation.hands_over;
    change.reason = stopped_ || resigned ? LeaderChange::Reason::stopped
                    : silent_            ? LeaderChange::Reason::silent
                                         : LeaderChange::Reason::replaced;
  }
  if (missed_at_ != mono_never) change.without_leader_ms = (now.mono - missed_at_) / ms_to_ns(1);
  ++counts_[static_cast<std::size_t>(change.reason)];
  last_.push_back(change);
  if (last_.size() > kept_changes) last_.pop_front();
  stopped_ = silent_ = false;
  missed_at_ = mono_never;
}

}  // namespace hayward::core
