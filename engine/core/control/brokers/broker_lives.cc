// See broker_lives.h.
#include "engine/core/control/brokers/broker_lives.h"

#include <algorithm>
#include <string>

#include "engine/base/counted.h"
#include "engine/core/effect.h"
#include "engine/core/image/cluster.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

const BrokerLife unknown;

std::string name_of(NodeId broker) { return "broker " + std::to_string(broker.value); }

std::string not_found_text(const std::vector<NodeId>& brokers) {
  return name_of(brokers.front()) +
         (brokers.size() > 1 ? " and " + counted(brokers.size() - 1, "other broker") + " have" : " has") +
         " not found this controller";
}

// Whether only the mode `observe` has kept the broker from an early fence.
bool is_observed(const BrokerLife& life) { return life.crash && !life.is_fenced_early(); }

}  // namespace

void BrokerLives::activate(const Cluster& cluster, Epoch controller_epoch, MonoTime now, Effects& out,
                           std::int64_t unknown_for_ns) {
  HAYWARD_ASSERT(lives_.empty(), "only the active controller knows the lives of brokers");
  controller_epoch_ = controller_epoch;
  activated_at_ = now;
  out.push_back(ResetLeases{controller_epoch, unknown_for_ns});
  for (const auto& [id, registration] : cluster.brokers()) {
    if (registration.fenced) continue;
    lives_[id] = {.epoch = registration.epoch, .stage = Stage::late, .last_contact = now};
    out.push_back(GrantLease{{id, registration.epoch}, no_offset, now});
  }
  late_ = lives_.size();
}

void BrokerLives::deactivate(Effects& out) {
  controller_epoch_ = Epoch{-1};
  lives_.clear();
  late_ = 0;
  suspects_.clear();
  copied_.clear();
  out.push_back(ResetLeases{controller_epoch_});
}

const BrokerLife& BrokerLives::of(NodeId broker) const {
  const auto found = lives_.find(broker);
  return found == lives_.end() ? unknown : found->second;
}

const BrokerLife& BrokerLives::of(BrokerIncarnation broker) const {
  const BrokerLife& life = of(broker.id);
  return life.epoch == broker.epoch ? life : unknown;
}

BrokerLife* BrokerLives::find(NodeId broker) {
  const auto found = lives_.find(broker);
  return found == lives_.end() ? nullptr : &found->second;
}

BrokerLife* BrokerLives::find(BrokerIncarnation broker) {
  BrokerLife* life = find(broker.id);
  return life != nullptr && life->epoch == broker.epoch ? life : nullptr;
}

bool BrokerLives::is_known_to_run(BrokerIncarnation broker) const {
  const BrokerLife& life = of(broker);
  return life.has_session() && life.last_contact > std::max(activated_at_, life.contested_at);
}

Offset BrokerLives::lowest_active_offset(const Cluster& cluster) const {
  Offset lowest{INT64_MAX};
  for (const auto& [id, registration] : cluster.brokers()) {
    const BrokerLife& life = of({id, registration.epoch});
    if (registration.active() && life.stage != Stage::overdue) lowest = std::min(lowest, life.metadata_offset);
  }
  return lowest;
}

void BrokerLives::advance(BrokerLife& life, Cause cause) {
  const bool was_late = life.is_late();
  life.stage = next_stage(life.stage, cause);
  if (was_late && !life.is_late()) --late_;
  if (cause == Cause::expiry || cause == Cause::evidence) life.shutdown_offset = no_offset;  // a fence ends a shutdown
}

void BrokerLives::apply(const HeartbeatUpdate& update, Effects& out) {
  const auto [at, is_new] = lives_.try_emplace(update.broker.id);
  BrokerLife& life = at->second;
  if (is_new) life.epoch = update.broker.epoch;
  HAYWARD_ASSERT(life.epoch == update.broker.epoch, "a life is forgotten when a new incarnation registers");
  if (update.ignored) {
    if (++life.ignored_heartbeats > 1) return;
    out.push_back(LogLine{LogLevel::warn, "ignored a heartbeat of " + name_of(update.broker.id) + " (epoch " +
                                              std::to_string(update.broker.epoch.value) +
                                              "): its metadata offset is lower than in an earlier heartbeat"});
    return;
  }
  life.metadata_offset = std::max(life.metadata_offset, update.metadata_offset);
  life.shutdown_offset = update.shutdown_offset;
  life.last_contact = std::max(life.last_contact, update.arrival);
  if (life.is_fenced_early()) {
    if (update.arrival <= life.crash->at) return;
    life.crash.reset();
    life.fenced_by_mistake = true;
    ++mistaken_fences_;
    out.push_back(LogLine{LogLevel::warn,
                          name_of(update.broker.id) +
                              " was fenced by mistake: the same process has sent a heartbeat; check for a firewall or "
                              "proxy between it and this controller, or set hayward.broker.crash.detection=off"});
  }
  const bool had_lease = life.has_lease();
  advance(life, Cause::heartbeat);
  if (update.lease) advance(life, *update.lease);
  if (had_lease && !life.has_lease()) out.push_back(DropLease{update.broker.id});
  if (!had_lease && life.has_lease()) out.push_back(GrantLease{update.broker, life.metadata_offset, update.arrival});
}

