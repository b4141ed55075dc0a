// On no path does a broker learn the high watermark with fewer records than Java would send (invariant B1).
#include "engine/core/encode_response.h"
#include "engine/host/driver/replica_reads.h"
#include "schemas/batch/batch_writer.h"
#include "schemas/messages/fetch_response.h"
#include "tests/unit/engine/host/driver/two_shards.h"

namespace hayward::driver {
namespace {

enum class Path : std::uint8_t { other_shard, memory, disk };

// The log has batches of 100 kB from offset 1 on, so 10 of them fit into 1 MiB, and 83 into 8 MiB.
class FetchPiecesTest : public ShardsTest, public ::testing::WithParamInterface<Path> {
 protected:
  struct Got {
    std::int64_t end = 0;
    bool has_watermark = false;
    bool operator==(const Got&) const = default;
    friend void PrintTo(const Got& got, std::ostream* out) { *out << got.end << " " << got.has_watermark; }
  };
  struct Batches : FakeLog {
    using FakeLog::FakeLog;
    bool has_in_memory(Offset) const override { return GetParam() == Path::memory; }
    void read(Offset from, Offset to, std::int32_t max_bytes, ReadDone done) override {
      done(true, window.read(from, to, static_cast<std::size_t>(max_bytes)));
    }
    BatchWindow window;
  };
  struct Socket : FakeNet {
    using FakeNet::FakeNet;
    void reply_with_log_bytes(core::ConnectionId to, Buffer head, LogBytes slice, Buffer tail, bool) override {
      answers.push_back({to, std::move(head), std::move(slice), std::move(tail)});
    }
    core::ObserverFetches::Answers answers;
  };
  static constexpr std::int16_t version = 17;
  static constexpr std::int32_t mebibyte = 1 << 20;

