# Without optimization, a test compiles in half the time. It still runs fast, because it spends most of its running time
# in the libraries, which are optimized.
add_compile_options($<$<CONFIG:Release>:-O0> "$<$<CONFIG:Release>:SHELL:-U _FORTIFY_SOURCE>")

# All unit tests include these headers. They are compiled once, as a precompiled header.
file(CONFIGURE OUTPUT precompiled.cc CONTENT "")
add_library(hayward_test_headers OBJECT "${CMAKE_CURRENT_BINARY_DIR}/precompiled.cc")
target_link_libraries(hayward_test_headers PRIVATE hayward_flags GTest::gtest)
target_precompile_headers(hayward_test_headers PRIVATE
  <gtest/gtest.h> <algorithm> <expected> <functional> <map> <span> <variant>)
set(HAYWARD_TEST_HEADERS hayward_test_headers)

file(GLOB_RECURSE lists CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt")
foreach(list ${lists})
  get_filename_component(folder ${list} DIRECTORY)
  add_subdirectory(${folder})
endforeach()
