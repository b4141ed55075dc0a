// The fixed limits of the network code. Those that an operator can set are in ServerConfig, ListenerSpec and the
// options of logins and peers, with the names of their settings. The controller's limits are in engine/core/limits.h.
#pragma once

#include <cstddef>
#include <cstdint>

namespace hayward::net {

// --- new connections
inline constexpr std::size_t max_waiting_arrivals = 50;     // accepted, but above a limit of connections
inline constexpr std::size_t address_rates_kept = 10'000;   // above this, the rates of quiet addresses are forgotten
inline constexpr std::size_t handshake_read_bytes = 16384;  // a client that has not logged in may always store this
inline constexpr std::size_t handshakes_per_thread = 16;    // with more, the next thread helps
inline constexpr std::size_t handshakes_begun_at_once = 4;  // then the running ones have their turn
inline constexpr std::size_t crowd_of_handshakes = 64;      // see engine/core/shards/deaf_time.h

// --- open connections
// How many bytes of a frame are stored if it is too large. This is enough for every request header.
inline constexpr std::int32_t cut_frame_bytes = 65536;
// The largest IncrementalAlterConfigs. MirrorMaker needs 1 KiB for each topic, and cannot split its request. The
// controller copies a request in one step, so a larger one would hold up heartbeats.
inline constexpr std::int32_t max_config_request_bytes = 32 << 20;
inline constexpr std::size_t keep_capacity_bytes = 16384;  // an empty input buffer with more capacity is freed
inline constexpr std::size_t tls_send_bytes = 65536;       // how much of a response is encrypted for one send
// The defaults of ServerConfig, which explains them. Tests choose smaller ones.
inline constexpr std::size_t default_read_ahead_bytes = 65536;
inline constexpr std::size_t default_buffered_bytes = std::size_t{256} << 20;

// --- logins
inline constexpr std::int64_t between_logins_ns = 1'000'000'000;  // from one new login on a connection to the next
inline constexpr std::int32_t max_scram_iterations = 100'000;  // limits the CPU time that a server can cost this node
inline constexpr std::size_t max_kept_tokens = 10'000;         // credentials that were derived from delegation tokens
inline constexpr std::size_t max_unknown_ids = 16;             // remembered ids of keys that the provider does not have
inline constexpr std::size_t max_id_length = 1000;             // of such an id
inline constexpr std::size_t max_ignored_lines = 20;           // about unusable keys of an identity provider

// --- other servers
inline constexpr std::size_t max_kept_names = 1000;  // resolved host names

}  // namespace hayward::net
