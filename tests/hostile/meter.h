// Measures the costs of the tested code: the CPU time of this thread, and the memory from operator new, which this
// program replaces. With sanitizers, memory is not counted.
// Owner: the test.
#pragma once

#include <cstddef>
#include <cstdint>

namespace hayward::hostile {

struct Cost {
  double longest_ms = 0;       // CPU time of the longest measured section
  std::size_t peak_bytes = 0;  // since the reset, the most memory that measured sections held at one time
  std::size_t kept_bytes = 0;  // memory from measured sections that is not freed yet
  std::size_t allocations = 0;
};

// True in a build with sanitizers, which is several times slower and does not count memory.
extern const bool is_sanitized;

double thread_cpu_ms();

// Sets all costs to zero.
void reset_meter();
// Only the code between begin_measuring() and end_measuring() is measured. Memory that this code allocates counts until
// it is freed, even if other code frees it.
void begin_measuring();
void end_measuring();
Cost cost();

// If the measured code uses more than `bytes` of memory, the process ends with this exit code.
inline constexpr int too_much_memory = 77;
void limit_memory(std::size_t bytes);

}  // namespace hayward::hostile
