// Tells the state of a topic, a partition or a broker, and how it came about.
//
// The log is replayed, and the subject is described in words after each record that can change it. Each new description
// is an event. So the history follows the controller's own rules for records, also for aborted transactions.
#pragma once

#include <deque>

#include "tools/commands/history/change.h"
#include "tools/lib/log_copy/backup.h"
#include "tools/lib/log_copy/copy.h"
#include "tools/server/monitor/topics/diagnosis.h"

namespace hayward::tools::explain {

struct Question {
  std::string topic;  // TOPIC or TOPIC-PARTITION; empty: the question is about `broker`
  NodeId broker = no_node;
  std::size_t most_events = 30;
};

struct Event {
  Offset offset;
  std::int64_t time_ms = 0;
  std::string subject, state;
};

struct Finding {
  std::string subject, state;
  bool offline = false;
  Remedy remedy;  // only for an offline partition
  std::vector<std::string> advice;
  std::optional<core::MinIsr> min_isr{};  // only for a partition with a leader
  IsrRemedy isr_remedy{};
};

struct Answer {
  std::vector<Finding> findings;
  Offset history_start{0};
  std::deque<Event> events;  // the newest
  std::size_t omitted = 0;
  // The newest changes of the topic's configs. They have their own list, because one restart has many more events.
  std::deque<history::Change> config_changes;
  std::size_t omitted_config_changes = 0;
};

// Throws Stop if the log does not know the subject.
Answer answer(const recovery::Copy& copy, const Question& question);

// Whether a broker can be stopped (stop_broker.cc).
// Reads the metadata of a running quorum, and throws Stop if that fails. Returns nullopt if `id` is not a
// registered broker. `min_in_files` is min.insync.replicas from the brokers' own files, or 0 to ask the brokers.
std::optional<Verdict> may_stop_broker(const recovery::BackupOptions& source, const QuorumView& view, NodeId id,
                                       int min_in_files);

}  // namespace hayward::tools::explain
