# Other compilers, libraries and options bring warnings that we have never seen, and these must not stop a user's build or tests.
# So a warning is an error only in the set-ups that CI keeps free of them. -DCMAKE_COMPILE_WARNING_AS_ERROR overrides this.
cmake_host_system_information(RESULT distribution QUERY DISTRIB_ID DISTRIB_VERSION_ID)
if(NOT DEFINED CMAKE_COMPILE_WARNING_AS_ERROR
   AND "${distribution};${CMAKE_SYSTEM_PROCESSOR}" STREQUAL "debian;12;x86_64"
   AND "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^(GNU 12|GNU 16|Clang 19)[.]"
   AND HAYWARD_TESTED_PRESET AND NOT CMAKE_CXX_FLAGS)
  set(CMAKE_COMPILE_WARNING_AS_ERROR ON)
endif()
