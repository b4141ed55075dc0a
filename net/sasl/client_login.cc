#include "net/sasl/client_login.h"

#include <utility>

#include "engine/base/text.h"
#include "engine/host/ring/wall_clock.h"
#include "schemas/messages/sasl_authenticate_request.h"
#include "schemas/messages/sasl_authenticate_response.h"
#include "schemas/messages/sasl_handshake_request.h"
#include "schemas/messages/sasl_handshake_response.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/reader.h"
#include "schemas/runtime/writer.h"

namespace hayward::net::sasl {
namespace {

using messages::SaslAuthenticateRequest;
using messages::SaslAuthenticateResponse;
using messages::SaslHandshakeRequest;
using messages::SaslHandshakeResponse;

constexpr std::int16_t login_version = 1;  // of the SaslHandshake and SaslAuthenticate requests

template <class Request>
Buffer encode_body(const Request& request) {
  Buffer body(encoded_size(request, login_version));
  Writer writer(body);
  encode(writer, request, login_version);
  return body;
}

// The exchange refers to the mechanism. When the process ends, a step of the exchange may still run after all other
// owners of the mechanism are destroyed. So the returned pointer also keeps the mechanism alive.
std::shared_ptr<Exchange> begin_exchange(const std::shared_ptr<const ClientMechanism>& mechanism,
                                         const std::string& host) {
  return {mechanism->begin(host).release(), [mechanism](const Exchange* exchange) { delete exchange; }};
}

}  // namespace

ClientLogin::ClientLogin(std::shared_ptr<const ClientMechanism> mechanism, const std::string& host,
                         Background& background, Events events)
    : mechanism_(std::move(mechanism)),
      exchange_(begin_exchange(mechanism_, host)),
      background_(background),
      events_(std::move(events)),
      alive_(std::make_shared<const bool>(true)) {}

void ClientLogin::begin() {
  SaslHandshakeRequest request;
  request.mechanism = mechanism_->name();
  events_.send(SaslHandshakeRequest::api_key, login_version, encode_body(request));
}

void ClientLogin::receive_handshake(Bytes body) {
  Arena arena;
  SaslHandshakeResponse response;
  Reader reader(body);
  if (!decode(reader, login_version, arena, response)) return events_.ended("malformed SaslHandshake response");
  if (response.error_code != ErrorCode::none) {
    return events_.ended("the controller does not accept " + std::string(mechanism_->name()) + ", only [" +
                         joined(response.mechanisms) + "]");
  }
  has_chosen_ = true;
  step({});
}

void ClientLogin::receive(Bytes body) {
  if (stepping_) return events_.ended("an unexpected response");
  if (!has_chosen_) return receive_handshake(body);
  Arena arena;
  SaslAuthenticateResponse response;
  Reader reader(body);
  if (!decode(reader, login_version, arena, response)) return events_.ended("malformed SaslAuthenticate response");
  if (response.error_code != ErrorCode::none) {
    return events_.ended(std::string(mechanism_->name()) + ": " + std::string(response.error_message.value_or("")));
  }
  lifetime_ms_ = response.session_lifetime_ms;
  if (complete_) return events_.ended("");
  step(response.auth_bytes);
}

void ClientLogin::step(Bytes token) {
  stepping_ = true;
  const auto result = std::make_shared<Step>();
  const bool started = background_.run(
      [exchange = exchange_, result, token = Buffer(token.begin(), token.end())] {
        *result = exchange->handle(token, ring::system_wall_ms());
      },
      [this, result, alive = std::weak_ptr(alive_)] {
        if (!alive.expired()) take(std::move(*result));
      });
  if (!started) take(fail("", "the system allows no more threads"));
}

void ClientLogin::take(Step step) {
  stepping_ = false;
  if (step.state == Step::State::failed) {
    return events_.ended(std::string(mechanism_->name()) + ": " + (step.reason.empty() ? step.error : step.reason));
  }
  complete_ = step.state == Step::State::complete;
  if (complete_ && step.token.empty()) return events_.ended("");
  SaslAuthenticateRequest request;
  request.auth_bytes = step.token;
  events_.send(SaslAuthenticateRequest::api_key, login_version, encode_body(request));
}

}  // namespace hayward::net::sasl
