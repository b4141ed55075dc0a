// The skimmer knows the layout of two responses. These tests compare it with the generated encoders.
#include "tools/commands/load/skimmer.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "schemas/batch/batch_writer.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/fetch_snapshot_response.h"
#include "schemas/records/broker_registration_change_record.h"
#include "schemas/runtime/writer.h"

namespace hayward::tools {
namespace {

template <class Response>
Buffer response_frame(const Response& response, std::int16_t version) {
  constexpr std::size_t header_bytes = 5;
  Buffer frame(4 + header_bytes + encoded_size(response, version));
  Writer(MutableBytes(frame).first(4)).write_i32(static_cast<std::int32_t>(frame.size() - 4));
  Writer writer(MutableBytes(frame).subspan(4 + header_bytes));
  encode(writer, response, version);
  return frame;
}

Buffer fetch_frame(Bytes records, std::int16_t version = 18) {
  Arena arena;
  messages::FetchResponse response;
  auto& partition = response.responses.push_back(arena).partitions.push_back(arena);
  partition.high_watermark = Offset{77};
  partition.current_leader = {NodeId{1}, Epoch{3}};  // a tagged field, which follows the records
  partition.records = records;
  return response_frame(response, version);
}

Buffer snapshot_frame(Bytes records) {
  Arena arena;
  messages::FetchSnapshotResponse response;
  auto& topic = response.topics.push_back(arena);
  topic.name = "__cluster_metadata";
  auto& partition = topic.partitions.push_back(arena);
  partition.size = 5000;
  partition.unaligned_records = records;
  return response_frame(response, 1);
}

Buffer batches_at_10_to_14() {
  Buffer log;
  for (std::int64_t offset = 10; offset <= 14; ++offset) {
    BatchBuilder builder(Offset{offset}, Epoch{3}, 0);
    builder.add(records::BrokerRegistrationChangeRecord{}, 0);
    const Buffer batch = builder.finish();
    log.insert(log.end(), batch.begin(), batch.end());
  }
  return log;
}

Skimmer::Status skim(Skimmer& skimmer, Skimmer::Kind kind, Bytes frame, std::size_t piece) {
  skimmer.begin(kind);
  auto status = Skimmer::Status::incomplete;
  for (std::size_t at = 0; at < frame.size() && status == Skimmer::Status::incomplete; at += piece) {
    status = skimmer.feed(frame.subspan(at, std::min(piece, frame.size() - at)));
  }
  return status;
}

TEST(LoadSkimmer, FindsTheLastWholeBatchWhereverTheLogAndTheResponseAreCut) {
  const Buffer log = batches_at_10_to_14();
  Skimmer skimmer;
  for (std::size_t size = 0; size <= log.size(); ++size) {
    const std::int16_t version = size % 2 == 0 ? 17 : 18;
    const Buffer frame = fetch_frame(Bytes(log).first(size), version), empty = fetch_frame({}, version);
    const auto whole = static_cast<std::int64_t>(size / (log.size() / 5));
    for (std::size_t piece = 1; piece <= frame.size(); piece += 1 + piece / 16) {
      ASSERT_EQ(skim(skimmer, Skimmer::Kind::fetch, frame, piece), Skimmer::Status::complete) << size << " " << piece;
      ASSERT_TRUE(std::ranges::equal(skimmer.frame(), empty)) << size << " " << piece;
      ASSERT_EQ(skimmer.last_batch() ? skimmer.last_batch()->last_offset().value : 9, 9 + whole)
          << size << " " << piece;
    }
  }
}

TEST(LoadSkimmer, CountsTheBytesOfASnapshot) {
  const Buffer frame = snapshot_frame(Buffer(300, std::byte{0xff}));
  Skimmer skimmer;
  for (std::size_t piece = 1; piece <= frame.size(); ++piece) {
    ASSERT_EQ(skim(skimmer, Skimmer::Kind::snapshot, frame, piece), Skimmer::Status::complete);
    ASSERT_TRUE(std::ranges::equal(skimmer.frame(), snapshot_frame({})));
    ASSERT_EQ(skimmer.dropped_bytes(), 300u);
  }
}

TEST(LoadSkimmer, KeepsAResponseWithoutAPartitionAndRefusesWrongSizes) {
  Skimmer skimmer;
  Buffer frame = response_frame(messages::FetchResponse{}, 18);
  EXPECT_EQ(skim(skimmer, Skimmer::Kind::fetch, frame, 3), Skimmer::Status::complete);
  EXPECT_TRUE(std::ranges::equal(skimmer.frame(), frame));
  frame.push_back(std::byte{0});
  EXPECT_EQ(skim(skimmer, Skimmer::Kind::fetch, frame, 1000), Skimmer::Status::malformed) << "a byte behind the end";
  frame = fetch_frame(batches_at_10_to_14());
  frame.resize(200);
  for (const std::int32_t size : {196, 0, -1, INT32_MAX}) {
    Writer(MutableBytes(frame).first(4)).write_i32(size);
    EXPECT_EQ(skim(skimmer, Skimmer::Kind::fetch, frame, 50), Skimmer::Status::malformed) << size;
  }
}

}  // namespace
}  // namespace hayward::tools
