# hostile_requests sends extreme requests of every API, up to 100 MiB, and checks their time and memory. It is a program of its own
# instead of a unit test, because it replaces operator new and uses child processes.
find_package(CLI11 REQUIRED)
find_package(simdjson REQUIRED)
# This library encodes messages and records from trees of values, which follow the tables in schemas/.
add_library(hayward_schema_values STATIC message.cc)
target_link_libraries(hayward_schema_values PUBLIC schema_generator_parts hayward_runtime)

file(GLOB sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cc")
list(FILTER sources EXCLUDE REGEX "/message\\.cc$")
add_executable(hostile_requests ${sources})
hayward_group_sources(hostile_requests)
hayward_compile_as(hostile_requests rare)
target_link_libraries(hostile_requests PRIVATE hayward_node_machine hayward_log hayward_net
                      hayward_schema_values simdjson::simdjson CLI11::CLI11 hayward_source_folder)

if(HAYWARD_STAGE STREQUAL "sanitize")  # each trial forks a child, which is slow with the address sanitizer
  hayward_add_test(hostile_requests LABELS sanitize all long COMMAND hostile_requests --only-random --random=300 --sizes=1,33000)
elseif(HAYWARD_STAGE STREQUAL "unit")
  # The machine of CI may be slow or busy, so a heartbeat may wait for 60 ms there, instead of 20 ms.
  hayward_add_test(hostile_requests LABELS unit all COMMAND hostile_requests --step-ms=60)
  set(long LABELS unit long COMMAND hostile_requests --sizes=1,250,33000,1048576,16000000,100000000)
  hayward_add_test(hostile_requests.random ${long} --only-random --random-seconds=600)
  execute_process(COMMAND ${HAYWARD_PYTHON} -B -c "import hostile_catalogue as c; print(*c.hostile_apis(), sep=';', end='')"
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}/tests/harness" OUTPUT_VARIABLE apis COMMAND_ERROR_IS_FATAL ANY)
  foreach(api ${apis})
    hayward_add_test(hostile_requests.${api} ${long} --api=${api} --random=0)
  endforeach()
endif()
