// Quorum: the controllers, Hayward's or Java's, as a command sees them. It finds the leader, sends requests to it, and
// follows it through a failover. If no leader answers in time, it throws Stop with exit_unavailable.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "tools/lib/base/stop.h"
#include "tools/lib/client/find_leader.h"

namespace hayward::tools {

class Quorum {
 public:
  // With `cluster_id`, leader() refuses a leader that names another cluster.
  explicit Quorum(const LeaderSearchOptions& given, std::optional<std::string> cluster_id = {})
      : given_(given), known_(given), cluster_id_(std::move(cluster_id)) {}

  // The user may have named only the voter that fails next, so these options also have the last known voters.
  const LeaderSearchOptions& known() const { return known_; }
  // A new search, for a caller that goes on without a leader.
  std::expected<Leader, ClientError> search();
  // The leader and its view of the quorum, as they were found after the last forget_leader().
  Leader& leader();
  void forget_leader();

  // For a caller that must know whether its request was sent. A failure to connect throws.
  Client& connection();
  // Sends the request once. The strings and arrays in the response are valid until the next request.
  template <class Response, class Request>
  Response ask(const Request& request, std::int16_t version) {
    return or_stop(connection().call<Response>(request, version), exit_unavailable);
  }

  // Runs `step` again with the next leader if it stops with exit_unavailable. A request that got no response may have
  // had its effect, so it must be safe to repeat.
  void repeat(const std::function<void()>& step);
  // Returns the first view that passes `condition`. After `limit`, the command fails with the text `otherwise`.
  QuorumView wait_until(const std::function<bool(const QuorumView&)>& condition, std::chrono::milliseconds limit,
                        const std::string& otherwise);

 private:
  LeaderSearchOptions given_, known_;
  std::optional<std::string> cluster_id_;
  std::optional<Leader> leader_;
  std::optional<Client> connection_;
};

}  // namespace hayward::tools
