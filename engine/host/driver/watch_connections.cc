// See watch_connections.h.
#include "engine/host/driver/watch_connections.h"

#include <memory>
#include <utility>

#include "engine/core/shards/broker_connections.h"

namespace hayward::driver {
namespace {

// A standby that starts wants thousands of connections at once, but no vote should wait for them.
constexpr int attempts_at_once = 8;
constexpr std::int64_t between_attempts_ns = ms_to_ns(2);

}  // namespace

NetEvents with_connection_news(NetEvents events, std::function<bool(const core::Request&)> allows,
                               const std::function<void(const core::ConnectionNews&)>& tell) {
  const auto connections = std::make_shared<core::BrokerConnections>();
  const auto note = [connections, is_allowed = std::move(allows), tell](const core::Request& request) {
    if (!connections->may_be_news(request) || !is_allowed(request)) return;
    if (const auto news = connections->note(request)) tell(*news);
  };
  const auto end = [connections, tell](core::ConnectionId connection) {
    if (const auto news = connections->closed(connection)) tell(*news);
  };
  events.request = [note, next = std::move(events.request)](const core::Request& request) {
    note(request);
    next(request);
  };
  events.closed = [end, next = std::move(events.closed)](core::ConnectionId connection) {
    end(connection);
    next(connection);
  };
  if (!events.owner) return events;
  // A connection that moves is a sign of life now, even if its new shard is slow. It gets another id there.
  events.owner = [note, end, next = std::move(events.owner)](const core::Request& request) {
    const std::optional<std::uint16_t> shard = next(request);
    if (shard) {
      note(request);
      end(request.connection);
    }
    return shard;
  };
  return events;
}

WatchConnections::WatchConnections(ring::Port& port, const Settings& settings)
    : max_connections_(settings.max_watch_connections),
      owner_{.port = port,
             .session_ns = ms_to_ns(settings.session_timeout_ms),
             .tell = [this](const core::WatchNews& news) { note_state(news); },
             .due =
                 [this](WatchConnection& connection) {
                   due_.insert(ended_.contains(connection.broker()) ? due_.begin() : due_.end(), connection.broker());
                 }},
      timer_(port, [](void*) {}, this) {}

NetEvents WatchConnections::watch(NetEvents events) {
  if (max_connections_ == 0) return events;
  return with_connection_news(
      std::move(events), [this](const core::Request& request) { return access_.allows(request); },
      [this](const core::ConnectionNews& news) { note(news); });
}

void WatchConnections::carry_out(core::WatchBroker&& watch) {
  const NodeId id = watch.broker.id;
  if (auto old = connections_.extract(id)) retire(std::move(old.mapped()));
  if (watch.ports.empty() || max_connections_ == 0) return;
  connections_.emplace(id, std::make_unique<WatchConnection>(owner_, std::move(watch)));
  due_.push_back(id);
}

void WatchConnections::retire(std::unique_ptr<WatchConnection> connection) {
  std::erase(due_, connection->broker());
  ended_.erase(connection->broker());
  std::erase_if(news_, [&](const core::Event& event) {
    const auto* news = std::get_if<core::WatchNews>(&event);
    return news != nullptr && news->broker.id == connection->broker();
  });
  connection->retire();
  retired_.push_back(std::move(connection));
}

void WatchConnections::note_state(const core::WatchNews& news) {
  using State = core::WatchNews::State;
  if (news.state == State::closed || news.state == State::silent) ended_.insert(news.broker.id);
  else ended_.erase(news.broker.id);
  news_.emplace_back(news);
}

// A connection that has ended needs its socket for the next attempt, so no waiting broker may take it.
bool WatchConnections::may_attempt() const {
  return !due_.empty() && owner_.sockets + (ended_.contains(due_.front()) ? 0 : ended_.size()) < max_connections_;
}

void WatchConnections::begin_attempts() {
  while (!retired_.empty() && retired_.front()->quiet()) retired_.pop_front();
  if (!may_attempt()) return;
  const std::int64_t now_ns = owner_.port.now_ns();
  if (now_ns >= next_attempts_ns_) {
    next_attempts_ns_ = now_ns + between_attempts_ns;
    for (int i = 0; i < attempts_at_once && may_attempt(); ++i) {
      connections_.at(due_.front())->attempt();
      due_.pop_front();
    }
  }
  if (!due_.empty()) timer_.set(next_attempts_ns_);
}

void WatchConnections::stop() {
  due_.clear();
  for (auto& [id, connection] : std::exchange(connections_, {})) retire(std::move(connection));
}

}  // namespace hayward::driver
