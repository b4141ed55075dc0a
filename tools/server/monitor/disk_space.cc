// See disk_space.h.
#include "tools/server/monitor/disk_space.h"

#include <pthread.h>

#include <chrono>
#include <system_error>
#include <thread>
#include <utility>

namespace hayward::tools {

DiskSpace::DiskSpace(std::filesystem::path directory) {
  auto measure = [directory = std::move(directory), wanted = std::weak_ptr(measured_)] {
    pthread_setname_np(pthread_self(), "disk-space");
    for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
      std::error_code error;
      const std::filesystem::space_info space = std::filesystem::space(directory, error);
      const auto measured = wanted.lock();
      if (measured == nullptr) return;
      const bool known = !error && space.capacity != UINTMAX_MAX && space.available != UINTMAX_MAX;
      if (known) measured->free_bytes = space.available;
      measured->size_bytes = known ? space.capacity : 0;
    }
  };
  try {
    std::thread(std::move(measure)).detach();
  } catch (const std::system_error&) {  // too many threads
    measured_->size_bytes = 0;
  }
}

std::int64_t DiskSpace::free_bytes() const {
  const std::uint64_t free = measured_->size_bytes > 0 ? measured_->free_bytes.load() : UINT64_MAX;
  return static_cast<std::int64_t>(std::min<std::uint64_t>(free, INT64_MAX));
}

void DiskSpace::add_metrics(MetricsText& text) const {
  const std::uint64_t size_bytes = measured_->size_bytes;
  text.family("hayward_disk_free_bytes", "gauge",
              "Room on the file system of the metadata log, without the part that is reserved for root");
  if (size_bytes > 0) text.sample(measured_->free_bytes.load());
  text.family("hayward_disk_size_bytes", "gauge", "Size of the file system of the metadata log");
  if (size_bytes > 0) text.sample(size_bytes);
}

}  // namespace hayward::tools
