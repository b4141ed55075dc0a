// See crash_detector.h.
#include "engine/core/shards/crash_detector.h"

#include <algorithm>

namespace hayward::core {
namespace {

constexpr int needed_refusals = 2;
constexpr int needed_refusals_of_a_pair = 10;
constexpr std::size_t most_crashes_at_once = 2;
constexpr std::size_t most_remembered_refusals = 16;
constexpr std::size_t witnesses = 3;
constexpr std::int64_t witness_again_ns = ms_to_ns(500);
constexpr std::int64_t between_checks_ns = ms_to_ns(50);
// An outage does not reach all brokers at once, so the witnesses are probed only just before the deciding check.
constexpr std::int64_t witness_after_ns = ms_to_ns(40);
// The kernel closes the sockets of a process one by one, so the listener can still accept the first probe.
constexpr int max_other_results = 2;
// A broker opens its listeners only after it is unfenced. The wait doubles after each round over its ports.
constexpr std::int64_t first_search_wait_ns = ms_to_ns(100);
constexpr std::size_t max_search_doublings = 12;
constexpr int needed_looks = 10;
constexpr std::int64_t between_looks_ns = ms_to_ns(100);

}  // namespace

void CrashDetector::reset(Epoch controller_epoch) {
  controller_epoch_ = controller_epoch;
  refusing_.clear();
  while (!watched_.empty()) forget(watched_.begin()->first);
}

void CrashDetector::publish(const PublishBroker& registration, MonoTime now) {
  const NodeId id = registration.broker.id;
  const auto refused = refusing_.find(id);
  if (refused != refusing_.end() && refused->second.epoch != registration.broker.epoch) refusing_.erase(refused);
  if (registration.fenced || mode_ == CrashDetection::off) return forget(id);
  const auto known = watched_.find(id);
  if (known != watched_.end() && known->second.broker == registration.broker &&
      known->second.ports == registration.ports) {
    return;
  }
  forget(id);
  Watched& watched = watched_[id];
  watched.broker = registration.broker;
  watched.ports = registration.ports;
  learn_address(watched, now);
}

void CrashDetector::forget(NodeId id) {
  const auto found = watched_.find(id);
  if (found == watched_.end()) return;
  cancel_step(found->second);
  awaited_witnesses_.erase(id);
  if (suspects_.erase(id) > 0) absences_.erase({found->second.next_look, id});
  if (found->second.open_port != 0) --open_ports_;
  watched_.erase(found);
}

void CrashDetector::schedule(Queue& queue, Watched& watched, MonoTime at) {
  cancel_step(watched);
  watched.next_step = at;
  queue.emplace(at, watched.broker.id);
}

void CrashDetector::cancel_step(Watched& watched) {
  searches_.erase({watched.next_step, watched.broker.id});
  checks_.erase({watched.next_step, watched.broker.id});
  watched.next_step = mono_never;
  watched.awaited_probe = 0;
  watched.just_refused = false;
}

// --- connections

void CrashDetector::note(const ConnectionNews& news, MonoTime now) {
  const NodeId id = news.broker.id;
  const bool is_open = news.kind == ConnectionNews::Kind::heartbeats || news.kind == ConnectionNews::Kind::fetches;
  auto& open = connections_[id];
  if (is_open) open.insert_or_assign(news.connection, news);
  else open.erase(news.connection);
  const bool was_last = open.empty();
  if (was_last) connections_.erase(id);

  const auto found = watched_.find(id);
  if (found == watched_.end()) return;
  if (is_open) {
    end_suspicion(found->second, now);
    learn_address(found->second, now);
  } else if (was_last && news.kind == ConnectionNews::Kind::closed_by_peer) {
    suspect(found->second, now);
  }
}

void CrashDetector::learn_address(Watched& watched, MonoTime now) {
  const auto open = connections_.find(watched.broker.id);
  if (open == connections_.end()) return;
  const ClientAddress* address = nullptr;
  bool fetches = false;
  for (const auto& [connection, news] : open->second) {
    if (news.kind == ConnectionNews::Kind::fetches) fetches = true;
    else if (news.broker == watched.broker) address = &news.address;
  }
  if (address == nullptr || !fetches) return;
  if (watched.address && watched.address->length == address->length && watched.address->bytes == address->bytes) return;
  watched.address = *address;
  search_open_port(watched, now);
}

void CrashDetector::search_open_port(Watched& watched, MonoTime now) {
  if (std::exchange(watched.open_port, std::uint16_t{0}) != 0) --open_ports_;
  awaited_witnesses_.erase(watched.broker.id);
  watched.failed_searches = 0;
  watched.refusals = 0;
  if (!watched.ports.empty()) schedule(searches_, watched, now);
}

void CrashDetector::suspect(Watched& watched, MonoTime now) {
  if (!watched.address || !suspects_.insert(watched.broker.id).second) return;
  watched.gone_at = now;
  watched.refusals = watched.other_results = watched.absent_looks = 0;
  watched.next_look = now + between_looks_ns;
  if (watched.open_port != 0) schedule(checks_, watched, now);
  if (mode_ == CrashDetection::disconnected) absences_.emplace(watched.next_look, watched.broker.id);
}

void CrashDetector::end_suspicion(Watched& watched, MonoTime now) {
  if (suspects_.erase(watched.broker.id) == 0) return;
  absences_.erase({watched.next_look, watched.broker.id});
  watched.gone_at = mono_never;
  if (watched.open_port == 0) return;  // the search goes on
  if (awaited_witnesses_.contains(watched.broker.id)) return;
  cancel_step(watched);
  if (watched.refusals == 0) return;
  // The port has refused although the broker may live. It proves nothing until it has accepted again.
  search_open_port(watched, now);
}

// --- probes

PortProbe CrashDetector::begin_probe(Watched& watched, std::uint16_t port) {
  ++running_probes_;
  watched.awaited_probe = ++last_probe_;
  return {watched.broker.id, last_probe_, watched.address.value_or(ClientAddress{}), port};
}

void CrashDetector::probed(const PortProbe& probe, PortProbe::Result result, MonoTime now) {
  --running_probes_;
  const auto found = watched_.find(probe.broker);
  if (found == watched_.end() || found->second.awaited_probe != probe.number) return;
  Watched& watched = found->second;
  watched.awaited_probe = 0;
  awaited_witnesses_.erase(probe.broker);
  if (watched.open_port == 0 && result == PortProbe::Result::accepted) {
    watched.open_port = probe.port;
    ++open_ports_;
  } else if (watched.open_port == 0) {
    const std::size_t rounds = watched.failed_searches++ / watched.ports.size();
    schedule(searches_, watched, now + (first_search_wait_ns << std::min(rounds, max_search_doublings)));
  } else if (watched.gone_at == mono_never) {
    witness_probed(watched, result, now);
  } else if (result == PortProbe::Result::refused) {
    ++watched.refusals;
    note_refusal(watched, now);
    schedule(checks_, watched, now);
    watched.just_refused = true;
    // The outage may have grown since the first refusal, so the witnesses are probed again before a pair is fenced.
    if (watched.refusals == 1 || watched.refusals == needed_refusals_of_a_pair - 1) probe_witnesses(probe.broker, now);
  } else {
    watched.refusals = 0;
    if (++watched.other_results < max_other_results) schedule(checks_, watched, now + between_checks_ns);
  }
}

void CrashDetector::forget_old_refusals(MonoTime now) {
  std::erase_if(refusing_, [&](const auto& entry) { return now - entry.second.at >= session_ns_; });
}

void CrashDetector::note_refusal(const Watched& watched, MonoTime now) {
  forget_old_refusals(now);
  const bool is_new = refusing_.insert_or_assign(watched.broker.id, Refusal{watched.broker.epoch, now}).second;
  if (is_new && refusing_.size() == most_crashes_at_once + 1) blames_network_ = true;
  if (refusing_.size() > most_remembered_refusals)
    refusing_.erase(std::ranges::min_element(refusing_, {}, [](const auto& entry) { return entry.second.at; }));
}

// A witness that refuses may be crashing at this moment. But if it is still connected a little later and refuses again,
// its port proves nothing until it has accepted again.
void CrashDetector::witness_probed(Watched& witness, PortProbe::Result result, MonoTime now) {
  if (result != PortProbe::Result::refused) {
    witness.refusals = 0;
    return;
  }
  note_refusal(witness, now);
  if (++witness.refusals == 1) schedule(checks_, witness, now + witness_again_ns);
  else search_open_port(witness, now);
}

// A firewall ends a connection only at its next packet. So the other brokers behind it may still seem to be connected.
void CrashDetector::probe_witnesses(NodeId suspect, MonoTime now) {
  if (refusing_.size() > most_crashes_at_once) return;
  auto other = watched_.find(suspect);
  for (std::size_t found = 0, seen = 1; found < witnesses && seen < watched_.size(); ++seen) {
    if (++other == watched_.end()) other = watched_.begin();
    // A broker that is away is a witness, too, unless its own refusals are being counted. It may be back in a moment.
    if (other->second.open_port == 0 || (suspects_.contains(other->first) && other->second.refusals > 0)) continue;
    other->second.other_results = 0;
    ++found;
    if (!awaited_witnesses_.insert(other->first).second) continue;
    if (!suspects_.contains(other->first)) schedule(checks_, other->second, now + witness_after_ns);
    else if (other->second.awaited_probe == 0) schedule(checks_, other->second, now);
  }
}

// --- decisions

// The brokers that are away, or whose ports have refused or are silent. A result above the limit for crashes is not
// exact.
std::size_t CrashDetector::brokers_in_trouble() const {
  if (suspects_.size() > most_crashes_at_once) return suspects_.size();
  const auto is_only_away = [&](NodeId id) { return !refusing_.contains(id); };
  const auto is_only_silent = [&](NodeId id) { return !refusing_.contains(id) && !suspects_.contains(id); };
  return refusing_.size() + static_cast<std::size_t>(std::ranges::count_if(suspects_, is_only_away) +
                                                     std::ranges::count_if(awaited_witnesses_, is_only_silent));
}

void CrashDetector::check(Watched& watched, MonoTime now, Due& due) {
  if (!std::exchange(watched.just_refused, false)) return due.probes.push_back(begin_probe(watched, watched.open_port));
  if (refusing_.size() > most_crashes_at_once) return;  // the lease decides
  // Other brokers may only have closed their connections, for example after a pause of this controller. The evidence
  // is kept fresh until they are back.
  const std::size_t brokers = brokers_in_trouble();
  const int needed = brokers == 1 ? needed_refusals : needed_refusals_of_a_pair;
  if (brokers > most_crashes_at_once || watched.refusals < needed)
    return schedule(checks_, watched, now + between_checks_ns);
  due.crashed.push_back(report(watched, watched.open_port));
}

void CrashDetector::look_at_absence(Watched& watched, MonoTime now, Due& due) {
  if (++watched.absent_looks < needed_looks) {
    watched.next_look = now + between_looks_ns;
    absences_.emplace(watched.next_look, watched.broker.id);
    return;
  }
  // If several brokers are absent, the network is the more likely cause.
  forget_old_refusals(now);
  if (brokers_in_trouble() > 1 || now < next_absence_report_) return;
  next_absence_report_ = now + session_ns_;
  due.crashed.push_back(report(watched, 0));
}

// --- time

CrashDetector::Watched* CrashDetector::take_due(Queue& queue, MonoTime now) {
  if (queue.empty() || queue.begin()->first > now) return nullptr;
  Watched& watched = watched_.at(queue.begin()->second);
  queue.erase(queue.begin());
  return &watched;
}

BrokerCrashed CrashDetector::report(Watched& watched, std::uint16_t refusing_port) {
  absences_.erase({watched.next_look, watched.broker.id});
  return {controller_epoch_, watched.broker, watched.gone_at, watched.address.value_or(ClientAddress{}), refusing_port};
}

CrashDetector::Due CrashDetector::poll(MonoTime now) {
  Due due;
  due.blames_network = std::exchange(blames_network_, false);
  while (running_probes_ < max_probes) {
    Watched* watched = take_due(checks_, now);
    if (watched == nullptr) break;
    check(*watched, now, due);
  }
  while (running_probes_ < max_probes / 2) {
    Watched* watched = take_due(searches_, now);
    if (watched == nullptr) break;
    due.probes.push_back(begin_probe(*watched, watched->ports[watched->failed_searches % watched->ports.size()]));
  }
  while (Watched* watched = take_due(absences_, now)) look_at_absence(*watched, now, due);
  return due;
}

MonoTime CrashDetector::next_wake() const {
  const auto first = [](const Queue& queue) { return queue.empty() ? mono_never : queue.begin()->first; };
  return std::min({first(absences_), running_probes_ < max_probes ? first(checks_) : mono_never,
                   running_probes_ < max_probes / 2 ? first(searches_) : mono_never});
}

}  // namespace hayward::core
