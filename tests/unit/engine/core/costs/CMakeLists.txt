# This program counts allocations with its own operator new. The sanitizers need theirs.
if(NOT HAYWARD_SANITIZE)
  hayward_test(test_costs LINKS hayward_node_machine hayward_net)
  target_sources(test_costs PRIVATE "${PROJECT_SOURCE_DIR}/tests/hostile/meter.cc")
endif()
