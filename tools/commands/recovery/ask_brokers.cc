// Asks running brokers how much of the metadata log they have. A broker does not serve its copy, but its response to
// ApiVersions names the last offset that it has applied, also without a quorum and before a login. An offset does not
// prove a common history. Runs on the main thread, and starts threads that end with the call.
#include <algorithm>
#include <atomic>
#include <expected>
#include <mutex>
#include <thread>

#include "tools/commands/recovery/plan.h"
#include "tools/lib/client/addresses.h"
#include "tools/lib/client/client.h"
#include "tools/server/config/listeners.h"

namespace hayward::tools::recovery {
namespace {

constexpr int broker_patience_ms = 3000;
constexpr std::size_t brokers_asked_at_once = 64;
// From this version on, a broker refuses a request that names another cluster or node, except before a login.
constexpr std::int16_t first_with_identity = 5;
constexpr std::int16_t first_with_features = 3;

bool is_encrypted(const core::Endpoint& endpoint) {
  return endpoint.security_protocol == 1 || endpoint.security_protocol == 3;  // SSL and SASL_SSL
}

class Asker {
 public:
  Asker(const std::string& cluster_id, const std::string& security_file)
      : cluster_id_(cluster_id), security_file_(security_file) {}

  BrokerAnswer ask(const core::BrokerRegistration& broker) {
    BrokerAnswer answer{broker.id, std::nullopt, {}, {}};
    std::vector<core::Endpoint> endpoints = broker.endpoints;
    std::ranges::partition(endpoints, [](const core::Endpoint& each) { return !is_encrypted(each); });
    for (const core::Endpoint& endpoint : endpoints) {
      if (config::is_wildcard(endpoint.host)) continue;
      const auto end = ask_at(broker.id, endpoint);
      if (end) return {broker.id, *end, address_of(endpoint), {}};
      answer.error += (answer.error.empty() ? "" : "; ") + end.error();
    }
    if (answer.error.empty()) answer.error = "it has no address";
    return answer;
  }

 private:
  std::expected<ClientSecurity, std::string> security_for(const core::Endpoint& endpoint) {
    if (!is_encrypted(endpoint)) return ClientSecurity{};
    std::call_once(loaded_, [this] { security_ = load_client_security(security_file_); });
    if (!security_) return security_;
    if (security_->tls == nullptr)
      return std::unexpected(address_of(endpoint) + " uses TLS; name a file with its settings: --command-config FILE");
    return ClientSecurity{security_->tls};
  }

  std::expected<Offset, std::string> ask_at(NodeId broker, const core::Endpoint& endpoint) {
    const auto security = security_for(endpoint);
    if (!security) return std::unexpected(security.error());
    const std::string address = address_of(endpoint);
    messages::ApiVersionsRequest request;
    request.cluster_id = cluster_id_;
    request.node_id = broker;
    std::string error;
    // A listener with a login takes only one such request on each connection.
    for (const std::int16_t version : {first_with_identity, first_with_features}) {
      auto client = Client::connect(address, broker_patience_ms, *security);
      if (!client) return std::unexpected(about_a_broker(client.error().line));
      const auto response = client->api_versions(request, version);
      if (response && response->error_code != ErrorCode::unsupported_version) return end_in(*response, address);
      error = response ? address + " is too old" : about_a_broker(response.error());
      if (!client->usable()) break;
      request = {};
    }
    return std::unexpected(error);
  }

  static std::expected<Offset, std::string> end_in(const messages::ApiVersionsResponse& response,
                                                   const std::string& address) {
    if (response.error_code == ErrorCode::rebootstrap_required)
      return std::unexpected(address + " belongs to another broker or cluster");
    if (response.error_code != ErrorCode::none)
      return std::unexpected(address + " answers " + std::string(name(response.error_code)));
    if (Peer(response).implementation() != Implementation::no_controller)
      return std::unexpected(address + " belongs to a controller");
    if (response.finalized_features_epoch < 0 || response.finalized_features_epoch > INT64_MAX / 2)
      return std::unexpected(address + " names no offset");
    return Offset{response.finalized_features_epoch + 1};
  }

  const std::string& cluster_id_;
  const std::string& security_file_;
  std::once_flag loaded_;
  std::expected<ClientSecurity, std::string> security_;
};

}  // namespace

std::vector<BrokerAnswer> ask_brokers(const std::vector<const core::BrokerRegistration*>& brokers,
                                      const std::string& cluster_id, const std::string& security_file) {
  Asker asker(cluster_id, security_file);
  std::vector<BrokerAnswer> answers(brokers.size());
  std::atomic<std::size_t> next = 0;
  {
    std::vector<std::jthread> threads(std::min(brokers.size(), brokers_asked_at_once));
    for (std::jthread& thread : threads) {
      thread = std::jthread([&] {
        for (std::size_t i = next++; i < brokers.size(); i = next++) answers[i] = asker.ask(*brokers[i]);
      });
    }
  }
  return answers;
}

}  // namespace hayward::tools::recovery
