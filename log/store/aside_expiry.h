// Erases the files that were set aside (set_aside.h) when they are older than hayward.set.aside.ms, because they keep
// credentials that were deleted since.
//
// Such a file can be the only copy of its records, so its age is not a matter of dates. It is the time in which this
// node ran and its log grew, counted with timers. A wrong clock, weeks without power and weeks without a quorum add
// nothing. The file aside-ages carries the ages over a restart. Whatever it does not list, such as the files of an
// older release, has the age 0, so losing it only delays the erasure.
// Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "log/store/context.h"
#include "log/store/segments.h"
#include "log/store/trash.h"

namespace hayward::log {

class AsideExpiry {
 public:
  AsideExpiry(Context& context, const Segments& segments, Trash& trash)
      : context_(context), segments_(segments), trash_(trash) {}

  TaskScope& tasks() { return context_.tasks(); }
  // Call this once, when the log starts. It returns at once, and goes on until the log closes.
  BackgroundTask run(std::vector<std::string> files_in_folder);

 private:
  Task<bool> load_ages(std::vector<std::string> unlisted);
  void adopt_new_files();
  Task<bool> erase(std::string name);
  Task<bool> store_ages();
  void note(const std::string& line) const;

  Context& context_;
  const Segments& segments_;
  Trash& trash_;
  std::map<std::string, std::int64_t> ages_ms_;  // by the name of the file
};

}  // namespace hayward::log
