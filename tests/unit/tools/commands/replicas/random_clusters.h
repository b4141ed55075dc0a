// Generators of clusters and goals for the tests of `hayward replicas`.
#pragma once

#include "engine/base/prng.h"
#include "tests/unit/tools/commands/replicas/model_cluster.h"

namespace hayward::tools::replicas {

// From 3 to 12 brokers with and without racks, small and large disks, and topics of all sizes and factors.
void make_random(ModelCluster& model, Prng& prng, bool has_small_disks);

// From 4 to 8 brokers, as they are after years of use: racks are uneven or partly configured, registrations and marks
// are left over, followers lag, and disks are full, cordoned or offline. A disk has room for everything or for nothing.
void make_untidy(ModelCluster& model, Prng& prng);

// `factor` concerns topic-1, which every generated cluster has.
Goal random_goal(const ModelCluster& model, Prng& prng);

}  // namespace hayward::tools::replicas
