// See problems.h.
#include "engine/core/node/problems.h"

#include "engine/base/counted.h"

namespace hayward::core {
namespace {

std::string without_majority(const Report& report) {
  const std::string text = "there is no leader that this node can reach, so it can change nothing. ";
  if (report.voters.empty()) return text + "Check controller.quorum.bootstrap.servers, and start these controllers";
  std::string others;
  for (const Report::Voter& voter : report.voters) {
    if (voter.id != report.node_id)
      others.append(others.empty() ? "" : ", ").append(std::to_string(voter.id.value) + " at " + listener_of(voter));
  }
  if (others.empty()) return text + "It is the only voter. If this lasts, check its disk";
  return text + "A leader needs a majority, " + std::to_string(report.voters.size() / 2 + 1) + " of " +
         counted(report.voters.size(), "voter") +
         ". If this lasts, start the other voters or check the network: " + others +
         ". If most voters have lost their disks, and you have not run `hayward recover` yet, follow "
         "docs/operating/recovery.md first";
}

}  // namespace

std::vector<std::string> quorum_problems(const Report& report) {
  std::vector<std::string> problems;
  if (report.brokers_ahead > 0) problems.push_back(report.lost_metadata);
  if (!report.history_conflict.empty()) problems.push_back(report.history_conflict);
  else if (!report.has_recent_leader) problems.push_back(without_majority(report));
  return problems;
}

}  // namespace hayward::core
