// Admission: decides whether an accepted connection is served now, waits, or is refused. When a limit is reached, the
// server accepts no more connections, and new ones wait in the backlog of the kernel. But the ring may already have
// accepted more connections than the limit allows. Up to 50 of these wait here until there is room, and the rest are
// refused.
//
// These 50 places are reserved for voters, because a voter in the backlog could neither vote nor fetch. But voters use
// the same listener as brokers and tools, and an address proves nothing, so only the first request shows who has
// connected. Therefore this listener goes on accepting, and the server reads from a connection while it waits here. A
// voter is served in its place. Any other request waits, and its client loses the place when a newcomer needs it. That
// costs handshakes, so while all voters are connected, clients wait in the backlog for most of the time.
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
#include "net/inbound/limit_log.h"
#include "net/inbound/listener.h"
#include "net/inbound/stats.h"
#include "net/system/address.h"
#include "net/wire/limits.h"

namespace hayward::net {

class Connection;

// An accepted connection that the limits do not allow yet.
struct Arrival {
  ring::Fd fd = -1;
  const OpenListener* listener = nullptr;
  core::ClientAddress address;
  bool may_be_voter = false;  // Admission clears this if not even a voter could exceed the limit
  bool voter_is_missing = true;
  bool is_read = false;                  // the server has begun to read from it
  Connection* connection = nullptr;      // null: it is not read, or its handshake is still running
  std::optional<CloseReason> refusal{};  // nullopt: the connection is served as soon as the limits allow it
  // From this time on, the refusal is due, and a newcomer can take the place. For a voter, that is never.
  std::int64_t stays_until_ns = 0;

  bool is_voter() const { return stays_until_ns == INT64_MAX; }
  void identify(bool as_voter) { stays_until_ns = as_voter ? INT64_MAX : 0; }
};

class Admission {
 public:
  static constexpr std::size_t max_waiting = max_waiting_arrivals;

  Admission(ConnectionLimits limits, std::shared_ptr<ListenerCounts> counts);

  void set_limits(ConnectionLimits limits) { limits_ = std::move(limits); }
  std::uint64_t max_connections() const { return static_cast<std::uint64_t>(limits_.connections); }
  // Returns the limit of the client's address, if the client exceeds one.
  std::optional<Limit> arrived(Arrival arrival, std::int64_t now_ns);
  // Call this when an accepted connection has closed or its handshake has failed.
  void closed(const core::ClientAddress& address) { addresses_.remove(address); }
  void stop() { stopping_ = true; }

  // The next client that must be served or refused now. `connections` is the number of open connections on all shards,
  // without those that wait here.
  std::optional<Arrival> next(std::uint64_t connections, std::int64_t now_ns);
  // Returns null if this connection does not wait here.
  Arrival* find(ring::Fd fd);
  // Call this when a connection closes. Returns whether it has waited here.
  bool remove(ring::Fd fd);
  std::uint64_t being_read() const;

  // The limit for which a new client of this listener would have to wait.
  std::optional<Limit> obstacle(const std::string& listener, std::uint64_t connections, std::int64_t now_ns) const;
  // Whether the listener of the voters may accept in spite of an obstacle.
  bool may_poll_for_voter(const OpenListener& listener, std::uint64_t connections, std::int64_t now_ns) const;
  // Returns the time at which the results of next() and obstacle() can change even if no connection closes.
  // INT64_MAX: never.
  std::int64_t next_change_ns(std::int64_t now_ns) const;

 private:
  struct Pace {
    ConnectionRate rate;
    std::int64_t paused_until_ns = 0;
  };
  std::optional<Limit> lacks_room(const std::string& listener, std::uint64_t connections) const;
  std::optional<Limit> is_paused(const std::string& listener, std::int64_t now_ns) const;
  void count(const std::string& listener, std::int64_t now_ns);
  std::int64_t quota_wait_ns(const std::string& address, std::int64_t now_ns);
  std::list<Arrival>::iterator choose_surplus(std::int64_t now_ns);

  ConnectionLimits limits_;
  std::shared_ptr<ListenerCounts> counts_;
  AddressCounts addresses_;  // connections that this server has accepted, by client address
  Pace pace_;
  std::map<std::string, Pace> listener_paces_;
  std::map<std::string, ConnectionRate> address_rates_;  // only for addresses with a quota
  std::list<Arrival> arrivals_;                          // the oldest first
  bool stopping_ = false;
};

}  // namespace hayward::net
