// Counts what a heartbeat and a fetch cost on their whole way through a shard, from the receive buffer to the list of
// parts that the kernel is asked to send. docs/internals/architecture.md states these counts.
#include <gtest/gtest.h>

#include <functional>
#include <map>

#include "engine/host/driver/broker_shard.h"
#include "engine/host/driver/shard_set.h"
#include "net/inbound/server.h"
#include "net/wire/request_frame.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/fetch_request.h"
#include "tests/hostile/meter.h"
#include "tests/sim/ring/timer_port.h"

namespace hayward::driver {
namespace {

// Hands bytes to the connections, and keeps what they send.
class SocketPort final : public sim::TimerPort {
 public:
  struct Socket {
    Operation* receiving = nullptr;
    Operation* sending = nullptr;
    std::span<const iovec> parts;
  };

  unsigned run_once(bool) override {
    if (input) std::exchange(input, nullptr)();
    return 0;
  }
  void recv_multishot(Operation& operation, Fd fd) override {
    operation.in_flight = true;
    sockets[fd].receiving = &operation;
  }
  void send(Operation& operation, Fd fd, std::span<const iovec> parts) override {
    operation.in_flight = true;
    sockets[fd].sending = &operation;
    sockets[fd].parts = parts;
  }
  void release_buffer(std::uint16_t) override {}

  std::function<void()> input;  // for the next iteration
  std::map<Fd, Socket> sockets;
};

class Copies : public ::testing::Test {
 protected:
  static constexpr std::int32_t brokers = 10;
  struct Sent {
    std::size_t bytes = 0;
    std::vector<Bytes> parts;
  };

  Copies() {
    shard_.attach(server_);
    set_.send(core::PublishClusterAccess{std::make_shared<const core::AccessRules>(core::AuthorizerConfig{})});
    set_.send(core::ResetLeases{Epoch{3}});
    set_.send(core::SignOfLife{{port_.now}});
    set_.send(core::PublishLog{leader_, end_, Offset{0}});
    for (std::int32_t id = 0; id < brokers; ++id) {
      set_.send(core::GrantLease{{NodeId{id}, BrokerEpoch{1}}, no_offset, {port_.now}});
      set_.send(core::PublishBroker{{NodeId{id}, BrokerEpoch{1}}, false, Offset{0}, {}, std::nullopt});
      server_.adopt({.to = 1, .fd = id, .listener = "CONTROLLER"});
    }
    commit(1, 100);
    for (std::int32_t id = 0; id < brokers; ++id) {  // the first requests size the buffers of their connections
      heartbeat(id);
      fetch(id, Offset{100});
    }
    hostile::reset_meter();
  }

  // Returns the last batch.
  BatchPtr commit(int batches, std::size_t bytes) {
    std::shared_ptr<EncodedBatch> batch;
    for (int i = 0; i < batches; ++i) {
      batch = std::make_shared<EncodedBatch>();
      batch->base = batch->last = Offset{end_.value++};
      batch->bytes.resize(bytes);
      set_.send(core::Append{batch});
    }
    set_.set_log_end(end_);
    set_.send(core::PublishLog{leader_, end_, Offset{0}});
    set_.flush();
    shard_.run_once(false);
    return batch;
  }
  Sent heartbeat(std::int32_t id) {
    messages::BrokerHeartbeatRequest request;
    request.broker_id = NodeId{id};
    request.broker_epoch = BrokerEpoch{1};
    request.current_metadata_offset = Offset{50};
    return ask(id, request, 1);
  }
  Sent fetch(std::int32_t id, Offset from) {
    messages::FetchRequest request;
    request.replica_state.replica_id = NodeId{id};
    auto& topic = request.topics.push_back(arena_);
    topic.topic_id = metadata_topic_id;
    auto& partition = topic.partitions.push_back(arena_);
    partition.current_leader_epoch = partition.last_fetched_epoch = Epoch{3};
    partition.fetch_offset = from;
    return ask(id, request, 18);
  }
  // The bytes of `sent` that are not at the same address in `shared`.
  static std::size_t own_bytes(const Sent& sent, const std::vector<Bytes>& shared) {
    std::size_t own = sent.bytes;
    for (const Bytes part : sent.parts) {
      const auto is_same = [&](Bytes other) { return other.data() == part.data() && other.size() == part.size(); };
      if (part.size() > 1000 && std::ranges::any_of(shared, is_same)) own -= part.size();
    }
    return own;
  }

