// See before_cut.h.
#include "tools/lib/log_copy/before_cut.h"

#include <algorithm>
#include <map>

#include "log/formats/aside_name.h"
#include "log/io/names.h"

namespace hayward::tools::recovery {

Copy files_before_cut(const fs::path& folder, std::int64_t cut) {
  constexpr std::int64_t present_log = INT64_MAX;
  std::map<std::int64_t, std::map<std::string, fs::path>> cuts;
  for (const auto& entry : fs::directory_iterator(folder)) {
    const std::string name = entry.path().filename().string();
    const auto aside = log::parse_aside_name(name).value_or(log::AsideName{name, present_log});
    if (aside.cut >= cut) cuts[aside.cut][aside.original] = entry.path();
  }
  Copy copy;
  copy.folder = folder;
  Offset start{INT64_MAX};  // of the records found so far; from here on, later files belong to another history
  for (const auto& [number, files] : cuts) {
    if (copy.snapshot && (start <= copy.snapshot->end || number == present_log)) break;
    const Offset until = start;
    for (const auto& [name, path] : files) {
      if (const auto base = log::parse_segment_file_name(name, log::log_suffix); base && *base < until) {
        copy.segments.push_back({path, *base, static_cast<std::int64_t>(fs::file_size(path)), until});
        start = std::min(start, *base);
      } else if (const auto id = log::parse_snapshot_file_name(name); id && id->end <= until && id > copy.snapshot) {
        copy.snapshot = id;
        copy.renamed_snapshots[*id] = path;
      }
    }
  }
  std::ranges::sort(copy.segments, {}, &Segment::base);
  return copy;
}

}  // namespace hayward::tools::recovery
