// ConnectionLimits: how many clients may connect, and how fast (Kafka's max.connections and similar settings).
// ConnectionRate measures how fast they connect.
// Owner: the Server. Runs on the shard that accepts connections.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string>

#include "engine/core/types.h"

namespace hayward::net {

struct ConnectionLimits {
  static constexpr std::int32_t none = INT32_MAX;
  struct Listener {
    std::int32_t connections = none;  // listener.name.<name>.max.connections
    std::int32_t per_second = none;   // listener.name.<name>.max.connection.creation.rate
  };

  std::int32_t connections = none;  // max.connections; at the limit, no more connections are accepted
  std::int32_t per_address = none;  // max.connections.per.ip; connections above this limit are closed immediately
  // max.connections.per.ip.overrides. The key of the map is the client address as text, see to_text().
  std::map<std::string, std::int32_t> per_address_overrides{};
  std::int32_t per_second = none;                            // max.connection.creation.rate
  std::map<std::string, Listener, std::less<>> listeners{};  // without an entry, a listener has no limit of its own
  // The client quota connection_creation_rate of each address. The entry for nullopt applies to each address that has
  // no quota of its own.
  std::map<std::optional<std::string>, double> address_rates{};
  std::int32_t descriptors = none;  // how many clients the limit of open files allows; `connections` is never higher

  const Listener& of(std::string_view listener) const;
  std::int32_t of_address(const std::string& address) const;
  std::optional<double> rate_of_address(const std::string& address) const;
};

// The number of open connections of each listener. All shards share it, because a connection may move to another shard
// and close there. Owner: shared by the servers of all shards.
class ListenerCounts {
 public:
  void add_listener(const std::string& name) { counts_[name] = 0; }  // call this before any server uses the counts
  void add(std::string_view listener, std::int32_t change);
  std::int32_t of(std::string_view listener) const;

 private:
  std::map<std::string, std::atomic<std::int32_t>, std::less<>> counts_;
};

// Like Kafka, measures the rate over eleven samples of one second each. The rate is an average over at least ten
// seconds. So after a quiet time, a burst is allowed: as many connections at once as the limit otherwise allows in ten
// seconds.
class ConnectionRate {
 public:
  // Counts a connection. If the rate is now above the limit, returns how long to wait, at most a second; otherwise 0.
  std::int64_t record(double per_second, std::int64_t now_ns);
  // Undoes the last call of record(). Call this if the connection was refused.
  void take_back() { --samples_.back().connections; }
  // True if all counted connections are too old to affect the rate.
  bool has_only_old_connections(std::int64_t now_ns) const;

 private:
  struct Sample {
    std::int64_t begin_ns;
    std::int32_t connections;
  };
  std::deque<Sample> samples_;
};

}  // namespace hayward::net
