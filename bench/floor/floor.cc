// A minimal server on io_uring: one thread, constant responses, almost no state. The benchmarks compare Hayward
// with it, to show what the network and the kernel cost.
//
// A response to a change waits until its bytes are durable in the server's own log, and in that of one follower if
// there are any. A follower is another such server. `usage` below has the arguments.
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "bench/floor/bare_tls.h"
#include "bench/floor/fail.h"
#include "bench/floor/responses.h"
#include "bench/floor/transfer.h"
#include "engine/host/ring/deadline_timer.h"
#include "engine/host/ring/uring.h"
#include "net/wire/frame.h"
#include "schemas/runtime/reader.h"
#include "schemas/runtime/writer.h"

namespace hayward::bench {
namespace {

constexpr ring::RingOptions ring_options{.entries = 2048, .recv_buffers = 1024, .recv_buffer_bytes = 4096};
constexpr std::int32_t max_frame_bytes = 2 << 20;
constexpr Buffer::value_type tls_handshake{22};          // the first byte of a client with TLS; that of a frame is 0
constexpr std::int64_t no_op_interval_ns = 500'000'000;  // the default of metadata.max.idle.interval.ms
constexpr std::size_t fetches_per_iteration = 4;         // so that heartbeats do not wait for a thousand responses

constexpr const char* usage = R"(usage: floor PORT [--log FILE] [--follower PORT]... [--keystore PEM --truststore PEM]
         Runs a server with constant responses on 127.0.0.1. Followers must already listen. With certificates, it
         reaches them with mutual TLS, and serves clients with and without it.
       floor --transfer CONNECTIONS BYTES
         Sends BYTES over each connection to a second process, and prints the milliseconds.
)";

struct Options {
  std::uint16_t port = 0;
  std::vector<std::uint16_t> followers;
  std::string log, keystore, truststore;
};

class Connection;

struct Server {
  ring::Port& port;
  DurableLog& log;
  Responses& responses;
  net::tls::ContextPtr tls;
  std::vector<Connection*> followers;
  std::vector<Connection*> waiting;  // for a commit
  std::uint64_t committed = 0;
  std::deque<Connection*> fetching{};  // in the order of their fetches
};

// One connection of a client, or to a follower. Deletes itself when it has ended and no operation is in progress.
class Connection {
 public:
  Connection(Server& server, ring::Fd fd, bool to_follower)
      : server_(server), port_(server.port), fd_(fd), to_follower_(to_follower), is_new_(!to_follower) {
    recv_.owner = send_.owner = close_.owner = this;
    recv_.handler = [](ring::Operation& o, const ring::Completion& c) {
      static_cast<Connection*>(o.owner)->on_recv(c);
    };
    send_.handler = [](ring::Operation& o, const ring::Completion& c) {
      static_cast<Connection*>(o.owner)->on_send(c);
    };
    close_.handler = [](ring::Operation& o, const ring::Completion&) { delete static_cast<Connection*>(o.owner); };
    port_.recv_multishot(recv_, fd_);
    if (to_follower && server.tls) {
      tls_.emplace(server.tls.get(), false);
      receive({});
    }
  }

  // Sends the responses if their bytes are committed. Returns whether they are.
  bool release() {
    if (needed_ > server_.committed) return false;
    if (!send_.in_flight && !ended_) send_next();
    return true;
  }

  // Sends new bytes of the log to the follower. As with a fetch, it has one request at a time.
  void replicate() {
    if (offered_ > acknowledged_ || offered_ == server_.log.end() || (tls_ && !tls_->is_ready())) return;
    const Bytes bytes = filler(server_.log.end() - offered_);
    next_.resize(12);
    Writer header(next_);
    header.write_i32(static_cast<std::int32_t>(8 + bytes.size()));
    header.write_i16(replicate_key);
    next_.insert(next_.end(), bytes.begin(), bytes.end());
    offered_ += bytes.size();
    release();
  }

  // Returns false if the broker already has all committed bytes.
  bool answer_fetch() {
    if (*fetched_ == server_.committed) return false;
    const Bytes records = filler(server_.committed - *fetched_);
    *fetched_ += records.size();
    append_fetched(next_, fetch_id_, records);
    release();
    return true;
  }

  std::uint64_t acknowledged() const { return acknowledged_; }

