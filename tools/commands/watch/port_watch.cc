// See port_watch.h.
#include "tools/commands/watch/port_watch.h"

#include <future>

#include "engine/host/driver/watch_connections.h"
#include "engine/host/ring/backend.h"
#include "engine/host/ring/wall_clock.h"
#include "net/system/address.h"
#include "net/system/resolver.h"
#include "tools/lib/base/stop.h"
#include "tools/server/process/descriptor_limit.h"

namespace hayward::tools::watch {
namespace {

constexpr std::int64_t between_orders_ns = ms_to_ns(100);

void keep_connections(ring::Port& port, PortWatch& watch, const std::stop_token& stop) {
  // The page, the leader and the name server need descriptors too.
  driver::WatchConnections connections(port,
                                       {.max_watch_connections = static_cast<std::size_t>(descriptor_limit() / 2)});
  const auto resolver = net::make_resolver(port);
  const auto carry_out = [&](const CrashLedger::Order& order) {
    if (!order.endpoint) return connections.carry_out({.broker = order.broker});
    resolver->resolve(order.endpoint->host, order.endpoint->port, [&, order](const net::Addresses& found) {
      if (found.empty() || !watch.with_ledger([&](CrashLedger& ledger) { return ledger.wants(order.broker); })) return;
      const core::ClientAddress address = net::to_client_address(found[order.round % found.size()].storage);
      connections.carry_out({order.broker, address, {order.endpoint->port}});
    });
  };
  ring::DeadlineTimer timer(port, [](void*) {}, nullptr);  // only wakes the loop
  for (MonoTime orders_at{INT64_MIN}; !stop.stop_requested(); port.run_once(true)) {
    const Time now = time_now();
    for (const core::Event& news : connections.take_news())
      watch.with_ledger([&](CrashLedger& ledger) { ledger.note(std::get<core::WatchNews>(news), now); });
    if (now.mono >= orders_at) {
      orders_at = now.mono + between_orders_ns;
      std::ranges::for_each(watch.with_ledger([&](CrashLedger& ledger) { return ledger.take_orders(now.mono); }),
                            carry_out);
    }
    timer.set(orders_at.ns);
    connections.begin_attempts();
  }
}

}  // namespace

Time time_now() { return {MonoTime{ring::system_mono_ns()}, ring::system_wall_ms()}; }

PortWatch::PortWatch() {
  std::promise<std::string> problem;
  auto told = problem.get_future();
  // Destroying an epoll port touches no operation, so the connections can end before it does.
  thread_ = std::jthread([this, own = std::move(problem)](const std::stop_token& stop) mutable {
    const auto opened = ring::open_port({}, ring::Backend::epoll);
    own.set_value(opened ? "" : opened.error().what);
    if (opened) keep_connections(*opened->port, *this, stop);
  });
  if (const std::string line = told.get(); !line.empty()) throw Stop(exit_failed, line);
}

}  // namespace hayward::tools::watch
