# hayward_codecs: functions that encode and decode every message and record by name, and fill them with random content.
# codec_check and batch_check: test_codec.py compares their output with Kafka's. text_check: compares Hayward's
# decoding of text with Kafka's.
foreach(kind messages records)
  file(GLOB tables CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/schemas/${kind}/*.json")
  set(field_types "${PROJECT_SOURCE_DIR}/schemas/field_types.json")
  set(out "${PROJECT_BINARY_DIR}/generated")
  set(file "${out}/tests/conformance/${kind}_codecs.cc")
  add_custom_command(OUTPUT ${file} COMMENT "Generating tests/conformance/${kind}_codecs"
    COMMAND schema_generator codecs ${kind} ${field_types} ${out} ${tables}
    DEPENDS schema_generator ${tables} ${field_types})
  list(APPEND codec_files ${file})
endforeach()
add_library(hayward_codecs STATIC codec.cc ${codec_files})
target_link_libraries(hayward_codecs PUBLIC hayward_messages hayward_records hayward_base)
# The speed of this generated test code does not matter, so build it without optimization.
target_compile_options(hayward_codecs PRIVATE -O0)

if(HAYWARD_SANITIZE)
  return()  # only the tests with Kafka run the programs below
endif()
add_subdirectory(security)

add_executable(codec_check codec_check.cc)
target_link_libraries(codec_check PRIVATE hayward_codecs)

add_executable(batch_check batches.cc)
target_link_libraries(batch_check PRIVATE hayward_batch)

add_executable(text_check text_check.cc)
target_link_libraries(text_check PRIVATE hayward_runtime)

# Compares how Hayward and Kafka's own classes read security settings. test_settings.py runs this program.
add_executable(settings_check settings_check.cc)
target_link_libraries(settings_check PRIVATE hayward_config)

# Says how Hayward reads whole settings files. test_server_files.py compares this with Kafka.
add_executable(server_file_check server_file_check.cc)
target_link_libraries(server_file_check PRIVATE hayward_config)
