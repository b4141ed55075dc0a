#include "tools/lib/client/client.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include "engine/base/text.h"
#include "engine/host/ring/wall_clock.h"
#include "schemas/messages/api_keys.h"
#include "schemas/messages/api_versions_request.h"
#include "schemas/messages/sasl_authenticate_request.h"
#include "schemas/messages/sasl_authenticate_response.h"
#include "schemas/messages/sasl_handshake_request.h"
#include "schemas/messages/sasl_handshake_response.h"
#include "tools/lib/client/addresses.h"
#include "tools/lib/client/login_gate.h"
#include "tools/lib/client/probe.h"
#include "tools/server/process/hidden_texts.h"

namespace hayward::tools {
namespace {

constexpr std::int32_t max_response_bytes = 64 << 20;
constexpr int probe_ms = 1000;
constexpr const char* needs_tls = "one that uses TLS; name a file with the TLS settings: --command-config FILE";
constexpr const char* has_no_tls = "one without TLS; correct security.protocol in the file of --command-config";
constexpr const char* needs_login = "one that needs a login; name a file with the SASL settings: --command-config FILE";
// A server delays its refusal on purpose. A client that left before it came would try the same password again.
constexpr int login_verdict_ms = 2000;

std::string fault(const std::string& address, const std::string& found) {
  return without_secrets(address + ": expected a controller's listener, found " + found);
}

}  // namespace

std::expected<Client, ClientError> Client::connect(const std::string& address, int timeout_ms,
                                                   const ClientSecurity& security) {
  const auto host = host_in(address);
  if (!host) return std::unexpected(ClientError{malformed_address_error(address)});
  const ClientSecurity current = security.current();
  if (current.login != nullptr) {
    if (const auto objection = current.gate->objection(address, std::chrono::steady_clock::now()))
      return std::unexpected(ClientError{*objection, true});
  }
  auto channel = Channel::connect(address, timeout_ms, current.tls);
  if (!channel) return std::unexpected(ClientError{.line = fault(address, channel.error()), .is_unreachable = true});
  Client client(std::move(*channel), address, timeout_ms, current);
  if (current.login != nullptr) {
    if (const auto logged_in = client.log_in(*host); !logged_in) return std::unexpected(logged_in.error());
  }
  return client;
}

void Client::set_timeout(int timeout_ms) {
  timeout_ms_ = timeout_ms;
  channel_.set_timeout(timeout_ms);
}

std::unexpected<ClientError> Client::refused_login(const std::string& reason) const {
  const std::string mechanism(security_.login->name());
  return std::unexpected(ClientError{address_ + ": the login with " + mechanism + " failed: " + reason, true});
}

std::expected<void, ClientError> Client::log_in(const std::string& host) {
  messages::SaslHandshakeRequest handshake;
  handshake.mechanism = security_.login->name();
  const auto offered = send<messages::SaslHandshakeResponse>(handshake, 1);
  if (!offered) return std::unexpected(ClientError{offered.error(), is_refused()});
  if (offered->error_code == ErrorCode::illegal_sasl_state) return refused_login("the listener needs no login");
  if (offered->error_code != ErrorCode::none)
    return refused_login("the listener has only " + joined(offered->mechanisms));
  // The turn begins only after the handshake, so that a silent server does not delay the logins at others.
  LoginGate& gate = *security_.gate;
  const LoginGate::Turn turn = gate.wait_for_turn(std::chrono::steady_clock::now());
  if (const auto objection = gate.objection(address_, std::chrono::steady_clock::now()))
    return std::unexpected(ClientError{*objection, true});
  const auto exchange = security_.login->begin(host);
  net::sasl::Step first = exchange->handle({}, ring::system_wall_ms());
  if (first.state == net::sasl::Step::State::failed) {
    auto failure = refused_login(first.reason.empty() ? first.error : first.reason);
    gate.got_no_credential(failure.error().line, std::chrono::steady_clock::now());
    return failure;
  }
  channel_.set_timeout(std::max(timeout_ms_, login_verdict_ms));
  auto verdict = authenticate(*exchange, std::move(first));
  channel_.set_timeout(timeout_ms_);
  if (verdict) gate.accepted(address_, std::chrono::steady_clock::now());
  else if (verdict.error().is_refusal)
    gate.refused(address_, verdict.error().line, turn, std::chrono::steady_clock::now());
  return verdict;
}

std::expected<void, ClientError> Client::authenticate(net::sasl::Exchange& exchange, net::sasl::Step step) {
  while (true) {
    if (step.state == net::sasl::Step::State::failed)
      return refused_login(step.reason.empty() ? step.error : step.reason);
    if (step.state == net::sasl::Step::State::complete && step.token.empty()) return {};
    messages::SaslAuthenticateRequest request;
    request.auth_bytes = step.token;
    const auto answer = send<messages::SaslAuthenticateResponse>(request, 2);
    if (!answer) return std::unexpected(ClientError{answer.error()});
    if (answer->error_code != ErrorCode::none)
      return refused_login(std::string(answer->error_message.value_or("refused")));
    if (step.state == net::sasl::Step::State::complete) return {};
    step = exchange.handle(answer->auth_bytes, ring::system_wall_ms());
  }
}

std::expected<messages::ApiVersionsResponse, std::string> Client::api_versions(messages::ApiVersionsRequest request,
                                                                               std::int16_t version) {
  request.client_software_name = "hayward";
  request.client_software_version = "1";
  return send<messages::ApiVersionsResponse>(request, version);
}

std::expected<Peer, std::string> Client::peer() {
  if (peer_) return *peer_;
  const auto answer = api_versions({}, 3);
  if (!answer) return std::unexpected(answer.error());
  if (answer->error_code != ErrorCode::none)
    return std::unexpected(fault(address_, std::string(name(answer->error_code))));
  return peer_.emplace(*answer);
}

std::expected<void, std::string> Client::check_known(std::int16_t api_key, std::int16_t version) {
  if (!peer_) {
    if (const auto asked = peer(); !asked) return std::unexpected(asked.error());
  }
  if (peer_->knows(api_key, version)) return {};
  if (const std::string release = peer_->unsupported_release(); !release.empty())
    return std::unexpected(address_ + ": expected a controller of Kafka 3.9 or later, found " + release +
                           "; upgrade it first");
  return std::unexpected(address_ +
                         ": expected a controller of Kafka 3.9 or later, found a server that does not know version " +
                         std::to_string(version) + " of " + std::string(messages::find_api(api_key)->name));
}

std::expected<void, std::string> Client::exchange(const Buffer& frame) {
  if (!usable()) return std::unexpected(failure_.line);
  const bool first = !is_accepted_;
  Buffer size(4);
  while (!channel_.send_frame(frame) || !channel_.receive(size)) {
    // The first request changes nothing, so it may be sent again.
    if (correlation_id_ == 1 && channel_.tls_error().empty() && channel_.connect_to_next()) continue;
    failure_ = first ? no_response() : ClientError{fault(address_, "a closed connection")};
    return std::unexpected(failure_.line);
  }
  const std::int32_t length = Reader(size).read_i32();
  if (length <= 0 || length > max_response_bytes) {
    const bool other_protocol = first && security_.tls == nullptr && uses_tls(address_, probe_ms);
    failure_ = {other_protocol ? fault(address_, needs_tls) : malformed_response(), other_protocol};
    return std::unexpected(failure_.line);
  }
  response_.resize(static_cast<std::size_t>(length));
  if (channel_.receive(response_)) return {};
  failure_ = {fault(address_, "an incomplete response")};
  return std::unexpected(failure_.line);
}

ClientError Client::no_response() const {
  const std::string error = channel_.tls_error();
  const int timeout_ms = std::min(timeout_ms_, probe_ms);
  if (channel_.closed_by_peer() || !error.empty()) {
    // A server that has answered ApiVersions agrees about TLS. Java would log a stack trace for a probe.
    if (!peer_ && security_.tls == nullptr && uses_tls(address_, timeout_ms)) return {fault(address_, needs_tls), true};
    if (!peer_ && security_.tls != nullptr && probe_login_needed(address_, timeout_ms, nullptr))
      return {fault(address_, has_no_tls), true};
    if (security_.login == nullptr && probe_login_needed(address_, timeout_ms, security_.tls) == Login::needed)
      return {fault(address_, needs_login), true};
  }
  if (!error.empty()) return {address_ + ": the TLS handshake failed: " + error, true};
  return {fault(address_, "no response (perhaps it is not a controller, or is overloaded)")};
}

std::string Client::malformed_response() const {
  return address_ + ": expected the response of a controller, found other data (perhaps this is another server)";
}

std::string about_a_broker(std::string error) {
  constexpr std::string_view usual = "controller";
  for (std::size_t at = error.find(usual, error.find(": ")); at != std::string::npos; at = error.find(usual, at))
    error.replace(at, usual.size(), "broker");
  return error;
}

}  // namespace hayward::tools
