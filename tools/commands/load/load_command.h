// `hayward load`: what its flags (load_command.cc) hand to the run (../load.cc).
#pragma once

#include <string>
#include <vector>

#include "tools/commands/access_flags.h"
#include "tools/commands/load/runner.h"
#include "tools/lib/client/find_leader.h"

namespace hayward::tools {

struct LoadCommandOptions {
  AccessFlags access;
  LeaderSearchOptions search;
  std::string phases = "register,unfence,steady";
  std::string json;     // file for the JSON report; "-" prints it instead of the text report
  std::string page;     // file for the report as a web page
  std::string compare;  // file with the JSON report of an earlier run
  std::string name;     // of the controller in the report; empty: what the controller says about itself
  std::string compare_name;
  double p99_limit_ms = 5;
  bool keep_brokers = false;  // and the topics
  bool allow_real_brokers = false;
  bool remove_brokers = false;  // instead of a run
  std::string remove_topics;    // their prefix
  bool quiet = false;
  std::vector<std::string> fail_if;
  RunOptions run;
};

// Returns an ExitCode, or throws Stop.
int run_load_command(LoadCommandOptions options);

}  // namespace hayward::tools
