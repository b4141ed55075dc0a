# The simulator: a simulated kernel (ring/), model brokers (brokers/), whole clusters (cluster/), and on such clusters the tests
# of leases (broker_life/) and of the quorum (quorum/). log/ has the crash tests of the log.
if(HAYWARD_SANITIZE)
  set(HAYWARD_FORMS)  # simulations are slow with a sanitizer, so only those of cluster/ run with one, which covers the code of the others
endif()
add_subdirectory(advice)
add_subdirectory(ring)
add_subdirectory(brokers)
add_subdirectory(oracle)
add_subdirectory(log)
add_subdirectory(cluster)
add_subdirectory(broker_life)
add_subdirectory(quorum)

# The tests in this folder run the real network code on the simulated kernel. They use the same names, so they are not grouped.
hayward_test(test_sim LINKS hayward_sim hayward_net hayward_core hayward_driver)
set_target_properties(test_sim PROPERTIES UNITY_BUILD OFF)
