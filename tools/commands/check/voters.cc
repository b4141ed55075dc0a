// Logs in to the other voters as this node would, and asks the leader whether the quorum can spare this node now.
#include <fmt/format.h>

#include "engine/base/text.h"
#include "tools/commands/check/check.h"
#include "tools/lib/client/addresses.h"
#include "tools/lib/client/find_leader.h"
#include "tools/server/config/settings.h"
#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools::check {
namespace {

// A node that knows no voters yet begins with its bootstrap servers.
std::vector<std::string> other_controllers(const config::ServerConfig& settings, const std::vector<core::Voter>& voters,
                                           Findings& findings) {
  std::vector<std::string> addresses;
  const std::string& listener = settings.net.listeners.front().name;
  for (const core::Voter& voter : voters) {
    if (voter.id == settings.node.node_id) continue;
    const auto endpoint = std::ranges::find(voter.endpoints, listener, &core::Endpoint::listener);
    if (endpoint != voter.endpoints.end()) addresses.push_back(address_of(*endpoint));
    else findings.problem(exit_usage, "voters", fmt::format("voter {} has no listener {}", voter.id.value, listener));
  }
  if (!voters.empty()) return addresses;
  for (const core::Endpoint& server : settings.node.bootstrap_servers) addresses.push_back(address_of(server));
  for (const core::Endpoint& own : settings.node.advertised) std::erase(addresses, address_of(own));
  return addresses;
}

// Any response to this request shows that the other side has accepted our certificate and our login.
std::expected<ErrorCode, std::string> log_in(const std::string& address, const ClientSecurity& security,
                                             int timeout_ms) {
  const auto notice = announce_search("a controller", address);
  auto client = Client::connect(address, timeout_ms, security);
  if (!client) return std::unexpected(client.error().line);
  Arena arena;
  const auto request = describe_quorum_request(arena);
  const auto answer = client->call<messages::DescribeQuorumResponse>(request, 2);
  if (!answer) return std::unexpected(answer.error());
  return answer->error_code;
}

void check_quorum(const LeaderSearchOptions& search, NodeId self, const std::string& cluster_id, Findings& findings) {
  auto leader = find_leader(search);
  if (!leader)
    return findings.problem(exit_unavailable, "quorum", joined(config::split_list(leader.error().line, '\n')));
  QuorumView& view = leader->view;
  if (!cluster_id.empty() && !view.cluster_id.empty() && view.cluster_id != cluster_id) {
    return findings.problem(exit_usage, "quorum",
                            fmt::format("expected the cluster {} of the directory, found {} at {}", cluster_id,
                                        view.cluster_id, leader->address));
  }
  if (view.find(self) == nullptr) return findings.ok("quorum", "this node is not a member yet");
  probe(view, search.security, false);
  Verdict verdict = may_stop(view, self);
  if (!verdict.allowed && view.voters.size() == 2 && view.healthy()) {
    verdict.reason = "a quorum of two needs both voters, also under Java, so waiting does not help";
    verdict.advice =
        "during the switch, the other brokers go on, but nothing can change. If you accept that, check again with "
        "--skip-voters. Otherwise add a third voter first";
  }
  const std::string text = verdict.reason + (verdict.advice.empty() ? "" : "; " + verdict.advice);
  if (verdict.allowed) findings.ok("quorum", "this node can be stopped: " + text);
  else findings.problem(exit_failed, "quorum", "this node must not be stopped now: " + text);
}

}  // namespace

void check_auto_join(const core::NodeConfig& node, const Stored& stored, Findings& findings) {
  const auto is_this_node = [&](const core::Voter& voter) {
    return voter.id == node.node_id && (stored.voters.empty() || voter.directory == stored.directory_id);
  };
  if (!node.auto_join || std::ranges::any_of(stored.voters.empty() ? node.static_voters : stored.voters, is_this_node))
    return;
  findings.note("voters",
                "this node will join the voters of a dynamic quorum by itself. To keep it an observer, remove "
                "controller.quorum.auto.join.enable=true");
}

void check_voters(const config::ServerConfig& settings, const Stored& stored, const ClientSecurity& security,
                  int timeout_ms, Findings& findings) {
  const auto& voters = stored.voters.empty() ? settings.node.static_voters : stored.voters;
  if (voters.size() == 1 && voters.front().id == settings.node.node_id)
    return findings.note("quorum",
                         settings.has_broker
                             ? "this is the only voter, and its broker is offline during the switch"
                             : "this is the only voter: during the switch, brokers go on, but nothing can change");
  const std::vector<std::string> others = other_controllers(settings, voters, findings);
  if (others.empty() && voters.empty() && stored.is_replayed) {
    return findings.problem(exit_usage, "voters",
                            "the directory names no voters, and controller.quorum.bootstrap.servers names only this "
                            "node, so it would never find a leader. Add the other controllers to that setting");
  }
  if (others.empty()) return findings.note("voters", "no other controller is known");
  std::string way = security.tls ? "with TLS" : "without TLS";
  if (security.login) way += fmt::format(", and logged in with {}", security.login->name());
  std::vector<std::string> usable;
  for (const std::string& address : others) {
    const auto answer = log_in(address, security, timeout_ms);
    if (answer) findings.ok("voters", fmt::format("{}: connected {}", address, way));
    else findings.problem(exit_unavailable, "voters", answer.error());
    if (answer && *answer != ErrorCode::cluster_authorization_failed) usable.push_back(address);
  }
  LeaderSearchOptions search;
  search.servers = joined(usable.empty() ? others : usable);
  if (usable.empty()) {
    const std::string command = search.advise("quorum may-stop", std::to_string(settings.node.node_id.value));
    return findings.problem(
        exit_unavailable, "quorum",
        "no voter has described it to this node; ask " + command +
            " with the --command-config of an admin. If that says yes, check again with --skip-voters");
  }
  search.timeout_ms = timeout_ms;
  search.security = security;
  check_quorum(search, settings.node.node_id, stored.cluster_id, findings);
}

}  // namespace hayward::tools::check
