// See phase.h.
#include "tools/commands/load/phase.h"

#include <algorithm>

#include "engine/host/ring/thread_cpu.h"
#include "schemas/runtime/codec.h"

namespace hayward::tools {

std::uint64_t PhaseResult::error_count() const {
  std::uint64_t sum = 0;
  for (const auto& [error, times] : errors) sum += times;
  return sum;
}

double PhaseResult::rate_per_s() const {
  return seconds() > 0 ? static_cast<double>(latency.count() - unanswered) / seconds() : 0;
}

bool PhaseResult::has_sustained_rate() const {
  return unanswered == 0 && is_sustained(offered_per_s, rate_per_s(), static_cast<double>(connections),
                                         static_cast<double>(latency.percentile_ns(50)) / 1e9);
}

double PhaseResult::cpu_share() const {
  const double available_s = seconds() * static_cast<double>(threads);
  return available_s > 0 ? static_cast<double>(cpu_ns) / 1e9 / available_s : 0;
}

void PhaseResult::add(const PhaseResult& other) {
  latency.add(other.latency);
  if (timeline.size() < other.timeline.size()) timeline.resize(other.timeline.size());
  for (std::size_t i = 0; i < other.timeline.size(); ++i) {
    for (std::size_t bucket = 0; bucket < timeline[i].latencies.size(); ++bucket) {
      timeline[i].latencies[bucket] += other.timeline[i].latencies[bucket];
    }
    timeline[i].errors += other.timeline[i].errors;
  }
  sent += other.sent;
  ok += other.ok;
  unanswered += other.unanswered;
  for (const auto& [error, times] : other.errors) errors[error] += times;
  for (const auto& [detail, value] : other.details) details[detail] += value;
  offered_per_s += other.offered_per_s;
  late.add(other.late);
  cpu_ns += other.cpu_ns;
  threads += other.threads;
  connections += other.connections;
  begin_ns = std::min(begin_ns, other.begin_ns);
  end_ns = std::max(end_ns, other.end_ns);
}

Phase::Phase(ring::Port& port, std::string name, Connections connections, Work& work, Pace pace)
    : port_(port),
      connections_(connections),
      first_slot_(connections.empty() ? 0 : connections.front()->slot()),
      work_(work),
      pace_(pace),
      slots_(connections.size()),
      timer_(port, [](void* owner) { static_cast<Phase*>(owner)->on_timer(); }, this) {
  result_.name = std::move(name);
  result_.connections = connections.size();
  result_.offered_per_s = connections.empty() ? 0 : pace.rate_per_s;
}

Phase::~Phase() {
  if (done_) return;
  for (auto& connection : connections_) connection->use(nullptr);
}

void Phase::start() {
  result_.begin_ns = port_.now_ns();
  cpu_begin_ns_ = ring::thread_cpu_ns();
  stop_ns_ = result_.begin_ns + pace_.duration_ns;
  if (connections_.empty()) return end();
  if (pace_.rate_per_s > 0) {
    schedule_.emplace(result_.begin_ns + pace_.offset_ns, stop_ns_, pace_.rate_per_s, connections_.size());
  }
  for (auto& connection : connections_) connection->use(this);
  for (auto& connection : connections_) send_next(*connection);
  check_done();
  set_timer();
}

void Phase::stop() {
  if (done_) return;
  stop_ns_ = std::min(stop_ns_, port_.now_ns());
  if (schedule_) schedule_->end_at(stop_ns_);
  check_done();
  set_timer();
}

// Returns the time at which the next request of a slot is due: now in a closed loop, else its time in the schedule.
// Returns nullopt if no request is due now.
std::optional<std::int64_t> Phase::next_intended_ns(const Slot& slot, std::size_t index) const {
  const std::int64_t now_ns = port_.now_ns();
  if (!schedule_) return now_ns >= slot.pause_end_ns && now_ns < stop_ns_ ? std::optional(now_ns) : std::nullopt;
  if (slot.sent >= schedule_->due_on(index, schedule_->due(now_ns)) || has_given_up()) return std::nullopt;
  return schedule_->intended_ns(schedule_->index(index, slot.sent));
}

// Sends the next request of the connection if one is due and the connection is free. Returns whether it was sent.
bool Phase::send_next(LoadConnection& connection) {
  Slot& slot = slots_[index_of(connection)];
  if (done_ || slot.intended_ns || !connection.ready() || !work_.has_next(connection.slot())) return false;
  slot.intended_ns = next_intended_ns(slot, index_of(connection));
  if (!slot.intended_ns) return false;
  ++slot.sent;
  ++in_progress_;
  ++result_.sent;
  connection.send(work_.request(connection.slot()), ++slot.correlation_id);
  return true;
}

void Phase::on_response(LoadConnection& connection, Bytes payload) {
  Slot& slot = slots_[index_of(connection)];
  if (!slot.intended_ns) {  // a late response to a request of the previous phase
    send_next(connection);
    return;
  }
  Reader reader(payload);
  const bool ours = reader.read_i32() == slot.correlation_id;
  skip_tagged_fields(reader);
  const auto error = ours && reader.ok() ? work_.handle_response(connection.slot(), reader.rest()) : std::nullopt;
  record_result(slot, !error ? "MALFORMED_RESPONSE" : *error == ErrorCode::none ? "" : std::string(name(*error)));
  if (pace_.pause_ns > 0 && work_.has_next(connection.slot())) {
    slot.pause_end_ns = port_.now_ns() + pace_.pause_ns;
    pausing_.push_back(index_of(connection));
    set_timer();
  }
  send_next(connection);
  check_done();
}

void Phase::on_lost(LoadConnection& connection) {
  Slot& slot = slots_[index_of(connection)];
  if (slot.intended_ns) record_result(slot, "CONNECTION_LOST");
  check_done();
}

void Phase::record_result(Slot& slot, const std::string& error) {
  result_.end_ns = port_.now_ns();
  const std::int64_t latency_ns = result_.end_ns - *slot.intended_ns;
  result_.latency.record(latency_ns);
  const auto second = static_cast<std::size_t>((result_.end_ns - result_.begin_ns) / ms_to_ns(1000));
  if (result_.timeline.size() <= second) result_.timeline.resize(second + 1);
  ++result_.timeline[second].latencies[metrics::Histogram::bucket_of(latency_ns)];
  if (!error.empty()) ++result_.timeline[second].errors;
  slot.intended_ns.reset();
  --in_progress_;
  ++completed_;
  if (error.empty()) ++result_.ok;
  else ++result_.errors[error];
}

// Open loop: sends the requests that have become due since the last call. A busy connection sends its request as soon
// as it has received the response to the previous one.
void Phase::send_due() {
  const std::uint64_t due = schedule_->due(port_.now_ns());
  const std::uint64_t connections = std::min<std::uint64_t>(due - std::min(due, due_count_), connections_.size());
  for (std::uint64_t i = due_count_; i < due_count_ + connections; ++i) {
    const std::size_t index = i % connections_.size();
    if (send_next(*connections_[index])) result_.late.record(port_.now_ns() - *slots_[index].intended_ns);
  }
  due_count_ = due;
}

void Phase::end_pauses() {
  const std::int64_t now_ns = port_.now_ns();
  for (; !pausing_.empty() && slots_[pausing_.front()].pause_end_ns <= now_ns; pausing_.pop_front()) {
    send_next(*connections_[pausing_.front()]);
  }
}

void Phase::on_timer() {
  if (done_) return;
  if (schedule_) send_due();
  end_pauses();
  if (port_.now_ns() >= stop_ns_ + pace_.drain_ns) return end();
  check_done();
  set_timer();
}

void Phase::set_timer() {
  if (done_) return;
  if (schedule_ && due_count_ < schedule_->total()) return timer_.set(schedule_->intended_ns(due_count_));
  if (!pausing_.empty()) return timer_.set(slots_[pausing_.front()].pause_end_ns);
  timer_.set(port_.now_ns() < stop_ns_ ? stop_ns_ : stop_ns_ + pace_.drain_ns);
}

void Phase::check_done() {
  if (done_ || in_progress_ > 0) return;
  const bool over = port_.now_ns() >= stop_ns_;
  if (work_.finished() || (over && (!schedule_ || completed_ >= schedule_->total() || has_given_up()))) end();
}

// Ends the phase. A request without a response counts with the time that it has waited so far.
void Phase::end() {
  done_ = true;
  timer_.set(INT64_MAX);
  const std::int64_t now_ns = port_.now_ns();
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    Slot& slot = slots_[i];
    const auto count_unanswered = [&](std::int64_t intended_ns) {
      ++result_.unanswered;
      result_.latency.record(now_ns - intended_ns);
      result_.end_ns = now_ns;
    };
    if (slot.intended_ns) count_unanswered(*slot.intended_ns);
    if (!schedule_ || work_.finished()) continue;
    const std::uint64_t due = schedule_->due_on(i, schedule_->due(now_ns));
    for (; slot.sent < due; ++slot.sent) count_unanswered(schedule_->intended_ns(schedule_->index(i, slot.sent)));
  }
  result_.end_ns = std::max(result_.end_ns, result_.begin_ns);
  result_.cpu_ns = ring::thread_cpu_ns() - cpu_begin_ns_;
  for (auto& connection : connections_) connection->use(nullptr);
}

}  // namespace hayward::tools
