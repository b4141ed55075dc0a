// See broker_states.h.
#include "engine/core/control/brokers/broker_states.h"

#include <algorithm>
#include <string>

#include "engine/core/effect.h"
#include "engine/core/image/cluster.h"

namespace hayward::core {

void BrokerStates::activate(const Cluster& cluster, Epoch controller_epoch, MonoTime now, Effects& out,
                            std::int64_t unknown_for_ns) {
  controller_epoch_ = controller_epoch;
  activated_at_ = now;
  states_.clear();
  awaited_ = {};
  out.push_back(ResetLeases{controller_epoch, unknown_for_ns});
  for (const auto& [id, registration] : cluster.brokers()) {
    if (registration.fenced) continue;
    states_[id] = {.epoch = registration.epoch, .leased = true, .last_contact = now};
    awaited_.add(id);
    out.push_back(GrantLease{{id, registration.epoch}, no_offset, now});
  }
}

void BrokerStates::deactivate(Effects& out) {
  controller_epoch_ = Epoch{-1};
  copied_.clear();
  states_.clear();
  awaited_ = {};
  out.push_back(ResetLeases{controller_epoch_});
}

BrokerState BrokerStates::of(BrokerIncarnation broker) const {
  const auto found = states_.find(broker.id);
  if (found != states_.end() && found->second.epoch == broker.epoch) return found->second;
  return {.epoch = broker.epoch};
}

bool BrokerStates::is_known_to_run(BrokerIncarnation broker) const {
  const BrokerState state = of(broker);
  return state.has_session() && state.last_contact > std::max(activated_at_, state.contested_at);
}

Offset BrokerStates::lowest_active_offset(const Cluster& cluster) const {
  Offset lowest{INT64_MAX};
  for (const auto& [id, registration] : cluster.brokers()) {
    if (registration.active() && !awaited_.is_overdue(id))
      lowest = std::min(lowest, of({id, registration.epoch}).metadata_offset);
  }
  return lowest;
}

void BrokerStates::note_heartbeat(NodeId broker, BrokerState& state, MonoTime arrival) {
  state.last_contact = std::max(state.last_contact, arrival);
  awaited_.remove(broker);
}

void BrokerStates::apply(const BrokerStateUpdate& update, Effects& out) {
  BrokerState& state = states_[update.broker.id];
  if (state.epoch != update.broker.epoch) state = {.epoch = update.broker.epoch};
  if (update.ignored) {
    if (++state.ignored_heartbeats > 1) return;
    out.push_back(LogLine{LogLevel::warn, "ignored a heartbeat of broker " + std::to_string(update.broker.id.value) +
                                              " (epoch " + std::to_string(update.broker.epoch.value) +
                                              "): its metadata offset is lower than in an earlier heartbeat"});
    return;
  }
  if (update.arrival > state.fenced_early_at) {
    state.fenced_early_at = mono_never;
    state.replaceable = false;
    state.fenced_by_mistake = true;
    ++mistaken_fences_;
    out.push_back(LogLine{LogLevel::warn,
                          "broker " + std::to_string(update.broker.id.value) +
                              " was fenced by mistake: the same process has sent a heartbeat; check for a firewall or "
                              "proxy between it and this controller, or set hayward.broker.crash.detection=off"});
  }
  state.metadata_offset = std::max(state.metadata_offset, update.metadata_offset);
  state.shutdown_offset = update.shutdown_offset;
  note_heartbeat(update.broker.id, state, update.arrival);
  if (update.lease == LeaseChange::end) state.may_stop = true;
  if (update.lease == LeaseChange::end && state.leased) {
    state.leased = false;
    out.push_back(DropLease{update.broker.id});
  } else if (update.lease == LeaseChange::begin && !state.leased) {
    state.leased = true;
    out.push_back(GrantLease{update.broker, state.metadata_offset, update.arrival});
  }
}

void BrokerStates::note_early_fence(NodeId broker, MonoTime now, bool replaceable, bool fell_silent) {
  BrokerState& state = states_.at(broker);
  state.fenced_early_at = now;
  state.replaceable = replaceable;
  state.fell_silent = fell_silent;
  state.shutdown_offset = no_offset;  // fencing ends a controlled shutdown
  ++early_fences_;
}

void BrokerStates::set_shutdown_offset(BrokerIncarnation broker, Offset offset) {
  BrokerState& state = states_[broker.id];
  if (state.epoch != broker.epoch) state = {.epoch = broker.epoch};
  if (!state.in_controlled_shutdown()) state.shutdown_offset = offset;
}

void BrokerStates::note_successor(NodeId broker, MonoTime arrival) {
  std::erase_if(copied_, [broker](const LostDirectory& copied) { return copied.broker == broker; });
  if (const auto found = states_.find(broker); found != states_.end()) found->second.contested_at = arrival;
}

void BrokerStates::note_copied(NodeId broker, std::span<const DirectoryId> directories) {
  for (const DirectoryId directory : directories) {
    const LostDirectory copied{broker, directory};
    copied_.insert(std::ranges::lower_bound(copied_, copied), copied);
  }
}

void BrokerStates::forget(NodeId broker, Effects& out) {
  std::erase_if(copied_, [broker](const LostDirectory& copied) { return copied.broker == broker; });
  const auto found = states_.find(broker);
  if (found == states_.end()) return;
  if (found->second.leased) out.push_back(DropLease{broker});
  states_.erase(found);
  awaited_.remove(broker);
}

void BrokerStates::note_contacts(const BrokerContacts& contacts) {
  if (contacts.controller_epoch != controller_epoch_) return;
  for (const BrokerContact& contact : contacts.brokers) {
    const auto found = states_.find(contact.broker.id);
    if (found == states_.end() || found->second.epoch != contact.broker.epoch || !found->second.leased) continue;
    BrokerState& state = found->second;
    state.metadata_offset = std::max(state.metadata_offset, contact.metadata_offset);
    note_heartbeat(contact.broker.id, state, contact.last_contact);
  }
}

std::vector<BrokerIncarnation> BrokerStates::take_expired(const LeasesExpired& expired) {
  std::vector<BrokerIncarnation> brokers;
  if (expired.controller_epoch != controller_epoch_) return brokers;
  for (const BrokerIncarnation& broker : expired.brokers) {
    const auto found = states_.find(broker.id);
    if (found == states_.end() || found->second.epoch != broker.epoch || !found->second.leased) continue;
    found->second.leased = false;
    awaited_.remove(broker.id);
    found->second.shutdown_offset = no_offset;  // fencing ends a controlled shutdown
    if (!found->second.fenced_early()) brokers.push_back(broker);
  }
  return brokers;
}

}  // namespace hayward::core
