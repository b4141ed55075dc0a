// See broker_heartbeat.h.
#include "engine/core/control/brokers/broker_heartbeat.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "engine/core/control/brokers/broker_change_records.h"
#include "engine/core/control/partitions/eligibility.h"
#include "engine/core/image/image.h"
#include "engine/core/image/record_list.h"
#include "schemas/records/broker_registration_change_record.h"

namespace hayward::core {
namespace {

using messages::BrokerHeartbeatRequest;
using messages::BrokerHeartbeatResponse;

enum class ControlState : std::uint8_t { fenced, unfenced, controlled_shutdown, shutdown_now };

// A heartbeat request, and everything else that its result depends on.
struct Heartbeat {
  const HandlerContext& context;
  const BrokerLives& lives;
  const BrokerHeartbeatRequest& request;
  const BrokerRegistration& broker;
  const BrokerLife& life;  // before this heartbeat

  BrokerIncarnation incarnation() const { return {broker.id, broker.epoch}; }
  bool caught_up(Offset offset) const { return offset >= broker.register_offset; }
  bool leads() const { return !context.image.topics().led_by(broker.id).empty(); }
};

ControlState current_state(const Heartbeat& heartbeat) {
  if (heartbeat.life.in_controlled_shutdown()) return ControlState::controlled_shutdown;
  return heartbeat.broker.fenced ? ControlState::fenced : ControlState::unfenced;
}

ControlState next_if_fenced(const Heartbeat& heartbeat) {
  const BrokerHeartbeatRequest& request = heartbeat.request;
  if (request.want_shut_down) return ControlState::shutdown_now;
  const bool unfence = !request.want_fence && heartbeat.caught_up(request.current_metadata_offset);
  return unfence ? ControlState::unfenced : ControlState::fenced;
}

ControlState next_if_unfenced(const Heartbeat& heartbeat) {
  const BrokerHeartbeatRequest& request = heartbeat.request;
  if (request.want_fence) return request.want_shut_down ? ControlState::shutdown_now : ControlState::fenced;
  if (!request.want_shut_down) return ControlState::unfenced;
  return heartbeat.leads() ? ControlState::controlled_shutdown : ControlState::shutdown_now;
}

// The broker may stop when it leads no partition and every active broker has read the records of this shutdown
// (invariant C19). As in Kafka, the shutdown continues even if this heartbeat does not ask for it again.
ControlState next_in_controlled_shutdown(const Heartbeat& heartbeat) {
  if (heartbeat.leads()) return ControlState::controlled_shutdown;
  const Offset lowest = heartbeat.lives.lowest_active_offset(heartbeat.context.image.cluster());
  const bool is_known = heartbeat.life.shutdown_offset <= lowest;
  return is_known ? ControlState::shutdown_now : ControlState::controlled_shutdown;
}

ControlState next_state(const Heartbeat& heartbeat, ControlState current) {
  switch (current) {
    case ControlState::fenced: return next_if_fenced(heartbeat);
    case ControlState::unfenced: return next_if_unfenced(heartbeat);
    default: return next_in_controlled_shutdown(heartbeat);
  }
}

// Sorts the directories and removes duplicates. A request can list very many directories, so newly_offline() uses a
// binary search.
std::vector<DirectoryId> sorted(std::span<const DirectoryId> dirs) {
  std::vector<DirectoryId> result(dirs.begin(), dirs.end());
  std::ranges::sort(result);
  result.erase(std::unique(result.begin(), result.end()), result.end());
  return result;
}

// The registered directories that this heartbeat reports as offline for the first time, in ascending order.
std::vector<DirectoryId> newly_offline(const Heartbeat& heartbeat, MetadataVersion version) {
  std::vector<DirectoryId> dirs;
  if (!version.directory_assignment()) return dirs;
  const std::vector<DirectoryId> offline = sorted(heartbeat.request.offline_log_dirs);
  for (const DirectoryId dir : heartbeat.broker.log_dirs) {
    const bool known = !has_online_dir(heartbeat.context, heartbeat.broker, dir);
    if (!known && std::ranges::binary_search(offline, dir)) dirs.push_back(dir);
  }
  return sorted(dirs);
}

// How a new state of the broker changes its partitions.
enum class PartitionUpdate : std::uint8_t {
  none,               // the broker stays in its ISRs
  removed_from_isrs,  // the new records remove the broker from all ISRs
  in_slices,          // there are too many partitions for one event
};

PartitionUpdate remove_broker(const Heartbeat& heartbeat, BrokerChangeKind work, RecordList& records) {
  const HandlerContext& context = heartbeat.context;
  const BrokerIncarnation incarnation = heartbeat.incarnation();
  if (!fits_one_slice(context, context.image.topics().in_isr_of(incarnation.id).size())) {
    // A broker that is fenced or in controlled shutdown was already removed from all ISRs, except those where it is the
    // last member. The last member must stay (invariant C3), so no partition has to change.
    const bool already_removed = heartbeat.broker.fenced || heartbeat.life.in_controlled_shutdown();
    if (!already_removed || heartbeat.leads()) return PartitionUpdate::in_slices;
    if (work == BrokerChangeKind::fence) add_fence_record(incarnation, records);
    return PartitionUpdate::removed_from_isrs;
  }
  if (work == BrokerChangeKind::fence) fence(context, {&incarnation, 1}, records);
  else remove_from_isrs(context, {&incarnation.id, 1}, records);
  return PartitionUpdate::removed_from_isrs;
}

PartitionUpdate unfence_broker(const Heartbeat& heartbeat, std::span<const DirectoryId> offline_dirs,
                               RecordList& records) {
  const HandlerContext& context = heartbeat.context;
  const std::size_t leaderless = context.image.topics().leaderless_of(heartbeat.broker.id).size();
  if (fits_one_slice(context, leaderless)) {
    unfence(context, heartbeat.incarnation(), offline_dirs, records);
    return PartitionUpdate::none;
  }
  add_unfence_record(heartbeat.incarnation(), records);
  return PartitionUpdate::in_slices;
}

// The change that brings the broker from its current state to `next`.
BrokerChangeKind work_of(const Heartbeat& heartbeat, ControlState current, ControlState next) {
  switch (next) {
    case ControlState::unfenced: return current == next ? BrokerChangeKind::none : BrokerChangeKind::elect_leaders;
    case ControlState::fenced: return current == next ? BrokerChangeKind::none : BrokerChangeKind::fence;
    case ControlState::shutdown_now: return BrokerChangeKind::fence;
    case ControlState::controlled_shutdown:
      return current == next && !heartbeat.leads() ? BrokerChangeKind::none : BrokerChangeKind::controlled_shutdown;
  }
  return BrokerChangeKind::none;
}

PartitionUpdate add_records(const Heartbeat& heartbeat, BrokerChangeKind work,
                            std::span<const DirectoryId> offline_dirs, RecordList& records) {
  if (work == BrokerChangeKind::none) return PartitionUpdate::none;
  if (work == BrokerChangeKind::elect_leaders) return unfence_broker(heartbeat, offline_dirs, records);
  if (work == BrokerChangeKind::controlled_shutdown) add_controlled_shutdown_record(heartbeat.broker, records);
  return remove_broker(heartbeat, work, records);
}

// Adds the records for new offline directories. If the broker is in the ISRs of too many partitions for one event, adds
// nothing and returns the directories.
std::vector<DirectoryId> add_offline_dirs(const Heartbeat& heartbeat, std::vector<DirectoryId> offline_dirs,
                                          bool removed_from_isrs, RecordList& records) {
  if (offline_dirs.empty()) return {};
  const HandlerContext& context = heartbeat.context;
  if (!removed_from_isrs) {
    if (!fits_one_slice(context, context.image.topics().in_isr_of(heartbeat.broker.id).size())) return offline_dirs;
    remove_from_isrs(context, heartbeat.broker.id, offline_dirs, records);
  }
  add_offline_dirs_record(context, heartbeat.broker, offline_dirs, records);
  return {};
}

// Updates the cordoned directories in the registration. If the request contains null, the broker does not know yet
// which directories are cordoned, and the registration stays unchanged.
void add_cordoned_dirs(const Heartbeat& heartbeat, RecordList& records) {
  const auto& cordoned = heartbeat.request.cordoned_log_dirs;
  if (!records.metadata_version().cordoned_log_dirs() || cordoned.is_null()) return;
  const auto& stored = heartbeat.broker.cordoned_log_dirs;
  if (stored && sorted(*stored) == sorted(cordoned)) return;
  records::BrokerRegistrationChangeRecord change;
  change.broker_id = heartbeat.broker.id;
  change.broker_epoch = heartbeat.broker.epoch;
  change.cordoned_log_dirs = cordoned;
  records.add(change, 3);
}

// Returns the offset of the last record of the controlled shutdown. The broker may stop when all active brokers have
// read up to this offset. Later heartbeats do not raise this offset. Otherwise, new records could delay the end of the
// shutdown forever.
Offset shutdown_offset(const Heartbeat& heartbeat, ControlState next, const RecordList& records) {
  if (next != ControlState::controlled_shutdown) return no_offset;
  if (heartbeat.life.in_controlled_shutdown()) return heartbeat.life.shutdown_offset;
  return Offset{records.next_offset().value - 1};
}

bool is_ignored(const Heartbeat& heartbeat) {
  return heartbeat.request.current_metadata_offset < heartbeat.life.metadata_offset;
}

std::optional<Cause> lease_change(const Heartbeat& heartbeat) {
  if (is_being_removed_from_isrs(heartbeat.context, heartbeat.broker.id)) return std::nullopt;
  return Cause::grant;
}

// The changes that every heartbeat makes to the state of its broker. A metadata offset beyond the end of the log is not
// recorded.
HeartbeatUpdate update_of(const Heartbeat& heartbeat) {
  const Offset offset = heartbeat.request.current_metadata_offset;
  return {.broker = heartbeat.incarnation(),
          .arrival = heartbeat.context.request.arrival,
          .ignored = is_ignored(heartbeat),
          .metadata_offset = offset < heartbeat.context.next_offset ? offset : heartbeat.life.metadata_offset,
          .shutdown_offset = heartbeat.life.shutdown_offset,
          .lease = lease_change(heartbeat)};
}

HeartbeatOutcome answer_from_current_state(const Heartbeat& heartbeat, Offset offset) {
  HeartbeatOutcome outcome;
  outcome.response.is_caught_up = heartbeat.caught_up(offset);
  outcome.response.is_fenced = heartbeat.broker.fenced;
  outcome.update = update_of(heartbeat);
  return outcome;
}

// Creates the response to a heartbeat that begins a change in slices. The response still shows the old state of the
// broker; responses after the last slice show the new one. Unfencing is an exception: this response already says that
// the broker is unfenced. In this case, the result also lists the broker's offline directories, because the broker must
// not lead partitions in them.
HeartbeatOutcome answer_before_slices(const Heartbeat& heartbeat, BrokerChangeKind work,
                                      std::vector<DirectoryId> offline_dirs) {
  HeartbeatOutcome outcome = answer_from_current_state(heartbeat, heartbeat.request.current_metadata_offset);
  outcome.response.is_fenced = heartbeat.broker.fenced && work != BrokerChangeKind::elect_leaders;
  outcome.work = work;
  if (work == BrokerChangeKind::elect_leaders) outcome.lost_directories = std::move(offline_dirs);
  return outcome;
}

HeartbeatOutcome handle(const Heartbeat& heartbeat, RecordList& records) {
  const BrokerHeartbeatRequest& request = heartbeat.request;
  const ControlState current = current_state(heartbeat);
  const ControlState next = next_state(heartbeat, current);
  const BrokerChangeKind work = work_of(heartbeat, current, next);
  std::vector<DirectoryId> offline_dirs = newly_offline(heartbeat, records.metadata_version());
  const PartitionUpdate update = add_records(heartbeat, work, offline_dirs, records);
  if (update == PartitionUpdate::in_slices) return answer_before_slices(heartbeat, work, std::move(offline_dirs));
  const bool removed_from_isrs = update == PartitionUpdate::removed_from_isrs;
  HeartbeatOutcome outcome;
  outcome.lost_directories = add_offline_dirs(heartbeat, std::move(offline_dirs), removed_from_isrs, records);
  add_cordoned_dirs(heartbeat, records);

  outcome.response.is_caught_up = heartbeat.caught_up(request.current_metadata_offset);
  outcome.response.is_fenced = next == ControlState::fenced || next == ControlState::shutdown_now;
  outcome.response.should_shut_down = next == ControlState::shutdown_now;
  outcome.update = update_of(heartbeat);
  outcome.update->shutdown_offset = shutdown_offset(heartbeat, next, records);
  if (outcome.response.should_shut_down) outcome.update->lease = Cause::shutdown;
  return outcome;
}

// Returns nullopt if the heartbeat must not change anything:
// - This incarnation of the broker is not registered (invariant C9).
// - The broker was already allowed to stop, but this heartbeat does not ask for a shutdown. It is an old heartbeat that
//   arrives late, and must not unfence the broker again (invariant C19).
std::optional<Heartbeat> look_up(const HandlerContext& context, const BrokerLives& lives,
                                 const BrokerHeartbeatRequest& request) {
  const BrokerRegistration* broker = context.image.cluster().broker(request.broker_id);
  if (broker == nullptr) return std::nullopt;
  if (broker->epoch != request.broker_epoch) return std::nullopt;
  const BrokerLife& life = lives.of({broker->id, broker->epoch});
  if (life.stage == Stage::stopped && !request.want_shut_down) return std::nullopt;
  return Heartbeat{context, lives, request, *broker, life};
}

}  // namespace

HeartbeatOutcome broker_heartbeat(const HandlerContext& context, const BrokerLives& lives,
                                  const BrokerHeartbeatRequest& request, RecordList& records) {
  const std::optional<Heartbeat> heartbeat = look_up(context, lives, request);
  if (!heartbeat) {
    HeartbeatOutcome outcome;
    outcome.response.error_code = ErrorCode::stale_broker_epoch;
    return outcome;
  }
  if (is_ignored(*heartbeat)) return answer_from_current_state(*heartbeat, heartbeat->life.metadata_offset);
  const bool from_before_crash =
      heartbeat->life.is_fenced_early() && context.request.arrival <= heartbeat->life.crash->at;
  if (from_before_crash || is_being_removed_from_isrs(context, request.broker_id)) {
    return answer_from_current_state(*heartbeat, request.current_metadata_offset);
  }
  return handle(*heartbeat, records);
}

std::optional<HeartbeatUpdate> note_late_heartbeat(const HandlerContext& context, const BrokerLives& lives,
                                                   const BrokerHeartbeatRequest& request) {
  const std::optional<Heartbeat> heartbeat = look_up(context, lives, request);
  if (!heartbeat) return std::nullopt;
  return update_of(*heartbeat);
}

}  // namespace hayward::core
