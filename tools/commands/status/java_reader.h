// Completes the report about Java's controller. The leader describes the quorum. No request to a controller lists
// brokers or partitions, so they are read from a temporary copy of the metadata log, as in `hayward explain`.
#pragma once

#include <memory>

#include "tools/commands/status/report.h"
#include "tools/lib/log_copy/private_copy.h"

namespace hayward::tools::status {

class JavaReader {
 public:
  // What cannot be read stays unknown, and the report says why.
  void complete(Report& report, const LeaderSearchOptions& options);

 private:
  void add_metadata(Report& report, const recovery::BackupOptions& source);

  std::unique_ptr<recovery::PrivateCopy> copy_;  // is kept, so that `status --watch` fetches only new records
};

}  // namespace hayward::tools::status
