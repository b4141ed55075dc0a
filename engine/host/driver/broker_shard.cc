// See broker_shard.h.
#include "engine/host/driver/broker_shard.h"

#include <algorithm>
#include <string>
#include <utility>

#include "engine/core/shards/lease_updates.h"
#include "engine/core/shards/shard_of_broker.h"
#include "engine/host/driver/route.h"
#include "engine/host/driver/watch_connections.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/runtime/assert.h"

namespace hayward::driver {
namespace {

// The interval at which a shard reports the fetches of observers to the controller. An early fence waits for them.
constexpr std::int64_t contacts_interval_ns = ms_to_ns(20);

}  // namespace

BrokerShard::BrokerShard(ring::Port& port, const Settings& settings, std::uint16_t index, ShardLink& link,
                         const SharedLogEnd& log_end, std::function<void()> wake_controller, LogLine log_line)
    : port_(port),
      settings_(settings),
      index_(index),
      link_(link),
      log_end_(log_end),
      log_line_(std::move(log_line)),
      leases_(settings.session_timeout_ms, settings.fetch_timeout_ms, MonoTime{port.now_ns()}),
      heartbeat_pace_(port, settings),
      fetches_(leases_.leases(), settings.limits),
      observers_reported_at_{port.now_ns()},
      outbox_(link.to_controller, std::move(wake_controller)),
      lease_timer_(
          port, [](void*) {}, this),
      fetch_timer_(
          port, [](void*) {}, this),
      retry_timer_(port, [](void*) {}, this) {}

NetEvents BrokerShard::net_events() {
  NetEvents events{
      .arrived = [this](const core::Request& request) { on_arrived(request); },
      .request = [this](const core::Request& request) { on_request(request); },
      .closed =
          [this](core::ConnectionId connection) {
            fetches_.forget(connection);
            outbox_.send(core::ConnectionClosed{connection});
          },
      .owner = [this](const core::Request& request) { return owner_of(request, index_, settings_.shards); },
      .handed_over = [this](Handover&& handover) { outbox_.send(std::move(handover)); },
      .moved_connection_closed =
          [this](const core::ClientAddress& address) { outbox_.send(HandedOverEnded{address}); }};
  if (settings_.max_watch_connections == 0) return events;
  return with_connection_news(
      std::move(events), [this](const core::Request& request) { return leases_.allows(request); },
      [this](const core::ConnectionNews& news) { outbox_.send(news); });
}

// --- the loop

void BrokerShard::run_once(bool wait) {
  iteration_begun_ = false;
  const bool busy = leases_.is_reading_queued_input() || !link_.to_shard.empty() || !mailed_records_.empty();
  const unsigned completions = port_.run_once(wait && !busy);
  begin_iteration();
  end_iteration(completions);
}

// Must run before anything else in a loop iteration. A pause must be reported before the leases that have expired in
// it. The controller's mail must be applied before a heartbeat is answered, because the response must follow all
// decisions that the controller made before the heartbeat arrived.
void BrokerShard::begin_iteration() {
  if (std::exchange(iteration_begun_, true)) return;
  iteration_begun_ns_ = port_.now_ns();
  const std::optional<core::Pause> pause = leases_.begin_iteration({iteration_begun_ns_});
  if (pause) outbox_.send(*pause);
  if (pause && leases_.leases().size() > 0) {
    const std::string ms = std::to_string(pause->length_ns() / 1'000'000);
    log_line_(core::LogLevel::warn, "shard " + std::to_string(index_) + " was paused for " + ms +
                                        " ms; extended all broker sessions by " + ms + " ms");
  }
  ToShard mail;
  while (link_.to_shard.pop(mail)) receive(mail);
}

void BrokerShard::end_iteration(unsigned completions) {
  const MonoTime end = now();
  if (settings_.shard_metrics != nullptr) settings_.shard_metrics[index_].loop.record(end.ns - iteration_begun_ns_);
  core::ShardLeases::Mail mail = leases_.end_iteration(completions, end);
  if (mail.contacts) outbox_.send(std::move(*mail.contacts));
  if (mail.expired) outbox_.send(MailedExpiry{mail.expired->controller_epoch, leases_.leases().last_expired()});
  answer_due_fetches();
  send_mailed_records();
  if (now() - observers_reported_at_ >= contacts_interval_ns || fetches_.has_awaited_contact()) report_observers();
  if (fetches_.has_contacts()) retry_timer_.set_if_earlier((observers_reported_at_ + contacts_interval_ns).ns);
  if (!outbox_.flush()) retry_timer_.set_if_earlier(port_.now_ns() + mailbox_retry_ns);
  // While the shard still reads queued input, the loop never sleeps, so it needs no timer. A timer would even do harm,
  // because its completion would look like more input.
  if (!leases_.is_reading_queued_input()) lease_timer_.set(leases_.next_wake().ns);
}

// While the controller seems dead, waiting fetches get no response at all, so that the observers notice that their
// leader is gone.
void BrokerShard::answer_due_fetches() {
  const MonoTime at = now();
  if (!leases_.controller_is_alive(at)) return;
  core::ObserverFetches::Answers answers;
  fetches_.answer_due(at, answers);
  send(std::move(answers));
  if (!leases_.is_reading_queued_input()) fetch_timer_.set(std::max(at, fetches_.next_deadline()).ns);
}

// Shard 0 only names the bytes, so it can answer thousands of brokers while this shard sends a few of the responses.
// Heartbeats must not wait for all of them.
void BrokerShard::send_mailed_records() {
  const core::WorkLimits& limits = settings_.limits;
  std::size_t count = 0, bytes = 0;
  for (; !mailed_records_.empty() && count < limits.fetches_per_slice && bytes < limits.fetch_bytes_per_slice;
       ++count) {
    LogBytesReply& reply = mailed_records_.front();
    bytes += reply.slice.size();
    net_->reply_with_log_bytes(reply.connection, std::move(reply.head), std::move(reply.slice), std::move(reply.tail),
                               reply.compact_length);
    mailed_records_.pop_front();
  }
}

void BrokerShard::report_observers() {
  observers_reported_at_ = now();
  if (auto contacts = fetches_.take_contacts()) outbox_.send(std::move(*contacts));
}

// --- input from connections

// Renews the broker's lease as soon as a heartbeat has arrived, because the request itself may have to wait.
void BrokerShard::on_arrived(const core::Request& request) {
  begin_iteration();
  if (request.api_key != core::broker_heartbeat_api_key) return;
  const auto head = core::read_heartbeat_head(request.body);
  if (!head) return;
  if (core::shard_of_broker(head->broker.id, settings_.shards) == index_) leases_.touch(request, log_end());
  else if (leases_.allows(request)) outbox_.send(Touch{head->broker, head->metadata_offset, request.arrival});
}

void BrokerShard::on_request(const core::Request& request) {
  begin_iteration();
  if (const auto* answer = leases_.answer(request, now())) {
    heartbeat_pace_.reply(*net_, request.connection, *answer);
    return;
  }
  if (request.api_key == messages::FetchRequest::api_key) {
    const MonoTime at = now();
    core::ObserverFetches::Answers answers;
    if (leases_.controller_is_alive(at) && leases_.allows(request) &&
        fetches_.take(request, log_end(), {at, port_.wall_ms()}, answers)) {
      return send(std::move(answers));
    }
    report_observers();
  }
  if (request.api_key == core::broker_heartbeat_api_key) {
    if (auto contacts = leases_.take_contacts()) outbox_.send(std::move(*contacts));
  }
  outbox_.send(MailedRequest(request));
}

// --- mail from shard 0

void BrokerShard::receive(ToShard& mail) {
  if (auto* effect = std::get_if<core::Effect>(&mail)) {
    carry_out(*effect);
  } else if (auto* slice = std::get_if<LogBytesReply>(&mail)) {
    mailed_records_.push_back(std::move(*slice));
  } else if (const auto* committed = std::get_if<CommittedBatches>(&mail)) {
    core::ObserverFetches::Answers answers;
    fetches_.publish(committed->news, committed->begin, committed->batches, answers);
    send(std::move(answers));
  } else if (const auto* touch = std::get_if<Touch>(&mail)) {
    leases_.touch(touch->broker, touch->metadata_offset, log_end(), touch->arrival);
  } else if (auto* handover = std::get_if<Handover>(&mail)) {
    net_->adopt(std::move(*handover));
  } else if (const auto* cut = std::get_if<CutOff>(&mail)) {
    net_->cut_off(cut->connection);
  } else if (std::holds_alternative<StopNet>(mail)) {
    net_->stop([this] { outbox_.send(NetStopped{}); });
  }
}

void BrokerShard::send(core::ObserverFetches::Answers&& answers) {
  for (core::ObserverFetches::Answer& answer : answers) {
    if (answer.records.parts.empty()) {
      net_->reply(answer.connection, std::move(answer.head));
      continue;
    }
    net_->reply_with_log_bytes(answer.connection, std::move(answer.head), std::move(answer.records),
                               std::move(answer.tail),
                               /*compact_length=*/true);
  }
}

void BrokerShard::carry_out(core::Effect& effect) {
  if (leases_.apply(effect)) return;
  if (auto* reply = std::get_if<core::Reply>(&effect)) {
    net_->reply(reply->connection, std::move(reply->bytes));
  } else if (auto* close = std::get_if<core::CloseConnection>(&effect)) {
    net_->close_connection(close->connection, close->reason);
  } else {
    HAYWARD_ASSERT(false, "an effect that is not for this shard");
  }
}

}  // namespace hayward::driver
