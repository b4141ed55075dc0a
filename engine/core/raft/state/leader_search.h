// Tells the operator in the log why this node has no leader: which peers it asked and what each answered. Also warns if
// this node has the id of a voter, but is only an observer because its directory id differs from the voter's.
// Owner: the node. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "engine/base/time.h"
#include "schemas/runtime/ids.h"

namespace hayward::core::raft {

struct Context;

class LeaderSearch {
 public:
  static constexpr std::int64_t first_report_ms = 5'000;  // wait before the first report; doubles after each report
  static constexpr std::int64_t max_between_reports_ms = 600'000;

  // Remembers what `peer` answered last, or why it did not answer. `answer` is the end of a sentence that begins with
  // the peer's name, for example "does not answer".
  void note_answer(NodeId peer, std::string answer) { answers_[peer] = std::move(answer); }
  // Called when `leader` does not answer or has stopped leading. Returns true only for the first call in each search
  // for a new leader, so that the missing leader is logged only once.
  bool leader_newly_missed(NodeId leader) { return std::exchange(missed_, leader) != leader; }
  // Called after each event; logs a report if one is due.
  void report_if_due(Context& context);

 private:
  void check_own_directory(Context& context);
  std::string report(const Context& context) const;

  std::map<NodeId, std::string> answers_;
  NodeId missed_ = no_node;
  MonoTime without_leader_since_ = mono_never;  // mono_never: there is a leader
  MonoTime next_report_at_ = mono_never;
  std::int64_t pause_ms_ = 0;  // between the last report and the next
  MonoTime wrong_directory_since_ = mono_never;
  bool wrong_directory_reported_ = false;
};

}  // namespace hayward::core::raft
