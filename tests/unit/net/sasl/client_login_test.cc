// Hayward as a client that logs in at another controller.
#include "net/sasl/client_login.h"

#include <array>
#include <chrono>
#include <latch>
#include <memory>
#include <thread>

#include "net/outbound/peers.h"
#include "schemas/messages/sasl_handshake_response.h"
#include "tests/unit/net/harness.h"

namespace hayward::net::sasl {
namespace {

// A login step runs on a detached thread, which may still wait here when the test has ended. So it shares the gate.
struct Gate {
  std::latch begun{1};
  std::latch may_end{1};
};

class SlowMechanism final : public ClientMechanism {
 public:
  explicit SlowMechanism(std::shared_ptr<Gate> gate) : gate_(std::move(gate)) {}
  std::string_view name() const override { return "SLOW"; }
  std::unique_ptr<Exchange> begin(const std::string&) const override { return std::make_unique<SlowExchange>(gate_); }

 private:
  struct SlowExchange final : Exchange {
    explicit SlowExchange(std::shared_ptr<Gate> with) : gate(std::move(with)) {}
    Step handle(Bytes, std::int64_t) override {
      gate->begun.count_down();
      gate->may_end.wait();
      return {.state = Step::State::complete};
    }
    std::shared_ptr<Gate> gate;
  };

  std::shared_ptr<Gate> gate_;
};

TEST_F(NetTest, TheSaslMechanismLivesUntilTheLoginStepEnds) {
  const auto gate = std::make_shared<Gate>();
  Background background(*port_);
  auto mechanism = std::make_shared<const SlowMechanism>(gate);
  const std::weak_ptr<const SlowMechanism> kept = mechanism;
  {
    ClientLogin login(std::move(mechanism), "host", background,
                      {.send = [](std::int16_t, std::int16_t, Bytes) {}, .ended = [](const std::string&) {}});
    login.begin();
    const messages::SaslHandshakeResponse accepted;
    Buffer body(encoded_size(accepted, 1));
    Writer writer(body);
    encode(writer, accepted, 1);
    login.receive(body);
    gate->begun.wait();
  }
  EXPECT_FALSE(kept.expired());
  gate->may_end.count_down();
  EXPECT_TRUE(until([&] { return kept.expired(); }));
  port_.reset();  // destroy the ring before `background`, which it uses
}

TEST_F(NetTest, ALoginStepMayEndAfterItsConnectionIsClosed) {
  const auto gate = std::make_shared<Gate>();
  const ListenerSpec spec{.name = "CONTROLLER", .host = "127.0.0.1"};
  const OpenListener listener = std::move(open_listeners({&spec, 1})->front());
  const auto resolver = make_resolver(*port_);
  int failures = 0;
  Peers peers(*port_, *resolver, {.client_id = "test", .sasl = std::make_shared<const SlowMechanism>(gate)},
              {.replied = [&](const core::PeerReply& reply) { failures += reply.failed; }});
  const auto connect = [&] {
    core::SendToPeer request;
    request.endpoint = {"CONTROLLER", "127.0.0.1", listener.port, 0};
    peers.send(std::move(request));
    pollfd connected{.fd = listener.fd, .events = POLLIN, .revents = 0};
    EXPECT_TRUE(until([&] { return ::poll(&connected, 1, 0) == 1; }));
    return ::accept(listener.fd, nullptr, nullptr);
  };
  const int first = connect();
  std::array<char, 100> request;
  EXPECT_TRUE(until([&] { return ::recv(first, request.data(), request.size(), MSG_DONTWAIT) > 0; }));
  const std::string_view accepted("\0\0\0\12\0\0\0\1\0\0\0\0\0\0", 14);  // SaslHandshake without an error
  ::send(first, accepted.data(), accepted.size(), MSG_NOSIGNAL);
  EXPECT_TRUE(until([&] { return gate->begun.try_wait(); }));
  ::close(first);
  gate->may_end.count_down();
  // The ring does not run during this pause, so it reports the end of the login step and the end of the connection
  // together.
  std::this_thread::sleep_for(std::chrono::milliseconds(50));
  EXPECT_TRUE(until([&] { return failures == 1; }));
  ::close(connect());
  EXPECT_TRUE(until([&] { return failures == 2; }));
  ::close(listener.fd);
  port_.reset();  // destroy the ring before `peers`, which it uses
}

}  // namespace
}  // namespace hayward::net::sasl
