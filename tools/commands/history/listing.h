// Lists the changes of a window in their order. It hands each change on at once, so it needs almost no memory.
//
// One request writes a record for each partition and config of a new topic. They are joined into one change, and so are
// the partitions that one request adds, and the records of a deletion. The changes of a transaction are held back until
// it ends, and dropped if it is aborted.
#pragma once

#include "tools/commands/history/walk.h"

namespace hayward::tools::history {

class Listing final : public Listener {
 public:
  explicit Listing(Sink sink) : sink_(std::move(sink)) {}

  void before(const recovery::Metadata& metadata, const Step& step) override;
  void end_window(const recovery::Metadata& metadata) override;

 private:
  bool join(const recovery::Metadata& metadata, const Step& step);
  void watch(const recovery::Metadata& metadata, Stamp at, const Item& item);
  void settle(const recovery::Metadata& metadata);
  void end_transaction(bool is_committed);
  void hand_on(Change& change);
  void hand_on_removals();

  Sink sink_;
  std::vector<Change> watched_;  // the items of the previous record; most lack their new values
  bool is_growing_ = false;      // the only watched item is a new topic or a count of partitions
  bool has_partitions_ = false;  // it has got a partition
  bool in_transaction_ = false;
  std::vector<Change> held_;
  std::vector<Change> removals_;  // of the configs of one topic, which the next change may delete
};

}  // namespace hayward::tools::history
