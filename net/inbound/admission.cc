#include "net/inbound/admission.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "engine/base/time.h"
#include "net/inbound/listener_security.h"
#include "net/wire/limits.h"

namespace hayward::net {
namespace {

constexpr std::int64_t never_ns = INT64_MAX;
constexpr std::int64_t longest_trial_ns = ms_to_ns(5000);  // of a client above a limit of its address
constexpr std::int64_t time_to_identify_ns = ms_to_ns(1000);
constexpr int connections_of_a_voter = 4;

// A trial includes a login. So where clients log in, the rates hold for trials, too: they limit how fast somebody can
// guess passwords.
bool has_logins(const OpenListener& listener) {
  return listener.security != nullptr && listener.security->sasl != nullptr;
}
bool skips_rates(const Arrival& arrival) { return arrival.guarded && !has_logins(*arrival.listener); }

std::int64_t refusal_time_ns(const Arrival& arrival) { return std::max(arrival.refuse_at_ns, arrival.trial_ends_ns); }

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

// A limit of 0 bars an address, so its clients get no trial.
std::optional<Limit> Admission::arrived(Arrival arrival, std::int64_t now_ns) {
  arrival.arrived_ns = now_ns;
  // Clients that only stay for their trial must not make each other, and all later ones, exceed the limit.
  const auto is_only_on_trial = [&](const Arrival& other) {
    return other.guarded && other.refusal && other.address.bytes == arrival.address.bytes;
  };
  const auto from_address = addresses_.add(arrival.address) - std::ranges::count_if(arrivals_, is_only_on_trial);
  const std::string address = to_text(arrival.address);
  const bool is_above_count = from_address > limits_.of_address(address);
  if (limits_.of_address(address) == 0 || limits_.rate_of_address(address) == 0.0) arrival.guarded = false;
  std::optional<Limit> exceeded;
  arrival.refuse_at_ns = never_ns;
  if (const std::int64_t wait_ns = is_above_count && !arrival.guarded ? 0 : quota_wait_ns(address, now_ns);
      wait_ns > 0) {
    exceeded = Limit::address_connection_rate;
    arrival.guarded = skips_rates(arrival);
    arrival.refusal = CloseReason::connects_too_often;
    arrival.refuse_at_ns = now_ns + wait_ns;
  } else if (is_above_count) {
    exceeded = Limit::address_connections;
    arrival.refusal = CloseReason::too_many_from_address;
    arrival.refuse_at_ns = now_ns;
  }
  if (exceeded && !arrival.voter_is_missing) arrival.guarded = false;
  if (arrival.guarded) arrival.trial_ends_ns = now_ns + longest_trial_ns;
  if (arrival.guarded ? !skips_rates(arrival) : !exceeded) count(arrival.listener->name, now_ns);
  arrivals_.push_back(arrival);
  return exceeded;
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
    if (stopping_ || refusal_time_ns(arrival) <= now_ns) return true;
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

// The newest arrival goes, unless it may be a voter. Voters keep their places, but only half of all: their dead
// connections must not keep their new ones out. A voter may need some time for its handshake, so a client that has
// not said who it is only goes if it is slow, or if its address has more connections here than a voter needs.
std::list<Arrival>::iterator Admission::choose_surplus(std::int64_t now_ns) {
  const auto newest = std::prev(arrivals_.end());
  if (!newest->guarded) return newest;
  if (static_cast<std::size_t>(std::ranges::count(arrivals_, true, &Arrival::is_voter)) > max_waiting / 2)
    return std::ranges::find(arrivals_, true, &Arrival::is_voter);
  const auto oldest_unknown = std::ranges::find(arrivals_, false, &Arrival::is_identified);
  if (oldest_unknown != arrivals_.end() && now_ns - oldest_unknown->arrived_ns >= time_to_identify_ns)
    return oldest_unknown;
  std::map<decltype(core::ClientAddress::bytes), int> unknown;
  for (const Arrival& arrival : arrivals_) unknown[arrival.address.bytes] += arrival.is_identified ? 0 : 1;
  const auto crowd_of = [&](const Arrival& each) { return each.is_identified ? 0 : unknown[each.address.bytes]; };
  const auto oldest_of_crowd = std::ranges::max_element(arrivals_, {}, crowd_of);
  if (crowd_of(*oldest_of_crowd) > connections_of_a_voter) return oldest_of_crowd;
  const auto other_client =
      std::ranges::find_if(arrivals_, [](const Arrival& each) { return each.is_identified && !each.is_voter; });
  return other_client == arrivals_.end() ? newest : other_client;
}

std::optional<Arrival> Admission::next_trial() {
  const auto at = std::ranges::find_if(arrivals_, [](const Arrival& each) { return each.guarded && each.trial == 0; });
  if (at == arrivals_.end()) return std::nullopt;
  at->trial = ++last_trial_;
  return *at;
}

void Admission::identified(std::uint64_t trial, bool is_voter) {
  const auto at = std::ranges::find(arrivals_, trial, &Arrival::trial);
  if (at == arrivals_.end()) return;
  at->is_identified = true;
  at->is_voter = is_voter;
  at->trial_ends_ns = is_voter ? never_ns : INT64_MIN;
}

void Admission::trial_ended(std::uint64_t trial) {
  std::erase_if(arrivals_, [&](const Arrival& arrival) { return arrival.trial == trial; });
}

std::optional<Limit> Admission::obstacle(const std::string& listener, std::uint64_t connections,
                                         std::int64_t now_ns) const {
  const std::optional<Limit> full = lacks_room(listener, connections);
  return full ? full : is_paused(listener, now_ns);
}

// Clients that already wait here go first. A rate counts them only when they are served.
bool Admission::may_accept(const std::string& listener, std::uint64_t connections, std::int64_t now_ns) const {
  const auto waits = [&](const Arrival& each) {
    return each.guarded && !each.refusal && each.listener->name == listener;
  };
  return !obstacle(listener, connections, now_ns) && std::ranges::none_of(arrivals_, waits);
}

// A client that was pushed out keeps its descriptor for a moment.
bool Admission::may_accept_for_trial(const OpenListener& listener, std::uint64_t sockets, std::int64_t now_ns) const {
  if (has_logins(listener) && is_paused(listener.name, now_ns)) return false;
  const auto unread = static_cast<std::uint64_t>(std::ranges::count(arrivals_, std::uint64_t{0}, &Arrival::trial));
  return sockets + unread <= static_cast<std::uint64_t>(limits_.descriptors) + max_waiting;
}

std::int64_t Admission::next_change_ns(std::int64_t now_ns) const {
  std::int64_t next_ns = never_ns;
  const auto consider = [&](std::int64_t at_ns) {
    if (at_ns > now_ns) next_ns = std::min(next_ns, at_ns);
  };
  consider(pace_.paused_until_ns);
  for (const auto& [listener, pace] : listener_paces_) consider(pace.paused_until_ns);
  for (const Arrival& arrival : arrivals_) consider(refusal_time_ns(arrival));
  return next_ns;
}

}  // namespace hayward::net
