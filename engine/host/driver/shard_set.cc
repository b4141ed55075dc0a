// See shard_set.h.
#include "engine/host/driver/shard_set.h"

#include <algorithm>
#include <utility>

#include "engine/core/shards/lease_updates.h"
#include "engine/core/shards/observer_fetches.h"
#include "engine/core/shards/shard_of_broker.h"
#include "engine/host/driver/route.h"
#include "schemas/messages/fetch_request.h"

namespace hayward::driver {

ShardSet::ShardSet(const Settings& settings, std::vector<Other> others, SharedLogEnd& log_end)
    : settings_(settings),
      others_(std::move(others)),
      log_end_(log_end),
      remote_heartbeats_(settings.session_timeout_ms),
      waiting_expiries_(others_.size()) {
  for (const Other& other : others_) {
    outboxes_.push_back(std::make_unique<Sender>(other.link.to_shard, other.wake));
  }
}

ShardSet::Sender& ShardSet::owner(NodeId broker) { return sender(core::shard_of_broker(broker, settings_.shards)); }

// --- sending

bool ShardSet::send(const core::Effect& effect) {
  if (const auto* append = std::get_if<core::Append>(&effect); append != nullptr && leader_) {
    uncommitted_.push_back(append->batch);
  }
  return core::carry_out_shard_effect(
      effect, core::Overloaded{
                  [&](const core::GrantLease& grant) { owner(grant.broker.id).send(grant); },
                  [&](const core::DropLease& drop) { owner(drop.broker).send(drop); },
                  [&](const core::PublishBroker& publish) { owner(publish.broker.id).send(publish); },
                  [&](const core::WithdrawBroker& withdraw) { owner(withdraw.broker).send(withdraw); },
                  [&](const core::PublishClusterAccess& access) {
                    access_.replace(access.rules);
                    to_all(effect);
                  },
                  [&](const core::PublishLog& news) { publish_log(news); },
                  [&](const core::ResetLeases&) { to_all(effect); },
                  [&](const core::SignOfLife&) { to_all(effect); },
              });
}

void ShardSet::publish_log(const core::PublishLog& news) {
  CommittedBatches mail{.news = news, .begin = Offset{log_end_.load(std::memory_order_relaxed)}, .batches = {}};
  if (!news.leader || !leader_ || news.leader->epoch != leader_->epoch) uncommitted_.clear();
  leader_ = news.leader;
  while (!uncommitted_.empty() && uncommitted_.front()->last < news.high_watermark) {
    mail.batches.push_back(std::move(uncommitted_.front()));
    uncommitted_.pop_front();
  }
  for (const auto& outbox : outboxes_) outbox->send(mail);
}

std::optional<std::uint16_t> ShardSet::owner_of(const core::Request& request) {
  const std::optional<std::uint16_t> owner = request.api_key == messages::FetchRequest::api_key
                                                 ? owner_of_fetch(request)
                                                 : driver::owner_of(request, 0, settings_.shards);
  // Move a connection to another shard only if its client has the rights of a broker. The other shard passes most
  // requests of the connection on to shard 0, where the time limit for requests in one loop iteration does not apply to
  // them. So a client without these rights could overload shard 0.
  return owner && access_.allows(request) ? owner : std::nullopt;
}

std::optional<std::uint16_t> ShardSet::owner_of_fetch(const core::Request& request) const {
  if (!leader_) return std::nullopt;
  const std::optional<NodeId> replica = core::fetching_replica(request);
  if (!replica || *replica < NodeId{0} || std::ranges::binary_search(leader_->voters, *replica)) return std::nullopt;
  return core::shard_of_broker(*replica, settings_.shards);
}

void ShardSet::to_all(const core::Effect& effect) {
  for (const auto& outbox : outboxes_) outbox->send(effect);
}

void ShardSet::touch(const core::Request& request) {
  if (request.api_key != core::broker_heartbeat_api_key || !access_.allows(request)) return;
  if (const auto head = core::read_heartbeat_head(request.body)) {
    touch(Touch{head->broker, head->metadata_offset, request.arrival});
  }
}

void ShardSet::touch(const Touch& touch) {
  remote_heartbeats_.record(touch.broker, touch.metadata_offset, touch.arrival);
  owner(touch.broker.id).send(touch);
}

void ShardSet::hand_over(Handover&& handover) { sender(handover.to).send(std::move(handover)); }

bool ShardSet::flush() {
  bool all = true;
  for (const auto& outbox : outboxes_) all = outbox->flush() && all;
  return all;
}

void ShardSet::reply(core::ConnectionId connection, Buffer bytes) {
  if (connection.shard == 0) return net_->reply(connection, std::move(bytes));
  sender(connection.shard).send(core::Reply{connection, std::move(bytes)});
}

void ShardSet::reply_with_log_bytes(core::ConnectionId connection, Buffer head, LogBytes slice, Buffer tail,
                                    bool compact_length) {
  if (connection.shard == 0) {
    return net_->reply_with_log_bytes(connection, std::move(head), std::move(slice), std::move(tail), compact_length);
  }
  sender(connection.shard)
      .send(LogBytesReply{connection, std::move(head), std::move(slice), std::move(tail), compact_length});
}

void ShardSet::close_connection(core::ConnectionId connection, const std::string& reason) {
  if (connection.shard == 0) return net_->close_connection(connection, reason);
  sender(connection.shard).send(core::CloseConnection{connection, reason});
}

void ShardSet::cut_off(core::ConnectionId connection) {
  if (connection.shard == 0) return net_->cut_off(connection);
  sender(connection.shard).send(CutOff{connection});
}

void ShardSet::stop(std::function<void()> done) {
  stopped_ = std::move(done);
  nets_running_ = 1 + others_.size();
  for (const auto& outbox : outboxes_) outbox->send(StopNet{});
  net_->stop([this] { net_stopped(); });
}

void ShardSet::net_stopped() {
  if (--nets_running_ == 0) std::exchange(stopped_, nullptr)();
}

// --- receiving

void ShardSet::receive(MonoTime now, const Receiver& to) {
  for (std::size_t i = 0; i < others_.size(); ++i) {
    ToController mail;
    while (!waiting_expiries_[i] && others_[i].link.to_controller.pop(mail))
      receive_one(mail, to, waiting_expiries_[i], now);
  }
}

void ShardSet::receive_one(ToController& mail, const Receiver& to, std::optional<WaitingExpiry>& waiting,
                           MonoTime now) {
  if (const auto* request = std::get_if<MailedRequest>(&mail)) {
    to.request(request->view());
  } else if (auto* contacts = std::get_if<core::BrokerContacts>(&mail)) {
    to.event(std::move(*contacts));
  } else if (auto* observers = std::get_if<core::ObserverContacts>(&mail)) {
    to.event(std::move(*observers));
  } else if (auto* expiry = std::get_if<MailedExpiry>(&mail)) {
    const std::int64_t session_ns = ms_to_ns(settings_.session_timeout_ms);
    waiting = WaitingExpiry{.mail = std::move(*expiry),
                            .drain = now - last_iteration_end_ > session_ns / 64,
                            .until = now + session_ns / 4};
  } else if (const auto* pause = std::get_if<core::Pause>(&mail)) {
    to.paused(*pause);
  } else if (const auto* closed = std::get_if<core::ConnectionClosed>(&mail)) {
    to.event(*closed);
  } else if (const auto* news = std::get_if<core::ConnectionNews>(&mail)) {
    to.connection(*news);
  } else if (const auto* touched = std::get_if<Touch>(&mail)) {
    touch(*touched);
  } else if (auto* handover = std::get_if<Handover>(&mail)) {
    hand_over(std::move(*handover));
  } else if (const auto* ended = std::get_if<HandedOverEnded>(&mail)) {
    net_->moved_connection_closed(ended->address);
  } else if (std::holds_alternative<NetStopped>(mail)) {
    net_stopped();
  }
}

bool ShardSet::has_expired_leases_to_report() const {
  return std::any_of(waiting_expiries_.begin(), waiting_expiries_.end(),
                     [](const auto& waiting) { return waiting.has_value(); });
}

bool ShardSet::has_mail() const {
  return std::any_of(others_.begin(), others_.end(),
                     [](const Other& other) { return !other.link.to_controller.empty(); });
}

std::vector<core::LeasesExpired> ShardSet::take_expired(unsigned completions, MonoTime now,
                                                        const core::DeafTime& deaf_time) {
  std::vector<core::LeasesExpired> ready;
  for (std::optional<WaitingExpiry>& waiting : waiting_expiries_) {
    if (!waiting || std::exchange(waiting->just_arrived, false)) continue;
    if (waiting->drain && completions > 0 && now < waiting->until) continue;
    for (core::LeaseTable::Lease& lease : waiting->mail.leases) remote_heartbeats_.update(lease);
    core::DeafTime::Verdict verdict = deaf_time.review(waiting->mail.controller_epoch, waiting->mail.leases);
    for (const core::GrantLease& again : verdict.extended) send(again);
    if (!verdict.expired.brokers.empty()) ready.push_back(std::move(verdict.expired));
    waiting.reset();
  }
  last_iteration_end_ = now;
  return ready;
}

}  // namespace hayward::driver
