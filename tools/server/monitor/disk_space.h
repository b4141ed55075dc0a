// Measures the room on the file system of a directory once a second. A disk can hang, so a thread of its own does that,
// and nobody ever waits for it. The metrics then keep their last values.
// Owner: the controller, or a following backup. Any thread may read the metrics.
#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <memory>

#include "tools/server/monitor/metrics_text.h"

namespace hayward::tools {

class DiskSpace {
 public:
  explicit DiskSpace(std::filesystem::path directory);

  // There are no samples while the size is unknown, so that an alert cannot take that for a full disk.
  void add_metrics(MetricsText& text) const;
  // Returns INT64_MAX while it is unknown.
  std::int64_t free_bytes() const;

 private:
  struct Measured {
    std::atomic<std::uint64_t> free_bytes = 0;
    std::atomic<std::uint64_t> size_bytes = 0;  // 0: unknown
  };
  // The thread ends when it finds that this is gone.
  std::shared_ptr<Measured> measured_ = std::make_shared<Measured>();
};

}  // namespace hayward::tools
