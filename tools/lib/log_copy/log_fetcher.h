// The requests with which a copy of the log gets its next records from a leader, and the checks of the answers.
//
// A copy takes only committed batches, so it never has to be cut. If a leader disagrees with it, that quorum has lost
// metadata. All functions throw Stop: with exit_unavailable if another attempt or another leader can help.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "schemas/messages/fetch_response.h"
#include "tools/lib/client/find_leader.h"
#include "tools/lib/log_copy/copy.h"

namespace hayward::tools::recovery {

using Fetched = messages::FetchResponse::PartitionData;

std::optional<core::SnapshotId> offered_snapshot(const Fetched& fetched);

class LogFetcher {
 public:
  // The owner of `copy` keeps its end up to date. The error about another history begins with `prefix`, and ends with
  // `advice`.
  LogFetcher(const Copy& copy, std::string prefix, std::string advice)
      : copy_(copy), prefix_(std::move(prefix)), advice_(std::move(advice)) {}

  // Also checks that the leader continues the copy.
  std::expected<Client, ClientError> connect(const Leader& leader, const LeaderSearchOptions& search);
  Epoch leader_epoch() const { return leader_epoch_; }
  // The records are valid until the next call of `client`.
  Fetched fetch(Client& client, Offset offset, Epoch last_epoch) const;

  // These two read the answer to a fetch at the end of the copy.
  std::optional<core::SnapshotId> newer_snapshot(const Fetched& fetched) const;
  struct Batches {
    Bytes bytes;
    std::optional<BatchHeader> last;  // nullopt: there is none
  };
  // Java's leaders send uncommitted batches at once, so this pauses if there are no others.
  Batches committed_batches(const Fetched& fetched) const;

  // `name` is for the lines that show the progress.
  void download(Client& client, core::SnapshotId id, const fs::path& name,
                const std::function<void(Bytes)>& take) const;
  // Returns bytes of an old file of Hayward's leader; see ReadLeadersFile.
  Bytes read_history(Client& client, const std::string& file, std::int64_t position) const;
  [[noreturn]] void refuse_history() const;

  std::optional<std::string> cluster_id;  // a leader of another cluster refuses the requests

 private:
  void check_history(Client& client) const;
  void check_code(ErrorCode code) const;
  auto checked_partition(const auto& partition) const;

  const Copy& copy_;
  std::string prefix_, advice_;
  Epoch leader_epoch_{0};
};

}  // namespace hayward::tools::recovery
