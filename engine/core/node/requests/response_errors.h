// Counts the errors in responses, for the metrics. As in Kafka's ErrorsPerSec, each error code counts, so a request for
// three topics can add three. A response without an error allocates nothing here.
// Runs on shard 0.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "schemas/runtime/error_code.h"

namespace hayward::core {

class ErrorCounts {
 public:
  struct Count {
    std::int16_t api_key;
    ErrorCode error;
    std::uint64_t times;
  };

  void add(std::int16_t api_key, ErrorCode error, std::uint64_t times = 1) {
    if (error == ErrorCode::none) return;
    const auto is_same = [&](const Count& count) { return count.api_key == api_key && count.error == error; };
    if (const auto at = std::ranges::find_if(counts_, is_same); at != counts_.end()) at->times += times;
    else counts_.push_back({api_key, error, times});
  }
  void add(const ErrorCounts& more) {
    for (const Count& count : more.counts_) add(count.api_key, count.error, count.times);
  }
  template <class Response>
  void add_errors_of(const Response& response) {
    add_part(Response::api_key, response);
  }

  // In the order of their first occurrence. Hayward chooses the errors, so clients cannot make this list long.
  const std::vector<Count>& all() const { return counts_; }

 private:
  // A test compares these names of lists with the schemas.
  template <class Part>
  void add_part(std::int16_t api_key, const Part& part) {
    [[maybe_unused]] const auto each = [&](const auto& items) {
      for (const auto& item : items) add_part(api_key, item);
    };
    if constexpr (requires { part.error_code; }) add(api_key, part.error_code);
    if constexpr (requires { part.directories.begin(); }) each(part.directories);
    if constexpr (requires { part.entries.begin(); }) each(part.entries);
    if constexpr (requires { part.filter_results.begin(); }) each(part.filter_results);
    if constexpr (requires { part.partition_result.begin(); }) each(part.partition_result);
    if constexpr (requires { part.partitions.begin(); }) each(part.partitions);
    if constexpr (requires { part.replica_election_results.begin(); }) each(part.replica_election_results);
    if constexpr (requires { part.responses.begin(); }) each(part.responses);
    if constexpr (requires { part.results.begin(); }) each(part.results);
    if constexpr (requires { part.topics.begin(); }) each(part.topics);
  }

  std::vector<Count> counts_;
};

}  // namespace hayward::core
