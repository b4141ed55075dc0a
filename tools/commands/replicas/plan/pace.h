// Decides which moves of a plan start now, and how long the rest will take.
//
// A broker fetches all its partitions from one leader in one request, so the data of a move delays the acknowledgements
// of other topics. A throttle alone does not prevent that, because it limits the average and not the size of one
// response. So each broker has a few places for moves into it, and as many for moves out of it.
//
// A move also takes some time that does not depend on its size, mostly because a fetch that is waiting must end first.
// So small partitions share a place, which holds the bytes that the rate allows in that time.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tools/commands/replicas/plan/cluster.h"
#include "tools/commands/replicas/plan/planner.h"

namespace hayward::tools::replicas {

struct Pace {
  std::int64_t rate = 0;  // what each broker may receive, in bytes per second
  int places = 0;
};

// Why a move does not get closer to its end: its copy grows too slowly, or not at all.
enum class Stall : std::uint8_t { slow, idle };
using StalledMoves = std::map<std::string, Stall>;  // by the name of the partition

// Partitions that lack replicas come first. The moves of other tools take places too. A move that copies nothing takes
// none, so that it cannot hold up the others. One that is too slow keeps a part of its place: if the rate is too low
// for all partitions, they must not all start.
std::vector<Move> next_moves(const Cluster& cluster, const Plan& plan, Pace pace, const StalledMoves& stalled = {});

// The moves under way that would fill a volume above `max_percent`.
std::vector<PartitionRef> overfilling_moves(const Cluster& cluster, int max_percent);

struct Remainder {
  std::int64_t partitions = 0, copies = 0, bytes = 0;
  double seconds = 0;  // if only the rate and the places limit the speed
};

Remainder remainder_of(const Plan& plan, Pace pace);

}  // namespace hayward::tools::replicas
