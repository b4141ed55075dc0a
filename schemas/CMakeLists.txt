# Kafka's formats on the network and in files: primitive types (runtime), generated messages and records, and batches.
find_package(simdjson REQUIRED)
hayward_library(hayward_runtime PURE DIRS runtime LINKS simdjson::simdjson)

file(GLOB generator_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/generator/*.cc")
list(FILTER generator_sources EXCLUDE REGEX "/main\\.cc$")
add_library(schema_generator_parts STATIC ${generator_sources})
hayward_group_sources(schema_generator_parts)
# Build the generator without optimization, because it then compiles faster, and most other libraries must wait for it.
target_compile_options(schema_generator_parts PRIVATE $<$<CONFIG:Release>:-O0>)
target_link_libraries(schema_generator_parts PUBLIC hayward_flags PRIVATE simdjson::simdjson)
add_executable(schema_generator generator/main.cc)
target_link_libraries(schema_generator PRIVATE schema_generator_parts)

# hayward_generated(KIND INDEX) makes the library hayward_KIND. Each table in KIND/ becomes one .h and one .cc file, and
# INDEX is the header that lists all tables. The files are generated into generated/schemas/KIND of the build folder.
function(hayward_generated kind index)
  file(GLOB tables CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/${kind}/*.json")
  set(field_types "${CMAKE_CURRENT_SOURCE_DIR}/field_types.json")
  set(out "${PROJECT_BINARY_DIR}/generated")
  foreach(table ${tables})
    get_filename_component(stem ${table} NAME_WE)
    set(files "${out}/schemas/${kind}/${stem}.h" "${out}/schemas/${kind}/${stem}.cc")
    add_custom_command(OUTPUT ${files} COMMENT "Generating schemas/${kind}/${stem}"
      COMMAND schema_generator table ${kind} ${field_types} ${out} ${table}
      DEPENDS schema_generator ${table} ${field_types})
    list(APPEND generated ${files})
  endforeach()
  if(index)
    add_custom_command(OUTPUT "${out}/schemas/${kind}/${index}" COMMENT "Generating schemas/${kind}/${index}"
      COMMAND schema_generator index ${kind} ${field_types} ${out} ${tables}
      DEPENDS schema_generator ${tables} ${field_types})
    list(APPEND generated "${out}/schemas/${kind}/${index}")
  endif()
  file(GLOB written CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/${kind}/*.cc")
  add_library(hayward_${kind} STATIC ${generated} ${written})
  set_target_properties(hayward_${kind} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 16)
  target_include_directories(hayward_${kind} PUBLIC "${out}")
  target_link_libraries(hayward_${kind} PUBLIC hayward_flags hayward_runtime)
endfunction()

hayward_generated(messages api_keys.h)
# Requests that only brokers answer. They are in no index, because the controller must treat their keys as unknown.
hayward_generated(broker_messages "")
hayward_generated(records record_type.h)
hayward_compile_as(hayward_messages pure)
hayward_compile_as(hayward_broker_messages pure)
hayward_compile_as(hayward_records per_partition)
hayward_library(hayward_batch RUNS_PER_PARTITION DIRS batch LINKS hayward_records)
