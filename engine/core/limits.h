// The limits and sizes of the controller. Clients can notice the constants, so they are the same everywhere. WorkLimits
// only decides how work is divided into steps: any values give correct results, so the simulators choose tiny ones.
// The limits of connections and logins are in net/wire/limits.h, and those of the log in log/io/limits.h.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace hayward::core {

// The maximum size of a request. It is a little above the maximum size of a batch of records (8 MiB), so that a request
// can contain the largest record that the log can store. The host keeps only the beginning of a larger request, and the
// controller refuses it. IncrementalAlterConfigs may be larger (net/wire/limits.h).
inline constexpr std::int32_t max_request_bytes = 9 * 1024 * 1024;
// A decoded request may take this many bytes of memory in addition to the size of its encoded form.
inline constexpr std::size_t min_decoded_bytes = std::size_t{2} << 20;
// The maximum number of records of one user operation. A larger operation fails with POLICY_VIOLATION and writes
// nothing. But as in Kafka, a deletion of topics and a reassignment keep their first 10,000 items.
inline constexpr std::size_t max_records_per_user_operation = 10'000;
// The maximum number of records in a batch, as in Kafka. The size of a batch in bytes is limited, too.
inline constexpr std::size_t max_records_per_batch = max_records_per_user_operation;
// For requests with a long list (control/request/operation_size.h): the memory that takes the place of
// min_decoded_bytes, the number of partitions if the response repeats them, and the number of other items.
inline constexpr std::size_t decoded_list_bytes = std::size_t{8} << 20;
inline constexpr std::size_t max_answered_partitions = 200'000;
inline constexpr std::size_t max_listed_resources = 100'000;
// For requests that are handled in parts: the size of all that wait, and of the response to one of them.
inline constexpr std::size_t max_long_request_bytes = std::size_t{64} << 20;
inline constexpr std::size_t max_joined_response_bytes = std::size_t{32} << 20;
// A request up to this size always finds room in the queue. A connection has only one request at a time.
inline constexpr std::size_t small_request_bytes = 4096;
// The maximum number of listeners, of features, and of log directories in one registration. There is a limit, because
// every change of a registration copies all of them.
inline constexpr std::size_t max_registration_items = 1000;
// The leader remembers at most this many observers. If there are more, it forgets the one with the oldest fetch. The
// number is limited because any client can claim to be an observer.
inline constexpr std::size_t max_observers = 10'000;
// A request may raise the epoch by at most this much, unless it comes from a voter and there is no leader.
inline constexpr std::int32_t max_epoch_jump = 10'000;
// For this many sessions after an activation, a queue of handshakes extends the leases (shards/deaf_time.h). So
// does the wait for brokers that have not found this controller yet (control/brokers/broker_life.h).
inline constexpr std::int64_t max_reconnect_sessions = 6;
// A shard remembers this many decisions about access.
inline constexpr std::size_t max_decisions = 4096;
// The maximum number of brokers that RemoteHeartbeats remembers. It is limited because a client can send any number of
// different ids.
inline constexpr std::size_t max_brokers = 65536;
inline constexpr std::size_t snapshot_records_per_batch = 1024;  // same as Kafka

// Each count must be at least 1.
struct WorkLimits {
  // How much of each kind of work fills one step (node/jobs.h). Each default is meant to take a millisecond or two.
  std::size_t records_per_step = 1000;        // replayed or undone; each partition of a deleted topic counts as one
  std::size_t partitions_per_slice = 500;     // decided on, checked, replayed and appended
  std::size_t brokers_per_slice = 64;         // whose partitions one slice looks for
  std::size_t partitions_per_scan = 1000;     // examined by the periodic elections, or for an early fence
  std::size_t snapshot_slice_entries = 4096;  // encoded for a snapshot
  std::size_t resources_per_step = 10;        // described by DescribeConfigs; one broker has 230 configs
  std::size_t tokens_per_step = 1000;         // removed because they have expired
  std::size_t freed_per_step = 4096;          // entries whose memory is given back
  // Topics or partitions that a step reads for the status page. Anybody can open it, so these steps are much shorter.
  std::size_t surveyed_per_step = 200;

  // A fence or a controlled shutdown of at most so many records is one step and one batch
  // (control/brokers/pending_broker_changes.cc).
  std::size_t records_per_whole_fence = max_records_per_batch;

  // A job that could have run in this many steps, but had to leave them to others, goes first.
  std::size_t max_skipped_steps = 8;

  // Uncommitted records take memory, because the image must be able to undo them. Slices wait above the first limit,
  // and the queued requests of users above the second.
  std::size_t max_uncommitted_slices = 40;
  std::size_t max_uncommitted_records = 10 * max_records_per_user_operation;
  // From this size of all queued requests on, the host leaves further large requests in their connections.
  std::size_t max_queued_bytes = std::size_t{4} << 20;

  // Each shard keeps the newest committed batches in memory: as many as fit into this size, but always at least one
  // batch. The batches are shared with the other shards and with the log's cache.
  std::size_t window_bytes = 2 << 20;
  // Responses to the fetches of brokers in one iteration of a loop. A shard with few brokers answers all at once.
  std::size_t fetches_per_slice = 8;
  std::size_t fetch_bytes_per_slice = 256 << 10;
  std::size_t unpaced_brokers = 64;
  // The pace of routine records, and the time in which all brokers get them at least (FetchPace).
  std::int64_t ns_per_paced_fetch = 100'000;
  std::int64_t max_fetch_round_ns = 100'000'000;
  // The pace of the heartbeats of brokers that have not caught up yet (driver/heartbeat_pace.h).
  std::int64_t ns_per_starting_heartbeat = 100'000;

  // For all brokers that catch up from the disk together (driver/replica_reads.h): the bytes in unsent responses, the
  // reads that run at once, and the size below which their pieces do not shrink. Each read can add one larger batch.
  std::size_t catch_up_bytes = 16 << 20;
  std::size_t catch_up_reads = 8;
  std::size_t min_catch_up_piece_bytes = 128 << 10;
  // A broker gives up a fetch after 2 s. Even a slow link delivers this much in that time (shards/fetch_pieces.h).
  std::size_t max_catch_up_piece_bytes = 1 << 20;

  // Batches in memory are shared, but each socket holds a copy until its broker has read it, and TLS another one. So
  // one response to each of the brokers adds up to at most this size, as long as the pieces do not get too small.
  std::size_t fetch_round_bytes = 64 << 20;
  std::size_t fetch_bytes_for_one_of(std::size_t brokers) const {
    return std::clamp(fetch_round_bytes / std::max<std::size_t>(brokers, 1), min_catch_up_piece_bytes,
                      max_catch_up_piece_bytes);
  }

  // One iteration of the host's loop. After the time for requests, further requests are queued. Steps of jobs follow
  // each other until their time is over or their number is reached.
  std::int64_t request_ns_per_iteration = 5'000'000;
  std::int64_t job_ns_per_iteration = 500'000;
  std::size_t steps_per_iteration = 64;
};

}  // namespace hayward::core
