// Small types that events, effects and the image share.
// Owner: plain values. Runs on any shard.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "schemas/runtime/ids.h"

namespace hayward::core {

// Identifies a connection. A later connection can use the same `slot`, but then has a different `generation`.
struct ConnectionId {
  std::uint32_t slot = 0;
  std::uint32_t generation = 0;
  std::uint16_t shard = 0;
  friend constexpr auto operator<=>(const ConnectionId&, const ConnectionId&) = default;
};

// An IPv4 address (4 bytes) or an IPv6 address (16 bytes).
struct ClientAddress {
  std::array<std::uint8_t, 16> bytes{};
  std::uint8_t length = 4;
  friend constexpr auto operator<=>(const ClientAddress&, const ClientAddress&) = default;
};

// A snapshot of all records below `end`. `epoch` is the epoch of the last of these records.
struct SnapshotId {
  Offset end;
  Epoch epoch;
  friend constexpr auto operator<=>(const SnapshotId&, const SnapshotId&) = default;
};
// The checkpoint that is created when a directory is formatted. It contains the first voters and the bootstrap records.
inline constexpr SnapshotId bootstrap_snapshot{Offset{0}, Epoch{0}};

// One registration of a broker. Each registration has a new broker epoch.
struct BrokerIncarnation {
  NodeId id;
  BrokerEpoch epoch;
  friend constexpr auto operator<=>(const BrokerIncarnation&, const BrokerIncarnation&) = default;
};

// The offset of the first record of an epoch.
struct EpochStart {
  Epoch epoch;
  Offset start;
  friend constexpr auto operator<=>(const EpochStart&, const EpochStart&) = default;
};

// The content of the file quorum-state (Kafka's QuorumStateData).
struct QuorumState {
  Epoch epoch{0};
  NodeId leader = no_node;
  NodeId voted = no_node;
  DirectoryId voted_directory{};
  std::int16_t kraft_version = 0;  // 0: the file has data_version 0 and contains `voters`; 1 or higher: data_version 1
  std::vector<NodeId> voters;      // only for kraft version 0
  friend bool operator==(const QuorumState&, const QuorumState&) = default;
};

// The advertised address of a listener.
struct Endpoint {
  std::string listener;  // name, e.g. CONTROLLER
  std::string host;
  std::uint16_t port = 0;
  std::int16_t security_protocol = 0;  // 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

struct Voter {
  NodeId id;
  DirectoryId directory{};
  std::vector<Endpoint> endpoints;
  std::int16_t min_kraft_version = 0;
  std::int16_t max_kraft_version = 1;
  friend bool operator==(const Voter&, const Voter&) = default;
};

}  // namespace hayward::core
