// The server's side of a login: the order of the requests, and the bytes that arrive after the login.
// tests/differential/test_logins.py compares the answers with Java's.
#include "net/sasl/server_login.h"

#include <gtest/gtest.h>

#include "schemas/messages/sasl_authenticate_response.h"
#include "schemas/runtime/arena.h"
#include "tests/unit/net/sasl/login_requests.h"

using namespace hayward;
using namespace hayward::net::sasl;
using namespace hayward::net::sasl::test;
using messages::SaslAuthenticateResponse;

namespace {

using namespace std::string_view_literals;

Buffer operator+(Buffer a, const Buffer& b) {
  a.insert(a.end(), b.begin(), b.end());
  return a;
}

SaslAuthenticateResponse last_response(Bytes frames, Arena& arena) {
  while (true) {
    const auto size = static_cast<std::size_t>(Reader(frames).read_i32());
    if (frames.size() == 4 + size) break;
    frames = frames.subspan(4 + size);
  }
  SaslAuthenticateResponse response;
  Reader reader(frames.subspan(8));
  EXPECT_TRUE(decode(reader, 1, arena, response));
  return response;
}

TEST(ServerLogin, ALoginDoesNotConsumeTheNextRequest) {
  const Buffer login = handshake() + token("\0alice\0secret"sv);
  for (std::size_t cut = 0; cut <= login.size(); ++cut) {
    ServerLogin server(rules(9000));
    Buffer received(login.begin(), login.begin() + static_cast<std::ptrdiff_t>(cut));
    Buffer answers;
    server.receive(received, answers, 0);
    received.insert(received.end(), login.begin() + static_cast<std::ptrdiff_t>(cut), login.end());
    received.push_back(std::byte{42});  // the first byte of the next request
    EXPECT_EQ(server.receive(received, answers, 0), ServerLogin::State::complete);
    EXPECT_EQ(received, Buffer(1, std::byte{42}));
    EXPECT_EQ(server.session().client.name, "alice");
    Arena arena;
    const auto response = last_response(answers, arena);
    EXPECT_EQ(response.error_code, ErrorCode::none);
    EXPECT_EQ(response.error_message, "");
    EXPECT_EQ(response.session_lifetime_ms, 9000);
  }
}

TEST(ServerLogin, TheAnswerToAWrongPasswordCanBeSentLater) {
  ServerLogin server(rules());
  Buffer received = handshake() + token("\0alice\0wrong"sv) + token("\0alice\0secret"sv);
  Buffer answers;
  EXPECT_EQ(server.receive(received, answers, 0), ServerLogin::State::refused);
  EXPECT_EQ(server.reason(), "PLAIN: Authentication failed: Invalid username or password");
  Arena arena;
  const Buffer last = server.take_last_answer();
  EXPECT_EQ(last_response(last, arena).error_code, ErrorCode::sasl_authentication_failed);
}

TEST(ServerLogin, AClientCannotBecomeAnotherUser) {
  const Session alice{.client = {.name = "alice"}, .mechanism = "PLAIN"};
  for (const auto& [text, state] : {std::pair("\0alice\0secret"sv, ServerLogin::State::complete),
                                    std::pair("\0bob\0secret"sv, ServerLogin::State::refused)}) {
    ServerLogin server(rules(9000), &alice);
    Buffer received = handshake() + token(text);
    Buffer answers;
    EXPECT_EQ(server.receive(received, answers, 0), state);
  }
}

TEST(ServerLogin, RefusesRequestsInAnotherOrderAndOtherMechanisms) {
  const Buffer password = token("\0alice\0secret"sv);
  const Session by_scram{.client = {.name = "alice"}, .mechanism = "SCRAM-SHA-256"};
  const std::pair<Buffer, const Session*> logins[] = {{password, nullptr},
                                                      {handshake() + handshake() + password, nullptr},
                                                      {handshake("GSSAPI") + password, nullptr},
                                                      {handshake() + password, &by_scram}};
  for (auto [received, present] : logins) {
    ServerLogin server(rules(9000), present);
    Buffer answers;
    const ServerLogin::State state = server.receive(received, answers, 0);
    EXPECT_TRUE(state == ServerLogin::State::refused || state == ServerLogin::State::closed) << server.reason();
  }
}

TEST(ServerLogin, RefusesAnInvalidSizeBeforeTheRequestArrives) {
  for (const std::int32_t size : {-1, 524289}) {
    ServerLogin server(rules());
    Buffer received(4);
    Writer(received).write_i32(size);
    Buffer answers;
    EXPECT_EQ(server.receive(received, answers, 0), ServerLogin::State::refused);
    EXPECT_TRUE(server.take_last_answer().empty());
  }
}

}  // namespace
