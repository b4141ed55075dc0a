// One shard reads the log by fetches while shard 0 commits batches on another thread. With the thread sanitizer, the
// test finds data races in the batches that both threads share.
#include <atomic>
#include <thread>

#include "engine/host/driver/broker_shard.h"
#include "engine/host/driver/shard_set.h"
#include "schemas/messages/fetch_request.h"
#include "tests/unit/engine/host/driver/fakes.h"

namespace hayward::driver {
namespace {

constexpr std::int64_t first_offset = 100;
constexpr std::int64_t commits = 20'000;

// Fetches continuously and checks each response.
class Follower final : public NetPort {
 public:
  Follower(ShardLink& link, const SharedLogEnd& log_end, const Settings& settings)
      : shard_(port_, settings, 1, link, log_end, [] {}, [](core::LogLevel, const std::string&) {}) {
    shard_.attach(*this);
    events_ = shard_.net_events();
  }
  // Runs until everything below `end` was read or `stop` is true.
  void run(Offset end, const std::atomic<bool>& stop) {
    while (next_ < end && !stop.load()) {
      if (!waiting_) port_.iterations.push_back([this] { fetch(); });
      shard_.run_once(false);
    }
  }
  Offset next() const { return next_; }
  std::uint64_t answered_by_shard() const { return shard_.fetches().answered(); }

  void reply(core::ConnectionId, Buffer) override { waiting_ = false; }
  void reply_with_copy(core::ConnectionId, Bytes) override {}
  void reply_with_log_bytes(core::ConnectionId, Buffer, LogBytes slice, Buffer, bool) override {
    waiting_ = false;
    for (Bytes part : slice.parts) {
      for (; !part.empty(); ++next_.value) {
        const std::string expected = std::to_string(next_.value);
        ASSERT_TRUE(as_text(part).starts_with(expected));
        part = part.subspan(expected.size());
      }
    }
  }
  void close_connection(core::ConnectionId, const std::string&) override {}
  void adopt(Handover&&) override {}
  void moved_connection_closed(const core::ClientAddress&) override {}
  void stop(std::function<void()> done) override { done(); }

 private:
  void fetch() {
    Arena arena;
    messages::FetchRequest message;
    message.replica_state.replica_id = broker.id;
    message.max_wait_ms = 500;
    messages::FetchRequest::FetchPartition partition;
    partition.current_leader_epoch = partition.last_fetched_epoch = Epoch{3};
    partition.fetch_offset = next_;
    messages::FetchRequest::FetchTopic topic;
    topic.topic_id = metadata_topic_id;
    topic.partitions.push_back(arena, partition);
    message.topics.push_back(arena, topic);
    Buffer body(encoded_size(message, 18));
    Writer writer(body);
    encode(writer, message, 18);
    core::Request request;
    request.connection = {.slot = 4, .generation = 1, .shard = 1};
    request.api_key = messages::FetchRequest::api_key;
    request.api_version = 18;
    request.body = body;
    request.arrival = {port_.now};
    request.listener = "CONTROLLER";
    waiting_ = true;
    events_.arrived(request);
    events_.request(request);
  }

  FakePort port_;
  BrokerShard shard_;
  NetEvents events_;
  Offset next_{first_offset};
  bool waiting_ = false;
};

TEST(ShardThreads, AnObserverReadsWhatShard0Commits) {
  const Settings settings{.session_timeout_ms = 9000, .fetch_timeout_ms = 60'000, .shards = 2};
  ShardLink link;
  SharedLogEnd log_end{first_offset};
  Follower follower(link, log_end, settings);
  std::vector<std::string> calls;
  FakeNet net(calls);
  ShardSet set(settings, {{link, [] {}}}, log_end);
  set.attach(net);
  const auto leader =
      std::make_shared<const core::LeaderFacts>(core::LeaderFacts{.id = NodeId{3000},
                                                                  .epoch = Epoch{3},
                                                                  .cluster_id = "c",
                                                                  .endpoints = {{"CONTROLLER", "localhost", 9093, 0}},
                                                                  .voters = {},
                                                                  .max_bytes = 1 << 20});
  set.send(core::PublishClusterAccess{std::make_shared<const core::AccessRules>(core::AuthorizerConfig{})});
  set.send(core::ResetLeases{Epoch{3}});
  set.send(core::GrantLease{broker, Offset{-1}, {}});
  set.send(core::SignOfLife{{}});
  set.send(core::PublishLog{leader, Offset{first_offset}, Offset{0}});
  set.flush();

  constexpr Offset end{first_offset + commits};
  std::atomic<bool> stop = false;
  std::thread thread([&] { follower.run(end, stop); });
  std::uint64_t mailed = 0;
  const ShardSet::Receiver to{.event = [](core::Event) {},
                              .request =
                                  [&](const core::Request& request) {
                                    ++mailed;  // the shard was too far behind and sent the fetch to the controller
                                    set.reply(request.connection, {});
                                  },
                              .paused = [](core::Pause) {}};
  for (std::int64_t offset = first_offset; offset < end.value; ++offset) {
    auto batch = std::make_shared<EncodedBatch>();
    batch->base = batch->last = Offset{offset};
    const std::string text = std::to_string(offset);
    batch->bytes.assign(as_bytes(text).begin(), as_bytes(text).end());
    set.send(core::Append{std::move(batch)});
    set.set_log_end(Offset{offset + 1});
    set.send(core::PublishLog{leader, Offset{offset + 1}, Offset{0}});
    set.receive({}, to);
    set.flush();
  }
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!set.flush() && std::chrono::steady_clock::now() < give_up) {
    set.receive({}, to);
    std::this_thread::yield();
  }
  while (!link.to_shard.empty() && std::chrono::steady_clock::now() < give_up) {
    set.receive({}, to);
    set.flush();
    std::this_thread::yield();
  }
  if (std::chrono::steady_clock::now() >= give_up) stop = true;
  thread.join();
  EXPECT_EQ(follower.next(), end);
  EXPECT_GT(follower.answered_by_shard(), 0u);
  EXPECT_EQ(mailed, 0u);
}

}  // namespace
}  // namespace hayward::driver
