# Converts records to JSON for `hayward inspect`. The code is generated from the tables in schemas/records.
add_executable(record_json_generator generator.cc)
target_link_libraries(record_json_generator PRIVATE schema_generator_parts)

file(GLOB tables CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/schemas/records/*.json")
set(field_types "${PROJECT_SOURCE_DIR}/schemas/field_types.json")
set(out "${PROJECT_BINARY_DIR}/generated")
set(files "${out}/tools/lib/record_json/record_json.h" "${out}/tools/lib/record_json/record_json.cc")
add_custom_command(OUTPUT ${files} COMMENT "Generating tools/lib/record_json"
  COMMAND record_json_generator ${field_types} ${out} ${tables}
  DEPENDS record_json_generator ${tables} ${field_types})
add_library(hayward_record_json STATIC ${files})
target_link_libraries(hayward_record_json PUBLIC hayward_base hayward_records)
hayward_compile_as(hayward_record_json rare)
