// Decides whether a recovery may use a copy. `recover` and `inspect` both ask here, so that their verdicts agree.
#include <algorithm>

#include "tools/lib/base/epoch_gap.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/log_copy/copy.h"

namespace hayward::tools::recovery {

void check_flaws(const Copy& copy, AcceptedFlaws accepted, std::vector<std::string>& warnings) {
  if (copy.has_break) {
    const std::string text = fmt::format("{} has a break at offset {}, where records of another history follow",
                                         copy.folder.string(), copy.end.value);
    if (!accepted.has_break)
      refuse("{}. Controllers on empty or old disks have sent them. To use the copy up to there, add --accept-break",
             text);
    warnings.push_back(text +
                       ". They are not used. Before you start a controller, stop each broker that has them. "
                       "Later, follow \"Replace a broker's metadata log\" in docs/operating/recovery.md.");
  }
  if (!copy.torn) return;
  const std::string text = fmt::format("{} has an incomplete batch at offset {}", copy.folder.string(), copy.end.value);
  if (!accepted.torn_end)
    refuse("{}. Copy it again. If the original ends in the same way, add --accept-torn-end", text);
  warnings.push_back(text + ". This batch is not used.");
}

void check_room_above(Epoch highest) {
  if (highest.value > INT32_MAX - 4 * recovery_epoch_gap)
    refuse("expected room for a higher epoch, found the epoch {}", highest.value);
}

void check_as_only_copy(const fs::path& path) {
  const Copy copy = read_copy(path, AtBreak::end);
  std::vector<std::string> warnings;
  check_flaws(copy, {}, warnings);
  compare_histories(copy, {});
  const Metadata replayed(copy);
  check_room_above(std::max(copy.epoch, heard_epoch(copy.folder)));
}

}  // namespace hayward::tools::recovery
