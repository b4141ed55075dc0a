// Reads the status of a controller. Of several addresses, it prefers the active controller, because only that one knows
// the leases of the brokers. Addresses that do not answer are skipped.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "tools/commands/status/java_reader.h"
#include "tools/commands/status/report.h"
#include "tools/lib/client/find_leader.h"

namespace hayward::tools::status {

class StatusReader {
 public:
  // `options` must live as long as the reader.
  explicit StatusReader(const LeaderSearchOptions& options) : options_(options), addresses_(options.addresses()) {}

  // May be called again and again. The error names the problem of each address.
  std::expected<Report, std::string> read();
  // Like read(), but finds the active controller also if its address was not given. Fails if there is none, or if
  // the quorum has lost metadata, because its brokers and topics are then not the real ones.
  std::expected<Report, std::string> read_active();

 private:
  std::expected<Report, std::string> choose();
  void complete(Report& report);

  const LeaderSearchOptions& options_;
  std::vector<std::string> addresses_;  // the one that was chosen last comes first
  JavaReader java_;
};

}  // namespace hayward::tools::status
