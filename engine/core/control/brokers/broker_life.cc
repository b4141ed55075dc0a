// See broker_life.h.
#include "engine/core/control/brokers/broker_life.h"

#include <algorithm>

#include "engine/base/address_of.h"

namespace hayward::core {

LeaseVerdict judge_expiry(const BrokerLife& life, const Expiry& expiry) {
  const auto fence = [](std::string reason) {
    return LeaseVerdict{LeaseVerdict::Action::fence, {}, std::move(reason)};
  };
  if (!life.has_session()) return {};
  if (!life.is_late()) return fence("");
  if (life.contested_at != no_sign) return fence("is being replaced by another process");
  const BrokerLife::Probes& probes = life.probes;
  const MonoTime sign = std::max(expiry.fetched_at, expiry.may_have_missed_change ? no_sign : probes.answered_at);
  if (sign > expiry.session_began) {
    const std::int64_t longest_ns = longest_first_lease(expiry.session_ns);
    const std::int64_t left_ns = longest_ns - (expiry.now - expiry.activated_at);
    if (left_ns <= 0)
      return fence("has sent no heartbeat within " + std::to_string(longest_ns / ms_to_ns(1000)) + " s");
    // The lease grows in small steps, because the reason to wait can end at any time.
    const std::int64_t step_ns = std::min({expiry.session_ns / 16, sign - expiry.session_began, left_ns});
    return {LeaseVerdict::Action::extend, expiry.now + step_ns};
  }
  if (probes.answered_at > expiry.session_began)
    return fence("answers probes, but may have missed a change of its partitions");
  if (!probes.last) return fence("does not fetch, and is not probed");
  constexpr std::size_t longest_host = 253;
  return fence("answers no probe at " + address_of(probes.last->host.substr(0, longest_host), probes.last->port));
}

}  // namespace hayward::core
