// Reads all batches of one file and checks every batch and every record. Selected records are printed. After damage,
// the check continues at the next intact batch.
// Owner: tools/commands/inspect. Runs on the main thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "engine/core/types.h"
#include "log/io/batch_check.h"
#include "schemas/runtime/arena.h"
#include "tools/commands/inspect/report.h"
#include "tools/commands/inspect/selection.h"
#include "tools/lib/base/file_bytes.h"

namespace hayward::tools {

// An offset or epoch as text.
inline std::string number(auto id) { return std::to_string(id.value); }

// How far the log has been checked. The check of the next segment file continues from this position.
struct LogPosition {
  std::optional<Offset> next;            // the offset at which the next batch must begin; nullopt: any offset
  std::vector<core::EpochStart> epochs;  // the first batch of each epoch
};

struct Walked {
  std::int64_t batches = 0;
  std::int64_t records = 0;
  std::int64_t faults = 0;
  Offset first = no_offset;
  std::int64_t first_ms = -1;
  std::int64_t last_ms = -1;
  std::string first_type;  // type of the first record
  std::string last_type;
};

class Walk {
 public:
  // `show`: print the batches with selected records. `live`: another process is writing to the file, so read an
  // incomplete batch several times before it counts as damage.
  Walk(Printer& printer, Selection selection, bool show, bool live)
      : printer_(printer), selection_(std::move(selection)), show_(show), live_(live) {}

  // Called for each intact batch with its position in the file, in order.
  using Visit = std::function<void(const BatchHeader&, std::int64_t position)>;
  Walked file(FileBytes& file, const std::string& path, LogPosition& log, const Visit& visit);

 private:
  log::BatchCheck check_at(std::int64_t position);
  // Like check_at(), but tries several times if the log is live.
  log::BatchCheck check_with_retries(std::int64_t position);
  std::int64_t next_after(std::int64_t position, const log::BatchCheck& bad);
  void take(const BatchHeader& header, std::int64_t position, LogPosition& log);
  void take_records(const BatchHeader& header, std::int64_t position);
  bool selected(const RecordLine& line) const;
  void fault(std::int64_t position, std::string expected, std::string found);

  Printer& printer_;
  const Selection selection_;
  const bool show_;
  const bool live_;
  FileBytes* file_ = nullptr;
  std::string path_;
  Walked walked_;
  Arena arena_;
};

}  // namespace hayward::tools
