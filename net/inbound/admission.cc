#include "net/inbound/admission.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "net/wire/limits.h"

namespace hayward::net {
namespace {

constexpr std::int64_t never_ns = INT64_MAX;

}  // namespace

Admission::Admission(ConnectionLimits limits, std::shared_ptr<ListenerCounts> counts)
    : limits_(std::move(limits)), counts_(std::move(counts)) {}

void Admission::count(Pace& pace, std::int32_t per_second, std::int64_t now_ns) {
  if (per_second == ConnectionLimits::none) return;
  pace.paused_until_ns = std::max(pace.paused_until_ns, now_ns + pace.rate.record(per_second, now_ns));
}

// A client that connects more often than its quota allows is refused after a delay. Returns this delay, or 0 if the
// quota is not exceeded.
std::int64_t Admission::quota_wait_ns(const std::string& address, std::int64_t now_ns) {
  const std::optional<double> quota = limits_.rate_of_address(address);
  if (!quota) return 0;
  if (address_rates_.size() >= address_rates_kept)
    std::erase_if(address_rates_, [&](const auto& each) { return each.second.has_only_old_connections(now_ns); });
  ConnectionRate& rate = address_rates_[address];
  const std::int64_t wait_ns = rate.record(*quota, now_ns);
  if (wait_ns > 0) rate.take_back();
  return wait_ns;
}

void Admission::arrived(Arrival arrival, std::int64_t now_ns) {
  const std::int32_t from_address = addresses_.add(arrival.address);
  const std::string address = to_text(arrival.address);
  arrival.refuse_at_ns = never_ns;
  if (from_address > limits_.of_address(address)) {
    arrival.refusal = CloseReason::too_many_from_address;
    arrival.refuse_at_ns = now_ns;
  } else if (const std::int64_t wait_ns = quota_wait_ns(address, now_ns); wait_ns > 0) {
    arrival.refusal = CloseReason::connects_too_often;
    arrival.refuse_at_ns = now_ns + wait_ns;
  } else {
    count(pace_, limits_.per_second, now_ns);
    count(listener_paces_[arrival.listener->name], limits_.of(arrival.listener->name).per_second, now_ns);
  }
  arrivals_.push_back(arrival);
}

bool Admission::has_room(const std::string& listener, std::uint64_t connections) const {
  return connections < max_connections() && counts_->of(listener) < limits_.of(listener).connections;
}

std::optional<Arrival> Admission::next(std::uint64_t connections, std::int64_t now_ns) {
  auto at = std::ranges::find_if(arrivals_, [&](const Arrival& arrival) {
    if (stopping_ || arrival.refuse_at_ns <= now_ns) return true;
    return !arrival.refusal && has_room(arrival.listener->name, connections);
  });
  if (at == arrivals_.end()) {
    // The ring can accept several connections at once, and each needs a descriptor. So only max_waiting of them may
    // wait here, and the others are refused.
    if (arrivals_.size() <= max_waiting) return std::nullopt;
    at = std::prev(arrivals_.end());
    if (!at->refusal) at->refusal = CloseReason::too_many_connections;
  }
  Arrival found = *at;
  arrivals_.erase(at);
  if (stopping_) found.refusal = CloseReason::stopping;
  return found;
}

bool Admission::may_accept(const std::string& listener, std::uint64_t connections, std::int64_t now_ns) const {
  const auto pace = listener_paces_.find(listener);
  if (pace_.paused_until_ns > now_ns) return false;
  if (pace != listener_paces_.end() && pace->second.paused_until_ns > now_ns) return false;
  return has_room(listener, connections);
}

std::int64_t Admission::next_change_ns(std::int64_t now_ns) const {
  std::int64_t next_ns = never_ns;
  const auto consider = [&](std::int64_t at_ns) {
    if (at_ns > now_ns) next_ns = std::min(next_ns, at_ns);
  };
  consider(pace_.paused_until_ns);
  for (const auto& [listener, pace] : listener_paces_) consider(pace.paused_until_ns);
  for (const Arrival& arrival : arrivals_) consider(arrival.refuse_at_ns);
  return next_ns;
}

}  // namespace hayward::net
