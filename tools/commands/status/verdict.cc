// The verdict of `hayward status`. It has the problems of the status page (status_model.h), also for Java's controller,
// and says what the answer could hide.
#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "engine/base/counted.h"
#include "tools/commands/status/print.h"
#include "tools/server/monitor/quorum_watch.h"

namespace hayward::tools::status {
namespace {

// Only the leader knows the states of the voters. The values for a standby of Java come from the leader, too.
std::vector<ReplicaView> voters_of(const Report& answer) {
  const core::Report& values = answer.values;
  if (is_stale(values) || (values.leader_id != values.node_id && !answer.is_java())) return {};
  std::vector<ReplicaView> voters = view_of(values).voters;
  for (ReplicaView& voter : voters) {
    const bool answers = std::ranges::count(answer.unreachable_voters, voter.id) == 0;
    if (!answers && voter.fetched_ago_ms >= unreachable_ms) voter.state = ReplicaState::silent;
  }
  return voters;
}

// A leader that is cut off notices this only after some seconds. Followers fetch twice per second.
bool hears_majority(const core::Report& values) {
  constexpr std::int64_t recently_ms = 1500;
  const auto is_heard = [&](const auto& voter) {
    return voter.id == values.leader_id || (voter.last_fetch_age_ms >= 0 && voter.last_fetch_age_ms < recently_ms);
  };
  return 2 * std::ranges::count_if(values.voters, is_heard) > std::ssize(values.voters);
}

std::string blind_spot(const Report& answer) {
  const core::Report& values = answer.values;
  if (is_stale(values)) return "this node has no leader that confirms its figures";
  if (!values.knows_metadata) return "the brokers and partitions are not known";
  if (voters_of(answer).empty())
    return fmt::format("a standby does not see the other voters; ask the leader, node {}", values.leader_id.value);
  if (values.high_watermark == no_offset || !(values.is_active || answer.is_java()))
    return "the new leader has not committed anything yet";
  if (!hears_majority(values)) return "most voters are late, so the leader may be cut off";
  if (values.brokers.empty()) return "no broker is registered, so the cluster is new or has lost its metadata";
  for (const core::Report::Broker& broker : values.brokers) {
    if (is_late(broker, values.session_ms)) return fmt::format("the heartbeat of broker {} is late", broker.id.value);
  }
  return {};
}

// Only the active controller sees the voters and detects crashes, and its settings can differ from the standby's.
void add_view_of_leader(const Report& leader, Judgement& found) {
  const Judgement leaders = judge(leader);
  for (const Problem& problem : leaders.problems) {
    const auto is_same = [&](const Problem& own) {
      return own.kind == problem.kind && (own.kind != "quorum" || own.text == problem.text);
    };
    if (std::ranges::any_of(found.problems, is_same)) continue;
    const auto place =
        problem.severe ? std::ranges::find(found.problems, false, &Problem::severe) : found.problems.end();
    found.problems.insert(place,
                          {problem.severe, problem.kind,
                           fmt::format("node {}, the leader, reports: {}", leader.values.node_id.value, problem.text)});
  }
  found.blind_spot = leaders.blind_spot;
}

std::pair<std::string_view, std::string> verdict_of(const Report& answer, const Judgement& found) {
  if (const auto severe = std::ranges::count(found.problems, true, &Problem::severe); severe > 0)
    return {"unhealthy", counted(severe, "problem") + ", see below"};
  if (!found.problems.empty()) return {"needs attention", counted(found.problems.size(), "warning") + ", see below"};
  if (!found.blind_spot.empty()) return {"not sure", "no problem is visible, but " + found.blind_spot};
  const core::Report& values = answer.values;
  return {"healthy",
          fmt::format("{} up to date, {} active, {} online and in sync", counted(values.voters.size(), "voter"),
                      counted(values.brokers.size(), "broker"), counted(values.partition_count, "partition"))};
}

}  // namespace

Judgement judge(const Report& answer) {
  const core::Report& values = answer.values;
  Judgement found;
  found.problems = find_problems(values, voters_of(answer));
  if (answer.java_leads && (!values.marked_brokers.empty() || !values.topic_rules.empty()))
    found.problems.push_back({false, "rules", "marks and rules have no effect while Java's controller leads"});
  found.blind_spot = blind_spot(answer);
  if (answer.of_leader != nullptr) add_view_of_leader(*answer.of_leader, found);
  std::tie(found.verdict, found.reason) = verdict_of(answer, found);
  return found;
}

}  // namespace hayward::tools::status
