// Admission: decides whether an accepted connection is served now, waits, or is refused. When a limit is reached, the
// server accepts no more connections, and new ones wait in the backlog of the kernel. But the ring may already have
// accepted more connections than the limit allows. Up to 50 of these wait here until there is room, and the rest are
// refused.
// Owner: the Server. Runs on the shard that accepts connections.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "engine/host/ring/ring.h"
#include "net/inbound/connection_limits.h"
#include "net/inbound/listener.h"
#include "net/inbound/stats.h"
#include "net/system/address.h"
#include "net/wire/limits.h"

namespace hayward::net {

// An accepted connection that is not served yet.
struct Arrival {
  ring::Fd fd = -1;
  const OpenListener* listener = nullptr;
  core::ClientAddress address;
  std::optional<CloseReason> refusal{};  // nullopt: the connection is served as soon as the limits allow it
  std::int64_t refuse_at_ns = 0;
};

class Admission {
 public:
  static constexpr std::size_t max_waiting = max_waiting_arrivals;

  Admission(ConnectionLimits limits, std::shared_ptr<ListenerCounts> counts);

  void set_limits(ConnectionLimits limits) { limits_ = std::move(limits); }
  std::uint64_t max_connections() const { return static_cast<std::uint64_t>(limits_.connections); }
  void arrived(Arrival arrival, std::int64_t now_ns);
  // Call this when an accepted connection has closed or its handshake has failed.
  void closed(const core::ClientAddress& address) { addresses_.remove(address); }
  void stop() { stopping_ = true; }

  // The next client that must be served or refused now. `connections` is the number of open connections on all shards.
  std::optional<Arrival> next(std::uint64_t connections, std::int64_t now_ns);
  bool may_accept(const std::string& listener, std::uint64_t connections, std::int64_t now_ns) const;
  // Returns the time at which the results of next() and may_accept() can change even if no connection closes.
  // INT64_MAX: never.
  std::int64_t next_change_ns(std::int64_t now_ns) const;

 private:
  struct Pace {
    ConnectionRate rate;
    std::int64_t paused_until_ns = 0;
  };
  bool has_room(const std::string& listener, std::uint64_t connections) const;
  static void count(Pace& pace, std::int32_t per_second, std::int64_t now_ns);
  std::int64_t quota_wait_ns(const std::string& address, std::int64_t now_ns);

  ConnectionLimits limits_;
  std::shared_ptr<ListenerCounts> counts_;
  AddressCounts addresses_;  // connections that this server has accepted, by client address
  Pace pace_;
  std::map<std::string, Pace> listener_paces_;
  std::map<std::string, ConnectionRate> address_rates_;  // only for addresses with a quota
  std::list<Arrival> arrivals_;
  bool stopping_ = false;
};

}  // namespace hayward::net
