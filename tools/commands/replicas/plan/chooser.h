// Chooses the replicas of one partition, for the goals `drain`, `racks` and `factor`.
//
// A new replica goes to the rack that has the fewest replicas of the partition, and there to the emptiest broker. If
// that makes the partition weaker (safety.h), the chooser tries the rack that the old replica leaves. A partition gets
// weaker only if neither helps, and only if the user accepts it.
#pragma once

#include <cstdint>
#include <optional>

#include "tools/commands/replicas/plan/layout.h"
#include "tools/commands/replicas/plan/planner.h"

namespace hayward::tools::replicas {

class Chooser {
 public:
  Chooser(Layout& layout, const Goal& goal) : layout_(layout), goal_(goal) {}

  bool must_move(const Draft& draft) const;
  // Call this only inside Layout::visit().
  std::optional<Obstacle::Kind> move(Draft& draft);

 private:
  struct Way {
    bool keeps_racks = false;     // a new replica goes to the rack of one that leaves, if it can
    bool avoids_demoted = false;  // otherwise a demoted broker only comes last among those of equally good racks
    bool is_ideal = false;        // as if no broker were down, behind or full
  };
  // From the best to the worst.
  enum class Flaw : std::uint8_t { none, demoted_leader, weaker, fewer_racks };

  std::size_t factor_of(const Draft& draft) const;
  // Returns too few replicas if no broker can take the rest.
  Hosts choose(const Draft& draft, Way way) const;
  Hosts keep(const Draft& draft, Way way) const;
  bool spread_further(const Draft& draft, Hosts& chosen, Way way) const;
  Host* best_target(const Draft& draft, const Hosts& chosen, Way way) const;
  bool is_weaker(const Draft& draft, const Hosts& chosen) const;
  bool lacks_racks(const Draft& draft, const Hosts& chosen) const;
  Flaw flaw_of(const Draft& draft, const Hosts& chosen) const;

  Layout& layout_;
  const Goal& goal_;
};

}  // namespace hayward::tools::replicas
