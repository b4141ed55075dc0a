// A copy of the metadata log, from a controller, a broker or a backup: reads it, checks it and compares it with others.
// Nothing here writes. A damaged copy is refused and never cut, because a shorter log can be behind a broker.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "engine/core/image/image.h"
#include "engine/core/types.h"
#include "log/formats/epoch_checkpoint.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/batch/format.h"
#include "tools/lib/base/backup_properties.h"
#include "tools/lib/base/disk.h"

namespace hayward::tools::recovery {

std::string render_backup_properties(const std::string& cluster_id);
std::optional<std::string> cluster_of_backup(const fs::path& directory);
// For messages. Kafka also runs with an empty cluster id, which a reader would not see.
inline std::string shown_cluster_id(const std::string& id) { return id.empty() ? "\"\"" : id; }

struct Segment {
  fs::path path;
  Offset base;
  std::int64_t size = 0;    // of its intact batches
  Offset until{INT64_MAX};  // batches from this offset on do not belong to the copy
};

struct Copy {
  fs::path folder;         // the partition folder
  std::string cluster_id;  // only read_copy() sets it
  NodeId node = no_node;
  std::optional<core::SnapshotId> snapshot;  // the newest
  std::vector<Segment> segments;
  std::vector<core::EpochStart> epochs;
  Offset end{0};
  Epoch epoch{0};                         // of the last record
  std::int64_t time_ms = 0;               // of the last record
  std::optional<std::uint32_t> last_crc;  // of the last batch in a segment
  bool torn = false;       // it ends with an incomplete batch, and no flush mark shows that this is harmless
  bool has_break = false;  // the files go on after `end`, with the records of another history
  std::map<core::SnapshotId, fs::path> renamed_snapshots;

  fs::path path_of(core::SnapshotId id) const;
  bool is_backup() const { return node == no_node; }
  Offset snapshot_end() const { return snapshot ? snapshot->end : Offset{0}; }
  Offset first_offset() const { return segments.empty() ? end : segments.front().base; }
};

using BatchVisitor = std::function<void(const BatchHeader&, Bytes)>;

// The segments of any partition folder, in order, with the sizes of their files.
std::vector<Segment> list_segments(const fs::path& folder);
// Returns the time of the last record that the snapshot contains.
std::int64_t check_snapshot_file(const fs::path& path);
// Refuses a file that does not have exactly the batches from `base` to `end`.
void check_segment_file(const fs::path& path, Offset base, Offset end);
// Checks every batch of the newest snapshot and of all segments. Does not set the ids.
Copy read_log(const fs::path& folder);
// The epoch and the end of the newest records that a damaged log still shows.
std::pair<Epoch, Offset> reach_of_damaged_log(const fs::path& folder);
// `path` is a log directory, a backup, or the partition folder in one of them. A file that was set aside stands for
// the whole log as it was before that cut.
// If a leader has appended another history to a broker's log, the epoch falls. Such a break is normally damage.
enum class AtBreak : std::uint8_t { refuse, end };
Copy read_copy(const fs::path& path, AtBreak at_break = AtBreak::refuse);
void visit_snapshot(const Copy& copy, const BatchVisitor& visit);
// Visits the batches that read_log() has seen, even if the log has grown since.
void visit_segments(const Copy& copy, const BatchVisitor& visit);
// The same log, to be replayed from the earliest point that it still has.
Copy from_the_start(Copy copy);

struct AcceptedFlaws {
  bool torn_end = false;
  bool has_break = false;
};
// Refuses a copy that `recover` uses only with a flag. For each flaw that is accepted, it adds a warning.
void check_flaws(const Copy& copy, AcceptedFlaws accepted, std::vector<std::string>& warnings);
// Refuses if a recovery cannot begin an epoch above this one.
void check_room_above(Epoch highest);
// Takes the steps with which `recover` judges its only copy, and refuses as it does without flags.
void check_as_only_copy(const fs::path& path);

// What the small files say, as far as they are intact: the highest epoch that the node has heard of, and the offset
// that it has flushed.
Epoch heard_epoch(const fs::path& folder);
Offset flushed_end(const fs::path& folder);

// A copy that has the records of the newest one up to `at`, and then others, of epochs that the newest one lacks there.
// This is what an election leaves if those records were not committed. But controllers on old disks leave the same.
struct Fork {
  const Copy* copy;
  Offset at;
  bool is_exact = true;  // otherwise they part at or before `at`, where a snapshot has replaced the newest log
};
// Whether the copy itself shows that its records after the fork were committed.
bool shows_commit(const Fork& fork, std::int64_t fetch_timeout_ms = 0);
struct Comparison {
  std::vector<const Copy*> too_old;  // they end too early to be compared
  std::vector<Fork> forks;
};
// Refuses if one of `copies` differs from `newest` in a way that no election explains.
Comparison compare_histories(const Copy& newest, const std::vector<Copy>& copies);
// `advice` is added to the message.
[[noreturn]] void refuse_histories(const Copy& newest, const Copy& other, Offset at, std::string_view advice);

// The result of all records of a copy.
struct Metadata {
  // It is called after the snapshot, with an empty record, and after each metadata record of the segments.
  using Observer = std::function<void(core::Image&, Bytes record, Offset, std::int64_t time_ms)>;
  // It is called before each record of the segments, also before a control record.
  using Preview = std::function<void(const Metadata&, const BatchHeader&, const BatchRecord&)>;
  explicit Metadata(const Copy& copy, const Observer& observe = {}, const Preview& preview = {});
  // Or begin without records, and add the batches of a snapshot that ends at `start`, and then those of the log.
  // `folder` is for the messages.
  Metadata() = default;
  void add(const fs::path& folder, Offset start, core::ReplaySource source, const BatchHeader& header, Bytes bytes,
           const Observer& observe = {}, const Preview& preview = {});

  core::Image image{true};
  std::vector<core::Voter> voters;  // empty: a static quorum
  std::int16_t kraft_version = 0;
  core::ElectionCounts* elections = nullptr;  // if set, add() counts the elections in the log there
};

}  // namespace hayward::tools::recovery
