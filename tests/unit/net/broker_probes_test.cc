// Probes of real ports on loopback. A wrong answer would keep a dead broker unfenced for a minute.
#include "net/outbound/broker_probes.h"

#include <gtest/gtest.h>
#include <poll.h>

#include <string>
#include <vector>

#include "engine/host/ring/deadline_timer.h"
#include "tests/unit/real_port.h"
#include "tests/unit/reserved_port.h"

namespace hayward::net {
namespace {

// Each look-up waits until the test ends it.
class HeldNames final : public Resolver {
 public:
  void resolve(const std::string& host, std::uint16_t /*port*/, Done done) override {
    hosts.push_back(host);
    waiting = std::move(done);
  }
  std::vector<std::string> hosts;
  Done waiting;
};

class Probes : public testing::Test {
 protected:
  static constexpr std::int16_t plaintext = 0, ssl = 1, sasl_plaintext = 2, sasl_ssl = 3;

  Probes() { EXPECT_EQ(::listen(listener_.fd(), 4), 0); }
  ~Probes() override {
    probes_.stop();
    for (int i = 0; i < 10; ++i) port_->run_once(false);
    port_.reset();
  }

  void begin_round(std::int32_t brokers, std::int16_t protocol = plaintext, std::int64_t length_ms = 600'000) {
    core::ProbeBrokers round{.length_ns = ms_to_ns(length_ms)};
    for (std::int32_t id = 1; id <= brokers; ++id)
      round.probes.push_back({NodeId{id}, {"L", "broker" + std::to_string(id) + ".test", 1, protocol}});
    probes_.probe(std::move(round));
  }
  void run_until(const std::function<bool()>& is_reached) {
    while (!is_reached()) {
      tick_.set(port_->now_ns() + ms_to_ns(1));
      port_->run_once(true);
    }
  }
  void wait_for_input(int fd) {
    pollfd wanted{fd, POLLIN, 0};
    run_until([&] { return ::poll(&wanted, 1, 0) == 1; });
  }
  void end_look_up(bool is_found) {
    std::exchange(names_.waiting, {})(is_found ? numeric_address("127.0.0.1", listener_.number()) : Addresses{});
  }
  void wait_for_look_up() {
    run_until([&] { return names_.waiting != nullptr; });
  }
  // Lets the next probe get this answer and then FIN. Returns whether that counts.
  bool counts(const std::string& answer) {
    wait_for_look_up();
    end_look_up(true);
    wait_for_input(listener_.fd());
    const int fd = ::accept4(listener_.fd(), nullptr, nullptr, SOCK_CLOEXEC);
    wait_for_input(fd);
    question_.resize(4096);
    question_.resize(static_cast<std::size_t>(::read(fd, question_.data(), question_.size())));
    EXPECT_EQ(::write(fd, answer.data(), answer.size()), std::ssize(answer));
    ::shutdown(fd, SHUT_WR);
    wait_for_input(fd);
    ::close(fd);
    for (int i = 0; i < 10; ++i) port_->run_once(false);
    return std::exchange(answers_, 0) == 1;
  }

  const ReservedPort listener_;
  HeldNames names_;
  std::string question_;
  int answers_ = 0;
  std::unique_ptr<ring::Port> port_ = open_real_port();
  ring::DeadlineTimer tick_{*port_, [](void*) {}, nullptr};
  BrokerProbes probes_{*port_, names_, 1, [this](const core::ProbeAnswered&) { ++answers_; }};
};

TEST_F(Probes, OnlyTheResponseToApiVersionsCounts) {
  for (const std::int16_t protocol : {plaintext, sasl_plaintext}) {
    begin_round(3, protocol);
    EXPECT_FALSE(counts(""));
    EXPECT_FALSE(counts("HTTP/1.1 503 Service Unavailable\r\n"));
    EXPECT_EQ(question_.substr(4, 2), std::string("\0\x12", 2));
    EXPECT_TRUE(counts(question_.substr(0, 4) + question_.substr(8, 4)));
  }
}

TEST_F(Probes, WithTlsAHandshakeCountsButNoAlert) {
  for (const std::int16_t protocol : {ssl, sasl_ssl}) {
    begin_round(2, protocol);
    EXPECT_FALSE(counts(std::string(8, '\x15')));
    EXPECT_TRUE(question_.starts_with('\x16') && question_.contains("broker1.test"));
    EXPECT_TRUE(counts(std::string(8, '\x16')));
  }
}

TEST_F(Probes, ASilentBrokerOrAnUnknownNameGivesWayToTheNextBroker) {
  begin_round(3);
  begin_round(3, plaintext, 20);
  end_look_up(true);
  begin_round(3);
  wait_for_look_up();
  begin_round(3);
  EXPECT_EQ(names_.hosts.size(), 2u) << "a look-up that hangs keeps its place";
  end_look_up(false);
  wait_for_look_up();
  EXPECT_EQ(names_.hosts, (std::vector<std::string>{"broker1.test", "broker2.test", "broker3.test"}));
  EXPECT_EQ(answers_, 0);
}

}  // namespace
}  // namespace hayward::net
