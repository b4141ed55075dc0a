// An assertion that also works in release builds: a programming error ends the process. Never use it for input from the
// network.
// Owner: schemas/runtime. Runs on any shard.
#pragma once

namespace hayward {

// Prints "assertion failed: EXPRESSION (NOTE) at FILE:LINE" on stderr and aborts.
[[noreturn]] void assertion_failed(const char* expression, const char* note, const char* file, int line);

}  // namespace hayward

// `note` describes the rule that is broken: the id of an invariant (docs/internals/invariants.md) or a few words.
#define HAYWARD_ASSERT(expression, note)                                       \
  do {                                                                         \
    if (!(expression)) [[unlikely]]                                            \
      ::hayward::assertion_failed(#expression, note, __FILE_NAME__, __LINE__); \
  } while (false)
