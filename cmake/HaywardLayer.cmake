# Compiler options that all targets share, and functions that create libraries.
add_library(hayward_flags INTERFACE)
target_compile_options(hayward_flags INTERFACE
  -Wall -Wextra -Wpedantic -Wconversion -Wno-sign-conversion -Wimplicit-fallthrough
  -fno-omit-frame-pointer)
# The compiler sees grouped source files (see hayward_group_sources) as one file. This causes two false warnings:
# that a local name hides a global name (of another file), and that a type uses an unnamed namespace.
target_compile_options(hayward_flags INTERFACE $<IF:$<BOOL:$<TARGET_PROPERTY:UNITY_BUILD>>,
  $<IF:$<CXX_COMPILER_ID:GNU>,-Wshadow=local;-Wno-subobject-linkage,-Wno-shadow>,-Wshadow>)
target_include_directories(hayward_flags INTERFACE "${PROJECT_SOURCE_DIR}")
# With this heap size, g++ needs no garbage collection. This saves a tenth of the compile time.
target_compile_options(hayward_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=500000>)
if(HAYWARD_SANITIZE)
  target_compile_options(hayward_flags INTERFACE -fsanitize=${HAYWARD_SANITIZE} -fno-sanitize-recover=all)
  target_link_options(hayward_flags INTERFACE -fsanitize=${HAYWARD_SANITIZE})
  if(HAYWARD_SANITIZE MATCHES "undefined")
    # The vptr check needs RTTI, which pure targets do not have.
    target_compile_options(hayward_flags INTERFACE -fno-sanitize=vptr)
  endif()
endif()
if(HAYWARD_MUTANTS)
  include("${PROJECT_SOURCE_DIR}/tests/mutants/Mutants.cmake")
endif()
if(HAYWARD_FUZZ)
  # The fuzzers need the code coverage of the libraries, but not that of the programs.
  target_compile_options(hayward_flags INTERFACE
    $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,STATIC_LIBRARY>:-fsanitize=fuzzer-no-link>)
endif()

# hayward_group_sources(TARGET FILE...): compiles several files as one translation unit. This is about eight times
# faster, because the headers take most of the time and are then compiled only once. But names in unnamed namespaces
# must be different within a target.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 40)
option(HAYWARD_GROUP_SOURCES "compile source files in groups (OFF: one by one, as editors expect it)" ON)
function(hayward_group_sources target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${HAYWARD_GROUP_SOURCES})
endfunction()

# hayward_sources(RESULT dir...): lists all *.cc files in these folders, or in the current folder if none is given.
function(hayward_sources result)
  set(patterns)
  foreach(dir ${ARGN})
    list(APPEND patterns "${CMAKE_CURRENT_SOURCE_DIR}/${dir}/*.cc")
  endforeach()
  if(NOT patterns)
    set(patterns "${CMAKE_CURRENT_SOURCE_DIR}/*.cc")
  endif()
  file(GLOB sources CONFIGURE_DEPENDS ${patterns})
  if(HAYWARD_MUTANTS)
    hayward_use_patched_copies(sources)
  endif()
  set(${result} ${sources} PARENT_SCOPE)
endfunction()

# In a release build, rarely used code is compiled with less optimization. This saves a quarter of its compile time.
if(HAYWARD_SANITIZE)
  set(HAYWARD_RUNS_RARELY -O0)
else()
  set(HAYWARD_RUNS_RARELY $<$<CONFIG:Release>:-O1>)
endif()

# g++ inlines too little at -O2 in the code that runs for each partition. clang's precompiled headers allow no further set of options.
if(NOT HAYWARD_SANITIZE)
  set(HAYWARD_RUNS_PER_PARTITION $<$<AND:$<CONFIG:Release>,$<CXX_COMPILER_ID:GNU>>:-O3>)
endif()

# clang needs much of its time for the headers of the standard library, so they are compiled only once.
# A precompiled header is only valid for files with the same compiler options, so there is one for each of the three
# sets of options.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  file(CONFIGURE OUTPUT standard_headers.cc CONTENT "")
  foreach(kind any pure rare)
    add_library(hayward_headers_${kind} STATIC "${CMAKE_CURRENT_BINARY_DIR}/standard_headers.cc")
    target_link_libraries(hayward_headers_${kind} PRIVATE hayward_flags)
    target_precompile_headers(hayward_headers_${kind} PRIVATE <algorithm> <array> <deque> <expected> <functional> <map> <memory>
      <optional> <ranges> <set> <span> <string> <unordered_map> <variant> <vector>)
  endforeach()
  target_compile_options(hayward_headers_pure PRIVATE -fno-exceptions -fno-rtti)
  target_compile_options(hayward_headers_rare PRIVATE ${HAYWARD_RUNS_RARELY})
endif()

# hayward_library(NAME [PURE] [RUNS_RARELY] [DIRS dir...] [LINKS lib...]): a static library of all *.cc files
# in DIRS. PURE: without exceptions and RTTI. RUNS_RARELY: with less optimization.
function(hayward_library name)
  cmake_parse_arguments(arg "PURE;RUNS_RARELY" "" "LINKS;DIRS" ${ARGN})
  hayward_sources(sources ${arg_DIRS})
  add_library(${name} STATIC ${sources})
  hayward_group_sources(${name} ${sources})
  set_target_properties(${name} PROPERTIES LINKER_LANGUAGE CXX)
  target_link_libraries(${name} PUBLIC hayward_flags ${arg_LINKS})
  set(kind any)
  if(arg_PURE)
    set(kind pure)
    target_compile_options(${name} PRIVATE -fno-exceptions -fno-rtti)
  endif()
  if(arg_RUNS_RARELY)
    set(kind rare)
    target_compile_options(${name} PRIVATE ${HAYWARD_RUNS_RARELY})
  endif()
  if(TARGET hayward_headers_${kind})
    target_precompile_headers(${name} REUSE_FROM hayward_headers_${kind})
  endif()
endfunction()
