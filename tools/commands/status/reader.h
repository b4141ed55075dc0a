// Reads the status of a controller. Of several addresses, it prefers the active controller, because only that one knows
// the leases of the brokers. Addresses that do not answer are skipped.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/commands/status/report.h"
#include "tools/lib/client/find_leader.h"
#include "tools/lib/log_copy/private_copy.h"

namespace hayward::tools::status {

// Completes the report about Java's controller. The leader describes the quorum. No request to a controller lists
// brokers or partitions, so they are read from a temporary copy of the metadata log, as in `hayward explain`.
class JavaReader {
 public:
  // What cannot be read stays unknown, and the report says why. `cluster_id` is used if the leader does not tell it.
  void complete(Report& report, const LeaderSearchOptions& options, const std::string& cluster_id);

 private:
  void add_metadata(Report& report, const recovery::BackupOptions& source);

  std::unique_ptr<recovery::PrivateCopy> copy_;  // is kept, so that `status --watch` fetches only new records
};

class StatusReader {
 public:
  // `options` must live as long as the reader. Unless `cluster_id` is empty, a controller that names another cluster
  // is an error.
  explicit StatusReader(const LeaderSearchOptions& options, std::string cluster_id = {})
      : options_(options), cluster_id_(std::move(cluster_id)), addresses_(options.addresses()) {}

  // May be called again and again. The error names the problem of each address.
  std::expected<Report, std::string> read();
  // Like read(), but finds the active controller also if its address was not given. Fails if there is none, or if
  // the quorum has lost metadata, because its brokers and topics are then not the real ones.
  std::expected<Report, std::string> read_active();

 private:
  std::expected<Report, std::string> choose();
  std::expected<Report, std::string> complete(Report report);
  void ask_leader(Report& of_standby) const;

  const LeaderSearchOptions& options_;
  std::string cluster_id_;
  std::vector<std::string> addresses_;  // the one that was chosen last comes first
  JavaReader java_;
};

// This is enough for a million topics and a list of a hundred names.
inline constexpr int slices_of_one_status = 5000;
// --watch repeats the count, and must not keep the controller busy.
inline constexpr int slices_of_watch = 10;

// Asks the controller how many of the topics that the caller may describe match each pattern of the rules. It counts
// one slice of the topics for each request, so that it can do its other work in between. The count is only an aid, so a
// request that fails just ends it.
void count_rule_matches(Report& report, const LeaderSearchOptions& options, int most_slices);

}  // namespace hayward::tools::status
