# libFuzzer targets: each *_fuzz.cc in this folder becomes the program fuzz_<name>. They search only with HAYWARD_FUZZ
# (preset fuzz). In the preset asan they see no coverage, so they only read their initial inputs.
# A file names the libraries that it needs in a line like this:
#   // links: hayward_net hayward_messages
# The folder corpus/<name>/ may contain initial inputs.
if(NOT HAYWARD_FUZZ AND NOT (HAYWARD_SANITIZE MATCHES "address" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang"))
  return()
endif()
file(GLOB sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.cc")
foreach(source ${sources})
  get_filename_component(name ${source} NAME_WE)
  string(REGEX REPLACE "_fuzz$" "" name ${name})
  file(STRINGS ${source} links REGEX "^// links: ")
  string(REGEX REPLACE "^// links: " "" links "${links}")
  separate_arguments(links)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source})
  add_executable(fuzz_${name} ${source})
  target_link_libraries(fuzz_${name} PRIVATE ${links})
  hayward_compile_as(fuzz_${name} any)
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  set(found_dir "${CMAKE_CURRENT_BINARY_DIR}/found/${name}")
  file(MAKE_DIRECTORY ${found_dir})
  set(corpus)
  if(IS_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name}")
    set(corpus "${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name}")
  endif()
  # An input has room for three of the longest strings in Kafka's protocol (32,767 bytes).
  hayward_add_test(fuzz_${name} LABELS sanitize all long real_time
    COMMAND fuzz_${name} $<IF:$<BOOL:${HAYWARD_FUZZ}>,-max_total_time=600,-runs=0> -max_len=100000 -timeout=10
            -rss_limit_mb=2048 -print_final_stats=0 -verbosity=0 -artifact_prefix=${found_dir}/ ${found_dir} ${corpus})
endforeach()
