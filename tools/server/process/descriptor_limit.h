// The limit of open file descriptors. A large cluster has more connections than the usual soft limit of 1024.
// Owner: tools.
#pragma once

#include <sys/resource.h>

#include <algorithm>
#include <cstdint>

namespace hayward::tools {

// Raises the soft limit to the hard limit. If that fails, the limit stays as it is. Call this before anything is
// opened.
inline void raise_descriptor_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

inline std::int32_t descriptor_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= INT32_MAX) return INT32_MAX;
  return static_cast<std::int32_t>(limit.rlim_cur);
}

// The share of the HTTP server in `limit` descriptors. tools/server/run/budgets.cc divides the rest.
inline std::int32_t max_http_connections(std::int32_t limit) { return std::clamp(limit / 16, 8, 200); }

}  // namespace hayward::tools