  Offset end_{100};

 private:
  template <class Message>
  Sent ask(ring::Fd fd, const Message& message, std::int16_t version) {
    Buffer body(encoded_size(message, version));
    Writer writer(body);
    encode(writer, message, version);
    Buffer frame = net::request_frame({Message::api_key, version, 1}, "broker", body);
    SocketPort::Socket& socket = port_.sockets.at(fd);
    port_.input = [&] {
      socket.receiving->handler(*socket.receiving,
                                {.result = static_cast<std::int32_t>(frame.size()), .more = true, .buffer = frame});
    };
    measure([&] { shard_.run_once(false); });
    Sent sent;
    for (const iovec& part : std::exchange(socket.parts, {})) {
      sent.parts.emplace_back(static_cast<const std::byte*>(part.iov_base), part.iov_len);
      sent.bytes += part.iov_len;
    }
    if (sent.bytes == 0) return sent;
    socket.sending->in_flight = false;
    measure([&] { socket.sending->handler(*socket.sending, {.result = static_cast<std::int32_t>(sent.bytes)}); });
    return sent;
  }
  static void measure(const auto& work) {
    hostile::begin_measuring();
    work();
    hostile::end_measuring();
  }

  const Settings settings_{.shards = 2};
  const std::shared_ptr<const core::LeaderFacts> leader_ =
      std::make_shared<const core::LeaderFacts>(core::LeaderFacts{.id = NodeId{3000},
                                                                  .epoch = Epoch{3},
                                                                  .cluster_id = "c",
                                                                  .endpoints = {{"CONTROLLER", "localhost", 9093, 0}},
                                                                  .voters = {},
                                                                  .max_bytes = 8 << 20});
  Arena arena_;
  SocketPort port_;
  ShardLink link_;
  SharedLogEnd log_end_{100};
  ShardSet set_{settings_, {{link_, [] {}}}, log_end_};
  BrokerShard shard_{port_, settings_, 1, link_, log_end_, [] {}, [](core::LogLevel, const std::string&) {}};
  net::Server server_{
      port_, {.shard = 1}, core::served_apis(), shard_.net_events(), [](core::LogLevel, const std::string&) {}};
};

TEST_F(Copies, ASteadyHeartbeatAllocatesNothingAndCopiesOnlyItsResponse) {
  for (std::int32_t id = 0; id < brokers; ++id) EXPECT_EQ(heartbeat(id).bytes, 19U);
  EXPECT_EQ(hostile::cost().allocations, 0U);
}

TEST_F(Copies, AFetchSendsALargeBatchFromTheMemoryInWhichItWasEncoded) {
  const BatchPtr batch = commit(1, 1 << 20);
  fetch(0, batch->base);  // encodes the head of the response for all brokers
  hostile::reset_meter();
  const Sent sent = fetch(1, batch->base);
  EXPECT_GT(sent.bytes, batch->bytes.size());
  EXPECT_LE(own_bytes(sent, {batch->bytes}), 150U);
  EXPECT_LE(hostile::cost().allocations, 6U);
  EXPECT_LE(hostile::cost().peak_bytes, 1000U);
}

TEST_F(Copies, AllBrokersShareOneCopyOfManySmallBatches) {
  const Offset from = end_;
  commit(10'000, 100);
  const Sent first = fetch(0, from);
  hostile::reset_meter();
  const Sent sent = fetch(1, from);
  EXPECT_GT(sent.bytes, 1'000'000U);
  EXPECT_LE(sent.parts.size(), 12U);
  EXPECT_LE(own_bytes(sent, first.parts), 150U);
  EXPECT_LE(hostile::cost().allocations, 8U);
  EXPECT_LE(hostile::cost().peak_bytes, 1000U);
}

}  // namespace
}  // namespace hayward::driver
