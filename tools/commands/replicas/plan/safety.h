// Compares two placements of a partition by the failures that they survive.
//
// Counting the racks is not enough: on two sites, four replicas survive the loss of a site as two and two, but not as
// three and one. So a placement is weaker than another one in each of these cases:
// - The worst loss of one rack, or of any other number of racks, leaves fewer replicas.
// - The loss of one of the partition's racks now stops its writes, and did not before. This is how two and one differs
//   from one and two.
// Both must hold for all replicas, and for those in sync alone. A broker without a rack can stand in any rack, so they
// must also hold wherever these brokers are.
#pragma once

#include <cstdint>

#include "tools/commands/replicas/plan/layout.h"

namespace hayward::tools::replicas {

// `possible`: the placement is weaker only if the brokers without a rack share one with other brokers.
enum class Weakening : std::uint8_t { none, possible, certain };

// `after` has at least as many replicas as `before`.
Weakening weakening(const Layout& layout, const Draft& draft, const Hosts& before, const Hosts& after);

// The same for the replicas of `draft`, as if its fenced brokers were back.
bool would_be_weaker_if_all_ran(const Draft& draft, const Hosts& after);
// Whoever lowers a factor asks for fewer copies, but not that the loss of one broker or rack stops the writes.
bool loses_spare_replicas(const Draft& draft, const Hosts& after);

// Whether the fullest rack of `a` has more replicas than that of `b`, or else the second fullest, and so on.
bool is_less_even(const Hosts& a, const Hosts& b);
// A quick test. If it fails, the racks may still have too few brokers for a more even placement.
bool is_surely_even(const Layout& layout, const Hosts& hosts);

}  // namespace hayward::tools::replicas
