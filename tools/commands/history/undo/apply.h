// Carries out an undo by requests to the active controller, in the order of order.h.
//
// Kafka has no request that compares a value before it replaces it. So the metadata is read again after the user has
// agreed, and what has changed since the plan is skipped. Every request can be repeated without harm, and every state
// on the way is safe. Therefore an undo needs no clean-up if it is interrupted.
#pragma once

#include <map>
#include <memory>

#include "tools/commands/history/undo/undo.h"
#include "tools/lib/client/quorum.h"
#include "tools/lib/log_copy/private_copy.h"

namespace hayward::tools::history {

// The cluster, as an undo sees it. Each function throws Stop if it gets no answer.
class UndoTarget {
 public:
  using Refusals = std::map<const Restoration*, std::string>;
  virtual ~UndoTarget() = default;

  virtual std::unique_ptr<recovery::Metadata> read() = 0;
  // Sends items of one round as one request. Kafka cannot validate ACLs.
  virtual Refusals send(const Group& items, bool only_validate) = 0;
  // See Round::needs_pause.
  virtual void pause() = 0;
};

// Asks the running brokers of this cluster, at their registered addresses (broker_defaults.cc).
BrokerDefaults ask_for_defaults(const core::Image& present, const recovery::BackupOptions& source);

// The UndoTarget of the real command: the active controller of a quorum, which can be Hayward's or Java's. No broker is
// needed, because wrong ACLs may have locked the brokers out.
class RunningQuorum final : public UndoTarget {
 public:
  // `copy` has the log that was fetched from `source`.
  RunningQuorum(recovery::BackupOptions source, const recovery::PrivateCopy& copy, const std::string& cluster_id);

  // See announce_cluster().
  void announce();
  // Returns false only if the leader shows that allow.everyone.if.no.acl.found is false or not set. Java hides the
  // value.
  bool may_allow_everyone();
  BrokerDefaults broker_defaults(const core::Image& present) const { return ask_for_defaults(present, source_); }
  // How far the leader's clock is ahead of this machine's. It is negative if that clock is behind.
  std::int64_t clock_lead_ms();

  std::unique_ptr<recovery::Metadata> read() override;
  Refusals send(const Group& items, bool only_validate) override;
  void pause() override;

 private:
  recovery::BackupOptions source_;
  const recovery::PrivateCopy& copy_;
  Quorum quorum_;
};

class Apply {
 public:
  Apply(UndoPlan& plan, const recovery::Metadata& planned, bool may_allow_everyone, UndoTarget& target);

  // Leaves out what the controller would refuse, and changes nothing in the cluster. Returns the rest in its order.
  Group validate();
  void carry_out();
  // False if an item was refused or skipped, or has no safe order.
  bool is_complete() const;

 private:
  std::vector<Round> order(const core::Image& start);
  UndoTarget::Refusals send_in_batches(const std::vector<Group>& groups, bool only_validate);
  void validate_each_entity(const std::vector<Group>& entities);
  void skip_what_has_changed(const recovery::Metadata& fresh);
  void add_other_changes(const recovery::Metadata& fresh);
  void fail(Restoration& item, std::string reason);

  UndoPlan& plan_;
  const recovery::Metadata& planned_;
  OrderRules rules_;
  UndoTarget& target_;
  std::map<Item, Value> changed_by_others_;  // with the values on which the plan has relied
  bool has_failed_ = false;
};

}  // namespace hayward::tools::history
