// Writes, reads and removes metadata snapshots. A new snapshot is written to a part file, which gets its final name
// when it is complete and synced. FetchSnapshot requests read a snapshot in pieces. When an old snapshot is removed,
// the part of the log that the next snapshot covers is removed, too.
// Owner: the log. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/batch_window.h"
#include "engine/core/start.h"
#include "engine/core/types.h"
#include "log/store/context.h"
#include "log/store/history_store.h"
#include "log/store/retention_hold.h"
#include "log/store/segments.h"
#include "log/store/state_files.h"
#include "log/store/trash.h"

namespace hayward::log {

struct Snapshot {
  core::SnapshotId id;
  std::int64_t size = 0;
  std::int64_t last_contained_wall_ms = 0;  // from the snapshot header; used for retention by age

  HistoryFile as_history() const {
    return {id.end, id.end, size, id, std::max<std::int64_t>(last_contained_wall_ms, 0)};
  }
};

// Finds the pieces of snapshots that are in memory because some replica is receiving them. When hundreds of brokers
// start together, they ask for the same pieces at about the same time, and each piece is read only once. Nothing is
// kept for later: a piece is freed with its last response.
class SharedPieces {
 public:
  struct Place {
    std::uint64_t written_snapshots = 0;  // so far; a new file can replace a damaged one with the same id
    core::SnapshotId id;
    std::int64_t position = 0;
    std::int32_t length = 0;
    friend auto operator<=>(const Place&, const Place&) = default;
  };

  // Each result has an owner of its own, so that the caller can tell when its response has been sent. The owner is null
  // if the piece is not in memory.
  SharedBytes find(const Place& place) const {
    const auto at = pieces_.find(place);
    const Memory memory = at == pieces_.end() ? nullptr : at->second.lock();
    return memory == nullptr ? SharedBytes{} : share(place, memory);
  }
  SharedBytes add(const Place& place, const std::shared_ptr<const std::byte[]>& memory) {
    std::erase_if(pieces_, [](const auto& piece) { return piece.second.expired(); });
    pieces_[place] = memory;
    return share(place, memory);
  }

 private:
  using Memory = std::shared_ptr<const std::byte[]>;

  static SharedBytes share(const Place& place, const Memory& memory) {
    return {{Bytes(memory.get(), static_cast<std::size_t>(place.length))}, std::make_shared<const Memory>(memory)};
  }

  std::map<Place, Memory::weak_type> pieces_;
};

class Snapshots {
 public:
  Snapshots(Context& context, Segments& segments, StateFiles& state, Trash& trash, std::vector<Snapshot> found)
      : context_(context),
        segments_(segments),
        state_(state),
        trash_(trash),
        history_(context, segments, trash),
        all_(std::move(found)) {}

  TaskScope& tasks() { return context_.tasks(); }
  // Writes a part of a snapshot, then calls events.snapshot_batches_written, or events.snapshot_written after the last
  // part. An error does not stop the log: only this snapshot is given up, and its part file is removed.
  void write(core::WriteSnapshot&& order);
  // Closes the part file of an unfinished snapshot; the next recovery removes the file. Not allowed while write() is
  // running.
  void close() { part_.reset(); }
  void read(core::SnapshotId id, std::int64_t position, std::int32_t length, driver::LogPort::ReadDone done);
  void read_history(const std::string& name, std::int64_t position, std::int32_t length,
                    driver::LogPort::ReadDone done);
  // Adds a snapshot that replaced the log. The log now begins at the end of this snapshot.
  void loaded(const Snapshot& snapshot);
  // Applies the retention limits every clean_interval_ms, until the log closes.
  void start_retention(const std::vector<std::string>& files_in_folder) {
    history_.adopt_files(files_in_folder);
    apply_retention_regularly();
  }
  // A replica reads from the disk, and needs the log from `offset` on.
  void note_read(Offset offset) { hold_.note_read(offset, context_.port.now_ns()); }

 private:
  struct Part {
    core::SnapshotId id;
    std::string path;
    OpenFilePtr file;
    std::int64_t size = 0;
  };
  BackgroundTask write_snapshot(core::WriteSnapshot order);
  Task<Result<void>> begin_part(core::SnapshotId id);
  Task<Result<void>> write_part(const core::WriteSnapshot& order);
  Task<bool> discard_part();
  // Renames the complete part file to its final name. An error here stops the log.
  Task<bool> finish_part(std::int64_t last_contained_wall_ms);
  // Checks the whole file of a snapshot. If the file is intact, calls for the same snapshot within the next ten seconds
  // return true without a new check.
  Task<bool> is_intact(core::SnapshotId id, std::int64_t size);
  BackgroundTask read_bytes(Snapshot snapshot, std::int64_t position, std::int32_t length,
                            driver::LogPort::ReadDone done);
  BackgroundTask apply_retention_regularly();
  Task<bool> apply_retention();
  // Returns true if the retention limits require the removal of the oldest snapshot.
  bool must_remove_oldest() const;
  // Removes the oldest snapshot, and the part of the log that the next snapshot covers.
  Task<bool> remove_oldest();

  Context& context_;
  Segments& segments_;
  StateFiles& state_;
  RetentionHold hold_;
  Trash& trash_;
  HistoryStore history_;
  SharedPieces pieces_;
  std::uint64_t written_ = 0;               // snapshots
  std::vector<Snapshot> all_;               // ascending
  std::optional<core::SnapshotId> intact_;  // the last snapshot that is_intact() found intact
  std::int64_t intact_until_ns_ = 0;        // is_intact() checks again after this time: the disk may damage the file
  Gate no_check_;                           // shut while is_intact() reads a file
  int failed_reads_ = 0;                    // how many checks in a row could not read the file
  std::optional<Part> part_;                // the snapshot that is being written
  std::uint64_t parts_ = 0;                 // number of part files so far; makes their names unique
};

}  // namespace hayward::log
