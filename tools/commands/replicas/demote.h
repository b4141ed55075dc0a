// The commands `demote` and `restore`, which set and remove the marks of a broker. The controller does the rest.
#pragma once

#include "tools/commands/replicas/session.h"

namespace hayward::tools::replicas {

// Waits until the broker leads only partitions that no other replica can lead. Throws Stop if it does not get there.
void demote(Session& session, NodeId broker);

// Throws Stop unless the broker is known to have neither a mark nor the cordon of a drain.
void restore(Session& session, NodeId broker);

}  // namespace hayward::tools::replicas
