// See broker_lines.h.
#include "engine/host/driver/broker_lines.h"

#include <memory>
#include <utility>

#include "engine/core/shards/broker_connections.h"

namespace hayward::driver {
namespace {

// A standby that starts wants thousands of lines at once, but no vote should wait for them.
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
  const auto end = [connections, tell](core::ConnectionId connection, bool by_peer) {
    if (const auto news = connections->closed(connection, by_peer)) tell(*news);
  };
  events.request = [note, next = std::move(events.request)](const core::Request& request) {
    note(request);
    next(request);
  };
  events.closed_by_peer = [end](core::ConnectionId connection) { end(connection, true); };
  events.closed = [end, next = std::move(events.closed)](core::ConnectionId connection) {
    end(connection, false);
    next(connection);
  };
  if (!events.owner) return events;
  // A connection that moves is a sign of life now, even if its new shard is slow. It gets another id there.
  events.owner = [note, end, next = std::move(events.owner)](const core::Request& request) {
    const std::optional<std::uint16_t> shard = next(request);
    if (shard) {
      note(request);
      end(request.connection, false);
    }
    return shard;
  };
  return events;
}

BrokerLines::BrokerLines(ring::Port& port, const Settings& settings)
    : max_lines_(settings.max_lines),
      owner_{.port = port,
             .session_ns = ms_to_ns(settings.session_timeout_ms),
             .tell = [this](const core::LineNews& news) { note_line(news); },
             .due =
                 [this](BrokerLine& line) {
                   due_.insert(ended_.contains(line.broker()) ? due_.begin() : due_.end(), line.broker());
                 }},
      timer_(port, [](void*) {}, this) {}

NetEvents BrokerLines::watch(NetEvents events) {
  if (max_lines_ == 0) return events;
  return with_connection_news(
      std::move(events), [this](const core::Request& request) { return access_.allows(request); },
      [this](const core::ConnectionNews& news) { note(news); });
}

void BrokerLines::carry_out(core::WatchBroker&& watch) {
  const NodeId id = watch.broker.id;
  if (auto old = lines_.extract(id)) retire(std::move(old.mapped()));
  if (watch.ports.empty() || max_lines_ == 0) return;
  lines_.emplace(id, std::make_unique<BrokerLine>(owner_, std::move(watch)));
  due_.push_back(id);
}

void BrokerLines::retire(std::unique_ptr<BrokerLine> line) {
  std::erase(due_, line->broker());
  ended_.erase(line->broker());
  std::erase_if(news_, [&](const core::Event& event) {
    const auto* news = std::get_if<core::LineNews>(&event);
    return news != nullptr && news->broker.id == line->broker();
  });
  line->retire();
  retired_.push_back(std::move(line));
}

void BrokerLines::note_line(const core::LineNews& news) {
  using State = core::LineNews::State;
  if (news.state == State::closed || news.state == State::silent) ended_.insert(news.broker.id);
  else ended_.erase(news.broker.id);
  news_.emplace_back(news);
}

// A line that has ended needs its socket for the next attempt, so no waiting broker may take it.
bool BrokerLines::may_attempt() const {
  return !due_.empty() && owner_.sockets + (ended_.contains(due_.front()) ? 0 : ended_.size()) < max_lines_;
}

void BrokerLines::begin_attempts() {
  while (!retired_.empty() && retired_.front()->quiet()) retired_.pop_front();
  if (!may_attempt()) return;
  const std::int64_t now_ns = owner_.port.now_ns();
  if (now_ns >= next_attempts_ns_) {
    next_attempts_ns_ = now_ns + between_attempts_ns;
    for (int i = 0; i < attempts_at_once && may_attempt(); ++i) {
      lines_.at(due_.front())->attempt();
      due_.pop_front();
    }
  }
  if (!due_.empty()) timer_.set(next_attempts_ns_);
}

void BrokerLines::stop() {
  due_.clear();
  for (auto& [id, line] : std::exchange(lines_, {})) retire(std::move(line));
}

}  // namespace hayward::driver
