// See slowness.h.
#include "tests/hostile/slowness.h"

#include <algorithm>
#include <map>
#include <string>

#include "tests/hostile/meter.h"

namespace hayward::hostile {
namespace {

constexpr double usual_ms = 10;  // on the machine of docs/reference/performance.md, when it is quiet

// Like a large request, this work allocates many small objects, compares texts and follows pointers.
double time_fixed_work_ms() {
  constexpr unsigned entries = 30'000;
  const double begun_ms = thread_cpu_ms();
  std::map<std::string, unsigned> counts;
  for (unsigned i = 0; i < entries; ++i) ++counts["a name that needs the heap " + std::to_string(i * 7919 % entries)];
  return thread_cpu_ms() - begun_ms;
}

}  // namespace

double measure_slowness() {
  if (is_sanitized) return 1;  // the limits for sanitizers are wide enough for every machine
  const double fastest_ms = std::min({time_fixed_work_ms(), time_fixed_work_ms(), time_fixed_work_ms()});
  return std::max(fastest_ms / usual_ms, 1.0);
}

}  // namespace hayward::hostile
