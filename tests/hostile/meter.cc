// See meter.h. Each allocated block begins with a header that contains its size and whether it is counted.
#include "tests/hostile/meter.h"

#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <new>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define HAYWARD_COUNT_MEMORY 0
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define HAYWARD_COUNT_MEMORY 0
#endif
#endif
#ifndef HAYWARD_COUNT_MEMORY
#define HAYWARD_COUNT_MEMORY 1
#endif

namespace hayward::hostile {
namespace {

constinit double longest_ms = 0;
constinit bool measuring = false;
constinit std::size_t held = 0;         // bytes in blocks that were allocated in measured sections
constinit std::size_t held_before = 0;  // value of `held` at the last reset
constinit std::size_t peak = 0;         // highest value of `held`
constinit std::size_t most = SIZE_MAX;
constinit std::size_t allocations = 0;
constinit double begun_ms = 0;

}  // namespace

double thread_cpu_ms() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) * 1e3 + static_cast<double>(time.tv_nsec) / 1e6;
}

void reset_meter() {
  longest_ms = 0;
  allocations = 0;
  held_before = peak = held;
}

void begin_measuring() {
  measuring = true;
  begun_ms = thread_cpu_ms();
}

void end_measuring() {
  longest_ms = std::max(longest_ms, thread_cpu_ms() - begun_ms);
  measuring = false;
}

Cost cost() { return {longest_ms, peak - held_before, held - std::min(held, held_before), allocations}; }

void limit_memory(std::size_t bytes) { most = bytes; }

const bool is_sanitized = HAYWARD_COUNT_MEMORY == 0;

#if HAYWARD_COUNT_MEMORY
namespace {

struct alignas(std::max_align_t) Head {
  std::size_t size;
  bool counts;
};

void* allocate(std::size_t size) {
  auto* head = static_cast<Head*>(std::malloc(sizeof(Head) + size));
  if (head == nullptr) ::_exit(too_much_memory);
  *head = {size, measuring};
  if (measuring) {
    ++allocations;
    held += size;
    peak = std::max(peak, held);
    if (held > most) ::_exit(too_much_memory);
  }
  return head + 1;
}

void release(void* block) {
  if (block == nullptr) return;
  Head* head = static_cast<Head*>(block) - 1;
  if (head->counts) held -= head->size;
  std::free(head);
}

}  // namespace
#endif

}  // namespace hayward::hostile

#if HAYWARD_COUNT_MEMORY
void* operator new(std::size_t size) { return hayward::hostile::allocate(size); }
void* operator new[](std::size_t size) { return hayward::hostile::allocate(size); }
void operator delete(void* block) noexcept { hayward::hostile::release(block); }
void operator delete[](void* block) noexcept { hayward::hostile::release(block); }
void operator delete(void* block, std::size_t) noexcept { hayward::hostile::release(block); }
void operator delete[](void* block, std::size_t) noexcept { hayward::hostile::release(block); }
#endif
