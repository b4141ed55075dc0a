// Tests shard 0 with one other shard, both on the test's thread: the mail between them and its order, full mailboxes,
// and heartbeats that arrive after an expired lease was reported.
#include "engine/host/driver/broker_shard.h"
#include "engine/host/driver/route.h"
#include "engine/host/driver/shard_set.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/batch/batch_writer.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/records/fence_broker_record.h"
#include "schemas/records/topic_record.h"
#include "tests/unit/engine/host/driver/fakes.h"

namespace hayward::driver {
namespace {

core::ConnectionId connection(std::uint16_t shard, std::uint32_t slot) {
  return {.slot = slot, .generation = 1, .shard = shard};
}

class ShardsTest : public ::testing::Test {
 protected:
  ShardsTest() : net_0_(calls_0_), net_1_(calls_1_) {
    set_.attach(net_0_);
    shard_.attach(net_1_);
    events_ = shard_.net_events();
    start();
  }

  void start() {
    set_.set_log_end(Offset{100});
    set_.send(core::PublishClusterAccess{std::make_shared<const core::AccessRules>(core::AuthorizerConfig{})});
    set_.send(core::ResetLeases{Epoch{3}});
    deaf_time_.leases_reset({Epoch{3}}, {port_.now});
    set_.send(core::GrantLease{broker, no_offset, {port_.now}});
    set_.send(core::PublishBroker{broker, false, Offset{0}, {}, std::nullopt});
    set_.send(core::SignOfLife{{port_.now}});
    run_both();
  }
  // Runs shard 1, then `in_between`, then shard 0.
  void run_both(const std::function<void()>& in_between = [] {}) {
    set_.flush();
    shard_.run_once(true);
    in_between();
    run_controller(0);
  }
  void run_controller(unsigned completions) {
    const MonoTime now{port_.now};
    set_.receive(now, {.event = [this](core::Event event) { record(event); },
                       .request =
                           [this](const core::Request& request) {
                             log_.push_back("request " + std::to_string(request.api_key) + " " +
                                            std::string(*request.client_id) + " " +
                                            std::to_string(request.body.size()));
                           },
                       .paused = [this](core::Pause pause) { deaf_time_.add(pause); }});
    for (const auto& expired : set_.take_expired(completions, now, deaf_time_)) record(expired);
    set_.flush();
  }
  void record(const core::Event& event) {
    if (std::holds_alternative<core::BrokerContacts>(event)) log_.push_back("contacts");
    if (std::holds_alternative<core::ObserverContacts>(event)) log_.push_back("observers");
    if (std::holds_alternative<core::LeasesExpired>(event)) log_.push_back("expired");
    if (std::holds_alternative<core::ConnectionClosed>(event)) log_.push_back("closed");
  }
  core::Request heartbeat(core::ConnectionId from, bool want_fence = false) {
    messages::BrokerHeartbeatRequest message;
    message.broker_id = broker.id;
    message.broker_epoch = broker.epoch;
    message.current_metadata_offset = Offset{50};
    message.want_fence = want_fence;
    body_.resize(encoded_size(message, 2));
    Writer writer(body_);
    encode(writer, message, 2);
    core::Request request;
    request.connection = from;
    request.api_key = 63;
    request.api_version = 2;
    request.client_id = "seven";
    request.body = body_;
    request.arrival = {port_.now};
    return request;
  }
  // Returns a Fetch request from `replica` in epoch 3. The replica already knows the high watermark `known`.
  core::Request fetch(core::ConnectionId from, std::int64_t offset, NodeId replica = broker.id,
                      std::int64_t known = 100) {
    Arena arena;
    messages::FetchRequest message;
    message.replica_state.replica_id = replica;
    message.max_wait_ms = 500;
    messages::FetchRequest::FetchPartition partition;
    partition.current_leader_epoch = partition.last_fetched_epoch = Epoch{3};
    partition.fetch_offset = Offset{offset};
    partition.high_watermark = Offset{known};
    messages::FetchRequest::FetchTopic topic;
    topic.topic_id = metadata_topic_id;
    topic.partitions.push_back(arena, partition);
    message.topics.push_back(arena, topic);
    body_.resize(encoded_size(message, 18));
    Writer writer(body_);
    encode(writer, message, 18);
    core::Request request;
    request.connection = from;
    request.api_key = 1;
    request.api_version = 18;
    request.client_id = "seven";
    request.body = body_;
    request.arrival = {port_.now};
    request.listener = "CONTROLLER";
    return request;
  }
  void publish_up_to(std::int64_t high_watermark) {
    set_.send(core::PublishLog{leader_, Offset{high_watermark}, Offset{0}});
  }
  void append(std::int64_t offset, std::string_view text) {
    EncodedBatch batch;
    batch.base = batch.last = Offset{offset};
    batch.epoch = Epoch{3};
    batch.bytes.assign(as_bytes(text).begin(), as_bytes(text).end());
    EXPECT_FALSE(set_.send(core::Append{std::make_shared<const EncodedBatch>(std::move(batch))}))
        << "the log needs the batch, too";
    set_.set_log_end(Offset{offset + 1});
  }
  std::size_t responses_with(std::string_view records) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        calls_1_, [&](const std::string& call) { return call.find(records) != std::string::npos; }));
  }
  void receive(const core::Request& request) {
    events_.arrived(request);
    events_.request(request);
  }
  // Runs only shard 1, for the given time.
  void run_shard_1(std::int64_t ms) {
    for (const std::int64_t end = port_.now + ms_to_ns(ms); port_.now < end; port_.now += ms_to_ns(10)) {
      shard_.run_once(true);
    }
  }

  const Settings settings_{.session_timeout_ms = session_ms, .fetch_timeout_ms = 60'000, .shards = 2};
  FakePort port_;
  core::DeafTime deaf_time_{session_ms};
  ShardLink link_;
  SharedLogEnd log_end_{0};
  int wakes_0_ = 0, wakes_1_ = 0;
  std::vector<std::string> calls_0_, calls_1_, log_;
  FakeNet net_0_, net_1_;
  ShardSet set_{settings_, {{link_, [this] { ++wakes_1_; }}}, log_end_};
  BrokerShard shard_{
      port_, settings_, 1, link_, log_end_, [this] { ++wakes_0_; }, [](core::LogLevel, const std::string&) {}};
  NetEvents events_;
  Buffer body_;
  const std::shared_ptr<const core::LeaderFacts> leader_ =
      std::make_shared<const core::LeaderFacts>(core::LeaderFacts{.id = NodeId{3000},
                                                                  .epoch = Epoch{3},
                                                                  .cluster_id = "c",
                                                                  .endpoints = {{"CONTROLLER", "localhost", 9093, 0}},
                                                                  .voters = {NodeId{3000}, NodeId{3001}},
                                                                  .max_bytes = 1 << 20});
};

