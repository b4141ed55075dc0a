// The network between simulated ports, with TCP as programs see it. Data arrives in order, after a random delay, and in
// pieces that differ from those that were sent. If one direction is cut, its data waits until the direction is healed,
// because TCP does not lose data. A connection ends with FIN, with a reset, or, if it has keepalives, after silence.
// Host h has the address 10.0.0.h.
// Owner: one simulation. Must outlive its ports.
#pragma once

#include <netinet/in.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "engine/base/prng.h"
#include "schemas/runtime/bytes.h"
#include "tests/sim/ring/sim_clock.h"

namespace hayward::sim {

using Host = std::uint8_t;

struct SimSocket;

// The interface through which a socket reports that its waiting operations can continue at `at_ns`.
class SocketUser {
 public:
  virtual void socket_can_continue(SimSocket& socket, std::int64_t at_ns) = 0;

 protected:
  ~SocketUser() = default;
};

struct SocketName {
  Host host = 0;
  std::uint16_t port = 0;
  friend auto operator<=>(const SocketName&, const SocketName&) = default;
};

struct SimSocket {
  static constexpr std::int64_t never = INT64_MAX;
  struct Segment {
    std::int64_t arrives_ns = 0;  // `never` while the direction is cut
    Buffer bytes;                 // empty for the end of the stream
    std::size_t taken = 0;
  };

  SocketUser* user = nullptr;  // nullptr if the socket is closed
  SocketName name, peer_name;
  bool listening = false;
  bool connected = false;
  bool read_shut = false;
  bool write_shut = false;
  std::int64_t reset_ns = never;  // when a reset arrives; reads then return the remaining data, and after it ECONNRESET
  bool reset_held = false;        // a reset waits because the direction is cut
  int keepalive_tries = 0;        // 0: no keepalives
  std::int64_t timeout_ns = never;  // from then on, reads return ETIMEDOUT, because the keepalives got no answer
  std::int8_t window_scale = 7;     // as under Linux, unless the size of the receive buffer is set
  std::int8_t peer_window_scale = -1;
  std::shared_ptr<SimSocket> peer;
  std::deque<Segment> inbound;
  std::size_t unread_bytes = 0;  // number of bytes in `inbound`
  // For a listener: waiting connections with their arrival time.
  std::deque<std::pair<std::int64_t, std::shared_ptr<SimSocket>>> backlog;
  std::size_t backlog_limit = 0;
  std::vector<std::uint64_t> waiting;  // sequence numbers of the waiting operations
};
using SocketPtr = std::shared_ptr<SimSocket>;

class SimNetwork {
 public:
  SimNetwork(SimClock& clock, std::uint64_t seed) : clock_(clock), prng_(seed) {}

  // --- for the simulator
  std::int64_t min_latency_ns = 50'000;  // in one direction
  std::int64_t max_latency_ns = 500'000;
  std::uint64_t late_one_in = 0;     // one in so many packets takes up to 200 ms; 0: none
  std::size_t window_bytes = 65536;  // maximum of unread bytes per direction
  static sockaddr_in address(Host host, std::uint16_t port);
  // Cuts or heals one direction. If it was cut several times, it must be healed as often.
  void cut(Host from, Host to);
  void heal(Host from, Host to);
  bool is_cut(Host from, Host to) const { return cuts_.contains({from, to}); }
  // Lets `to` refuse new connections from `from`, as a firewall does. Each call needs its own call of admit().
  void refuse(Host from, Host to) { refusals_.insert({from, to}); }
  void admit(Host from, Host to) { refusals_.extract({from, to}); }
  // Resets all connections between two hosts immediately. Data in flight is lost, except that its first bytes may still
  // arrive.
  void reset(Host a, Host b);
  // Lets new connections from `from` to `to` go unanswered, as if `from` had an outdated address of `to`.
  void misdirect(Host from, Host to) { misdirected_.insert({from, to}); }
  void redirect(Host from, Host to) { misdirected_.extract({from, to}); }
  // The host forgets its connections without a word, as after a loss of power. Cut it off first.
  void forget_connections(Host host);
  // Closes the connections that wait in the backlogs of this host with FIN, as a server closes idle ones.
  void close_unaccepted(Host host);
  // The number of connections that are closed at the other end, but still open at this host.
  std::size_t count_half_closed(Host host) const;
  std::uint64_t cut_messages = 0;   // messages of which only the beginning arrived before a reset
  std::uint64_t late_messages = 0;  // messages that were still on the way when their sender closed the connection

  // --- for SimPort. Errors are returned as -errno.
  SocketPtr make(SocketUser& user, Host host);
  int listen(const SocketPtr& socket, const sockaddr* address, int backlog);
  enum class Connect : std::uint8_t { done, refused, waits };
  Connect connect(const SocketPtr& socket, SocketName to);
  // Returns a connection that has arrived at this listener, or nullptr.
  SocketPtr accept(SimSocket& listener, SocketUser& user);
  // Returns the number of bytes read, 0 at the end of the stream, or -EAGAIN if there is no data.
  std::int32_t recv(SimSocket& socket, MutableBytes into);
  // Returns the number of bytes sent, or -EAGAIN if the window is full.
  std::int32_t send(SimSocket& socket, Bytes bytes);
  int shutdown(SimSocket& socket, bool read, bool write);
  void close(const SocketPtr& socket);
  // When the next input of the socket arrives, if that is already known.
  std::int64_t next_input_ns(const SimSocket& socket) const;
  // Returns false if the address does not belong to this network.
  static bool parse(const sockaddr* address, Host own, SocketName& out);

 private:
  std::int64_t latency_ns();
  void deliver(SimSocket& to, Buffer bytes);
  void deliver_beginning(SimSocket& socket);
  void reset_at(SimSocket& socket, std::int64_t at_ns);
  void send_reset(SimSocket& to);
  bool is_cut_off(const SimSocket& socket) const;
  void notify(SimSocket& socket, std::int64_t at_ns);
  std::uint16_t free_port(Host host);
  void forget_closed();

  SimClock& clock_;
  Prng prng_;
  std::map<SocketName, std::vector<SocketPtr>> listeners_;
  std::vector<std::weak_ptr<SimSocket>> connections_;  // in order of creation
  std::map<std::pair<Host, Host>, int> cuts_;          // the number of active cuts of each direction
  std::multiset<std::pair<Host, Host>> refusals_;
  std::multiset<std::pair<Host, Host>> misdirected_;
  std::uint16_t last_port_ = 40000;
};

}  // namespace hayward::sim