 private:
  void on_recv(const ring::Completion& completion) {
    if (completion.result > 0) {
      if (!ended_) receive(completion.buffer);
      port_.release_buffer(completion.buffer_id);
    } else if (completion.result != -ENOBUFS) {
      ended_ = true;
    }
    if (!ended_ && !completion.more) port_.recv_multishot(recv_, fd_);
    close_when_idle();
  }

  void receive(Bytes bytes) {
    if (std::exchange(is_new_, false) && server_.tls && bytes[0] == tls_handshake)
      tls_.emplace(server_.tls.get(), true);
    if (tls_) {
      if (!tls_->receive(bytes, rest_, encrypted_)) return refuse();
    } else if (!rest_.empty()) {
      rest_.insert(rest_.end(), bytes.begin(), bytes.end());
    }
    if (tls_ || !rest_.empty()) bytes = rest_;
    const std::uint64_t log_end = server_.log.end();
    for (;;) {
      const net::Frame frame = net::next_frame(bytes, max_frame_bytes);
      if (frame.status == net::FrameStatus::incomplete) break;
      if (frame.status == net::FrameStatus::bad_size) return refuse();
      if (to_follower_) {
        acknowledged_ = offered_;
      } else if (Reader request(frame.payload); request.read_i16() == fetch_key) {
        request.read_i16();
        fetch_id_ = request.read_i32();
        fetched_ = fetched_.value_or(server_.committed);
        server_.fetching.push_back(this);
      } else if (!server_.responses.append(next_, frame.payload)) {
        return refuse();
      }
      bytes = bytes.subspan(frame.consumed);
    }
    if (rest_.empty()) {
      rest_.assign(bytes.begin(), bytes.end());
    } else {
      rest_.erase(rest_.begin(), rest_.end() - std::ssize(bytes));
    }
    if (server_.log.end() > log_end) needed_ = server_.log.end();
    if (!release()) server_.waiting.push_back(this);
  }

  void send_next() {
    if (tls_ && !next_.empty()) {
      if (!tls_->send(next_, encrypted_)) return refuse();
      next_.clear();
    }
    Buffer& ready = tls_ ? encrypted_ : next_;
    if (ready.empty()) return;
    out_.swap(ready);
    ready.clear();
    sent_ = 0;
    send_rest();
  }

  void send_rest() {
    part_ = {out_.data() + sent_, out_.size() - sent_};
    port_.send(send_, fd_, {&part_, 1});
  }

  void on_send(const ring::Completion& completion) {
    if (completion.result <= 0) ended_ = true;
    if (ended_) return close_when_idle();
    sent_ += static_cast<std::size_t>(completion.result);
    if (sent_ < out_.size()) return send_rest();
    release();
  }

  // Ends the connection; operations in progress end too.
  void refuse() {
    ended_ = true;
    refuse_.owner = this;
    refuse_.handler = [](ring::Operation& o, const ring::Completion&) {
      static_cast<Connection*>(o.owner)->close_when_idle();
    };
    port_.shutdown(refuse_, fd_, SHUT_RDWR);
  }

  void close_when_idle() {
    if (!ended_ || recv_.in_flight || send_.in_flight || refuse_.in_flight || close_.in_flight) return;
    if (to_follower_) fail("a follower has ended");
    std::erase(server_.waiting, this);
    std::erase(server_.fetching, this);
    port_.close(close_, fd_);
  }

  Server& server_;
  ring::Port& port_;
  ring::Fd fd_;
  bool to_follower_, is_new_, ended_ = false;
  std::optional<BareTls> tls_;
  std::uint64_t needed_ = 0, offered_ = 0, acknowledged_ = 0;  // positions in the log
  std::optional<std::uint64_t> fetched_;                       // a broker begins at the end of the log
  std::int32_t fetch_id_ = 0;
  Buffer rest_, next_, encrypted_, out_;
  std::size_t sent_ = 0;
  iovec part_{};
  ring::Operation recv_, send_, refuse_, close_;
};

struct Acceptor {
  Server& server;
  ring::Fd listener;
  ring::Operation accept;

