// Simulates quorums of 1 to 5 controllers with random faults. After every event an oracle checks the invariants of raft
// and of the controller. After the faults have ended, the quorum must recover. HAYWARD_SEED=n runs only this seed,
// HAYWARD_SEEDS=n runs the seeds 1 to n, and HAYWARD_TRACE=1 prints the story.
#include <gtest/gtest.h>

#include <map>
#include <utility>

#include "tests/sim/quorum/quorum_world.h"
#include "tests/sim/seeds.h"

namespace hayward::sim {
namespace {

QuorumWorld::Options options_of(std::uint64_t seed) {
  constexpr int sizes[] = {3, 3, 5, 3, 2, 3, 4, 5, 1, 3};
  QuorumWorld::Options options;
  options.seed = seed;
  options.voters = sizes[seed % std::size(sizes)];
  options.dynamic = seed / 10 % 2 == 1;
  options.changing = options.dynamic && seed % 2 == 0;
  if (seed % 3 == 0) options.snapshot_bytes = 5000;
  // Java's controllers have no fast failover, and operators can turn it off.
  if (seed % 7 == 0) options.fast_failover_up_to = 3;
  if (seed % 7 >= 5) options.fast_failover_up_to = 0;
  return options;
}

class RandomFaults final : public QuorumWorld {
 public:
  explicit RandomFaults(std::uint64_t seed) : QuorumWorld(options_of(seed)) {}

