#include "net/inbound/connection_limits.h"

#include <algorithm>
#include <cmath>

#include "engine/base/time.h"

namespace hayward::net {
namespace {

constexpr std::int64_t sample_ns = ms_to_ns(1000);
constexpr std::int64_t samples_kept = 11;

}  // namespace

const ConnectionLimits::Listener& ConnectionLimits::of(std::string_view listener) const {
  static const Listener unlimited;
  const auto at = listeners.find(listener);
  return at == listeners.end() ? unlimited : at->second;
}

std::int32_t ConnectionLimits::of_address(const std::string& address) const {
  const auto at = per_address_overrides.find(address);
  return at == per_address_overrides.end() ? per_address : at->second;
}

std::optional<double> ConnectionLimits::rate_of_address(const std::string& address) const {
  if (address_rates.empty()) return std::nullopt;
  auto at = address_rates.find(address);
  if (at == address_rates.end()) at = address_rates.find(std::nullopt);
  return at == address_rates.end() ? std::nullopt : std::optional(at->second);
}

void ListenerCounts::add(std::string_view listener, std::int32_t change) {
  const auto at = counts_.find(listener);
  if (at != counts_.end()) at->second += change;
}

std::int32_t ListenerCounts::of(std::string_view listener) const {
  const auto at = counts_.find(listener);
  return at == counts_.end() ? 0 : at->second.load();
}

std::int64_t ConnectionRate::record(double per_second, std::int64_t now_ns) {
  while (!samples_.empty() && samples_.front().begin_ns <= now_ns - samples_kept * sample_ns) samples_.pop_front();
  if (samples_.empty() || samples_.back().begin_ns <= now_ns - sample_ns) samples_.push_back({now_ns, 0});
  ++samples_.back().connections;
  double connections = 0;
  for (const Sample& sample : samples_) connections += sample.connections;
  // The rate is an average over at least ten seconds, even if the first connection came less than ten seconds ago.
  const std::int64_t elapsed_ns = now_ns - samples_.front().begin_ns;
  const std::int64_t missing = std::max<std::int64_t>(0, samples_kept - 1 - elapsed_ns / sample_ns);
  const auto window_ns = static_cast<double>(elapsed_ns + missing * sample_ns);
  const double rate = connections * 1e9 / window_ns;
  if (rate <= per_second) return 0;
  const double wait_ns = per_second > 0 ? (rate - per_second) / per_second * window_ns : window_ns;
  return std::llround(std::min(wait_ns, static_cast<double>(sample_ns)));
}

bool ConnectionRate::has_only_old_connections(std::int64_t now_ns) const {
  return samples_.empty() || samples_.back().begin_ns <= now_ns - samples_kept * sample_ns;
}

}  // namespace hayward::net
