// LimitLog: the one place that tells the operator of a limit that turns clients away. It counts every occurrence for
// the metrics. A full limit can have thousands of victims, so the log gets one line for each episode: an episode ends
// when the limit has not been reached for five minutes.
// Owner: the process. Any thread may call it.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "engine/base/time.h"
#include "engine/core/log_level.h"
#include "engine/core/reached_limit.h"

namespace hayward::net {

using core::Limit;
using LogLine = std::function<void(core::LogLevel level, std::string text)>;

struct LimitText {
  std::string_view name;  // in the log, and as the label of the metric
  std::string_view effect;
  std::string_view cure;
};
LimitText text_of(Limit limit);

class LimitLog {
 public:
  static constexpr std::int64_t quiet_ns = ms_to_ns(300'000);

  explicit LimitLog(LogLine log);

  // `where` names the client or the listener, for example "client 10.0.0.1". `now_ns` is the monotonic time.
  void reached(Limit limit, std::int64_t now_ns, std::string_view where);
  void reached(Limit limit, std::int64_t now_ns, const core::ClientAddress& client);
  void reached(const core::ReachedLimit& refusal, std::int64_t now_ns);
  std::uint64_t count(Limit limit) const { return entries_[static_cast<std::size_t>(limit)].count; }

 private:
  struct Entry {
    std::atomic<std::uint64_t> count = 0;
    std::atomic<std::int64_t> episode_ends_ns = INT64_MIN;
  };

  const LogLine log_;
  std::array<Entry, core::limit_count> entries_;
};

}  // namespace hayward::net
