// Answers "can I switch this node to Hayward?" while another controller still runs on it.
//
// The check rehearses a start with the server's own code, and leaves out the steps that would disturb the running
// controller: it takes no lock, writes no file and listens on no port. It goes on after a problem where it can, so that
// one run names everything that must be corrected.
#pragma once

#include <expected>

#include "tools/commands/check/findings.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools::check {

struct Options {
  bool container = false;  // the settings are those of `hayward container`
  std::string config;      // the file that the settings come from; empty for a container
  std::string user;        // see user.h
  std::string kafka;       // see kafka_classes.h
  bool skip_voters = false;
  int timeout_ms = 10000;
};

void check_node(std::expected<Properties, config::Faults> properties, const Options& options, Findings& findings);

}  // namespace hayward::tools::check
