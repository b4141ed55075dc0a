// See lease_oracle.h.
#include "tests/sim/broker_life/lease_oracle.h"

#include <algorithm>

namespace hayward::sim {
namespace {

// The controller has this much time to fence a broker, because it may have to wait for a slow disk, or may be paused.
constexpr std::int64_t longest_fencing_ns = 60'000'000'000;

}  // namespace

std::string LeaseOracle::text(const Incarnation& broker) {
  return "broker " + std::to_string(broker.id.value) + " epoch " + std::to_string(broker.epoch.value);
}

void LeaseOracle::fail(std::string what) {
  if (!violation_) violation_ = std::move(what);
}

std::optional<std::string> LeaseOracle::violation() const {
  if (violation_) return violation_;
  if (appended_.violation()) return "appended log, " + *appended_.violation();
  if (committed_.violation()) return "committed log, " + *committed_.violation();
  return std::nullopt;
}

void LeaseOracle::restarted(const std::vector<Bytes>& survives, Offset snapshot_end, std::int64_t now_ns) {
  std::ranges::fill(loops_, Loop{.last_iteration_ns = now_ns});
  crashed_.clear();
  active_ = false;
  snapshot_end_ = snapshot_end;
  contacts_.clear();
  early_.clear();
  fencing_.clear();
  appended_.reset();
  for (const Bytes batch : survives) appended_.apply(batch);
}

void LeaseOracle::activated(std::int64_t now_ns, const std::vector<Incarnation>& granted) {
  active_ = true;
  activated_ns_ = now_ns;
  ++activations;
  std::set<Incarnation> once(granted.begin(), granted.end());
  if (once.size() != granted.size()) fail("L3: two leases at activation for one broker");
  for (const auto& [id, broker] : appended_.brokers()) {
    const Incarnation incarnation{id, broker.epoch};
    if (broker.fenced) {
      if (once.contains(incarnation)) fail("L3: a lease at activation for the fenced " + text(incarnation));
      continue;
    }
    if (!once.contains(incarnation)) fail("L3: no lease at activation for the unfenced " + text(incarnation));
    const std::size_t shard = shard_of_(id);
    contacts_[id] = {
        .epoch = broker.epoch, .shard = shard, .at_ns = now_ns, .paused_ns = loops_[shard].paused_ns, .leased = true};
  }
}

// Finds pauses by the controller's rule, but measures the time itself. The rule: a gap of more than a quarter of a
// session between two loop iterations is a pause of the process, and not a silence of the brokers.
void LeaseOracle::iteration(std::size_t shard, std::int64_t now_ns) {
  Loop& loop = loops_[shard];
  const std::int64_t gap_ns = now_ns - loop.last_iteration_ns;
  const std::int64_t pause_ns = gap_ns > session_ns_ / 4 ? gap_ns : 0;
  loop.last_iteration_ns = now_ns;
  loop.paused_ns += pause_ns;
  if (pause_ns == 0) return;
  ++detected_pauses;
  pauses_.emplace(now_ns - pause_ns, now_ns);
  // Only the part of the pause after the heartbeat extends a lease.
  for (auto& [id, contact] : contacts_) {
    if (contact.shard == shard && contact.at_ns > now_ns - pause_ns)
      contact.paused_ns = loop.paused_ns - (now_ns - contact.at_ns);
  }
}

void LeaseOracle::check_pauses(std::size_t shard, std::int64_t paused_ns) {
  if (paused_ns > loops_[shard].paused_ns) fail("L4: leases were extended although there was no pause");
  if (paused_ns < loops_[shard].paused_ns) fail("L4: a shard has not noticed its pause");
}

std::int64_t LeaseOracle::any_shard_paused_ns(std::int64_t after_ns) const {
  std::int64_t total_ns = 0;
  for (const auto& [begin_ns, end_ns] : pauses_) {
    if (end_ns <= after_ns) continue;
    total_ns += end_ns - std::max(begin_ns, after_ns);
    after_ns = end_ns;
  }
  return total_ns;
}

void LeaseOracle::arrived(std::size_t shard, Heartbeat& heartbeat, Offset log_end, std::int64_t now_ns) {
  heartbeat.at_ns = now_ns;
  heartbeat.recordable = heartbeat.offset < log_end;
  if (!active_) return record_early_heartbeat(heartbeat);
  const auto* broker = appended_.broker(heartbeat.broker.id);
  if (broker == nullptr || broker->epoch != heartbeat.broker.epoch) {
    ++unknown_epochs;  // L5: such a heartbeat has no effect
    return;
  }
  const std::size_t owner = shard_of_(heartbeat.broker.id);
  if (shard != owner) ++at_other_shard;
  Contact& contact = contacts_[heartbeat.broker.id];
  if (contact.epoch != heartbeat.broker.epoch) contact = {.epoch = heartbeat.broker.epoch, .shard = owner};
  if (heartbeat.offset < contact.recorded) {
    ++ignored;
    return;
  }
  if (heartbeat.offset < log_end) contact.recorded = heartbeat.offset;
  contact.at_ns = now_ns;
  contact.paused_ns = loops_[owner].paused_ns;
  heartbeat.counts = true;  // it starts a new lease if the present one was already reported as expired
}

// Stores a heartbeat that arrives before the controller is active. It renews the lease later, when the active
// controller handles a heartbeat with the same broker epoch.
void LeaseOracle::record_early_heartbeat(const Heartbeat& heartbeat) {
  Early& early = early_[heartbeat.broker];
  if (heartbeat.offset < early.recorded) return;
  if (heartbeat.recordable) early.recorded = heartbeat.offset;
  early.offset = heartbeat.offset;
  early.at_ns = heartbeat.at_ns;
  early.paused_ns = loops_[shard_of_(heartbeat.broker.id)].paused_ns;
}

// Handles a heartbeat that arrived before the controller was active or before the broker's registration was written.
void LeaseOracle::count_early_heartbeat(Heartbeat& heartbeat) {
  const auto* broker = appended_.broker(heartbeat.broker.id);
  if (heartbeat.counts || !active_ || broker == nullptr || broker->epoch != heartbeat.broker.epoch) return;
  Contact& contact = contacts_[heartbeat.broker.id];
  if (contact.epoch == heartbeat.broker.epoch) return;
  const std::size_t shard = shard_of_(heartbeat.broker.id);
  contact = {
      .epoch = heartbeat.broker.epoch, .shard = shard, .at_ns = heartbeat.at_ns, .paused_ns = loops_[shard].paused_ns};
  if (const auto early = early_.find(heartbeat.broker);
      early != early_.end() && early->second.offset >= heartbeat.offset) {
    contact.at_ns = std::max(contact.at_ns, early->second.at_ns);
    contact.paused_ns = std::min(contact.paused_ns, early->second.paused_ns);
  }
  if (heartbeat.recordable) contact.recorded = heartbeat.offset;
  heartbeat.counts = true;
}

void LeaseOracle::handled(Heartbeat& heartbeat) {
  count_early_heartbeat(heartbeat);
  const auto* broker = appended_.broker(heartbeat.broker.id);
  if (broker == nullptr || broker->epoch != heartbeat.broker.epoch) return;
  heartbeat.shutting_down = heartbeat.want_shut_down || broker->shutting_down;
  heartbeat.fenced_before = broker->fenced_at;
  const auto contact = contacts_.find(heartbeat.broker.id);
  if (!heartbeat.counts || contact == contacts_.end() || contact->second.epoch != heartbeat.broker.epoch) return;
  if (being_fenced(heartbeat.broker)) return;
  if (contact->second.may_stop && !heartbeat.want_shut_down) return;  // sent before the broker asked to stop
  Offset& recorded = contact->second.recorded_by_node;
  // The controller ignores a heartbeat if it has already handled one with a higher offset.
  const bool overtaken = heartbeat.offset < recorded;
  if (!overtaken && !contact->second.may_stop) contact->second.leased = true;
  const bool caught_up = heartbeat.offset >= broker->registered_at && heartbeat.offset.value >= snapshot_end_.value - 1;
  if (heartbeat.recordable && !overtaken) recorded = heartbeat.offset;
  // A request for shutdown remains valid until it is granted, even if an older heartbeat without it is handled later.
  const bool is_shutting_down = broker->shutting_down && !broker->fenced;
  heartbeat.must_be_unfenced =
      caught_up && !overtaken && !is_shutting_down && !heartbeat.want_fence && !heartbeat.want_shut_down;
}

// A Kafka broker exits when its shutdown is granted, so another process may then use the id. The controller grants a
// shutdown by fencing the broker.
void LeaseOracle::decided(const Heartbeat& heartbeat) {
  const auto* broker = appended_.broker(heartbeat.broker.id);
  const auto contact = contacts_.find(heartbeat.broker.id);
  if (!heartbeat.shutting_down || broker == nullptr || contact == contacts_.end()) return;
  const bool fenced_now = broker->epoch == heartbeat.broker.epoch && broker->fenced_at != heartbeat.fenced_before;
  if (!fenced_now || contact->second.epoch != heartbeat.broker.epoch) return;
  contact->second.leased = false;
  contact->second.may_stop = true;
}

void LeaseOracle::metadata_offset_reported(const Incarnation& broker, Offset recorded) {
  const auto contact = contacts_.find(broker.id);
  if (contact == contacts_.end() || contact->second.epoch != broker.epoch) return;
  contact->second.recorded_by_node = std::max(contact->second.recorded_by_node, recorded);
  contact->second.is_known = true;
}

void LeaseOracle::mailed(const std::vector<Incarnation>& brokers, std::int64_t now_ns) {
  for (const Incarnation& broker : brokers) {
    const auto contact = contacts_.find(broker.id);
    if (contact == contacts_.end() || contact->second.epoch != broker.epoch) continue;
    contact->second.mailed = true;
    contact->second.confirmed = false;
    contact->second.mailed_ns = now_ns;
    contact->second.silence_ns = silent_ns(contact->second, now_ns);
  }
}

// Checks L1: a heartbeat renews the lease if it arrived at any shard before the expiration was reported. Heartbeats
// that the owner shard gets later count for the next lease.
void LeaseOracle::expired(const std::vector<Incarnation>& brokers) {
  for (const Incarnation& broker : brokers) {
    ++expiries;
    const auto contact = contacts_.find(broker.id);
    if (contact == contacts_.end() || contact->second.epoch != broker.epoch) {
      fail("L9: " + text(broker) + " had no lease, but it was reported as expired");
      continue;
    }
    if (!contact->second.mailed || contact->second.silence_ns <= session_ns_) {
      fail("L1: the lease of " + text(broker) + " expired early");
    }
    contact->second.confirmed = true;
    if (const auto* known = appended_.broker(broker.id)) contact->second.fenced_before = known->fenced_at;
  }
}

void LeaseOracle::expiry_handled(const std::vector<Incarnation>& brokers) {
  for (const Incarnation& broker : brokers) {
    const auto contact = contacts_.find(broker.id);
    if (contact == contacts_.end() || contact->second.epoch != broker.epoch) continue;
    contact->second.leased = false;
    contact->second.mailed = false;
    // The controller writes a record that fences the broker, even if the broker was never unfenced.
    const auto* known = appended_.broker(broker.id);
    const Offset before = contact->second.fenced_before;
    if (known == nullptr || known->epoch != broker.epoch || known->fenced_at != before) continue;
    ++fenced_in_slices;
    fencing_[broker.id] = {broker.epoch, loops_[0].last_iteration_ns, before};
  }
}

void LeaseOracle::extended(const Incarnation& broker, std::int64_t now_ns) {
  constexpr std::int64_t most_sessions = 7;
  Contact& contact = contacts_.at(broker.id);
  if (contact.is_known) fail("L13: the lease of " + text(broker) + " is extended after its first heartbeat");
  if (now_ns - activated_ns_ > most_sessions * session_ns_) fail("L13: the wait for " + text(broker) + " does not end");
  contact.mailed = contact.confirmed = false;
  contact.extended_ns = now_ns;
}

bool LeaseOracle::being_fenced(const Incarnation& broker) const {
  const auto found = fencing_.find(broker.id);
  return found != fencing_.end() && found->second.epoch == broker.epoch;
}

// Checks L7: a new process must not replace a broker that has a lease.
void LeaseOracle::appended(Bytes batch, std::int64_t now_ns) {
  const auto before = appended_.brokers();
  appended_.apply(batch);
  std::erase_if(fencing_, [this](const auto& entry) {
    const auto* broker = appended_.broker(entry.first);
    return broker == nullptr || broker->epoch != entry.second.epoch || broker->fenced_at != entry.second.fenced_before;
  });
  for (const auto& [id, old] : before) {
    const auto* now = appended_.broker(id);
    if (now == nullptr || now->incarnation == old.incarnation) continue;
    const auto contact = contacts_.find(id);
    if (contact == contacts_.end() || contact->second.epoch != old.epoch) continue;
    if (silent_ns(contact->second, now_ns) > session_ns_) continue;
    if (crashed_.contains({id, old.epoch})) continue;
    if (contact->second.leased) fail("L7: " + text({id, old.epoch}) + " was replaced before its lease had expired");
    else ++quick_restarts;
  }
}

// Checks L10 and C12: a response must not report an unfencing that is not committed.
void LeaseOracle::answered(const Heartbeat& heartbeat, ErrorCode error, bool is_fenced) {
  const auto* broker = committed_.broker(heartbeat.broker.id);
  if (error != ErrorCode::none || broker == nullptr || broker->epoch != heartbeat.broker.epoch) return;
  if (!is_fenced && broker->unfenced_at == no_offset) {
    fail("C12: " + text(heartbeat.broker) + " got a response with an unfencing that is not committed");
  }
  if (is_fenced && heartbeat.must_be_unfenced) {
    fail("L10: " + text(heartbeat.broker) + " must be unfenced, but the response says that it is fenced");
  }
}

// Checks that each shard has reported its expired leases in time, up to its last loop iteration. A report may be late
// by the gap between two iterations. This is at most a quarter of a session, because a longer gap counts as a pause. A
// report may be withdrawn, or may wait until other input has been handled.
void LeaseOracle::check_not_late(std::int64_t now_ns) {
  if (!active_) return;
  for (const auto& [id, broker] : appended_.brokers()) {
    if (broker.fenced) continue;
    if (being_fenced({id, broker.epoch})) {
      if (now_ns - fencing_.at(id).since_ns > longest_fencing_ns)
        fail("L2: the fencing of " + text({id, broker.epoch}) + " does not end");
      continue;
    }
    const auto found = contacts_.find(id);
    if (found == contacts_.end() || found->second.epoch != broker.epoch) {
      fail("L3: there is no lease for the unfenced " + text({id, broker.epoch}));
      continue;
    }
    Contact& contact = found->second;
    const std::int64_t as_of_ns = loops_[contact.shard].last_iteration_ns;
    const std::int64_t slack_ns = session_ns_ / 4 + tick_ns_ + mail_ns_;
    if (contact.mailed && !contact.confirmed && as_of_ns - contact.mailed_ns > slack_ns)
      contact.mailed = false;  // the controller was not told that the lease has expired
    const std::int64_t due_ns =
        std::max(contact.at_ns + session_ns_, contact.extended_ns.value_or(0) + session_ns_ / 16);
    const std::int64_t overdue_ns = as_of_ns - due_ns - slack_ns;
    if (!contact.mailed && overdue_ns > 0 && overdue_ns > any_shard_paused_ns(contact.at_ns)) {
      fail("L2: " + text({id, broker.epoch}) + " is silent and not fenced");
    }
  }
}

}  // namespace hayward::sim
