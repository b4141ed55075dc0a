// What `hayward check` has found out about a node.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "tools/server/process/exit_code.h"

namespace hayward::tools::check {

struct Finding {
  enum class Result : std::uint8_t { ok, note, problem };
  Result result;
  std::string subject;
  std::string text;
};

struct Findings {
  void ok(const char* subject, std::string text) { all.push_back({Finding::Result::ok, subject, std::move(text)}); }
  // Something that would differ from Java, or that could not be checked. It does not prevent the switch.
  void note(const char* subject, std::string text) { all.push_back({Finding::Result::note, subject, std::move(text)}); }
  void problem(ExitCode code, const char* subject, std::string text) {
    all.push_back({Finding::Result::problem, subject, std::move(text)});
    if (exit_code == exit_ok) exit_code = code;
  }

  std::vector<Finding> all;
  ExitCode exit_code = exit_ok;  // that of the first problem
  std::string java_home;         // set if only the launcher can start this node
};

}  // namespace hayward::tools::check
