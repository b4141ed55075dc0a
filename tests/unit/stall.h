// Lets a test with real time repeat a round that the machine has spoiled, and no other round.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <thread>

namespace hayward {

// Measures the longest time for which a thread of this process got no CPU, or the whole machine stood still. Code that
// computes or blocks for too long does not raise it.
class StallMeter {
 public:
  std::chrono::nanoseconds stop() {
    sampler_.request_stop();
    sampler_.join();
    sample();
    return longest_;
  }

 private:
  using Clock = std::chrono::steady_clock;
  using Waits = std::map<std::filesystem::path, std::int64_t>;
  static constexpr std::chrono::milliseconds between_samples{2};

  static Waits read_waits_ns() {
    Waits waits;
    for (const auto& thread : std::filesystem::directory_iterator("/proc/self/task")) {
      std::int64_t ran_ns = 0;
      std::ifstream(thread.path() / "schedstat") >> ran_ns >> waits[thread.path()];
    }
    return waits;
  }

  void sample() {
    for (const auto& [thread, ns] : read_waits_ns()) {
      longest_ = std::max(longest_, std::chrono::nanoseconds(ns - waits_ns_[thread]));
      waits_ns_[thread] = ns;
    }
    const auto now = Clock::now();
    longest_ = std::max<std::chrono::nanoseconds>(longest_, now - sampled_at_ - between_samples);
    sampled_at_ = now;
  }

  Waits waits_ns_ = read_waits_ns();
  Clock::time_point sampled_at_ = Clock::now();
  std::chrono::nanoseconds longest_{0};
  std::jthread sampler_{[this](const std::stop_token& token) {
    for (; !token.stop_requested(); sample()) std::this_thread::sleep_for(between_samples);
  }};
};

// Returns the result of `round`. If that is false, and the machine has stalled for `enough`, the round is repeated.
// tools/test.sh lists the lines that this prints.
template <typename Round>
auto repeat_after_stall(std::chrono::milliseconds enough, Round round) {
  constexpr int tries = 10;
  for (int i = 1; i < tries; ++i) {
    StallMeter meter;
    auto result = round();
    const auto stall = std::chrono::duration_cast<std::chrono::milliseconds>(meter.stop());
    if (result || stall < enough) return result;
    const auto* test = ::testing::UnitTest::GetInstance()->current_test_info();
    std::cout << "REPEATED " << test->test_suite_name() << "." << test->name() << ": the machine has stalled for "
              << stall.count() << " ms\n";
  }
  return round();
}

}  // namespace hayward
