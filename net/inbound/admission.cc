#include "net/inbound/admission.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "engine/base/time.h"
#include "net/inbound/listener_security.h"
#include "net/wire/limits.h"

namespace hayward::net {
namespace {

constexpr std::int64_t time_to_identify_ns =
    ms_to_ns(2000);  // by default, a voter gives up its request after this time
constexpr int connections_of_a_voter = 4;

// A login comes before the first request. So where clients log in, the rates hold for voters, too: they limit how fast
// somebody can guess passwords.
bool has_logins(const OpenListener& listener) {
  return listener.security != nullptr && listener.security->sasl != nullptr;
}
bool skips_rates(const Arrival& arrival) { return arrival.may_be_voter && !has_logins(*arrival.listener); }

}  // namespace

Admission::Admission(ConnectionLimits limits, std::shared_ptr<ListenerCounts> counts)
    : limits_(std::move(limits)), counts_(std::move(counts)) {}

void Admission::count(const std::string& listener, std::int64_t now_ns) {
  const auto count_in = [&](Pace& pace, std::int32_t per_second) {
    if (per_second == ConnectionLimits::none) return;
    pace.paused_until_ns = std::max(pace.paused_until_ns, now_ns + pace.rate.record(per_second, now_ns));
  };
  count_in(pace_, limits_.per_second);
  count_in(listener_paces_[listener], limits_.of(listener).per_second);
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

std::optional<Limit> Admission::arrived(Arrival arrival, std::int64_t now_ns) {
  // Clients that only stay to say who they are must not make each other, and all later ones, exceed the limit.
  const auto is_not_counted = [&](const Arrival& other) {
    return other.is_read && other.refusal && other.address.bytes == arrival.address.bytes;
  };
  const std::string address = to_text(arrival.address);
  const bool is_above_count =
      addresses_.add(arrival.address) - std::ranges::count_if(arrivals_, is_not_counted) > limits_.of_address(address);
  const bool is_barred = limits_.of_address(address) == 0 || limits_.rate_of_address(address) == 0.0;
  const bool may_exceed = arrival.may_be_voter && arrival.voter_is_missing && !is_barred;
  const std::int64_t wait_ns = is_above_count && !may_exceed ? 0 : quota_wait_ns(address, now_ns);
  if (wait_ns > 0 || is_above_count) {
    arrival.refusal = wait_ns > 0 ? CloseReason::connects_too_often : CloseReason::too_many_from_address;
    arrival.may_be_voter = may_exceed && (wait_ns == 0 || skips_rates(arrival));
  }
  arrival.stays_until_ns = now_ns + (arrival.may_be_voter ? time_to_identify_ns : wait_ns);
  if (arrival.may_be_voter ? !skips_rates(arrival) : !arrival.refusal) count(arrival.listener->name, now_ns);
  arrivals_.push_back(arrival);
  if (!arrival.refusal) return std::nullopt;
  return wait_ns > 0 ? Limit::address_connection_rate : Limit::address_connections;
}

std::optional<Limit> Admission::lacks_room(const std::string& listener, std::uint64_t connections) const {
  if (connections >= max_connections())
    return limits_.connections < limits_.descriptors ? Limit::connections : Limit::open_files;
  if (counts_->of(listener) >= limits_.of(listener).connections) return Limit::listener_connections;
  return std::nullopt;
}

std::optional<Limit> Admission::is_paused(const std::string& listener, std::int64_t now_ns) const {
  if (pace_.paused_until_ns > now_ns) return Limit::connection_rate;
  const auto pace = listener_paces_.find(listener);
  if (pace != listener_paces_.end() && pace->second.paused_until_ns > now_ns) return Limit::listener_connection_rate;
  return std::nullopt;
}

std::optional<Arrival> Admission::next(std::uint64_t connections, std::int64_t now_ns) {
  auto at = std::ranges::find_if(arrivals_, [&](const Arrival& arrival) {
    if (stopping_ || (arrival.refusal && arrival.stays_until_ns <= now_ns)) return true;
    if (arrival.refusal || lacks_room(arrival.listener->name, connections)) return false;
    return !skips_rates(arrival) || !is_paused(arrival.listener->name, now_ns);
  });
  if (at == arrivals_.end()) {
    // The ring can accept several connections at once, and each needs a descriptor. So only max_waiting of them may
    // wait here, and the others are refused.
    if (arrivals_.size() <= max_waiting) return std::nullopt;
    at = choose_surplus(now_ns);
    if (!at->refusal) at->refusal = CloseReason::too_many_connections;
  }
  Arrival found = *at;
  arrivals_.erase(at);
  if (stopping_) found.refusal = CloseReason::stopping;
  if (!found.refusal && skips_rates(found)) count(found.listener->name, now_ns);
  return found;
}

// A newcomer that may be a voter pushes out the oldest client that can go; otherwise it goes itself. Voters keep their
// places, but only half of all: their dead connections must not keep their new ones out. A voter needs some time for
// its handshake, so an unknown client only goes early if its address has more of them here than a voter needs.
std::list<Arrival>::iterator Admission::choose_surplus(std::int64_t now_ns) {
  const auto can_go = [&](const Arrival& each) {
    if (each.is_voter()) return std::cmp_greater(std::ranges::count_if(arrivals_, &Arrival::is_voter), max_waiting / 2);
    const auto is_unknown_neighbour = [&](const Arrival& other) {
      return !other.is_voter() && other.stays_until_ns > now_ns && other.address.bytes == each.address.bytes;
    };
    return each.stays_until_ns <= now_ns ||
           std::ranges::count_if(arrivals_, is_unknown_neighbour) > connections_of_a_voter;
  };
  const auto newest = std::prev(arrivals_.end());
  return newest->may_be_voter ? std::find_if(arrivals_.begin(), newest, can_go) : newest;
}

Arrival* Admission::find(ring::Fd fd) {
  const auto at = std::ranges::find(arrivals_, fd, &Arrival::fd);
  return at == arrivals_.end() ? nullptr : &*at;
}

bool Admission::remove(ring::Fd fd) {
  return std::erase_if(arrivals_, [fd](const Arrival& each) { return each.fd == fd; }) > 0;
}

std::uint64_t Admission::being_read() const {
  return static_cast<std::uint64_t>(std::ranges::count_if(arrivals_, &Arrival::is_read));
}

std::optional<Limit> Admission::obstacle(const std::string& listener, std::uint64_t connections,
                                         std::int64_t now_ns) const {
  const std::optional<Limit> full = lacks_room(listener, connections);
  return full ? full : is_paused(listener, now_ns);
}

// A client that was pushed out keeps its descriptor for a moment, and is among `connections` until then.
bool Admission::may_poll_for_voter(const OpenListener& listener, std::uint64_t connections, std::int64_t now_ns) const {
  if (has_logins(listener) && is_paused(listener.name, now_ns)) return false;
  return connections + arrivals_.size() <= static_cast<std::uint64_t>(limits_.descriptors) + max_waiting;
}

std::int64_t Admission::next_change_ns(std::int64_t now_ns) const {
  std::int64_t next_ns = INT64_MAX;
  const auto consider = [&](std::int64_t at_ns) {
    if (at_ns > now_ns) next_ns = std::min(next_ns, at_ns);
  };
  consider(pace_.paused_until_ns);
  for (const auto& [listener, pace] : listener_paces_) consider(pace.paused_until_ns);
  for (const Arrival& arrival : arrivals_) consider(arrival.stays_until_ns);
  return next_ns;
}

}  // namespace hayward::net
