# The simulator: a simulated machine (ring/), model brokers (brokers/), a controller that runs with them (core/), crash
# tests of the log (log/), a quorum (quorum/) and whole clusters (cluster/). The *.cc files in this folder are tests that run
# real code on the simulated machine.
add_subdirectory(ring)
add_subdirectory(brokers)
add_subdirectory(core)
add_subdirectory(log)
add_subdirectory(quorum)
add_subdirectory(cluster)

file(GLOB sim_tests CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cc")
if(sim_tests)
  add_executable(test_sim ${sim_tests})
  target_link_libraries(test_sim PRIVATE hayward_sim hayward_model_broker hayward_sim_core GTest::gtest GTest::gtest_main)
  foreach(layer hayward_log hayward_net hayward_core hayward_shards hayward_driver)
    if(TARGET ${layer})
      target_link_libraries(test_sim PRIVATE ${layer})
    endif()
  endforeach()
  hayward_register_test(test_sim)
endif()
