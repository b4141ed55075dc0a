// The one way to do long work. While the controller handles an event, it can neither answer a vote nor feed its
// followers. So work that grows with the cluster is a job: it does as much as the budget of one step allows, remembers
// where it stopped, and continues in a later Tick. The host handles all other input between two Ticks. The core has no
// clock, so the budget counts work (WorkLimits in limits.h).
//
// A job is in the queue for as long as the node's state has work for it. So there is no second list that could disagree
// with this state, and dropping the work cancels the job. To add a job, give it a place in the enum Job, which is its
// priority, and a row in the table in jobs.cc.
// Runs on shard 0.
#pragma once

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/node/node_state.h"

namespace hayward::core {

// Called for each Tick. Runs the jobs that are ready, until the budget is spent.
void run_jobs(NodeState& node, const Time& now, Effects& out);

// Runs a job in the present step if it has just become ready, so that little work needs no Tick.
void start_job(Job job, NodeState& node, const Time& now, Effects& out);

// Drops the work that only the active controller may do.
void cancel_jobs_of_active_controller(NodeState& node);

// Call this at the end of each step. Asks for a Tick if a job is ready.
void schedule_jobs(NodeState& node, const Time& now);

}  // namespace hayward::core
