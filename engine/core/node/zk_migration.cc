// See zk_migration.h.
#include "engine/core/node/zk_migration.h"

#include "schemas/records/frame.h"
#include "schemas/records/zk_migration_state_record.h"

namespace hayward::core {

void ZkMigration::follow(Bytes value) {
  constexpr std::int8_t never_begun = 0, finished = 3;
  const auto frame = records::parse_frame(value);
  if (!frame || frame->type != records::RecordType::zk_migration_state) return;
  Arena arena;
  if (const auto record = records::decode_body<records::ZkMigrationStateRecord>(*frame, arena))
    is_unfinished_ = record->zk_migration_state != never_begun && record->zk_migration_state != finished;
}

}  // namespace hayward::core
