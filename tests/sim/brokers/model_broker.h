// A simulated broker: registers, sends heartbeats, reads the metadata log, requests ISR changes for its partitions, and
// requests a controlled shutdown. It can also misbehave. It does not use a network: it returns encoded requests, takes
// encoded responses, and must be informed when a connection closes. All times are milliseconds of one clock.
// Owner: the simulator.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "engine/base/prng.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"
#include "tests/sim/brokers/broker_view.h"

namespace hayward::sim {

// The replicas on the disk of a model broker. Once in each process, Kafka's broker loads them, and drops those that its
// metadata does not assign to it. It does so when it has reached its high watermark. But an observer takes the end of
// its own log for the high watermark if that is lower, so this can happen after any fetch or snapshot. The first such
// moment has the oldest metadata, so the model always takes that one.
class LocalReplicas {
 public:
  explicit LocalReplicas(NodeId broker) : broker_(broker) {}

  // A new process begins. `last` is the metadata with which the previous one has ended.
  void restart(const BrokerView& last);
  // This process must first apply all records below `end`. With no_offset, it waits until it is told another value.
  void wait_for(Offset end) { required_end_ = end; }
  void note_high_watermark() { has_high_watermark_ = true; }
  // Loads the replicas if this process has not done so yet, and nothing holds it back.
  void try_to_load(const BrokerView& view);

  bool are_loaded() const { return loaded_at_.has_value(); }
  // Whether Kafka alone would have loaded them by now.
  bool are_held_back() const { return has_high_watermark_ && !are_loaded(); }
  // The last offset of the metadata from which this process has loaded them.
  std::optional<Offset> loaded_at() const { return loaded_at_; }
  // The last offset on which an earlier process has acted.
  Offset acted_on() const { return acted_on_; }
  // The replicas that this process has dropped when it loaded them.
  const std::vector<PartitionKey>& dropped() const { return dropped_; }

 private:
  NodeId broker_;
  std::vector<PartitionKey> on_disk_;  // at the start of this process
  Offset acted_on_{-1};
  Offset required_end_{0};
  bool has_high_watermark_ = false;
  std::optional<Offset> loaded_at_;
  std::vector<PartitionKey> dropped_;
};

enum class Channel : std::uint8_t { heartbeat, fetch, alter_partition };
inline constexpr std::size_t channel_count = 3;

// A request for connection number `connection` of its channel. A new number means that the broker has closed the
// previous connection.
struct OutFrame {
  Channel channel;
  std::uint32_t connection;
  Buffer bytes;
};

// How many of 1000 heartbeats have each kind of fault.
struct Misbehaviour {
  std::uint32_t wrong_epoch = 0;     // a wrong broker epoch
  std::uint32_t lower_offset = 0;    // a metadata offset that is lower than reported before
  std::uint32_t offset_beyond = 0;   // a metadata offset beyond the end of the log
  std::uint32_t late_duplicate = 0;  // an old heartbeat is sent again on another connection
  // How many of 1000 requests for an ISR change add a fenced broker to the ISR.
  std::uint32_t fenced_member = 0;
};

class ModelBroker {
 public:
  enum class State : std::uint8_t {
    registering,    // until the registration is accepted
    starting,       // sends heartbeats every 10 ms until it has read its own registration
    recovering,     // has caught up and loads its logs; must stay fenced
    running,        // has requested to be unfenced
    shutting_down,  // has requested its shutdown
    stopped,        // the shutdown was granted, or the process was killed
  };
  struct Options {
    NodeId id;
    std::string cluster_id;
    std::vector<DirectoryId> dirs;
    std::int64_t heartbeat_interval_ms = 2000;
    std::int64_t request_timeout_ms = 2000;
    std::int64_t recovery_ms = 300;
    Misbehaviour misbehaviour;
    bool disks_may_fail = false;  // if true, a snapshot from the leader may be damaged; the broker fetches it again
    bool expands_isrs = true;     // false: a model of the data decides on the changes of the ISRs
    std::string host = "127.0.0.1";
    bool has_alias = false;  // it fetches like the broker of a combined node
    std::int32_t fetch_max_bytes = 1 << 20;
  };

  ModelBroker(Options options, std::uint64_t seed);

  // Starts a new process with a new incarnation id. If `clean` is true, the registration contains the previous broker
  // epoch.
  void start(IncarnationId incarnation, bool clean, std::int64_t now_ms);
  // These two follow start() on a combined node. The first replaces the broker's copy of the log by the `batches` below
  // `end`. The second keeps the broker from loading its partitions; see LocalReplicas::wait_for().
  void replace_copy(std::span<const Buffer> batches, Offset end);
  void wait_for(Offset end);
  void begin_shutdown(std::int64_t now_ms);
  void kill();
  // Sends nothing until this time, as during a pause of the process or a network failure.
  void be_silent(std::int64_t until_ms) { silent_until_ms_ = until_ms; }
  // Until this time, only its fetches find the controller.
  void hold_heartbeats(std::int64_t until_ms) { heartbeats_from_ms_ = until_ms; }
  // The last log directory fails. It works again after the next start.
  void lose_directory() { lost_directory_ = options_.dirs.back(); }
  std::optional<DirectoryId> lost_directory() const { return lost_directory_; }
  void set_directories(std::vector<DirectoryId> directories) { options_.dirs = std::move(directories); }
  void behave() { options_.misbehaviour = {}; }

