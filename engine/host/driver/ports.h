// The interfaces between the driver and the log, the client connections (net) and the connections to other controllers
// (peers). The log and net folders implement them; tools/server connects the objects. All calls and callbacks of one
// object happen on the same shard.
// Owner: engine/host/driver. The log and the peers are on shard 0; every shard has its own net.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/batch.h"
#include "engine/base/batch_window.h"
#include "engine/core/event.h"
#include "engine/core/network_effects.h"
#include "engine/core/storage_effects.h"
#include "engine/core/types.h"

namespace hayward::driver {

// Callbacks of the log. After a call of `failed`, the log must not be used any more, and the process ends.
struct LogEvents {
  std::function<void(Offset end)> flushed;
  std::function<void(std::uint64_t token)> quorum_state_persisted;
  std::function<void(core::SnapshotId id)> snapshot_batches_written;  // called after each WriteSnapshot except the last
  std::function<void(core::SnapshotId id, bool ok, std::int64_t size)> snapshot_written;
  std::function<void(core::SnapshotId id, bool ok, bool installed)> snapshot_part_written = {};
  std::function<void(Offset start)> log_start_moved;
  std::function<void(std::string reason)> failed;
  std::function<void(const std::string& line)> note;  // a warning for the server's log
  std::function<void(core::SnapshotId id)> snapshot_damaged = {};
};

// A part of the log or of a snapshot file. `owner` keeps the memory alive.
using LogBytes = SharedBytes;

class LogPort {
 public:
  virtual ~LogPort() = default;
  virtual void append(BatchPtr batch) = 0;
  virtual void persist_quorum_state(const core::QuorumState& state, std::uint64_t token) = 0;
  virtual void truncate(Offset end) = 0;
  virtual void write_snapshot(core::WriteSnapshot&& snapshot) = 0;
  // Writes one part of a snapshot that comes from the leader. The next part may follow only after
  // snapshot_part_written. After the last part, the log is empty and starts at the end of the snapshot.
  virtual void write_snapshot_part(core::WriteSnapshotPart&& part) = 0;
  // Reads whole batches, starting with the one that contains `from` and ending before `to`. Together they have at most
  // max_bytes, but the first batch is read even if it is larger. Calls `done` immediately if the batches are cached. If
  // the batches no longer exist or cannot be read, `ok` is false and the slice is empty.
  using ReadDone = std::function<void(bool ok, LogBytes slice)>;
  virtual void read(Offset from, Offset to, std::int32_t max_bytes, ReadDone done) = 0;
  // Whether read() needs neither the disk nor memory of its own for this offset.
  virtual bool has_in_memory(Offset) const { return false; }
  virtual void read_snapshot(core::SnapshotId id, std::int64_t position, std::int32_t length, ReadDone done) = 0;
  // Reads from the segment or snapshot with this name, also if only the history store has it
  // (log/store/history_store.h). The reader checks the bytes itself, and gets none if the file is gone. An empty name
  // gives the whole list of the files.
  virtual void read_history(const std::string& name, std::int64_t position, std::int32_t length, ReadDone done) = 0;
  // Finishes all writes and then calls `done`. Nothing may be appended after this call.
  virtual void close(std::function<void()> done) = 0;
};

// Callbacks of the connections to other controllers.
struct PeerEvents {
  // Called once per request, with the response or a failure. The body is valid only during the call. A failure may be
  // reported from within PeerPort::send.
  std::function<void(const core::PeerReply& reply)> replied;
};

class PeerPort {
 public:
  virtual ~PeerPort() = default;
  virtual void send(core::SendToPeer&& request) = 0;
  // Closes all connections. Requests without a response fail.
  virtual void stop() = 0;
};

class ProbePort {
 public:
  using Answered = std::function<void(const core::ProbeAnswered& answer)>;

