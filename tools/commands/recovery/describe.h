// The plan of `hayward recover`, for people and for programs.
#pragma once

#include "tools/commands/recovery/plan.h"

namespace hayward::tools::recovery {

void print_plan(const Plan& plan, const config::ServerConfig& config);
std::string plan_json(const Plan& plan, bool done);
std::string next_step(const Plan& plan);

}  // namespace hayward::tools::recovery
