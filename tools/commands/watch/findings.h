// What `hayward watch` has found. All of it has a bounded size, because the command runs for weeks.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/core/types.h"
#include "tools/lib/base/stamp.h"

namespace hayward::tools::watch {

// A number for each value of an enum.
template <class Kind>
struct Counts {
  std::array<std::uint64_t, std::to_underlying(Kind::count_)> numbers{};

  std::uint64_t& operator[](Kind kind) { return numbers[std::to_underlying(kind)]; }
  std::uint64_t operator[](Kind kind) const { return numbers[std::to_underlying(kind)]; }
  std::uint64_t sum() const { return std::reduce(numbers.begin(), numbers.end()); }
};

// --- decisions

enum class Cause : std::uint8_t { fence, registration, unfence, shutdown, unregistration, count_ };

// Why a partition does not count as equal. report.cc has the texts.
enum class Reason : std::uint8_t {
  unexplained,
  // Hayward differs from Java on purpose (docs/internals/differences.md).
  restarted,
  demoted,
  stopping,
  failed_directory,
  new_disk,
  reassignment,
  outdated_elr,
  many_offline,
  // The log does not have all that the decision depends on.
  interrupted,
  slices,
  failover,
  unclean_setting,
  spread_setting,
  count_,
};
constexpr bool is_judged(Reason reason) { return reason < Reason::interrupted; }

// The lists are sorted, because their order has no effect on an election.
struct Roles {
  NodeId leader = no_node;
  std::vector<NodeId> isr, elr;
  friend bool operator==(const Roles&, const Roles&) = default;
};

struct Difference {
  Reason reason = Reason::unexplained;
  Cause cause = Cause::fence;
  NodeId broker = no_node;
  Stamp at;
  std::string topic;
  PartitionIndex partition{0};
  Roles before, written, decided;
};

struct Decisions {
  std::uint64_t most_listed = UINT64_MAX;  // for each reason
  std::optional<Stamp> first;              // of the records that were read
  Stamp last;
  std::int64_t missed_records = 0;  // the leader had deleted them before they could be fetched
  bool only_by_java = true;
  Counts<Cause> operations;
  std::uint64_t equal = 0;
  Counts<Reason> unequal;
  std::uint64_t other_changes = 0;  // of partitions, outside of all operations
  std::vector<Difference> listed;
};

// --- crashes

// What had become of a broker's port when the broker was fenced.
enum class PortState : std::uint8_t { closed, open, silent, shutting_down, unknown, count_ };

struct Fence {
  NodeId broker = no_node;
  Stamp at;
  PortState port = PortState::unknown;
  std::int64_t earlier_ms = 0;  // if the port was closed or silent
  bool spans_failover = false;  // that time includes one in which the command had no leader
};

struct BrokerPort {
  NodeId broker = no_node;
  std::string address;
  std::int64_t since_ms = 0;  // when it closed, or could no longer be reached
};

struct Crashes {
  static constexpr std::size_t most_listed = 1000;

  Counts<PortState> fences;
  std::int64_t least_ms = INT64_MAX, most_ms = 0;  // from a closed port to its fence
  std::uint64_t went_on = 0;                       // ports that closed while their broker went on
  std::deque<Fence> last_fences;
  std::deque<BrokerPort> last_went_on;
  bool has_reached_a_port = false;
  std::size_t watched = 0;
  std::vector<BrokerPort> unreachable;
};

struct Findings {
  std::string cluster_id;  // empty if it is not known
  Decisions decisions;
  std::optional<Crashes> crashes;  // nullopt: the log came from a directory
  std::string trouble{};           // since when, and why, no records arrive; empty if they do
};

}  // namespace hayward::tools::watch
