// See connections.h.
#include "tools/replicas/kafka/connections.h"

#include <fmt/format.h>

#include <algorithm>

namespace hayward::tools::replicas {

void Connection::fail(const std::string& error) {
  const std::string text = about_a_broker(error);
  client_.reset();
  throw Unavailable(text);
}

const Peer& Connection::peer() {
  if (client_) return *peer_;
  auto client = Client::connect(address_, timeout_ms_, security_);
  if (!client) fail(client.error());
  const auto peer = client->peer();
  if (!peer) fail(peer.error());
  if (peer->implementation() != Implementation::no_controller)
    throw Stop(exit_usage, address_ + ": expected a broker, found a controller; --bootstrap-server names brokers");
  client_.emplace(std::move(*client));
  return peer_.emplace(*peer);
}

Offset Connection::applied_end() {
  peer();
  const auto versions = client_->api_versions({}, 3);
  if (!versions) fail(versions.error());
  return Offset{std::min(versions->finalized_features_epoch, INT64_MAX - 1) + 1};
}

Connection& Connections::any() {
  if (any_) return *any_;
  std::string errors;
  for (std::size_t tried = 0; tried < candidates_.size(); ++tried) {
    try {
      any_.emplace(candidates_.front(), security_, timeout_ms_).peer();
      return *any_;
    } catch (const Unavailable& error) {
      if (tried < 3) errors += (errors.empty() ? "" : ". ") + std::string(error.what());
      try_another();
    }
  }
  throw Unavailable(errors);
}

void Connections::try_another() {
  if (!any_) return;
  any_.reset();
  std::ranges::rotate(candidates_, candidates_.begin() + 1);
}

void Connections::learn(NodeId broker, const std::string& address) {
  if (const auto known = brokers_.find(broker); known != brokers_.end() && known->second.address() == address) return;
  brokers_.erase(broker);
  brokers_.try_emplace(broker, address, security_, timeout_ms_);
  if (std::ranges::find(candidates_, address) == candidates_.end()) candidates_.push_back(address);
}

void lack_right(const std::string& right) { throw Stop(exit_failed, "this user lacks the right " + right); }

void check(ErrorCode code, std::optional<std::string_view> message, const std::string& right) {
  if (code == ErrorCode::none) return;
  if (code == ErrorCode::cluster_authorization_failed || code == ErrorCode::topic_authorization_failed)
    lack_right(right);
  const std::string text = fmt::format("the cluster answers {}{}{}", name(code),
                                       message.value_or("").empty() ? "" : ": ", message.value_or(""));
  switch (code) {
    case ErrorCode::invalid_config:
    case ErrorCode::invalid_request:
    case ErrorCode::policy_violation:
    case ErrorCode::unsupported_version: throw Stop(exit_failed, text);
    default: throw Unavailable(text);
  }
}

}  // namespace hayward::tools::replicas
