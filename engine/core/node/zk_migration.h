// During a migration from ZooKeeper, the active controller also writes to ZooKeeper and serves its brokers. Hayward
// cannot do that, so it takes no part in a quorum whose last ZkMigrationStateRecord says that the migration goes on.
// Earlier records do not count, because the log of a finished migration still has them.
// Runs on shard 0.
#pragma once

#include "schemas/runtime/bytes.h"

namespace hayward::core {

inline constexpr const char* unfinished_migration =
    "the migration from ZooKeeper is not finished, and Hayward does not write to ZooKeeper. Finish it with the "
    "controllers of Kafka 3.9 first";

class ZkMigration {
 public:
  // Call this with the value of each metadata record, in the order of the log.
  void follow(Bytes value);
  bool is_unfinished() const { return is_unfinished_; }

 private:
  bool is_unfinished_ = false;
};

}  // namespace hayward::core
