// The metadata log: the partition __cluster_metadata-0 in Kafka's format, on the ring port. Start-up code opens and
// recovers it; afterwards the driver uses it through driver::LogPort.
// Owner: the server. Runs on shard 0.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "engine/core/start.h"
#include "engine/host/driver/ports.h"
#include "engine/host/ring/ring.h"
#include "log/io/error.h"
#include "log/io/task.h"
#include "log/store/options.h"

namespace hayward::log {

struct Recovered;

class Log final : public driver::LogPort {
 public:
  // Both functions recover the directory (see recovery.h) and open the log. recover() is a coroutine, which the
  // simulator awaits. open() blocks until the log is open.
  static Task<Result<std::unique_ptr<Log>>> recover(ring::Port& port, LogOptions options);
  static Result<std::unique_ptr<Log>> open(ring::Port& port, LogOptions options);
  // Destroy the log only after close() has finished, or when the port will not run again.
  ~Log() override;

  // The state of the log at the end of recovery. It does not change later.
  const core::LogState& state() const { return state_; }
  // One line for the operator about each repair that recovery made.
  const std::vector<std::string>& notes() const { return notes_; }

  // Passes every batch of the newest snapshot to `snapshot`, then every later batch of the log to `log`. Each batch is
  // complete and its checksum is correct. The bytes are valid during the call. Replay stops at the first error, from
  // reading or from a callback. Must run before start().
  using Load = std::function<std::expected<void, std::string>(Bytes batch)>;
  Task<Result<void>> replay(Load snapshot, Load log);
  Result<void> replay_now(Load snapshot, Load log);

  // Sets the callbacks and enables the functions of driver::LogPort.
  void start(driver::LogEvents events);

  // The segment to which the log appends. The log renames or removes a file only after it has ceased to be that.
  struct ActiveFile {
    std::weak_ptr<const void> handle;  // empty while the log replaces the segment, and after close()
    ring::Fd fd = -1;
    std::string path;
  };
  ActiveFile active_file() const;
  // Ends the log as after a failed write.
  void fail(const LogError& error);

  void append(BatchPtr batch) override;
  void persist_quorum_state(const core::QuorumState& state, std::uint64_t token) override;
  void truncate(Offset end) override;
  void write_snapshot(core::WriteSnapshot&& snapshot) override;
  void write_snapshot_part(core::WriteSnapshotPart&& part) override;
  void read(Offset from, Offset to, std::int32_t max_bytes, ReadDone done) override;
  bool has_in_memory(Offset offset) const override;
  void read_snapshot(core::SnapshotId id, std::int64_t position, std::int32_t length, ReadDone done) override;
  void read_history(const std::string& name, std::int64_t position, std::int32_t length, ReadDone done) override;
  void close(std::function<void()> done) override;

 private:
  struct Parts;
  explicit Log(std::unique_ptr<Parts> parts);

  std::unique_ptr<Parts> parts_;
  core::LogState state_;
  std::vector<std::string> notes_;
};

}  // namespace hayward::log