TEST_F(ShardsTest, ASteadyHeartbeatIsAnsweredByItsShard) {
  port_.iterations = {[this] { receive(heartbeat(connection(1, 4))); }};
  run_both();
  ASSERT_EQ(calls_1_.size(), 1u);
  EXPECT_TRUE(calls_1_[0].starts_with("reply 4 "));
  EXPECT_EQ(log_, std::vector<std::string>{}) << "the controller does not get the request";
}

TEST_F(ShardsTest, TheControllerGetsTheRenewedLeasesBeforeAHeartbeat) {
  port_.iterations = {[this] { receive(heartbeat(connection(1, 4), /*want_fence=*/true)); }};
  run_both();
  EXPECT_EQ(log_, (std::vector<std::string>{"contacts", "request 63 seven " + std::to_string(body_.size())}));
  EXPECT_GT(wakes_0_, 0);
  set_.reply(connection(1, 4), Buffer(as_bytes("answer").begin(), as_bytes("answer").end()));
  set_.reply(connection(0, 9), Buffer(as_bytes("local").begin(), as_bytes("local").end()));
  set_.close_connection(connection(1, 5), "bad");
  run_both();
  EXPECT_EQ(calls_1_, (std::vector<std::string>{"reply 4 answer", "close 5 bad"}));
  EXPECT_EQ(calls_0_, std::vector<std::string>{"reply 9 local"});
}

