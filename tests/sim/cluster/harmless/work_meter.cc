// See work_meter.h.
#include "tests/sim/cluster/harmless/work_meter.h"

#include <algorithm>
#include <cstdlib>
#include <new>
#include <variant>

// A sanitizer needs its own operator new, and reports each allocation to a hook instead.
#if defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define HAYWARD_ALLOCATION_HOOK
#endif
#endif

namespace hayward::sim {
namespace {

constinit std::uint64_t allocations = 0;

// An allocation stands for the work around it, too, such as the search for its place in a large tree.
constexpr std::uint64_t ns_per_allocation = 1000;
constexpr std::uint64_t ns_per_emitted_byte = 1;
// The fixed work of a step does not grow with the state, so it must not be scaled. Rounding down removes it.
constexpr std::uint64_t precision_ns = 10'000'000;

std::uint64_t emitted_bytes(const core::Effects& effects) {
  std::uint64_t bytes = 0;
  for (const core::Effect& effect : effects) {
    if (const auto* reply = std::get_if<core::Reply>(&effect)) bytes += reply->bytes.size();
    if (const auto* append = std::get_if<core::Append>(&effect)) bytes += append->batch->bytes.size();
  }
  return bytes;
}

}  // namespace

void scale_limits(core::NodeConfig& config) {
  for (std::size_t* limit : {&config.records_per_step, &config.partitions_per_slice, &config.records_per_whole_fence,
                             &config.partitions_per_scan, &config.snapshot_slice_entries, &config.resources_per_step,
                             &config.tokens_per_step, &config.freed_per_step, &config.max_uncommitted_records})
    *limit = std::max<std::size_t>(*limit / work_scale, 1);
  config.snapshot_bytes /= static_cast<std::int64_t>(work_scale);
  config.fetch_max_bytes /= static_cast<std::int32_t>(work_scale);
  // The simulated clock stands still within an iteration of the loop, so it cannot end a series of steps.
  config.steps_per_iteration = 1;
}

void WorkMeter::begin_step() { allocations_before_ = allocations; }

std::int64_t WorkMeter::end_step(const core::Effects& effects) const {
  const std::uint64_t real_ns =
      (allocations - allocations_before_) * ns_per_allocation + emitted_bytes(effects) * ns_per_emitted_byte;
  return static_cast<std::int64_t>(real_ns * work_scale / precision_ns * precision_ns);
}

}  // namespace hayward::sim

#ifdef HAYWARD_ALLOCATION_HOOK
extern "C" void __sanitizer_malloc_hook(const volatile void*, std::size_t) { ++hayward::sim::allocations; }
#else
void* operator new(std::size_t size) {
  ++hayward::sim::allocations;
  void* block = std::malloc(size);
  if (block == nullptr) std::abort();
  return block;
}
void* operator new[](std::size_t size) { return operator new(size); }
void operator delete(void* block) noexcept { std::free(block); }
void operator delete[](void* block) noexcept { std::free(block); }
void operator delete(void* block, std::size_t) noexcept { std::free(block); }
void operator delete[](void* block, std::size_t) noexcept { std::free(block); }
#endif
