// The client's side of scram.h.
#include <utility>

#include "engine/base/base64.h"
#include "engine/base/counted.h"
#include "engine/base/text.h"
#include "net/sasl/scram.h"
#include "net/sasl/scram_messages.h"
#include "net/wire/limits.h"

namespace hayward::net::sasl {
namespace {

class ScramClientExchange final : public Exchange {
 public:
  ScramClientExchange(Hash hash, const std::string& user, std::string password, bool is_token)
      : hash_(hash),
        password_(std::move(password)),
        nonce_(to_base64(random_bytes(18))),
        bare_("n=" + encode_scram_name(user) + ",r=" + nonce_ + (is_token ? ",tokenauth=true" : "")) {}

  Step handle(Bytes token, std::int64_t /*now_ms*/) override {
    switch (step_++) {
      case 0: return send("n,," + bare_);
      case 1: return prove(as_text(token));
      default: return check(as_text(token));
    }
  }

 private:
  static Step send(std::string_view text) { return {.token = to_buffer(text)}; }

  Step prove(std::string_view message) {
    const auto first = parse_server_first(message);
    if (!first || !first->nonce.starts_with(nonce_)) return fail("malformed answer from the server");
    if (first->iterations < min_scram_iterations || first->iterations > max_scram_iterations) {
      return fail("the server asks for " + counted(first->iterations, "iteration"));
    }
    const Buffer salted = salted_password(hash_, password_, first->salt, first->iterations);
    const std::string without_proof = "c=biws,r=" + std::string(first->nonce);  // biws is "n,," in base64
    const std::string signed_text = bare_ + "," + std::string(message) + "," + without_proof;
    const Buffer key = client_key(hash_, salted);
    const Buffer signature = hmac_of(hash_, hash_of(hash_, key), as_bytes(signed_text));
    const Buffer server_key = hmac_of(hash_, salted, as_bytes(std::string_view("Server Key")));
    expected_ = "v=" + to_base64(hmac_of(hash_, server_key, as_bytes(signed_text)));
    return send(without_proof + ",p=" + to_base64(combine(key, signature)));
  }

  Step check(std::string_view message) {
    if (!is_equal_secret(as_bytes(message), as_bytes(expected_))) return fail("the server does not know the password");
    return {.state = Step::State::complete};
  }

  const Hash hash_;
  const std::string password_;
  const std::string nonce_;
  const std::string bare_;  // our first message without its GS2 header (RFC 5802)
  std::string expected_;    // the server's last message must be equal to this text
  int step_ = 0;
};

}  // namespace

std::string_view ScramClient::name() const { return scram_name(hash_); }

std::unique_ptr<Exchange> ScramClient::begin(const std::string& /*host*/) const {
  return std::make_unique<ScramClientExchange>(hash_, user_, password_, is_token_);
}

}  // namespace hayward::net::sasl