// Invariant C12: a shard applies the controller's decisions before it answers the heartbeats of an iteration.
TEST_F(ShardsTest, TheControllersDecisionsApplyBeforeHeartbeatsAreAnswered) {
  set_.send(core::WithdrawBroker{broker.id});
  port_.iterations = {[this] { receive(heartbeat(connection(1, 4))); }};
  run_both();
  EXPECT_TRUE(calls_1_.empty());
  EXPECT_EQ(log_.size(), 2u);
}

// If there was no pause, the report of an expired lease waits for only one complete loop iteration of shard 0, even if
// more input arrives.
TEST_F(ShardsTest, AnExpiredLeaseWaitsUntilShard0HasReadItsInput) {
  int iterations_waited = 0;
  for (int i = 0; i < 1000 && log_.empty(); ++i) {
    port_.now += ms_to_ns(10);
    shard_.run_once(true);
    run_controller(3);
    iterations_waited += set_.has_expired_leases_to_report() ? 1 : 0;
  }
  EXPECT_EQ(log_, std::vector<std::string>{"expired"});
  EXPECT_EQ(iterations_waited, 1);
}

// Invariant L4 in docs/internals/invariants.md.
TEST_F(ShardsTest, AfterAPauseAnExpiredLeaseWaitsUntilNoInputIsLeft) {
  run_controller(0);
  run_shard_1(session_ms + 1000);
  for (int i = 0; i < 5; ++i) run_controller(3);
  EXPECT_TRUE(set_.has_expired_leases_to_report());
  run_controller(0);
  EXPECT_FALSE(set_.has_expired_leases_to_report());
  EXPECT_EQ(log_.back(), "expired");
}

// Invariant L4: nobody accepts the new connections of the brokers while shard 0 stands still.
TEST_F(ShardsTest, AStallOfShard0AloneExtendsTheLeasesOfOtherShards) {
  publish_up_to(100);
  const MonoTime stalled_at{port_.now};
  run_shard_1(session_ms + 1000);
  deaf_time_.add({stalled_at, {port_.now}});
  std::int64_t waited_ms = 0;
  for (; std::ranges::count(log_, "expired") == 0 && waited_ms < 2 * session_ms; waited_ms += 10) {
    port_.now += ms_to_ns(10);
    run_both();
  }
  EXPECT_GE(waited_ms, session_ms - 100);
  EXPECT_LE(waited_ms, session_ms + 100);
}

// Invariant L4: the shard tells shard 0 of its pause before it reports the lease.
TEST_F(ShardsTest, APauseOfAShardExtendsItsLeases) {
  port_.now += ms_to_ns(3 * session_ms);
  std::int64_t waited_ms = 0;
  for (; log_.empty() && waited_ms < 2 * session_ms; waited_ms += 10) {
    port_.now += ms_to_ns(10);
    run_both();
  }
  EXPECT_GE(waited_ms, session_ms);
  EXPECT_LE(waited_ms, session_ms + 100);
}

// Invariant L1: the heartbeat arrived at shard 0 on a new connection while the report of the expired lease was in the
// mailbox.
TEST_F(ShardsTest, AHeartbeatAtShard0RenewsAnExpiredLease) {
  run_shard_1(session_ms + 100);
  set_.touch(heartbeat(connection(0, 1)));
  for (int i = 0; i < 3; ++i) run_controller(0);
  EXPECT_FALSE(set_.has_expired_leases_to_report());
  EXPECT_TRUE(std::ranges::find(log_, "expired") == log_.end());
  shard_.run_once(true);
  ASSERT_TRUE(shard_.leases().leases().find(broker.id).has_value()) << "the lease was granted again";
}

TEST_F(ShardsTest, AQueueOfHandshakesExtendsTheLeasesOfOtherShards) {
  run_shard_1(5000);
  deaf_time_.handshakes_queue({port_.now});
  std::int64_t waited_ms = 0;
  for (; log_.empty() && waited_ms < 2 * session_ms; waited_ms += 10) {
    port_.now += ms_to_ns(10);
    run_both();
  }
  EXPECT_GE(waited_ms, session_ms);
  EXPECT_LE(waited_ms, session_ms + 100);
}

