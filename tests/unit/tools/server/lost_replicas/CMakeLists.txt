hayward_test(test_lost_replicas LINKS hayward_server hayward_control)
set(control "${PROJECT_SOURCE_DIR}/tests/unit/engine/core/control")
target_sources(test_lost_replicas PRIVATE "${control}/cluster.cc" "${control}/describe.cc")
