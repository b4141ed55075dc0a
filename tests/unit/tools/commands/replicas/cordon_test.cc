// `drain` and `restore` with a broker that applies a change of its cordon late or never, ignores it, or is stopped.
#include <gtest/gtest.h>

#include <limits>

#include "tests/unit/tools/commands/replicas/model_cluster.h"
#include "tools/commands/replicas/demote.h"

namespace hayward::tools::replicas {
namespace {

constexpr double never = std::numeric_limits<double>::infinity();

// Broker 3 has no replicas, so a drain of it has nothing else to wait for.
class SlowBroker : public ModelCluster {
 public:
  SlowBroker() {
    for (const int id : {1, 2, 3}) add_broker(id);
    add_topic("orders", {{1, 2}}, mb);
    after_sleep = [this] {
      if (clock_s < due_s_) return;
      due_s_ = never;
      ModelCluster::change_broker(NodeId{3}, pending_);
      broker(3).directories[0].cordoned |= has_cordon_in_file;
    };
  }

  void change_broker(NodeId, const ConfigChanges& wanted) override {
    pending_ = wanted;
    ++writes;
    due_s_ = std::min(due_s_, clock_s + lag_s);
  }
  std::string drain_3() { return run({Goal::Kind::drain, nodes({3})}); }
  std::string restore_3() {
    return run([](Session& session) { restore(session, NodeId{3}); });
  }

  double lag_s = 1;
  int writes = 0;
  bool has_cordon_in_file = false;

 private:
  ConfigChanges pending_;
  double due_s_ = never;
};

TEST(Cordons, EachCommandEndsSoonAfterTheBrokerShowsItsChange) {
  SlowBroker model;
  EXPECT_EQ(model.drain_3(), "");
  EXPECT_TRUE(model.broker(3).is_cordoned());
  EXPECT_EQ(model.restore_3(), "");
  EXPECT_FALSE(model.broker(3).is_cordoned());
  EXPECT_TRUE(model.has_said("Broker 3 has no mark and no cordon."));
  EXPECT_TRUE(model.has_said("`hayward replicas fill 3` gives it its share again."));
  EXPECT_LT(model.clock_s, 3 * model.lag_s);
}

TEST(Cordons, AStuckBrokerDelaysADrainOnlyOnce) {
  SlowBroker model;
  model.lag_s = never;
  EXPECT_EQ(model.drain_3(), "");
  EXPECT_LT(model.clock_s, longest_wait_for_cordon_s + 1);
  EXPECT_TRUE(model.has_said("Broker 3 is not cordoned, because it has not applied"));
}

TEST(Cordons, ACordonThatTheBrokerIgnoresIsWrittenOnce) {
  SlowBroker model;
  model.obeys_cordons = false;
  for (int run = 0; run < 2; ++run) {
    model.lines.clear();
    EXPECT_EQ(model.drain_3(), "");
    EXPECT_EQ(model.writes, 1);
    EXPECT_TRUE(model.has_said("if a path in log.dirs ends with a slash"));
  }
  EXPECT_EQ(model.restore_3(), "");
  EXPECT_EQ(model.broker(3).configs, Configs{});
}

TEST(Cordons, RestoreOfAStoppedBrokerKeepsTheCordonOfOneDirectory) {
  SlowBroker model;
  model.broker(3).configs[cordon] = "/failing";
  model.set_state(3, Broker::State::fenced);
  EXPECT_EQ(model.restore_3(), "");
  EXPECT_EQ(model.broker(3).configs, (Configs{{cordon, "/failing"}}));
}

TEST(Cordons, RestoreFailsWhileAStuckBrokerStillShowsItsCordon) {
  SlowBroker model;
  EXPECT_EQ(model.drain_3(), "");
  model.lag_s = never;
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "broker 3 still shows the cordon", model.restore_3());
  EXPECT_FALSE(model.has_said("no cordon"));
}

TEST(Cordons, RestoreFindsTheCordonOfTheSettingsFileBehindTheOneThatItRemoves) {
  SlowBroker model;
  EXPECT_EQ(model.drain_3(), "");
  model.has_cordon_in_file = true;
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "its settings file cordons it", model.restore_3());
}

TEST(Cordons, RestoreNamesASingleDirectoryThatTheSettingsFileCordons) {
  SlowBroker model;
  model.broker(3).directories.push_back({.path = "/failing", .cordoned = true});
  EXPECT_EQ(model.restore_3(), "");
  EXPECT_TRUE(model.has_said("It keeps the cordoned.log.dirs of single directories."));
  EXPECT_FALSE(model.has_said("no cordon"));
}

}  // namespace
}  // namespace hayward::tools::replicas
