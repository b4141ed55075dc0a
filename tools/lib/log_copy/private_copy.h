// A backup of a running quorum in a temporary directory, for commands that answer questions from the metadata log.
#pragma once

#include <string>

#include "tools/lib/base/stop.h"
#include "tools/lib/log_copy/backup.h"
#include "tools/lib/log_copy/copy.h"

namespace hayward::tools::recovery {

// The copy contains credentials, so SIGINT, SIGTERM, SIGHUP, SIGQUIT and SIGPIPE remove it too. Only one may exist at a
// time.
class PrivateCopy {
 public:
  PrivateCopy();
  // Uses this directory instead of a temporary one. What an earlier run has left there is removed.
  explicit PrivateCopy(std::string path);
  PrivateCopy(const PrivateCopy&) = delete;
  PrivateCopy& operator=(const PrivateCopy&) = delete;
  ~PrivateCopy();

  const std::string& path() const { return path_; }
  // The files of the result exist as long as this object.
  Copy fetch(BackupOptions source) const;

 private:
  std::string path_;
};

}  // namespace hayward::tools::recovery
