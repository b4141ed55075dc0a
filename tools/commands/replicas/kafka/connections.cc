// See connections.h.
#include "tools/commands/replicas/kafka/connections.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "tools/lib/client/addresses.h"
#include "tools/lib/client/controller_access.h"

namespace hayward::tools::replicas {

void Connection::fail(const std::string& error, bool is_refusal) {
  const std::string text = about_a_broker(error);
  client_.reset();
  if (is_refusal) throw RefusedConnection(text);
  throw Unavailable(text);
}

const Peer& Connection::peer(int first_answers_ms) {
  if (client_) return *peer_;
  auto client = Client::connect(address_, first_answers_ms, security_);
  if (!client) fail(client.error().line, client.error().is_refusal);
  const auto peer = client->peer();
  if (!peer) fail(peer.error(), client->is_refused());
  if (peer->implementation() != Implementation::no_controller)
    throw Stop(exit_usage, address_ + ": expected a broker, found a controller; --bootstrap-server names brokers");
  client->set_timeout(timeout_ms_);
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
  constexpr int one_of_several_ms = 2000;
  constexpr std::size_t most_errors = 3;
  const auto notice = say_if_slow(fmt::format("still looking for a broker at {}", fmt::join(candidates_, ",")));
  std::vector<std::string> errors;
  std::ptrdiff_t refusals = 0;  // they come first in `errors`
  bool is_second_pass = false;
  for (std::size_t left = candidates_.size(); left > 0; --left) {
    try {
      // A silent address must leave time for the others. But if none has answered, they may all be slow.
      const bool is_patient = left == 1 || all_have_failed_;
      any_.emplace(candidates_.front(), security_, timeout_ms_)
          .peer(is_patient ? timeout_ms_ : std::clamp(timeout_ms_ / 2, 1, one_of_several_ms));
      has_reached_broker_ = true;
      all_have_failed_ = false;
      return *any_;
    } catch (const RefusedConnection& error) {
      errors.emplace(errors.begin() + refusals++, error.what());
    } catch (const Unavailable& error) {
      errors.emplace_back(error.what());
    }
    try_another();
    // One broker can refuse because it is starting, just when another one closes a connection or is slow.
    if (left == 1 && refusals > 0 && refusals < std::ssize(errors) && !std::exchange(is_second_pass, true)) {
      left += candidates_.size();
      errors.clear();
      refusals = 0;
    }
  }
  all_have_failed_ = true;
  errors.resize(std::min(errors.size(), most_errors));
  const std::string text = join_address_errors(errors);
  if (refusals > 0 && !has_reached_broker_) throw Stop(exit_unavailable, text);
  throw Unavailable(text);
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
