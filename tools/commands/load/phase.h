// One measured phase of a load: sends requests on many connections and measures the responses. In a closed loop, each
// connection sends its next request when it has received the response to the previous one. In an open loop, requests
// are sent at a fixed rate.
// Owner: `hayward load`. Must exist until done() returns true, because its port refers to it. Only one thread may use
// it.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "engine/host/metrics/metrics.h"
#include "engine/host/ring/deadline_timer.h"
#include "schemas/runtime/error_code.h"
#include "tools/commands/load/connection.h"
#include "tools/commands/load/histogram.h"
#include "tools/commands/load/schedule.h"

namespace hayward::tools {

// Makes the requests of a phase and checks their responses. `slot` is the number of the connection. All requests use
// flexible versions, so their responses have header version 1.
class Work {
 public:
  virtual ~Work() = default;
  // Whether `slot` has a request to send now. Called again after each response.
  virtual bool has_next(std::size_t slot) = 0;
  // The next request frame, beginning with its size. Valid until the next call.
  virtual Bytes request(std::size_t slot) = 0;
  // Checks the body of a response. Returns its error code, or nullopt if the response is malformed.
  virtual std::optional<ErrorCode> handle_response(std::size_t slot, Bytes body) = 0;
  // Returns true if there will be no more requests.
  virtual bool finished() const = 0;
};

struct Pace {
  double rate_per_s = 0;                   // of all connections together; 0: closed loop
  std::int64_t duration_ns = 0;            // how long the phase sends new requests
  std::int64_t drain_ns = 10'000'000'000;  // how long the phase waits for the last responses
  std::int64_t offset_ns = 0;              // open loop: the time from the start until the first request is due
  std::int64_t pause_ns = 0;               // closed loop: the time from a response until the next request
  std::int64_t catch_up_ns = drain_ns;     // open loop: how long after its duration the phase sends overdue requests
};

// The name of each point of a sweep begins like this, and ends with its rate.
inline constexpr std::string_view sweep_prefix = "sweep/";

// The responses of one second of a phase.
struct LoadSecond {
  std::array<std::uint32_t, metrics::Histogram::bucket_count> latencies{};
  std::uint32_t errors = 0;
};

// Whether heartbeats were answered as fast as they became due. If not, their latency measures a queue, which grows with
// the duration. Each broker has one heartbeat at a time, so a median above its interval also shows such a queue.
inline bool is_sustained(double offered_per_s, double answered_per_s, double brokers, double median_s) {
  return answered_per_s >= 0.99 * offered_per_s && median_s * offered_per_s <= brokers;
}

struct PhaseResult {
  std::string name;
  // The time from the moment when a request was due until its response. A request without a response counts with the
  // time that it has waited.
  Histogram latency;
  std::vector<LoadSecond> timeline;  // for each second since the start: the responses that arrived in it
  std::uint64_t sent = 0;
  std::uint64_t ok = 0;
  std::uint64_t unanswered = 0;                 // requests that were due and had no response when the phase ended
  std::map<std::string, std::uint64_t> errors;  // by Kafka's name of the error, or CONNECTION_LOST, MALFORMED_RESPONSE
  double offered_per_s = 0;                     // open loop: the intended rate
  Histogram late;           // open loop: how late the load generator sent requests although a connection was free
  std::int64_t cpu_ns = 0;  // CPU time of the load generator's threads during the phase
  std::size_t threads = 1;
  std::size_t connections = 0;
  std::map<std::string, double> details;  // figures that only this kind of phase has
  // Only in the phase `kill`, whose `latency` counts from the end of the sessions: the same events, from the kill.
  std::optional<Histogram> since_kill;
  std::int64_t begin_ns = 0;
  std::int64_t end_ns = 0;  // time of the last response, or of the end of the phase if a response is missing

  std::uint64_t error_count() const;
  // The errors, and the requests without a response. A sweep is meant to reach saturation, so the requests that it
  // could not send do not count.
  std::uint64_t failures() const { return is_of_sweep() ? sent - ok : error_count() + unanswered; }
  double seconds() const { return static_cast<double>(end_ns - begin_ns) / 1e9; }
  // Responses per second.
  double rate_per_s() const;
  bool has_sustained_rate() const;
  // The part of their time in which the load generator's threads were busy, from 0 to 1.
  double cpu_share() const;
  // If one of these is true, the figures describe the load generator rather than the controller.
  bool generator_was_busy() const { return cpu_share() > 0.9 && seconds() > 0.5; }
  bool generator_was_late() const { return late.percentile_ns(99) > latency.percentile_ns(99) / 2; }
  bool generator_was_limit() const { return generator_was_busy() || generator_was_late(); }
  bool is_flawless() const { return ok == latency.count(); }  // no error, and no request without a response
  bool is_of_sweep() const { return name.starts_with(sweep_prefix); }
  // 0 if the phase does not have this detail.
  double detail(const std::string& key) const { return details.contains(key) ? details.at(key) : 0; }
  // The time from the kill until every killed broker was fenced and led no partition; 0 in other phases.
  std::int64_t outage_ns() const { return static_cast<std::int64_t>(detail("outage_ms") * 1e6); }
  // Adds the result that another thread has measured in the same phase.
  void add(const PhaseResult& other);
};

class Phase final : private ConnectionUser {
 public:
  // `connections` have consecutive slot numbers and must exist until the phase is done. Without connections, the phase
  // ends immediately.
  using Connections = std::span<const std::unique_ptr<LoadConnection>>;
  Phase(ring::Port& port, std::string name, Connections connections, Work& work, Pace pace);
  Phase(const Phase&) = delete;
  Phase& operator=(const Phase&) = delete;
  ~Phase();

  // The caller must run the port until done().
  void start();
  // Sends no new requests, but waits for the responses to earlier ones.
  void stop();
  bool done() const { return done_; }
  const PhaseResult& result() const { return result_; }

 private:
  struct Slot {
    // When the request in progress was due; nullopt: no request is in progress.
    std::optional<std::int64_t> intended_ns;
    std::uint64_t sent = 0;
    std::int32_t correlation_id = 0;
    std::int64_t pause_end_ns = 0;
  };
  void on_ready(LoadConnection& connection) override { send_next(connection); }
  void on_response(LoadConnection& connection, Bytes payload) override;
  void on_lost(LoadConnection& connection) override;
  void on_timer();
  bool send_next(LoadConnection& connection);
  std::size_t index_of(const LoadConnection& connection) const { return connection.slot() - first_slot_; }
  std::optional<std::int64_t> next_intended_ns(const Slot& slot, std::size_t index) const;
  void record_result(Slot& slot, const std::string& error);
  void send_due();
  void end_pauses();
  void set_timer();
  bool has_given_up() const { return port_.now_ns() >= stop_ns_ + pace_.catch_up_ns; }
  void check_done();
  void end();

  ring::Port& port_;
  Connections connections_;
  std::size_t first_slot_;
  Work& work_;
  Pace pace_;
  PhaseResult result_;
  std::vector<Slot> slots_;
  std::deque<std::size_t> pausing_;   // indexes of slots_, in the order in which their pauses end
  std::optional<Schedule> schedule_;  // open loop
  std::uint64_t due_count_ = 0;       // open loop: number of requests that were due at the last send_due()
  std::uint64_t completed_ = 0;
  std::uint64_t in_progress_ = 0;
  std::int64_t stop_ns_ = 0;
  std::int64_t cpu_begin_ns_ = 0;
  bool done_ = false;
  ring::DeadlineTimer timer_;
};

}  // namespace hayward::tools
