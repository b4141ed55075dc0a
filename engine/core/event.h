// Events: the input of the controller state machine (effect.h is its output). Spans and string views in an event are
// valid only while the event is handled.
// Owner: the controller state machine. Runs on shard 0.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "engine/base/batch.h"
#include "engine/base/time.h"
#include "engine/core/limits.h"
#include "engine/core/types.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// Time has passed. The host sends a Tick when the timer of ArmTimer expires, or earlier.
struct Tick {};

// What the other end of a TCP connection has announced in the handshake. It tells the size of its receive buffer.
using WindowScale = std::int8_t;
inline constexpr WindowScale no_window_scale = -1;

// The user that has authenticated on a connection.
struct Client {
  std::string name;
  bool token_authenticated = false;  // with a delegation token
};

// A client's request, with its header already read. A connection has at most one request in the controller at a time.
// The next request comes only after the response. After CloseConnection, no further request comes.
struct Request {
  ConnectionId connection;
  std::int16_t api_key = 0;
  std::int16_t api_version = 0;  // one of the advertised versions (checked by net)
  std::int32_t correlation_id = 0;
  std::optional<std::string_view> client_id;
  Bytes body;                 // after the request header
  bool cut = false;           // larger than the host keeps: `body` is only the beginning
  MonoTime arrival;           // when the last byte came from the ring
  std::string_view listener;  // name of the listener
  ClientAddress client_address;
  std::shared_ptr<const Client> client{};  // null: the client has not authenticated and is User:ANONYMOUS
  bool host_is_busy = false;               // this loop iteration has taken long: queue the request unless it is urgent
  WindowScale window_scale = no_window_scale;
};

// The connection is closed. The controller must not send anything to it.
struct ConnectionClosed {
  ConnectionId connection;
};

// All records below `end` are on stable storage.
struct Flushed {
  Offset end;
};

struct QuorumStatePersisted {
  std::uint64_t token = 0;  // the token of the PersistQuorumState effect that the host has completed
};

// The batches of a WriteSnapshot are written. The checkpoint is not complete yet.
struct SnapshotChunkWritten {
  SnapshotId id;
};

// The checkpoint of WriteSnapshot is complete and on stable storage, or writing failed and the host has logged the
// reason.
struct SnapshotWritten {
  SnapshotId id;
  bool ok = false;
  std::int64_t size = 0;  // the size of the file in bytes
};

// The host has found that this checkpoint is damaged on the disk, so it cannot be sent to other replicas.
struct SnapshotDamaged {
  SnapshotId id;
};

// The result of a WriteSnapshotPart. If `ok` is false, writing failed and the host has deleted all parts. `installed`
// is true after the last part: the snapshot is on stable storage and has replaced the log.
struct SnapshotPartWritten {
  SnapshotId id;
  bool ok = false;
  bool installed = false;
};

// The host deleted old records from the beginning of the log. A snapshot contains their content.
struct LogStartMoved {
  Offset start;
};

// The leases of these brokers have expired (shards/lease_table.h). The controller ignores the event unless it is active
// in this epoch. Later heartbeats of these brokers reach the controller only after this event.
struct LeasesExpired {
  Epoch controller_epoch;
  std::vector<BrokerIncarnation> brokers;
  // From this time until the end of the leases, the controller has listened for one session (shards/deaf_time.h).
  MonoTime session_began = mono_never;
};

// A connection has begun to carry the heartbeats or fetches of a broker, or has ended (shards/broker_connections.h).
struct ConnectionNews {
  enum class Kind : std::uint8_t {
    heartbeats,
    fetches,
    closed,  // or this controller moves it to another shard
  };
  Kind kind = Kind::closed;
  ConnectionId connection{};
  BrokerIncarnation broker{no_node, BrokerEpoch{-1}};  // only heartbeats tell the epoch
  ClientAddress address{};
  WindowScale window_scale = no_window_scale;
};

// The state of the watch connection that a WatchBroker effect has asked for. The host sends this event when the state
// changes. While the state is `closed` or `silent`, it also sends it after each attempt to open a new connection that
// has failed.
struct WatchNews {
  enum class State : std::uint8_t {
    none,    // no port has accepted a connection yet
    open,    // the broker's kernel answers
    closed,  // the connection has ended with FIN, which is what the end of a process does
    silent,  // the connection has not answered its keepalives
    lost,    // the connection was reset, or it ended more than a session ago; this proves nothing
  };
  BrokerIncarnation broker{no_node, BrokerEpoch{-1}};
  State state = State::none;
  std::uint16_t port = 0;
  MonoTime ended_at{};
  MonoTime tried_at{};       // when the attempt that has failed began
  int failures = 0;          // of attempts since ended_at; 0: this event reports no attempt
  bool was_refused = false;  // that attempt got RST, and not just no answer

  WindowScale window_scale = no_window_scale;  // of the connection that is open, or has ended
};

// A broker has answered a probe of ProbeBrokers. A probe that fails causes no event.
struct ProbeAnswered {
  NodeId broker;
};

// The latest heartbeat of each broker whose lease was renewed since the previous BrokerContacts event. The controller
// needs this event because the shards answer steady heartbeats themselves. The controller ignores the event unless it
// is active in this epoch.
struct BrokerContact {
  BrokerIncarnation broker;
  MonoTime last_contact;
  Offset metadata_offset;  // how far the broker has applied the log; -1: unknown
};
struct BrokerContacts {
  Epoch controller_epoch;
  std::vector<BrokerContact> brokers;
};

// The fetches that shards have handled without the controller since the previous ObserverContacts event. Contains only
// the latest fetch of each observer. The controller ignores the event unless it leads this epoch.
struct ObserverContact {
  NodeId replica;
  DirectoryId directory{};
  Offset fetch_offset;
  Offset log_end;  // end of this node's log at the time of the fetch
  Time at;
};
struct ObserverContacts {
  Epoch epoch;
  std::vector<ObserverContact> observers;
};

// The result of a SendToPeer effect: the peer's response, or an empty body with `failed` set if there is no response.
// The event always comes within controller.quorum.request.timeout.ms.
struct PeerReply {
  NodeId peer;
  std::int16_t api_key = 0;
  std::int16_t api_version = 0;
  std::uint64_t token = 0;
  bool failed = false;
  bool refused = false;               // failed because the address refused the connection
  bool ended = false;                 // failed, and the peer has closed the last working connection with FIN
  bool unresolved = false;            // failed because the look-up of the host name gave no address
  std::int16_t highest_version = -1;  // if the peer does not support `api_version`: its highest version
  Bytes body;                         // without the response header
};

// The process should end (SIGTERM): send the pending responses, hand over leadership, and return Stopped.
struct Stop {};

using Event = std::variant<Tick, Request, ConnectionClosed, Flushed, QuorumStatePersisted, SnapshotChunkWritten,
                           SnapshotWritten, SnapshotDamaged, SnapshotPartWritten, LogStartMoved, LeasesExpired,
                           BrokerContacts, ObserverContacts, PeerReply, Stop, ConnectionNews, WatchNews, ProbeAnswered>;

}  // namespace hayward::core
