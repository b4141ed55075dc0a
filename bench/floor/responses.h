// The responses of the floor server: constant bytes for the requests of `hayward load`. A request that changes metadata
// appends as many bytes to the log as its records would take.
#pragma once

#include <cstdint>

#include "bench/floor/durable_log.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/bytes.h"

namespace hayward::bench {

// The key of the request with which a leader gives bytes to a follower. They follow the key, the version and the
// correlation id.
inline constexpr std::int16_t replicate_key = -1;
// A Fetch waits for a commit, so Responses::append() does not answer it.
inline constexpr std::int16_t fetch_key = 1;
inline constexpr std::uint64_t no_op_bytes = 72;

void append_fetched(Buffer& out, std::int32_t correlation_id, Bytes records);

class Responses {
 public:
  // `port` is reported as the port of the active controller.
  Responses(std::uint16_t port, DurableLog& log);
  // Encodes the response to a request. `request` is a frame without its size field. Returns false for unknown requests.
  bool append(Buffer& out, Bytes request);

 private:
  bool append_rare(Buffer& out, Bytes request, std::int16_t api_key, std::int32_t correlation_id);
  bool append_created(Buffer& out, Bytes request, std::int32_t correlation_id);
  bool append_altered(Buffer& out, Bytes request, std::int32_t correlation_id);

  std::uint16_t port_;
  DurableLog& log_;
  std::uint64_t fenced_ = 0;  // so many of the next heartbeats unfence a broker
  std::int64_t log_end_ = 1;
  Buffer heartbeat_;  // the whole frame; only the correlation id changes
  Arena arena_;
};

}  // namespace hayward::bench
