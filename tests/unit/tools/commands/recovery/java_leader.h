// A leader on a local port that answers as Java's KafkaRaftClient does. Unlike Hayward's, it also sends observers the
// records above its high watermark, which the next leader may replace.
#pragma once

#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"
#include "tests/unit/reserved_port.h"
#include "tests/unit/tools/commands/recovery/model_log.h"

namespace hayward::tools::recovery {

struct LeaderState {
  ModelLog log;
  Offset high_watermark = log.end();
  Offset log_start{0};     // if it is above 0, a snapshot ends there
  Offset snapshot_end{0};  // of the newest snapshot
  std::string cluster_id = "model";
  bool tells_cluster_id = true;  // Java tells it only to users with the right ALTER
  std::size_t fetch_bytes = 1 << 20;
  int uncommitted_answers = 0;  // how many responses had records above the high watermark

  // Each time that a fetch has all committed records and was sent the others, the next of these steps happens. After
  // the last one, the leader denies all fetches, which ends `backup --follow`.
  std::optional<std::deque<std::function<void(LeaderState&)>>> script;

  void commit() { high_watermark = log.end(); }
  void take_snapshot() { snapshot_end = high_watermark; }
  void delete_old_records() { log_start = snapshot_end; }
};

class JavaLeader {
 public:
  JavaLeader();
  ~JavaLeader();
  JavaLeader(const JavaLeader&) = delete;
  JavaLeader& operator=(const JavaLeader&) = delete;

  std::string address() const { return "127.0.0.1:" + std::to_string(port_.number()); }
  void change(const std::function<void(LeaderState&)>& change);
  LeaderState state();

 private:
  void serve();
  bool answer_one(int fd);
  Buffer answer(Bytes frame);
  messages::FetchResponse::PartitionData fetch(const messages::FetchRequest::FetchPartition& asked, Arena& arena);

  ReservedPort port_;
  std::mutex mutex_;
  LeaderState state_;
  std::thread thread_;
};

}  // namespace hayward::tools::recovery
