// Reads the log and the snapshots for other replicas, within one budget of memory.
//
// What is read from the disk stays in memory until the replica has received it, and a thousand brokers may start at the
// same time. So their requests take turns, and the pieces shrink as the demand grows. A small piece fits into the
// socket's buffer, so its memory is free at once, even if the replica does not read. A batch cannot be divided, though.
// If replicas that do not read keep the budget from the others for a fetch timeout, they are disconnected.
//
// Voters never wait. Batches that are in memory anyway need no budget, but only a few such responses are sent in each
// iteration of the loop, so that heartbeats are handled in between.
// A piece of the log that is shorter than its replica has asked for needs care: see core::FetchPieces.
// Runs on shard 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <variant>
#include <vector>

#include "engine/core/shards/fetch_pieces.h"
#include "engine/host/driver/driver_settings.h"
#include "engine/host/driver/ports.h"
#include "engine/host/ring/ring.h"

namespace hayward::driver {

class ReplicaReads {
 public:
  using Read = std::variant<core::ReplyWithRecords, core::ReplyWithSnapshotBytes>;

  ReplicaReads(ring::Port& port, const Settings& settings)
      : port_(port),
        limits_(settings.limits),
        patience_ns_(ms_to_ns(settings.fetch_timeout_ms)),
        pieces_(settings.limits) {}
  void attach(LogPort& log, NetPort& net) {
    log_ = &log;
    net_ = &net;
  }

  // Call this for each request before the controller gets it.
  void note_sender(const core::Request& request);
  void add(Read read);
  // Call this when the connection has closed.
  void forget(core::ConnectionId connection);
  // Serves waiting requests. Returns the time by which the next iteration must begin, or INT64_MAX.
  std::int64_t end_iteration();
  // Answers what is in memory, and disconnects the replicas that wait for the disk.
  void stop();

 private:
  // The memory of a response that is being sent. The net frees it, on any shard.
  struct Loan {
    core::ConnectionId connection;
    std::weak_ptr<const void> memory;
    std::size_t bytes = 0;
    std::int64_t since_ns = 0;
    bool recalled = false;
  };

  core::FetchPieces::Fetch fetch_of(const core::ReplyWithRecords& records) const;
  bool is_in_memory(const Read& read) const;
  bool slice_has_room() const;
  void serve_from_memory();
  void serve_from_disk();
  // The share of the budget for the first request in the queue, or 0 if it must wait.
  std::size_t grant_to_first();
  std::size_t free_bytes();
  // `reserved` is the read's share of the budget, or 0 if it needs none.
  void start(Read read, std::size_t reserved);
  void read_records(core::ReplyWithRecords records, std::size_t reserved);
  void read_file(core::ReplyWithSnapshotBytes piece, std::size_t reserved);
  // Accounts for a read that has ended. Returns `ok`; after a failed read, it closes the connection.
  bool end_read(core::ConnectionId connection, std::size_t reserved, bool ok, const LogBytes& slice);
  void disconnect_stalled();
  void disconnect_waiting(const std::string& reason);

  ring::Port& port_;
  const core::WorkLimits limits_;
  const std::int64_t patience_ns_;
  core::FetchPieces pieces_;
  std::map<core::ConnectionId, NodeId> fetchers_;
  LogPort* log_ = nullptr;
  NetPort* net_ = nullptr;
  std::deque<Read> for_memory_;
  std::deque<Read> for_disk_;
  std::vector<Loan> loans_;
  std::size_t running_ = 0;         // reads from the disk
  std::size_t reserved_bytes_ = 0;  // by these reads
  std::size_t slice_answers_ = 0;   // sent in this iteration
  std::size_t slice_bytes_ = 0;
};

}  // namespace hayward::driver
