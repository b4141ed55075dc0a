// The kinds of faults that ClusterWorld makes. Each kind can be switched off, and its faults are counted under its
// name. Owner: ClusterWorld.
#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "engine/base/prng.h"
#include "tests/sim/ring/sim_faults.h"

namespace hayward::sim {

enum class Fault : std::uint8_t {
  kill,
  power_loss_at_vote,
  power_loss,
  power_loss_everywhere,
  stop,
  pause,
  pause_shard,
  interrupted_start,
  rolling_restart,
  partition,
  one_way_partition,
  partial_partition,
  half_open,
  other_cluster,
  reset,
  slow_network,
  slow_disk,
  read_error,
  flipped_bit,
  write_error,
  sync_error,
  full_disk,
  file_error,
  damaged_log,
  misdirected_write,
  damaged_file,
  old_disk,
  empty_disk,
  ring_noise,
  clock_jump,
  change_voters,
  change_features,
  broker_kill,
  broker_silence,
  broker_shutdown,
  broker_cut,
  broker_directory,
  refusing_firewall,
  accepting_proxy,
  restarting_proxy,
  broker_unplugged,
  stale_address,
  duplicate_broker,
  garbage,
  count_,
};
inline constexpr std::size_t fault_kinds = static_cast<std::size_t>(Fault::count_);
// What a fault is, and how the simulation makes it. The report shows both.
struct FaultText {
  std::string_view name;
  std::string_view how;
};
inline constexpr std::array<FaultText, fault_kinds> fault_texts = {{
    {"kill a controller", "the process ends; the disk keeps what was written"},
    {"power loss during a vote", "while quorum-state is written, or directly afterwards"},
    {"power loss of a controller", "any part of the data that was not synced is lost"},
    {"power loss of all controllers", "at the same moment"},
    {"stop a controller", "SIGTERM"},
    {"pause a controller", "up to 8 s"},
    {"pause one shard of a controller", "up to 8 s; the other shards go on"},
    {"crash or pause during a start", "while the log is being recovered"},
    {"restart of all controllers, one after the other", "SIGTERM every few seconds"},
    {"partition", "two groups, or one controller alone"},
    {"one-way partition", "a controller can only send, or only receive"},
    {"partition between some pairs of controllers",
     "both still reach others; each pair is cut and healed at its own time"},
    {"power loss that leaves connections half-open", "the others notice it only by timeouts"},
    {"controller of another cluster at the same address", "while one of ours is down"},
    {"reset connections", "all connections of a controller"},
    {"messages later than an election timeout", "up to 3 s, in any order on different connections"},
    {"slow disk", "a sync takes up to 2 s"},
    {"failed read", "EIO"},
    {"wrong bit in the data that was read", "the data on disk is intact"},
    {"failed write", "EIO after any part of the data"},
    {"failed sync that loses data", "EIO; the next sync succeeds, although the data is not on disk"},
    {"full disk", "ENOSPC"},
    {"failed creation, renaming or removal of a file", "EIO"},
    {"damaged log, found by a restart", "a wrong bit in flushed records"},
    {"misdirected write, found by a restart", "a sector of the log was written over another one"},
    {"damaged small file or snapshot",
     "quorum-state, its copy, the flush mark, the epochs, partition.metadata, or the newest snapshot; "
     "a snapshot also while the controller runs"},
    {"old image of a disk", "as a restored backup"},
    {"empty disk", "as a replaced disk"},
    {"incomplete ring operations", "see the last rows"},
    {"jump of the system time", "up to 100 s, in both directions"},
    {"change of the voters", "several requests at once, also during the download of a snapshot"},
    {"change of metadata.version or ELR", "upgrades and safe downgrades"},
    {"kill a broker", "it starts again with a new incarnation id"},
    {"silent broker", "it sends nothing for up to 12 s"},
    {"shutdown of a broker", "controlled"},
    {"cut connections of a broker", "it connects again within 2 s"},
    {"failed log directory of a broker", "its heartbeats report it, until it restarts with the same data"},
    {"firewall that refuses for a living broker", "its connections are reset, and new ones refused for up to 2 s"},
    {"proxy that accepts for a dead broker", "until the broker starts again"},
    {"proxy that restarts before a living broker", "its connections end with FIN, and its port refuses for up to 2 s"},
    {"unplugged broker", "all its packets are dropped for up to 8 s"},
    {"stale address of a controller", "new connections of one broker get no answer for up to 15 s"},
    {"second broker with the same id", "while the first one lives"},
    {"garbage instead of a request", "random bytes, also after a valid header"},
}};
inline std::string_view name(Fault fault) { return fault_texts[static_cast<std::size_t>(fault)].name; }

using FaultSet = std::bitset<fault_kinds>;

// Effects that can occur on a real ring at any time without an error: short writes, small receives, and so on.
inline SimFaults ring_noise(Prng& prng) {
  const auto maybe = [&prng](unsigned ppm) { return prng.chance(1, 2) ? ppm : 0; };
  SimFaults faults;
  faults.interrupted_ppm = maybe(50'000);
  faults.short_write_ppm = maybe(100'000);
  faults.short_read_ppm = maybe(100'000);
  faults.partial_send_ppm = maybe(100'000);
  faults.small_receive_ppm = maybe(50'000);
  faults.no_buffers_ppm = maybe(20'000);
  faults.multishot_end_ppm = maybe(50'000);
  faults.accept_error_ppm = maybe(20'000);
  faults.late_cancel_ppm = maybe(100'000);
  faults.batch_limit = maybe(3);
  return faults;
}

}  // namespace hayward::sim
