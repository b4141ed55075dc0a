#include "net/sasl/oauth/own_token.h"

#include <simdjson.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <cstdio>
#include <mutex>
#include <optional>
#include <string_view>
#include <thread>
#include <vector>

#include "engine/base/base64.h"
#include "engine/base/json.h"
#include "engine/base/parse_number.h"
#include "engine/base/secret_parts.h"
#include "engine/base/text.h"
#include "net/sasl/oauth/json_web_token.h"
#include "net/system/http_client/http_client.h"

namespace hayward::net::sasl {
namespace {

// The first character separates the items: "|a|b" is ["a", "b"].
void add_list(Json& json, std::string_view value) {
  json.begin_array();
  const char separator = value.empty() ? '\0' : value.front();
  while (value.size() > 1) {
    value.remove_prefix(1);
    const std::string_view item = value.substr(0, value.find(separator));
    json.value(item);
    value.remove_prefix(item.size());
  }
  json.end_array();
}

std::string encode_for_url(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    const auto code = static_cast<unsigned char>(c);
    if ((code < 0x80 && std::isalnum(code) != 0) || std::string_view(".-*_").find(c) != std::string_view::npos) {
      encoded += c;
    } else if (c == ' ') {
      encoded += '+';
    } else {
      std::array<char, 4> escaped{};
      std::snprintf(escaped.data(), escaped.size(), "%%%02X", code);
      encoded += escaped.data();
    }
  }
  return encoded;
}

std::expected<std::string, std::string> read_response(const std::string& body) {
  simdjson::dom::parser parser;
  simdjson::dom::element object;
  if (!body.empty() && parser.parse(body).get(object) == simdjson::SUCCESS) {
    for (const char* field : {"access_token", "id_token"})
      if (std::string_view token; object[field].get(token) == simdjson::SUCCESS && !token.empty())
        return std::string(token);
  }
  return std::unexpected("The token endpoint response did not contain a valid JWT");
}

// Whether the same request may succeed later.
bool is_temporary(long status) {
  static constexpr std::array<long, 17> permanent = {400, 401, 402, 403, 404, 405, 406, 407, 409,
                                                     410, 411, 412, 413, 414, 415, 501, 505};
  return std::ranges::find(permanent, status) == permanent.end();
}

std::expected<std::string, std::string> request(const TokenEndpoint& endpoint) {
  const auto encode = [&endpoint](const std::string& text) {
    return endpoint.url_encode ? encode_for_url(text) : text;
  };
  HttpRequest http;
  http.url = endpoint.url;
  http.access = endpoint.access();
  http.follow_redirects = true;
  http.timeout = endpoint.timeout;
  http.headers = {
      "Accept: application/json", "Cache-Control: no-cache",
      "Authorization: Basic " + to_base64(as_bytes(encode(endpoint.client_id) + ":" + encode(endpoint.client_secret)))};
  http.body = "grant_type=client_credentials";
  if (!endpoint.scope.empty()) *http.body += "&scope=" + encode(endpoint.scope);
  const auto deadline = std::chrono::steady_clock::now() + endpoint.retry_backoff_max;
  for (auto pause = endpoint.retry_backoff;; pause = std::max(2 * pause, std::chrono::milliseconds(1))) {
    const auto response = send_http_request(http);
    if (response && response->status == 0) return std::string(trim(response->body));  // a file
    if (response && (response->status == 200 || response->status == 201)) return read_response(response->body);
    if (!(response ? is_temporary(response->status) : response.error().is_temporary) ||
        std::chrono::steady_clock::now() + pause >= deadline) {
      return std::unexpected("no token from " + shown_url(endpoint.url) + ": " +
                             (response ? "the server has answered with status " + std::to_string(response->status)
                                       : response.error().text));
    }
    std::this_thread::sleep_for(pause);
  }
}

}  // namespace

std::expected<std::string, std::string> write_unsecured_token(const std::map<std::string, std::string>& options,
                                                              std::int64_t now_ms) {
  constexpr std::string_view prefix = "unsecuredLogin";
  const double now = static_cast<double>(now_ms) / 1000;
  const auto given = options.find("unsecuredLoginLifetimeSeconds");
  const auto lifetime = given == options.end() ? 3600 : parse_number<double>(given->second);
  if (!lifetime) return std::unexpected("For input string: \"" + given->second + "\"");
  Json claims;
  claims.begin_object().key("exp").value(now + *lifetime).key("iat").value(now);
  for (const auto& [option, value] : options) {
    const auto mark = option.find("Claim_");
    if (!option.starts_with(prefix) || mark == std::string::npos) continue;
    const std::string type = option.substr(prefix.size(), mark - prefix.size()), name = option.substr(mark + 6);
    if (name == "exp" || name == "iat") return std::unexpected("Cannot explicitly set the '" + name + "' claim");
    if (type == "Number") {
      const auto number = parse_number<double>(value);
      if (!number) return std::unexpected("For input string: \"" + value + "\"");
      claims.key(name).value(*number);
    } else if (type == "String") {
      claims.key(name).value(value);
    } else if (type == "List") {
      add_list(claims.key(name), value);
    }
  }
  return to_base64url(as_bytes(R"({"alg":"none"})")) + "." + to_base64url(as_bytes(claims.end_object().text())) + ".";
}

struct EndpointTokens::State {
  explicit State(TokenEndpoint from) : endpoint(std::move(from)) {}

  const TokenEndpoint endpoint;
  std::mutex mutex;
  std::condition_variable renewed;
  bool is_renewing = false;
  std::string token;
  std::string error;  // why the last request got no token
  std::int64_t renew_ms = 0;
  std::int64_t expires_ms = 0;
};

EndpointTokens::EndpointTokens(TokenEndpoint endpoint) : state_(std::make_shared<State>(std::move(endpoint))) {}

std::expected<std::string, std::string> EndpointTokens::get(std::int64_t now_ms) {
  State& state = *state_;
  std::unique_lock lock(state.mutex);
  if (now_ms >= state.renew_ms && !state.is_renewing) {
    state.is_renewing = true;
    try {
      std::thread([shared = state_, now_ms] { renew(*shared, now_ms); }).detach();
    } catch (const std::system_error& error) {
      state.is_renewing = false;
      state.error = error.what();
    }
  }
  if (now_ms >= state.expires_ms) state.renewed.wait(lock, [&state] { return !state.is_renewing; });
  if (now_ms >= state.expires_ms) return std::unexpected(state.error);
  return state.token;
}

void EndpointTokens::renew(State& state, std::int64_t now_ms) {
  const auto text = request(state.endpoint);
  std::optional<double> expires;
  if (text) {
    if (const auto token = parse_json_web_token(*text)) expires = token->claims.number("exp");
  }
  const std::lock_guard lock(state.mutex);
  const double life_ms = std::min(expires.value_or(0) * 1000 - static_cast<double>(now_ms), 1e15);
  if (life_ms > 0) {
    state.token = *text;
    state.renew_ms = now_ms + static_cast<std::int64_t>(0.8 * life_ms);
    state.expires_ms = now_ms + static_cast<std::int64_t>(life_ms);
  }
  state.error =
      !text ? text.error() : "the token from " + shown_url(state.endpoint.url) + " is not a JWT with a later exp claim";
  state.is_renewing = false;
  state.renewed.notify_all();
}

}  // namespace hayward::net::sasl
