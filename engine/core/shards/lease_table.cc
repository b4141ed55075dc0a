// See lease_table.h. Renewing a lease only changes its deadline and leaves the timing wheel alone. When the wheel
// reports a lease too early, the lease is scheduled again. So a lease is scheduled about once per session timeout,
// however often it is renewed.
#include "engine/core/shards/lease_table.h"

#include <algorithm>
#include <utility>

#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

constexpr std::int64_t min_tick_ns = 1'000'000;
constexpr std::int64_t max_tick_ns = 10'000'000;

// The wheel reaches 1023 ticks ahead, which is enough for sessions up to 10 s. A lease with a longer session is
// reported too early by the wheel and then scheduled again, which is cheap.
std::int64_t tick_for(std::int64_t session_ns) { return std::clamp(session_ns / 256, min_tick_ns, max_tick_ns); }

}  // namespace

LeaseTable::LeaseTable(std::int64_t session_timeout_ns, MonoTime now)
    : session_ns_(session_timeout_ns),
      wheel_(tick_for(session_timeout_ns), now),
      early_heartbeats_(early_heartbeat_slots) {
  HAYWARD_ASSERT(session_timeout_ns > 0, "broker.session.timeout.ms is positive");
}

LeaseTable::Touch LeaseTable::touch(BrokerIncarnation broker, Offset metadata_offset, Offset log_end,
                                    MonoTime arrival) {
  const auto found = by_id_.find(broker.id);
  if (found == by_id_.end() || entries_[found->second].lease.broker.epoch != broker.epoch) {  // L5
    record_early_heartbeat(broker, metadata_offset, log_end, arrival);
    return Touch::no_lease;
  }
  Entry& entry = entries_[found->second];
  if (metadata_offset < entry.lease.offset) {
    ++ignored_heartbeats_;
    return Touch::lower_offset;
  }
  if (metadata_offset < log_end) entry.lease.offset = metadata_offset;
  entry.lease.last_contact = std::max(entry.lease.last_contact, arrival);
  entry.lease.deadline = std::max(entry.lease.deadline, arrival + session_ns_);
  if (!std::exchange(entry.renewed, true)) renewed_.push_back(found->second);
  return Touch::renewed;
}

void LeaseTable::reset(Epoch controller_epoch) {
  for (EarlyHeartbeat& early : early_heartbeats_) early.recorded = no_offset;
  for (std::uint32_t index = 0; index < entries_.size(); ++index) keep_last_heartbeat(index);
  entries_.clear();
  free_.clear();
  by_id_.clear();
  wheel_.clear();
  renewed_.clear();
  controller_epoch_ = controller_epoch;
}

// Remembers the broker's last heartbeat when reset() removes the lease. The controller may not have handled this
// heartbeat yet, so the heartbeat must extend the broker's next lease (invariant L1).
void LeaseTable::keep_last_heartbeat(std::uint32_t index) {
  const Lease& lease = entries_[index].lease;
  const auto found = by_id_.find(lease.broker.id);
  if (found == by_id_.end() || found->second != index) return;  // this entry is unused
  EarlyHeartbeat& early = early_heartbeats_[early_heartbeat_slot(lease.broker.id)];
  if (early.broker.id == lease.broker.id && lease.broker.epoch < early.broker.epoch) return;
  early = {.broker = lease.broker, .offset = lease.offset, .recorded = no_offset, .arrival = lease.last_contact};
}

void LeaseTable::record_early_heartbeat(BrokerIncarnation broker, Offset metadata_offset, Offset log_end,
                                        MonoTime arrival) {
  EarlyHeartbeat& early = early_heartbeats_[early_heartbeat_slot(broker.id)];
  if (early.broker.id == broker.id && broker.epoch < early.broker.epoch) return;
  if (early.broker != broker) early = {.broker = broker};
  if (metadata_offset < early.recorded) return;  // KIP-631: ignore a lower offset
  early.offset = metadata_offset;
  if (metadata_offset < log_end) early.recorded = metadata_offset;
  early.arrival = std::max(arrival, early.arrival);
}

const LeaseTable::EarlyHeartbeat* LeaseTable::find_early_heartbeat(BrokerIncarnation broker, Offset recorded) const {
  const EarlyHeartbeat& early = early_heartbeats_[early_heartbeat_slot(broker.id)];
  return early.broker == broker && early.offset >= recorded ? &early : nullptr;
}

