# Hayward's build. The code has layers (A <- B: B uses A). Each layer consists of libraries and links only what it uses.
# tests/tidy checks that the includes follow this order:
#   schemas <- engine (base <- core <- host/driver) <- {log, net} <- {tools, tests, bench}
cmake_minimum_required(VERSION 3.25)
project(hayward VERSION 0.5.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(HAYWARD_SANITIZE "" CACHE STRING "sanitizers to build with: address,undefined or thread")
option(HAYWARD_TESTS "build tests and benches (wants GoogleTest and Google Benchmark)" ON)
option(HAYWARD_FUZZ "build the libFuzzer targets, with the coverage that guides them (clang)" OFF)
option(HAYWARD_MUTANTS "contain bugs that the simulator's tests can switch on (tests/mutants/mutant.h)" OFF)

list(APPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/cmake")
include(CompilerCache)
include(WarningsAsErrors)
include(Hardening)
# Tables of lines turn the addresses in a crash report into functions and lines, also where the compiler has inlined them.
if(NOT HAYWARD_SANITIZE)
  add_compile_options($<$<CONFIG:Release>:-g1>)
endif()
add_link_options(LINKER:--build-id=sha1)
include(HaywardLayer)
include(BuildName)

add_subdirectory(schemas)
add_subdirectory(tools/lib/record_json)  # early, so that the code generated here is ready when the build of tools/ begins
add_subdirectory(engine)
add_subdirectory(log)
add_subdirectory(net)
add_subdirectory(tools)
add_subdirectory(tools/java)
include(DebianPackage)
if(HAYWARD_TESTS)
  enable_testing()
  if(NOT HAYWARD_SANITIZE)
    add_compile_options($<$<AND:$<CONFIG:Release>,$<CXX_COMPILER_ID:GNU>>:-g0>)  # the tests compile faster without the tables
  endif()
  add_subdirectory(tests)
  if(NOT HAYWARD_SANITIZE)
    add_subdirectory(bench)
  endif()
endif()
