// The UndoTarget of the real command: the active controller of a quorum, which can be Hayward's or Java's. No broker is
// needed, because wrong ACLs may have locked the brokers out.
#pragma once

#include "tools/commands/history/undo/apply.h"
#include "tools/lib/log_copy/private_copy.h"

namespace hayward::tools::history {

class RunningQuorum final : public UndoTarget {
 public:
  // `copy` has the log that was fetched from `source`.
  RunningQuorum(recovery::BackupOptions source, const recovery::PrivateCopy& copy, const std::string& cluster_id);

  // See announce_cluster().
  void announce();
  // Returns false only if the leader shows that allow.everyone.if.no.acl.found is false or not set. Java hides the
  // value.
  bool may_allow_everyone();

  std::unique_ptr<recovery::Metadata> read() override;
  Refusals send(const Group& items, bool only_validate) override;
  void pause() override;

 private:
  Leader& leader();

  recovery::BackupOptions source_;
  const recovery::PrivateCopy& copy_;
  std::optional<Leader> leader_;
};

}  // namespace hayward::tools::history
