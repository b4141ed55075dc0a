// Prints an error for the user of the command line.
// Owner: tools. Runs on the main thread.
#pragma once

#include <cstdio>
#include <string>

#include "log/io/error.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/hidden_texts.h"
#include "tools/server/process/journal.h"
#include "tools/server/process/printable.h"

namespace hayward::tools {

// Prints one line on standard error and returns `exit_code`, so that a caller can write `return report_error(...)`.
inline int report_error(int exit_code, const std::string& line) {
  std::fprintf(stderr, "%shayward: %s\n", goes_to_journal(fileno(stderr)) ? "<3>" : "",
               printable(without_secrets(line)).c_str());
  return exit_code;
}

// Prints why a log directory cannot be formatted or opened. Returns exit_failed after an I/O error, else exit_refused.
inline int report_error(const log::LogError& error) {
  return report_error(error.kind == log::LogError::Kind::io ? exit_failed : exit_refused, error.to_line());
}

}  // namespace hayward::tools
