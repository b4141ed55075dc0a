// Requests and responses over the loopback interface, and requests that the server refuses.
#include "tests/unit/net/harness.h"

namespace hayward::net {
namespace {

constexpr std::int64_t ns_between_log_lines = ms_to_ns(10'000);

TEST_F(NetTest, ARequestGetsItsResponse) {
  start();
  Client client(listen_port_);
  client.send_all(request_frame(18, 4, 77, "hello", /*flexible=*/true));
  ASSERT_TRUE(until([&] { return !requests_.empty(); }));
  const KeptRequest& request = requests_.front();
  EXPECT_EQ(request.api_key, 18);
  EXPECT_EQ(request.api_version, 4);
  EXPECT_EQ(request.correlation_id, 77);
  EXPECT_EQ(request.client_id, "test");
  EXPECT_EQ(request.body, "hello");
  EXPECT_EQ(request.listener, "CONTROLLER");
  EXPECT_EQ(request.address.length, 4);
  EXPECT_EQ(request.address.bytes[0], 127);
  EXPECT_LE(request.arrival.ns, port_->now_ns());
  ASSERT_EQ(arrived_.size(), 1u);
  EXPECT_EQ(arrived_[0].arrival, request.arrival);

  server_->reply(request.connection, to_buffer("answer"));
  EXPECT_EQ(wait_frame(client), "answer");
  EXPECT_EQ(server_->stats().requests, 1u);
  EXPECT_EQ(server_->stats().replies, 1u);
  EXPECT_EQ(server_->stats().bytes_out, 10u);
}

TEST_F(NetTest, ARequestMayArriveByteByByte) {
  start();
  echo();
  Client client(listen_port_);
  const Buffer frame = request_frame(19, 2, 1, "slowly");
  for (std::size_t i = 0; i < frame.size(); ++i) {
    EXPECT_TRUE(requests_.empty());
    client.send_all(Bytes(frame).subspan(i, 1));
    ASSERT_TRUE(until([&] { return server_->stats().bytes_in == i + 1; }));
  }
  EXPECT_EQ(wait_frame(client), "re:slowly");
}

TEST_F(NetTest, PipelinedRequestsAreHandledInOrderAndOneAtATime) {
  start();
  Client client(listen_port_);
  Buffer all;
  for (int i = 0; i < 20; ++i) append(all, as_text(request_frame(19, 2, i, std::to_string(i))));
  client.send_all(all);
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(until([&] { return requests_.size() == static_cast<std::size_t>(i + 1); }));
    run_for(2);
    ASSERT_EQ(requests_.size(), static_cast<std::size_t>(i + 1)) << "the next request must wait for the response";
    EXPECT_EQ(arrived_.size(), 20u) << "the arrival of all requests must be reported immediately";
    server_->reply(requests_.back().connection, to_buffer("answer " + requests_.back().body));
  }
  for (int i = 0; i < 20; ++i) EXPECT_EQ(wait_frame(client), "answer " + std::to_string(i));
  for (std::size_t i = 0; i < 20; ++i) EXPECT_EQ(arrived_[i].arrival, requests_[i].arrival);
}

TEST_F(NetTest, PipelinedRequestsMayBeAnsweredInsideTheCallback) {
  start();
  echo();
  Client client(listen_port_);
  Buffer all;
  for (int i = 0; i < 500; ++i) append(all, as_text(request_frame(19, 2, i, std::to_string(i))));
  client.send_all(all);
  for (int i = 0; i < 500; ++i) ASSERT_EQ(wait_frame(client), "re:" + std::to_string(i));
}

TEST_F(NetTest, ALargeRequestIsAssembledFromManyBuffers) {
  start();
  Client client(listen_port_);
  std::string body(3'000'000, 'x');
  for (std::size_t i = 0; i < body.size(); i += 1000) body[i] = static_cast<char>('a' + i / 1000 % 26);
  const Buffer frame = request_frame(19, 2, 1, body);
  std::size_t sent = 0;
  ASSERT_TRUE(until([&] {
    if (sent < frame.size()) sent += client.send_some(Bytes(frame).subspan(sent));
    return !requests_.empty();
  }));
  EXPECT_TRUE(requests_.front().body == body);
  EXPECT_EQ(server_->stats().buffered_bytes, 0u);
}

TEST_F(NetTest, RequestsMayEndAnywhereInAReceiveBuffer) {
  start();
  on_request_ = [this](const KeptRequest& r) {
    server_->reply(r.connection, to_buffer(std::to_string(r.body.size())));
  };
  Client client(listen_port_);
  for (const std::size_t size : {0u, 1u, 8170u, 8173u, 8174u, 8175u, 8191u, 8192u, 8193u, 16384u, 65536u, 100000u}) {
    const Buffer frame = request_frame(19, 2, 1, std::string(size, 'y'));
    std::size_t sent = 0;
    std::string answer;
    ASSERT_TRUE(until([&] {
      if (sent < frame.size()) sent += client.send_some(Bytes(frame).subspan(sent));
      return !(answer = client.next_frame()).empty();
    }));
    EXPECT_EQ(answer, std::to_string(size));
  }
}

TEST_F(NetTest, ALargeLogSliceIsSentInPartsAndThenReleased) {
  start({}, /*send_buffer_bytes=*/16384);
  Client client(listen_port_, /*receive_buffer_bytes=*/16384);
  client.send_all(request_frame(19, 2, 1, ""));
  ASSERT_TRUE(until([&] { return !requests_.empty(); }));
  auto records = std::make_shared<std::string>();
  for (int i = 0; i < 400'000; ++i) *records += std::to_string(i);
  driver::LogBytes slice{.parts = {}, .owner = records};
  for (std::size_t at = 0; at < records->size(); at += 1000) {
    slice.parts.push_back(as_bytes(std::string_view(*records).substr(at, 1000)));
  }
  server_->reply_with_log_bytes(requests_.front().connection, to_buffer("head"), std::move(slice), to_buffer("tail"),
                                false);
  std::string expected = "head";
  Buffer length(4);
  Writer(length).write_i32(static_cast<std::int32_t>(records->size()));
  expected += std::string(as_text(length)) + *records + "tail";
  EXPECT_TRUE(wait_frame(client) == expected);
  EXPECT_GT(server_->stats().partial_sends, 0u);
  EXPECT_EQ(records.use_count(), 1) << "the slice must be released after it is sent";
}

TEST_F(NetTest, AnInvalidFrameSizeClosesOnlyItsConnection) {
  const std::int64_t begun_ns = port_->now_ns();
  start();
  echo();
  Client good(listen_port_);
  for (const std::int32_t size : {0, -1, INT32_MIN, INT32_MAX, 104857601}) {
    Client bad(listen_port_);
    bad.send_all(size_prefix(size));
    EXPECT_TRUE(until([&] { return bad.ended(); })) << size;
  }
  EXPECT_EQ(closed_for(CloseReason::bad_frame_size), 3u);
  EXPECT_EQ(closed_for(CloseReason::frame_too_large), 2u);
  EXPECT_EQ(closed_.size(), 5u);
  good.send_all(request_frame(19, 2, 1, "still here"));
  EXPECT_EQ(wait_frame(good), "re:still here");
  ASSERT_FALSE(lines_.empty());
  EXPECT_LE(std::ssize(lines_), 2 + (port_->now_ns() - begun_ns) / ns_between_log_lines)
      << "one line for the limit, and at most one other line in ten seconds";
  EXPECT_EQ(lines_[0], "closed the connection from 127.0.0.1: invalid frame size (size 0)");
}

// KAFKA-20302: a connection that sends garbage must not leave anything behind. cases.md row 52.
TEST_F(NetTest, GarbageOnManyConnectionsLeavesNoMemoryBehind) {
  const std::int64_t begun_ns = port_->now_ns();
  start();
  echo();
  const std::string half(5000, 'h');
  for (int i = 0; i < 1500; ++i) {
    Client bad(listen_port_);
    Buffer bytes = i % 2 == 0 ? Buffer{} : request_frame(19, 2, 1, half);
    append(bytes, std::string(static_cast<std::size_t>(i % 300 + 4), static_cast<char>(0x80 + i % 128)));
    bad.send_all(bytes);
    if (i % 3 == 0) continue;  // the client disconnects immediately
    ASSERT_TRUE(until([&] { return bad.ended(); })) << i;
  }
  ASSERT_TRUE(until([&] { return server_->stats().connections == 0; }));
  EXPECT_EQ(server_->stats().buffered_bytes, 0u);
  EXPECT_EQ(closed_.size(), 1500u);
  for (const core::ConnectionId& id : closed_) ASSERT_LT(id.slot, 20u) << "free slots must be reused";
  EXPECT_LE(std::ssize(lines_), 3 * (1 + (port_->now_ns() - begun_ns) / ns_between_log_lines));
}

// The server must not reserve memory for a frame before the bytes of the frame arrive (cases.md row 97: requests
// from unknown programs).
TEST_F(NetTest, TheLargestFrameSizeIsAcceptedAndTakesNoMemory) {
  start();
  Client client(listen_port_);
  client.send_all(size_prefix(104857600));
  ASSERT_TRUE(until([&] { return server_->stats().bytes_in == 4; }));
  run_for();
  EXPECT_FALSE(client.ended());
  EXPECT_EQ(server_->stats().buffered_bytes, 4u);
}

// If a client uses another protocol, the log line names this protocol (cases.md row 97: unknown programs).
TEST_F(NetTest, TheLogLineNamesTheProtocolOfANonKafkaClient) {
  start();
  Client tls(listen_port_);
  tls.send_all(std::string_view("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", 11));
  EXPECT_TRUE(until([&] { return tls.ended(); }));
  ASSERT_EQ(lines_.size(), 1u);
  EXPECT_NE(lines_[0].find("the client seems to use TLS"), std::string::npos);
  Client http(listen_port_);
  http.send_all("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_TRUE(until([&] { return http.ended(); }));
  EXPECT_EQ(closed_for(CloseReason::bad_frame_size), 2u);
}

TEST_F(NetTest, UnknownApisOrVersionsAndMalformedHeadersCloseTheConnection) {
  start();
  const auto refused = [this](Bytes bytes) {
    Client client(listen_port_);
    client.send_all(bytes);
    EXPECT_TRUE(until([&] { return client.ended(); }));
  };
  refused(request_frame(3, 0, 1, ""));
  refused(request_frame(19, 1, 1, ""));
  refused(request_frame(19, 8, 1, ""));
  refused(to_buffer(std::string_view("\0\0\0\x01\0", 5)));
  EXPECT_EQ(closed_for(CloseReason::unknown_api), 1u);
  EXPECT_EQ(closed_for(CloseReason::unsupported_version), 2u);
  EXPECT_EQ(closed_for(CloseReason::malformed_header), 1u);
  EXPECT_TRUE(requests_.empty());
  EXPECT_TRUE(arrived_.empty());
}

TEST_F(NetTest, AnUnknownVersionOfApiVersionsIsPassedToTheHandler) {
  start();
  Client client(listen_port_);
  client.send_all(request_frame(18, 99, 3, "", /*flexible=*/true));
  ASSERT_TRUE(until([&] { return !requests_.empty(); }));
  EXPECT_EQ(requests_.front().api_version, 99);
}

TEST_F(NetTest, GarbageAfterAValidRequestClosesTheConnectionAfterTheResponse) {
  start();
  Client client(listen_port_);
  Buffer bytes = request_frame(19, 2, 1, "good");
  append(bytes, std::string(100, '\xff'));
  client.send_all(bytes);
  ASSERT_TRUE(until([&] { return !requests_.empty(); }));
  run_for();
  EXPECT_FALSE(client.ended());
  server_->reply(requests_.front().connection, to_buffer("answer"));
  EXPECT_EQ(wait_frame(client), "answer");
  EXPECT_TRUE(until([&] { return client.ended(); }));
  EXPECT_EQ(closed_for(CloseReason::bad_frame_size), 1u);
}

TEST_F(NetTest, ARefusedRequestClosesTheConnection) {
  start();
  on_request_ = [this](const KeptRequest& r) { server_->close_connection(r.connection, "body cut short"); };
  Client client(listen_port_);
  Buffer two = request_frame(19, 2, 1, "a");
  append(two, as_text(request_frame(19, 2, 2, "b")));
  client.send_all(two);
  EXPECT_TRUE(until([&] { return client.ended(); }));
  EXPECT_EQ(requests_.size(), 1u) << "no more requests of this connection may be handled";
  EXPECT_EQ(closed_for(CloseReason::refused_request), 1u);
  ASSERT_EQ(lines_.size(), 1u);
  EXPECT_NE(lines_[0].find("body cut short"), std::string::npos);
}

TEST_F(NetTest, AResponseToAClosedConnectionIsDropped) {
  start();
  auto client = std::make_unique<Client>(listen_port_);
  client->send_all(request_frame(19, 2, 1, ""));
  ASSERT_TRUE(until([&] { return requests_.size() == 1; }));
  const core::ConnectionId old = requests_.front().connection;
  client.reset();
  ASSERT_TRUE(until([&] { return server_->stats().connections == 0; }));
  ASSERT_EQ(closed_.size(), 1u);
  EXPECT_EQ(closed_[0], old);

  Client next(listen_port_);  // gets the slot of the closed connection
  next.send_all(request_frame(19, 2, 2, ""));
  ASSERT_TRUE(until([&] { return requests_.size() == 2; }));
  EXPECT_EQ(requests_.back().connection.slot, old.slot);
  EXPECT_NE(requests_.back().connection.generation, old.generation);
  server_->reply(old, to_buffer("for a closed connection"));
  server_->reply({.slot = 4711, .generation = 1, .shard = 0}, to_buffer("for an unknown connection"));
  server_->reply(requests_.back().connection, to_buffer("for the open connection"));
  EXPECT_EQ(wait_frame(next), "for the open connection");
}

TEST_F(NetTest, ASecondResponseIsIgnored) {
  start();
  Client client(listen_port_);
  client.send_all(request_frame(19, 2, 1, ""));
  ASSERT_TRUE(until([&] { return !requests_.empty(); }));
  server_->reply(requests_.front().connection, to_buffer("first"));
  server_->reply(requests_.front().connection, to_buffer("second"));
  EXPECT_EQ(wait_frame(client), "first");
  run_for();
  EXPECT_EQ(client.next_frame(), "");
}

}  // namespace
}  // namespace hayward::net
