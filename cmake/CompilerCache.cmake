# Compiles through ccache if it is installed. Its settings are part of each command, so that all ways to build share one cache.
find_program(CCACHE ccache)
if(NOT CCACHE OR DEFINED CMAKE_CXX_COMPILER_LAUNCHER)
  return()
endif()

# ccache needs these to accept precompiled headers, also one that was written a moment ago.
set(ccache_settings CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime)

# ccache knows a compiler only by its name. Under one such as c++, it would make the precompiled headers anew in each clone, and then
# all files that use them.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(APPEND ccache_settings CCACHE_COMPILERTYPE=gcc)
endif()

# A clone in another folder finds the same entries only if no path of the clone reaches a hash or an object file. Debuggers need
# these paths, so the other build types keep them. The grouped files include their parts by absolute paths, which ccache can only
# remove from the preprocessor's output. So its depend mode must stay off.
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  # In a list of dependencies these characters are escaped, and ccache leaves such paths absolute. Ninja would watch another clone.
  if(NOT "${PROJECT_SOURCE_DIR}${PROJECT_BINARY_DIR}" MATCHES "[ \t#$]")
    list(APPEND ccache_settings "CCACHE_BASEDIR=${PROJECT_SOURCE_DIR}" CCACHE_NOHASHDIR=1)
  endif()
  add_compile_options("-ffile-prefix-map=${PROJECT_SOURCE_DIR}/=")
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # clang writes absolute paths into a precompiled header. In this spelling, ccache ignores that file. It still notices a
    # change of each header that a source file includes itself. So only the headers of libraries may be precompiled.
    set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang=-include-pch -Xclang=<PCH_FILE>)
    list(APPEND ccache_settings "CCACHE_IGNOREOPTIONS=-Xclang=*")
  endif()
endif()

set(CMAKE_CXX_COMPILER_LAUNCHER env ${ccache_settings} "${CCACHE}")
