// What the active controller does periodically: no-op records, elections, and the removal of expired delegation tokens.
// Owner: the node. Runs on shard 0.
#pragma once

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/node/node_state.h"

namespace hayward::core {

void start_periodic_work(NodeState& node, const Time& now);
// Marks the jobs whose timers have expired as due.
void note_due_periodic_work(NodeState& node, const Time& now);
void stop_periodic_work(Timers& timers);
// Sets the timer of the next scan for demoted leaders, if one is needed (HandOver in node_state.h).
void plan_hand_over(NodeState& node, const Time& now);

// The jobs (jobs.h). Each stays due until it has finished, and then sets its timer again.
void write_no_op(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);
void scan_for_unclean_elections(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);
void scan_for_preferred_elections(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);
void scan_for_demoted_leaders(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);
void sweep_tokens(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);

}  // namespace hayward::core
