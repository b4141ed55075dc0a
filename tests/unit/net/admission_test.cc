// Kafka's limits for connections: their number in total, per listener and per address, and the rate of new ones.
#include "net/inbound/admission.h"

#include <gtest/gtest.h>

#include "engine/base/time.h"
#include "net/inbound/listener_security.h"

namespace hayward::net {
namespace {

constexpr std::int64_t second_ns = ms_to_ns(1000);

core::ClientAddress address(std::uint8_t last) { return {.bytes = {10, 0, 0, last}, .length = 4}; }

class AdmissionTest : public ::testing::Test {
 protected:
  AdmissionTest() { counts_->add_listener("CONTROLLER"), counts_->add_listener("OTHER"); }
  // A client connects at `now_ns_`. Returns the next connection to serve or to refuse, if any.
  std::optional<Arrival> arrive(std::uint8_t last = 1) {
    admission_.arrived({.fd = ++fd_,
                        .listener = &listener_,
                        .address = address(last),
                        .may_be_voter = guarded_,
                        .voter_is_missing = voter_is_missing_},
                       now_ns_);
    return next();
  }
  std::optional<Arrival> next() {
    auto found = admission_.next(open_, now_ns_);
    if (found && !found->refusal) ++open_, counts_->add(listener_.name, 1);
    return found;
  }
  // A client connects to the listener of the voters, and is read while it waits. Returns its descriptor.
  ring::Fd take_place(std::uint8_t last = 1) {
    EXPECT_FALSE(arrive(last));
    EXPECT_TRUE(admission_.find(fd_)->may_be_voter);
    admission_.find(fd_)->is_read = true;
    return fd_;
  }
  void identify(ring::Fd fd, bool as_voter) { admission_.find(fd)->identify(as_voter); }
  bool may_accept() { return !admission_.obstacle(listener_.name, open_, now_ns_); }