  // Appends the requests that are due at `now_ms`. Gives up requests without a response after request_timeout_ms.
  void run(std::int64_t now_ms, std::vector<OutFrame>& out);
  // When run() has to be called next; INT64_MAX for never.
  std::int64_t next_wake_ms() const;
  // Ignores responses on closed connections.
  void receive(Channel channel, std::uint32_t connection, Bytes frame, std::int64_t now_ms);
  void disconnected(Channel channel, std::uint32_t connection, std::int64_t now_ms);

  const Options& options() const { return options_; }
  NodeId id() const { return options_.id; }
  std::uint16_t port() const { return static_cast<std::uint16_t>(20000 + options_.id.value); }
  State state() const { return state_; }
  bool alive() const { return state_ != State::stopped; }
  BrokerEpoch epoch() const { return epoch_; }
  IncarnationId incarnation() const { return incarnation_; }
  bool was_shut_down_cleanly() const { return previous_epoch_ != BrokerEpoch{-1}; }
  // The state in the last heartbeat response.
  bool reported_unfenced() const { return reported_unfenced_; }
  bool wants_unfenced() const { return state_ == State::running; }
  ErrorCode last_registration_error() const { return registration_error_; }
  ErrorCode last_heartbeat_error() const { return heartbeat_error_; }
  const BrokerView& view() const { return view_; }
  const LocalReplicas& replicas() const { return replicas_; }
  // The first response or record that breaks a rule; nullopt if there is none.
  const std::optional<std::string>& violation() const { return violation_ ? violation_ : view_.violation(); }

 private:
  struct Line {  // the connection of one channel
    std::uint32_t connection = 1;
    std::int32_t correlation_id = 0;
    bool in_flight = false;
    std::int16_t api_key = 0;
    std::int64_t sent_ms = 0;
    std::int64_t next_ms = 0;  // when to send the next request; not used while a request is in flight
  };
  struct Snapshot {
    Offset end;
    Epoch epoch;
    std::int64_t position = 0;
    Buffer bytes;
  };

  Line& line(Channel channel) { return lines_[static_cast<std::size_t>(channel)]; }
  template <class Request>
  void send(Channel channel, const Request& request, std::int16_t version, std::int64_t now_ms,
            std::vector<OutFrame>& out);
  void give_up(Channel channel, std::int64_t next_ms);

  void send_registration(std::int64_t now_ms, std::vector<OutFrame>& out);
  void send_heartbeat(std::int64_t now_ms, std::vector<OutFrame>& out);
  void add_late_duplicate(std::vector<OutFrame>& out);
  void send_fetch(std::int64_t now_ms, std::vector<OutFrame>& out);
  void send_fetch_snapshot(std::int64_t now_ms, std::vector<OutFrame>& out);
  void send_alter_partition(std::int64_t now_ms, std::vector<OutFrame>& out);

  void on_registration(Bytes frame, std::int64_t now_ms);
  void on_heartbeat(Bytes frame, std::int64_t now_ms);
  void on_caught_up(std::int64_t now_ms);
  void on_fetch(Bytes frame, std::int64_t now_ms);
  void on_fetch_snapshot(Bytes frame, std::int64_t now_ms);
  void finish_snapshot();
  void add_records(Bytes records, Epoch request_epoch);
  void truncate(Epoch epoch, Offset end);
  void apply_up_to(Offset high_watermark);
  void load_replicas();
  void look_for_isr_changes();
  void fail(std::string what);

  Options options_;
  Prng prng_;
  State state_ = State::stopped;
  IncarnationId incarnation_;
  BrokerEpoch epoch_{-1};
  BrokerEpoch previous_epoch_{-1};
  bool reported_unfenced_ = false;
  ErrorCode registration_error_ = ErrorCode::none;
  ErrorCode heartbeat_error_ = ErrorCode::none;
  std::optional<DirectoryId> lost_directory_;
  std::int64_t silent_until_ms_ = 0;
  std::int64_t heartbeats_from_ms_ = 0;
  std::int64_t recovered_ms_ = 0;
  std::uint32_t shutdown_requests_ = 0;
  std::array<Line, channel_count> lines_;
  std::int32_t next_correlation_id_ = 1;
  Offset reported_{-1};  // the metadata offset of the last correct heartbeat
  bool honest_ = true;   // the last heartbeat was correct
  bool wrong_epoch_ = false;
  Buffer old_heartbeat_;  // can be sent again later
  std::uint32_t duplicates_ = 0;

  // Fetched batches above the high watermark. They are applied and removed when they are committed.
  struct Pending {
    Offset base;
    Offset last;
    Epoch epoch;
    Buffer bytes;
  };
  std::deque<Pending> pending_;
  Offset fetch_offset_{0};
  Epoch last_fetched_epoch_{0};
  Epoch leader_epoch_{0};
  Offset high_watermark_{-1};
  std::optional<Snapshot> snapshot_;
  BrokerView view_;
  LocalReplicas replicas_{options_.id};
  std::optional<std::string> violation_;
  Arena arena_;
};

}  // namespace hayward::sim
