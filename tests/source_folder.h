// Tells tests where the repository is. Only one small file contains this path, so that the compiler cache serves all
// other files to a clone in any folder.
#pragma once

#include <string>

namespace hayward {

// The absolute path of the repository's top folder, without a slash at its end.
std::string source_folder();

}  // namespace hayward
