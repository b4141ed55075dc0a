// Finds out how far each voter has replicated the log. The leader knows this itself. Every other controller asks the
// leader once a second with Kafka's request DescribeQuorum, over a separate connection.
// Owner: the server (tools/server). Runs on shard 0.
#pragma once

#include <optional>

#include "engine/core/node/report.h"
#include "net/outbound/peers.h"
#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools {

// A voter whose last fetch is older than this does not count as up to date. `hayward quorum` uses the same limit.
inline constexpr std::int64_t quorum_patience_ms = 3000;

// The states of the voters. `report` must have the leader's figures for them.
QuorumView view_of(const core::Report& report);

class QuorumWatch {
 public:
  QuorumWatch(ring::Port& port, net::Resolver& resolver, net::PeersConfig config);
  QuorumWatch(const QuorumWatch&) = delete;
  QuorumWatch& operator=(const QuorumWatch&) = delete;

  // On the leader, returns its own view of the quorum. On any other node, returns the leader's last answer, and sends a
  // new request to the leader. Returns nullopt if there is no leader, or if the leader does not answer. `report` is the
  // present state of this node.
  std::optional<QuorumView> update(const core::Report& report);

 private:
  void ask_leader(const core::Report& report);
  void on_reply(const core::PeerReply& reply);

  net::Peers peers_;
  bool asking_ = false;
  std::optional<QuorumView> of_leader_;  // from the leader's last response
};

}  // namespace hayward::tools
