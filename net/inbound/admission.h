// Admission: decides whether an accepted connection is served now, waits, or is refused. When a limit is reached, the
// server accepts no more connections, and new ones wait in the backlog of the kernel. But the ring may already have
// accepted more connections than the limit allows. Up to 50 of these wait here until there is room, and the rest are
// refused.
//
// Voters use the same listener as brokers and tools, and a voter in the backlog could neither vote nor fetch. So this
// listener is *guarded*: it goes on accepting, and a connection that waits here is *on trial*. It does its handshake
// and login, and its first request shows whether it comes from a voter. A voter is served, but keeps its place here, so
// that the number of descriptors stays limited. A newcomer pushes an older client out, which then connects again. That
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

// An accepted connection that the limits do not allow yet.
struct Arrival {
  ring::Fd fd = -1;
  const OpenListener* listener = nullptr;
  core::ClientAddress address;
  bool guarded = false;  // it may come from a voter
  bool voter_is_missing = true;
  // Admission sets the other fields.
  std::int64_t arrived_ns = 0;
  std::optional<CloseReason> refusal{};  // nullopt: the connection is served as soon as the limits allow it
  std::int64_t refuse_at_ns = 0;
  std::uint64_t trial = 0;                 // the number of its trial; 0: the server has not begun to read from it
  std::int64_t trial_ends_ns = INT64_MIN;  // the refusal also waits for this time
  bool is_voter = false;
  bool is_identified = false;  // it has sent a request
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
  // without those on trial.
  std::optional<Arrival> next(std::uint64_t connections, std::int64_t now_ns);
  // The next client whose trial must begin. It still waits, so next() returns it later, unless the trial ends before.
  std::optional<Arrival> next_trial();
  // Call this for each request of a connection on trial.
  void identified(std::uint64_t trial, bool is_voter);
  // Call this when a connection on trial has closed.
  void trial_ended(std::uint64_t trial);

  // The limit for which a new client of this listener would have to wait.
  std::optional<Limit> obstacle(const std::string& listener, std::uint64_t connections, std::int64_t now_ns) const;
  bool may_accept(const std::string& listener, std::uint64_t connections, std::int64_t now_ns) const;
  // Like may_accept(), for the guarded listener. `sockets` includes the connections on trial.
  bool may_accept_for_trial(const OpenListener& listener, std::uint64_t sockets, std::int64_t now_ns) const;
  // Returns the time at which the results of next() and may_accept() can change even if no connection closes.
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
  std::uint64_t last_trial_ = 0;
  bool stopping_ = false;
};

}  // namespace hayward::net
