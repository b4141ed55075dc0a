// See controller_stalls.h.
#include "engine/host/driver/controller_stalls.h"

#include <algorithm>

namespace hayward::driver {

void ControllerStalls::awake(MonoTime now) {
  constexpr std::size_t max_stalls = 64;
  if (awake_at_ && now - *awake_at_ > session_ns_ / 4) stalls_.push_back({*awake_at_, now});
  if (stalls_.size() > max_stalls) stalls_.pop_front();
  awake_at_ = now;
}

std::optional<MonoTime> ControllerStalls::extend(NodeId broker, MonoTime last_contact, MonoTime now) {
  if (const auto earlier = extensions_.extract(broker); earlier && earlier.mapped().from == last_contact) {
    last_contact = earlier.mapped().last_contact;
  }
  std::int64_t stalled_ns = 0;
  for (const Stall& stall : stalls_) {
    if (stall.end > last_contact) stalled_ns += stall.end - std::max(stall.begin, last_contact);
  }
  const MonoTime from = last_contact + stalled_ns;
  if (stalled_ns == 0 || now - from >= session_ns_) return std::nullopt;
  extensions_[broker] = {from, last_contact};
  return from;
}

}  // namespace hayward::driver