TEST_F(ShardsTest, AHeartbeatOvertakesTheRecordsThatTheControllerHasForOthers) {
  for (std::uint32_t slot = 0; slot < 100; ++slot) set_.reply_with_log_bytes(connection(1, slot), {}, {}, {}, true);
  port_.iterations = {[this] { receive(heartbeat(connection(1, 9999))); }};
  run_both();
  ASSERT_EQ(calls_1_.size(), 1U + 8U);
  EXPECT_TRUE(calls_1_[0].starts_with("reply 9999 "));
  while (calls_1_.size() <= 100) {
    run_both();
    ASSERT_FALSE(port_.waits.back()) << "the shard does not sleep while responses wait";
  }
  EXPECT_TRUE(calls_1_.back().starts_with("slice 99 "));
}

TEST_F(ShardsTest, AStalledReplicaIsCutOffByItsShard) {
  set_.cut_off(connection(1, 4));
  run_both();
  EXPECT_EQ(calls_1_, std::vector<std::string>{"close 4 the client does not read"});
}

// A thousand brokers that fetch again as soon as they have a response.
class ManyFetchesTest : public ShardsTest {
 protected:
  ManyFetchesTest() {
    fetches_.publish({leader_, Offset{end_}, Offset{0}}, Offset{end_}, {}, answers_);
    for (std::uint32_t slot = 0; slot < offsets_.size(); ++slot) {
      leases_.grant({id_of(slot), BrokerEpoch{1}}, no_offset, {port_.now});
      ask(slot);
    }
  }
  static NodeId id_of(std::uint32_t slot) { return NodeId{static_cast<std::int32_t>(slot)}; }
  void ask(std::uint32_t slot) {
    const core::Request request = fetch(connection(1, slot), offsets_[slot], id_of(slot), end_);
    ASSERT_TRUE(fetches_.take(request, Offset{end_}, {{port_.now}, 0}, answers_));
  }
  template <class Record>
  void commit(const Record& record) {
    BatchBuilder builder(Offset{end_}, Epoch{3}, 0);
    builder.add(record, 0);
    auto batch = std::make_shared<EncodedBatch>();
    batch->base = batch->last = Offset{end_++};
    batch->bytes = builder.finish();
    const BatchPtr batches[] = {batch};
    fetches_.publish({leader_, Offset{end_}, Offset{0}}, Offset{0}, batches, answers_);
  }
  // Runs the iterations that the shard asks for at the present time.
  void run_now() {
    while (fetches_.next_deadline().ns <= port_.now) {
      fetches_.answer_due({port_.now}, answers_);
      ASSERT_LE(answers_.size(), 8u) << "a heartbeat waits for one slice at most";
      for (const auto& answer : std::exchange(answers_, {})) {
        for (Bytes part : answer.records.parts) {
          while (const auto batch = parse_batch_header(part)) {
            ASSERT_EQ(batch->base_offset.value, offsets_[answer.connection.slot]++);
            part = part.subspan(batch->size());
          }
        }
        largest_response_ = std::max(largest_response_, answer.records.size());
        ask(answer.connection.slot);
      }
    }
  }
  void create_topics_for_ms(int ms) {
    for (int i = 0; i < ms; ++i, port_.now += ms_to_ns(1)) {
      commit(records::TopicRecord{});
      run_now();
      ASSERT_LE(end_ - std::ranges::min(offsets_), 101) << "no broker is more than a round behind";
    }
  }

  std::int64_t end_ = 100;
  std::size_t largest_response_ = 0;
  std::vector<std::int64_t> offsets_ = std::vector<std::int64_t>(1000, end_);
  core::LeaseTable leases_{ms_to_ns(session_ms), {port_.now += ms_to_ns(1000)}};
  core::ObserverFetches fetches_{leases_, {.window_bytes = 1}};  // only the queue keeps batches
  core::ObserverFetches::Answers answers_;
};

