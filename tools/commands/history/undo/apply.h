// Carries out an undo by requests to the active controller, in the order of order.h.
//
// Kafka has no request that compares a value before it replaces it. So the metadata is read again after the user has
// agreed, and what has changed since the plan is skipped. Every request can be repeated without harm, and every state
// on the way is safe. Therefore an undo needs no clean-up if it is interrupted.
#pragma once

#include <map>
#include <memory>

#include "tools/commands/history/undo/undo.h"

namespace hayward::tools::history {

// The cluster, as an undo sees it. Each function throws recovery::Stop if it gets no answer.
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

class Apply {
 public:
  Apply(UndoPlan& plan, const recovery::Metadata& planned, bool may_allow_everyone, UndoTarget& target);

  // Leaves out what the controller would refuse, and changes nothing in the cluster. Returns the rest in its order.
  Group validate();
  void carry_out();
  // False if an item was refused, skipped or held back.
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
