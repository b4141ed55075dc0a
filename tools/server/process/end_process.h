// Ends the program while some of its threads may still run.
// Owner: main().
#pragma once

#include <cstdio>
#include <cstdlib>

namespace hayward::tools {

// Does not wait for the other threads, because the program must stop quickly: a thread that logs in at another
// controller, or looks up a name, can wait for the network for a long time. Does not call exit(), because exit()
// destroys data that such a thread still uses, for example the global data of OpenSSL.
[[noreturn]] inline void end_process(int exit_code) {
  std::fflush(nullptr);
  std::quick_exit(exit_code);
}

}  // namespace hayward::tools
