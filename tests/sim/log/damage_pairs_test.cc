// A disk damages two files of a log for good. What can be recovered must be recovered (invariant S10): if an intact
// snapshot and the intact batches behind it still contain all records, the log must start and have them. Otherwise it
// must report the loss (S2). HAYWARD_SEEDS=n tries n logs.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "log/io/names.h"
#include "schemas/batch/format.h"
#include "tests/sim/log/world.h"
#include "tests/sim/seeds.h"
#ifdef HAYWARD_MUTANTS
#include "tests/mutants/mutant.h"
#endif

namespace hayward::sim {
namespace {

struct DamagePairs {
  std::uint64_t recovered = 0;
  std::uint64_t refused = 0;
  std::optional<std::string> violation;
};

enum class Harm : std::uint8_t {
  wrong_bit_in_batch,
  wrong_bit_in_early_batch,
  wrong_offset_below_snapshot,
  short_segment,
  missing_segment,
  wrong_bit_in_newest_snapshot,
  missing_newest_snapshot,
  wrong_bit_in_older_snapshot,
  empty_flush_mark,
  wrong_epoch_file,
  wrong_index,
  missing_quorum_state,
  wrong_quorum_state_copy,
  count_,
};

// The files of the log, and what the harms have left of them. Each batch has one record, and all have the same size.
class DamagedLog {
 public:
  DamagedLog(SimDisk& disk, Prng& prng, const std::set<core::SnapshotId>& snapshots, std::int64_t batches,
             std::int64_t batch_bytes)
      : disk_(disk),
        prng_(prng),
        snapshots_(snapshots),
        intact_snapshots_(snapshots),
        batches_(batches),
        batch_bytes_(batch_bytes) {
    std::vector<std::string> names;
    disk.list(path(""), names);
    for (const std::string& name : names) {
      if (const auto base = log::parse_segment_file_name(name, log::log_suffix)) bases_.insert(base->value);
    }
  }

  void inflict(Harm harm) {
    const core::SnapshotId newest = *snapshots_.rbegin(), older = *snapshots_.begin();
    const bool is_early = harm == Harm::wrong_bit_in_early_batch || harm == Harm::wrong_offset_below_snapshot;
    // The last few batches of the snapshot are the hardest to tell from those behind it.
    const std::int64_t below = is_early ? newest.end.value : batches_;
    const std::int64_t choices = is_early && prng_.chance(1, 2) ? std::min<std::int64_t>(below, 3) : below;
    const std::int64_t batch = below - 1 - static_cast<std::int64_t>(prng_.below(choices));
    const auto next = bases_.upper_bound(batch);
    const std::int64_t base = *std::prev(next), end = next == bases_.end() ? batches_ : *next;
    const std::string segment = log::segment_file_name(Offset{base}, log::log_suffix);
    const auto position = static_cast<std::size_t>((batch - base) * batch_bytes_) + prng_.below(batch_bytes_);
    switch (harm) {
      case Harm::wrong_bit_in_batch:
      case Harm::wrong_bit_in_early_batch:
        // No checksum covers the epoch of a batch.
        if (position % batch_bytes_ / 4 != batch_format::epoch_at / 4) flip(segment, position);
        else flip(segment, position + 8);
        return lose(batch + 1);
      case Harm::wrong_offset_below_snapshot:  // the last byte of the offset, which no checksum covers either
        flip(segment, static_cast<std::size_t>((batch - base) * batch_bytes_) + 7);
        return lose(batch + 1);
      case Harm::short_segment:
        if (disk_.exists(path(segment))) replace(segment, disk_.content(path(segment)).substr(0, position));
        return lose(end);
      case Harm::missing_segment: remove(segment); return lose(end);
      case Harm::wrong_bit_in_newest_snapshot: return spoil(newest);
      case Harm::wrong_bit_in_older_snapshot: return spoil(older);
      case Harm::missing_newest_snapshot:
        intact_snapshots_.erase(newest);
        return remove(log::snapshot_file_name(newest));
      case Harm::empty_flush_mark: has_mark_ = false; return replace(log::flush_mark_name, "");
      case Harm::wrong_epoch_file: return replace(log::epoch_checkpoint_name, "wrong");
      case Harm::wrong_index: return replace(log::segment_file_name(Offset{base}, log::index_suffix), "wrong index");
      case Harm::missing_quorum_state: has_state_ = false; return remove(log::quorum_state_name);
      case Harm::wrong_quorum_state_copy: has_copy_ = false; return replace(log::quorum_state_copy_name, "wrong");
      case Harm::count_: return;
    }
  }

  bool is_recoverable() const {
    const std::int64_t covered = intact_snapshots_.empty() ? 0 : intact_snapshots_.rbegin()->end.value;
    return lost_end_ <= covered && (has_state_ || has_copy_);
  }
  // Without the flush mark, a lost end of the log looks like an incomplete write.
  bool may_hide_loss() const { return !has_mark_ && lost_end_ == batches_; }
  Offset end() const { return Offset{batches_}; }
  const std::string& story() const { return story_; }