  std::shared_ptr<ListenerCounts> counts_ = std::make_shared<ListenerCounts>();
  Admission admission_{{}, counts_};
  OpenListener listener_{.name = "CONTROLLER"};
  std::uint64_t open_ = 0;
  int fd_ = 0;
  bool guarded_ = false;
  bool voter_is_missing_ = true;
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
  EXPECT_FALSE(admission_.obstacle("OTHER", open_, now_ns_));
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

TEST_F(AdmissionTest, ANewcomerPushesOutTheOldestClientOfTheBusiestAddressButNoVoter) {
  guarded_ = true;
  admission_.set_limits({.connections = 0});
  identify(take_place(1), true);
  take_place(2);
  const ring::Fd oldest_of_crowd = take_place(1);
  for (std::size_t i = 3; i < Admission::max_waiting; ++i) take_place(1);
  EXPECT_TRUE(admission_.may_poll_for_voter(listener_, 0, now_ns_));
  const Arrival pushed_out = arrive(3).value();
  EXPECT_EQ(pushed_out.fd, oldest_of_crowd);
  EXPECT_EQ(pushed_out.refusal, CloseReason::too_many_connections);
}

TEST_F(AdmissionTest, ASlowHandshakeOutlastsClientsThatKeepConnecting) {
  guarded_ = true;
  admission_.set_limits({.connections = 0});
  const ring::Fd slow = take_place(200), broker = take_place(201);
  for (std::uint8_t i = 2; i < Admission::max_waiting; ++i) take_place(i);
  EXPECT_EQ(arrive(100).value().is_read, false) << "nobody has had time yet, so the newcomer goes before its handshake";
  identify(broker, false);
  EXPECT_EQ(arrive(101).value().fd, broker);
  now_ns_ += 2 * second_ns;
  EXPECT_EQ(arrive(102).value().fd, slow);
}

TEST_F(AdmissionTest, WaitingClientsDoNotKeepTheirAddressAboveItsLimit) {
  guarded_ = true;
  admission_.set_limits({.per_address = 1});
  EXPECT_FALSE(arrive().value().refusal);
  for (int i = 0; i < 10; ++i) take_place();
  admission_.closed(address(1));
  EXPECT_FALSE(arrive().value().refusal);
}

TEST_F(AdmissionTest, WhileNoVoterIsMissingAnAddressAboveItsLimitGetsNoPlace) {
  guarded_ = true;
  voter_is_missing_ = false;
  admission_.set_limits({.per_address = 1});
  EXPECT_FALSE(arrive().value().refusal);
  EXPECT_EQ(arrive().value().refusal, CloseReason::too_many_from_address);
}

TEST_F(AdmissionTest, OldConnectionsOfVotersDoNotKeepNewOnesOut) {
  guarded_ = true;
  admission_.set_limits({.connections = 0});
  for (std::size_t i = 0; i < Admission::max_waiting; ++i) identify(take_place(), true);
  EXPECT_EQ(arrive().value().fd, 1);
}

TEST_F(AdmissionTest, PollingForVotersNeedsNoMoreDescriptorsThanThePlaces) {
  admission_.set_limits({.connections = 10, .descriptors = 10});
  EXPECT_EQ(admission_.obstacle(listener_.name, 10, now_ns_), Limit::open_files);
  guarded_ = true;
  open_ = 10;
  for (std::size_t i = 0; i < Admission::max_waiting; ++i) take_place();
  EXPECT_TRUE(admission_.may_poll_for_voter(listener_, 10, now_ns_));
  EXPECT_FALSE(admission_.may_poll_for_voter(listener_, 11, now_ns_)) << "a client that was pushed out is still open";
}

TEST_F(AdmissionTest, AboveTheLimitOfItsAddressOnlyAVoterStays) {
  guarded_ = true;
  admission_.set_limits({.per_address = 1});
  EXPECT_FALSE(arrive()->refusal);
  const ring::Fd voter = take_place(), client = take_place(), silent = take_place();
  identify(voter, true);
  identify(client, false);
  EXPECT_EQ(next().value().fd, client);
  EXPECT_FALSE(next());
  now_ns_ += 60 * second_ns;
  const Arrival late = next().value();
  EXPECT_EQ(late.fd, silent);
  EXPECT_EQ(late.refusal, CloseReason::too_many_from_address);
  EXPECT_FALSE(next());
}

TEST_F(AdmissionTest, ABarredAddressGetsNoPlace) {
  guarded_ = true;
  admission_.set_limits({.per_address_overrides = {{"10.0.0.1", 0}}, .address_rates = {{"10.0.0.2", 0.0}}});
  EXPECT_EQ(arrive(1).value().refusal, CloseReason::too_many_from_address);
  EXPECT_FALSE(arrive(2));
  EXPECT_FALSE(admission_.find(fd_)->may_be_voter);
}

TEST_F(AdmissionTest, WaitingClientsAreAdmittedAtTheConfiguredRate) {
  guarded_ = true;
  admission_.set_limits({.per_second = 5});
  for (int i = 0; i < 51; ++i) EXPECT_TRUE(arrive());
  EXPECT_TRUE(admission_.may_poll_for_voter(listener_, open_, now_ns_));
  const ring::Fd first = take_place();
  take_place();
  now_ns_ = admission_.next_change_ns(now_ns_);
  EXPECT_EQ(next().value().fd, first);
  EXPECT_FALSE(next());
}

TEST_F(AdmissionTest, PlacesDoNotSpeedUpTheGuessingOfPasswords) {
  guarded_ = true;
  auto security = std::make_shared<ListenerSecurity>();
  security->sasl = std::make_shared<sasl::LoginRules>();
  listener_.security = security;
  admission_.set_limits({.connections = 0, .per_second = 1, .address_rates = {{"10.0.0.2", 0.1}}});
  take_place(2);
  EXPECT_FALSE(arrive(2));
  EXPECT_FALSE(admission_.find(fd_)->may_be_voter) << "this address is above its quota";
  for (int i = 0; i < 10; ++i) take_place();
  EXPECT_FALSE(admission_.may_poll_for_voter(listener_, 11, now_ns_));
}

}  // namespace
}  // namespace hayward::net
