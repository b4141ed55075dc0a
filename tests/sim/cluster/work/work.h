// What the clients and the brokers of a simulated cluster do.
#pragma once

#include <cstdint>

namespace hayward::sim {

enum class Work : std::uint8_t {
  topics_only,  // users create and delete three small topics; brokers hold no data
  everything,   // there is also a Workload (workload.h)
  topic_rules,  // the same, with the protection and the rules for topics; no seed chooses it by itself
  // The same, but most requests of the administrators are about one subject.
  min_isr,
  reassignments,
  logins,
  marks,  // only this kind of work drains and demotes brokers
};

}  // namespace hayward::sim