  virtual ~ProbePort() = default;
  virtual void probe(core::ProbeBrokers&& round) = 0;
  // Closes all connections, and opens no more.
  virtual void stop() = 0;
};

// Encrypts a connection and knows who its client is. The net folder implements it; other folders only pass it on.
class ConnectionSecurity {
 public:
  virtual ~ConnectionSecurity() = default;
};

// An idle connection that moves from one shard to another: its file descriptor, its properties, and the input that has
// been received but not handled.
struct Handover {
  std::uint16_t to = 0;  // the receiving shard
  int fd = -1;
  std::string_view listener{};  // a name from the configuration, valid until the process ends
  core::ClientAddress address{};
  Buffer unread{};
  // Arrival time of each complete request in `unread`. NetEvents::arrived has already been called for these requests.
  std::vector<MonoTime> arrivals{};
  std::unique_ptr<ConnectionSecurity> security{};  // null: not encrypted
};

// Callbacks of the net. Memory that a request refers to is valid only during the call.
struct NetEvents {
  // Called once for every well-formed request as soon as it has been received completely, even if an earlier request on
  // its connection is still being handled. Only for information: the request is handled later, by the callback
  // `request`.
  std::function<void(const core::Request& request)> arrived;
  // Called for each request in order, when all earlier requests of its connection have been answered. Never called from
  // within a function of NetPort.
  std::function<void(const core::Request& request)> request;
  // Called once when a connection has closed, possibly from within close_connection.
  std::function<void(core::ConnectionId connection)> closed;

  // `owner`, `handed_over` and `moved_connection_closed` are set only if there is more than one shard. `owner` returns
  // the shard to which the connection of `request` belongs, or nullopt if it belongs to this shard. If `owner` returns
  // a shard, the net waits until no operation is running on the connection. Then it passes the connection, with this
  // request, to `handed_over`; `closed` is not called for a connection that has moved away. `moved_connection_closed`
  // is called when a connection that came from another shard has closed.
  std::function<std::optional<std::uint16_t>(const core::Request& request)> owner = {};
  std::function<void(Handover&& handover)> handed_over = {};
  std::function<void(const core::ClientAddress& address)> moved_connection_closed = {};

  // Returns true if the request must wait for the next loop iteration, because the controller's queue of requests is
  // full, or because older requests of other connections are waiting (`others_wait`). In the next iteration, the net
  // calls this function again for the same request.
  std::function<bool(const core::Request& request, bool others_wait)> postponed = {};
  // If set, it is called when a client has completed its handshake while many others still wait for theirs.
  std::function<void()> crowded = {};
};

class NetPort {
 public:
  virtual ~NetPort() = default;
  // Sends the response to the current request of `connection`. Does nothing if the connection has closed.
  virtual void reply(core::ConnectionId connection, Buffer bytes) = 0;
  // Like reply(), but for at most 60 bytes, which are copied without allocating memory.
  virtual void reply_with_copy(core::ConnectionId connection, Bytes bytes) = 0;
  // Sends `head`, then the length of the slice, the slice itself and `tail`, without copying them. The length is sent
  // as an int32, or, if `compact_length` is true, as a varint with the value length + 1.
  virtual void reply_with_log_bytes(core::ConnectionId connection, Buffer head, LogBytes slice, Buffer tail,
                                    bool compact_length) = 0;
  // Closes the connection without a response to its current request, after earlier responses have been sent.
  virtual void close_connection(core::ConnectionId connection, const std::string& reason) = 0;
  // Closes the connection at once, and frees the response that its client does not read.
  virtual void cut_off(core::ConnectionId connection) { close_connection(connection, "the client does not read"); }
  // Takes over a connection from another shard. May call the callbacks for its requests immediately.
  virtual void adopt(Handover&& handover) = 0;
  // Call this when a connection that was accepted on this shard and moved to another shard has closed.
  virtual void moved_connection_closed(const core::ClientAddress& address) = 0;
  // Stops accepting connections, closes idle ones and sends the remaining responses within a limited time. Then calls
  // `done`, possibly before this function returns.
  virtual void stop(std::function<void()> done) = 0;
};

}  // namespace hayward::driver
