// Tells the registrations of Hayward's controllers from those of Java's. An incarnation id is a UUID. Java's have
// version 4 (random), and Hayward's version 8 (custom). Kafka only compares these ids, but earlier
// releases of Hayward in the same quorum read the version.
#pragma once

#include "schemas/runtime/ids.h"

namespace hayward::core {

constexpr IncarnationId hayward_incarnation(Uuid random) {
  return IncarnationId{Uuid{(random.hi & ~0xF000ull) | 0x8000ull, random.lo}};
}

constexpr bool is_hayward(IncarnationId id) { return hayward_incarnation(id.value) == id; }

}  // namespace hayward::core
