// What is wrong with the quorum, in the words of both `hayward status` and the status page.
#pragma once

#include "engine/core/node/report.h"

namespace hayward::core {

// Each text names a severe problem and the next step.
std::vector<std::string> quorum_problems(const Report& report);

}  // namespace hayward::core
