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
