// An implementation of ring::Port without a kernel: files are on a SimDisk, sockets on a SimNetwork, and time comes
// from a SimClock. One seed decides everything else: latency and thus the order of completions, faults, and the effect
// of a crash on running operations. sim_port.cc schedules completions; sim_port_files.cc and sim_port_sockets.cc
// implement the operations.
// An operation looks up its descriptor when it is submitted, and takes effect when it completes. At a crash, the seed
// decides for each operation in flight whether it took effect.
// Owner: one simulated process. The clock, disk and network must outlive it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/content_hash.h"
#include "engine/base/prng.h"
#include "engine/host/ring/ring.h"
#include "tests/sim/ring/sim_clock.h"
#include "tests/sim/ring/sim_disk.h"
#include "tests/sim/ring/sim_faults.h"
#include "tests/sim/ring/sim_network.h"

namespace hayward::sim {

using ring::Completion;
using ring::Fd;
using ring::Operation;
using ring::RingOptions;

class SimPort final : public ring::Port, private SocketUser {
 public:
  static constexpr std::int64_t never = INT64_MAX;

  SimPort(SimClock& clock, SimDisk& disk, std::uint64_t seed, const SimFaults& faults = {});
  SimPort(const SimPort&) = delete;
  SimPort& operator=(const SimPort&) = delete;
  ~SimPort() override;  // acts like the end of the process: closes all descriptors and stops the operations in flight

  // --- for the simulator.
  // Connects the process to a network as host `host`. Call this once, before creating sockets.
  void attach(SimNetwork& network, Host host, const RingOptions& options = {});
  std::int64_t clock_error_ms = 0;  // how far the system time of this machine is ahead
  SimFaults& faults() { return faults_; }
  const FaultCounts& counts() const { return counts_; }
  // Lets the process crash after `count` completions (counted since the port was created). From then on all operations,
  // old and new, complete with -ESHUTDOWN and have no effect.
  void crash_at(std::uint64_t count) { crash_at_ = count; }
  void crash_now();
  // Takes a socket over from the port of another shard of the same process. Returns the new descriptor of the socket.
  Fd take_over(SimPort& from, Fd fd);
  bool crashed() const { return crashed_; }
  std::size_t buffers_in_use() const { return buffers_in_use_.size(); }  // receive buffers that were not returned yet
  std::uint64_t completions() const { return completions_; }
  // The number of bytes returned by file reads and by receives that are not multishot.
  std::uint64_t bytes_received() const { return bytes_received_; }
  // A hash of every completion: its time, operation, result and data.
  std::uint64_t trace() const { return trace_.value(); }
  // When run_once(false) will have something to handle; `never` if that depends on other ports.
  std::int64_t next_due_ns() const {
    if (woken_) return now_ns();
    return schedule_.empty() ? never : std::max(schedule_.back().at_ns, now_ns());
  }

  // --- ring::Port
  Fd make_socket(int family) override;
  Fd make_listener(const sockaddr* address, socklen_t length, int backlog) override;
  int local_address(Fd, sockaddr_storage& out) override;
  int peer_address(Fd, sockaddr_storage& out) override;
  void keep_alive(Fd, int tries) override;
  void set_receive_buffer(Fd, int bytes) override;
  std::int8_t peer_window_scale(Fd) override;
  void accept_multishot(Operation&, Fd listener) override;
  void connect(Operation&, Fd, const sockaddr* address, socklen_t length) override;
  void recv_multishot(Operation&, Fd) override;
  void recv(Operation&, Fd, MutableBytes into) override;
  void release_buffer(std::uint16_t buffer_id) override;
  void send(Operation&, Fd, std::span<const iovec> parts) override;
  void shutdown(Operation&, Fd, int how) override;
  void close(Operation&, Fd) override;
  void open(Operation&, const char* path, int flags, unsigned mode) override;
  void read(Operation&, Fd, MutableBytes into, std::uint64_t offset) override;
  void write(Operation&, Fd, std::span<const iovec> parts, std::uint64_t offset, bool durable) override;
  void fsync(Operation&, Fd) override;
  void truncate(Operation&, Fd, std::uint64_t length) override;
  void rename(Operation&, const char* from, const char* to) override;
  void unlink(Operation&, const char* path) override;
  void shrink_unused(Operation&, const char* path, std::uint64_t bytes) override;
  void make_directory(Operation&, const char* path, unsigned mode) override;
  void nop(Operation&) override;
  void timeout(Operation&, std::int64_t deadline_ns) override;
  void cancel(Operation&, Operation& target) override;
  std::int64_t now_ns() const override { return clock_.now_ns(); }
  std::int64_t wall_ms() const override { return clock_.wall_ms() + clock_error_ms; }
  unsigned run_once(bool wait) override;
  void wake() override { woken_ = true; }
  std::vector<std::string> list_directory(const char* path, int& error) override;
  std::int64_t file_size(const char* path) override;
  int try_lock(Fd) override;
  void drop_cache(Fd, std::uint64_t offset, std::uint64_t length) override;

