#include "tools/server/process/random_seed.h"

#include <sys/random.h>

#include "schemas/runtime/assert.h"

namespace hayward::tools {

std::uint64_t random_seed() {
  std::uint64_t seed = 0;
  HAYWARD_ASSERT(getrandom(&seed, sizeof seed, 0) == sizeof seed, "getrandom() returns 8 bytes");
  return seed;
}

}  // namespace hayward::tools
