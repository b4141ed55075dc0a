// See keep_alive.h.
#include "tools/commands/load/keep_alive.h"

#include <algorithm>

#include "engine/base/time.h"

namespace hayward::tools {

KeepAlive::KeepAlive(ring::Port& port, std::vector<LoadBroker>& brokers, const Connections& connections,
                     double interval_s)
    : port_(port),
      brokers_(brokers),
      connections_(connections),
      interval_s_(interval_s),
      check_ns_(std::max(ms_to_ns(5), static_cast<std::int64_t>(interval_s * 1e9 / 20))),
      longest_silence_s_(interval_s),
      timer_(port, [](void* owner) { static_cast<KeepAlive*>(owner)->check(); }, this) {}

void KeepAlive::leave_to_phase(double period_s) { longest_silence_s_ = 1.5 * std::max(interval_s_, period_s); }

void KeepAlive::check() {
  const std::int64_t now_ns = port_.now_ns();
  for (std::size_t i = 0; i < connections_.size(); ++i) {
    LoadConnection& connection = *connections_[i];
    const double silence_s = static_cast<double>(now_ns - connection.last_request_ns()) / 1e9;
    if (brokers_[i].running && connection.ready() && silence_s >= longest_silence_s_)
      connection.send_aside(next_heartbeat(brokers_[i]));
  }
  start();
}

}  // namespace hayward::tools
