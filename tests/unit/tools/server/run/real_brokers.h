// Model brokers with real sockets. One thread runs several of them, breaks a connection now and then, and records
// errors.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/prng.h"
#include "tests/sim/brokers/model_broker.h"

namespace hayward::tools {

// A non-blocking client connection that sends and receives whole frames.
class FrameSocket {
 public:
  // `from` is the last byte of the client's own address, for example 2 for 127.0.0.2.
  explicit FrameSocket(std::uint16_t port, std::uint8_t from = 1);
  ~FrameSocket();
  FrameSocket(const FrameSocket&) = delete;
  FrameSocket& operator=(const FrameSocket&) = delete;

  int fd() const { return fd_; }
  void send(Bytes frame);
  // The next complete frame. nullopt: no complete frame yet, or the connection has ended (see ended()).
  std::optional<Buffer> receive();
  bool ended() const { return ended_; }

 private:
  int fd_;
  bool ended_ = false;
  Buffer received_;
};

class RealBrokers {
 public:
  struct Options {
    std::uint16_t port = 0;
    std::string cluster_id;
    std::int32_t first_id = 1;
    int count = 1;
    std::int64_t heartbeat_interval_ms = 10;
    std::uint32_t breaks = 3;  // how many of 1000 loop iterations break a connection, on average
    std::uint64_t seed = 1;
  };
  explicit RealBrokers(const Options& options);

  // Runs until `stop` is set, and then until every broker is unfenced, but at most 60 more seconds.
  void run(const std::atomic<bool>& stop);
  // Describes the errors. The text is empty if there were none.
  std::string fault() const;
  std::uint64_t answers() const { return answers_; }
  std::uint64_t broken() const { return broken_; }

 private:
  struct Line {
    std::uint32_t connection = 0;
    std::unique_ptr<FrameSocket> socket;
  };
  using Lines = std::map<std::pair<std::size_t, sim::Channel>, Line>;

  void run_once();
  void send(std::size_t broker, const sim::OutFrame& frame);
  void wait();
  void receive();
  void drop(std::size_t broker, sim::Channel channel, Line& line);
  bool all_unfenced() const;

  Options options_;
  Prng prng_;
  std::vector<std::unique_ptr<sim::ModelBroker>> brokers_;
  Lines lines_;
  std::atomic<std::uint64_t> answers_ = 0;
  std::atomic<std::uint64_t> broken_ = 0;
};

std::int64_t real_now_ms();

}  // namespace hayward::tools
