// See volumes.h.
#include "tools/commands/check/volumes.h"

#include <fmt/format.h>

#include <fstream>
#include <set>

#include "tools/server/config/text.h"

namespace hayward::tools::check {
namespace {

namespace fs = std::filesystem;

// Says where the directory is if that place is temporary, or else returns "". proc(5) describes the columns.
std::string_view temporary_place(const fs::path& directory) {
  std::error_code ignored;
  std::string path;
  for (const char c : fs::weakly_canonical(directory, ignored).string() + "/")
    path += c == ' ' ? "\\040" : std::string{c};
  std::string_view place;
  std::size_t longest = 0;
  std::ifstream mounts("/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    const std::vector<std::string> words = config::split_list(line, ' ');
    if (words.size() < 9) continue;
    const std::string point = words[4] == "/" ? "/" : words[4] + "/";
    if (point.size() < longest || !path.starts_with(point)) continue;
    longest = point.size();
    if (words[3].contains("/kubernetes.io~empty-dir/")) place = "an emptyDir";
    else if (line.contains(" - tmpfs ")) place = "memory (tmpfs)";
    else if (line.contains(" - overlay ") || line.contains(" - fuse.fuse-overlayfs "))
      place = "the container's own files";
    else place = "";
  }
  return place;
}

}  // namespace

void check_volumes(const config::LogSettings& settings, Findings& findings) {
  std::set<fs::path> directories(settings.log_dirs.begin(), settings.log_dirs.end());
  directories.insert(settings.metadata_dir);
  for (const fs::path& directory : directories) {
    const std::string_view place = temporary_place(directory);
    if (place.empty()) continue;
    findings.note("volume", fmt::format("{} is in {}, and not on a persistent volume. A new variable replaces a "
                                        "container or pod, which erases this data. Move it to a volume first",
                                        directory.string(), place));
  }
}

}  // namespace hayward::tools::check
