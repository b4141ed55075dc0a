// What a long run of simulations must have reached: every kind of fault, every request that the controller serves,
// every type of record that it writes, and every invariant in a situation in which it could have been violated. What is
// never reached is not tested. Owner: the program hayward-sim and cluster_test.cc.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "schemas/messages/api_keys.h"
#include "schemas/records/record_type.h"
#include "tests/sim/cluster/story.h"

namespace hayward::sim {

inline constexpr std::uint64_t seeds_of_a_long_run = 60;  // enough to reach every fault and every invariant

std::vector<std::string> never_reached(const Tally& tally);

// The names under which requests and committed records are counted.
std::string name_in_tally(const messages::ApiInfo& api, bool in_envelope);
std::string name_in_tally(records::RecordType type);
// Whether Kafka's brokers forward this request of an administrator in an Envelope.
bool is_forwarded_by_brokers(std::int16_t api_key);

// The number of faults of all kinds.
std::uint64_t faults_in(const Tally& tally);

// Markdown tables with the number of occurrences of each fault and of the checks of each invariant.
std::string coverage_tables(const Tally& tally);

}  // namespace hayward::sim
