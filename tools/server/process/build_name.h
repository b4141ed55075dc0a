// Names the source from which this program was built. cmake/BuildName.cmake generates the definitions.
// Runs on any thread, also in a signal handler.
#pragma once

namespace hayward::tools {

// The first eight digits of the commit. ".modified" follows if the source differed from it. Without git, "unknown".
const char* build_commit();

// The version and the commit as one word, in the form of Semantic Versioning, for example "0.2.0+4e909df0".
const char* build_name();

}  // namespace hayward::tools
