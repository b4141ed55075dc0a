# An oracle checks the invariants of raft without using the engine's code.
hayward_library(hayward_sim_oracle LINKS hayward_core)
