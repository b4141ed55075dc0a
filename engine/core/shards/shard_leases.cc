// See shard_leases.h.
#include "engine/core/shards/shard_leases.h"

#include <utility>

#include "engine/core/shards/lease_updates.h"

namespace hayward::core {
namespace {

// The interval at which a shard reports renewed leases to the controller.
constexpr std::int64_t contacts_interval_ns = ms_to_ns(100);

}  // namespace

ShardLeases::ShardLeases(std::int64_t session_timeout_ms, std::int64_t fetch_timeout_ms, MonoTime now)
    : leases_(ms_to_ns(session_timeout_ms), now),
      steady_(leases_, ms_to_ns(fetch_timeout_ms)),
      iteration_start_(now),
      pause_ns_(ms_to_ns(session_timeout_ms) / 4),
      drain_limit_ns_(ms_to_ns(session_timeout_ms) / 4),
      long_iteration_ns_(ms_to_ns(session_timeout_ms) / 64),
      contacts_sent_at_(now) {}

std::optional<Pause> ShardLeases::begin_iteration(MonoTime now) {
  const Pause gap{std::exchange(iteration_start_, now), now};
  if (gap.length_ns() <= pause_ns_) return std::nullopt;
  drain_until_ = now + drain_limit_ns_;
  paused_ns_ += gap.length_ns();
  return gap;
}

void ShardLeases::touch(const Request& request, Offset log_end) { renew_lease(leases_, access_, request, log_end); }

bool ShardLeases::apply(const Effect& effect) {
  return carry_out_shard_effect(effect,
                                Overloaded{
                                    [&](const PublishBroker& publish) { steady_.publish(publish); },
                                    [&](const WithdrawBroker& withdraw) { steady_.withdraw(withdraw.broker); },
                                    [&](const SignOfLife& life) { steady_.set_controller_alive(life.at); },
                                    [&](const PublishLog&) {},  // with one shard the controller handles all fetches
                                    [&](const ResetLeases&) {
                                      steady_.reset();
                                      apply_lease_effect(leases_, access_, effect);
                                    },
                                    [&](const OneOf<GrantLease, DropLease, PublishClusterAccess> auto&) {
                                      apply_lease_effect(leases_, access_, effect);
                                    },
                                });
}

ShardLeases::Mail ShardLeases::end_iteration(unsigned completions, MonoTime now) {
  if (drain_until_) {
    // While drain_until_ is set, no lease expires. This ends when no waiting input is left, or when the time limit for
    // reading it has passed. Another long iteration does not extend this limit. Otherwise, many long iterations in a
    // row could delay the fencing of a dead broker forever.
    if (completions == 0 || now >= *drain_until_) drain_until_.reset();
  } else if (now - iteration_start_ > long_iteration_ns_) {
    drain_until_ = now + drain_limit_ns_;
  }
  Mail mail;
  // A lease whose deadline is after the start of this iteration does not expire yet: a heartbeat that renews it may
  // have arrived during the iteration and may still be unread.
  if (!drain_until_) mail.expired = leases_.expire(iteration_start_);
  if (mail.expired || now - contacts_sent_at_ >= contacts_interval_ns) {
    mail.contacts = leases_.take_contacts();
    contacts_sent_at_ = now;
  }
  return mail;
}

}  // namespace hayward::core
