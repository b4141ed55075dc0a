// Follows the advice of `hayward explain` and of the status page for random outages of a partition, in every way that
// the advice allows. HAYWARD_SEED=n runs only seed n.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "tests/sim/advice/outage.h"
#include "tests/sim/seeds.h"
#include "tools/server/monitor/topics/diagnosis.h"

namespace hayward::sim {
namespace {

using tools::Diagnosis;
using tools::Remedy;
using Nodes = std::vector<NodeId>;
using Outcome = Remedy::Outcome;

// Tries the advice for the outage of one seed. Each try begins with a new copy of that outage.
class Trial {
 public:
  Trial(std::uint64_t seed, Diagnosis diagnosis) : seed_(seed), diagnosis_(std::move(diagnosis)) {}

  // Returns the first statement of the advice that is wrong, with the story that shows it; empty if all are right.
  std::string first_error() {
    for (const Nodes& order : ways()) {
      follow(order, {});
      follow(order, order);
      if (order.size() > 1) follow(order, {order[seed_ % order.size()]});
    }
    for (const NodeId id : remedy_.start) leave_out(id);
    for (const NodeId id : remedy_.enough_if_clean) start_alone(id);
    if (remedy_.start.empty() && remedy_.outcome == Outcome::first_available) only_wait();
    elect_uncleanly();
    return error_;
  }

 private:
  // Each alternative, or each order.
  std::vector<Nodes> ways() const {
    std::vector<Nodes> all;
    if (Nodes order = remedy_.start; remedy_.needs_all) {
      do all.push_back(order);
      while (std::ranges::next_permutation(order).found);
    } else {
      for (const NodeId id : order) all.push_back({id});
    }
    return all;
  }

  // The metadata looks the same if the brokers in `crashed` have crashed, so the advice must also hold then.
  void follow(const Nodes& order, const Nodes& crashed) {
    Outage outage(seed_);
    bool has_crash = !crashed.empty();
    for (const NodeId id : outage.partition().replicas()) {
      const bool is_eligible = outage.partition().in_isr(id) || outage.partition().in_elr(id);
      has_crash = has_crash || (is_eligible && outage.has_crashed(id));
    }
    const bool has_clean_copy = std::ranges::any_of(remedy_.enough_if_clean, [&](NodeId id) {
      return !outage.has_crashed(id) && !core::Partition::contains(crashed, id) && !outage.was_elr_enabled_late();
    });
    for (const NodeId id : order)
      if (!outage.partition().has_leader()) outage.bring_back(id, core::Partition::contains(crashed, id));
    if (remedy_.outcome == Outcome::nobody && !outage.partition().has_leader()) outage.elect_uncleanly();
    expect(outage.partition().has_leader(), "no leader came", outage);
    if (has_clean_copy || (remedy_.outcome == Outcome::complete_copy && !has_crash))
      expect(!outage.has_lost_messages(), "messages were lost against the promise", outage);
  }

  // A broker is needed if the others are not enough in the worst case, in which they have all crashed.
  void leave_out(NodeId unneeded) {
    if (!remedy_.needs_all && remedy_.outcome == Outcome::first_available) return;  // it only has the best copy
    Outage outage(seed_);
    for (const NodeId id : remedy_.start)
      if (remedy_.needs_all && id != unneeded) outage.bring_back(id, true);
    expect(!outage.partition().has_leader(), "broker " + std::to_string(unneeded.value) + " was not needed", outage);
    expect(!outage.image().cluster().is_active(unneeded) || core::Partition::contains(remedy_.without_disk, unneeded),
           "broker " + std::to_string(unneeded.value) + " is running already", outage);
  }

  void start_alone(NodeId id) {
    Outage outage(seed_);
    if (outage.has_crashed(id)) return;
    outage.bring_back(id, false);
    expect(outage.partition().has_leader(), "a broker that had not crashed was not enough", outage);
    expect(!outage.has_lost_messages(), "messages were lost although the broker had not crashed", outage);
  }

  void only_wait() {
    Outage outage(seed_);
    outage.wait_for_periodic_election();
    expect(outage.partition().has_leader(), "no leader came by itself", outage);
  }

  void elect_uncleanly() {
    Outage outage(seed_);
    outage.elect_uncleanly();
    expect(outage.partition().leader == diagnosis_.unclean_choice, "the unclean election ended differently", outage);
    if (remedy_.spare != no_node) {
      outage.bring_back(remedy_.spare, false);
      outage.elect_uncleanly();
      expect(outage.partition().has_leader(), "the spare broker did not help", outage);
    }
    expect(outage.partition().has_leader() || !remedy_.start.empty(), "there is no way out", outage);
  }

