// A backup of a running quorum in a temporary directory, for commands that answer questions from the metadata log.
// Owner: tools. Runs on the main thread.
#pragma once

#include <string>

#include "tools/recovery/backup.h"
#include "tools/recovery/copy.h"
#include "tools/recovery/stop.h"

namespace hayward::tools::explain {

// The copy contains credentials, so SIGINT, SIGTERM, SIGHUP, SIGQUIT and SIGPIPE remove it too. Only one may exist at a
// time.
class PrivateCopy {
 public:
  PrivateCopy();
  PrivateCopy(const PrivateCopy&) = delete;
  PrivateCopy& operator=(const PrivateCopy&) = delete;
  ~PrivateCopy();

  const std::string& path() const { return path_; }
  // The files of the result exist as long as this object.
  recovery::Copy fetch(recovery::BackupOptions source) const;

 private:
  std::string path_;
};

}  // namespace hayward::tools::explain
