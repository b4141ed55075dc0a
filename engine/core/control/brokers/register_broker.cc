// See register_broker.h.
#include "engine/core/control/brokers/register_broker.h"

#include <algorithm>
#include <set>

#include "engine/core/control/brokers/broker_change_records.h"
#include "engine/core/control/brokers/pending_broker_changes.h"
#include "engine/core/control/brokers/registration_checks.h"
#include "engine/core/image/image.h"
#include "engine/core/image/record_list.h"
#include "schemas/records/register_broker_record.h"

namespace hayward::core {
namespace {

using messages::BrokerRegistrationRequest;
using records::RegisterBrokerRecord;

constexpr std::int16_t first_version_with_previous_epoch = 3;

// After a crash, a process with the same log directories is the successor of the old one, because Kafka locks them. It
// may have more directories than the registration, which lacks those that have failed.
bool lease_keeps_out(const BrokerLives& lives, const BrokerRegistration& old,
                     const BrokerRegistrationRequest& request) {
  const BrokerLife& life = lives.of({old.id, old.epoch});
  if (life.stage != Stage::fenced_early || !life.crash->replaceable || old.log_dirs.empty()) return life.has_lease();
  const std::set<DirectoryId> dirs(request.log_dirs.begin(), request.log_dirs.end());
  return !std::ranges::all_of(old.log_dirs, [&](DirectoryId dir) { return dirs.contains(dir); });
}

ErrorCode check(const HandlerContext& context, const BrokerLives& lives, std::int16_t kraft_version,
                const BrokerRegistrationRequest& request, MetadataVersion version) {
  if (request.cluster_id != context.config.cluster_id) return ErrorCode::inconsistent_cluster_id;
  if (request.broker_id < NodeId{0}) return ErrorCode::invalid_request;
  if (has_too_many_items(request)) return ErrorCode::invalid_registration;
  const BrokerRegistration* existing = context.image.cluster().broker(request.broker_id);
  // A new incarnation must wait until the lease of the old one has ended (invariant L7) and the old one is removed from
  // all ISRs.
  if (existing != nullptr && existing->incarnation_id != request.incarnation_id &&
      (lease_keeps_out(lives, *existing, request) || is_being_removed_from_isrs(context, existing->id))) {
    return ErrorCode::duplicate_broker_registration;
  }
  if (request.is_migrating_zk_broker) return ErrorCode::broker_id_not_registered;
  if (version.directory_assignment()) {
    if (const ErrorCode error = check_log_dirs(context.image.cluster(), request); error != ErrorCode::none)
      return error;
  }
  if (const ErrorCode error = check_listeners(request); error != ErrorCode::none) return error;
  return check_features(context.image.features(), kraft_version, request);
}

RegisterBrokerRecord make_record(Arena& arena, const BrokerRegistrationRequest& request, MetadataVersion version) {
  RegisterBrokerRecord record;
  record.broker_id = request.broker_id;
  record.incarnation_id = request.incarnation_id;
  record.rack = request.rack;
  copy_listeners(arena, request.listeners, record.end_points);
  copy_features(arena, request.features, record.features);
  if (version.directory_assignment()) record.log_dirs = request.log_dirs;
  return record;
}

// After a clean shutdown, a broker sends its previous epoch. After an unclean shutdown it does not know this epoch.
bool was_shut_down_cleanly(const HandlerContext& context, const BrokerRegistration* existing,
                           const BrokerRegistrationRequest& request) {
  return context.request.api_version >= first_version_with_previous_epoch && existing != nullptr &&
         existing->epoch == request.previous_broker_epoch;
}

// A broker reports a clean shutdown only if each of its directories has the file that says so. If that is true of a new
// directory, it is a copy. But a directory that was merely left out has none.
std::vector<DirectoryId> copied_after_clean_shutdown(const BrokerRegistration& old,
                                                     const BrokerRegistrationRequest& request) {
  const std::set<DirectoryId> present(request.log_dirs.begin(), request.log_dirs.end());
  if (present.size() < old.log_dirs.size()) return {};
  std::vector<DirectoryId> gone = old.log_dirs;
  std::erase_if(gone, [&](DirectoryId directory) { return present.contains(directory); });
  return gone;
}

// The registered directories whose logs the new process has, in their old place or in a copy.
std::vector<DirectoryId> kept_by_successor(const HandlerContext& context, const BrokerRegistrationRequest& request) {
  const BrokerRegistration* old = context.image.cluster().broker(request.broker_id);
  if (old == nullptr) return {};
  std::vector<DirectoryId> kept;
  if (was_shut_down_cleanly(context, old, request)) kept = copied_after_clean_shutdown(*old, request);
  const std::set<DirectoryId> present(request.log_dirs.begin(), request.log_dirs.end());
  for (const DirectoryId directory : old->log_dirs) {
    if (present.contains(directory)) kept.push_back(directory);
  }
  return kept;
}

}  // namespace

RegisterBrokerOutcome register_broker(const HandlerContext& context, const BrokerLives& lives,
                                      std::int16_t kraft_version, const BrokerRegistrationRequest& request,
                                      RecordList& records) {
  RegisterBrokerOutcome outcome;
  outcome.response.error_code = check(context, lives, kraft_version, request, records.metadata_version());
  if (outcome.response.error_code == ErrorCode::duplicate_broker_registration)
    outcome.copied_directories = kept_by_successor(context, request);
  if (outcome.response.error_code != ErrorCode::none) return outcome;

  const BrokerRegistration* existing = context.image.cluster().broker(request.broker_id);
  RegisterBrokerRecord record = make_record(context.arena, request, records.metadata_version());
  outcome.new_incarnation = existing == nullptr || existing->incarnation_id != request.incarnation_id;
  if (outcome.new_incarnation) {
    record.broker_epoch = BrokerEpoch{context.next_offset.value};  // always higher than earlier epochs (invariant C8)
    const bool clean = was_shut_down_cleanly(context, existing, request);
    outcome.work = remove_old_incarnation(context, request.broker_id, clean, records);
    if (outcome.work != BrokerChangeKind::none) {
      if (existing != nullptr) outcome.previous_epoch = existing->epoch;
      outcome.new_incarnation = false;
      outcome.copied_directories = kept_by_successor(context, request);
      outcome.response.error_code = ErrorCode::duplicate_broker_registration;
      return outcome;
    }
    if (clean) outcome.copied_directories = copied_after_clean_shutdown(*existing, request);
  } else {
    record.broker_epoch = existing->epoch;
    record.fenced = existing->fenced;
    record.in_controlled_shutdown = existing->in_controlled_shutdown;
  }
  records.add(record);
  outcome.response.broker_epoch = record.broker_epoch;
  return outcome;
}

}  // namespace hayward::core
