// The broker of a combined node has the id of the voter, and fetches under an alias.
#include "engine/core/broker_alias.h"

#include "tests/unit/engine/core/node/watched_brokers.h"

namespace hayward::core {
namespace {

static_assert(alias_of(NodeId{1'147'483'647}) == NodeId{INT32_MAX} && alias_of(NodeId{1'147'483'648}) == no_node);

class BrokerAlias : public WatchedBrokers {
 protected:
  BrokerAlias() {
    add_broker(pure);
    add_broker(combined);
    create_topic("t", 2, {pure, combined});
    watch(pure);
    machine.step(
        ConnectionNews{Kind::heartbeats, heartbeats, incarnation(combined), address_of(combined), scales.heartbeats});
    machine.step(
        ConnectionNews{Kind::fetches, fetches, {alias, BrokerEpoch{-1}}, address_of(combined), scales.fetches});
    set_watch_state(combined, State::open);
  }
  void add_broker(std::int32_t id) {
    ASSERT_EQ(register_broker(id, static_cast<std::uint64_t>(id)).error_code, ErrorCode::none);
    beat(id);
  }
  void fetch_under_alias() {
    machine.step(ObserverContacts{machine.node().view().epoch, {{alias, {}, Offset{0}, Offset{0}, machine.now()}}});
  }

  const std::int32_t pure = 7, combined = machine.config.node_id.value;
  const NodeId alias = alias_of(NodeId{combined});
  const ConnectionId heartbeats = connection_of(combined, Kind::heartbeats), fetches{50, 0, 0};
};

TEST_F(BrokerAlias, ItsConnectionIsThatOfTheBroker) {
  const WatchNews attempt = end_watch(combined, {pure});
  EXPECT_FALSE(fences(attempt));
  machine.step(ConnectionNews{Kind::closed, fetches, {alias, BrokerEpoch{-1}}});
  EXPECT_TRUE(fences(attempt));
}

TEST_F(BrokerAlias, TheFetchesOfTheVoterDoNotHideTheProof) {
  const ConnectionId of_voter = connection_of(combined, Kind::fetches);
  machine.step(ConnectionNews{Kind::fetches, of_voter, incarnation(combined), address_of(combined), scales.heartbeats});
  machine.step(ConnectionNews{Kind::closed, fetches, {alias, BrokerEpoch{-1}}});
  EXPECT_TRUE(fences(end_watch(combined, {pure})));
}

TEST_F(BrokerAlias, ItsFetchMakesTheBrokerAWitness) {
  const WatchNews attempt = end_watch(pure, {});
  EXPECT_FALSE(fences(attempt));
  fetch_under_alias();
  EXPECT_TRUE(fences(attempt));
}

TEST_F(BrokerAlias, ABrokerWithSuchALargeIdSpeaksOnlyForItself) {
  add_broker(alias.value);
  const WatchNews attempt = end_watch(pure, {});
  fetch_under_alias();
  EXPECT_FALSE(fences(attempt));
}

}  // namespace
}  // namespace hayward::core
