// The server's side of scram.h.
#include <utility>

#include "engine/base/base64.h"
#include "engine/base/text.h"
#include "net/sasl/scram.h"
#include "net/sasl/scram_messages.h"
#include "net/wire/limits.h"

namespace hayward::net::sasl {
namespace {

constexpr std::size_t nonce_bytes = 18;

// Refuses the login. `reason` is only for our own log. Like Kafka, the server sends the same text for every reason.
Step refuse_scram(std::string reason) { return fail("", std::move(reason)); }

// `stored_key` is that of the user's credential; nullopt if `name` is the id of a delegation token.
Recheck make_recheck(std::shared_ptr<const LoginStore> store, core::ScramKey user, std::string name,
                     std::optional<Buffer> stored_key) {
  return
      [store = std::move(store), user = std::move(user), name = std::move(name), stored_key = std::move(stored_key)] {
        auto credential = store->user(user);
        bool has_token = store->token(name).has_value();
        const auto confirmed = store->confirmed();
        if (confirmed != nullptr) {
          const auto found = confirmed->users.find(user);
          credential = found == confirmed->users.end() ? std::nullopt : std::optional(found->second);
          has_token = confirmed->tokens.contains(name);
        }
        const bool is_known = stored_key ? credential && credential->stored_key == *stored_key : has_token;
        if (!is_known) return Standing::withdrawn;
        return confirmed != nullptr ? Standing::confirmed : Standing::unconfirmed;
      };
}

class ScramServerExchange final : public Exchange {
 public:
  explicit ScramServerExchange(const ScramServer& server) : server_(server) {}

  Step handle(Bytes token, std::int64_t /*now_ms*/) override {
    return std::exchange(is_first_, false) ? handle_first(as_text(token)) : handle_final(as_text(token));
  }

 private:
  Step handle_first(std::string_view message) {
    const auto first = parse_client_first(message);
    if (!first) return refuse_scram("malformed first message");
    const bool is_confirmed = server_.store()->confirmed() != nullptr;  // read first, so that the login is not older
    std::optional<core::ScramCredential> credential;
    client_ = {.name = first->user, .token_authenticated = first->is_token};
    if (first->is_token) {
      credential = server_.token_credential(first->user);
      const auto token = server_.store()->token(first->user);
      if (!credential || !token) return refuse_scram("unknown delegation token");
      client_.name = token->owner.substr(token->owner.find(':') + 1);
      expires_ms_ = token->expiration_timestamp_ms;
    } else {
      credential = server_.store()->user({first->user, scram_number(server_.hash())});
      if (!credential) return refuse_scram("unknown user");
    }
    if (!first->authorization.empty() && first->authorization != first->user) {
      return fail("Authentication failed: Client requested an authorization id that is different from username");
    }
    if (credential->iterations < min_scram_iterations) return refuse_scram("the credential has too few iterations");
    credential_ = std::move(*credential);
    if (!is_confirmed) {
      recheck_ = make_recheck(server_.store(), {first->user, scram_number(server_.hash())}, first->user,
                              first->is_token ? std::nullopt : std::optional(credential_.stored_key));
    }
    nonce_ = std::string(first->nonce) + to_base64(random_bytes(nonce_bytes));
    const std::string answer =
        "r=" + nonce_ + ",s=" + to_base64(credential_.salt) + ",i=" + std::to_string(credential_.iterations);
    signed_ = std::string(first->bare) + "," + answer;
    return {.token = to_buffer(answer)};
  }

  // Like Kafka, does not check that the channel binding in this message matches the header of the client's first
  // message.
  Step handle_final(std::string_view message) {
    const auto final = parse_client_final(message);
    if (!final || final->nonce != nonce_) return refuse_scram("malformed final message");
    const std::string signed_text = signed_ + ",c=" + std::string(final->binding) + ",r=" + nonce_;
    const Hash hash = server_.hash();
    const Buffer signature = hmac_of(hash, credential_.stored_key, as_bytes(signed_text));
    if (final->proof.size() != signature.size() ||
        !is_equal_secret(hash_of(hash, combine(final->proof, signature)), credential_.stored_key)) {
      return refuse_scram("wrong password");
    }
    return {.state = Step::State::complete,
            .token = to_buffer("v=" + to_base64(hmac_of(hash, credential_.server_key, as_bytes(signed_text)))),
            .client = std::move(client_),
            .expires_ms = expires_ms_,
            .recheck = std::move(recheck_)};
  }

  const ScramServer& server_;
  bool is_first_ = true;
  std::string nonce_;   // the client's part, followed by ours
  std::string signed_;  // the beginning of the signed text: the first two messages
  core::ScramCredential credential_;
  core::Client client_;
  std::optional<std::int64_t> expires_ms_;
  Recheck recheck_;
};

}  // namespace

ScramServer::ScramServer(Hash hash, std::shared_ptr<const LoginStore> store, std::optional<std::string> token_key)
    : hash_(hash), store_(std::move(store)), token_key_(std::move(token_key)) {}

std::string_view ScramServer::name() const { return scram_name(hash_); }
std::unique_ptr<Exchange> ScramServer::begin() const { return std::make_unique<ScramServerExchange>(*this); }

std::optional<core::ScramCredential> ScramServer::token_credential(const std::string& token_id) const {
  if (!token_key_ || !store_->token(token_id)) return std::nullopt;
  const std::lock_guard lock(mutex_);
  if (const auto kept = token_credentials_.find(token_id); kept != token_credentials_.end()) return kept->second;
  if (token_credentials_.size() >= max_kept_tokens) token_credentials_.clear();
  const std::string password = to_base64(hmac_of(Hash::sha512, as_bytes(*token_key_), as_bytes(token_id)));
  return token_credentials_[token_id] =
             make_credential(hash_, password, random_bytes(nonce_bytes), min_scram_iterations);
}

}  // namespace hayward::net::sasl
