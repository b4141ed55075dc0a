// The event log tells operators what has happened in the cluster, and who asked for it.
//
// An event is staged while its record is replayed, waits for the commit of that record, and then for the host. It is
// not an effect: the host takes it some time after the response, and only then its text is made. If this node stops
// leading, its events go on waiting, because the next leader may still commit their records.
//
// Each kind of event has a number of lines for a period. Further events are only counted, and give one summary. So that
// the storm of one client cannot hide what others do, some callers then still get one line each.
// Runs on shard 0.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <map>

#include "engine/core/control/request/context.h"
#include "engine/core/effect.h"
#include "engine/core/node/events/public_events.h"
#include "engine/core/raft/state/log_view.h"
#include "schemas/runtime/error_code.h"

namespace hayward::core::events {

inline constexpr std::int64_t period_ms = 10'000;
inline constexpr std::size_t lines_per_period = 100;
inline constexpr std::size_t callers_per_period = 16;
inline constexpr std::size_t max_kept_events = 2048;
inline constexpr std::size_t max_quoted_bytes = 255;

enum class Kind : std::uint8_t {
  registered,
  refused,
  unfenced,
  fenced,
  shutdown,
  failed_directory,
  cordon,
  mark,
  lost_mark,
  inherited_mark,
  unregistered,
  topic_created,
  topic_deleted,
  topic_grown,
  rule_refusal,
  rule_change,
  offline,
  online,
  below_min_isr,
  at_min_isr,  // a part of each rolling restart, so it has only summaries
  min_isr_reached,
  unclean,
  elected,
  reassignment,
  config,
  quota,
  acl,
  credential,
  token,
  feature,
  quorum,
  logger,
  count_,
};

// Puts other people's text in quotes, so that it cannot pass for a part of the line. Long text is cut.
std::string quote(std::string_view text);

struct Caller {
  void set(const RequestContext& request);  // reuses the memory of the strings

  std::int16_t api_key = -1;  // -1: the controller acts by itself
  bool forwarded = false;
  ClientAddress address;
  std::string principal;
  std::string client_id;
};

// Makes the text of an event. The argument is the number of new partitions, for the events of topics.
using Text = std::function<std::string(std::size_t)>;

class EventLog {
 public:
  // Begins a change. Drops the staged events of a change that was not appended.
  void begin(Epoch epoch);
  // Sets the time of the next events, and the level below which they are ignored.
  void prepare(MonoTime now, LogLevel level) {
    now_ = now;
    level_ = level;
  }
  // `capture()` returns a Text. It is only called if the event gets a line. With no_offset, the event has no record
  // and waits for nothing.
  template <class Capture>
  void add(Kind kind, Offset offset, const Caller& by, Capture&& capture) {
    if (admit(kind, offset, by)) keep({kind, epoch_, offset, 0, by, capture()});
  }
  // The same for a change that replaces a value. `old_value()` returns that value as a text for the line.
  template <class Capture, class OldValue>
  void add(Kind kind, Offset offset, const Caller& by, Capture&& capture, OldValue&& old_value) {
    if (admit(kind, offset, by)) keep({kind, epoch_, offset, 0, by, capture(), old_value()});
  }
  // Counts a partition for the topic that was last created or grown.
  void count_partition() {
    if (open_topic_ < staged_.size()) ++staged_[open_topic_].partitions;
  }
  // `wall_ms` is the time that the records have in the log.
  void appended(std::int64_t wall_ms);
  // Releases the events below `committed` whose records are in `log`, and drops those whose records were replaced.
  void settle(Offset committed, const raft::LogView& log);

  // Brokers repeat a refused registration many times a second. Returns true about once a minute for each.
  bool is_new_refusal(NodeId broker, ErrorCode error);

  // From when on take() returns a line.
  MonoTime due() const { return ready_.empty() ? next_summary_ : MonoTime{0}; }
  // Returns at most `most` events. After the last one come the summaries of the periods that have ended at `now`.
  std::vector<Line> take(MonoTime now, std::size_t most);
  // For a batch that was committed before its replay: ends the change, and returns all lines that are due.
  std::vector<Line> take_committed(std::int64_t wall_ms);

  // The state of event_notes.cc.
  Caller caller;                           // of the present change
  Offset last_seen = no_offset;            // a record can be replayed in several steps
  TopicId growing;                         // the topic of the last new partition
  std::map<NodeId, Caller> unregistering;  // who asked for the removals that are done in slices

 private:
  struct Entry {
    Kind kind;
    Epoch epoch;
    Offset offset;
    std::size_t partitions;
    Caller by;
    Text text;
    std::string old_value{};  // empty: the line has none
    std::optional<std::int64_t> wall_ms{};
  };
  struct Count {
    Kind kind{};
    Epoch epoch{0};
    Offset first = no_offset;
    Offset offset = no_offset;  // of the last event
    std::size_t events = 0;
    std::optional<std::int64_t> wall_ms{};  // of the first event
  };
  struct Period {
    MonoTime end{INT64_MIN};
    std::size_t lines = 0;
    std::array<std::uint64_t, callers_per_period> callers{};  // hashes of those who got an additional line
    Count left_out;
    MonoTime summary_at = mono_never;
  };
  struct Refusal {
    NodeId broker = no_node;
    ErrorCode error = ErrorCode::none;
    MonoTime quiet_until{INT64_MIN};
  };

  bool admit(Kind kind, Offset offset, const Caller& by);
  bool take_line(Period& period, const Caller& by);
  void keep(Entry entry);
  void add_to_summary(const Count& count);

  Epoch epoch_{0};
  MonoTime now_{0};
  LogLevel level_ = LogLevel::info;
  std::size_t open_topic_ = SIZE_MAX;  // an index of staged_
  std::vector<Entry> staged_, uncommitted_;
  std::vector<Count> staged_counts_, uncommitted_counts_;
  std::deque<Entry> ready_;
  Offset settled_ = no_offset;
  MonoTime next_summary_ = mono_never;
  std::array<Period, static_cast<std::size_t>(Kind::count_)> periods_;
  std::array<Refusal, 127> refusals_;
};

}  // namespace hayward::core::events