 private:
  enum class Kind : std::uint8_t {
    accept,
    connect,
    recv,
    recv_multishot,
    send,
    shutdown,
    close,
    open,
    read,
    write,
    fsync,
    truncate,
    rename,
    unlink,
    shrink,
    make_directory,
    nop,
    timeout,
    cancel,
  };
  // An open file description: a socket or a file. Its descriptor and the operations on it share this object.
  struct Description {
    SocketPtr socket;
    SimNetwork* network = nullptr;
    SimDisk* disk = nullptr;
    InodeId inode = 0;
    int flags = 0;
    std::uint64_t lock_holder = 0;
    ~Description();
  };
  using DescriptionPtr = std::shared_ptr<Description>;
  using Sequence = std::uint64_t;
  struct Pending {
    Sequence sequence = 0;
    Operation* operation = nullptr;
    Kind kind = Kind::nop;
    std::int64_t due_ns = never;
    std::int64_t ready_ns = 0;           // an operation that waits for input does not complete before this time
    std::optional<std::int32_t> result;  // if set, the operation completes with this result and does nothing else
    DescriptionPtr file;
    MutableBytes into;
    std::span<const iovec> parts;
    std::uint64_t offset = 0;
    std::uint64_t length = 0;
    const char* path = nullptr;
    const char* to_path = nullptr;
    int flags = 0;
    bool durable = false;
    Sequence target = 0;             // for cancel: the sequence number of the operation to cancel
    SocketName peer;                 // for connect: the destination
    std::int64_t time_limit_ns = 0;  // for connect
  };
  // Returns the bytes of all parts. If there are several parts, copies them into `all`.
  static Bytes joined(std::span<const iovec> parts, Buffer& all);

  // Adds an operation that completes after a random latency, or with an error if the process has crashed.
  Pending& submit(Operation& operation, Kind kind);
  Pending& submit_on_file(Operation& operation, Kind kind, Fd fd);
  Pending& submit_on_socket(Operation& operation, Kind kind, Fd fd);
  void socket_can_continue(SimSocket& socket, std::int64_t at_ns) override;
  void schedule(Pending& pending, std::int64_t due_ns);
  // Returns nullptr if the operation has ended.
  Pending* find(Sequence sequence) const;
  void wait_for_input(Pending& pending);
  void add_sync_latency(Pending& pending);
  std::int64_t latency_ns();
  // Decides whether this fault happens now, and counts it.
  bool happens(unsigned ppm, std::uint64_t& count);
  // Returns false if the operation is not complete and was scheduled again.
  bool deliver(Pending& pending);
  void complete(Pending& pending, const Completion& completion);
  void close_all();
  void count_overtaken(const Pending& pending);

  // The following functions execute an operation and return the result of the system call.
  std::int32_t execute_operation(Pending& pending);
  std::int32_t do_cancel(Pending& pending);
  std::int32_t do_open(const Pending& pending);
  std::int32_t do_read(const Pending& pending);
  std::int32_t do_write(const Pending& pending);
  std::int32_t do_fsync(const Pending& pending);
  std::int32_t do_shrink(const Pending& pending);
  std::int32_t do_name_operation(const Pending& pending);
  bool sync_fails(const Pending& pending, std::uint64_t offset, std::uint64_t length);

  // The following functions execute a socket operation. An empty result means that the operation must wait.
  using Outcome = std::optional<Completion>;
  Outcome execute_socket_operation(Pending& pending);
  Outcome try_socket(Pending& pending, SimSocket& socket);
  Outcome try_accept(SimSocket& listener);
  Outcome try_connect(Pending& pending);
  Outcome try_recv(SimSocket& socket, MutableBytes into);
  Outcome try_recv_multishot(SimSocket& socket);
  Outcome try_send(const Pending& pending, SimSocket& socket);
  Fd add_socket(SocketPtr socket);

  DescriptionPtr description_of(Fd fd) const;
  DescriptionPtr file_of(Fd fd) const;
  Fd free_fd() const;

  SimClock& clock_;
  SimDisk& disk_;
  Prng prng_;
  SimFaults faults_;
  FaultCounts counts_;
  ContentHash trace_;
  std::vector<std::unique_ptr<Pending>> pending_;  // the operations in flight, sorted by their sequence number
  std::unique_ptr<Pending> spare_;                 // the object of the last completed operation, to be reused
  struct Due {
    std::int64_t at_ns;
    Sequence sequence;
    Pending* pending;
    friend auto operator<=>(const Due&, const Due&) = default;
  };
  std::vector<Due> schedule_;  // sorted by time; the last one is due first
  std::map<Fd, DescriptionPtr> descriptors_;
  SimNetwork* network_ = nullptr;
  Host host_ = 0;
  Buffer buffers_;  // the receive buffers, one after another
  std::size_t buffer_bytes_ = 0;
  std::vector<std::uint16_t> free_buffers_;
  std::map<std::uint16_t, std::size_t> buffers_in_use_;  // the number of received bytes, by buffer id
  std::uint64_t last_sequence_ = 0;
  std::uint64_t completions_ = 0;
  std::uint64_t bytes_received_ = 0;
  std::uint64_t crash_at_ = UINT64_MAX;
  bool crashed_ = false;
  bool woken_ = false;
};

}  // namespace hayward::sim