  void expect(bool holds, const std::string& otherwise, const Outage& outage) {
    if (holds || !error_.empty()) return;
    error_ = otherwise + "\nThe advice: " + tools::advice_of(remedy_) + "\n" + outage.story();
  }

  const std::uint64_t seed_;
  const Diagnosis diagnosis_;
  const Remedy& remedy_ = diagnosis_.remedy;
  std::string error_;
};

Diagnosis diagnosis_of(std::uint64_t seed) {
  Outage outage(seed);
  return tools::diagnose(outage.image(), outage.partition());
}

TEST(Advice, FollowingItBringsALeader) {
  const Seeds seeds = Seeds::scaled(1000);
  std::set<std::pair<Outcome, bool>> kinds;
  std::size_t with_missing_disk = 0, with_spare = 0;
  for (const std::uint64_t seed : seeds) {
    const Diagnosis diagnosis = diagnosis_of(seed);
    const std::string error = Trial(seed, diagnosis).first_error();
    ASSERT_TRUE(error.empty()) << error;
    ASSERT_FALSE(HasFailure());
    kinds.emplace(diagnosis.remedy.outcome, diagnosis.remedy.needs_all);
    with_missing_disk += !diagnosis.remedy.without_disk.empty();
    with_spare += diagnosis.remedy.spare != no_node;
  }
  if (!seeds.are_enough()) return;
  for (const Outcome outcome :
       {Outcome::complete_copy, Outcome::last_leader, Outcome::first_available, Outcome::nobody})
    EXPECT_TRUE(kinds.contains({outcome, false})) << static_cast<int>(outcome);
  EXPECT_TRUE(kinds.contains({Outcome::last_leader, true}));
  EXPECT_GT(with_missing_disk, 0u);
  EXPECT_GT(with_spare, 0u);
}

// Whether the trials of the first seeds find this error after `spoil` has changed the advice.
template <class Spoil>
bool is_found(std::string_view error, Spoil&& spoil) {
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    Outage outage(seed);
    Diagnosis diagnosis = tools::diagnose(outage.image(), outage.partition());
    const Remedy right = diagnosis.remedy;
    spoil(diagnosis.remedy, outage.partition());
    if (diagnosis.remedy != right && Trial(seed, diagnosis).first_error().contains(error)) return true;
  }
  return false;
}

TEST(Advice, WrongAdviceIsFound) {
  EXPECT_TRUE(is_found("no leader came", [](Remedy& remedy, const core::Partition& partition) {
    if (partition.elr().size() < 2) return;
    remedy = {.start = {partition.elr().begin(), partition.elr().end()}, .outcome = Outcome::complete_copy};
  }));
  EXPECT_TRUE(is_found("was not needed", [](Remedy& remedy, const core::Partition& partition) {
    if (!remedy.needs_all) return;
    remedy.start.assign(partition.replicas().begin(), partition.replicas().end());
    std::ranges::sort(remedy.start);
  }));
  EXPECT_TRUE(is_found("messages were lost", [](Remedy& remedy, const core::Partition&) {
    if (remedy.outcome == Outcome::last_leader) remedy.outcome = Outcome::complete_copy;
  }));
}

TEST(Advice, TheSentencesSayWhatTheTrialsFollow) {
  const Nodes one{NodeId{1}}, both{NodeId{1}, NodeId{3}};
  EXPECT_EQ(
      tools::advice_of(
          Remedy{.start = both, .enough_if_clean = both, .needs_all = true, .outcome = Outcome::last_leader}),
      "Start brokers 1 and 3 with their disks. If one of them has not crashed, it alone is enough, and has all "
      "committed messages. Otherwise the last leader is elected when all of them are back, and messages can be lost.");
  EXPECT_EQ(tools::advice_of(Remedy{.start = both, .enough_if_clean = one, .needs_all = true}),
            "Start brokers 1 and 3 with their disks. If broker 1 has not crashed, it alone is enough, and has all "
            "committed messages. Otherwise an unclean election may be needed.");
  EXPECT_EQ(tools::advice_of(Remedy{.start = one, .outcome = Outcome::last_leader}),
            "Start broker 1 with its disks. Then the last leader is elected, and messages can be lost.");
  EXPECT_EQ(
      tools::advice_of(Remedy{.start = both, .outcome = Outcome::first_available}),
      "Start broker 1 or 3 with its disks. The topic allows unclean elections, so the first available replica will "
      "lead, and messages can be lost.");
  EXPECT_EQ(
      tools::advice_of(Remedy{.spare = NodeId{2}}),
      "No replica can be elected cleanly. Start broker 2 with its disks, so that an unclean election can choose its "
      "older copy.");
}

}  // namespace
}  // namespace hayward::sim
