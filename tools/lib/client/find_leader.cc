#include "tools/lib/client/find_leader.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <thread>
#include <utility>

#include "engine/base/address_of.h"
#include "schemas/messages/describe_cluster_request.h"
#include "schemas/messages/describe_cluster_response.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/messages/hayward_status_request.h"
#include "schemas/messages/hayward_status_response.h"
#include "tools/lib/client/addresses.h"
#include "tools/lib/client/metadata_fetch.h"

namespace hayward::tools {
namespace {

using Clock = std::chrono::steady_clock;
constexpr int one_controller_ms = 2000;  // do not wait longer: a frozen process accepts connections but never answers
constexpr int last_attempt_ms = 500;     // with less time left, do not ask again: a timeout would hide the real error
constexpr int probe_ms = 1000;
constexpr int describe_cluster_ms = 300;  // short: Hayward does not answer DescribeCluster until it knows a leader
constexpr auto round_pause = std::chrono::milliseconds(100);
constexpr std::int8_t controllers = 2;  // the endpoint type with which DescribeCluster returns controllers

// What one controller knows about the quorum.
struct Cluster {
  std::string id;
  std::string active;  // address of the active controller; empty if there is none
  std::map<NodeId, std::string> addresses;
};
std::expected<Cluster, ErrorCode> describe_cluster(Client& client) {
  messages::DescribeClusterRequest request;
  request.endpoint_type = controllers;
  const auto answer = client.call<messages::DescribeClusterResponse>(request, 1);
  if (!answer) return std::unexpected(ErrorCode::network_exception);
  if (answer->error_code != ErrorCode::none) return std::unexpected(answer->error_code);
  Cluster cluster{std::string(answer->cluster_id), {}, {}};
  for (const auto& node : answer->brokers) {
    const std::string address = address_of(node);
    cluster.addresses[node.broker_id] = address;
    if (node.broker_id == answer->controller_id) cluster.active = address;
  }
  return cluster;
}

// DescribeCluster needs the right ALTER, but Hayward's status names the leader with DESCRIBE alone. Java has no status.
std::optional<Cluster> leader_from_status(Client& client) {
  const auto status = client.call<messages::HaywardStatusResponse>(messages::HaywardStatusRequest{}, 0);
  if (!status || status->error_code != ErrorCode::none) return std::nullopt;
  Cluster cluster;
  for (const auto& voter : status->voters) {
    if (voter.id == status->leader_id) cluster.active = cluster.addresses[voter.id] = address_of(voter);
  }
  return cluster;
}

// Adds the cluster id and the addresses of the controllers. A controller can have several listeners; DescribeCluster
// returns the address of the listener that this tool can use. Returns whether the controller has told them.
bool add_cluster(Client& client, QuorumView& view) {
  const auto cluster = describe_cluster(client);
  if (!cluster) return false;
  view.cluster_id = cluster->id;
  for (auto* group : {&view.voters, &view.observers})
    for (auto& r : *group)
      if (const auto at = cluster->addresses.find(r.id); at != cluster->addresses.end()) r.address = at->second;
  return true;
}

bool is_too_old(Client& client) {
  const auto peer = client.peer();
  return peer && !peer->unsupported_release().empty();
}

class Search {
 public:
  explicit Search(const LeaderSearchOptions& options) : options_(options), candidates_(options.addresses()) {}

