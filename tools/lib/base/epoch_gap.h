// The gap in the epochs that `hayward recover` leaves, and by which `hayward quorum status` recognizes a recovery.
#pragma once

#include <cstdint>

namespace hayward::tools {

// Lost voters may have used epochs that no copy of the log knows. So `hayward recover` leaves at least so many out.
inline constexpr std::int32_t recovery_epoch_gap = 1000;

}  // namespace hayward::tools
