// Brokers that are late after a failover (invariant L13), and their addresses.
#include <algorithm>
#include <vector>

#include "engine/core/control/brokers/broker_watch.h"
#include "engine/core/node/brokers/broker_addresses.h"
#include "engine/core/node/brokers/settled_offset.h"
#include "schemas/messages/alter_partition_reassignments_request.h"
#include "schemas/messages/alter_partition_reassignments_response.h"
#include "schemas/messages/elect_leaders_request.h"
#include "schemas/messages/elect_leaders_response.h"
#include "schemas/messages/hayward_broker_addresses_request.h"
#include "schemas/messages/hayward_broker_addresses_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "tests/unit/engine/core/node/watched_brokers.h"

namespace hayward::core {
namespace {

class AfterFailover : public WatchedBrokers {
 protected:
  using Ids = std::vector<std::int32_t>;

  AfterFailover() {
    start_brokers(3);
    create_topic("t", 1, {1, 2, 3});
    pass(65'000);
    restart();
  }
  // Meanwhile, the brokers in `answering` and `fetching` do so.
  void pass(std::int64_t ms) {
    for (; ms > 0; ms -= 100) {
      machine.advance_time_ms(std::min<std::int64_t>(ms, 100));
      machine.finish_all_writes();
      for (; answered < probes.size(); ++answered) {
        if (std::ranges::count(answering, probes[answered].broker.value) > 0)
          machine.step(ProbeAnswered{probes[answered].broker});
      }
      for (const std::int32_t id : fetching)
        machine.step(ObserverContacts{machine.node().view().epoch,
                                      {{NodeId{id}, dir(id), Offset{0}, Offset{0}, machine.now()}}});
    }
  }
  // Lets this time pass, ends the leases of all unfenced brokers except `but`, and returns the fenced brokers.
  std::vector<std::int32_t> fenced_after(std::int64_t ms, std::int32_t but = 0) {
    pass(ms);
    std::vector<std::int32_t> ids{1, 2, 3};
    std::erase_if(ids, [&](std::int32_t id) { return id == but || broker(id).fenced; });
    expire(ids);
    finish();
    ids = {1, 2, 3};
    std::erase_if(ids, [&](std::int32_t id) { return !broker(id).fenced; });
    return ids;
  }
  // Lets broker 2 advertise these listeners. Returns where its first three probes after a failover go.
  std::string probed_among(const std::vector<BrokerRegistrationRequest::Listener>& listeners, bool is_watched = false) {
    BrokerRegistrationRequest request = registration(2, 2);
    request.listeners = std::span(listeners);
    EXPECT_EQ(machine.asked<BrokerRegistrationResponse>(request).error_code, ErrorCode::none);
    restart();
    if (is_watched) watch(2);
    const std::size_t first = probes.size();
    pass(8500);
    std::string names;
    for (const auto& probe : std::span(probes).subspan(first)) {
      if (probe.broker == NodeId{2}) names += probe.listener.listener + std::to_string(probe.address) + " ";
    }
    return names;
  }

  Ids answering{1, 2, 3}, fetching;
  std::size_t answered = 0;
};

TEST_F(AfterFailover, ABrokerIsAwaitedWhileItAnswersProbesButNotForEver) {
  hear(3);
  EXPECT_EQ(fenced_after(9001, 3), Ids{});
  EXPECT_EQ(probes.size(), 6u) << "at 4, 6 and 8 s";
  EXPECT_TRUE(log.contains("broker 1 and 1 other broker have not found this controller yet")) << log;
  EXPECT_EQ(fenced_after(53'900, 3), Ids{});
  EXPECT_EQ(fenced_after(100, 3), (Ids{1, 2}));
  EXPECT_TRUE(log.contains("broker 1 has sent no heartbeat within 63 s")) << log;
}

TEST_F(AfterFailover, AnOpenWatchConnectionIsNoSignOfLife) {
  watch_all();
  answering = {1, 3};
  EXPECT_EQ(fenced_after(9001), Ids{2});
  EXPECT_TRUE(log.contains("broker 2 answers no probe at h2:9092")) << log;
}

TEST_F(AfterFailover, ABrokerIsFencedOneSessionAfterItsLastSignOfLife) {
  fetching = {2};
  ASSERT_EQ(fenced_after(20'000), Ids{});
  answering = {1};
  fetching = {};
  EXPECT_EQ(fenced_after(8900, 1), Ids{});
  EXPECT_EQ(fenced_after(101, 1), (Ids{2, 3}));
}

TEST_F(AfterFailover, TimeInWhichTheControllerCouldNotListenDoesNotAgeASign) {
  ASSERT_EQ(fenced_after(20'000), Ids{});
  const MonoTime before_pause = machine.now().mono + -ms_to_ns(8000);
  machine.advance_time_ms(15'000);
  machine.step(LeasesExpired{machine.node().view().epoch, {incarnation(2)}, before_pause});
  finish();
  EXPECT_FALSE(broker(2).fenced);
}

TEST_F(AfterFailover, TheModeOffSendsNoProbeButAFetchStillCounts) {
  restart(CrashDetection::off);
  fetching = {2};
  EXPECT_EQ(fenced_after(9001), (Ids{1, 3}));
  EXPECT_TRUE(probes.empty());
}

TEST_F(AfterFailover, AProbeGoesWhereTheBrokerItselfListens) {
  answering = {};
  const std::vector<BrokerRegistrationRequest::Listener> listeners{
      {"INGRESS", "outside", 443, 1}, {"BROKERS", "h2", 9095, 1}, {"CLIENTS", "h2", 9092, 0}, {"LOW", "h2", 9091, 1}};
  EXPECT_EQ(probed_among(listeners), "LOW0 LOW1 LOW2 ");
  machine.config.static_configs["inter.broker.listener.name"] = "brokers";
  EXPECT_EQ(probed_among(listeners, true), "CLIENTS0 BROKERS0 CLIENTS1 ");
  answering = {2};
  EXPECT_EQ(probed_among(listeners, true), "CLIENTS0 CLIENTS0 CLIENTS0 ");
  EXPECT_EQ(probed_among({{"SHARED", "h3", 9092, 0}}), "");
  EXPECT_EQ(probed_among({}), "");
}

TEST_F(AfterFailover, AnUnansweredAttemptIsNoEvidenceAgainstABrokerThatHasNotArrived) {
  watch_all();
  WatchNews attempt = end_watch(1, {2});
  attempt.was_refused = false;
  EXPECT_FALSE(fences(attempt));
  attempt.was_refused = true;
  EXPECT_TRUE(fences(attempt));
}

TEST_F(AfterFailover, ARefusalStillCountsWhenTheAddressHasVanished) {
  watch_all();
  WatchNews attempt = end_watch(1, {});
  ASSERT_FALSE(fences(attempt)) << "no witness has arrived yet";
  hear(2);
  attempt.was_refused = false;
  EXPECT_TRUE(fences(attempt));
}

// A proxy has restarted. Later, the broker closes the idle watch connection, and the next attempt is lost.
TEST_F(AfterFailover, ARefusalSaysNothingAboutALaterConnection) {
  watch_all();
  ASSERT_FALSE(fences(end_watch(1, {})));
  set_watch_state(1, State::open);
  WatchNews attempt = end_watch(1, {2});
  attempt.was_refused = false;
  EXPECT_FALSE(fences(attempt));
}

TEST_F(AfterFailover, ABrokerThatArrivesDisprovesAnEarlierRefusal) {
  watch_all();
  WatchNews attempt = end_watch(1, {});
  ASSERT_FALSE(fences(attempt));
  connect(1, address_of(1));
  hear(2);
  attempt.was_refused = false;
  EXPECT_FALSE(fences(attempt));
}

TEST_F(AfterFailover, TheSilenceOfABrokerThatHasNotArrivedNeedsMoreAttempts) {
  restart(CrashDetection::silent);
  watch_all();
  machine.advance_time_ms(2000);
  WatchNews attempt = end_watch(1, {2}, State::silent);
  EXPECT_FALSE(fences(attempt));
  ++attempt.failures;
  EXPECT_TRUE(fences(attempt));
}

TEST_F(AfterFailover, OnlyTheFirstLeaseIsExtended) {
  watch_all();
  hear(1);
  EXPECT_EQ(fenced_after(9001), Ids{1});
}

TEST_F(AfterFailover, ASecondProcessEndsTheWaitOnlyForItsOwnId) {
  fetching = {2};
  ASSERT_EQ(fenced_after(9001), Ids{});
  EXPECT_EQ(register_broker(2, 50).error_code, ErrorCode::duplicate_broker_registration);
  expire({2, 3});
  finish();
  EXPECT_FALSE(broker(3).fenced);
  EXPECT_EQ(register_broker(2, 50).error_code, ErrorCode::none);
}

TEST_F(AfterFailover, AnElectionAvoidsALateBrokerWhichIsThenFenced) {
  watch_all();
  hear(3);
  ASSERT_TRUE(fences(end_watch(1, {3})));
  EXPECT_EQ(partition("t", 0).leader, NodeId{3});
  EXPECT_EQ(fenced_after(9001, 3), (Ids{1, 2}));
  EXPECT_TRUE(log.contains("broker 2 answers probes, but may have missed a change of its partitions")) << log;
}

TEST_F(AfterFailover, ForAnElectionAFetchCountsAsArrival) {
  watch_all();
  hear(3);
  fetching = {2};
  pass(100);
  request_controlled_shutdown(1);
  EXPECT_EQ(partition("t", 0).leader, NodeId{2});
  EXPECT_EQ(fenced_after(9001, 3), Ids{1}) << "its fetches bring it the news";
}

TEST_F(AfterFailover, TheFetchOfASecondProcessIsNoArrival) {
  watch_all();
  hear(3);
  fetching = {2};
  pass(100);
  ASSERT_EQ(register_broker(2, 50).error_code, ErrorCode::duplicate_broker_registration);
  pass(100);
  request_controlled_shutdown(1);
  EXPECT_EQ(partition("t", 0).leader, NodeId{3});
}

TEST_F(AfterFailover, AnElectionAvoidsAnOverdueBrokerAlthoughItFetches) {
  watch_all();
  hear(1);
  hear(3);
  fetching = {2};
  pass(9001);
  expire({2});
  pass(100);
  request_controlled_shutdown(1);
  EXPECT_EQ(partition("t", 0).leader, NodeId{3});
  EXPECT_FALSE(broker(2).fenced);
}

TEST_F(AfterFailover, ALateLeaderIsFencedIfItsIsrHasShrunk) {
  watch_all();
  hear(2);
  hear(3);
  ASSERT_TRUE(fences(end_watch(2, {3})));
  EXPECT_EQ(fenced_after(9001, 3), (Ids{1, 2}));
}

TEST_F(AfterFailover, ALateFollowerIsKeptWhileItsLeaderStays) {
  watch_all();
  hear(1);
  ASSERT_TRUE(fences(end_watch(2, {1})));
  EXPECT_EQ(fenced_after(9001, 1), Ids{2});
}

TEST_F(AfterFailover, ForTheReplicasOfANewPartitionOnlyAFetchCounts) {
  fetching = {2};
  create_topic("new", 1, {2, 3});
  EXPECT_EQ(fenced_after(9001), Ids{3});
}

TEST_F(AfterFailover, ANewPartitionLeavesOutOverdueBrokersUnlessItHasNoOthers) {
  watch_all();
  hear(3);
  ASSERT_EQ(fenced_after(9001, 3), Ids{});
  create_topic("mixed", 1, {1, 3});
  EXPECT_EQ(partition("mixed", 0).leader, NodeId{3});
  EXPECT_EQ(partition("mixed", 0).isr().size(), 1u);
  EXPECT_EQ(fenced_after(600, 3), Ids{});
  create_topic("late", 1, {2});
  EXPECT_EQ(fenced_after(600, 3), Ids{2});
}

TEST_F(AfterFailover, AChangeIsSettledWhenAllItsBrokersHaveAppliedIt) {
  const auto settled = [this] {
    return machine.asked<HaywardBrokerAddressesResponse>(HaywardBrokerAddressesRequest{}).settled_offset;
  };
  create_topic("new", 1, {1, 2});
  const Offset change = image().role_changes().last();
  hear(1, change);
  hear(2, Offset{change.value - 1});
  EXPECT_LT(settled(), change);
  hear(2, change);
  EXPECT_EQ(settled(), change);
}

TEST_F(AfterFailover, AChangeUnderAnEarlierLeaderCountsForSevenSessions) {
  create_topic("new", 1, {1, 2, 3});
  pass(50'000);
  restart();
  fetching = {2, 3};
  EXPECT_EQ(fenced_after(9001), Ids{1});
  fetching = {};
  pass(56'000);
  restart();
  EXPECT_EQ(fenced_after(9001), Ids{1});
}

TEST(SettledOffset, AJumpOfTheClockNeitherSettlesARecordNorHoldsItUp) {
  for (const std::int64_t jump_ms : {0, 7'200'000, -7'200'000}) {
    SettledOffset settled;
    std::int64_t passed_ms = 0;
    for (; settled.get() == no_offset; passed_ms += 500)
      settled.note_batch(Offset{passed_ms}, 10'000'000 + passed_ms + (passed_ms > 5000 ? jump_ms : 0), 63'000);
    EXPECT_GE(passed_ms, 59'000) << jump_ms;
    EXPECT_LE(passed_ms, 65'000) << jump_ms;
  }
}

TEST_F(AfterFailover, ASnapshotHidesNoRecentChange) {
  machine.config.snapshot_bytes = 1;
  restart();
  create_topic("new", 1, {1, 2, 3});
  const Offset end = machine.disk.end();
  pass(2000);
  ASSERT_GE(machine.disk.snapshots.back().id.end, end);
  restart();
  EXPECT_EQ(fenced_after(9001), (Ids{1, 2, 3}));
}

// Broker 1 leads both partitions, but "t" prefers broker 2, and "u" prefers broker 3. The parameter says whether a
// request lists them.
class MovesAfterFailover : public AfterFailover, public ::testing::WithParamInterface<bool> {
 protected:
  MovesAfterFailover() {
    watch_all();
    create_topic("u", 1, {1, 2, 3});
    reorder("t", {NodeId{2}, NodeId{1}, NodeId{3}});
    reorder("u", {NodeId{3}, NodeId{1}, NodeId{2}});
  }
  void reorder(std::string_view name, const std::vector<NodeId>& order) {
    AlterPartitionReassignmentsRequest request;
    auto& topic = request.topics.push_back(arena);
    topic.name = name;
    topic.partitions.push_back(arena).replicas = std::span(order);
    EXPECT_EQ(machine.asked<AlterPartitionReassignmentsResponse>(request).error_code, ErrorCode::none);
  }
  void demote(std::int32_t id) {
    IncrementalAlterConfigsRequest request;
    request.resources.push_back(arena, {4, ""})
        .configs.push_back(arena, {arena.copy("hayward.demote." + std::to_string(id)), 0, "true"});
    EXPECT_EQ(machine.asked<IncrementalAlterConfigsResponse>(request).responses[0].error_code, ErrorCode::none);
  }
  void elect() {
    ElectLeadersRequest request;
    for (const char* name : {"t", "u"})
      request.topic_partitions.push_back(arena, {.topic = name}).partitions.push_back(arena, PartitionIndex{0});
    if (!GetParam()) request.topic_partitions = decltype(request.topic_partitions)::null();
    request.timeout_ms = 30'000;
    machine.ask(client, request);
    finish();
  }
  Ids leaders_after(std::int64_t ms) {
    pass(ms);
    finish();
    return {partition("t", 0).leader.value, partition("u", 0).leader.value};
  }
  std::optional<ErrorCode> result_of_t() {
    if (!machine.answered(client)) return std::nullopt;
    return machine.answer<ElectLeadersResponse>(client)->replica_election_results[0].partition_result[0].error_code;
  }

  static constexpr std::uint32_t client = 77;
  static constexpr ErrorCode refused = ErrorCode::preferred_leader_not_available;
};
INSTANTIATE_TEST_SUITE_P(Both, MovesAfterFailover, ::testing::Bool());

TEST_P(MovesAfterFailover, ARequestedElectionDoesNotWaitForAHeartbeat) {
  const std::size_t before = machine.disk.batches.size();
  elect();
  EXPECT_EQ(result_of_t(), ErrorCode::none);
  EXPECT_EQ(leaders_after(0), (Ids{2, 3}));
  EXPECT_EQ(changes_per_batch(before), std::vector<std::size_t>{2});
}

TEST_P(MovesAfterFailover, ARequestedElectionRefusesABrokerThatJavaWouldHaveFenced) {
  hear(3);
  fetching = {2};
  pass(9001);
  expire({2});
  ASSERT_FALSE(broker(2).fenced);
  elect();
  EXPECT_EQ(result_of_t(), refused);
  EXPECT_EQ(leaders_after(0), (Ids{1, 3}));
}

TEST_P(MovesAfterFailover, ADemotedBrokerLeadsUntilItsSuccessorHasArrived) {
  demote(1);
  EXPECT_EQ(leaders_after(2000), (Ids{1, 1}));
  fetching = {2};
  EXPECT_EQ(leaders_after(1100), (Ids{2, 2}));
}

TEST_F(AfterFailover, ALateBrokerHoldsUpAControlledShutdownNoLongerThanUnderJava) {
  fetching = {3};
  watch_all();
  request_controlled_shutdown(1);
  finish();
  EXPECT_FALSE(request_controlled_shutdown(1).should_shut_down);
  hear(2, Offset{0});
  pass(9001);
  expire({3});
  finish();
  ASSERT_FALSE(broker(3).fenced);
  EXPECT_FALSE(request_controlled_shutdown(1).should_shut_down) << "broker 2 has arrived, so it must catch up";
  beat(2);
  EXPECT_TRUE(request_controlled_shutdown(1).should_shut_down);
}

class Addresses : public WatchedBrokers {};

TEST_F(Addresses, ALoopbackAddressIsOnlyToldToAStandbyOnTheSameMachine) {
  constexpr ClientAddress loopback{{127, 0, 0, 1}, 4};
  start_brokers(2);
  BrokerWatch known(image().cluster());
  Effects out;
  known.follow_all(CrashDetection::refused, out);
  known.learn_address(incarnation(1), loopback, no_window_scale, out);
  known.learn_address(incarnation(2), address_of(2), 5, out);
  EXPECT_EQ(broker_addresses(known, loopback, arena).brokers.size(), 2u);
  const auto told = broker_addresses(known, address_of(9), arena);
  ASSERT_EQ(told.brokers.size(), 1u);
  EXPECT_EQ(told.brokers[0].broker_id, NodeId{2});
  EXPECT_EQ(told.brokers[0].proven_scale, 5);
  EXPECT_TRUE(known.misses_addresses()) << "the leader may get a proof for broker 1 later";
}

}  // namespace
}  // namespace hayward::core
