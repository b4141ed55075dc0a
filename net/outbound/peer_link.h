// A connection to another controller. It is opened when the first request is sent, and then stays open for later
// requests. Each attempt to connect resolves the host name again, and uses the next address of the host if the previous
// attempt has failed. Each new connection logs in if necessary, and asks the peer once which API versions it supports
// (ApiVersions). There is only one request at a time, and each request ends in one reply or one failure.
//
// An open connection can lead to the wrong process. So if its responses are of no use for a second, the next request
// gets a new connection. This helps even if there is only one address, because it may be that of a load balancer.
// Owner: Peers. Runs on shard 0.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/core/event.h"
#include "engine/core/network_effects.h"
#include "engine/host/metrics/metrics.h"
#include "engine/host/ring/deadline_timer.h"
#include "engine/host/ring/ring.h"
#include "net/outbound/peer_socket.h"
#include "net/sasl/client_login.h"
#include "net/system/background.h"
#include "net/system/resolver.h"
#include "net/tls/current_context.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/bytes.h"

namespace hayward::net {

struct PeersConfig {
  std::string client_id;                                // "raft-client-1"
  std::int64_t request_timeout_ms = 2000;               // controller.quorum.request.timeout.ms; includes connecting
  std::shared_ptr<const tls::CurrentContext> tls{};     // null: connections are not encrypted
  std::shared_ptr<const sasl::ClientMechanism> sasl{};  // how to log in; null: without a login
  Background* background = nullptr;                     // for the login; set by Peers
  // Called when a name look-up, a TLS handshake or a login fails. `what` says which of them has failed.
  std::function<void(const core::Endpoint& peer, const std::string& what, const std::string& reason)> refused{};
  std::int32_t largest_frame = 104857600;   // largest accepted response; a larger one closes the connection
  metrics::PeerMetrics* metrics = nullptr;  // null: Peers uses counters of its own
};

// Decides which address of a host name the next connection uses.
//
// A name may stand for all controllers, including this one, and may still list an address that belongs to another
// process now. Name servers also change the order with each answer, so a position in the list means nothing. Therefore
// the addresses wait in a queue: the first one is used until it is given up, and then goes to the end.
class AddressChoice {
 public:
  // Chooses one of `addresses`, which must not be empty. The other functions are about the chosen address.
  ResolvedAddress choose(const Addresses& addresses);
  void connected();
  void give_up();
  // Gives up the address, because no connection was possible. Returns whether this proves that the peer is down: the
  // address that was in use has refused the connection, or all addresses have.
  bool not_connected(bool refused);
  // Whether another address has never been given up.
  bool has_untried() const;

 private:
  struct Entry {
    ResolvedAddress address;
    bool in_use = false;  // it has accepted a connection, and was not given up since
    bool was_given_up = false;
    bool refuses = false;
  };

  std::vector<Entry> queue_;
};

class PeerLink {
 public:
  // The body of the reply is valid during the call.
  using Replied = std::function<void(const core::PeerReply& reply)>;

  PeerLink(ring::Port& port, Resolver& resolver, const PeersConfig& config, Replied replied);
  PeerLink(const PeerLink&) = delete;
  PeerLink& operator=(const PeerLink&) = delete;

  // Sends a request. The previous request must have ended.
  void send(core::SendToPeer request);
  // Closes the connection. The current request fails.
  void stop();
  // True if no ring operation is running and no descriptor is open.
  bool quiet() const;

 private:
  enum class State : std::uint8_t { idle, resolving, connecting, login, asking_versions, open, closing };

  void start_connecting();
  void on_timeout();
  void report_name(const std::string& reason, bool has_addresses);
  void connect(const Addresses& addresses);
  void connection_failed(int error);
  void log_in();
  void login_ended(const std::string& error);
  void ask_versions();
  void take_versions(Bytes body);
  void send_request();
  void send_frame(std::int16_t api_key, std::int16_t api_version, Bytes body);
  std::size_t take_frames(Bytes text);
  void take_frame(Bytes frame);
  void judge_response(bool has_error);
  void end_request(core::PeerReply result);
  void fail(bool refused);
  void close();
  void on_closed();

  ring::Port& port_;
  Resolver& resolver_;
  const PeersConfig& config_;
  Replied replied_;
  ring::DeadlineTimer timeout_;
  PeerSocket socket_;
  State state_ = State::idle;
  bool stopped_ = false;
  std::uint64_t attempts_ = 0;  // number of connection attempts; results of earlier attempts are ignored
  core::Endpoint endpoint_;     // the peer to which this link is connected
  std::optional<core::SendToPeer> request_;
  std::int32_t correlation_id_ = 0;
  std::map<std::int16_t, std::int16_t> versions_;  // highest version of each API that the peer supports
  std::int64_t deadline_ns_ = INT64_MAX;           // of the request
  AddressChoice addresses_;
  bool is_useful_ = false;                        // the last request on this connection got a useful response
  std::optional<std::int64_t> useless_since_ns_;  // the first of the useless responses that came in a row
  bool must_move_ = false;                        // the next request needs a new connection
  bool was_closed_by_peer_ = false;               // the last connection that worked has ended with FIN
  Arena arena_;
  std::unique_ptr<sasl::ClientLogin> login_;  // null: no login is in progress
  std::int64_t session_ends_ns_ = INT64_MAX;  // a new login is necessary after this time
};

}  // namespace hayward::net