void LeaseTable::grant(BrokerIncarnation broker, Offset recorded, MonoTime from, std::int64_t extra_ns) {
  MonoTime deadline = from + session_ns_ + extra_ns;
  if (const EarlyHeartbeat* early = find_early_heartbeat(broker, recorded)) {
    from = std::max(from, early->arrival);
    deadline = std::max(deadline, early->arrival + session_ns_);
  }
  const auto found = by_id_.find(broker.id);
  if (found != by_id_.end()) {
    Entry& entry = entries_[found->second];
    if (entry.lease.broker.epoch == broker.epoch) {
      entry.lease.offset = std::max(entry.lease.offset, recorded);
      entry.lease.last_contact = std::max(entry.lease.last_contact, from);
      entry.lease.deadline = std::max(entry.lease.deadline, deadline);
      return;
    }
    if (entry.lease.broker.epoch > broker.epoch) return;
    remove(found->second);
  }
  const std::uint32_t index = insert(broker);
  Entry& entry = entries_[index];
  entry.lease = {.broker = broker, .last_contact = from, .offset = recorded, .deadline = deadline};
  wheel_.schedule(index, deadline);
}

void LeaseTable::drop(NodeId broker) {
  const auto found = by_id_.find(broker);
  if (found == by_id_.end()) return;
  remove(found->second);
}

std::optional<LeasesExpired> LeaseTable::expire(MonoTime now) {
  due_.clear();
  wheel_.advance(now, due_);
  last_expired_.clear();
  for (const std::uint32_t index : due_) {
    const Entry& entry = entries_[index];
    if (entry.lease.deadline >= now) {
      wheel_.schedule(index, entry.lease.deadline);
      continue;
    }
    HAYWARD_ASSERT(now - entry.lease.last_contact > session_ns_, "L1: no lease expires early");
    last_expired_.push_back(entry.lease);
    remove(index);
  }
  if (last_expired_.empty()) return std::nullopt;
  std::ranges::sort(last_expired_, {}, &Lease::broker);
  LeasesExpired expired{.controller_epoch = controller_epoch_, .brokers = {}};
  for (const Lease& lease : last_expired_) expired.brokers.push_back(lease.broker);
  return expired;
}

// If a lease was renewed and then removed, renewed_ still contains the index of its entry. This function skips the
// entry if its broker has no lease now. Otherwise it reports the entry, even if no heartbeat has renewed the present
// lease. This does no harm, because the controller ignores reports that are older than what it knows.
std::optional<BrokerContacts> LeaseTable::take_contacts() {
  if (renewed_.empty()) return std::nullopt;
  BrokerContacts contacts{.controller_epoch = controller_epoch_, .brokers = {}};
  contacts.brokers.reserve(renewed_.size());
  for (const std::uint32_t index : renewed_) {
    Entry& entry = entries_[index];
    entry.renewed = false;
    const Lease& lease = entry.lease;
    if (by_id_.contains(lease.broker.id)) {
      contacts.brokers.push_back({lease.broker, lease.last_contact, lease.offset});
    }
  }
  renewed_.clear();
  return contacts;
}

MonoTime LeaseTable::next_wake() const {
  if (by_id_.empty()) return mono_never;
  const MonoTime next_due = wheel_.next_due();
  HAYWARD_ASSERT(next_due != mono_never, "L2: the wheel contains every lease");
  return next_due;
}

bool LeaseTable::would_renew(BrokerIncarnation broker, Offset metadata_offset) const {
  const auto found = by_id_.find(broker.id);
  if (found == by_id_.end()) return false;
  const Lease& lease = entries_[found->second].lease;
  return lease.broker == broker && metadata_offset >= lease.offset;
}

std::optional<LeaseTable::Lease> LeaseTable::find(NodeId broker) const {
  const auto found = by_id_.find(broker);
  if (found == by_id_.end()) return std::nullopt;
  return entries_[found->second].lease;
}

std::uint32_t LeaseTable::insert(BrokerIncarnation broker) {
  std::uint32_t index = static_cast<std::uint32_t>(entries_.size());
  if (free_.empty()) {
    entries_.emplace_back();
    renewed_.reserve(entries_.capacity());
  } else {
    index = free_.back();
    free_.pop_back();
  }
  by_id_.emplace(broker.id, index);
  return index;
}

void LeaseTable::remove(std::uint32_t index) {
  wheel_.cancel(index);
  by_id_.erase(entries_[index].lease.broker.id);
  free_.push_back(index);
}

}  // namespace hayward::core
