// The tokens with which this node logs in at other controllers.
// Owner: the OAUTHBEARER mechanism for our own logins. Any thread that may block.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <string>

#include "net/system/http_client/http_access.h"

namespace hayward::net::sasl {

// Writes an unsecured token from the options of the JAAS line, as Kafka does by default. The options are
// unsecuredLoginStringClaim_NAME, unsecuredLoginNumberClaim_NAME, unsecuredLoginListClaim_NAME and
// unsecuredLoginLifetimeSeconds. Errors have the same text as in Kafka.
std::expected<std::string, std::string> write_unsecured_token(const std::map<std::string, std::string>& options,
                                                              std::int64_t now_ms);

struct TokenEndpoint {
  std::string url;  // http, https, or a file that contains the token
  std::string client_id;
  std::string client_secret;
  std::string scope;        // "": not sent
  bool url_encode = false;  // whether to URL-encode the id, the secret and the scope
  HttpAccessSource access = [] { return HttpAccess{}; };
  std::chrono::milliseconds retry_backoff{100};
  std::chrono::milliseconds retry_backoff_max{10'000};
  std::chrono::milliseconds timeout{10'000};  // of one request
};

// Gets tokens from an identity provider. After 80 % of a token's lifetime, a thread requests the next one. Until the
// new token arrives, the old one is used. So the controllers can still log in to each other during a short failure of
// the provider.
class EndpointTokens {
 public:
  explicit EndpointTokens(TokenEndpoint endpoint);
  // Returns a valid token. Waits for the network only if no valid token is stored.
  std::expected<std::string, std::string> get(std::int64_t now_ms);

 private:
  struct State;
  static void renew(State& state, std::int64_t now_ms);

  std::shared_ptr<State> state_;  // shared with the thread, which may outlive this object
};

}  // namespace hayward::net::sasl
