// What a run of `hayward load` has added to a cluster.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "schemas/runtime/ids.h"

namespace hayward::tools {

struct Footprint {
  struct Broker {
    NodeId id;
    BrokerEpoch epoch;  // of its last registration
  };
  // The names are the prefix and a number below `requested`. The prefix has a random part that only this run uses.
  struct Topics {
    std::string prefix;
    std::uint64_t requested = 0;  // a request without a response may have created its topic, too
    std::uint64_t created = 0;
  };
  // One registration of a broker.
  struct Life {
    NodeId id;
    BrokerEpoch epoch;
    bool killed = false;
  };
  std::vector<Life> lives;
  std::vector<Broker> brokers;
  std::vector<Topics> topics;

  std::uint64_t created_topics() const {
    std::uint64_t sum = 0;
    for (const Topics& series : topics) sum += series.created;
    return sum;
  }
};

}  // namespace hayward::tools
