// See heartbeat_pace.h.
#include "engine/host/driver/heartbeat_pace.h"

#include <algorithm>

namespace hayward::driver {
namespace {

// Quiet time is saved up for one round of the brokers' requests.
constexpr std::int64_t saved_ns = ms_to_ns(10);
// The turns within this time share one wake-up.
constexpr std::int64_t early_ns = ms_to_ns(2);

}  // namespace

HeartbeatPace::HeartbeatPace(ring::Port& port, const Settings& settings)
    : port_(port),
      each_ns_(settings.limits.ns_per_starting_heartbeat),
      longest_wait_ns_(ms_to_ns(settings.session_timeout_ms) / 16),
      timer_(port, [](void* owner) { static_cast<HeartbeatPace*>(owner)->send_due(); }, this) {}

void HeartbeatPace::reply(NetPort& net, core::ConnectionId connection, const core::SteadyHeartbeats::Answer& answer) {
  if (!core::SteadyHeartbeats::is_for_starting_broker(answer)) return net.reply_with_copy(connection, answer);
  const std::int64_t now_ns = port_.now_ns();
  last_turn_ns_ = std::min(std::max(last_turn_ns_, now_ns - saved_ns) + each_ns_, now_ns + longest_wait_ns_);
  if (last_turn_ns_ <= now_ns + early_ns) return net.reply_with_copy(connection, answer);
  net_ = &net;
  held_.push_back({last_turn_ns_, connection, answer});
  timer_.set(held_.front().until_ns);
}

void HeartbeatPace::send_due() {
  const std::int64_t until_ns = port_.now_ns() + early_ns;
  for (; !held_.empty() && held_.front().until_ns <= until_ns; held_.pop_front())
    net_->reply_with_copy(held_.front().connection, held_.front().answer);
  if (!held_.empty()) timer_.set(held_.front().until_ns);
}

}  // namespace hayward::driver
