#include "tests/source_folder.h"

namespace hayward {

std::string source_folder() { return HAYWARD_SOURCE; }

}  // namespace hayward
