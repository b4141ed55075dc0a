// Appends batches from the leader to this node's log. Checks each batch, and does not change its bytes.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include "schemas/runtime/bytes.h"

namespace hayward::core::raft {

struct Context;

// Appends all complete batches in `records`, which must begin at the end of this log. An incomplete batch at the end is
// ignored; the next fetch brings it again. Logs the first invalid batch. Returns false if no batch was appended.
bool append_from_leader(Context& context, Bytes records);

}  // namespace hayward::core::raft
