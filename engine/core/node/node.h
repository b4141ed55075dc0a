// The controller as one deterministic state machine. The host loads the log into it, then gives it one event after the
// other and carries out the effects that it returns. The same events always lead to the same effects, byte for byte.
// Owner: the driver of the host. Runs on shard 0.
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/log_level.h"
#include "engine/core/node/events/public_events.h"
#include "engine/core/reached_limit.h"
#include "engine/core/start.h"
#include "schemas/runtime/bytes.h"

namespace hayward::core {

class Image;
class Survey;      // engine/core/node/survey.h
struct NodeState;  // engine/core/node/node_state.h
struct Report;     // engine/core/node/report.h

// The part of the state that the host may read between events: for its log, the simulator, and tests.
struct NodeView {
  Epoch epoch{0};
  NodeId leader = no_node;
  bool active = false;  // this node is the active controller
  Offset high_watermark = no_offset;
  Offset log_end{0};
  LogLevel log_level = LogLevel::info;  // for the host's log
  // The image has all committed records below this offset. It can be behind the high watermark, and is -1 until the
  // image has caught up after a start.
  Offset applied_commit = no_offset;
  bool image_is_whole = true;   // false: the image is in the middle of a batch, or records are being undone
  bool image_has_work = false;  // the next Ticks will replay or undo records
  // Every record that was committed before this node's start is below this offset. Unlike the high watermark, it is -1
  // until the log has caught up with a leader. The broker of a combined node waits for it (invariant B1).
  Offset caught_up_commit = no_offset;
};

class Node {
 public:
  Node(const NodeConfig& config, const LogState& log);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Call these functions before start(): first for all batches of the newest snapshot (log.snapshots.back()), then for
  // all batches of the log from the end of that snapshot on, or from log.start if there is no snapshot. `batch` is one
  // complete batch with a correct CRC. After an error, which is one line of text, the node cannot be used.
  std::expected<void, std::string> load_snapshot(Bytes batch);
  std::expected<void, std::string> load_batch(Bytes batch);

  // Call this after loading. Returns the reason why the node cannot start with this log, for example an unsupported
  // metadata.version. Returns nullopt if it can start.
  std::optional<std::string> why_not_startable() const;

  // Starts the node after loading. Appends the effect Fail to `out` if the node cannot start.
  void start(const Time& now, Effects& out);

  // Handles one event. Appends the effects to `out`, in the order in which the host must carry them out.
  void step(const Time& now, const Event& event, Effects& out);

  // Whether the host should hold back requests above small_request_bytes, because too many requests are queued.
  bool queue_is_full() const;

  // The requests that were refused because of a limit since the last call. Call this after each step.
  std::vector<ReachedLimit> take_reached_limits();
  // For the limits of connections, which must not keep another voter out. A request is from a voter if its client id
  // names one, and its client has the rights of a controller.
  bool has_other_voters() const;
  bool leads_all_voters(MonoTime now) const;  // each has fetched within the last second
  bool is_from_voter(const Request& request) const;

  NodeView view() const;
  // Returns a copy of the state for operators (report.h). This takes about 0.1 ms with 300 brokers.
  Report report(const Time& now) const;
  const Image& image() const;
  // Starts a walk over the image, which the next Ticks carry out. The previous survey must have ended.
  void begin_survey(std::shared_ptr<Survey> survey);
  // Whether a survey is the only job that waits for a Tick.
  bool only_surveys() const;

  // The event log (event_log.h): from when on it has a line, and its next lines. With mono_never, no summary waits.
  MonoTime events_due();
  std::vector<events::Line> take_events(MonoTime now, std::size_t most);

 private:
  std::unique_ptr<NodeState> state_;
};

}  // namespace hayward::core
