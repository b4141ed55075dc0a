// See crash_ledger.h.
#include "tools/commands/watch/crash_ledger.h"

#include "engine/base/address_of.h"

namespace hayward::tools::watch {
namespace {

using State = core::WatchNews::State;

constexpr std::int64_t prompt_ns = ms_to_ns(2000);
// A broker that shuts down closes its port when it learns of its fence, and it can learn that first. After a real
// crash, Java's controller waits for most of a session, and Hayward's for 50 ms.
constexpr std::int64_t together_under_java_ns = ms_to_ns(1000), together_ns = ms_to_ns(25);
// The log does not tell broker.session.timeout.ms. A broker that one leader has not fenced for so long is alive.
constexpr std::int64_t longest_session_ns = ms_to_ns(120'000);
// A broker opens its listeners only after it is unfenced.
constexpr std::int64_t first_pause_ns = ms_to_ns(2000), longest_pause_ns = ms_to_ns(60'000);

template <class Item>
void keep(std::deque<Item>& last, Item item) {
  last.push_back(std::move(item));
  if (last.size() > Crashes::most_listed) last.pop_front();
}

}  // namespace

BrokerPort CrashLedger::Broker::named(NodeId id) const {
  const bool was_tried = tries > 0 && !endpoints.empty();
  return {id, was_tried ? address_of(endpoints[(tries - 1) % endpoints.size()]) : "", since.wall_ms};
}

bool CrashLedger::is_prompt(MonoTime now) const { return current_at_ && now - *current_at_ < prompt_ns; }

void CrashLedger::note_current(Epoch epoch, MonoTime now) {
  if (std::exchange(epoch_, epoch) != epoch || !is_prompt(now)) steady_since_ = now;
  current_at_ = now;
}

void CrashLedger::add(const core::BrokerRegistration& broker, const Time& now) {
  if (broker.fenced) return;
  const auto [at, is_new] = brokers_.try_emplace(broker.id, broker.epoch, broker.endpoints, PortState::unknown, now);
  if (is_new) std::erase_if(at->second.endpoints, [](const auto& each) { return each.host.empty() || each.port == 0; });
  at->second.is_shutting_down = broker.in_controlled_shutdown;
}

void CrashLedger::follow_all(const core::Cluster& cluster, const Time& now) {
  std::erase_if(brokers_, [&](const auto& entry) {
    const core::BrokerRegistration* broker = cluster.broker(entry.first);
    const bool is_gone = broker == nullptr || broker->fenced || broker->epoch != entry.second.epoch;
    if (is_gone) gone_.push_back({entry.first, entry.second.epoch});
    return is_gone;
  });
  for (const auto& [id, broker] : cluster.brokers()) add(broker, now);
}

void CrashLedger::follow(const core::Cluster& cluster, NodeId id, Stamp at, bool by_java, const Time& now) {
  const core::BrokerRegistration* broker = cluster.broker(id);
  if (const auto known = brokers_.find(id); known != brokers_.end()) {
    Broker& before = known->second;
    // A successor can register when the session has ended, which may be before the controller has looked at it.
    if (broker == nullptr || broker->fenced || broker->epoch != before.epoch) {
      if (broker != nullptr) note_fence(id, before, at, by_java, now.mono);
      gone_.push_back({id, before.epoch});
      brokers_.erase(known);
    } else if (broker->in_controlled_shutdown && !before.is_shutting_down && before.port == PortState::closed &&
               is_prompt(now.mono) && now.mono - before.since.mono > prompt_ns) {
      note_going_on(id, before);
    }
  }
  if (broker != nullptr) add(*broker, now);
}

void CrashLedger::note_fence(NodeId id, const Broker& broker, Stamp at, bool by_java, MonoTime now) {
  Fence fence{id, at, is_prompt(now) ? broker.port : PortState::unknown};
  const std::int64_t earlier_ns = now - broker.since.mono;
  if (is_prompt(now) && broker.was_open && earlier_ns < (by_java ? together_under_java_ns : together_ns))
    fence.port = PortState::open;
  if (fence.port == PortState::closed || fence.port == PortState::silent) fence.earlier_ms = earlier_ns / ms_to_ns(1);
  else if (broker.is_shutting_down) fence.port = PortState::shutting_down;
  fence.spans_failover = fence.earlier_ms > 0 && broker.since.mono < steady_since_;
  if (fence.port == PortState::closed) {
    crashes_.least_ms = std::min(crashes_.least_ms, fence.earlier_ms);
    crashes_.most_ms = std::max(crashes_.most_ms, fence.earlier_ms);
  }
  ++crashes_.fences[fence.port];
  keep(crashes_.last_fences, fence);
}

void CrashLedger::note_going_on(NodeId id, Broker& broker) {
  ++crashes_.went_on;
  keep(crashes_.last_went_on, broker.named(id));
  broker.port = PortState::unknown;
}

// A broker closes idle connections, so an end means nothing until the port has failed to accept the next one.
void CrashLedger::note(const core::WatchNews& news, const Time& now) {
  if (!wants(news.broker)) return;
  Broker& broker = brokers_.at(news.broker.id);
  if (news.state == State::open) {
    if (broker.port == PortState::closed) note_going_on(news.broker.id, broker);
    broker.port = PortState::open;
    broker.was_open = crashes_.has_reached_a_port = true;
    return;
  }
  if (broker.port == PortState::open) {
    broker.port = PortState::unknown;
    broker.since = now;
    broker.next_try = now.mono + first_pause_ns;
  }
  if (news.state == State::silent) broker.port = PortState::silent;
  if (news.state == State::closed && news.failures > 0) broker.port = PortState::closed;
}

bool CrashLedger::wants(core::BrokerIncarnation broker) const {
  const auto known = brokers_.find(broker.id);
  return known != brokers_.end() && known->second.epoch == broker.epoch;
}

std::vector<CrashLedger::Order> CrashLedger::take_orders(MonoTime now) {
  std::vector<Order> orders;
  for (const core::BrokerIncarnation& broker : std::exchange(gone_, {})) orders.push_back({broker, std::nullopt});
  for (auto& [id, broker] : brokers_) {
    if (is_prompt(now) && now - std::max(broker.since.mono, steady_since_) > longest_session_ns) {
      if (broker.port == PortState::closed) note_going_on(id, broker);
      if (broker.port == PortState::silent) broker.port = PortState::unknown;
    }
    if (broker.port != PortState::unknown || now < broker.next_try || broker.endpoints.empty()) continue;
    const std::size_t count = broker.endpoints.size(), round = broker.tries / count;
    orders.push_back({{id, broker.epoch}, broker.endpoints[broker.tries++ % count], round});
    broker.next_try = now + std::min(first_pause_ns * static_cast<std::int64_t>(round + 1), longest_pause_ns);
  }
  return orders;
}

Crashes CrashLedger::crashes(MonoTime now) const {
  Crashes result = crashes_;
  for (const auto& [id, broker] : brokers_) {
    if (broker.port == PortState::open) ++result.watched;
    else if (now - broker.since.mono > first_pause_ns) result.unreachable.push_back(broker.named(id));
  }
  return result;
}

}  // namespace hayward::tools::watch
