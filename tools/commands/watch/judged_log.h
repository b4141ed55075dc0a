// Replays a log, finds the operations in it (judge.h), and has each judged on the image before its first record.
//
// The log does not mark where an operation begins and ends. But its records follow each other, and it changes each
// partition once. The changes of a fence, a registration and an unregistration come before the record about the broker,
// and those of an unfence and a controlled shutdown come after it. So an operation has the neighbours of that record,
// as far as they concern the broker and repeat no partition. A change that is wrongly left out is not hidden, because
// Hayward's own change of that partition then has no counterpart.
//
// Only a large operation spans several batches. So a batch that ends with many changes waits for the next one.
#pragma once

#include <deque>
#include <functional>

#include "tools/commands/watch/judge.h"
#include "tools/lib/log_copy/copy.h"

namespace hayward::tools::watch {

class JudgedLog {
 public:
  // For a caller that follows the replay of the log.
  struct Hooks {
    recovery::Metadata::Preview before{};
    recovery::Metadata::Observer after{};
    std::function<void(const BatchHeader&)> after_batch{};
  };

  // `name` is for errors. `start` is the end of the snapshot, or 0.
  JudgedLog(std::filesystem::path name, Offset start, Decisions& decisions, Hooks hooks)
      : name_(std::move(name)), start_(start), decisions_(decisions), hooks_(std::move(hooks)) {}

  // These three throw Stop if a record cannot be replayed.
  void add_snapshot(const BatchHeader& header, Bytes batch);
  void add(const BatchHeader& header, Bytes batch);
  // Replays the batches that wait. More can be added afterwards.
  void finish() { replay(true); }
  // Of the record that is being replayed.
  Author author() const;

  recovery::Metadata metadata;

 private:
  struct Batch {
    BatchHeader header;
    Buffer bytes;
  };

  bool may_go_on(std::size_t first_of_batch) const;
  void replay(bool is_early);
  void note_leader(const BatchRecord& record, Stamp at);
  std::size_t position_of(std::int64_t offset) const;
  std::size_t end_of_changes(std::size_t from) const;
  std::vector<Change> changes_in(std::size_t from, std::size_t end) const;
  std::optional<Operation> operation_of(std::size_t position) const;
  // Each of these returns the position of the next record that can begin an operation.
  std::size_t look_at(std::size_t position, Stamp at, bool is_early);
  std::size_t judge_changes_before(Operation operation, std::size_t from, std::size_t end);
  std::size_t judge_changes_after(Operation operation, std::size_t from, bool is_early);

  std::filesystem::path name_;
  Offset start_;
  Decisions& decisions_;
  Hooks hooks_;
  NodeId leader_ = no_node;
  Stamp elected_;
  std::deque<Batch> waiting_;
  std::vector<records::Frame> frames_;  // of their records; that of a control record has no body
};

}  // namespace hayward::tools::watch
