// Whether a broker can be stopped: each partition that has it in the ISR must keep min.insync.replicas without it.
#pragma once

#include "tools/lib/log_copy/backup.h"

namespace hayward::tools::explain {

// Reads the metadata of a running quorum, and throws recovery::Stop if that fails. Returns nullopt if `id` is not a
// registered broker. `min_in_files` is min.insync.replicas from the brokers' own files, or 0 if it is not known.
std::optional<Verdict> may_stop_broker(const recovery::BackupOptions& source, const QuorumView& view, NodeId id,
                                       int min_in_files);

}  // namespace hayward::tools::explain
