// A place in the metadata log. The time is that of the leader's clock.
#pragma once

#include <cstdint>

#include "schemas/runtime/ids.h"

namespace hayward::tools {

struct Stamp {
  Offset offset = no_offset;
  std::int64_t time_ms = 0;
};

}  // namespace hayward::tools
