// See driver.h.
#include "engine/host/driver/driver.h"

#include <optional>
#include <utility>
#include <variant>

#include "engine/core/shards/lease_updates.h"
#include "schemas/messages/alter_partition_request.h"
#include "schemas/runtime/assert.h"

namespace hayward::driver {

Driver::Driver(ring::Port& port, const Settings& settings, Offset log_end, Controller controller, LogLine log_line)
    : port_(port),
      controller_(std::move(controller)),
      log_line_(std::move(log_line)),
      shard_count_(settings.shards),
      limits_(settings.limits),
      shard_metrics_(settings.shard_metrics),
      controller_metrics_(settings.controller_metrics),
      leases_(settings.session_timeout_ms, settings.fetch_timeout_ms, MonoTime{port.now_ns()}),
      heartbeat_pace_(port, settings),
      watch_connections_(port, settings),
      deaf_time_(settings.session_timeout_ms),
      reads_(port, settings),
      log_end_(log_end),
      node_timer_(
          port, [](void* owner) { static_cast<Driver*>(owner)->on_node_timer(); }, this),
      lease_timer_(
          port, [](void*) {}, this),
      retry_timer_(port, [](void*) {}, this) {
  if (controller_metrics_ != nullptr) batch_times_.emplace(*controller_metrics_);
}

LogEvents Driver::log_events() {
  return {
      .flushed =
          [this](Offset end) {
            if (batch_times_) batch_times_->flushed(end, port_.now_ns());
            post(core::Flushed{.end = end});
          },
      .quorum_state_persisted = [this](std::uint64_t token) { post(core::QuorumStatePersisted{.token = token}); },
      .snapshot_batches_written = [this](core::SnapshotId id) { post(core::SnapshotChunkWritten{.id = id}); },
      .snapshot_written = [this](core::SnapshotId id, bool ok,
                                 std::int64_t size) { post(core::SnapshotWritten{.id = id, .ok = ok, .size = size}); },
      .snapshot_part_written =
          [this](core::SnapshotId id, bool ok, bool installed) {
            post(core::SnapshotPartWritten{.id = id, .ok = ok, .installed = installed});
          },
      .log_start_moved = [this](Offset start) { post(core::LogStartMoved{.start = start}); },
      .failed = [this](std::string reason) { fail(std::move(reason)); },
      .note = [this](const std::string& line) { log_line_(core::LogLevel::warn, line); },
      .snapshot_damaged = [this](core::SnapshotId id) { post(core::SnapshotDamaged{.id = id}); }};
}

NetEvents Driver::net_events() {
  NetEvents events{
      .arrived = [this](const core::Request& request) { on_arrived(request); },
      .request = [this](const core::Request& request) { on_request(request); },
      .closed = [this](core::ConnectionId connection) { post(core::ConnectionClosed{.connection = connection}); },
      .postponed = [this](const core::Request& request, bool others_wait) { return must_wait(request, others_wait); }};
  events.crowded = [this] { deaf_time_.handshakes_queue({port_.now_ns()}); };
  if (shard_count_ == 1) return watch_connections_.watch(std::move(events));
  events.owner = [this](const core::Request& request) { return shards_->owner_of(request); };
  events.handed_over = [this](Handover&& handover) { shards_->hand_over(std::move(handover)); };
  return watch_connections_.watch(std::move(events));
}

PeerEvents Driver::peer_events() {
  return {.replied = [this](const core::PeerReply& reply) {
    HAYWARD_ASSERT(!handling_event_ || reply.body.empty(), "PeerPort::send reports only failures immediately");
    post(reply);
  }};
}

ProbePort::Answered Driver::probe_events() {
  return [this](const core::ProbeAnswered& answer) { post(answer); };
}

void Driver::attach(const Attached& attached) {
  log_ = &attached.log;
  net_ = &attached.net;
  peers_ = attached.peers;
  probes_ = attached.probes;
  shards_ = attached.shards;
  reads_.attach(*log_, shards_ != nullptr ? *shards_ : *net_);
  if (shards_ == nullptr) return;
  shards_->attach(attached.net);
  shards_->set_log_end(log_end_);
  net_ = shards_;
}

void Driver::start() {
  HAYWARD_ASSERT(log_ != nullptr && net_ != nullptr, "attach() is called before start()");
  handling_event_ = true;
  controller_.start(now(), effects_);
  carry_out();
  handle_waiting();
  handling_event_ = false;
}

// --- the loop

bool Driver::run_once(bool wait) {
  iteration_begun_ = false;
  const bool busy = leases_.is_reading_queued_input() ||
                    (shards_ != nullptr && (shards_->has_expired_leases_to_report() || shards_->has_mail()));
  const unsigned completions = port_.run_once(wait && !busy && outcome_ == Outcome::running);
  begin_iteration();
  end_iteration(completions);
  return outcome_ == Outcome::running;
}

// Must run before anything else in a loop iteration: a pause must be in the account before a lease is reviewed.
void Driver::begin_iteration() {
  if (std::exchange(iteration_begun_, true)) return;
  spent_on_requests_ns_ = 0;
  iteration_begun_ns_ = port_.now_ns();
  const std::optional<core::Pause> pause = leases_.begin_iteration({iteration_begun_ns_});
  if (pause) deaf_time_.add(*pause);
  if (pause && (shards_ != nullptr ? deaf_time_.has_leases() : leases_.leases().size() > 0)) {
    const std::string ms = std::to_string(pause->length_ns() / 1'000'000);
    log_line_(core::LogLevel::warn,
              "process was paused for " + ms + " ms; extended all broker sessions by " + ms + " ms");
  }
  if (shards_ != nullptr) receive();
}

// Must not run while an event is being handled. A request from the mail would then have to wait in a queue, but the
// memory that the request refers to is valid only during the call of post_mailed().
void Driver::receive() {
  HAYWARD_ASSERT(!handling_event_, "mail is not received while an event is being handled");
  shards_->receive({port_.now_ns()},
                   {.event = [this](core::Event event) { post(std::move(event)); },
                    .request = [this](const core::Request& request) { post_mailed(request); },
                    .paused = [this](core::Pause pause) { deaf_time_.add(pause); },
                    .connection = [this](const core::ConnectionNews& news) { watch_connections_.note(news); }});
}

// While this node shuts down, it closes the connection instead of handling the request. Otherwise, the other shard
// would wait for the response for stop_drain_ms, and the broker would start to look for the new leader only after this
// time.
void Driver::post_mailed(const core::Request& request) {
  if (shutting_down_) net_->close_connection(request.connection, "this controller shuts down");
  else post_request(request);
}

void Driver::end_iteration(unsigned completions) {
  const MonoTime now{port_.now_ns()};
  if (shard_metrics_ != nullptr) shard_metrics_->loop.record(now.ns - iteration_begun_ns_);
  core::ShardLeases::Mail mail = leases_.end_iteration(completions, now);
  if (mail.contacts) post(std::move(*mail.contacts));
  if (mail.expired) report_expired(mail.expired->controller_epoch);
  for (core::Event& news : watch_connections_.take_news()) post(std::move(news));
  if (shards_ != nullptr) {
    for (core::LeasesExpired& expired : shards_->take_expired(completions, now, deaf_time_)) post(std::move(expired));
  }
  watch_connections_.begin_attempts();
  if (outcome_ == Outcome::running) retry_timer_.set_if_earlier(reads_.end_iteration());
  if (shards_ != nullptr && !shards_->flush()) retry_timer_.set_if_earlier(port_.now_ns() + mailbox_retry_ns);
  // While the shard still reads queued input, the loop never sleeps, so it needs no timer. A timer would even do harm,
  // because its completion would look like more input.
  if (!leases_.is_reading_queued_input()) lease_timer_.set(leases_.next_wake().ns);
}

void Driver::report_expired(Epoch controller_epoch) {
  core::DeafTime::Verdict verdict = deaf_time_.review(controller_epoch, leases_.leases().last_expired());
  for (const core::GrantLease& again : verdict.extended) leases_.apply(again);
  if (!verdict.expired.brokers.empty()) post(std::move(verdict.expired));
}

// Short steps of jobs follow each other directly, so that a queue of cheap requests does not need an iteration for
// each. But no heartbeat should wait for the status page, so the input is read after each step of a survey.
void Driver::on_node_timer() {
  const std::int64_t until_ns = port_.now_ns() + limits_.job_ns_per_iteration;
  for (std::size_t steps = 0; steps < limits_.steps_per_iteration; ++steps) {
    wants_tick_ = false;
    post(core::Tick{});
    if (!wants_tick_ || controller_.only_surveys() || port_.now_ns() >= until_ns) break;
  }
}

// --- events

// Renews the broker's lease as soon as a heartbeat has arrived, because the request itself may have to wait.
void Driver::on_arrived(const core::Request& request) {
  begin_iteration();
  if (shards_ != nullptr) shards_->touch(request);
  else leases_.touch(request, log_end_);
}

// Limits the memory of the controller's queue: while it is full, large requests stay in their connections.
bool Driver::must_wait(const core::Request& request, bool others_wait) {
  // Changes of ISRs must not wait behind the requests of users.
  if (request.api_key == messages::AlterPartitionRequest::api_key &&
      request.body.size() <= 64 * core::small_request_bytes)
    return false;
  return request.body.size() > core::small_request_bytes && (others_wait || controller_.queue_is_full());
}

// Answers steady heartbeats, and passes all other requests to the controller. Before it passes a heartbeat, it reports
// the renewed leases to the controller.
void Driver::on_request(const core::Request& request) {
  HAYWARD_ASSERT(!handling_event_, "no request arrives while an event is being handled");
  if (outcome_ != Outcome::running || shutting_down_) return;
  begin_iteration();
  if (const auto* answer = leases_.answer(request, {port_.now_ns()})) {
    heartbeat_pace_.reply(*net_, request.connection, *answer);
    return;
  }
  if (request.api_key == core::broker_heartbeat_api_key) {
    if (std::optional<core::BrokerContacts> contacts = leases_.take_contacts()) post(std::move(*contacts));
  }
  post_request(request);
}

void Driver::post_request(core::Request request) {
  request.host_is_busy = spent_on_requests_ns_ >= limits_.request_ns_per_iteration;
  const std::int64_t begun_ns = port_.now_ns();
  post(std::move(request));
  spent_on_requests_ns_ += port_.now_ns() - begun_ns;
}

void Driver::post(core::Event event) {
  if (!handling_event_) begin_iteration();
  if (outcome_ != Outcome::running || shutting_down_) return;
  if (handling_event_) {
    waiting_events_.push_back(std::move(event));
    return;
  }
  handling_event_ = true;
  handle(event);
  handle_waiting();
  handling_event_ = false;
}

void Driver::handle_waiting() {
  while (!waiting_events_.empty()) {
    const core::Event next = std::move(waiting_events_.front());
    waiting_events_.pop_front();
    handle(next);
  }
}

void Driver::handle(const core::Event& event) {
  if (outcome_ != Outcome::running || shutting_down_) return;
  if (const auto* closed = std::get_if<core::ConnectionClosed>(&event)) reads_.forget(closed->connection);
  if (const auto* request = std::get_if<core::Request>(&event)) reads_.note_sender(*request);
  const Time at = now();
  if (controller_metrics_ != nullptr) step_meter_.begin(at.mono.ns);
  controller_.step(at, event, effects_);
  carry_out();
  if (controller_metrics_ == nullptr) return;
  if (const auto* request = std::get_if<core::Request>(&event)) {
    controller_metrics_->event_wait.record(at.mono - request->arrival);
  }
  const std::int64_t duration_ns = port_.now_ns() - at.mono.ns;
  controller_metrics_->event_work.record(duration_ns);
  step_meter_.end(duration_ns, *controller_metrics_);
}

void Driver::stop() { post(core::Stop{}); }

// --- effects

void Driver::carry_out() {
  for (core::Effect& effect : effects_) {
    if (outcome_ != Outcome::running) break;
    carry_out(effect);
  }
  effects_.clear();
}

void Driver::carry_out(core::Effect& effect) {
  if (batch_times_) batch_times_->note(effect, port_.now_ns());
  if (const auto* access = std::get_if<core::PublishClusterAccess>(&effect)) watch_connections_.set_access(*access);
  if (const auto* reset = std::get_if<core::ResetLeases>(&effect)) deaf_time_.leases_reset(*reset, {port_.now_ns()});
  if (shards_ != nullptr ? shards_->send(effect) : leases_.apply(effect)) return;
  std::visit(core::Overloaded{
                 [&](core::Append& append) {
                   set_log_end(Offset{append.batch->last.value + 1});
                   log_->append(std::move(append.batch));
                 },
                 [&](core::PersistQuorumState& persist) { log_->persist_quorum_state(persist.state, persist.token); },
                 [&](core::Truncate& truncate) {
                   set_log_end(truncate.end);
                   log_->truncate(truncate.end);
                 },
                 [&](core::Reply& reply) { net_->reply(reply.connection, std::move(reply.bytes)); },
                 [&](core::ReplyWithRecords& reply) { reads_.add(std::move(reply)); },
                 [&](core::ReplyWithSnapshotBytes& reply) { reads_.add(std::move(reply)); },
                 [&](core::CloseConnection& close) { net_->close_connection(close.connection, close.reason); },
                 [&](core::SendToPeer& send) { send_to_peer(send); },
                 [&](core::WatchBroker& watch) { watch_connections_.carry_out(std::move(watch)); },
                 [&](core::ProbeBrokers& round) {
                   if (probes_ != nullptr) probes_->probe(std::move(round));
                 },
                 [&](core::WriteSnapshot& snapshot) { log_->write_snapshot(std::move(snapshot)); },
                 [&](core::WriteSnapshotPart& part) {
                   log_end_ = part.last ? part.id.end : log_end_;
                   log_->write_snapshot_part(std::move(part));
                 },
                 [&](core::ArmTimer& timer) {
                   wants_tick_ = timer.at.ns <= port_.now_ns();
                   node_timer_.set(timer.at.ns);
                 },
                 [&](core::LogLine& line) { log_line_(line.level, line.text); },
                 [&](core::Fail& failure) { fail(std::move(failure.reason)); },
                 [&](core::Stopped&) { shut_down(); },
                 [](core::ShardEffect auto&) { HAYWARD_ASSERT(false, "the shards have carried out this effect"); },
             },
             effect);
}

void Driver::send_to_peer(core::SendToPeer& send) {
  if (peers_ != nullptr) return peers_->send(std::move(send));
  post(core::PeerReply{.peer = send.peer,
                       .api_key = send.api_key,
                       .api_version = send.api_version,
                       .token = send.token,
                       .failed = true,
                       .refused = false,
                       .highest_version = -1,
                       .body = {}});
}

void Driver::set_log_end(Offset end) {
  log_end_ = end;
  if (shards_ != nullptr) shards_->set_log_end(end);
}

// --- shutdown and failure

void Driver::shut_down() {
  if (std::exchange(shutting_down_, true)) return;
  if (peers_ != nullptr) peers_->stop();
  if (probes_ != nullptr) probes_->stop();
  watch_connections_.stop();
  reads_.stop();
  net_->stop([this] {
    log_->close([this] {
      if (outcome_ == Outcome::running) outcome_ = Outcome::stopped;
    });
  });
}

void Driver::fail(std::string reason) {
  if (outcome_ != Outcome::running) return;
  outcome_ = Outcome::failed;
  failure_ = std::move(reason);
  log_line_(core::LogLevel::error, failure_);
}

}  // namespace hayward::driver
