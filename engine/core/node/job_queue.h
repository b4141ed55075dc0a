// Decides which job gets the next step, and counts the work of a step. It knows nothing about the jobs themselves; see
// jobs.h for them.
// Runs on shard 0.
#pragma once

#include <algorithm>
#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace hayward::core {

// The most urgent job comes first.
enum class Job : std::uint8_t {
  undo,             // takes records out of the image that will not be committed by this node
  large_change,     // replays the records of one request, and then appends them
  replay,           // brings records of the log into the image
  download,         // loads a part of the leader's snapshot
  early_fences,     // decides whether a broker that seems to have crashed may be fenced
  broker_requests,  // queued requests of brokers
  no_op,            // writes the record that shows that the leader is alive
  broker_changes,   // fences, unfences or removes brokers with many partitions
  long_requests,    // requests that are handled in parts
  requests,         // all other queued requests
  snapshot,
  unclean_elections,
  hand_over,  // takes the leaderships away from demoted brokers
  preferred_elections,
  expired_tokens,
  survey,  // reads the image for the status page
  free_memory,
  count_,
};
inline constexpr std::size_t job_count = static_cast<std::size_t>(Job::count_);

class JobSet {
 public:
  bool has(Job job) const { return bits_[static_cast<std::size_t>(job)]; }
  void set(Job job, bool is_member = true) { bits_[static_cast<std::size_t>(job)] = is_member; }
  bool empty() const { return bits_.none(); }
  bool has_only(Job job) const { return has(job) && bits_.count() == 1; }

 private:
  std::bitset<job_count> bits_;
};

// What is left of one step. Jobs count in different units, so `per_step` says how many of them fill a whole step.
class StepBudget {
 public:
  bool spent() const { return left_ == 0; }
  std::size_t units(std::size_t per_step) const { return (left_ * per_step + whole - 1) / whole; }
  void charge(std::size_t used, std::size_t per_step) {
    left_ -= std::min(left_, (used * whole + per_step - 1) / per_step);
  }

 private:
  static constexpr std::size_t whole = std::size_t{1} << 20;
  std::size_t left_ = whole;
};

class JobQueue {
 public:
  StepBudget budget;  // of the present step
  JobSet due;         // the periodic jobs whose time has come
  JobSet waiting;     // the jobs that were ready at the end of the previous step

  // Removes the job that should run next from `ready`: the most urgent one, unless another has been skipped too often.
  std::optional<Job> take_next(JobSet& ready, std::size_t max_skipped) const {
    for (const std::size_t least : {max_skipped, std::size_t{0}}) {
      for (std::size_t i = 0; i < job_count; ++i) {
        const auto job = static_cast<Job>(i);
        if (!ready.has(job) || skipped_[i] < least) continue;
        ready.set(job, false);
        return job;
      }
    }
    return std::nullopt;
  }
  void ran(Job job) { skipped_[static_cast<std::size_t>(job)] = 0; }
  void skipped(Job job) { ++skipped_[static_cast<std::size_t>(job)]; }

 private:
  std::array<std::size_t, job_count> skipped_{};
};

}  // namespace hayward::core
