# Without optimization, a test compiles in half the time. It still runs fast, because it spends most of its running time
# in the libraries, which are optimized.
add_compile_options($<$<CONFIG:Release>:-O0> "$<$<CONFIG:Release>:SHELL:-U _FORTIFY_SOURCE>")

# All unit tests include these headers. They are compiled once, as a precompiled header.
hayward_headers(unit_test HEADERS ${HAYWARD_STANDARD_HEADERS} <filesystem> <thread> <gtest/gtest.h> LINKS GTest::gtest)
set(HAYWARD_TEST_HEADERS unit_test)

file(GLOB_RECURSE lists CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt")
foreach(list ${lists})
  get_filename_component(folder ${list} DIRECTORY)
  add_subdirectory(${folder})
endforeach()
