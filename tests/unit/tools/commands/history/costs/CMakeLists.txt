# This program counts allocations with its own operator new. The sanitizers need theirs.
if(NOT HAYWARD_SANITIZE)
  hayward_test(test_history_costs LINKS hayward_explain hayward_server)
  target_sources(test_history_costs PRIVATE "${PROJECT_SOURCE_DIR}/tests/hostile/meter.cc")
endif()