  std::expected<Leader, ClientError> run() {
    if (candidates_.empty())
      return std::unexpected(ClientError{"--controller: expected host:port[,host:port...], found nothing"});
    const auto notice = announce_search("the leader of the quorum", options_.servers);
    const auto deadline = Clock::now() + std::chrono::milliseconds(options_.timeout_ms);
    do {
      for (std::size_t i = 0; i < candidates_.size(); ++i) {
        const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - Clock::now()).count();
        if (left <= 0 || (left < last_attempt_ms && problems_.contains(candidates_[i]))) break;
        // An address that hangs must leave time for those that were never asked.
        const auto unasked =
            std::ranges::count_if(candidates_, [this](const std::string& other) { return !problems_.contains(other); });
        const std::int64_t share = left / std::max<std::int64_t>(unasked, 1);
        if (auto leader = ask(candidates_[i], static_cast<int>(std::clamp<std::int64_t>(share, 1, one_controller_ms))))
          return std::move(*leader);
        if (not_authorized_) return std::unexpected(ClientError{error_text()});
      }
      const bool has_answer = !followers_.empty();
      const std::size_t known = candidates_.size();
      for (const std::string& address : std::exchange(followers_, {})) read_addresses(address);
      if (is_refused() && (leader_refuses_ || (!has_answer && !gives_another_chance())))
        return std::unexpected(ClientError{error_text(), true});
      if (too_old_.size() == candidates_.size()) return std::unexpected(ClientError{error_text(), true});
      if (std::ranges::none_of(candidates_, is_host_and_port))
        return std::unexpected(ClientError{with_problems({}), true});
      if (candidates_.size() == known) std::this_thread::sleep_for(round_pause);  // a new address may be the leader's
    } while (Clock::now() < deadline);
    return std::unexpected(ClientError{error_text()});
  }

 private:
  bool is_refused() const {
    return std::ranges::any_of(problems_, [](const auto& each) { return each.second.is_refusal; });
  }

  // One controller can refuse because it is starting, just when the leader closes a connection or is slow.
  bool gives_another_chance() {
    const auto may_answer = [](const auto& each) { return !each.second.is_refusal && !each.second.is_unreachable; };
    return std::ranges::any_of(problems_, may_answer) && chances_-- > 0;
  }

  std::optional<Leader> ask(const std::string& address, int timeout_ms) {
    auto client = Client::connect(address, timeout_ms, options_.security);
    if (!client) {
      problems_[address] = client.error();
      return std::nullopt;
    }
    std::string fault;
    auto view = describe_quorum(*client, options_.patience_ms, fault);
    if (view) {
      const bool told = add_cluster(*client, *view);
      return Leader{std::move(*client), address, std::move(*view), told};
    }
    if (view.error() == ErrorCode::network_exception) {
      problems_[address] = {fault, client->is_refused()};
      if (is_too_old(*client)) too_old_.insert(address);
      return std::nullopt;
    }
    not_authorized_ = view.error() == ErrorCode::cluster_authorization_failed;
    problems_[address] = {fmt::format("{}: is not the leader ({})", address, name(view.error()))};
    followers_.push_back(address);
    return std::nullopt;
  }

  std::optional<Cluster> ask_for_others(const std::string& address) {
    auto client = Client::connect(address, describe_cluster_ms, options_.security);
    if (!client) return std::nullopt;
    if (!denied_.contains(address)) {
      const auto cluster = describe_cluster(*client);
      if (cluster) return *cluster;
      if (cluster.error() != ErrorCode::cluster_authorization_failed) return std::nullopt;
      denied_.insert(address);
    }
    const auto peer = client->peer();
    if (peer && peer->implementation() == Implementation::java) withholding_.insert(address);
    return leader_from_status(*client);
  }

  void read_addresses(const std::string& address) {
    const auto cluster = withholding_.contains(address) ? std::nullopt : ask_for_others(address);
    if (withholding_.contains(address)) {
      problems_[address].line += ", and names the leader only to users with the right ALTER on the cluster";
      return;
    }
    if (!cluster || cluster->active.empty()) problems_[address].line += ", and it knows no other leader";
    if (!cluster) return;
    if (const auto active = problems_.find(cluster->active); active != problems_.end() && active->second.is_refusal)
      leader_refuses_ = true;
    for (const auto& [id, other] : cluster->addresses)
      if (std::ranges::find(candidates_, other) == candidates_.end()) candidates_.push_back(other);
  }