 private:
  static std::string path(std::string_view name) { return "/m/__cluster_metadata-0/" + std::string(name); }
  void lose(std::int64_t end) { lost_end_ = std::max(lost_end_, end); }
  void flip(const std::string& name, std::size_t position) {
    story_ += " [a wrong bit in byte " + std::to_string(position) + " of " + name + "]";
    SimFile* file = disk_.file(path(name));
    if (file != nullptr && position < file->size()) file->flip_bit(position, flips_++ + 3 * prng_.chance(1, 2));
  }
  void spoil(core::SnapshotId id) {
    intact_snapshots_.erase(id);
    flip(log::snapshot_file_name(id), batch_format::records_at + 150 + prng_.below(100));
  }
  void replace(std::string_view name, std::string_view content) {
    story_ += " [" + std::to_string(content.size()) + " bytes in " + std::string(name) + "]";
    disk_.put(path(name), content);
  }
  void remove(std::string_view name) {
    story_ += " [no " + std::string(name) + "]";
    disk_.unlink(path(name));
    const std::string other = path(log::partition_metadata_name);
    disk_.put(other, disk_.content(other));  // this syncs the directory
  }

  SimDisk& disk_;
  Prng& prng_;
  const std::set<core::SnapshotId> snapshots_;
  std::set<core::SnapshotId> intact_snapshots_;
  const std::int64_t batches_, batch_bytes_;
  std::set<std::int64_t> bases_;
  std::int64_t lost_end_ = 0;  // the end of the last damaged batch
  unsigned flips_ = 0;         // a second flip must not repair the first one
  bool has_mark_ = true, has_state_ = true, has_copy_ = true;
  std::string story_;
};

bool write_intact_log(LogWorld& world, Prng& prng) {
  world.options.segment_bytes = 1200 + static_cast<std::int64_t>(prng.below(3000));
  world.start_process();
  if (!world.boot()) return false;
  constexpr std::int32_t last_epoch = 3;
  world.persist(last_epoch, 2);
  const auto batches = static_cast<std::int64_t>(22 + prng.below(4));
  const auto older = static_cast<std::int64_t>(2 + prng.below(10));
  const auto newest = prng.chance(1, 3) ? batches : older + static_cast<std::int64_t>(1 + prng.below(batches - older));
  for (std::int32_t epoch = 1; world.alive() && world.end < batches;) {
    if (epoch < last_epoch && prng.chance(1, 12)) ++epoch;
    world.append(epoch, 1, 300);
    world.finish_writes();
    if (world.end == older || world.end == newest) world.snapshot(world.end, 300);
    world.finish_writes();
  }
  const bool closed = world.close();
  world.end_process(End::killed);
  return closed;
}

// The log is started twice, because the repairs of the first start must last.
std::optional<std::string> start_damaged_log(LogWorld& world, const DamagedLog& damaged, DamagePairs& totals) {
  for (int starts = 0; starts < 2; ++starts) {
    world.start_process();
    const bool booted = world.boot();
    core::LogState state;
    if (booted) state = world.log->state();
    const std::string wrong = booted ? world.check_only_written_batches(true) : "";
    world.end_process(End::power_cut);
    if (!wrong.empty()) return "S1: " + wrong;
    if (!damaged.is_recoverable()) {
      ++totals.refused;
      if (booted && !damaged.may_hide_loss()) return "S2: the log starts, although it has lost acknowledged data";
      return std::nullopt;
    }
    if (!booted) return "S10: the log does not start, although nothing is lost: " + world.refusal;
    if (state.end != damaged.end() || !state.quorum_state) return "S10: the log starts without intact data";
  }
  ++totals.recovered;
  return std::nullopt;
}

// Tries every pair of kinds of damage on one log. The seed chooses the log, and the places of the damage.
DamagePairs try_damage_pairs(std::uint64_t seed) {
  DamagePairs totals;
  Prng prng(seed);
  LogWorld world(seed);
  if (!write_intact_log(world, prng)) return {.violation = "the log cannot be written"};
  const SimDisk intact = world.disk;
  const std::int64_t batches = world.end, batch_bytes = std::ssize(world.stored_bytes()) / batches;
  for (int first = 0; first < static_cast<int>(Harm::count_); ++first) {
    for (int second = first; second < static_cast<int>(Harm::count_); ++second) {
      world.disk = intact;
      DamagedLog damaged(world.disk, prng, world.snapshots, batches, batch_bytes);
      damaged.inflict(static_cast<Harm>(first));
      damaged.inflict(static_cast<Harm>(second));
      totals.violation = start_damaged_log(world, damaged, totals);
      if (!totals.violation) continue;
      *totals.violation += ". The log ends at " + std::to_string(batches) + ". The snapshots end at " +
                           std::to_string(world.snapshots.begin()->end.value) + " and " +
                           std::to_string(world.snapshots.rbegin()->end.value) + ". The damage:" + damaged.story();
      return totals;
    }
  }
  return totals;
}

TEST(DamagePairs, WhatCanBeRecoveredIsRecovered) {
  std::uint64_t recovered = 0, refused = 0;
  for (const std::uint64_t seed : Seeds::scaled(24)) {
    const DamagePairs pairs = try_damage_pairs(seed);
    EXPECT_EQ(pairs.violation, std::nullopt);
    recovered += pairs.recovered;
    refused += pairs.refused;
  }
  EXPECT_GT(recovered, 0u);
  EXPECT_GT(refused, 0u);
}

#ifdef HAYWARD_MUTANTS
TEST(DamagePairs, TheSimulationDetectsTheMutant) {
  active_mutant = Mutant::loses_log_behind_snapshot;
  std::optional<std::string> violation;
  for (std::uint64_t seed = 1; seed <= 10 && !violation; ++seed) violation = try_damage_pairs(seed).violation;
  active_mutant = Mutant::none;
  EXPECT_TRUE(violation.value_or("").starts_with("S10:")) << violation.value_or("no violation");
}
#endif

}  // namespace
}  // namespace hayward::sim