  void run() {
    plan(pick(2000, 4000), [this] {
      make_fault();
      if (options_.changing) change_voters();
    });
    pass(40'000);

    healing_ = true;
    for (Machine* each : all()) {
      pause(*each, 0);
      hang_disk(*each, 0);
    }
    run_plan_now();
    const std::uint64_t written = client().acknowledged();
    pass(20'000);
    ASSERT_GT(client().acknowledged(), written + 20) << "V1: no controller accepts writes after the faults have ended";
    ASSERT_TRUE(is_healthy()) << "V1, V4: a controller does not follow the leader, or lags behind it";
  }

 private:
  // How many of 1000 requests between controllers have each fault.
  struct BadNetwork {
    std::uint64_t losses = 0;
    std::uint64_t duplicates = 0;
    std::uint64_t resets = 0;
  };

  void happens(const std::string& fault, const Machine& machine) {
    story_.count(fault);
    story_.tell("FAULT: " + fault + ": " + text(machine.id()));
  }

  void make_fault() {
    if (healing_) return;
    plan(pick(200, 4000), [this] { make_fault(); });
    Machine& machine = any_machine();
    switch (pick(0, 8)) {
      case 0:
      case 1:
        if (!machine.exists()) return;
        happens("crash", machine);
        crash(machine);
        return start_after(machine, pick(50, 5000));
      case 2: happens("pause", machine); return pause(machine, pick(100, 6000));
      case 3: partition(machine); return plan_repair();
      case 4:
        happens("bad network", machine);
        bad_ = {.losses = prng_.below(301), .duplicates = prng_.below(201), .resets = prng_.below(201)};
        network_.max_latency_ns = pick(1, 400) * ms;
        return plan_repair();
      case 5: {
        happens("slow disk", machine);
        const std::int64_t min_ms = pick(1, 50);
        set_sync_time(machine, min_ms, pick(51, 1500));
        return plan_repair();
      }
      case 6: happens("stop", machine); return machine.stop();
      case 7: happens("hanging disk", machine); return hang_disk(machine, pick(500, 10'000));
      default:
        if (const Machine* active = active_controller()) client().transfer(view_of(*active).epoch, machine.id());
    }
  }

  void partition(const Machine& one) {
    unblock_all();
    const std::int64_t shape = pick(0, 3);
    happens(shape < 2 ? "partition" : "one-way partition", one);
    for (const Machine* other : shape == 1 ? std::vector{&any_machine()} : all_but(one)) {
      if (shape != 2) block(one, *other);
      if (shape != 3) block(*other, one);
    }
  }

  // Only the latest plan counts, so that faults can add up.
  void plan_repair() {
    plan(pick(500, 8000), [this, number = ++repairs_] {
      if (number != repairs_) return;
      unblock_all();
      bad_ = {};
      network_.max_latency_ns = ms / 2;
      for (Machine* each : all()) set_sync_time(*each, 0, 1);
    });
  }

  // Adds or removes a random voter, often before the previous change is committed. The leader refuses impossible
  // changes.
  void change_voters() {
    if (healing_) return;
    plan(pick(0, 2) == 0 ? pick(1, 50) : pick(500, 4000), [this] { change_voters(); });
    const Id id = any_machine().id();
    if (pick(0, 2) == 0) client().remove_voter(id);
    else client().add_voter(id, coin());
  }

  void after(Machine& machine, const core::Event* event, const core::Effects& effects) override {
    QuorumWorld::after(machine, event, effects);
    if (const auto* reply = std::get_if<core::PeerReply>(event)) {
      const auto sent = sent_ns_.extract({machine.id(), reply->token});
      if (reply->refused) story_.count("refused connection");
      else if (reply->failed && sent && clock_.now_ns() - sent.mapped() >= 2000 * ms) story_.count("timeout");
    }
    for (const core::Effect& effect : effects) {
      if (const auto* request = std::get_if<core::SendToPeer>(&effect)) disturb_request(machine, *request);
    }
  }

  void disturb_request(const Machine& sender, const core::SendToPeer& request) {
    sent_ns_[{sender.id(), request.token}] = clock_.now_ns();
    auto from = static_cast<Host>(sender.id());
    auto to = static_cast<Host>(id_of(request));
    if (network_.is_cut(from, to)) return;
    if (prng_.chance(bad_.duplicates, 1000)) {
      story_.count("duplicate");
      client().repeat(sender.id(), request);
    }
    if (prng_.chance(bad_.resets, 1000)) {
      story_.count("reset");
      plan(pick(0, network_.max_latency_ns / ms), [this, from, to] { network_.reset(from, to); });
    }
    if (prng_.chance(bad_.losses, 1000)) {
      // TCP sends a lost request or response again, but that may take longer than the request's timeout.
      story_.count("lost packet");
      if (coin()) std::swap(from, to);
      network_.cut(from, to);
      plan(std::int64_t{200} << pick(0, 4), [this, from, to] { network_.heal(from, to); });
    }
  }

  BadNetwork bad_;
  std::map<std::pair<Id, std::uint64_t>, std::int64_t> sent_ns_;  // of the open requests, by sender and token
  int repairs_ = 0;
  bool healing_ = false;
};

TEST(QuorumSim, InvariantsHoldOverManySeeds) {  // cases.md rows 65, P1, P3, P4, P5, P11 and P12
  const Seeds seeds = Seeds::scaled(440);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    RandomFaults world(seed);
    ASSERT_NO_FATAL_FAILURE(world.run());
    for (const auto& [what, times] : world.tally()) all[what] += times;
  }
  if (!seeds.are_enough()) return;
  // The Judge counts each election as R1, and each truncation as R8.
  for (const char* what : {"crash", "pause", "partition", "one-way partition", "bad network", "slow disk", "stop", "R1",
                           "R8", "refused connection", "timeout", "duplicate", "reset", "lost packet", "refused write",
                           "added voter", "removed voter", "hanging disk", "transfer"})
    EXPECT_GT(all[what], 0u) << what;
  RecordProperty("elections", static_cast<int>(all["R1"]));
  RecordProperty("truncations", static_cast<int>(all["R8"]));
}

// Seeds that fail if a bug of the past comes back.
TEST(QuorumSim, SeedsThatFailedInThePastSucceed) {
  for (const std::uint64_t seed : Seeds::of({
           14ull,  // R14: a leader changed the voters before the previous change was committed
       })) {
    RandomFaults(seed).run();
  }
}

TEST(QuorumSim, TheSameSeedGivesTheSameTrace) {
  const auto hash_of = [](std::uint64_t seed) {
    RandomFaults world(seed);
    world.run();
    return world.trace_hash();
  };
  EXPECT_EQ(hash_of(3), hash_of(3));
  EXPECT_NE(hash_of(3), hash_of(5));
}

}  // namespace
}  // namespace hayward::sim
