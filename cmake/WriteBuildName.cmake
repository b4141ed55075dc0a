# Writes OUTPUT for BuildName.cmake, unless it already has the right content. SOURCE is the top folder of the project.

# `git archive`, and so each download from GitHub, replaces this text with the commit (see .gitattributes).
set(commit "$Format:%H$")
set(changes "")
# A downloaded folder may lie in the repository of another project, so git is asked only if the folder is a repository itself.
if(EXISTS "${SOURCE}/.git")
  set(git git --no-optional-locks -C "${SOURCE}")
  execute_process(COMMAND ${git} rev-parse HEAD OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  # Only these paths go into the program. A new file counts too, because the build finds its sources by their folders.
  execute_process(COMMAND ${git} status --porcelain --untracked-files=normal --
                          CMakeLists.txt CMakePresets.json cmake engine log net schemas tools
                  OUTPUT_VARIABLE changes RESULT_VARIABLE failed ERROR_QUIET)
  if(failed)
    set(commit "")
  endif()
endif()

if(commit MATCHES "^[0-9a-f]+$")
  string(SUBSTRING "${commit}" 0 8 commit)
  if(NOT changes STREQUAL "")
    string(APPEND commit .modified)
  endif()
else()
  set(commit unknown)
endif()

file(CONFIGURE OUTPUT "${OUTPUT}" @ONLY CONTENT [[
// Written by cmake/WriteBuildName.cmake.
#include "tools/server/process/build_name.h"

namespace hayward::tools {

const char* build_commit() { return "@commit@"; }
const char* build_name() { return "@VERSION@+@commit@"; }

}  // namespace hayward::tools
]])
