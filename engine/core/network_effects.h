// The effects for clients, brokers and other controllers (see effect.h).
// Owner: the controller state machine. Runs on shard 0.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/core/types.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// Send a complete response: header and body, without the length field that precedes them.
struct Reply {
  ConnectionId connection;
  Buffer bytes;
};

// Send a Fetch response with records from the log. The host reads whole batches, from the batch that contains `from` up
// to the offset `to`. It stops earlier if the batches would exceed max_bytes, but always reads at least one batch. The
// response consists of `head`, the length of the records, the records, and `tail`.
struct ReplyWithRecords {
  ConnectionId connection;
  Buffer head;
  Buffer tail;
  Offset from;
  Offset to;
  std::int32_t max_bytes = 0;
  bool compact_length = true;  // the length is a varint (Fetch version 12 and later), else an int32
  bool for_voter = false;      // others may have to wait, and may get fewer bytes
  std::size_t observers = 0;   // how many others there are
};

// Send a FetchSnapshot response with `length` bytes of a checkpoint file from `position` on. `head` and `tail` are used
// as in ReplyWithRecords.
struct ReplyWithSnapshotBytes {
  ConnectionId connection;
  Buffer head;
  Buffer tail;
  SnapshotId id;
  std::int64_t position = 0;
  std::int32_t length = 0;
  bool for_voter = false;
  std::optional<std::string> history_file{};  // read this file instead of the snapshot `id`
};

// Close the connection after all earlier responses have been sent. Like Kafka, the controller does this if it cannot
// read a request.
struct CloseConnection {
  ConnectionId connection;
  std::string reason;
};

// Send a raft request to another controller. The event PeerReply with the same token brings the response. Fetch and
// FetchSnapshot use a second connection to the peer: their responses can take long, and on the same connection, all
// other requests would have to wait for them.
struct SendToPeer {
  NodeId peer;  // negative: a server of controller.quorum.bootstrap.servers, whose node id is unknown
  Endpoint endpoint;
  std::int16_t api_key = 0;
  std::int16_t api_version = 0;
  std::uint64_t token = 0;
  Buffer body;
};

// Keep one idle watch connection to one of these ports of a broker, and report its state with WatchNews. Replaces the
// previous WatchBroker for this broker id. Without ports, the connection is closed.
struct WatchBroker {
  BrokerIncarnation broker;
  ClientAddress address{};
  std::vector<std::uint16_t> ports{};
  bool silence_matters = false;  // a single keepalive without an answer ends the connection
  friend bool operator==(const WatchBroker&, const WatchBroker&) = default;
};

// Open a new connection to each of these advertised listeners, and ask something that only a running broker answers.
// The probes that have not begun within `length_ns` are dropped, and each one waits at most that long for its answer.
struct ProbeBrokers {
  struct Probe {
    NodeId broker;
    Endpoint listener;
    std::size_t address = 0;  // which address of the host's name, modulo their number
  };
  std::int64_t length_ns = 0;
  std::vector<Probe> probes{};
};

}  // namespace hayward::core
