// `hayward replicas elect` with a model whose replicas have records, and whose controller elects as Kafka's does.
#include "tools/commands/replicas/elect/elect.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "engine/core/marks.h"
#include "tests/sim/seeds.h"
#include "tests/unit/tools/commands/replicas/random_clusters.h"

namespace hayward::tools::replicas {
namespace {

struct ModelLog {
  std::map<int, std::int64_t> epochs{};  // where each one starts
  std::int64_t end = 0, start = 0;       // the start counts only without epochs

  LogPosition find(LogPlace place, int epoch) const {
    using enum LogPosition::Result;
    if (place == LogPlace::end) return {found, end, LeaderEpoch{40}};
    if (epochs.empty()) return place == LogPlace::start ? LogPosition{found, start} : LogPosition{not_in_log};
    if (place == LogPlace::start) return {found, epochs.begin()->second, LeaderEpoch{epochs.begin()->first}};
    if (epoch > epochs.rbegin()->first) return {not_in_log};
    const auto next = epochs.upper_bound(epoch);
    return {found, next == epochs.end() ? end : next->second,
            LeaderEpoch{next == epochs.begin() ? epoch : std::prev(next)->first}};
  }
};

// Brokers 1, 2 and 3 have died in turn with 10, 60 and 70 records, and 3 has not returned.
class AfterOutage : public ModelCluster {
 public:
  explicit AfterOutage(std::size_t partitions = 1) {
    for (const int id : {1, 2, 3, 4}) add_broker(id);
    add_topic("orders", std::vector<std::vector<int>>(partitions, {1, 2, 3}), 0);
    broker(3).state = Broker::State::fenced;
    for (Partition& each : topic("orders").partitions) each.leader = no_node;
  }

  Partition& orders(int index = 0) { return topic("orders").partitions.at(static_cast<std::size_t>(index)); }
  int leader() { return orders().leader.value; }
  bool has_old_order() { return orders().replicas == nodes({1, 2, 3}); }
  void mark_demoted(int id) { state.configs[core::mark_name(core::demote_mark, NodeId{id})] = "true"; }
  std::string command(const Options& options = {}, const Selection& selection = {}) {
    return run([&](Session& session) { replicas::elect(session, selection); }, options);
  }

  std::vector<LogPosition> find_in_logs(LogPlace place, const std::vector<LogQuestion>& questions) override {
    std::vector<LogPosition> answers;
    for (const LogQuestion& each : questions) {
      if (!broker(each.broker.value).is_up()) answers.emplace_back();
      else if (!logs.contains(each.broker.value)) answers.push_back({LogPosition::Result::no_log});
      else answers.push_back(logs[each.broker.value].find(place, each.epoch.value));
    }
    try {
      count_request(false);
    } catch (const Unavailable&) {
      answers.assign(answers.size(), {});
    }
    return answers;
  }

  std::vector<Refusal> reassign(const std::vector<Reassignment>& reassignments, bool) override {
    if (reassignments.empty()) return {};
    if (refusal) return {*refusal};
    for (const Reassignment& each : reassignments) {
      for (const NodeId id : *each.target) EXPECT_TRUE(state.is_registered(id));
      Partition& partition = partition_of(each);
      partition.removing = std::exchange(partition.replicas, *each.target);
      std::erase_if(partition.removing, [&](NodeId id) { return contains(*each.target, id); });
      for (const NodeId id : partition.removing) partition.replicas.push_back(id);
    }
    count_request(true);
    return {};
  }

  std::vector<Refusal> elect_unclean(const std::vector<PartitionRef>& partitions, bool only_first) override {
    election_request = requests + 1;
    std::vector<Refusal> refusals;
    for (const PartitionRef& each : partitions) {
      Partition& partition = partition_of(each);
      if (partition.leader != no_node) refusals.push_back({each.name(), ErrorCode::election_not_needed, "not needed"});
      for (const bool demoted : {false, true}) {
        for (const NodeId id : partition.replicas) {
          const bool lives = state.is_registered(id) && broker(id.value).state != Broker::State::fenced;
          if (partition.leader == no_node && lives && !contains(partition.offline, id) &&
              state.configs.contains(core::mark_name(core::demote_mark, id)) == demoted)
            partition.leader = id;
          if (only_first && obeys_only_first) break;
        }
      }
      if (partition.leader == no_node)
        refusals.push_back({each.name(), ErrorCode::eligible_leaders_not_available, "not available"});
    }
    count_request(true);
    return refusals;
  }

