// The switch of each mutation that mutations.py puts into a copy of the sources. HAYWARD_MUTATION is the number of the
// active mutation. If HAYWARD_REACHED names a file, the number of each mutation that a process reaches is added to it.
#pragma once

#include <cstdio>
#include <cstdlib>
#include <string>

namespace hayward::test {

inline bool reach_mutation(int number) {
  const char* reached = std::getenv("HAYWARD_REACHED");
  if (std::FILE* file = reached != nullptr ? std::fopen(reached, "ae") : nullptr) {
    std::fprintf(file, "%d\n", number);
    std::fclose(file);
  }
  const char* active = std::getenv("HAYWARD_MUTATION");
  return active != nullptr && active == std::to_string(number);
}

template <int Number>
bool mutated() {
  static const bool active = reach_mutation(Number);
  return active;
}

}  // namespace hayward::test
