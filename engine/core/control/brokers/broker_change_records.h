// Adds the records that a change of a broker's state needs: its registration change and the changes of its partitions.
// Heartbeats, expired leases, registration and unregistration use these functions. All of them look at the image as it
// is before the new records, and one call adds at most one record for each partition.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <cstdint>
#include <span>

#include "engine/core/control/brokers/pending_broker_changes.h"
#include "engine/core/control/request/context.h"
#include "engine/core/image/cluster.h"
#include "engine/core/image/record_list.h"
#include "engine/core/types.h"

namespace hayward::core {

// Removes `brokers` from all ISRs and from leadership, and elects none of them. The ids must be in ascending order.
void remove_from_isrs(const HandlerContext& context, std::span<const NodeId> brokers, RecordList& records);

// Removes `broker` from the ISRs and leadership of the partitions that it stores in one of `dirs`.
void remove_from_isrs(const HandlerContext& context, NodeId broker, std::span<const DirectoryId> dirs,
                      RecordList& records);

// Removes `brokers` from all ISRs, then fences them.
void fence(const HandlerContext& context, std::span<const BrokerIncarnation> brokers, RecordList& records);

// Adds only the record that fences `broker`, without partition changes.
void add_fence_record(BrokerIncarnation broker, RecordList& records);

// Unfences `broker`, then elects leaders for partitions that have none. The broker cannot lead partitions that it
// stores in one of `offline_dirs`.
void unfence(const HandlerContext& context, BrokerIncarnation broker, std::span<const DirectoryId> offline_dirs,
             RecordList& records);

// Adds only the record that unfences `broker`, without partition changes.
void add_unfence_record(BrokerIncarnation broker, RecordList& records);

// Adds the record that begins the controlled shutdown, unless it has already begun. The caller must also call
// remove_from_isrs().
void add_controlled_shutdown_record(const BrokerRegistration& broker, RecordList& records);

// Adds the record that removes the offline directories `dirs` (ascending) from the broker's registration. If all
// directories are offline, the record has an empty list. This means "no change", so the registration keeps its
// directories, as in Kafka.
void add_offline_dirs_record(const HandlerContext& context, const BrokerRegistration& broker,
                             std::span<const DirectoryId> dirs, RecordList& records);

// Adds the record that removes the broker's registration. The next broker with this id would inherit the marks
// (marks.h) and the cordon of a drain, so records that remove them come first. A broker that is active and has replicas
// keeps them: it was probably unregistered by mistake, and returns with the same disks.
void add_unregister_records(const HandlerContext& context, BrokerIncarnation broker, RecordList& records);

// Prepares the registration of a new incarnation: removes the old one from all ISRs and, after an unclean shutdown with
// eligible leader replicas (ELR) enabled, from all ELRs. If more partitions must change than one event may change, the
// function adds no record and returns the change that must be completed before the broker can register.
BrokerChangeKind remove_old_incarnation(const HandlerContext& context, NodeId broker, bool clean_shutdown,
                                        RecordList& records);

}  // namespace hayward::core
