// A command of `hayward replicas` succeeds only if its goal is reached. Each command runs under each combination of
// hindrances, and the model's own state decides whether it was right to succeed.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <bitset>

#include "tests/unit/tools/commands/replicas/model_cluster.h"
#include "tools/commands/replicas/cancel.h"
#include "tools/commands/replicas/demote.h"
#include "tools/commands/replicas/reach.h"

namespace hayward::tools::replicas {
namespace {

// All commands are about broker 3.
constexpr NodeId subject{3};

constexpr std::array<void (*)(ModelCluster&), 8> hindrances{
    [](ModelCluster& model) { model.set_state(3, Broker::State::fenced); },
    [](ModelCluster& model) { model.broker(3).state = Broker::State::silent; },
    [](ModelCluster& model) { model.reaches_controller = false; },
    [](ModelCluster& model) { model.obeys_demotion = false; },
    [](ModelCluster& model) { model.obeys_cordons = false; },
    [](ModelCluster& model) { model.obeys_elections = false; },
    [](ModelCluster& model) { model.broker(3).can_cordon = false; },
    [](ModelCluster& model) { model.refused = {"orders-0"}; },
};

struct Promise {
  const char* command;
  void (*prepare)(ModelCluster&);
  void (*run)(Session&);
  bool (*is_kept)(ModelCluster&);
};

std::int64_t leaderships(ModelCluster& model) {
  return std::ranges::count(model.topic("orders").partitions, subject, &Partition::leader);
}

void as_it_is(ModelCluster&) {}

const std::array<Promise, 6> promises{{
    {"drain", as_it_is, [](Session& session) { reach(session, {Goal::Kind::drain, {subject}}); },
     [](ModelCluster& model) {
       return model.replicas_on(3) == 0 && model.broker(3).is_cordoned() != model.has_said("Broker 3 is not cordoned");
     }},
    {"fill", as_it_is, [](Session& session) { reach(session, {Goal::Kind::fill, {subject}}); },
     [](ModelCluster& model) { return leaderships(model) == 2; }},
    {"factor", as_it_is,
     [](Session& session) { reach(session, {.kind = Goal::Kind::factor, .topic = "orders", .factor = 3}); },
     [](ModelCluster& model) {
       return std::ranges::all_of(model.topic("orders").partitions,
                                  [](const Partition& each) { return each.replicas.size() == 3; });
     }},
    {"demote", as_it_is, [](Session& session) { demote(session, subject); },
     [](ModelCluster& model) { return model.obeys_demotion && leaderships(model) == 0; }},
    {"restore", [](ModelCluster& model) { model.run({Goal::Kind::drain, {subject}}); },
     [](Session& session) { restore(session, subject); },
     [](ModelCluster& model) { return model.state.configs.empty() && model.broker(3).configs.empty(); }},
    {"cancel --force", [](ModelCluster& model) { model.broker(3).configs[follower_rate] = "1"; },
     [](Session& session) {
       session.options.force = true;
       cancel(session);
     },
     [](ModelCluster& model) { return model.broker(3).configs.empty(); }},
}};

void check(const Promise& promise, std::bitset<hindrances.size()> chosen) {
  SCOPED_TRACE(std::string(promise.command) + " with the hindrances " + chosen.to_string());
  ModelCluster model;
  for (const int id : {1, 2, 3}) model.add_broker(id);
  model.add_topic("orders", {{1, 3}, {1, 3}, {2, 3}, {2, 3}, {1, 2}, {2, 1}}, mb);
  promise.prepare(model);
  for (std::size_t i = 0; i < hindrances.size(); ++i) {
    if (chosen[i]) hindrances[i](model);
  }
  // A second run must not take what the first one has left for a success.
  for (int run = 0; run < 2; ++run) {
    model.lines.clear();
    const std::string error = model.run(promise.run);
    EXPECT_TRUE(error.empty() ? promise.is_kept(model) : chosen.any()) << error;
  }
}

TEST(ExitCodes, ACommandSucceedsOnlyIfItsGoalIsReached) {
  for (const Promise& promise : promises) {
    for (unsigned chosen = 0; chosen < 1U << hindrances.size(); ++chosen) check(promise, chosen);
  }
}

}  // namespace
}  // namespace hayward::tools::replicas
