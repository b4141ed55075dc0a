// See crash_detector.h.
#include "engine/core/shards/crash_detector.h"

#include <algorithm>

namespace hayward::core {
namespace {

constexpr int needed_refusals = 2;
constexpr std::int64_t between_checks_ns = ms_to_ns(50);
// The kernel closes the sockets of a process one by one, so the listener can still accept the first probe.
constexpr int max_other_results = 2;
// A broker opens its listeners only after it is unfenced. The wait doubles after each round over its ports.
constexpr std::int64_t first_search_wait_ns = ms_to_ns(100);
constexpr std::size_t max_search_doublings = 12;
constexpr std::int64_t absence_ns = ms_to_ns(1000);
// Brokers close a connection if a response takes 2 s. So closes mean nothing after a pause of this controller.
constexpr std::int64_t pause_check_ns = ms_to_ns(750);
constexpr std::int64_t after_pause_ns = ms_to_ns(2000);

}  // namespace

void CrashDetector::reset(Epoch controller_epoch) {
  controller_epoch_ = controller_epoch;
  while (!watched_.empty()) forget(watched_.begin()->first);
}

void CrashDetector::publish(const PublishBroker& registration, MonoTime now) {
  const NodeId id = registration.broker.id;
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
  if (suspects_.erase(id) > 0) absences_.erase({found->second.gone_at + absence_ns, id});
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
  } else if (was_last && news.kind == ConnectionNews::Kind::closed_by_peer && now >= ignore_closes_until_) {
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
  watched.failed_searches = 0;
  if (!watched.ports.empty()) schedule(searches_, watched, now);
}

void CrashDetector::suspect(Watched& watched, MonoTime now) {
  if (!watched.address || !suspects_.insert(watched.broker.id).second) return;
  watched.gone_at = now;
  watched.refusals = watched.other_results = 0;
  if (watched.open_port != 0) schedule(checks_, watched, now);
  if (mode_ == CrashDetection::disconnected) absences_.emplace(now + absence_ns, watched.broker.id);
}

void CrashDetector::end_suspicion(Watched& watched, MonoTime now) {
  if (suspects_.erase(watched.broker.id) == 0) return;
  absences_.erase({watched.gone_at + absence_ns, watched.broker.id});
  watched.gone_at = mono_never;
  if (watched.open_port == 0) return;  // the search goes on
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
  if (watched.open_port == 0 && result == PortProbe::Result::accepted) {
    watched.open_port = probe.port;
    ++open_ports_;
  } else if (watched.open_port == 0) {
    const std::size_t rounds = watched.failed_searches++ / watched.ports.size();
    schedule(searches_, watched, now + (first_search_wait_ns << std::min(rounds, max_search_doublings)));
  } else if (result == PortProbe::Result::refused) {
    ++watched.refusals;
    schedule(checks_, watched, watched.refusals < needed_refusals ? now + between_checks_ns : now);
  } else {
    watched.refusals = 0;
    if (++watched.other_results < max_other_results) schedule(checks_, watched, now + between_checks_ns);
  }
}

// --- time

CrashDetector::Watched* CrashDetector::take_due(Queue& queue, MonoTime now) {
  if (queue.empty() || queue.begin()->first > now) return nullptr;
  Watched& watched = watched_.at(queue.begin()->second);
  queue.erase(queue.begin());
  return &watched;
}

BrokerCrashed CrashDetector::report(Watched& watched, std::uint16_t refusing_port) {
  absences_.erase({watched.gone_at + absence_ns, watched.broker.id});
  return {controller_epoch_, watched.broker, watched.gone_at, watched.address.value_or(ClientAddress{}), refusing_port};
}

CrashDetector::Due CrashDetector::poll(MonoTime now) {
  if (expected_poll_ != mono_never && now - expected_poll_ > pause_check_ns) {
    ignore_closes_until_ = now + after_pause_ns;
    while (!suspects_.empty()) end_suspicion(watched_.at(*suspects_.begin()), now);
  }
  expected_poll_ = watched_.empty() ? mono_never : now + pause_check_ns;

  Due due;
  while (running_probes_ < max_probes) {
    Watched* watched = take_due(checks_, now);
    if (watched == nullptr) break;
    if (watched->refusals < needed_refusals) due.probes.push_back(begin_probe(*watched, watched->open_port));
    else due.crashed.push_back(report(*watched, watched->open_port));
  }
  while (running_probes_ < max_probes / 2) {
    Watched* watched = take_due(searches_, now);
    if (watched == nullptr) break;
    due.probes.push_back(begin_probe(*watched, watched->ports[watched->failed_searches % watched->ports.size()]));
  }
  // If several brokers are absent, the network is the more likely cause.
  while (Watched* watched = take_due(absences_, now)) {
    if (suspects_.size() > 1 || now < next_absence_report_) continue;
    next_absence_report_ = now + session_ns_;
    due.crashed.push_back(report(*watched, 0));
  }
  return due;
}

MonoTime CrashDetector::next_wake() const {
  const auto first = [](const Queue& queue) { return queue.empty() ? mono_never : queue.begin()->first; };
  return std::min({expected_poll_, first(absences_), running_probes_ < max_probes ? first(checks_) : mono_never,
                   running_probes_ < max_probes / 2 ? first(searches_) : mono_never});
}

}  // namespace hayward::core
