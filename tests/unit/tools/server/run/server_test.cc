// Runs the complete server in this process on 1, 2 and 4 shards, while brokers register, send heartbeats, follow the
// log and lose connections, and topics are created. ThreadSanitizer checks the server with this test.
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <thread>

#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/create_topics_response.h"
#include "tests/unit/tools/server/run/running_server.h"
#include "tools/server/run/shard_count.h"

namespace hayward::tools {
namespace {

// Creates topics one after the other until `stop` is set.
void create_topics(std::uint16_t port, const std::atomic<bool>& stop, std::atomic<int>& created) {
  FrameSocket socket(port);
  for (std::int32_t id = 1; !stop.load() && !socket.ended(); ++id) {
    Arena arena;
    messages::CreateTopicsRequest request;
    auto& topic = request.topics.push_back(arena);
    topic.name = arena.copy("topic-" + std::to_string(id));
    topic.num_partitions = 3;
    topic.replication_factor = 2;
    Buffer frame;
    messages::CreateTopicsResponse response;
    if (!ask(socket, request, 7, id, arena, frame, response, stop)) continue;
    if (response.topics[0].error_code == ErrorCode::none) ++created;
  }
}

class ServerTest : public ::testing::TestWithParam<int> {
 protected:
  RunningServer server_{GetParam()};
  const std::uint16_t port_ = server_.port();
};

TEST_P(ServerTest, BrokersStayUnfencedDespiteLoadAndBrokenConnections) {
  constexpr int threads = 3, brokers_each = 5;
  std::atomic<bool> stop = false;
  std::vector<std::unique_ptr<RealBrokers>> groups;
  std::vector<std::thread> running;
  for (int i = 0; i < threads; ++i) {
    groups.push_back(
        std::make_unique<RealBrokers>(RealBrokers::Options{.port = port_,
                                                           .cluster_id = cluster_id,
                                                           .first_id = 1 + i * brokers_each,
                                                           .count = brokers_each,
                                                           .seed = static_cast<std::uint64_t>(GetParam() * 10 + i)}));
    running.emplace_back([&stop, group = groups.back().get()] { group->run(stop); });
  }
  std::atomic<int> topics = 0;
  running.emplace_back([&] { create_topics(port_, stop, topics); });
  const std::int64_t give_up_ms = real_now_ms() + 120'000;
  std::uint64_t answers = 0, broken = 0;
  do {
    std::this_thread::sleep_for(std::chrono::seconds(2));
    answers = broken = 0;
    for (const auto& group : groups) {
      answers += group->answers();
      broken += group->broken();
    }
  } while ((answers <= 500 || broken == 0 || topics == 0) && real_now_ms() < give_up_ms);
  stop = true;
  for (std::thread& thread : running) thread.join();
  for (const auto& group : groups) EXPECT_EQ(group->fault(), "");
  EXPECT_GT(answers, 500u);
  EXPECT_GT(broken, 0u);
  EXPECT_GT(topics.load(), 0);
}

INSTANTIATE_TEST_SUITE_P(Shards, ServerTest, ::testing::Values(1, 2, 4),
                         [](const auto& shards) { return "Of" + std::to_string(shards.param); });

TEST(ShardCount, IsTheSettingOrAtMostFour) {
  EXPECT_EQ(shard_count({.count = 3, .pin = false}), 3);
  EXPECT_GE(shard_count({}), 1);
  EXPECT_LE(shard_count({}), 4);
}

}  // namespace
}  // namespace hayward::tools
