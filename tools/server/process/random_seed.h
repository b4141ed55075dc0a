// The only source of real randomness. Seeds and ids are created here and passed on, so everything else is
// deterministic.
// Owner: tools. Runs at start-up.
#pragma once

#include <cstdint>

namespace hayward::tools {

// 64 random bits from the kernel.
std::uint64_t random_seed();

}  // namespace hayward::tools
