// Runs the log of one node on the simulator. The process can end and start again any number of times. Keeps its own
// copy of everything that was appended and acknowledged, and compares it with the log after each restart.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/content_hash.h"
#include "engine/base/prng.h"
#include "log/log.h"
#include "tests/sim/ring/sim_port.h"

namespace hayward::sim {

// How a process ends.
enum class End { killed, power_cut };

class LogWorld {
 public:
  explicit LogWorld(std::uint64_t seed);
  ~LogWorld();

  // --- Start and end of a process.
  // Starts a process with these faults. It crashes after `crash_at` completions.
  void start_process(const SimFaults& faults = {}, std::uint64_t crash_at = UINT64_MAX);
  // Opens the log. Returns false if the process crashed or the log refused to start (see `refusal`).
  bool boot();
  void end_process(End how);
  // Closes the log in an orderly way. Returns false if the process crashed.
  bool close();
  bool alive() const { return !port->crashed() && failures.empty(); }

  // --- Operations. If the process has ended, they do nothing or return false.
  // Appends a batch. It is a control batch if `epoch` is higher than the epoch of the previous batch.
  void append(std::int32_t epoch, std::int32_t records, std::size_t value_bytes);
  void truncate(std::int64_t to);
  // Removes up to `batches` batches from the end, but keeps the batches that a snapshot contains.
  void truncate_last_batches(std::uint64_t batches);
  void persist(std::int32_t epoch, std::int32_t vote);
  void snapshot(std::int64_t end_offset, std::size_t value_bytes);
  // Installs a leader's snapshot in three pieces. Nothing may be appended until `installing` is false again. Then the
  // log begins and ends at the end offset of the snapshot.
  void install(std::int64_t end_offset, std::int32_t epoch, std::size_t value_bytes);
  bool run_until(const std::function<bool()>& done);
  // Runs until all requested writes are done.
  bool finish_writes() {
    return run_until([this] { return flushed == end && persisted == asked && snapshots_pending == 0 && !installing; });
  }
  bool run_for_ms(std::int64_t ms);

  // --- Checks after a restart. Each returns "" or a description of the error.
  // All acknowledged data must be there unchanged, and the log must contain only data that was written (invariants S1,
  // S6).
  std::string check_all();
  // The log must contain only batches that were written. Some batches may be missing at its end. If `honest` is false,
  // the disk may corrupt data. Then the file quorum-state and the epoch of the log's last batch may be wrong, because
  // Kafka's formats have no checksum for them. (If an earlier batch has a wrong epoch, recovery detects this with the
  // next batch or the flush mark.)
  std::string check_only_written_batches(bool honest = false);

  // The content of all segments, also of those that were set aside.
  std::string stored_bytes() const;

  // A hash of all operations of all processes.
  std::uint64_t trace() const;

  SimClock clock;
  SimDisk disk;
  std::unique_ptr<SimPort> port;
  log::LogOptions options;
  std::unique_ptr<log::Log> log;
  std::string refusal;
  std::vector<std::string> failures;
  std::int64_t flushed = 0;  // the log has acknowledged all records below this offset
  std::int64_t end = 0;      // end offset after all appends
  std::int64_t start = 0;    // start offset after retention
  std::int32_t last_epoch = 0;
  std::uint64_t asked = 0, persisted = 0;  // how many writes of the quorum state were requested, and how many are done
  int snapshots_pending = 0;
  bool installing = false;
  std::set<core::SnapshotId> snapshots;  // acknowledged and not removed by retention
  // While the log runs, this many readers read at random offsets. If one of them gets wrong data, check_all() reports
  // it.
  unsigned readers = 0;
  std::uint64_t reads_answered = 0;

 private:
  struct Written {
    std::int64_t base;
    std::int32_t epoch;
    std::string bytes;
  };
  // All batches of the restarted log. Returns nullopt and sets `fault` if they cannot be read.
  std::optional<std::vector<Written>> recovered(std::string& fault);
  void adopt();
  // The acknowledged batches from `from` on are about to leave the log. They must stay on the disk (invariant S9).
  void expect_aside(std::int64_t from);
  std::vector<Buffer> snapshot_batches(core::SnapshotId id, std::size_t value_bytes);
  void part_written(core::SnapshotId id, bool ok, bool installed);
  void run_once();
  void read_somewhere();
  // Returns "" if `bytes` are consecutive batches of the log, beginning with the batch that contains offset `from`.
  std::string check_read(std::int64_t from, std::int64_t to, std::string_view bytes) const;

  std::uint64_t seed_;
  std::uint64_t lives_ = 0;
  ContentHash trace_;
  std::vector<Written> current_;                       // the expected log, including unflushed batches
  std::map<std::int64_t, std::vector<Written>> ever_;  // all batches that were ever appended, by base offset
  std::vector<core::QuorumState> states_;              // requested quorum states, in order
  core::WriteSnapshot snapshot_rest_;                  // the part of the current snapshot that is not written yet
  std::deque<core::WriteSnapshotPart> parts_;          // remaining pieces of the leader's snapshot
  std::optional<std::int64_t> replaced_from_;          // end offset of the snapshot that is about to replace the log
  Prng read_prng_;
  unsigned reading_ = 0;
  std::uint64_t cuts_ = 0;  // number of truncations and other changes that may cause a running read to fail
  std::string read_fault_;
  std::vector<Written> removed_;
  std::ptrdiff_t of_earlier_cuts_ = 0;  // how many of them were removed before the last truncation
  std::map<core::SnapshotId, std::set<std::string>> snapshot_files_;  // the contents of all requested snapshots, by id
};

}  // namespace hayward::sim