TEST_F(ManyFetchesTest, ASingleCommitIsEncodedOnceAndReachesAllWithoutARest) {
  commit(records::TopicRecord{});
  run_now();
  EXPECT_EQ(std::ranges::min(offsets_), end_);
  EXPECT_EQ(fetches_.encoded(), 1u);
}

TEST_F(ManyFetchesTest, RoutineCommitsShareResponsesButAFencingDoesNotWait) {
  create_topics_for_ms(300);
  EXPECT_LE(fetches_.answered(), 5010u) << "three rounds, and two that were saved up";
  EXPECT_LE(fetches_.encoded(), 300u);
  commit(records::FenceBrokerRecord{});
  run_now();
  EXPECT_EQ(std::ranges::min(offsets_), end_);
}

TEST_F(ManyFetchesTest, ResponsesToSoManyBrokersAreSmallEnoughForTheirSockets) {
  for (int i = 0; i < 2000; ++i) commit(records::FenceBrokerRecord{});
  run_now();
  EXPECT_EQ(std::ranges::min(offsets_), end_);
  EXPECT_NEAR(static_cast<double>(largest_response_), 128 << 10, 100);
}

TEST_F(ManyFetchesTest, TheEndOfTheLeadershipAnswersTheQueue) {
  create_topics_for_ms(10);
  fetches_.publish({}, Offset{0}, {}, answers_);
  EXPECT_EQ(answers_.size(), offsets_.size());
  EXPECT_EQ(fetches_.next_deadline(), mono_never);
}

TEST_F(ShardsTest, LaterMailIsHandledAfterTheExpiredLease) {
  run_shard_1(session_ms + 100);
  port_.iterations = {[this] { receive(heartbeat(connection(1, 4))); }};
  shard_.run_once(true);
  run_controller(1);
  run_controller(0);
  run_controller(0);
  ASSERT_GE(log_.size(), 2u);
  const auto expired = std::ranges::find(log_, "expired");
  ASSERT_TRUE(expired != log_.end());
  EXPECT_TRUE(std::any_of(expired, log_.end(), [](const std::string& line) { return line.starts_with("request 63"); }));
}

TEST_F(ShardsTest, AFullMailboxDoesNotBlockAndLosesNoMail) {
  constexpr std::size_t many = 3 * ShardLink::capacity;
  for (std::uint32_t i = 0; i < many; ++i) set_.reply(connection(1, i), {});
  set_.touch(heartbeat(connection(0, 1)));
  EXPECT_FALSE(set_.flush());
  port_.iterations = {[this] { receive(heartbeat(connection(1, 9999))); }};
  for (int i = 0; i < 5; ++i) run_both();
  EXPECT_TRUE(set_.flush());
  EXPECT_EQ(calls_1_.size(), many + 1);
  EXPECT_TRUE(calls_1_[many].starts_with("reply " + std::to_string(many - 1) + " ") ||
              calls_1_.back().starts_with("reply " + std::to_string(many - 1) + " "));
}

TEST_F(ShardsTest, AnObserversFetchIsAnsweredWhenMoreIsCommitted) {
  publish_up_to(100);
  append(100, "first");
  append(101, "second");
  port_.iterations = {[this] {
    receive(fetch(connection(1, 4), 100));
    receive(fetch(connection(1, 5), 100));
  }};
  run_both();
  EXPECT_TRUE(calls_1_.empty());
  publish_up_to(101);
  run_both();
  EXPECT_EQ(responses_with("|first|"), 2u);
  EXPECT_EQ(responses_with("second"), 0u) << "this record is not committed";
  publish_up_to(102);
  port_.iterations = {[this] { receive(fetch(connection(1, 4), 101)); }};
  run_both();
  EXPECT_EQ(responses_with("|second|"), 1u);
  EXPECT_TRUE(log_.empty()) << "the controller gets no requests";
  run_shard_1(120);
  run_controller(0);
  EXPECT_EQ(log_.back(), "observers");
}