  std::string error_text() const {
    std::string text = not_authorized_
                           ? "expected the right to DESCRIBE the cluster, found CLUSTER_AUTHORIZATION_FAILED"
                           : fmt::format(
                                 "expected a leader of the quorum within {} ms, found none (start more voters, or give "
                                 "more addresses; if a majority is lost for good, see `hayward recover`)",
                                 options_.timeout_ms);
    // The quorum may be healthy, so this must not lead anybody to a recovery.
    if (!not_authorized_ && is_refused())
      text =
          "expected a leader of the quorum, but TLS or the login has failed (check the certificates and "
          "passwords that --command-config names, and those of the controllers)";
    if (!not_authorized_ && !withholding_.empty())
      text = "expected the leader among these addresses, found none (give the addresses of all controllers)";
    if (!not_authorized_ && !too_old_.empty()) text = "the quorum has a release of Kafka that Hayward does not support";
    return with_problems({text});
  }

  // An error is one line, because report_error() escapes line breaks.
  std::string with_problems(std::vector<std::string> errors) const {
    for (const auto& [address, problem] : problems_) errors.push_back(problem.line);
    return options_.with_sources(join_address_errors(errors));
  }

  const LeaderSearchOptions& options_;
  std::vector<std::string> candidates_;
  std::vector<std::string> followers_;  // controllers that were not the leader in this round
  std::map<std::string, ClientError> problems_;
  std::set<std::string> denied_;       // have denied DescribeCluster; they log each denial, so they are not asked again
  std::set<std::string> withholding_;  // those of them that have no other way to name the leader
  std::set<std::string> too_old_;      // they cannot tell whether they lead
  bool not_authorized_ = false;
  bool leader_refuses_ = false;
  int chances_ = 2;
};

std::string release_of_hayward(Client& client) {
  const auto answer = client.call<messages::HaywardStatusResponse>(messages::HaywardStatusRequest{}, 0);
  return answer && !answer->version.empty() ? "Hayward " + std::string(answer->version) : "other";
}

void probe_replica(ReplicaView& replica, const ClientSecurity& security, bool programs) {
  replica.answers = false;
  auto client = Client::connect(replica.address, probe_ms, security);
  if (!client) return;
  const auto peer = client->peer();
  if (!peer) return;
  replica.answers = true;
  replica.implementation = json_name(peer->implementation());
  if (programs) replica.program = release_of_hayward(*client);
}

}  // namespace

std::expected<QuorumView, ErrorCode> describe_quorum(Client& client, std::int64_t patience_ms, std::string& fault) {
  Arena arena;
  const auto request = describe_quorum_request(arena);
  const auto answer = client.call<messages::DescribeQuorumResponse>(request, 2);
  if (!answer) {
    fault = answer.error();
    return std::unexpected(ErrorCode::network_exception);
  }
  if (answer->error_code != ErrorCode::none) return std::unexpected(answer->error_code);
  if (answer->topics.size() != 1 || answer->topics[0].partitions.size() != 1)
    return std::unexpected(ErrorCode::unknown_server_error);
  if (const auto error = answer->topics[0].partitions[0].error_code; error != ErrorCode::none)
    return std::unexpected(error);
  return make_view(*answer, patience_ms);
}

std::expected<Leader, ClientError> find_leader(const LeaderSearchOptions& options) { return Search(options).run(); }

std::optional<bool> leads_cluster(Leader& leader, const std::string& cluster_id) {
  constexpr std::int16_t version = 17;
  if (leader.told_cluster_id) return leader.view.cluster_id == cluster_id;
  Arena arena;
  auto request = metadata_fetch(leader.view.epoch, Offset{leader.view.log_end}, leader.view.epoch, arena);
  request.cluster_id = cluster_id;
  request.max_wait_ms = 0;
  const auto answer = fetch_metadata(leader.client, request, version);
  if (!answer) return std::nullopt;
  if (answer->error_code == ErrorCode::inconsistent_cluster_id) return false;
  return answer->error_code == ErrorCode::none ? std::optional(true) : std::nullopt;
}

void probe(QuorumView& view, const ClientSecurity& security, bool programs) {
  for (auto* group : {&view.voters, &view.observers})
    for (auto& r : *group)
      if (!r.address.empty()) probe_replica(r, security, programs);
}

}  // namespace hayward::tools
