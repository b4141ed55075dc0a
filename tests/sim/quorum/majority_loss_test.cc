// Quorums that lose the disks of their majority (R23, R24). While there is one history, the usual oracle checks it. For
// two histories, the rules are: no node loses a batch that it knew as committed, and no log has batches of both.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

#include "engine/core/raft/voters/voters_record.h"
#include "schemas/batch/control.h"
#include "tests/node_machine/bootstrap_checkpoint.h"
#include "tests/sim/quorum/quorum_world.h"
#include "tests/sim/seeds.h"

namespace hayward::sim {

class MajorityLoss {
 public:
  MajorityLoss(std::uint64_t seed, bool dynamic)
      : world_({.seed = seed, .voters = seed % 3 == 0 ? 5 : 3, .dynamic = dynamic}) {}

  void start_with_a_bare_majority() {
    world_.begin_drill();
    for (Id id = 1; id <= world_.options_.voters / 2; ++id) {
      world_.crash(at(id));
      if (coin()) isolate(id);
    }
    expect_writes();
  }

  void empty_voters_meet_the_survivor() {
    lose_the_majority();
    if (coin()) restart(survivor_);
    start_the_lost(true);
    expect_writes();
  }

  void the_survivor_comes_too_late() {
    lose_the_majority();
    remember(survivor_);
    isolate(survivor_);
    start_the_lost(true);
    pass(world_.pick(6000, 12'000));
    meet();
  }

  // Up to the end of the short epoch, both logs have the same epochs and offsets. A restarted survivor does not know
  // that its next batch is committed, so the second history looks like that of a later leader.
  void the_first_epoch_of_the_second_history_has_one_batch() {
    lose_the_majority(0);
    isolate(survivor_);
    start_the_lost(true);
    pass(12'000, [this] {
      const auto has_log = [this](const auto& entry) { return at(entry.first).log.flushed_end() > Offset{0}; };
      return std::ranges::all_of(world_.controllers_, has_log);
    });
    for (const auto& entry : world_.controllers_) {
      if (entry.first != survivor_) restart(entry.first);
    }
    pass(12'000);
    meet(true);
  }

  void the_old_majority_returns() {
    lose_the_majority();
    isolate(survivor_);
    recover_standalone();
    start_the_lost(false);
    pass(world_.pick(6000, 9000));
    meet();
    EXPECT_TRUE(at(survivor_).node->view().active);
    for (const auto& [id, each] : world_.controllers_) EXPECT_TRUE(id == survivor_ || !each->node->view().active) << id;
  }

  // R28. The stray's epoch is lower than that of the voters, the same, or higher.
  void a_stray_controller_is_in_the_bootstrap_list() {
    const Id stray = world_.options_.voters + 1;
    const core::NodeConfig config = world_.config_of(stray);
    for (const auto& entry : world_.controllers_) {
      auto& servers = entry.second->config.bootstrap_servers;
      for (Id id = 1; id <= stray; ++id) servers.push_back(world_.config_of(id).advertised.front());
    }
    world_.begin_drill();
    expect_writes();
    start_standalone(config, world_.pick(1, 8));

    if (coin()) leave_each_voter_alone_with(stray);  // the voters still have only their first epoch
    for (Id id = 1; id < stray; ++id) {
      restart(id);
      pass(4000);
      EXPECT_TRUE(all_follow_one_of(stray - 1)) << "after the restart of " << text(id);
    }
    leave_each_voter_alone_with(stray);
    EXPECT_FALSE(reported_);
  }

 private:
  // The stray may be in a crash loop, and then often leads without a high watermark.
  void leave_each_voter_alone_with(Id stray) {
    for (Id id = 1; id < stray; ++id) world_.crash(at(id));
    for (Id id = 1; id < stray; ++id) {
      world_.start(at(id));
      for (auto lives = coin() ? 0 : world_.pick(1, 100); lives > 0; --lives) end_a_life_of(stray);
      pass(6000);
    }
    EXPECT_TRUE(all_follow_one_of(stray - 1));
  }
  // Two histories are hardest to tell apart if an epoch of one ends where the other has a batch of that epoch. So many
  // lives end with their first batch.
  void end_a_life_of(Id id) {
    const Offset end = at(id).log.end();
    pass(200, [&, early = coin()] { return early && at(id).log.flushed_end() > end; });
    restart(id);
  }
  void start_standalone(const core::NodeConfig& config, std::int64_t epoch) {
    const Id id = config.node_id.value;
    world_.controllers_[id] = std::make_unique<QuorumWorld::Controller>(config, world_.prng_.next());
    const std::vector<core::Voter> voters{{config.node_id, config.directory_id, config.advertised, 0, 1}};
    core::WriteSnapshot snapshot{{Offset{0}, Epoch{0}}, 0, core::bootstrap_checkpoint(voters)};
    at(id).log.write_snapshot(std::move(snapshot), 0);
    at(id).log.take_completions(INT64_MAX);
    world_.start(at(id));
    while (at(id).node->view().epoch.value < epoch) end_a_life_of(id);
  }
  bool all_follow_one_of(Id voters) {
    const NodeId leader = at(1).node->view().leader;
    if (leader == no_node || leader.value > voters || !at(leader.value).node->view().active) return false;
    for (Id id = 2; id <= voters; ++id) {
      if (at(id).node->view().leader != leader) return false;
    }
    return true;
  }
  QuorumWorld::Controller& at(Id id) { return *world_.controllers_.at(id); }
  bool coin() { return world_.pick(0, 1) == 0; }
  void isolate(Id id) {
    for (const auto& entry : world_.controllers_) {
      world_.network_.block(id, entry.first);
      world_.network_.block(entry.first, id);
    }
  }
  void restart(Id id) {
    world_.crash(at(id));
    world_.start(at(id));
  }
  void expect_writes() {
    const std::uint64_t wanted = world_.counters_.acknowledged + static_cast<std::uint64_t>(world_.pick(10, 150));
    EXPECT_EQ(world_.run_until(60'000, "writes", [&] { return world_.counters_.acknowledged >= wanted; }),
              std::nullopt);
  }
  // Runs without the verdict of the oracle.
  void pass(std::int64_t for_ms, const std::function<bool()>& ends_early = [] { return false; }) {
    for (const std::int64_t end_ns = world_.now_ns_ + for_ms * ms; world_.now_ns_ < end_ns && !ends_early();) {
      world_.now_ns_ = std::min(world_.next_ns(), end_ns);
      world_.run_due_faults_and_repairs();
      if (world_.failure_ && world_.failure_->contains("two histories")) {
        reported_ = true;
        world_.failure_.reset();
      }
    }
    EXPECT_EQ(world_.failure_, std::nullopt);
  }

  // The only survivor has all committed records.
  void lose_the_majority(std::int64_t most_elections = 2) {
    world_.begin_drill();
    expect_writes();
    for (auto elections = world_.pick(0, most_elections); elections > 0 && world_.active() != nullptr; --elections) {
      restart(world_.active()->config.node_id.value);
      expect_writes();
    }
    do survivor_ = world_.any().config.node_id.value;
    while (at(survivor_).log.flushed_end().value < world_.oracle_.log().end());
    for (const auto& [id, each] : world_.controllers_) {
      if (id != survivor_) world_.crash(*each);
    }
    pass(world_.pick(3100, 6000));
  }
  void start_the_lost(bool empty) {
    for (const auto& [id, each] : world_.controllers_) {
      if (id == survivor_) continue;
      each->restart_ns = world_.now_ns_ + world_.pick(1, 300) * ms;
      if (!empty) continue;
      each->log = SimLog(world_.prng_.next());
      if (world_.options_.dynamic) world_.put_bootstrap_snapshot(*each);
      world_.oracle_.disk_replaced(id);
    }
  }
  void recover_standalone() {
    QuorumWorld::Controller& node = at(survivor_);
    world_.crash(node);
    node.config.directory_id = directory_of(100);
    const std::vector<core::Voter> voters{
        {node.config.node_id, node.config.directory_id, node.config.advertised, 0, 1}};
    Arena arena;
    auto batch = std::make_shared<EncodedBatch>();
    batch->base = batch->last = node.log.end();
    batch->epoch = Epoch{2000};
    batch->control = true;
    BatchBuilder builder(batch->base, batch->epoch, 0, BatchKind::control);
    add_control(builder, core::raft::to_record(voters, arena));
    batch->bytes = builder.finish();
    node.log.append(batch, world_.now_ns_);
    node.log.take_completions(INT64_MAX);
    world_.start(node);
  }

  void remember(Id id) {
    const Offset end = std::min(at(id).node->view().high_watermark, at(id).log.flushed_end());
    committed_[id] = at(id).log.batches();
    std::erase_if(committed_[id], [&](const BatchPtr& batch) { return batch->last >= end; });
    EXPECT_FALSE(committed_[id].empty());
  }
  // The two sides can reach each other again. Some nodes restart, and forget their high watermark.
  void meet(bool all_restart = false) {
    for (const auto& entry : world_.controllers_) remember(entry.first);
    world_.network_.unblock_all();
    for (int round = 0; round < 2; ++round) {
      for (const auto& entry : world_.controllers_) {
        if (coin() || all_restart) restart(entry.first);
      }
      pass(10'000);
    }
    const auto same = [](const BatchPtr& a, const BatchPtr& b) { return a->bytes == b->bytes; };
    const auto& survivors = at(survivor_).log.batches();
    for (const auto& [id, each] : world_.controllers_) {
      const auto& batches = each->log.batches();
      EXPECT_TRUE(std::ranges::mismatch(committed_[id], batches, same).in1 == committed_[id].end())
          << "R24: " << text(id) << " has lost committed records";
      const auto fork = std::ranges::mismatch(batches, survivors, same);
      EXPECT_TRUE(std::find_first_of(fork.in1, batches.end(), fork.in2, survivors.end(), same) == batches.end())
          << "R24: " << text(id) << " and the survivor have joined their histories";
    }
    EXPECT_TRUE(reported_) << "R24: no node reports the two histories";
  }

  QuorumWorld world_;
  Id survivor_ = 0;
  bool reported_ = false;
  std::map<Id, std::vector<BatchPtr>> committed_;
};

namespace {

void run_loss_drill(void (MajorityLoss::*drill)(), bool only_dynamic = false) {
  for (const std::uint64_t seed : Seeds::scaled(24)) {
    MajorityLoss loss(seed, only_dynamic || seed % 2 == 0);
    (loss.*drill)();
  }
}

TEST(LostMajority, ANewClusterStartsWithABareMajority) { run_loss_drill(&MajorityLoss::start_with_a_bare_majority); }
TEST(LostMajority, EmptyVotersYieldToTheSurvivor) { run_loss_drill(&MajorityLoss::empty_voters_meet_the_survivor); }
TEST(LostMajority, ALateSurvivorKeepsItsLog) { run_loss_drill(&MajorityLoss::the_survivor_comes_too_late); }
TEST(LostMajority, TheSameIdCanLeadTheSameEpochOfBothHistories) {
  for (const std::uint64_t seed : {157u, 170u, 192u}) {
    const SeedTrace trace(seed);
    MajorityLoss(seed, seed % 2 == 0).the_survivor_comes_too_late();
  }
}
TEST(LostMajority, AShortFirstEpochDoesNotHideTheSecondHistory) {
  run_loss_drill(&MajorityLoss::the_first_epoch_of_the_second_history_has_one_batch);
}
TEST(LostMajority, AnOldMajorityStaysApart) { run_loss_drill(&MajorityLoss::the_old_majority_returns, true); }
TEST(StrayController, DoesNotStopTheVoters) {
  run_loss_drill(&MajorityLoss::a_stray_controller_is_in_the_bootstrap_list, true);
}

}  // namespace
}  // namespace hayward::sim
