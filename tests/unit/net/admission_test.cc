// Kafka's limits for connections: their number in total, per listener and per address, and the rate of new ones.
#include "net/inbound/admission.h"

#include <gtest/gtest.h>

#include "engine/base/time.h"

namespace hayward::net {
namespace {

constexpr std::int64_t second_ns = ms_to_ns(1000);

core::ClientAddress address(std::uint8_t last) { return {.bytes = {10, 0, 0, last}, .length = 4}; }

class AdmissionTest : public ::testing::Test {
 protected:
  AdmissionTest() { counts_->add_listener("CONTROLLER"), counts_->add_listener("OTHER"); }
  // A client connects at `now_ns_`. Returns the next connection to serve or to refuse, if any.
  std::optional<Arrival> arrive(std::uint8_t last = 1) {
    admission_.arrived({.fd = ++fd_, .listener = &listener_, .address = address(last)}, now_ns_);
    return next();
  }
  std::optional<Arrival> next() {
    auto found = admission_.next(open_, now_ns_);
    if (found && !found->refusal) ++open_, counts_->add(listener_.name, 1);
    return found;
  }
  bool may_accept() { return admission_.may_accept(listener_.name, open_, now_ns_); }

  std::shared_ptr<ListenerCounts> counts_ = std::make_shared<ListenerCounts>();
  Admission admission_{{}, counts_};
  OpenListener listener_{.name = "CONTROLLER"};
  std::uint64_t open_ = 0;
  int fd_ = 0;
  std::int64_t now_ns_ = 100 * second_ns;
};

TEST_F(AdmissionTest, ConnectionsAboveTheLimitWait) {
  admission_.set_limits({.connections = 2});
  EXPECT_TRUE(arrive());
  EXPECT_TRUE(may_accept());
  EXPECT_TRUE(arrive());
  EXPECT_FALSE(may_accept());
  EXPECT_FALSE(arrive());
  --open_;
  const auto served = next();
  ASSERT_TRUE(served);
  EXPECT_FALSE(served->refusal);
  EXPECT_EQ(served->fd, 3);
}

TEST_F(AdmissionTest, AtMostFiftyConnectionsWait) {
  admission_.set_limits({.connections = 1});
  EXPECT_TRUE(arrive());
  for (int i = 0; i < 50; ++i) EXPECT_FALSE(arrive());
  EXPECT_EQ(arrive()->refusal, CloseReason::too_many_connections);
  EXPECT_FALSE(next());
}

TEST_F(AdmissionTest, AListenerHasItsOwnLimit) {
  admission_.set_limits({.listeners = {{"CONTROLLER", {.connections = 1}}}});
  EXPECT_TRUE(arrive());
  EXPECT_FALSE(arrive());
  EXPECT_FALSE(may_accept());
  EXPECT_TRUE(admission_.may_accept("OTHER", open_, now_ns_));
  counts_->add("CONTROLLER", -1);
  EXPECT_TRUE(next());
}

TEST_F(AdmissionTest, TooManyConnectionsFromOneAddressAreRefused) {
  admission_.set_limits({.per_address = 1, .per_address_overrides = {{"10.0.0.2", 2}}});
  EXPECT_FALSE(arrive(1)->refusal);
  EXPECT_EQ(arrive(1)->refusal, CloseReason::too_many_from_address);
  EXPECT_FALSE(arrive(2)->refusal);
  EXPECT_FALSE(arrive(2)->refusal);
  EXPECT_EQ(arrive(2)->refusal, CloseReason::too_many_from_address);
}

TEST_F(AdmissionTest, ABurstPassesBeforeTheRateIsLimited) {
  admission_.set_limits({.per_second = 5});
  for (int i = 0; i < 50; ++i) {
    EXPECT_TRUE(may_accept()) << i;
    EXPECT_TRUE(arrive());
  }
  EXPECT_TRUE(arrive());  // this connection is served, but the next one must wait
  EXPECT_FALSE(may_accept());
  EXPECT_EQ(admission_.next_change_ns(now_ns_), now_ns_ + second_ns / 5);
  now_ns_ += second_ns / 5;
  EXPECT_TRUE(may_accept());
}

TEST_F(AdmissionTest, DelaysAndThenRefusesTooManyConnectionsFromOneAddress) {
  admission_.set_limits({.address_rates = {{std::nullopt, 2.0}, {"10.0.0.9", 1000.0}}});
  for (int i = 0; i < 20; ++i) EXPECT_FALSE(arrive()->refusal) << i;
  EXPECT_FALSE(arrive()) << "it is held";
  EXPECT_FALSE(arrive(9)->refusal) << "another address has a quota of its own";
  now_ns_ += second_ns;
  EXPECT_EQ(next()->refusal, CloseReason::connects_too_often);
  now_ns_ += 12 * second_ns;
  EXPECT_FALSE(arrive()->refusal) << "the burst is forgotten";
}

TEST_F(AdmissionTest, AStopRefusesWaitingConnections) {
  admission_.set_limits({.connections = 0});
  EXPECT_FALSE(arrive());
  admission_.stop();
  EXPECT_EQ(next()->refusal, CloseReason::stopping);
}

}  // namespace
}  // namespace hayward::net
