// Recovery opens a metadata log directory. It locks the directory and reads and checks every file. Then it repairs what
// a crash may leave (an incomplete last write, old index files, temporary files) and syncs the files that stay. No data
// changes before all checks have passed, so a refused start does no harm. Recovery may be interrupted at any point and
// run again.
// Owner: the log. Runs on shard 0, at start-up only.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/core/start.h"
#include "log/formats/flush_mark.h"
#include "log/recovery/recovery_scan.h"
#include "log/store/context.h"
#include "log/store/segments.h"
#include "log/store/set_aside.h"
#include "log/store/snapshots.h"

namespace hayward::log {

struct Recovered {
  Segments segments;
  std::vector<core::EpochStart> epochs;
  std::vector<Snapshot> snapshots;  // ascending; the newest one is complete and intact
  std::optional<core::QuorumState> quorum_state;
  Offset refetch_to{0};  // end of the lost data that this node must fetch again (see lost_data.h); 0: none
  FlushMark mark;
  OpenFilePtr mark_file;
  OpenFilePtr lock_file;
  std::vector<std::string> notes;  // one line for the operator about each repair
};

class Recovery {
 public:
  explicit Recovery(Context& context) : context_(context), aside_(context) {}
  Task<Result<Recovered>> run();
  // Call after an error: closes all files, including the lock file.
  void release() { out_ = {}; }

 private:
  // The checks. On disk, they only create the lock file and the partition directory if these are missing.
  Task<Result<void>> lock_directory();
  Result<void> list_files();
  Task<Result<void>> read_quorum_state();
  Task<Result<void>> read_small_files();
  Task<Result<void>> check_snapshots();
  Task<Result<void>> scan_segments();
  Task<Result<void>> scan_after_snapshot();  // see recovery_cut.cc
  // Decides whether acknowledged data is lost, and whether the log must start again at the newest snapshot.
  Result<void> evaluate_scan();
  // The error for a log that has lost the records from the end of its intact part up to `lost_end`.
  std::unexpected<LogError> data_loss_error(Offset lost_end) const;
  std::string lost_topics() const;
  std::vector<Offset> segment_bases() const;

  // The repairs.
  Task<Result<void>> cut_log_at_snapshot();  // see recovery_cut.cc
  Task<Result<void>> truncate_after_damage();
  Task<Result<void>> restart_at_snapshot();
  Task<Result<void>> remove_segment(Offset base);
  Task<Result<void>> sync_segments();
  Task<Result<void>> repair_indexes();
  Task<Result<void>> repair_index_file(std::string name, Buffer content);
  Task<Result<void>> write_lost_data_file();
  Task<Result<void>> remove_lost_data_file();
  Task<Result<void>> repair_small_files();
  Task<Result<void>> repair_quorum_state();
  Task<Result<void>> write_flush_mark();
  // This repair runs first. It frees space, which the other repairs need if the disk is full.
  Task<Result<void>> remove_temporary_files();
  Task<Result<void>> remove_leftovers();
  bool is_leftover(const std::string& name) const;

  Context& context_;
  SetAside aside_;
  std::set<std::string> names_;                        // files in the partition directory
  std::optional<core::QuorumState> quorum_states_[2];  // the contents of quorum-state and of its copy
  std::vector<core::EpochStart> epochs_in_file_;
  bool epochs_file_valid_ = false;
  bool has_partition_metadata_ = false;
  std::optional<FlushMark> mark_;
  bool is_mark_unreadable_ = false;
  Scan scan_;
  std::vector<Snapshot> damaged_snapshots_;  // newer than the newest intact snapshot
  Offset accepted_loss_end_{0};  // end of the data that this recovery gives up because of --accept-data-loss; 0: none
  // The segment that contains the end of the newest snapshot, if the log must be cut at that offset; nullopt: no cut.
  std::optional<Offset> cut_file_;
  bool restart_at_snapshot_ = false;  // remove the whole log and begin at the end of the newest snapshot
  Recovered out_;
};

}  // namespace hayward::log
