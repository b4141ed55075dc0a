// See server.h. This file manages the slots of the connections, closes idle connections, and stops the server.
#include "net/inbound/server.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "net/inbound/server_impl.h"

namespace hayward::net {

void Server::Impl::adopt(driver::Handover&& handover) {
  Connection& connection = take_free_connection();
  connection.adopt(std::move(handover));
  share_buffered_bytes();
  if (stopping) connection.stop();
}

// Returns a connection object in a slot that was free.
Connection& Server::Impl::take_free_connection() {
  if (free_slots.empty()) {
    free_slots.push_back(static_cast<std::uint32_t>(slots.size()));
    slots.push_back(std::make_unique<Connection>(*this, free_slots.back()));
  }
  Connection& connection = *slots[free_slots.back()];
  free_slots.pop_back();
  ++stats.connections;
  note_connections();
  by_activity.push_back(&connection);
  connection.idle_entry = std::prev(by_activity.end());
  on_active(connection);
  return connection;
}

Connection* Server::Impl::find(core::ConnectionId id) {
  if (id.slot >= slots.size() || slots[id.slot]->id() != id) return nullptr;
  return slots[id.slot].get();
}

// --- callbacks of the connections

void Server::Impl::on_active(Connection& connection) {
  connection.active_ns = port.now_ns();
  by_activity.splice(by_activity.end(), by_activity, connection.idle_entry);
  timer.set_if_earlier(connection.active_ns + ms_to_ns(config.idle_ms));
}

// The timer expires in a millisecond, and on_timer() then handles the postponed request. Before that, the
// server receives all bytes that have arrived.
void Server::Impl::on_postponed(Connection& connection) {
  postponed.push_back(connection.id());
  timer.set_if_earlier(port.now_ns() + ms_to_ns(1));
}

void Server::Impl::on_closing(Connection& connection, CloseReason reason, const std::string& detail) {
  ++stats.closed[static_cast<std::size_t>(reason)];
  report.closed(port.now_ns(), reason, connection.address(), detail);
  by_activity.erase(connection.idle_entry);
  if (!admission.remove(connection.fd())) count_listener(connection.listener(), -1);
  if (connection.adopted()) events.moved_connection_closed(connection.address());
  else admission.closed(connection.address());
}

void Server::Impl::on_leaving(Connection& connection) {
  by_activity.erase(connection.idle_entry);
  if (!connection.adopted()) ++connections_moved;
}

void Server::Impl::on_released(Connection& connection) {
  share_buffered_bytes();
  --stats.connections;
  note_connections();
  free_slots.push_back(connection.id().slot);
  update_accepting();
  finish_stop();
}

// --- timer

void Server::Impl::on_timer() {
  const std::int64_t now_ns = port.now_ns();
  resume_postponed();
  close_idle(now_ns);
  if (accept_again_ns <= now_ns) accept_again_ns = 0;
  if (stop_by_ns <= now_ns) {
    stop_by_ns = INT64_MAX;
    for (const auto& connection : slots) connection->close(CloseReason::stopping);
  }
  arm();
  update_accepting();  // it may need the timer earlier
}

// A connection is not idle while its request waits for a response from this server.
void Server::Impl::close_idle(std::int64_t now_ns) {
  while (!by_activity.empty() && by_activity.front()->active_ns + ms_to_ns(config.idle_ms) <= now_ns) {
    Connection& connection = *by_activity.front();
    if (connection.awaiting_reply()) on_active(connection);
    else connection.close_at_limit(Limit::idle_time, CloseReason::idle);
  }
}

// If a request must be postponed again, the requests behind it in the list must also wait, so that their order stays
// the same.
void Server::Impl::resume_postponed() {
  for (const core::ConnectionId id : std::exchange(postponed, {})) {
    if (Connection* connection = find(id)) connection->resume();
  }
}

void Server::Impl::arm() {
  std::int64_t next_ns = postponed.empty() ? stop_by_ns : port.now_ns() + ms_to_ns(1);
  if (!by_activity.empty()) next_ns = std::min(next_ns, by_activity.front()->active_ns + ms_to_ns(config.idle_ms));
  if (accept_again_ns != 0) next_ns = std::min(next_ns, accept_again_ns);
  timer.set(next_ns);
}

// --- stopping

void Server::Impl::stop(std::function<void()> done) {
  stopping = true;
  admission.stop();
  stopped = std::move(done);
  stop_by_ns = port.now_ns() + ms_to_ns(config.stop_drain_ms);
  for (const auto& acceptor : acceptors) acceptor->close();
  admit_arrivals();
  if (handshakes != nullptr) handshakes->stop([this] { finish_stop(); });
  for (const auto& connection : slots) connection->stop();
  arm();
  finish_stop();
}

void Server::Impl::finish_stop() {
  if (!stopping || !stopped || stats.connections > 0) return;
  for (const auto& acceptor : acceptors) {
    if (!acceptor->is_closed()) return;
  }
  if (handshakes != nullptr && !handshakes->quiet()) return;
  stop_by_ns = INT64_MAX;
  std::exchange(stopped, nullptr)();
}

// --- the public functions

Server::Server(ring::Port& port, const ServerConfig& config, std::span<const core::ServedApi> apis,
               driver::NetEvents events, LogLine log)
    : impl_(std::make_unique<Impl>(port, config, apis, std::move(events), std::move(log))) {}

Server::~Server() = default;

void Server::listen(std::vector<OpenListener> listeners, Voters voters) {
  impl_->voters = std::move(voters);
  for (OpenListener& listener : listeners) impl_->listen(std::move(listener));
}

void Server::reply(core::ConnectionId connection, Buffer bytes) {
  if (Connection* c = impl_->find(connection)) c->reply(std::move(bytes));
}

void Server::reply_with_copy(core::ConnectionId connection, Bytes bytes) {
  if (Connection* c = impl_->find(connection)) c->reply_with_copy(bytes);
}

void Server::reply_with_log_bytes(core::ConnectionId connection, Buffer head, driver::LogBytes slice, Buffer tail,
                                  bool compact_length) {
  if (Connection* c = impl_->find(connection)) {
    c->reply(std::move(head), std::move(slice), std::move(tail), compact_length);
  }
}

void Server::close_connection(core::ConnectionId connection, const std::string& reason) {
  if (Connection* c = impl_->find(connection)) c->refuse(reason);
}

void Server::cut_off(core::ConnectionId connection) {
  if (Connection* c = impl_->find(connection)) c->close_at_limit(Limit::response_memory, CloseReason::unread_response);
}

void Server::adopt(driver::Handover&& handover) { impl_->adopt(std::move(handover)); }

void Server::moved_connection_closed(const core::ClientAddress& address) {
  --impl_->connections_moved;
  impl_->admission.closed(address);
  impl_->update_accepting();
}

void Server::stop(std::function<void()> done) { impl_->stop(std::move(done)); }

void Server::set_limits(ConnectionLimits limits) { impl_->set_limits(std::move(limits)); }

const Stats& Server::stats() const { return impl_->stats; }

}  // namespace hayward::net
