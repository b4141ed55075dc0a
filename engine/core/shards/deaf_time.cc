// See deaf_time.h.
#include "engine/core/shards/deaf_time.h"

#include <algorithm>

#include "engine/core/limits.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {

void DeafTime::add(Pause pause) {
  HAYWARD_ASSERT(pause.begin <= pause.end, "a pause does not end before it begins");
  const auto first = std::ranges::lower_bound(pauses_, pause.begin, {}, &Pause::end);
  const auto last = std::ranges::upper_bound(pauses_, pause.end, {}, &Pause::begin);
  if (first != last) pause = {std::min(pause.begin, first->begin), std::max(pause.end, std::prev(last)->end)};
  pauses_.insert(pauses_.erase(first, last), pause);

  // A pause that is followed by a session of listening can save no lease. The second session is a margin, because the
  // report of a lease can be late.
  const auto listened_after = [&](const Pause& old) { return pauses_.back().end - old.end - since(old.end); };
  while (listened_after(pauses_.front()) > 2 * session_ns_) pauses_.erase(pauses_.begin());
}

void DeafTime::leases_reset(const ResetLeases& reset, MonoTime now) {
  controller_epoch_ = reset.controller_epoch;
  activated_at_ = now;
  if (reset.unknown_for_ns > 0) add({now, now + reset.unknown_for_ns});
}

void DeafTime::handshakes_queue(MonoTime now) {
  if (has_leases() && now - activated_at_ < max_reconnect_sessions * session_ns_) add({activated_at_, now});
}

std::int64_t DeafTime::since(MonoTime time) const {
  std::int64_t total_ns = 0;
  for (const Pause& pause : pauses_) {
    if (pause.end > time) total_ns += pause.end - std::max(pause.begin, time);
  }
  return total_ns;
}

MonoTime DeafTime::one_session_before(MonoTime end) const {
  MonoTime begin = end + -session_ns_;
  for (auto pause = pauses_.rbegin(); pause != pauses_.rend() && pause->end > begin; ++pause) {
    if (pause->begin < end) begin = begin + -(std::min(pause->end, end) - pause->begin);
  }
  return begin;
}

DeafTime::Verdict DeafTime::review(Epoch controller_epoch, std::span<const LeaseTable::Lease> leases) const {
  Verdict verdict{.extended = {}, .expired = {controller_epoch, {}}};
  if (controller_epoch != controller_epoch_) return verdict;  // invariant L9
  for (const LeaseTable::Lease& lease : leases) {
    const std::int64_t lost_ns = since(lease.last_contact);
    if (lease.last_contact + session_ns_ + lost_ns > lease.deadline) {
      verdict.extended.push_back({lease.broker, lease.offset, lease.last_contact, lost_ns});
    } else {
      verdict.expired.brokers.push_back(lease.broker);
      verdict.expired.session_began = std::min(verdict.expired.session_began, one_session_before(lease.deadline));
    }
  }
  return verdict;
}

}  // namespace hayward::core