TEST_F(ShardsTest, TheControllerGetsTheStateOfTheObserversBeforeAFetch) {
  append(100, "before it was published");
  publish_up_to(100);
  append(101, "since");
  publish_up_to(102);
  port_.iterations = {[this] {
    receive(fetch(connection(1, 4), 101));
    receive(fetch(connection(1, 5), 100));
  }};
  run_both();
  EXPECT_EQ(responses_with("|since|"), 1u);
  ASSERT_EQ(log_.size(), 2u);
  EXPECT_EQ(log_[0], "observers");
  EXPECT_TRUE(log_[1].starts_with("request 1 "));
}

// While the controller seems dead, the shard must not send empty responses. Otherwise observers would not notice that
// their leader is dead.
TEST_F(ShardsTest, NoFetchIsAnsweredWhileTheControllerSeemsDead) {
  publish_up_to(100);
  append(100, "late");
  port_.iterations = {[this] { receive(fetch(connection(1, 4), 100)); }};
  run_both();
  run_shard_1(499);
  EXPECT_TRUE(calls_1_.empty());
  port_.now += ms_to_ns(settings_.fetch_timeout_ms);
  shard_.run_once(true);
  EXPECT_TRUE(calls_1_.empty());
  set_.send(core::SignOfLife{{port_.now}});
  run_both();
  EXPECT_EQ(calls_1_.size(), 1u);
}

TEST_F(ShardsTest, BatchesAreNotKeptWhileAnotherNodeLeads) {
  publish_up_to(100);
  append(100, "of epoch 3");
  port_.iterations = {[this] { receive(fetch(connection(1, 4), 100)); }};
  run_both();
  set_.send(core::PublishLog{});
  run_both();
  EXPECT_EQ(calls_1_.size(), 1u) << "the waiting fetch";
  append(101, "as a follower");
  port_.iterations = {[this] { receive(fetch(connection(1, 4), 100)); }};
  run_both();
  EXPECT_TRUE(log_.back().starts_with("request 1 "));
  EXPECT_EQ(responses_with("follower"), 0u);
}

TEST_F(ShardsTest, StopEndsTheNetsOfAllShards) {
  bool stopped = false;
  set_.stop([&] { stopped = true; });
  run_both();
  EXPECT_EQ(calls_0_, std::vector<std::string>{"stop net"});
  EXPECT_EQ(calls_1_, std::vector<std::string>{"stop net"});
  net_0_.stopped();
  EXPECT_FALSE(stopped);
  port_.iterations = {[this] { net_1_.stopped(); }};
  run_both();
  EXPECT_TRUE(stopped);
}

TEST_F(ShardsTest, AConnectionBelongsToTheShardOfItsBroker) {
  EXPECT_EQ(owner_of(heartbeat(connection(0, 1)), 0, 2), std::optional<std::uint16_t>(1));
  EXPECT_EQ(owner_of(heartbeat(connection(1, 1)), 1, 2), std::nullopt);
  EXPECT_EQ(owner_of(heartbeat(connection(0, 1)), 0, 1), std::nullopt);
  core::Request too_large = heartbeat(connection(0, 1));
  too_large.cut = true;
  EXPECT_EQ(owner_of(too_large, 0, 2), std::nullopt);
  EXPECT_EQ(set_.owner_of(heartbeat(connection(0, 1))), std::optional<std::uint16_t>(1));
  EXPECT_EQ(set_.owner_of(fetch(connection(0, 1), 100)), std::nullopt) << "this node does not lead";
  publish_up_to(100);
  EXPECT_EQ(set_.owner_of(fetch(connection(0, 1), 100)), std::optional<std::uint16_t>(1));
  EXPECT_EQ(set_.owner_of(fetch(connection(0, 1), 100, NodeId{3001})), std::nullopt) << "a voter";
  EXPECT_EQ(set_.owner_of(fetch(connection(0, 1), 100, NodeId{-1})), std::nullopt) << "a consumer";
  set_.hand_over(Handover{.to = 1, .fd = 33});
  run_both();
  EXPECT_EQ(calls_1_, std::vector<std::string>{"adopt 33"});
}

}  // namespace
}  // namespace hayward::driver
