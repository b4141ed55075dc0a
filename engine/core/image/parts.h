// All parts of the metadata state. Image owns one ImageParts; replay, undo and snapshots work on it.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include "engine/core/image/cluster.h"
#include "engine/core/image/configs.h"
#include "engine/core/image/features.h"
#include "engine/core/image/quotas.h"
#include "engine/core/image/role_changes.h"
#include "engine/core/image/security.h"
#include "engine/core/image/topics.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

struct ImageParts {
  Features features;
  Cluster cluster;
  Topics topics;
  DirectoryPool directories;
  Configs configs;
  ClientQuotas client_quotas;
  ProducerIds producer_ids;
  Acls acls;
  Scram scram;
  DelegationTokens delegation_tokens;
  Offset transaction_start = no_offset;  // offset of the BeginTransactionRecord; -1 if no transaction is open
  RoleChanges role_changes;
};

}  // namespace hayward::core
