// How the server handles slow and busy clients: stored bytes, limits, idle connections, postponed requests, and
// stopping.
#include <set>

#include "tests/unit/net/harness.h"
#include "tests/unit/stall.h"

namespace hayward::net {
namespace {

TEST_F(NetTest, AConnectionThatWaitsForItsResponseReadsOnlyALimitedNumberOfBytes) {
  ServerConfig config;
  config.read_ahead_bytes = 20000;
  start(config);
  Client client(listen_port_);
  client.send_all(request_frame(19, 2, 0, "first"));
  ASSERT_TRUE(until([&] { return requests_.size() == 1; }));

  const Buffer frame = request_frame(19, 2, 1, std::string(1000, 'z'));
  Buffer flood;
  for (int i = 0; i < 3000; ++i) append(flood, as_text(frame));
  std::size_t sent = 0;
  for (int round = 0; round < 50; ++round) {
    if (sent < flood.size()) sent += client.send_some(Bytes(flood).subspan(sent));
    run_for(2);
  }
  EXPECT_LT(server_->stats().bytes_in, 1'500'000u) << "the other bytes must stay in the kernel and in the client";
  EXPECT_EQ(server_->stats().receive_pauses, 1u);
  EXPECT_LT(server_->stats().buffered_bytes, config.read_ahead_bytes + 128 * 8192)
      << "the limit may be exceeded only by the buffers of the ring";

  on_request_ = [this](const KeptRequest& r) { server_->reply(r.connection, to_buffer("ok")); };
  server_->reply(requests_.front().connection, to_buffer("ok"));
  ASSERT_TRUE(until([&] {
    if (sent < flood.size()) sent += client.send_some(Bytes(flood).subspan(sent));
    client.receive();
    return requests_.size() == 3001;
  }));
  EXPECT_EQ(server_->stats().buffered_bytes, 0u);
}

TEST_F(NetTest, CuttingOffAClientFreesTheResponseThatItDoesNotRead) {
  start({}, /*send_buffer_bytes=*/16384);
  Client stalled(listen_port_, /*receive_buffer_bytes=*/16384);
  stalled.send_all(request_frame(19, 2, 1, ""));
  ASSERT_TRUE(until([&] { return requests_.size() == 1; }));
  const auto memory = std::make_shared<const Buffer>(1'000'000);
  server_->reply_with_log_bytes(requests_[0].connection, {}, {{Bytes(*memory)}, memory}, {}, true);
  run_for();
  EXPECT_EQ(memory.use_count(), 2);
  server_->cut_off(requests_[0].connection);
  EXPECT_TRUE(until([&] { return memory.use_count() == 1; }));
  EXPECT_TRUE(lines_.at(0).starts_with("reached the limit response_memory (client 127.0.0.1)")) << lines_[0];
}

TEST_F(NetTest, ASlowClientDoesNotDelayOthers) {
  start({}, /*send_buffer_bytes=*/16384);
  on_request_ = [this](const KeptRequest& r) { server_->reply(r.connection, Buffer(1'000'000)); };
  Client slow(listen_port_, /*receive_buffer_bytes=*/16384);
  for (int i = 0; i < 10; ++i) slow.send_all(request_frame(19, 2, i, ""));
  ASSERT_TRUE(until([&] { return requests_.size() == 1; }));
  run_for();
  EXPECT_EQ(requests_.size(), 1u) << "the second request must wait until the first response is sent";

  on_request_ = [this](const KeptRequest& r) { server_->reply(r.connection, to_buffer("quick")); };
  Client quick(listen_port_);
  quick.send_all(request_frame(19, 2, 1, ""));
  EXPECT_EQ(wait_frame(quick), "quick");

  EXPECT_EQ(wait_frame(slow).size(), 1'000'000u);
  for (int i = 1; i < 10; ++i) EXPECT_EQ(wait_frame(slow), "quick");
}

TEST_F(NetTest, AClientMayDisconnectDuringItsResponse) {
  start({}, /*send_buffer_bytes=*/16384);
  on_request_ = [this](const KeptRequest& r) { server_->reply(r.connection, Buffer(5'000'000)); };
  {
    Client client(listen_port_, /*receive_buffer_bytes=*/16384);
    client.send_all(request_frame(19, 2, 1, ""));
    ASSERT_TRUE(until([&] { return requests_.size() == 1; }));
    run_for(5);
  }
  EXPECT_TRUE(until([&] { return server_->stats().connections == 0; }));
  EXPECT_EQ(closed_for(CloseReason::peer_closed), 1u);
}

TEST_F(NetTest, OnlyIdleConnectionsAreClosed) {
  ServerConfig config;
  config.idle_ms = 500;
  start(config);
  const std::int64_t begun_ns = port_->now_ns();
  Client idle(listen_port_);
  // If the process stands still before the server has read the request, this connection is idle, too. It is replaced.
  std::deque<Client> attempts;
  ASSERT_TRUE(repeat_after_stall(std::chrono::milliseconds(100), [&] {
    attempts.emplace_back(listen_port_).send_all(request_frame(19, 2, 1, ""));
    EXPECT_TRUE(until([&] { return !requests_.empty() || attempts.back().ended(); }));
    return !requests_.empty();
  }));
  Client& busy = attempts.back();
  EXPECT_TRUE(until([&] { return idle.ended(); }));
  EXPECT_GE(port_->now_ns() - begun_ns, ms_to_ns(config.idle_ms));
  run_for(config.idle_ms);
  EXPECT_FALSE(busy.ended()) << "a connection that waits for its response is not idle";
  EXPECT_EQ(closed_for(CloseReason::idle), attempts.size());
  server_->reply(requests_.front().connection, to_buffer("late"));
  EXPECT_EQ(wait_frame(busy), "late");
  EXPECT_TRUE(until([&] { return busy.ended(); }));
}

TEST_F(NetTest, AClientThatDoesNotReadItsResponseIsIdle) {
  ServerConfig config;
  config.idle_ms = 60;
  start(config, /*send_buffer_bytes=*/16384);
  on_request_ = [this](const KeptRequest& r) { server_->reply(r.connection, Buffer(5'000'000)); };
  Client client(listen_port_, /*receive_buffer_bytes=*/16384);
  client.send_all(request_frame(19, 2, 1, ""));
  EXPECT_TRUE(until([&] { return closed_for(CloseReason::idle) == 1; }));
  EXPECT_TRUE(until([&] { return server_->stats().connections == 0; }));
}

TEST_F(NetTest, AtTheConnectionLimitNewConnectionsWait) {
  ServerConfig config;
  config.limits.connections = 2;
  start(config);
  echo();
  Client one(listen_port_);
  Client two(listen_port_);
  ASSERT_TRUE(until([&] { return server_->stats().connections == 2; }));
  run_for(5);
  Client three(listen_port_);
  three.send_all(request_frame(19, 2, 1, "patient"));
  run_for();
  EXPECT_TRUE(requests_.empty());
  EXPECT_FALSE(three.ended());
  one.close();
  EXPECT_EQ(wait_frame(three), "re:patient");
}

TEST_F(NetTest, TheNumberOfConnectionsFromOneAddressIsLimited) {
  ServerConfig config;
  config.limits.per_address = 2;
  start(config);
  echo();
  Client one(listen_port_);
  auto two = std::make_unique<Client>(listen_port_);
  ASSERT_TRUE(until([&] { return server_->stats().connections == 2; }));
  Client three(listen_port_);
  EXPECT_TRUE(until([&] { return three.ended(); }));
  EXPECT_EQ(closed_for(CloseReason::too_many_from_address), 1u);
  two.reset();
  ASSERT_TRUE(until([&] { return server_->stats().connections == 1; }));
  Client four(listen_port_);
  four.send_all(request_frame(19, 2, 1, "in"));
  EXPECT_EQ(wait_frame(four), "re:in");
}

// Otherwise the other shards would take too much memory, or refuse requests although there is room.
TEST_F(NetTest, TheOtherShardsSeeHowManyBytesAreStored) {
  ServerConfig config;
  const auto shared = config.buffered_on_all_shards = std::make_shared<std::atomic<std::uint64_t>>(0);
  start(config);
  Client client(listen_port_);
  const Buffer frame = request_frame(19, 2, 1, std::string(5000, 's'));
  client.send_all(Bytes(frame).first(4000));
  ASSERT_TRUE(until([&] { return server_->stats().buffered_bytes == 4000; }));
  EXPECT_EQ(shared->load(), 4000u);
  client.send_all(Bytes(frame).subspan(4000));
  ASSERT_TRUE(until([&] { return server_->stats().buffered_bytes == 0; }));
  EXPECT_EQ(shared->load(), 0u);
}

TEST_F(NetTest, TheStoredBytesOfAllConnectionsAreLimited) {
  ServerConfig config;
  config.request_max_bytes = 200'000;
  config.buffered_bytes_max = 200'000;
  config.read_ahead_bytes = 10'000;
  start(config);
  Client small(listen_port_);
  small.send_all(Bytes(request_frame(19, 2, 1, std::string(5000, 's'))).first(4000));
  Client first(listen_port_);
  Client second(listen_port_);
  const Buffer big = request_frame(19, 2, 1, std::string(190'000, 'b'));
  std::size_t sent_first = 0;
  std::size_t sent_second = 0;
  ASSERT_TRUE(until([&] {
    if (sent_first < 150'000) sent_first += first.send_some(Bytes(big).subspan(sent_first, 150'000 - sent_first));
    const bool stored = server_->stats().buffered_bytes > 150'000;  // the server stores the bytes of `first`
    if (stored && sent_second < 150'000)
      sent_second += second.send_some(Bytes(big).subspan(sent_second, 150'000 - sent_second));
    return closed_for(CloseReason::out_of_buffer_room) == 1;
  }));
  run_for();
  EXPECT_LE(server_->stats().buffered_bytes, config.buffered_bytes_max);
  EXPECT_EQ(closed_for(CloseReason::out_of_buffer_room), 1u);
  EXPECT_FALSE(small.ended()) << "a connection with few stored bytes must stay open";
}

TEST_F(NetTest, ARequestAboveTheSizeLimitIsAnsweredAndTakesLittleMemory) {
  ServerConfig config;
  config.kept_request_bytes = 100'000;
  start(config);
  on_request_ = [this](const KeptRequest& r) { server_->reply(r.connection, to_buffer(r.cut ? "cut" : "whole")); };
  Client client(listen_port_);
  Buffer stream = request_frame(19, 2, 1, std::string(5'000'000, 'x'));
  append(stream, as_text(request_frame(19, 2, 2, "small")));
  std::size_t sent = 0;
  std::uint64_t most_buffered = 0;
  ASSERT_TRUE(until([&] {
    if (sent < stream.size()) sent += client.send_some(Bytes(stream).subspan(sent));
    most_buffered = std::max<std::uint64_t>(most_buffered, server_->stats().buffered_bytes);
    return requests_.size() == 2;
  }));
  EXPECT_EQ(wait_frame(client), "cut");
  EXPECT_EQ(wait_frame(client), "whole");
  EXPECT_LT(most_buffered, 200'000u);
  EXPECT_EQ(server_->stats().buffered_bytes, 0u);
}

// Ten connections send requests at the same time, but each loop iteration has time for one request only.
TEST_F(NetTest, PostponedRequestsAreHandledInTheNextLoopIterations) {
  std::size_t handled_in_iteration = 0;
  postponed_ = [&](const core::Request&, bool others_wait) { return others_wait || handled_in_iteration > 0; };
  start();
  on_request_ = [&](const KeptRequest& r) {
    ++handled_in_iteration;
    server_->reply(r.connection, to_buffer(r.body));
  };
  std::vector<std::unique_ptr<Client>> clients;
  for (int i = 0; i < 10; ++i) {
    clients.push_back(std::make_unique<Client>(listen_port_));
    for (const char* body : {"first", "second"}) clients.back()->send_all(request_frame(19, 2, i, body));
  }
  ASSERT_TRUE(until([&] {
    EXPECT_LE(handled_in_iteration, 1u);
    handled_in_iteration = 0;
    return requests_.size() == 20;
  }));
  for (const auto& client : clients) {
    EXPECT_EQ(wait_frame(*client), "first");
    EXPECT_EQ(wait_frame(*client), "second");
  }
}

TEST_F(NetTest, NewRequestsDoNotOvertakePostponedOnes) {
  bool is_late = true;
  postponed_ = [&](const core::Request&, bool others_wait) { return others_wait || is_late; };
  start();
  Client first(listen_port_), second(listen_port_), newer(listen_port_);
  ASSERT_TRUE(until([&] { return server_->stats().connections == 3; }));
  first.send_all(request_frame(19, 2, 1, "first"));
  ASSERT_TRUE(until([&] { return arrived_.size() == 1; }));
  run_for();
  second.send_all(request_frame(19, 2, 1, "second"));
  ASSERT_TRUE(until([&] { return arrived_.size() == 2; }));
  run_for();
  on_request_ = [&](const KeptRequest& r) {
    if (r.body == "first") {
      newer.send_all(request_frame(19, 2, 1, "newer"));
    }
    server_->reply(r.connection, to_buffer(r.body));
  };
  is_late = false;
  ASSERT_TRUE(until([&] { return requests_.size() == 3; }));
  EXPECT_EQ(requests_[1].body, "second");
  EXPECT_EQ(requests_[2].body, "newer");
}

TEST_F(NetTest, StopWaitsForResponses) {
  ServerConfig config;
  config.stop_drain_ms = 60'000;
  start(config, /*send_buffer_bytes=*/16384);
  Client idle(listen_port_);
  Client waiting(listen_port_);
  Client reading(listen_port_, /*receive_buffer_bytes=*/16384);
  waiting.send_all(request_frame(19, 2, 1, "waiting"));
  ASSERT_TRUE(until([&] { return requests_.size() == 1; }));
  reading.send_all(request_frame(19, 2, 2, "reading"));
  ASSERT_TRUE(until([&] { return requests_.size() == 2; }));
  server_->reply(requests_[1].connection, Buffer(1'000'000));

  server_->stop([this] { stopped_ = true; });
  EXPECT_TRUE(until([&] { return idle.ended(); }));
  EXPECT_FALSE(stopped_);
  server_->reply(requests_[0].connection, to_buffer("in time"));
  EXPECT_EQ(wait_frame(waiting), "in time");
  EXPECT_EQ(wait_frame(reading).size(), 1'000'000u);
  EXPECT_TRUE(until([&] { return stopped_; }));
  EXPECT_EQ(server_->stats().connections, 0u);
}

TEST_F(NetTest, StopWaitsOnlyALimitedTime) {
  ServerConfig config;
  config.stop_drain_ms = 30;
  start(config);
  Client client(listen_port_);
  client.send_all(request_frame(19, 2, 1, "never answered"));
  ASSERT_TRUE(until([&] { return requests_.size() == 1; }));
  server_->stop([this] { stopped_ = true; });
  EXPECT_TRUE(until([&] { return stopped_; }));
  EXPECT_TRUE(until([&] { return client.ended(); }));
}

TEST_F(NetTest, ManyConnectionsCanOpenAndClose) {
  start();
  echo();
  for (int round = 0; round < 20; ++round) {
    std::vector<std::unique_ptr<Client>> clients;
    for (int i = 0; i < 25; ++i) clients.push_back(std::make_unique<Client>(listen_port_));
    for (auto& client : clients) client->send_all(request_frame(19, 2, 1, "x"));
    for (auto& client : clients) ASSERT_EQ(wait_frame(*client), "re:x");
  }
  EXPECT_TRUE(until([&] { return server_->stats().connections == 0; }));
  EXPECT_EQ(server_->stats().accepted, 500u);
  EXPECT_EQ(server_->stats().closed_for(CloseReason::peer_closed), 500u);
}

class NetWithFewBuffers : public NetTest {
 protected:
  NetWithFewBuffers() { ring_options_ = {.entries = 8, .recv_buffers = 2, .recv_buffer_bytes = 256}; }
};

TEST_F(NetWithFewBuffers, AllRequestsAreHandledWithVeryFewReceiveBuffers) {
  start();
  on_request_ = [this](const KeptRequest& r) {
    server_->reply(r.connection, to_buffer(std::to_string(r.body.size())));
  };
  std::vector<std::unique_ptr<Client>> clients;
  for (int i = 0; i < 40; ++i) clients.push_back(std::make_unique<Client>(listen_port_));
  for (int round = 0; round < 10; ++round) {
    for (auto& client : clients) client->send_all(request_frame(19, 2, 1, std::string(5000, 'q')));
    for (auto& client : clients) ASSERT_EQ(wait_frame(*client), "5000");
  }
}

}  // namespace
}  // namespace hayward::net