void BrokerLives::note_contacts(const BrokerContacts& contacts, Effects& out) {
  if (contacts.controller_epoch != controller_epoch_) return;
  for (const BrokerContact& contact : contacts.brokers) {
    BrokerLife* life = find(contact.broker);
    if (life == nullptr) continue;
    if (is_observed(*life) && contact.last_contact > life->crash->at) {
      ++observed_.at(std::to_underlying(life->crash->kind)).mistakes;
      life->crash.reset();
      out.push_back(LogLine{LogLevel::warn, "an early fence of " + name_of(contact.broker.id) +
                                                " would have been a mistake: the same process has sent a heartbeat"});
    }
    if (!life->has_lease()) continue;
    life->metadata_offset = std::max(life->metadata_offset, contact.metadata_offset);
    life->last_contact = std::max(life->last_contact, contact.last_contact);
    // The heartbeat of a fenced broker also reaches apply(), which ends the fence.
    if (life->is_late()) advance(*life, Cause::heartbeat);
  }
}

void BrokerLives::set_shutdown_offset(BrokerIncarnation broker, Offset offset) {
  BrokerLife* life = find(broker);
  if (life != nullptr && !life->in_controlled_shutdown()) life->shutdown_offset = offset;
}

void BrokerLives::forget(NodeId broker, Effects& out) {
  std::erase_if(copied_, [broker](const LostDirectory& copied) { return copied.broker == broker; });
  const BrokerLife& life = of(broker);
  if (life.has_lease()) out.push_back(DropLease{broker});
  if (life.is_late()) --late_;
  if (life.suspect) std::erase(suspects_, broker);
  lives_.erase(broker);
}

std::vector<BrokerIncarnation> BrokerLives::expire(const LeasesExpired& expired,
                                                   const std::function<Expiry(NodeId)>& expiry_of, Effects& out) {
  if (expired.controller_epoch != controller_epoch_) return {};
  std::vector<BrokerIncarnation> fenced;
  std::vector<NodeId> newly_overdue, given_up;
  std::string first_reason;
  Expiry expiry;
  for (const BrokerIncarnation& broker : expired.brokers) {
    BrokerLife* life = find(broker);
    if (life == nullptr) continue;
    expiry = expiry_of(broker.id);
    const LeaseVerdict verdict = judge_expiry(*life, expiry);
    if (verdict.action == LeaseVerdict::Action::extend) {
      out.push_back(GrantLease{broker, no_offset, activated_at_, (verdict.until - activated_at_) - expiry.session_ns});
      if (life->stage != Stage::overdue) newly_overdue.push_back(broker.id);
      advance(*life, Cause::extension);
      continue;
    }
    if (verdict.action == LeaseVerdict::Action::fence) fenced.push_back(broker);
    if (life->is_late()) {
      if (given_up.empty()) first_reason = name_of(broker.id) + " " + verdict.reason;
      given_up.push_back(broker.id);
    }
    if (is_observed(*life)) {
      const std::int64_t saved_ns = expiry.now - life->crash->at;
      observed_.at(std::to_underlying(life->crash->kind)).saved_ns += saved_ns;
      life->crash.reset();
      out.push_back(LogLine{LogLevel::info, "an early fence of " + name_of(broker.id) + " would have saved " +
                                                std::to_string(saved_ns / ms_to_ns(1)) + " ms"});
    }
    if (life->has_lease()) advance(*life, Cause::expiry);
  }
  if (!newly_overdue.empty()) {
    out.push_back(LogLine{LogLevel::warn, not_found_text(newly_overdue) + " yet; the first heartbeat may take up to " +
                                              std::to_string(longest_first_lease(expiry.session_ns) / ms_to_ns(1000)) +
                                              " s after a failover"});
  }
  if (!given_up.empty()) out.push_back(LogLine{LogLevel::info, not_found_text(given_up) + " in time: " + first_reason});
  return fenced;
}

void BrokerLives::note_fetch(NodeId broker) {
  if (BrokerLife* life = find(broker); life != nullptr && life->contested_at == no_sign) advance(*life, Cause::fetch);
}

void BrokerLives::note_successor(NodeId broker, MonoTime arrival) {
  std::erase_if(copied_, [broker](const LostDirectory& copied) { return copied.broker == broker; });
  BrokerLife* life = find(broker);
  if (life == nullptr) return;
  life->contested_at = arrival;
  advance(*life, Cause::contest);
}

void BrokerLives::note_copied(NodeId broker, std::span<const DirectoryId> directories) {
  for (const DirectoryId directory : directories) {
    const LostDirectory copied{broker, directory};
    copied_.insert(std::ranges::lower_bound(copied_, copied), copied);
  }
}

void BrokerLives::suspect(const CrashEvidence& evidence) {
  BrokerLife* life = find(evidence.broker);
  if (life == nullptr || life->suspect) return;
  life->suspect.emplace(evidence);
  suspects_.push_back(evidence.broker.id);
}

void BrokerLives::decide(std::optional<BrokerLife::Crash> crash, bool only_observes) {
  BrokerLife& life = first_suspect();
  suspects_.pop_front();
  life.suspect.reset();
  if (!crash || (only_observes && life.crash)) return;
  life.crash = crash;
  ++(only_observes ? observed_.at(std::to_underlying(crash->kind)).fences : early_fences_);
  if (!only_observes) advance(life, Cause::evidence);
}

}  // namespace hayward::core
