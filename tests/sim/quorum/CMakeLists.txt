# An oracle checks the invariants of raft without using the engine's code.
add_library(hayward_sim_oracle STATIC network.cc oracle.cc oracle_messages.cc oracle_log.cc)
hayward_group_sources(hayward_sim_oracle)
target_link_libraries(hayward_sim_oracle PUBLIC hayward_core)

# Simulates a quorum: real core::Node objects with simulated logs, clocks and an unreliable network.
add_executable(test_sim_quorum quorum_world.cc quorum_events.cc quorum_faults.cc quorum_drills.cc quorum_sim_test.cc
  quorum_silence.cc silence_test.cc)
hayward_group_sources(test_sim_quorum)
target_link_libraries(test_sim_quorum PRIVATE hayward_sim_oracle hayward_sim_core hayward_node_machine hayward_core GTest::gtest
  GTest::gtest_main)
target_sources(test_sim_quorum PRIVATE majority_loss_test.cc)
hayward_register_test(test_sim_quorum)
