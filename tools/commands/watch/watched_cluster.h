// What `hayward watch` knows about a running cluster: its metadata, its events and the findings.
// One thread adds what the leader sends. Any thread may call the functions that read.
#pragma once

#include <memory>
#include <mutex>

#include "engine/core/node/events/event_notes.h"
#include "tools/commands/watch/judged_log.h"
#include "tools/commands/watch/port_watch.h"
#include "tools/server/monitor/recent_events.h"

namespace hayward::tools::watch {

class WatchedCluster {
 public:
  WatchedCluster();

  // --- For the thread that follows the log. These throw Stop if a record cannot be replayed.

  // Returns a log into which a snapshot that ends at `start` can be loaded, while the page shows the present one.
  std::unique_ptr<JudgedLog> make_log(Offset start);
  bool is_continued_by(const core::Image& later);
  // `missed` counts the records between the present log and the snapshot.
  void use_log(std::unique_ptr<JudgedLog> log, std::int64_t missed);
  void add(Bytes batches);
  // All committed records have been added.
  void note_current(Epoch epoch);
  void note_quorum(QuorumView view);
  void note_trouble(std::string line);

  // --- For any thread.

  // Whether the command has ever had all committed records.
  bool has_caught_up();
  // With `is_final`, the batches that wait for their successors are judged too.
  Findings findings(bool is_final = false);
  Snapshot snapshot(const Findings& findings);
  std::vector<LogEvent> events();
  void complete(core::Survey& survey);

 private:
  const core::Image& image() const { return log_->metadata.image; }
  void after_record(core::Image& image, Stamp at);
  void after_batch(const BatchHeader& header);

  const Time started_ = time_now();
  PortWatch ports_;
  std::mutex mutex_;
  Decisions decisions_;
  std::unique_ptr<JudgedLog> log_;
  bool follows_brokers_ = false;  // the ledger has the brokers of the image
  Time arrival_ = started_;       // of the last batches
  std::optional<Time> current_at_;
  std::optional<QuorumView> view_;
  std::string trouble_;  // why no leader answers
  core::TopicRules topic_rules_;
  core::ElectionCounts elections_;
  core::events::EventLog event_log_;
  std::optional<core::events::RecordWatch> record_watch_;
  RecentEvents events_;
};

}  // namespace hayward::tools::watch
