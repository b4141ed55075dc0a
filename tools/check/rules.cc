// See rules.h.
#include "tools/check/rules.h"

#include "tools/server/run/log_doubts.h"

namespace hayward::tools::check {

void check_rules(const config::ServerConfig& settings, const recovery::Copy& copy, Findings& findings) {
  constexpr std::size_t subjects_per_reason = 100;
  LogDoubts doubts(settings, [&](bool severe, const std::string& line) {
    if (severe) findings.problem(exit_refused, "metadata", line);
    else findings.note("metadata", line);
  });
  recovery::visit_copy(copy, [&](const BatchHeader&, Bytes batch) { doubts.load_batch(batch); });
  doubts.loaded(subjects_per_reason);
}

}  // namespace hayward::tools::check
