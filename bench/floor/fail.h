// A floor that goes on after a failure would give wrong figures, so every failure ends the process.
#pragma once

#include <cstdlib>
#include <iostream>
#include <string_view>
#include <system_error>

namespace hayward::bench {

// `error` is an errno, or 0.
[[noreturn]] inline void fail(std::string_view what, int error = 0) {
  std::cerr << "floor: " << what << (error == 0 ? "" : ": " + std::generic_category().message(error)) << '\n';
  std::_Exit(4);
}

}  // namespace hayward::bench
