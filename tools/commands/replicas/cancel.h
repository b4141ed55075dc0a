// The command `cancel`: it ends the moves of `hayward replicas`, and removes their throttles. With --force, it does the
// same for those of other tools. The marks of brokers stay.
#pragma once

#include "tools/commands/replicas/session.h"

namespace hayward::tools::replicas {

// Throws Stop if a move cannot be cancelled, or a throttle may be left.
void cancel(Session& session);

}  // namespace hayward::tools::replicas
