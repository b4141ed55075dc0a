#include "net/sasl/server_login.h"

#include <algorithm>
#include <utility>

#include "engine/base/counted.h"
#include "engine/core/encode_response.h"
#include "engine/core/node/requests/api_versions.h"
#include "engine/core/node/requests/served_apis.h"
#include "net/sasl/refuse_request.h"
#include "net/wire/frame.h"
#include "schemas/messages/api_keys.h"
#include "schemas/messages/api_versions_request.h"
#include "schemas/messages/sasl_authenticate_request.h"
#include "schemas/messages/sasl_authenticate_response.h"
#include "schemas/messages/sasl_handshake_request.h"
#include "schemas/messages/sasl_handshake_response.h"
#include "schemas/runtime/arena.h"

namespace hayward::net::sasl {
namespace {

using messages::ApiVersionsRequest;
using messages::SaslAuthenticateRequest;
using messages::SaslAuthenticateResponse;
using messages::SaslHandshakeRequest;
using messages::SaslHandshakeResponse;

void append_frame(Buffer& to, Bytes payload) {
  const std::size_t before = to.size();
  to.resize(before + frame_prefix_bytes + payload.size());
  Writer writer(std::span<std::byte>(to).subspan(before));
  writer.write_i32(static_cast<std::int32_t>(payload.size()));
  writer.write_raw(payload);
}

// Kafka's name of an API, for example CREATE_TOPICS.
std::string name_of_api(std::int16_t key) {
  std::string name;
  for (const char c : messages::find_api(key)->name) {
    const bool is_upper = c >= 'A' && c <= 'Z';
    if (is_upper && !name.empty()) name += '_';
    name += is_upper ? c : static_cast<char>(c - 'a' + 'A');
  }
  return name;
}

}  // namespace

ServerLogin::ServerLogin(std::shared_ptr<const LoginRules> rules, const Session* present)
    : rules_(std::move(rules)),
      present_(present == nullptr ? std::nullopt : std::optional(*present)),
      expected_(present == nullptr ? Expected::versions_or_handshake : Expected::handshake) {}

ServerLogin::State ServerLogin::receive(Buffer& received, Buffer& to_send, std::int64_t now_ms) {
  Bytes rest = received;
  while (state_ == State::running && rest.size() >= frame_prefix_bytes) {
    const std::int32_t size = Reader(rest).read_i32();
    if (size < 0 || size > rules_->max_request_bytes) {
      const char* protocol = guess_protocol(rest);
      got_too_large_request_ = size > 0 && protocol == nullptr;
      refuse(std::nullopt, "a request of " + counted(size, "byte") + " before the login" +
                               (protocol == nullptr ? "" : std::string("; the client seems to use ") + protocol));
      break;
    }
    const std::size_t whole = frame_prefix_bytes + static_cast<std::size_t>(size);
    if (rest.size() < whole) break;
    const std::optional<Buffer> answer = handle(rest.subspan(frame_prefix_bytes, whole - frame_prefix_bytes), now_ms);
    if (answer) append_frame(state_ == State::refused ? last_answer_ : to_send, *answer);
    rest = rest.subspan(whole);
  }
  received.erase(received.begin(), received.end() - static_cast<std::ptrdiff_t>(rest.size()));
  return state_;
}

std::optional<Buffer> ServerLogin::handle(Bytes request, std::int64_t now_ms) {
  if (offer_ != nullptr && exchange_ == nullptr) {
    return refuse(std::nullopt, "a client cannot change its SASL mechanism on an open connection");
  }
  if (expected_ == Expected::raw_token) return handle_raw_token(request, now_ms);
  RequestHeader header;
  if (parse_request_header(request, core::served_apis(), header) != HeaderError::none) {
    return close("no valid request before the login");
  }
  switch (header.api_key) {
    case ApiVersionsRequest::api_key:
      if (expected_ == Expected::versions_or_handshake) return handle_versions(header);
      break;
    case SaslHandshakeRequest::api_key:
      if (expected_ != Expected::authenticate) return handle_handshake(header);
      break;
    case SaslAuthenticateRequest::api_key:
      if (expected_ == Expected::authenticate) return handle_authenticate(header, now_ms);
      break;
    default: break;
  }
  const std::string text = "Unexpected Kafka request of type " + name_of_api(header.api_key) + " during SASL ";
  if (expected_ != Expected::authenticate) return close(text + "handshake.");
  return refuse(refuse_request(header.api_key, header.api_version, header.correlation_id, header.body,
                               ErrorCode::illegal_sasl_state, text + "authentication."),
                text + "authentication.");
}

// Before the login, the ApiVersions response contains no features. Clients send another ApiVersions request after the
// login, and read the features from its response.
std::optional<Buffer> ServerLogin::handle_versions(const RequestHeader& header) {
  Arena arena;
  if (header.api_version < ApiVersionsRequest::min_version || header.api_version > ApiVersionsRequest::max_version) {
    return core::encode_response(header.correlation_id, 0, core::unsupported_api_versions(arena));
  }
  ApiVersionsRequest request;
  Reader reader(header.body);
  if (!decode(reader, header.api_version, arena, request)) return close("malformed ApiVersions request");
  const core::PublishedFeatures none;
  const auto response = core::api_versions({.finalized = none}, header.api_version, request, arena);
  if (response.error_code == ErrorCode::none) expected_ = Expected::handshake;
  return core::encode_response(header.correlation_id, header.api_version, response);
}

std::optional<Buffer> ServerLogin::handle_handshake(const RequestHeader& header) {
  Arena arena;
  SaslHandshakeRequest request;
  Reader reader(header.body);
  if (!decode(reader, header.api_version, arena, request)) return close("malformed SaslHandshake request");
  SaslHandshakeResponse response;
  for (const LoginRules::Offer& offer : rules_->offers) {
    response.mechanisms.push_back(arena, offer.mechanism->name());
    if (offer.mechanism->name() == request.mechanism) offer_ = &offer;
  }
  if (offer_ == nullptr) {
    const std::string reason = "the client asks for a SASL mechanism that is not enabled";
    if (present_) return close(reason);
    response.error_code = ErrorCode::unsupported_sasl_mechanism;
    return refuse(core::encode_response(header.correlation_id, header.api_version, response), reason);
  }
  const bool may_use = !present_ || present_->mechanism == request.mechanism;
  exchange_ = may_use ? offer_->mechanism->begin() : nullptr;
  expected_ = header.api_version == 0 ? Expected::raw_token : Expected::authenticate;
  return core::encode_response(header.correlation_id, header.api_version, response);
}

std::optional<Buffer> ServerLogin::handle_authenticate(const RequestHeader& header, std::int64_t now_ms) {
  Arena arena;
  SaslAuthenticateRequest request;
  Reader reader(header.body);
  if (!decode(reader, header.api_version, arena, request)) return close("malformed SaslAuthenticate request");
  const Step next = step(request.auth_bytes, now_ms);
  SaslAuthenticateResponse response;
  if (next.state != Step::State::failed) {
    response.auth_bytes = next.token;
    response.session_lifetime_ms = session_.lifetime_ms.value_or(0);
    return core::encode_response(header.correlation_id, header.api_version, response);
  }
  std::string text = next.error;
  if (text.empty()) {
    text = std::string("Authentication failed during ") + (present_ ? "re-authentication" : "authentication") +
           " due to invalid credentials with SASL mechanism " + std::string(offer_->mechanism->name());
  }
  response.error_code = ErrorCode::sasl_authentication_failed;
  response.error_message = text;
  return refuse(core::encode_response(header.correlation_id, header.api_version, response),
                std::string(offer_->mechanism->name()) + ": " + (next.reason.empty() ? text : next.reason));
}

// After SaslHandshake version 0, clients send their tokens without a request header. If the login fails, the client
// gets no answer.
std::optional<Buffer> ServerLogin::handle_raw_token(Bytes token, std::int64_t now_ms) {
  Step next = step(token, now_ms);
  if (next.state != Step::State::failed) return std::move(next.token);
  return refuse(std::nullopt,
                std::string(offer_->mechanism->name()) + ": " + (next.reason.empty() ? next.error : next.reason));
}

Step ServerLogin::step(Bytes token, std::int64_t now_ms) {
  Step next = exchange_->handle(token, now_ms);
  if (next.state != Step::State::complete) return next;
  if (present_ && present_->client.name != next.client.name) {
    return fail("Cannot change principals during re-authentication from User." + present_->client.name + ": User." +
                next.client.name);
  }
  // Kafka counts the lifetime of a session in nanoseconds, and refuses the login if this overflows.
  if (offer_->max_session_ms <= 0 && next.expires_ms.value_or(0) > now_ms + INT64_MAX / 1'000'000)
    return fail("", "the credential is valid for more than 292 years");
  complete(next, now_ms);
  return next;
}

void ServerLogin::complete(Step& step, std::int64_t now_ms) {
  state_ = State::complete;
  session_ = {.client = std::move(step.client),
              .mechanism = std::string(offer_->mechanism->name()),
              .client_error = std::move(step.client_error),
              .recheck = std::move(step.recheck)};
  if (offer_->max_session_ms > 0) session_.lifetime_ms = offer_->max_session_ms;
  if (!step.expires_ms) return;
  const std::int64_t left_ms = std::max<std::int64_t>(*step.expires_ms - now_ms, 0);
  session_.lifetime_ms = std::min(session_.lifetime_ms.value_or(left_ms), left_ms);
}

std::optional<Buffer> ServerLogin::close(std::string reason) {
  state_ = State::closed;
  reason_ = std::move(reason);
  return std::nullopt;
}

std::optional<Buffer> ServerLogin::refuse(std::optional<Buffer> answer, std::string reason) {
  state_ = State::refused;
  reason_ = std::move(reason);
  return answer;
}

}  // namespace hayward::net::sasl
