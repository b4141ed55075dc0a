// The part of the server that accepts connections: their limits, handshakes and logins.
#include <algorithm>
#include <utility>

#include "net/inbound/server_impl.h"
#include "net/system/address.h"
#include "schemas/runtime/assert.h"

namespace hayward::net {
namespace {

constexpr std::int64_t accept_retry_ns =
    ms_to_ns(100);  // pause after an error, for example when no file descriptor is free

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

void Server::Impl::on_accepted(const Acceptor& acceptor, ring::Fd fd) {
  ++stats.accepted;
  sockaddr_storage remote{};
  remote.ss_family = AF_UNSPEC;
  port.peer_address(fd, remote);
  admission.arrived({.fd = fd, .listener = &acceptor.listener(), .address = to_client_address(remote)}, port.now_ns());
  update_accepting();
}

void Server::Impl::admit_arrivals() {
  while (const auto arrival = admission.next(connections_on_all_shards(), port.now_ns())) {
    arrival->refusal ? refuse(*arrival) : serve(*arrival);
  }
}

void Server::Impl::refuse(const Arrival& arrival) {
  count_listener(arrival.listener->name, 1);
  Connection& connection = take_free_connection();
  connection.open(arrival.fd, arrival.listener->name, arrival.address);
  connection.close(*arrival.refusal);
}

void Server::Impl::serve(const Arrival& arrival) {
  const OpenListener& listener = *arrival.listener;
  const ListenerSecurity* security = listener.security.get();
  count_listener(listener.name, 1);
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
  take_free_connection().open(arrival.fd, listener.name, arrival.address, std::move(protection));
}

void Server::Impl::on_handshake_ended(NewConnection&& handshake) {
  --handshakes_running;
  const ListenerSecurity& security = *handshake.security;
  if (!handshake.error.empty()) {
    ++stats.closed[static_cast<std::size_t>(handshake.reason)];
    report.closed(port.now_ns(), handshake.reason, handshake.address, handshake.error);
    admission.closed(handshake.address);
    count_listener(security.name, -1);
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
  take_free_connection().open(handshake.fd, security.name, handshake.address, std::move(protection), handshake.text);
}

void Server::Impl::on_accept_failed(const Acceptor& acceptor, int error) {
  const std::int64_t now_ns = port.now_ns();
  report.accept_failed(now_ns, acceptor.listener().name, error);
  accept_again_ns = now_ns + accept_retry_ns;
  arm();
}

// At the limit, new connections wait in the kernel's backlog until another connection closes. Kafka does the same.
void Server::Impl::update_accepting() {
  admit_arrivals();
  if (stopping) return;
  const std::int64_t now_ns = port.now_ns();
  for (const auto& acceptor : acceptors) {
    const std::string& listener = acceptor->listener().name;
    const bool may = accept_again_ns == 0 && admission.may_accept(listener, connections_on_all_shards(), now_ns);
    may ? acceptor->resume() : acceptor->pause();
  }
  timer.set_if_earlier(admission.next_change_ns(now_ns));
}

// If too many connections are open, closes those that were inactive for the longest time. The number of open
// connections includes the connections of brokers that have moved to other shards. These connections stay open. So this
// shard closes only its own share of the surplus. If it closed the whole surplus here, it could close all connections
// of this shard, including those of the other voters.
void Server::Impl::set_limits(ConnectionLimits limits) {
  admission.set_limits(std::move(limits));
  const std::uint64_t open = connections_on_all_shards();
  const std::uint64_t most = admission.max_connections();
  const std::uint64_t surplus = open > most ? (open - most) * by_activity.size() / open : 0;
  for (std::uint64_t i = 0; i < surplus; ++i) by_activity.front()->close(CloseReason::too_many_connections);
  update_accepting();
}

}  // namespace hayward::net
