#include "tests/sim/cluster/machine_shards.h"

#include <algorithm>

#include "engine/core/node/requests/served_apis.h"
#include "tests/sim/cluster/names.h"

namespace hayward::sim {

MachineShards::MachineShards(SimClock& clock, SimNetwork& network, SimDisk& disk, Host host,
                             const driver::Settings& settings, SimPort& controller, Prng& prng,
                             const driver::LogLine& log_line, Events events)
    : clock_(clock),
      prng_(prng.next()),
      session_ns_(settings.session_timeout_ms * ms),
      controller_(controller),
      events_(std::move(events)) {
  std::vector<driver::ShardSet::Other> others;
  for (std::uint16_t index = 1; index < settings.shards; ++index) {
    Shard& shard = *shards_.emplace_back(std::make_unique<Shard>(clock, disk, prng_, controller.faults()));
    shard.port.attach(network, host, {.entries = 64, .recv_buffers = 8, .recv_buffer_bytes = 4096});
    shard.leases = std::make_unique<driver::BrokerShard>(
        shard.port, settings, index, shard.link, log_end_, [this] { wake(wake_controller_ns_); }, log_line);
    driver::NetEvents net = shard.leases->net_events();
    net.arrived = [this, renew = std::move(net.arrived)](const core::Request& request) {
      events_.arrived(request);
      renew(request);
    };
    net.request = [this, index, handle = std::move(net.request)](const core::Request& request) {
      events_.handled(index, request);
      handle(request);
    };
    net.handed_over = [this, &shard, pass_on = std::move(net.handed_over)](driver::Handover&& handover) {
      move_socket(shard.port, handover);
      pass_on(std::move(handover));
    };
    net::ServerConfig config;
    config.shard = index;
    shard.net = std::make_unique<net::Server>(shard.port, config, core::served_apis(), std::move(net), log_line);
    shard.leases->attach(*shard.net);
    others.push_back({shard.link, [this, &shard] { wake(shard.wake_ns); }});
  }
  set_ = std::make_unique<driver::ShardSet>(settings, std::move(others), log_end_);
}

void MachineShards::move_socket(SimPort& from, driver::Handover& handover) {
  handover.fd = port(handover.to).take_over(from, handover.fd);
}

// Usually a thread wakes up within microseconds, but it may take milliseconds if another process uses its core.
void MachineShards::wake(std::int64_t& at_ns) {
  const std::uint64_t most_ns = prng_.chance(1, 20) ? 30'000'000 : 30'000;
  at_ns = std::min(at_ns, clock_.now_ns() + 1 + static_cast<std::int64_t>(prng_.below(most_ns)));
}

std::int64_t MachineShards::due_ns(const Shard& shard) const {
  return std::max(std::min({shard.port.next_due_ns(), shard.wake_ns, shard.again_ns}), shard.pauses.until_ns());
}

std::int64_t MachineShards::next_due_ns() const {
  std::int64_t first_ns = wake_controller_ns_;
  for (const auto& shard : shards_) first_ns = std::min(first_ns, due_ns(*shard));
  return first_ns;
}

void MachineShards::run() {
  if (wake_controller_ns_ <= clock_.now_ns()) {
    wake_controller_ns_ = SimPort::never;
    controller_.wake();
  }
  std::uint16_t index = 0;
  for (const auto& shard : shards_) {
    ++index;
    if (due_ns(*shard) > clock_.now_ns()) continue;
    events_.iteration_begins(index);
    run(*shard);
    events_.iteration_ended(index);
  }
}

void MachineShards::run(Shard& shard) {
  if (shard.link.to_shard.size() == shard.mailbox_places) ++full_mailboxes_;
  shard.pauses.resume(clock_.now_ns(), session_ns_);
  shard.wake_ns = SimPort::never;
  shard.leases->run_once(false);
  shard.again_ns =
      shard.leases->leases().is_reading_queued_input() ? clock_.now_ns() + next_iteration_ns : SimPort::never;
  report_expired(shard);
}

void MachineShards::report_expired(Shard& shard) {
  std::vector<std::pair<core::BrokerIncarnation, MonoTime>> expired;
  for (const auto& lease : shard.leases->leases().leases().last_expired())
    expired.emplace_back(lease.broker, lease.deadline);
  if (expired == shard.expired) return;
  shard.expired = std::move(expired);
  for (const auto& [broker, deadline] : shard.expired) events_.expired(broker);
}

}  // namespace hayward::sim
