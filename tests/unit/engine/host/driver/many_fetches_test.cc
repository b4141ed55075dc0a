// A shard with a thousand brokers answers their fetches in turns and in small pieces.
#include "schemas/batch/batch_reader.h"
#include "schemas/batch/batch_writer.h"
#include "schemas/records/fence_broker_record.h"
#include "schemas/records/topic_record.h"
#include "tests/unit/engine/host/driver/two_shards.h"

namespace hayward::driver {
namespace {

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
    fetches_.publish({leader_, Offset{end_}, Offset{0}, awaited_}, Offset{0}, batches, answers_);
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
  std::vector<NodeId> awaited_;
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

TEST_F(ManyFetchesTest, ABrokerForWhichAResponseWaitsLeavesTheQueue) {
  create_topics_for_ms(300);
  fetches_.take_contacts();
  awaited_ = {id_of(700)};
  for (int change = 0; change < 3; ++change) {
    commit(records::TopicRecord{});
    ASSERT_EQ(answers_.size(), 1u);
    EXPECT_EQ(std::exchange(answers_, {}).front().connection.slot, 700u);
    offsets_[700] = end_;
    EXPECT_FALSE(fetches_.has_awaited_contact());
    ask(700);
    EXPECT_TRUE(fetches_.has_awaited_contact());
    fetches_.take_contacts();
  }
  awaited_.clear();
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

}  // namespace
}  // namespace hayward::driver
