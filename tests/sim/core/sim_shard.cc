// See sim_shard.h.
#include "tests/sim/core/sim_shard.h"

#include <algorithm>
#include <utility>

#include "engine/core/node/requests/served_apis.h"
#include "schemas/messages/request_header.h"

namespace hayward::sim {
namespace {

constexpr std::int64_t ms = 1'000'000;

// The time until the next iteration of a loop that has more work to do.
constexpr std::int64_t next_iteration_ns = 1000;

// Most messages between shards arrive within microseconds, but some wait until a busy loop reads them.
std::int64_t mail_delay_ns(Prng& prng) {
  const auto below = [&](std::int64_t most) {
    return static_cast<std::int64_t>(prng.below(static_cast<std::uint64_t>(most)));
  };
  return prng.chance(1, 20) ? below(50 * ms) : below(100'000);
}

}  // namespace

Buffer joined(const Buffer& head, Bytes slice, const Buffer& tail, bool compact_length) {
  Buffer length(10);
  Writer writer(length);
  writer.write_count(static_cast<std::int64_t>(slice.size()), compact_length);
  length.resize(writer.written());
  Buffer all = head;
  all.insert(all.end(), length.begin(), length.end());
  all.insert(all.end(), slice.begin(), slice.end());
  all.insert(all.end(), tail.begin(), tail.end());
  return all;
}

std::optional<core::Request> read_request(core::ConnectionId connection, Bytes frame, MonoTime arrival) {
  Reader reader(frame);
  Arena arena;
  messages::RequestHeader header;
  if (!decode(reader, 2, arena, header)) return std::nullopt;
  if (!core::is_served(header.request_api_key, header.request_api_version)) return std::nullopt;
  core::Request request;
  request.connection = connection;
  request.api_key = header.request_api_key;
  request.api_version = header.request_api_version;
  request.correlation_id = header.correlation_id;
  request.client_id = header.client_id;
  request.body = reader.rest();
  request.arrival = arrival;
  request.listener = "CONTROLLER";
  return request;
}

SimShard::SimShard(const driver::Settings& settings, std::uint16_t index, driver::ShardLink& controller_link,
                   const driver::SharedLogEnd& log_end, std::uint64_t seed, const ShardWatch& watch,
                   std::int64_t now_ns)
    : index_(index), controller_link_(controller_link), prng_(seed), watch_(watch) {
  port_.now = now_ns;
  shard_ = std::make_unique<driver::BrokerShard>(
      port_, settings, index, shard_link_, log_end, [] {}, [](core::LogLevel, const std::string&) {});
  shard_->attach(*this);
  events_ = shard_->net_events();
}

// --- mail

template <class Mail>
void SimShard::MailDelay<Mail>::take(shard::Mailbox<Mail>& from, std::int64_t now_ns, Prng& prng) {
  Mail mail;
  while (from.pop(mail)) {
    const std::int64_t before = in_transit.empty() ? 0 : in_transit.back().first;
    in_transit.emplace_back(std::max(before, now_ns + mail_delay_ns(prng)), std::move(mail));
  }
}

template <class Mail>
bool SimShard::MailDelay<Mail>::give(shard::Mailbox<Mail>& to, std::int64_t now_ns) {
  bool any = false;
  while (next_ns() <= now_ns && to.push(std::move(in_transit.front().second))) {
    in_transit.pop_front();
    any = true;
  }
  return any;
}

std::int64_t SimShard::next_wake_ns() const {
  std::int64_t own_ns = std::min(port_.next_timer_ns(), in_.next_ns());
  if (run_again_ || !port_.inputs.empty()) own_ns = port_.now + next_iteration_ns;
  return std::min(std::max(own_ns, paused_until_ns_), out_.next_ns());
}

void SimShard::run(std::int64_t now_ns) {
  in_.take(controller_link_.to_shard, now_ns, prng_);
  if (now_ns >= paused_until_ns_) {
    const bool has_mail = in_.give(shard_link_.to_shard, now_ns);
    if (has_mail || run_again_ || !port_.inputs.empty() || port_.next_timer_ns() <= now_ns) {
      port_.now = now_ns;
      const std::int64_t paused_ns = leases().paused_ns();
      // The shard detects a pause at the start of the iteration. The test must be informed of the pause before the
      // shard handles any input.
      port_.begin = [this, paused_ns] {
        events_.arrived(core::Request{});
        watch_.iteration(index_, leases().paused_ns() - paused_ns);
      };
      shard_->run_once(true);
      run_again_ = leases().is_reading_queued_input();
    }
  }
  const std::size_t before = out_.in_transit.size();
  out_.take(shard_link_.to_controller, now_ns, prng_);
  for (std::size_t i = before; i < out_.in_transit.size(); ++i) {
    const auto* expiry = std::get_if<driver::MailedExpiry>(&out_.in_transit[i].second);
    if (expiry == nullptr) continue;
    core::LeasesExpired expired{expiry->controller_epoch, {}};
    for (const auto& lease : expiry->leases) expired.brokers.push_back(lease.broker);
    watch_.mailed(expired);
  }
  out_.give(controller_link_.to_controller, now_ns);
}

// --- connections

void SimShard::deliver(std::uint32_t slot, std::optional<Buffer> frame) {
  port_.inputs.push_back([this, slot, frame = std::move(frame)] {
    if (frame) receive(here(slot), *frame, {port_.now}, /*is_new=*/true);
    else events_.closed(here(slot));
  });
}

void SimShard::receive(core::ConnectionId connection, Bytes frame, MonoTime arrival, bool is_new) {
  const auto request = read_request(connection, frame, arrival);
  if (!request) return watch_.closed(accepted(connection));
  if (is_new) {
    core::Request seen = *request;
    seen.connection = accepted(connection);
    watch_.arrived(index_, seen);
  }
  events_.arrived(*request);
  if (const auto owner = events_.owner(*request)) {
    events_.handed_over({.to = *owner,
                         .fd = static_cast<int>(connection.slot),
                         .listener = {},
                         .address = {},
                         .unread = Buffer(frame.begin(), frame.end()),
                         .arrivals = {arrival}});
  } else {
    events_.request(*request);
  }
}

void SimShard::adopt(driver::Handover&& handover) {
  const auto slot = static_cast<std::uint32_t>(handover.fd);
  watch_.adopted(slot);
  receive(here(slot), handover.unread, handover.arrivals.front(), /*is_new=*/false);
}

void SimShard::reply(core::ConnectionId connection, Buffer bytes) { watch_.replied(accepted(connection), bytes); }

void SimShard::reply_with_copy(core::ConnectionId connection, Bytes bytes) {
  watch_.replied(accepted(connection), bytes);
}

void SimShard::reply_with_log_bytes(core::ConnectionId connection, Buffer head, driver::LogBytes slice, Buffer tail,
                                    bool compact_length) {
  Buffer all;
  for (const Bytes part : slice.parts) all.insert(all.end(), part.begin(), part.end());
  watch_.replied(accepted(connection), joined(head, all, tail, compact_length));
}

void SimShard::close_connection(core::ConnectionId connection, const std::string&) {
  watch_.closed(accepted(connection));
}

}  // namespace hayward::sim