  void begin(std::int64_t end, std::int32_t brokers = 3) {
    end_ = Offset{end};
    std::vector<BatchPtr> batches;
    for (std::int64_t offset = 1; offset < end; ++offset) {
      BatchBuilder builder(Offset{offset}, Epoch{3}, 0);
      builder.add(std::nullopt, Buffer(100'000));
      auto batch = std::make_shared<EncodedBatch>();
      batch->base = batch->last = Offset{offset};
      batch->bytes = builder.finish();
      batch_bytes_ = batch->bytes.size();
      batches_.window.append(batches.emplace_back(batch));
    }
    for (std::int32_t id = 0; id < brokers; ++id) leases_.grant({NodeId{id}, BrokerEpoch{1}}, no_offset, {port_.now});
    core::LeaderFacts leader = *leader_;
    leader.max_bytes = 8 * mebibyte;
    fetches_.publish({std::make_shared<const core::LeaderFacts>(leader), end_, Offset{0}}, Offset{1}, batches,
                     socket_.answers);
    reads_.attach(batches_, socket_);
  }

  Got ask(std::int64_t from) {
    Arena arena;
    core::Request request = fetch(connection(0, slot_), from, replica_);
    messages::FetchRequest message;
    Reader reader(request.body);
    EXPECT_TRUE(decode(reader, request.api_version, arena, message));
    message.max_bytes = asked_bytes_;
    Buffer body(encoded_size(message, version));
    Writer writer(body);
    encode(writer, message, version);
    request.body = body;
    request.api_version = version;
    if (GetParam() == Path::other_shard) {
      EXPECT_TRUE(fetches_.take(request, end_, {{port_.now}, 0}, socket_.answers));
      fetches_.answer_due({port_.now += ms_to_ns(1)}, socket_.answers);
    } else {
      ask_shard_0(request, Offset{from}, arena);
    }
    return receive_answer(from, arena);
  }

  void ask_shard_0(const core::Request& request, Offset from, Arena& arena) {
    messages::FetchResponse response;
    auto& partition = response.responses.push_back(arena).partitions.push_back(arena);
    partition.high_watermark = end_;
    partition.log_start_offset = Offset{0};
    const core::SplitAnswer split = core::split_answer(0, version, response, partition.records);
    reads_.note_sender(request);
    reads_.add(core::ReplyWithRecords{request.connection, split.head, split.tail, from, end_, asked_bytes_, true,
                                      is_voter_, leases_.size()});
    reads_.end_iteration();
  }

  Got receive_answer(std::int64_t from, Arena& arena) {
    const core::ObserverFetches::Answer answer = std::exchange(socket_.answers, {}).at(0);
    Buffer without_records = answer.head;
    without_records.push_back(std::byte{1});
    without_records.insert(without_records.end(), answer.tail.begin(), answer.tail.end());
    Reader reader(Bytes(without_records).subspan(5));
    messages::FetchResponse response;
    EXPECT_TRUE(decode(reader, version, arena, response));
    const auto& partition = response.responses[0].partitions[0];
    EXPECT_TRUE(partition.high_watermark == end_ || partition.high_watermark == no_offset);
    EXPECT_EQ(partition.log_start_offset, Offset{0});
    return {from + static_cast<std::int64_t>(answer.records.size() / batch_bytes_), partition.high_watermark == end_};
  }

  // Fetches the rest of the log. Returns the ends of the responses that have the high watermark.
  std::vector<std::int64_t> catch_up(std::int64_t from) {
    std::vector<std::int64_t> ends;
    while (from < end_.value) {
      const Got got = ask(from);
      if (got.has_watermark) ends.push_back(got.end);
      from = got.end;
    }
    return ends;
  }

  void reconnect() { reads_.forget(connection(0, slot_++)); }

  NodeId replica_{1};
  std::int32_t asked_bytes_ = 8 * mebibyte;
  bool is_voter_ = false;
  std::uint32_t slot_ = 0;
  Offset end_;
  std::size_t batch_bytes_ = 0;
  Batches batches_{calls_0_};
  Socket socket_{calls_0_};
  core::LeaseTable leases_{ms_to_ns(session_ms), {port_.now}};
  core::ObserverFetches fetches_{leases_, {.window_bytes = 64 << 20}};
  ReplicaReads reads_{port_, Settings{}};
};

TEST_P(FetchPiecesTest, ABrokerGetsWhatItAsksFor) {
  begin(200);
  EXPECT_EQ(ask(1), (Got{84, true}));
  EXPECT_EQ(ask(84), (Got{167, true}));
  asked_bytes_ = mebibyte;
  EXPECT_EQ(ask(167), (Got{177, true}));
}

TEST_P(FetchPiecesTest, ARepeatedFetchGetsSmallPiecesUntilTheBrokerHasCaughtUp) {
  begin(121);
  EXPECT_EQ(ask(1), (Got{84, true}));
  for (int lost = 0; lost < 10; ++lost) {  // what has not arrived must not count
    reconnect();
    EXPECT_EQ(ask(1), (Got{11, false}));
  }
  EXPECT_EQ(ask(11), (Got{21, false}));
  EXPECT_EQ(catch_up(21), (std::vector<std::int64_t>{91, 121}));
  EXPECT_EQ(ask(90), (Got{121, true}));
}

// After a timeout, Kafka 3.9 asks a bootstrap server once, and then the leader, each on a connection of its own.
TEST_P(FetchPiecesTest, ALinkStaysSlowOnTheNextConnection) {
  begin(200);
  ask(1);
  for (const std::int64_t from : {1, 11}) {
    reconnect();
    EXPECT_EQ(ask(from), (Got{from + 10, false}));
  }
}

TEST_P(FetchPiecesTest, AnotherBrokerAtTheSameOffsetAndANewConnectionAreNoRepeat) {
  begin(200);
  ask(1);
  reconnect();
  replica_ = NodeId{2};
  EXPECT_EQ(ask(1), (Got{84, true}));
  reconnect();
  EXPECT_EQ(ask(84), (Got{167, true}));
}

TEST_P(FetchPiecesTest, OneOfAThousandBrokersLearnsTheHighWatermarkNoSoonerThanUnderJava) {
  begin(31, 1000);
  EXPECT_EQ(catch_up(1), std::vector<std::int64_t>{31});
  reconnect();
  asked_bytes_ = mebibyte;
  const std::vector<std::int64_t> ends = catch_up(2);
  EXPECT_EQ(ends.size(), 3u) << "a running broker must not wait for the end of the log";
  EXPECT_GE(ends.at(0), 12);
}

// Only shard 0 answers tools and voters.
class FetchPiecesOfShard0Test : public FetchPiecesTest {};

TEST_P(FetchPiecesOfShard0Test, AToolAlwaysLearnsTheHighWatermark) {
  begin(31, 1000);
  replica_ = no_node;
  const Got got = ask(1);
  EXPECT_LE(got.end, 11);
  EXPECT_TRUE(got.has_watermark);
}

// Under Java, the voter of a combined node fetches for its broker, too.
TEST_P(FetchPiecesOfShard0Test, AVoterGetsSmallPiecesFromTheDisk) {
  begin(31);
  is_voter_ = true;
  EXPECT_EQ(ask(1), GetParam() == Path::disk ? (Got{11, false}) : (Got{31, true}));
}

INSTANTIATE_TEST_SUITE_P(Paths, FetchPiecesTest, ::testing::Values(Path::other_shard, Path::memory, Path::disk));
INSTANTIATE_TEST_SUITE_P(Paths, FetchPiecesOfShard0Test, ::testing::Values(Path::memory, Path::disk));

}  // namespace
}  // namespace hayward::driver
