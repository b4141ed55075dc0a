# Makes the library hayward_build_name, which names the version and the commit (tools/server/process/build_name.h). Each build asks
# git again. The answer goes into one small source file, so that a new commit compiles nothing else.
set(build_name_source "${PROJECT_BINARY_DIR}/generated/build_name.cc")
add_custom_target(hayward_find_commit BYPRODUCTS "${build_name_source}" COMMENT "Finding the commit" VERBATIM
  COMMAND "${CMAKE_COMMAND}" "-DSOURCE=${PROJECT_SOURCE_DIR}" "-DVERSION=${PROJECT_VERSION}" "-DOUTPUT=${build_name_source}"
          -P "${CMAKE_CURRENT_LIST_DIR}/WriteBuildName.cmake")
add_library(hayward_build_name STATIC "${build_name_source}")
target_link_libraries(hayward_build_name PUBLIC hayward_flags)
add_dependencies(hayward_build_name hayward_find_commit)
