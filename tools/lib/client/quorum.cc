// See quorum.h.
#include "tools/lib/client/quorum.h"

#include <algorithm>

#include "tools/lib/base/wait.h"

namespace hayward::tools {
namespace {

constexpr std::chrono::milliseconds pause_in_failover(100);

}  // namespace

std::expected<Leader, ClientError> Quorum::search() {
  auto found = find_leader(known_);
  if (!found) return found;
  known_.servers = given_.servers;
  for (const ReplicaView& voter : found->view.voters) {
    if (!voter.address.empty() && std::ranges::count(known_.addresses(), voter.address) == 0)
      known_.servers += "," + voter.address;
  }
  return found;
}

Leader& Quorum::leader() {
  if (leader_) return *leader_;
  auto found = search();
  if (!found) throw Stop(exit_unavailable, found.error().line);
  if (cluster_id_ && found->told_cluster_id && found->view.cluster_id != *cluster_id_)
    refuse("{}: expected the cluster id {}, found {}", found->address, *cluster_id_, found->view.cluster_id);
  return leader_.emplace(std::move(*found));
}

void Quorum::forget_leader() {
  leader_.reset();
  connection_.reset();
}

// The connection of the search has a short timeout, and may have been idle while the user was asked. The leader answers
// a change only when it is committed, or after the timeout of the request, so this one waits a little longer.
Client& Quorum::connection() {
  constexpr int more_than_the_leader_ms = 1000;
  if (connection_) return *connection_;
  auto client = Client::connect(leader().address, given_.timeout_ms + more_than_the_leader_ms, given_.security);
  if (!client) throw Stop(exit_unavailable, client.error().line);
  return connection_.emplace(std::move(*client));
}

void Quorum::repeat(const std::function<void()>& step) {
  // The time counts from the first failure, because a silent leader takes the whole timeout.
  for (std::optional<Wait> wait;; forget_leader()) {
    leader();  // a search has its own timeout, so its failure is final
    try {
      return step();
    } catch (const Stop& stop) {
      if (!wait) wait.emplace(std::chrono::milliseconds(given_.timeout_ms), pause_in_failover);
      if (stop.exit_code != exit_unavailable || !wait->again()) throw;
    }
  }
}

QuorumView Quorum::wait_until(const std::function<bool(const QuorumView&)>& condition, std::chrono::milliseconds limit,
                              const std::string& otherwise) {
  forget_leader();
  for (Wait wait(limit, pause_in_failover);;) {
    auto found = search();
    if (found && condition(found->view)) return std::move(found->view);
    if (wait.again()) continue;
    throw found ? Stop(exit_failed, otherwise) : Stop(exit_unavailable, "{}; {}", otherwise, found.error().line);
  }
}

}  // namespace hayward::tools