  bool can_choose_leaders() override { return obeys_only_first; }
  std::vector<Nodes> find_successors(const std::vector<PartitionRef>& partitions) override {
    return {partitions.size(), successors};
  }
  void confirm() override { while_asking(); }
  void sleep(double seconds) override { clock_s += seconds; }

  std::map<int, ModelLog> logs{
      {1, {{{0, 0}}, 10}}, {2, {{{0, 0}, {1, 10}}, 60}}, {3, {{{0, 0}, {1, 10}, {2, 60}}, 70}}, {4, {}}};
  std::function<void()> while_asking = [] {};
  int election_request = 0;
  bool obeys_only_first = true;
  Nodes successors = nodes({3});
};

bool says(const std::string& text, const std::string& part) { return text.contains(part); }

// Runs the command once for each request after the confirmation, with `event` behind that request. `check` also learns
// how many requests were still to come before the election: 0 if it was next, and less if it was over.
template <class Event, class Check>
void after_each_request(Event event, Check check) {
  AfterOutage calm;
  int confirmed = 0;
  calm.while_asking = [&] { confirmed = calm.requests; };
  ASSERT_EQ(calm.command(), "");
  for (int at = confirmed + 1; at <= calm.requests; ++at) {
    AfterOutage model;
    model.after_request = [&] {
      if (model.requests == at) event(model);
    };
    const std::string error = model.command();
    SCOPED_TRACE("after request " + std::to_string(at) + ": " + error);
    check(model, error, calm.election_request - at - 1);
    EXPECT_TRUE(model.has_old_order());
  }
}

struct Elect : testing::Test, AfterOutage {};

TEST_F(Elect, TheMostCompleteReplicaLeadsAndTheOrderIsRestored) {
  EXPECT_EQ(command({.dry_run = true}), "");
  EXPECT_EQ(changes, 0);
  EXPECT_TRUE(has_said("broker 2 ends at offset 60 in leader epoch 1") && has_said("start broker 3"));
  EXPECT_EQ(command(), "");
  EXPECT_EQ(leader(), 2);
  EXPECT_TRUE(has_old_order());
  EXPECT_EQ(command(), "");
  EXPECT_TRUE(has_said("No partition is offline."));
}

TEST_F(Elect, ANewerEpochBeatsALongerLog) {
  logs[1].end = 110;
  EXPECT_EQ(command(), "");
  EXPECT_EQ(leader(), 2);
  EXPECT_TRUE(has_said("will discard at least its last 100 offsets"));
}

TEST_F(Elect, ALogWhoseRecordsHaveExpiredKeepsItsEpoch) {
  logs = {{1, {{{3, 0}}, 10}}, {2, {{{5, 60}}, 60}}};
  EXPECT_EQ(command(), "");
  EXPECT_EQ(leader(), 2);
}

TEST_F(Elect, AnExpiredLogWithoutEpochsIsInDoubtOnlyBesideOlderRecords) {
  logs[2] = {.end = 60, .start = 60};
  EXPECT_PRED2(says, command(), "only their lengths count");
  logs[1] = {.end = 10, .start = 10};
  EXPECT_EQ(command(), "");
  EXPECT_EQ(leader(), 2);
}

TEST_F(Elect, TheFirstLivingReplicaIsElectedEvenIfTheOrderCannotChange) {
  refusal = {"orders-0", ErrorCode::invalid_replica_assignment, "cordoned"};
  for (const Broker::State missing : {Broker::State::fenced, Broker::State::unregistered}) {
    orders() = {PartitionIndex{0}, no_node, nodes({3, 2, 1})};
    broker(3).state = missing;
    EXPECT_EQ(command(), "");
    EXPECT_EQ(leader(), 2);
  }
}

TEST_F(Elect, EqualLogsNeedNoReassignment) {
  logs[1] = logs[2];
  EXPECT_EQ(command(), "");
  EXPECT_EQ(changes, 1);
}

TEST_F(Elect, ADemotedBrokerIsNotPassedOverForAWorseOne) {
  mark_demoted(2);
  EXPECT_EQ(command(), "");
  EXPECT_EQ(leader(), 2);
}

TEST_F(Elect, ASilentBrokerNeedsForceAndIsNotElected) {
  broker(1).state = Broker::State::silent;
  EXPECT_PRED2(says, command(), "cannot be compared for certain");
  EXPECT_EQ(changes, 0);
  EXPECT_EQ(command({.force = true}), "");
  EXPECT_EQ(leader(), 2);
}

TEST_F(Elect, AnUnknownEpochNeedsForce) {
  logs[2].epochs.clear();
  EXPECT_PRED2(says, command(), "only their lengths count");
  EXPECT_EQ(command({.force = true}), "");
  EXPECT_EQ(leader(), 2);
}

TEST_F(Elect, AnOfflineDirectoryIsARiskOnlyWhileItsLogAnswers) {
  orders().offline = nodes({2});
  EXPECT_PRED2(says, command(), "new or offline disk");
  logs = {{1, {}}};
  EXPECT_EQ(command(), "");
  EXPECT_TRUE(has_said("broker 2 is missing (it lacks the disk)") && has_said("the new leader is empty"));
}

TEST_F(Elect, UnderJavaAWorseSuccessorMustStopFirst) {
  obeys_only_first = false;
  successors = nodes({1});
  while_asking = [] { ADD_FAILURE() << "even a new order can make Java elect that broker"; };
  EXPECT_PRED2(says, command(), "stop broker 1 now");
  EXPECT_PRED2(says, command({.force = true}), "stop broker 1 now");
  while_asking = [] {};
  broker(1).state = Broker::State::fenced;
  EXPECT_EQ(command(), "");
  EXPECT_EQ(leader(), 2);
}

TEST_F(Elect, UnderJavaAnEmptyReplicaThatHasNotLedIsHarmless) {
  obeys_only_first = false;
  logs[1] = {};
  EXPECT_EQ(command(), "");
  EXPECT_EQ(leader(), 2);
}

TEST_F(Elect, UnderJavaASuccessorWithTheSameLogIsHarmless) {
  obeys_only_first = false;
  successors = nodes({2});
  logs[1] = logs[2];
  EXPECT_EQ(command(), "");
}

TEST_F(Elect, AFailoverToJavaEndsAPlanThatReliesOnHayward) {
  successors = nodes({1});
  while_asking = [this] { obeys_only_first = false; };
  EXPECT_PRED2(says, command(), "another kind of controller");
  EXPECT_EQ(leader(), -1);
}

TEST_F(Elect, ARefusalSaysWhatForceWouldLose) {
  orders().offline = nodes({1});
  broker(2).state = Broker::State::fenced;
  logs = {{1, {}}};
  EXPECT_PRED2(says, command(), "new or offline disk");
  EXPECT_TRUE(has_said("--force would elect an empty replica") && has_said("If you can, start brokers 2, 3"));
}

TEST_F(Elect, WithoutAnyReplicaTheBrokersAreNamed) {
  broker(1).state = broker(2).state = Broker::State::fenced;
  EXPECT_PRED2(says, command({.force = true}), "Start brokers 1, 2, 3");
}

TEST_F(Elect, AnUnregisteredReplicaIsDroppedOnlyWithForce) {
  broker(3).state = Broker::State::unregistered;
  EXPECT_PRED2(says, command(), "lowers the replication factor");
  EXPECT_EQ(command({.force = true}), "");
  EXPECT_EQ(leader(), 2);
  EXPECT_EQ(orders().target(), nodes({1, 2}));
}

TEST_F(Elect, AMoveAwayFromTheBestReplicaGoesOnAfterwards) {
  orders() = {PartitionIndex{0}, no_node, nodes({4, 1, 3, 2}), {}, nodes({4}), nodes({2})};
  EXPECT_EQ(command(), "");
  EXPECT_EQ(leader(), 2);
  EXPECT_EQ(orders().target(), nodes({4, 1, 3}));
}

TEST_F(Elect, ARefusedOrderElectsNobody) {
  refusal = {"orders-0", ErrorCode::invalid_replica_assignment, "cordoned"};
  EXPECT_PRED2(says, command(), "(cordoned)");
  EXPECT_EQ(leader(), -1);
}

TEST_F(Elect, AnOutageAfterTheFirstChangeNamesTheOldOrder) {
  after_request = [&] {
    if (changes > 0) throw Unavailable("no broker answers");
  };
  EXPECT_PRED2(says, command(), "may still be changed");
  EXPECT_TRUE(has_said("orders-0 to 1,2,3"));
}

TEST(ElectWithFaults, AChangeWhileTheUserThinksPreventsTheElection) {
  const std::function<void(AfterOutage&)> events[] = {
      [](AfterOutage& model) { model.logs[2] = {}; },
      [](AfterOutage& model) { model.logs[1] = model.logs[3]; },
      [](AfterOutage& model) { model.broker(3).state = Broker::State::up; },
      [](AfterOutage& model) { model.orders().replicas = nodes({3, 1, 2}); },
      [](AfterOutage& model) { model.topic("orders").id = TopicId{Uuid{7, 7}}; },
  };
  for (const auto& event : events) {
    AfterOutage model;
    Nodes order;
    model.while_asking = [&] {
      event(model);
      order = model.orders().replicas;
    };
    model.command({.force = true});
    EXPECT_EQ(model.leader(), -1);
    EXPECT_EQ(model.orders().replicas, order);
  }
}

TEST(ElectWithFaults, TheDeathOfTheChosenBrokerNeverElectsAWorseOneSilently) {
  after_each_request(
      [](AfterOutage& model) {
        model.broker(2).state = Broker::State::fenced;
        model.obeys_only_first = false;
      },
      [](AfterOutage& model, const std::string& error, int left) {
        if (left < 0) return;
        EXPECT_EQ(model.leader(), left == 0 ? 1 : -1);
        EXPECT_PRED2(says, error, left == 0 ? "broker 1 leads instead of broker 2" : "no longer available");
      });
}

TEST(ElectWithFaults, UnderHaywardTheDeathOfTheChosenBrokerElectsNobody) {
  after_each_request([](AfterOutage& model) { model.broker(2).state = Broker::State::fenced; },
                     [](AfterOutage& model, const std::string& error, int left) {
                       EXPECT_EQ(model.leader(), left < 0 ? 2 : -1);
                       EXPECT_EQ(error.empty(), left < 0);
                     });
}

TEST(ElectWithFaults, TheMissingBrokerReturnsAndKeepsItsLeadership) {
  after_each_request(
      [](AfterOutage& model) {
        model.broker(3).state = Broker::State::up;
        if (model.leader() < 0) model.orders().leader = NodeId{3};
      },
      [](AfterOutage& model, const std::string& error, int left) {
        EXPECT_EQ(error, "");
        EXPECT_EQ(model.has_said("without this command: orders-0 (broker 3)"), left >= 0);
      });
}

TEST(ElectWithFaults, AnInterruptionStartsNoElection) {
  after_each_request([](AfterOutage& model) { model.interrupted = true; },
                     [](AfterOutage& model, const std::string& error, int left) {
                       EXPECT_EQ(model.leader(), left < 0 ? 2 : -1);
                       EXPECT_EQ(error.empty(), left < 0);
                     });
}

TEST(ElectWithFaults, OnlyALostAnswerOfTheChosenBrokerEndsTheAttempt) {
  after_each_request([](AfterOutage&) { throw Unavailable("lost"); },
                     [](AfterOutage& model, const std::string& error, int left) {
                       EXPECT_EQ(model.leader(), left == 0 ? -1 : 2);
                       EXPECT_EQ(error.empty(), left != 0);
                     });
}

TEST(ElectMany, OnlyTheSelectedPartitionsAreElected) {
  AfterOutage model(2);
  EXPECT_PRED2(says, model.command({}, {{"order"}}), "does not exist");
  EXPECT_PRED2(says, model.command({}, {{"orders"}, {2}}), "does not exist");
  EXPECT_EQ(model.command({}, {{"orders"}, {1}}), "");
  EXPECT_EQ(model.leader(), -1);
  EXPECT_EQ(model.orders(1).leader.value, 2);
}

TEST(ElectMany, RandomLogsAreRankedByTheirLastRecords) {
  for (const std::uint64_t seed : sim::Seeds::scaled(1000)) {
    Prng prng(seed);
    AfterOutage model;
    model.broker(3).state = Broker::State::up;
    std::map<int, std::pair<int, std::int64_t>> last_records;
    for (const int id : {1, 2, 3}) {
      ModelLog& log = model.logs[id] = {};
      last_records[id] = {-1, 0};
      for (int epoch = 0; epoch <= 40; ++epoch) {
        if (!prng.chance(1, 2 + seed % 30)) continue;
        log.epochs[epoch] = log.end;
        log.end += static_cast<std::int64_t>(prng.below(3));
        if (log.end > log.epochs[epoch]) last_records[id] = {epoch, log.end};
      }
    }
    ASSERT_EQ(model.command(), "") << seed;
    for (const auto& [id, last] : last_records) ASSERT_GE(last_records.at(model.leader()), last) << seed;
    ASSERT_TRUE(model.has_old_order()) << seed;
  }
}

}  // namespace
}  // namespace hayward::tools::replicas
