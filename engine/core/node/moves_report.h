// What operators want to know while replicas are moved, and afterwards: the moves, the marks (engine/core/marks.h), and
// the throttles that were left behind. The report is made in one step, so all its lists and searches are limited.
// Runs on the thread that owns the image.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "schemas/runtime/ids.h"

namespace hayward::core {

class Image;

struct MovesReport {
  struct Move {
    std::string topic;
    PartitionIndex index;
    std::vector<NodeId> adding;
    std::vector<NodeId> removing;
  };
  struct MarkedBroker {
    NodeId id;
    bool draining = false;
    bool demoted = false;
    bool registered = false;  // a mark outlives its broker
    std::size_t replicas = 0;
    std::size_t leaders = 0;
  };

  std::size_t moving = 0;            // partitions
  std::vector<Move> moves;           // some of them
  std::vector<MarkedBroker> marked;  // in ascending order of their ids
  bool has_moving_mark = false;

  // Topics whose lists of throttled replicas have `*`, or a partition that is not being moved. Such a throttle slows
  // down a replica that has fallen behind. If there are many lists and many moves, this is a lower bound.
  std::size_t forgotten_throttles = 0;
  std::vector<std::string> throttled_topics;  // some of them
};

MovesReport report_moves(const Image& image);

}  // namespace hayward::core
