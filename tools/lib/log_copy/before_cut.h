// Puts a log together as it was before a cut (log/store/set_aside.h). The files of that cut are its end. The records
// before them are in the files of later cuts, which went further back, or are still in the log.
#pragma once

#include "tools/lib/log_copy/copy.h"

namespace hayward::tools::recovery {

// Sets only the folder, the snapshot and the segments. Their content is not checked.
Copy files_before_cut(const fs::path& folder, std::int64_t cut);

}  // namespace hayward::tools::recovery