  void start() {
    accept.owner = this;
    accept.handler = [](ring::Operation& o, const ring::Completion& completion) {
      auto& self = *static_cast<Acceptor*>(o.owner);
      if (completion.result >= 0) new Connection(self.server, completion.result, false);
      if (!completion.more) self.server.port.accept_multishot(o, self.listener);
    };
    server.port.accept_multishot(accept, listener);
  }
};

// Runs after each iteration of the loop, so all its requests share one write.
void commit(Server& server) {
  server.log.write();
  std::uint64_t replicated = server.followers.empty() ? server.log.end() : 0;
  for (Connection* follower : server.followers) {
    follower->replicate();
    replicated = std::max(replicated, follower->acknowledged());
  }
  const std::uint64_t committed = std::min(server.log.durable_end(), replicated);
  if (std::exchange(server.committed, committed) < committed)
    std::erase_if(server.waiting, [](Connection* connection) { return connection->release(); });
}

// Returns whether more fetches may be ready.
bool answer_fetches(Server& server) {
  for (std::size_t i = 0; i < fetches_per_iteration; ++i) {
    if (server.fetching.empty() || !server.fetching.front()->answer_fetch()) return false;
    server.fetching.pop_front();
  }
  return true;
}

// A controller commits a no-op record twice a second, and every broker fetches it.
struct NoOps {
  Server& server;
  ring::DeadlineTimer timer{server.port, [](void* owner) { static_cast<NoOps*>(owner)->append(); }, this};

  void append() {
    if (!server.fetching.empty()) server.log.append(no_op_bytes);
    timer.set(server.port.now_ns() + no_op_interval_ns);
  }
};

sockaddr_in loopback(std::uint16_t port_number) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port_number);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

ring::Fd connect_to(ring::Port& port, std::uint16_t port_number) {
  const sockaddr_in address = loopback(port_number);
  const ring::Fd fd = port.make_socket(AF_INET);
  ring::Operation connect;
  connect.handler = [](ring::Operation&, const ring::Completion& completion) {
    if (completion.result < 0) fail("cannot reach a follower", -completion.result);
  };
  port.connect(connect, fd, reinterpret_cast<const sockaddr*>(&address), sizeof address);
  while (connect.in_flight) port.run_once(true);
  return fd;
}

[[noreturn]] void serve(const Options& options) {
  auto port = ring::create_uring(ring_options);
  if (!port) fail(port.error().what);
  const ring::Fd file = options.log.empty() ? -1 : ::open(options.log.c_str(), O_WRONLY | O_CREAT | O_EXCL, 0644);
  if (file < 0 && !options.log.empty()) fail("cannot create " + options.log, errno);
  DurableLog log(**port, file);
  Responses responses(options.port, log);
  Server server{**port, log, responses, {}, {}, {}};
  if (!options.keystore.empty()) server.tls = bare_context(options.keystore, options.truststore);
  for (const std::uint16_t follower : options.followers)
    server.followers.push_back(new Connection(server, connect_to(**port, follower), true));
  const sockaddr_in address = loopback(options.port);
  const ring::Fd listener = (*port)->make_listener(reinterpret_cast<const sockaddr*>(&address), sizeof address, 1024);
  if (listener < 0) fail("port " + std::to_string(options.port), -listener);
  Acceptor acceptor{server, listener, {}};
  acceptor.start();
  NoOps no_ops{server};
  no_ops.append();
  for (;;) {
    (*port)->run_once(!answer_fetches(server));
    commit(server);
  }
}

[[noreturn]] void refuse_arguments() {
  std::fputs(usage, stderr);
  std::exit(2);
}

template <class Number>
Number positive(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc{} || end != text.end() || number == 0) refuse_arguments();
  return number;
}

Options parse(std::span<const std::string_view> words) {
  if (words.size() % 2 == 0) refuse_arguments();
  Options options;
  options.port = positive<std::uint16_t>(words[0]);
  for (std::size_t i = 1; i < words.size(); i += 2) {
    if (words[i] == "--follower") options.followers.push_back(positive<std::uint16_t>(words[i + 1]));
    else if (words[i] == "--log") options.log = words[i + 1];
    else if (words[i] == "--keystore") options.keystore = words[i + 1];
    else if (words[i] == "--truststore") options.truststore = words[i + 1];
    else refuse_arguments();
  }
  if (options.keystore.empty() != options.truststore.empty()) refuse_arguments();
  return options;
}

}  // namespace
}  // namespace hayward::bench

int main(int argc, char** argv) {
  using namespace hayward::bench;
  const std::vector<std::string_view> words(argv + 1, argv + argc);
  if (words.size() != 3 || words[0] != "--transfer") serve(parse(words));
  std::printf("%.3f\n", transfer_ms(positive<std::uint16_t>(words[1]), positive<std::uint64_t>(words[2])));
}
