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
    # These checks guard each use of a pointer, and cost a fifth of the compile time. The address sanitizer finds most of their
    # faults too, so only the long form has them.
    if(NOT HAYWARD_FUZZ)
      target_compile_options(hayward_flags INTERFACE -fno-sanitize=null,alignment,pointer-overflow,object-size)
    endif()
  endif()
endif()
if(HAYWARD_MUTANTS)
  include("${PROJECT_SOURCE_DIR}/tests/mutants/Mutants.cmake")
endif()
if(HAYWARD_FUZZ)
  # The fuzzers need the code coverage of the product's libraries, but not that of the programs or of the code in tests/. All files get
  # the first option, because a precompiled header is only valid with the same sanitizers.
  set(HAYWARD_NO_COVERAGE -fno-sanitize-coverage=inline-8bit-counters,indirect-calls,trace-cmp,pc-table,stack-depth)
  target_compile_options(hayward_flags INTERFACE -fsanitize=fuzzer-no-link
    "$<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:${HAYWARD_NO_COVERAGE}>")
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

# g++ inlines too little at -O2 in the code that runs for each partition.
if(NOT HAYWARD_SANITIZE)
  set(HAYWARD_RUNS_PER_PARTITION $<$<AND:$<CONFIG:Release>,$<CXX_COMPILER_ID:GNU>>:-O3>)
endif()

# hayward_headers(KIND HEADERS header... [OPTIONS option...] [LINKS lib...]): a precompiled header. It is only valid for files with
# the same compiler options, so KIND names both the header and these options.
file(CONFIGURE OUTPUT standard_headers.cc CONTENT "")
function(hayward_headers kind)
  cmake_parse_arguments(arg "" "" "HEADERS;OPTIONS;LINKS" ${ARGN})
  set(target hayward_headers_${kind})
  add_library(${target} OBJECT EXCLUDE_FROM_ALL "${PROJECT_BINARY_DIR}/standard_headers.cc")
  target_link_libraries(${target} PRIVATE hayward_flags ${arg_LINKS})
  target_compile_options(${target} PRIVATE ${arg_OPTIONS})
  target_precompile_headers(${target} PRIVATE ${arg_HEADERS})
  set_target_properties(${target} PROPERTIES HAYWARD_OPTIONS "${arg_OPTIONS}")
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")  # a copy from the cache could name the folder of another clone
    set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "")
  elseif(CMAKE_CXX_COMPILER_LAUNCHER)
    set_property(TARGET ${target} PROPERTY CXX_COMPILER_LAUNCHER
      sh "${PROJECT_SOURCE_DIR}/cmake/precompile.sh" ${CMAKE_CXX_COMPILER_LAUNCHER})
  endif()
endfunction()

# hayward_compile_as(TARGET KIND): compiles a target with the options and the precompiled header of KIND.
function(hayward_compile_as target kind)
  get_target_property(options hayward_headers_${kind} HAYWARD_OPTIONS)
  target_compile_options(${target} PRIVATE ${options})
  target_precompile_headers(${target} REUSE_FROM hayward_headers_${kind})
endfunction()

# The compilers need much of their time for the headers of the standard library, so these are compiled only once for each set of options.
set(HAYWARD_STANDARD_HEADERS <algorithm> <array> <deque> <expected> <functional> <map> <memory> <optional> <ranges> <set> <span> <string>
  <unordered_map> <variant> <vector>)
hayward_headers(any HEADERS ${HAYWARD_STANDARD_HEADERS} <chrono> <mutex> <thread>)
hayward_headers(rare HEADERS ${HAYWARD_STANDARD_HEADERS} <chrono> <filesystem> <mutex> <thread> OPTIONS ${HAYWARD_RUNS_RARELY})
hayward_headers(pure HEADERS ${HAYWARD_STANDARD_HEADERS} OPTIONS -fno-exceptions -fno-rtti)
hayward_headers(per_partition HEADERS ${HAYWARD_STANDARD_HEADERS} OPTIONS -fno-exceptions -fno-rtti ${HAYWARD_RUNS_PER_PARTITION})

# hayward_library(NAME [PURE | RUNS_PER_PARTITION | RUNS_RARELY] [DIRS dir...] [LINKS lib...]): a static library of all *.cc files
# in DIRS. PURE: without exceptions and RTTI. RUNS_PER_PARTITION: pure, with more optimization. RUNS_RARELY: with less optimization.
# The files after EXCEPT are left out.
function(hayward_library name)
  cmake_parse_arguments(arg "PURE;RUNS_PER_PARTITION;RUNS_RARELY" "" "LINKS;DIRS;EXCEPT" ${ARGN})
  hayward_sources(sources ${arg_DIRS})
  list(REMOVE_ITEM sources ${arg_EXCEPT})
  add_library(${name} STATIC ${sources})
  hayward_group_sources(${name} ${sources})
  set_target_properties(${name} PROPERTIES LINKER_LANGUAGE CXX)
  target_link_libraries(${name} PUBLIC hayward_flags ${arg_LINKS})
  if(arg_PURE)
    hayward_compile_as(${name} pure)
  elseif(arg_RUNS_PER_PARTITION)
    hayward_compile_as(${name} per_partition)
  elseif(arg_RUNS_RARELY)
    hayward_compile_as(${name} rare)
  else()
    hayward_compile_as(${name} any)
  endif()
endfunction()
