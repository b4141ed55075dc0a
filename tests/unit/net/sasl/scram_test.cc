// SASL/SCRAM between our client and our server, also with delegation tokens. Malformed and wrong messages are refused.
#include "net/sasl/scram.h"

#include <gtest/gtest.h>

#include "engine/base/base64.h"
#include "net/sasl/scram_messages.h"
#include "net/wire/limits.h"

using namespace hayward;
using namespace hayward::net::sasl;

namespace {

constexpr std::int64_t token_end_ms = 5000;

std::shared_ptr<const LoginStore> make_store() {
  const auto store = std::make_shared<LoginStore>();
  KnownLogins known;
  for (const Hash hash : {Hash::sha256, Hash::sha512}) {
    known.users[{"a,l=ice", scram_number(hash)}] = make_credential(hash, "secret", random_bytes(16), 4096);
  }
  known.users[{"weak", 1}] = make_credential(Hash::sha256, "secret", random_bytes(16), 4095);
  core::DelegationToken& token = known.tokens["token-1"];
  token.owner = "User:bob";
  token.expiration_timestamp_ms = token_end_ms;
  store->set(std::move(known));
  return store;
}

// Runs a login of `client`. Returns the last step of the server.
Step log_in(const ServerMechanism& server, const ClientMechanism& client) {
  const auto client_side = client.begin("localhost");
  const auto server_side = server.begin();
  Step step = server_side->handle(client_side->handle({}, 0).token, 0);
  if (step.state != Step::State::more) return step;
  step = server_side->handle(client_side->handle(step.token, 0).token, 0);
  if (step.state == Step::State::complete) {
    EXPECT_EQ(client_side->handle(step.token, 0).state, Step::State::complete);
  }
  return step;
}

// With few iterations, a false server could guess the password from the proof. With many, it would stall the client.
TEST(Scram, TheClientRefusesTooFewAndTooManyIterations) {
  for (const int iterations : {1, min_scram_iterations - 1, min_scram_iterations, net::max_scram_iterations + 1}) {
    const auto client = ScramClient(Hash::sha256, "alice", "secret", false).begin("localhost");
    const Buffer greeting = client->handle({}, 0).token;
    const std::string answer = "r=" + std::string(parse_client_first(as_text(greeting))->nonce) +
                               "x,s=c2FsdA==,i=" + std::to_string(iterations);
    const Step step = client->handle(as_bytes(answer), 0);
    EXPECT_EQ(step.state, iterations == min_scram_iterations ? Step::State::more : Step::State::failed) << iterations;
    EXPECT_EQ(step.token.empty(), iterations != min_scram_iterations);
  }
}

TEST(Scram, BothSidesProveThatTheyKnowThePassword) {
  for (const Hash hash : {Hash::sha256, Hash::sha512}) {
    const ScramServer server(hash, make_store(), std::nullopt);
    const Step step = log_in(server, ScramClient(hash, "a,l=ice", "secret", false));
    EXPECT_EQ(step.state, Step::State::complete);
    EXPECT_EQ(step.client.name, "a,l=ice");
    EXPECT_FALSE(step.expires_ms);
    for (const char* user : {"a,l=ice", "zed", "weak"}) {
      const Step refused = log_in(server, ScramClient(hash, user, "wrong", false));
      EXPECT_EQ(refused.state, Step::State::failed);
      EXPECT_EQ(refused.error, "") << "the text must not tell what was wrong";
    }
  }
}

TEST(Scram, TheClientNoticesAServerThatDoesNotKnowThePassword) {
  const auto client = ScramClient(Hash::sha256, "a,l=ice", "secret", false).begin("localhost");
  const auto server = ScramServer(Hash::sha256, make_store(), std::nullopt).begin();
  (void)client->handle({}, 0);
  EXPECT_EQ(client->handle(as_bytes(std::string_view("r=other,s=AAAA,i=4096")), 0).state, Step::State::failed);
  const auto second = ScramClient(Hash::sha256, "a,l=ice", "secret", false).begin("localhost");
  const std::string first(as_text(second->handle({}, 0).token));
  const std::string nonce = first.substr(first.find("r=") + 2);
  const std::string answer = "r=" + nonce + "x,s=AAAA,i=4096";
  EXPECT_EQ(second->handle(as_bytes(answer), 0).state, Step::State::more);
  EXPECT_EQ(second->handle(as_bytes(std::string_view("v=AAAA")), 0).state, Step::State::failed);
}

TEST(Scram, TheServerRefusesAMalformedGreetingAndAnotherAuthorizationId) {
  const ScramServer server(Hash::sha256, make_store(), std::nullopt);
  const auto state_after = [&](std::string_view first) { return server.begin()->handle(as_bytes(first), 0).state; };
  EXPECT_EQ(state_after("n,a=a=2Cl=3Dice,n=a=2Cl=3Dice,r=abc"), Step::State::more);
  EXPECT_EQ(state_after("n,a=admin,n=a=2Cl=3Dice,r=abc"), Step::State::failed);
  EXPECT_EQ(state_after("hello"), Step::State::failed);
}

TEST(Scram, TheProofOfAnEarlierLoginIsRefused) {
  const ScramServer server(Hash::sha256, make_store(), std::nullopt);
  const auto client = ScramClient(Hash::sha256, "a,l=ice", "secret", false).begin("localhost");
  const auto earlier = server.begin(), later = server.begin();
  const Buffer greeting = client->handle({}, 0).token;
  const Buffer proof = client->handle(earlier->handle(greeting, 0).token, 0).token;
  EXPECT_EQ(earlier->handle(proof, 0).state, Step::State::complete);
  EXPECT_EQ(later->handle(greeting, 0).state, Step::State::more);
  EXPECT_EQ(later->handle(proof, 0).state, Step::State::failed);
}

TEST(Scram, TheOwnerOfADelegationTokenCanLogInWithIt) {
  const std::string hmac =
      to_base64(hmac_of(Hash::sha512, as_bytes(std::string_view("key")), as_bytes(std::string_view("token-1"))));
  const ScramServer server(Hash::sha256, make_store(), "key");
  for (int i = 0; i < 2; ++i) {
    const Step step = log_in(server, ScramClient(Hash::sha256, "token-1", hmac, true));
    EXPECT_EQ(step.state, Step::State::complete);
    EXPECT_EQ(step.client.name, "bob");
    EXPECT_TRUE(step.client.token_authenticated);
    EXPECT_EQ(step.expires_ms, token_end_ms);
  }
  EXPECT_EQ(log_in(server, ScramClient(Hash::sha256, "token-2", hmac, true)).state, Step::State::failed);
  EXPECT_EQ(log_in(server, ScramClient(Hash::sha256, "token-1", hmac, false)).state, Step::State::failed);
  const ScramServer without_key(Hash::sha256, make_store(), std::nullopt);
  EXPECT_EQ(log_in(without_key, ScramClient(Hash::sha256, "token-1", hmac, true)).state, Step::State::failed);
}

TEST(Scram, ClientFirstMessagesAreReadAsInKafka) {
  const auto first = parse_client_first("n,a=x=2Cy,m=1,n=x=2Cy,r=abc,tokenauth=true,other=a=b");
  ASSERT_TRUE(first);
  EXPECT_EQ(first->authorization, "x,y");
  EXPECT_EQ(first->user, "x,y");
  EXPECT_EQ(first->nonce, "abc");
  EXPECT_EQ(first->bare, "m=1,n=x=2Cy,r=abc,tokenauth=true,other=a=b");
  EXPECT_TRUE(first->is_token);
  for (const char* wrong : {"", "n", "n,", "n,,", "y,,n=a,r=b", "p=tls-unique,,n=a,r=b", "n,,n=a", "n,,n=,r=b",
                            "n,,n=a,r=", "n,,r=b,n=a", "n,,n=a,r=b,", "n,,n=a,r=b,1=2",
                            "n,,n=a,r=b,x=", "n,,n=\xc3\xbc,r=b", "n,,n=a=2E,r=b", "n,a=,n=a,r=b", "n,x=1,n=a,r=b"}) {
    EXPECT_FALSE(parse_client_first(wrong)) << wrong;
  }
}

TEST(Scram, ClientFinalMessagesAreReadAsInKafka) {
  const auto final = parse_client_final("c=biws,r=abc,x=y,p=AAAA");
  ASSERT_TRUE(final);
  EXPECT_EQ(final->nonce, "abc");
  EXPECT_EQ(final->proof.size(), 3u);
  for (const char* wrong :
       {"", "c=biws,r=abc", "c=biws,r=abc,p=", "c=biws,r=abc,p=A", "r=abc,p=AAAA", "c=biws,p=AAAA", ",p=AAAA"}) {
    EXPECT_FALSE(parse_client_final(wrong)) << wrong;
  }
}

}  // namespace
