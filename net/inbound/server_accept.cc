// The part of the server that accepts connections: their limits, handshakes and logins.
#include <algorithm>
#include <cstring>
#include <iterator>
#include <utility>
#include <vector>

#include "net/inbound/server_impl.h"
#include "net/system/address.h"
#include "schemas/runtime/assert.h"

namespace hayward::net {
namespace {

constexpr std::int64_t accept_retry_ns =
    ms_to_ns(100);  // pause after an error, for example when no file descriptor is free
constexpr std::int64_t voter_poll_interval_ns = ms_to_ns(100);

}  // namespace

void Server::Impl::listen(OpenListener listener) {
  HAYWARD_ASSERT(config.handshake_thread || listener.security == nullptr || listener.security->sasl == nullptr,
                 "clients can log in only on the thread for handshakes");
  if (config.handshake_thread && listener.security != nullptr && handshakes == nullptr) {
    handshakes = std::make_unique<Handshakes>(port, 1 + config.handshake_helpers, config.idle_ms, config.spare_bytes(),
                                              [this](NewConnection&& ended) { on_handshake_ended(std::move(ended)); });
  }
  acceptors.push_back(std::make_unique<Acceptor>(
      port, std::move(listener),
      Acceptor::Events{.accepted = [this](const Acceptor& acceptor, ring::Fd fd) { on_accepted(acceptor, fd); },
                       .failed = [this](const Acceptor& acceptor, int error) { on_accept_failed(acceptor, error); },
                       .closed = [this] { finish_stop(); }}));
  acceptors.back()->resume();
}

// A voter that fetches has further connections, which can break, too. So the server also looks for them now and then.
bool Server::Impl::expects_voter(const OpenListener& listener) const {
  constexpr std::int64_t period_ns = ms_to_ns(15'000);
  constexpr std::int64_t open_ns = ms_to_ns(1500);  // a voter that was refused tries again within a second
  return is_guarded(listener) && (port.now_ns() % period_ns < open_ns || !voters.are_connected());
}

void Server::Impl::on_accepted(const Acceptor& acceptor, ring::Fd fd) {
  ++stats.accepted;
  sockaddr_storage remote{};
  remote.ss_family = AF_UNSPEC;
  port.peer_address(fd, remote);
  const OpenListener& listener = acceptor.listener();
  const Arrival arrival{.fd = fd,
                        .listener = &listener,
                        .address = to_client_address(remote),
                        .may_be_voter = is_guarded(listener),
                        .voter_is_missing = expects_voter(listener)};
  if (const auto limit = admission.arrived(arrival, port.now_ns()))
    limit_log->reached(*limit, port.now_ns(), arrival.address);
  admit_arrivals();
  if (Arrival* waiting = admission.find(fd); waiting != nullptr && waiting->may_be_voter) {
    waiting->is_read = true;
    serve(arrival);
  }
  update_accepting();
}

void Server::Impl::admit_arrivals() {
  while (const auto arrival = admission.next(admitted_connections(), port.now_ns())) {
    if (arrival->refusal == CloseReason::too_many_connections) {
      note_obstacle(arrival->listener->name);
      limit_log->reached(Limit::waiting_connections, port.now_ns(), arrival->address);
    }
    count_listener(arrival->listener->name, 1);
    if (arrival->is_read) end_waiting(*arrival);
    else arrival->refusal ? refuse(*arrival) : serve(*arrival);
  }
}

// A connection that waits stays on this shard, because only this shard can take its place away.
bool Server::Impl::may_handle(const Connection& connection, const core::Request& request) {
  Arrival* const waiting = admission.find(connection.fd());
  if (waiting == nullptr) return true;
  waiting->identify(voters.have_sent(request) && !(events.owner && events.owner(request)));
  if (!waiting->is_voter()) timer.set_if_earlier(port.now_ns());  // its refusal may be due
  return waiting->is_voter();
}

// Admits or refuses a connection that is read already. A stop ends it like all others, after its last response.
void Server::Impl::end_waiting(const Arrival& arrival) {
  if (!arrival.refusal || stopping) {
    if (arrival.connection != nullptr) on_postponed(*arrival.connection);
  } else if (arrival.connection != nullptr) {
    arrival.connection->close(*arrival.refusal);
  } else {
    handshakes->cancel(arrival.fd, *arrival.refusal);
  }
}

void Server::Impl::refuse(const Arrival& arrival) {
  Connection& connection = take_free_connection();
  connection.open(arrival.fd, arrival.listener->name, arrival.address);
  connection.close(*arrival.refusal);
}

Connection& Server::Impl::connection_for(ring::Fd fd) {
  Connection& connection = take_free_connection();
  if (Arrival* waiting = admission.find(fd)) waiting->connection = &connection;
  return connection;
}

void Server::Impl::serve(const Arrival& arrival) {
  const OpenListener& listener = *arrival.listener;
  const ListenerSecurity* security = listener.security.get();
  const auto context = security == nullptr || security->tls == nullptr ? nullptr : security->tls->get();
  if (security != nullptr && handshakes != nullptr) {
    ++handshakes_running;
    return handshakes->begin(
        {.fd = arrival.fd,
         .security = security,
         .address = arrival.address,
         .context = context,
         .login = security->sasl == nullptr ? nullptr : std::make_unique<sasl::ServerLogin>(security->sasl)});
  }
  Protection protection;
  if (context != nullptr)
    protection.encryption = std::make_unique<Encryption>(std::make_unique<tls::TlsStream>(context), *security);
  connection_for(arrival.fd).open(arrival.fd, listener.name, arrival.address, std::move(protection));
}

void Server::Impl::on_handshake_ended(NewConnection&& handshake) {
  --handshakes_running;
  const ListenerSecurity& security = *handshake.security;
  if (!handshake.error.empty()) {
    ++stats.closed[static_cast<std::size_t>(handshake.reason)];
    if (handshake.limit) limit_log->reached(*handshake.limit, port.now_ns(), handshake.address);
    else report.closed(port.now_ns(), handshake.reason, handshake.address, handshake.error);
    admission.closed(handshake.address);
    if (!admission.remove(handshake.fd)) count_listener(security.name, -1);
    return update_accepting();
  }
  if (handshakes_running >= crowd_of_handshakes && events.crowded) events.crowded();
  Protection protection;
  if (handshake.stream != nullptr) {
    protection.encryption = std::make_unique<Encryption>(std::move(handshake.stream), security);
  }
  if (handshake.login != nullptr) {
    protection.session = std::make_unique<ClientSession>(security.sasl, handshake.login->session(), port.now_ns());
  }
  connection_for(handshake.fd)
      .open(handshake.fd, security.name, handshake.address, std::move(protection), handshake.text);
}

void Server::Impl::on_accept_failed(const Acceptor& acceptor, int error) {
  const std::int64_t now_ns = port.now_ns();
  limit_log->reached(Limit::system_resources, now_ns,
                     "listener " + acceptor.listener().name + ": " + std::strerror(error));
  accept_again_ns = now_ns + accept_retry_ns;
  timer.set_if_earlier(accept_again_ns);
}

// Clients in the backlog are invisible. So a limit is reported whenever it begins to hold new clients back.
void Server::Impl::note_obstacle(const std::string& listener) {
  const std::optional<Limit> limit = admission.obstacle(listener, admitted_connections(), port.now_ns());
  if (std::exchange(obstacles[listener], limit) != limit && limit)
    limit_log->reached(*limit, port.now_ns(), "listener " + listener);
}

// At the limit, new connections wait in the kernel's backlog until another connection closes. Kafka does the same.
void Server::Impl::update_accepting() {
  admit_arrivals();
  if (stopping) return;
  const std::int64_t now_ns = port.now_ns();
  for (const auto& acceptor : acceptors) {
    const OpenListener& listener = acceptor->listener();
    note_obstacle(listener.name);
    const bool is_held = obstacles[listener.name].has_value();
    const bool may =
        !is_held || (expects_voter(listener) && admission.may_poll_for_voter(listener, admitted_connections(), now_ns));
    may&& accept_again_ns == 0 ? acceptor->resume() : acceptor->pause();
    if (is_held && is_guarded(listener)) timer.set_if_earlier(now_ns + voter_poll_interval_ns);
  }
  timer.set_if_earlier(admission.next_change_ns(now_ns));
}

// If too many connections are open, closes those that were inactive for the longest time. The number of open
// connections includes the connections of brokers that have moved to other shards. These connections stay open. So this
// shard closes only its own share of the surplus. If it closed the whole surplus here, it could close all connections
// of this shard, including those of the other voters.
void Server::Impl::set_limits(ConnectionLimits limits) {
  const std::uint64_t before = admission.max_connections();
  admission.set_limits(std::move(limits));
  const std::uint64_t open = admitted_connections();
  const std::uint64_t most = admission.max_connections();
  std::vector<Connection*> admitted;
  if (most < before)  // otherwise the surplus consists of refused connections that are about to close
    std::ranges::copy_if(by_activity, std::back_inserter(admitted),
                         [&](auto* each) { return !admission.find(each->fd()); });
  const std::uint64_t surplus = open > most ? (open - most) * admitted.size() / open : 0;
  for (std::uint64_t i = 0; i < surplus; ++i)
    admitted[i]->close_at_limit(Limit::connections, CloseReason::too_many_connections);
  update_accepting();
}

}  // namespace hayward::net
