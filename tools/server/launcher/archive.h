// The libraries of the movable archive look for their files where Debian has them. This points them to the right
// places. Runs on the main thread, before any other thread exists.
#pragma once

namespace hayward::tools::launcher {

// packaging/starter.cc sets this variable to the folder of the archive.
inline constexpr const char* archive_variable = "HAYWARD_ARCHIVE";
// It moves LD_PRELOAD here, for the real Java.
inline constexpr const char* preload_variable = "HAYWARD_JAVA_PRELOAD";

// Does nothing if this program is not that of an archive.
void find_files_for_archive();

}  // namespace hayward::tools::launcher
