// Notices a reading in which a move has only half ended; see EndingMoves in mover.h.
#include <algorithm>
#include <iterator>

#include "tools/commands/replicas/mover.h"

namespace hayward::tools::replicas {
namespace {

// Another command can also give a partition exactly these replicas, so the doubt must end.
constexpr double longest_commit_s = 10;

}  // namespace

void EndingMoves::expect(const Move& move) {
  Nodes replicas = move.partition->replicas;
  for (const NewReplica& to : move.added) replicas.push_back(to.broker);
  // If a move only removes replicas, its refusal would look the same. If it only adds some, its end would.
  if (!move.added.empty() && replicas.size() > move.target.size())
    moves_[{move.topic->name, move.partition->index}] = {std::move(replicas)};
}

bool EndingMoves::is_half_ended(const Cluster& cluster, double now_s) {
  bool found = false;
  for (auto at = moves_.begin(); at != moves_.end();) {
    auto& [key, known] = *at;
    const Topic* topic = cluster.find(key.first);
    const Partition* partition = topic != nullptr ? topic->find(key.second) : nullptr;
    const double since_s = known.unlisted_since_s.value_or(now_s);
    const bool is_doubtful = partition != nullptr && !partition->is_moving() && now_s < since_s + longest_commit_s &&
                             std::ranges::is_permutation(partition->replicas, known.replicas);
    known.unlisted_since_s = since_s;
    found = found || is_doubtful;
    at = is_doubtful ? std::next(at) : moves_.erase(at);
  }
  for (const PartitionRef& move : moving_partitions(cluster)) {
    if (!move.partition->removing.empty())
      moves_[{move.topic->name, move.partition->index}] = {move.partition->replicas};
  }
  return found;
}

}  // namespace hayward::tools::replicas
