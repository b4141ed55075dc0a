// See confirm_leader.h.
#include "tools/commands/recovery/confirm_leader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "engine/base/counted.h"

namespace hayward::tools {
namespace {

// A follower that runs fetches at least twice in this time.
constexpr std::int64_t stopped_after_ms = 1000;

std::string objection_to_voters(const QuorumView& view, NodeId lost, const std::vector<VoterEpoch>& others) {
  std::set<std::int32_t> of_settings{lost.value}, of_leader;
  for (const VoterEpoch& other : others) of_settings.insert(other.id.value);
  for (const ReplicaView& voter : view.voters) of_leader.insert(voter.id.value);
  if (of_settings == of_leader) return {};
  return fmt::format(
      "expected the voters {} as in the settings, found that the leader has {}. Correct controller.quorum.voters",
      fmt::join(of_settings, ","), fmt::join(of_leader, ","));
}

std::string objection_to_epochs(const QuorumView& view, const std::vector<VoterEpoch>& others) {
  for (const VoterEpoch& other : others) {
    if (!other.epoch && !other.assumed_down) {
      return fmt::format(
          "expected the epoch of every other voter, found no answer from {} ({}). It may still count a vote of the old "
          "disk, so start it. If its process is stopped and cannot start now, add --assume-down {}",
          other.id.value, other.epoch.error(), other.address);
    }
    if (other.epoch && *other.epoch > view.epoch) {
      return fmt::format(
          "expected no voter beyond the leader's epoch {}, found {} in epoch {}. Repeat the command after the election",
          view.epoch.value, other.id.value, other.epoch->value);
    }
  }
  // A voter that is down may have won a later epoch before it stopped. Then one of every majority is in that epoch.
  const auto agreeing = static_cast<std::size_t>(
      std::ranges::count_if(others, [&](const VoterEpoch& other) { return other.epoch == view.epoch; }));
  if (agreeing >= view.majority()) return {};
  return fmt::format("expected {} in the leader's epoch {}, found {}. Start more voters",
                     counted(view.majority(), "other voter"), view.epoch.value, agreeing);
}

}  // namespace

std::string objection_to_refilling(const QuorumView& view, NodeId lost, const std::vector<VoterEpoch>& others) {
  if (std::string objection = objection_to_voters(view, lost, others); !objection.empty()) return objection;
  if (view.leader == lost)
    return fmt::format("expected that node {} is stopped, found that it leads. Stop it first", lost.value);
  if (view.find(lost)->fetched_ago_ms.value_or(stopped_after_ms) < stopped_after_ms) {
    return fmt::format("expected that node {} is stopped, found that it fetches from the leader. Stop it first",
                       lost.value);
  }
  if (view.high_watermark <= 0) return "the leader has not committed anything in its epoch yet. Repeat the command";
  return objection_to_epochs(view, others);
}

}  // namespace hayward::tools
