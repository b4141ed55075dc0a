// Model brokers: they register like a Kafka broker with one log directory, ask to be unfenced, and send heartbeats.
// A model broker that does not fetch the metadata log (see observer.h) reports the offset at which the log ended when
// the broker registered.
// Owner: `hayward load`. Only one thread may use it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/prng.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/ids.h"
#include "tools/commands/load/phase.h"

namespace hayward::tools {

class Observer;

// The host that a model broker registers if it has a port. Hayward connects to the address from which the heartbeats
// come, but after a failover it also probes this host. An unusual loopback address needs no name server, leads to no
// other machine, and tells model brokers from real ones.
inline constexpr std::string_view model_broker_host = "127.76.79.68";

struct LoadBroker {
  NodeId id;
  IncarnationId incarnation;
  DirectoryId directory;
  BrokerEpoch epoch{-1};       // -1: not registered yet
  BrokerEpoch last_epoch{-1};  // like `epoch`, but is kept while the broker registers again
  std::uint16_t port = 0;      // 0: it does not listen
  bool fenced = true;
  bool running = false;                // from the first response that says "unfenced" until the kill
  const Observer* observer = nullptr;  // fetches the metadata log for this broker; may be null
  Buffer heartbeat;                    // the request frame, encoded once at registration
};

// Sets the metadata offset that the broker's next heartbeats report. A broker with an observer reports the observer's
// offset instead.
void set_metadata_offset(LoadBroker& broker, Offset last);

// The frame of the broker's next heartbeat.
Bytes next_heartbeat(LoadBroker& broker);

// `count` brokers of `all`, starting at index `first`.
struct BrokerRange {
  std::vector<LoadBroker>& all;
  std::size_t first = 0;
  std::size_t count = 0;
};

// Makes one broker for each id. Incarnation ids and directory ids come from `prng`.
std::vector<LoadBroker> make_brokers(const std::vector<std::int32_t>& ids, Prng& prng);

// Registers each broker once.
class RegisterWork final : public Work {
 public:
  RegisterWork(BrokerRange brokers, std::string cluster_id)
      : brokers_(brokers), cluster_id_(std::move(cluster_id)), asked_(brokers.count) {}
  bool has_next(std::size_t slot) override { return !asked_[slot - brokers_.first]; }
  Bytes request(std::size_t slot) override;
  std::optional<ErrorCode> handle_response(std::size_t slot, Bytes body) override;
  bool finished() const override { return answered_ == brokers_.count; }

 private:
  BrokerRange brokers_;
  std::string cluster_id_;
  std::vector<bool> asked_;
  std::size_t answered_ = 0;
  Buffer frame_;
  Arena arena_;
};

// Sends heartbeats. `Until` says when this ends: when every broker is unfenced, after one heartbeat of each broker, or
// only when the phase is stopped.
class HeartbeatWork final : public Work {
 public:
  enum class Until : std::uint8_t { unfenced, once, stopped };
  HeartbeatWork(BrokerRange brokers, Until until) : brokers_(brokers), until_(until), begun_(brokers.count) {}
  bool has_next(std::size_t slot) override;
  Bytes request(std::size_t slot) override;
  std::optional<ErrorCode> handle_response(std::size_t slot, Bytes body) override;
  bool finished() const override;

 private:
  BrokerRange brokers_;
  Until until_;
  std::vector<bool> begun_;
  std::size_t answered_ = 0;
  std::size_t unfenced_ = 0;
  Arena arena_;
};

}  // namespace hayward::tools
