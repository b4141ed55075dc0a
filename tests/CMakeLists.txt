# unit/ mirrors the source tree. A folder with a CMakeLists.txt is one GoogleTest program.
find_package(GTest REQUIRED)

set(CMAKE_UNITY_BUILD_BATCH_SIZE 20)  # fewer files per group than elsewhere, because test files are larger

# lld links the tests about ten times faster than the default linker. But the program hayward is linked with the default
# linker, because users build it in this way, and the tests with Kafka must run the same program.
find_program(HAYWARD_LLD ld.lld HINTS /usr/lib/llvm-19/bin)
if(HAYWARD_LLD)
  get_filename_component(folder "${HAYWARD_LLD}" DIRECTORY)
  add_link_options(-fuse-ld=lld "-B${folder}")
endif()

add_compile_options(${HAYWARD_NO_COVERAGE})
hayward_headers(test HEADERS ${HAYWARD_STANDARD_HEADERS} <gtest/gtest.h> LINKS GTest::gtest)
set(HAYWARD_TEST_HEADERS test)

include(AddTest)

# hayward_test(NAME [BOTH_BACKENDS] [options of hayward_add_googletest] [DIRS dir...] LINKS lib...): builds a test program from the
# *.cc in DIRS (default: this folder), and registers it with ctest. With BOTH_BACKENDS, ctest runs it once with io_uring and once
# with epoll.
function(hayward_test name)
  cmake_parse_arguments(arg "BOTH_BACKENDS" "" "DIRS;LINKS" ${ARGN})
  hayward_sources(sources ${arg_DIRS})
  add_executable(${name} ${sources})
  hayward_group_sources(${name} ${sources})
  target_link_libraries(${name} PRIVATE ${arg_LINKS} GTest::gtest GTest::gtest_main)
  hayward_compile_as(${name} ${HAYWARD_TEST_HEADERS})
  hayward_add_googletest(${name} ${arg_UNPARSED_ARGUMENTS})
  if(arg_BOTH_BACKENDS)
    hayward_add_googletest(${name}.epoll ${arg_UNPARSED_ARGUMENTS} ENVIRONMENT HAYWARD_TEST_BACKEND=epoll)
  endif()
endfunction()

add_library(hayward_source_folder STATIC source_folder.cc)
target_link_libraries(hayward_source_folder PUBLIC hayward_flags)
target_compile_definitions(hayward_source_folder PRIVATE HAYWARD_SOURCE="${PROJECT_SOURCE_DIR}")

# A simulated host for one Node. Unit tests and fuzzers use it.
hayward_library(hayward_node_machine DIRS node_machine LINKS hayward_core)

# Certificates for the tests of TLS.
find_package(OpenSSL 3 REQUIRED)
hayward_library(hayward_certificates DIRS certificates LINKS hayward_net)

foreach(folder unit sim fuzz hostile conformance)
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt")
    add_subdirectory(${folder})
  endif()
endforeach()

if(NOT HAYWARD_SANITIZE)
  include(PythonTests)
endif()

get_property(programs GLOBAL PROPERTY HAYWARD_PROGRAMS)
file(GENERATE OUTPUT programs.txt CONTENT "${programs}")
