// The counts of partitions at and below their minimum ISR.
#include "engine/core/image/min_isr.h"

#include "engine/base/prng.h"
#include "engine/core/image/invariants.h"
#include "tests/unit/engine/core/image/image_fixture.h"

namespace hayward::core::testing {
namespace {

class MinIsrTest : public ImageTest {
 protected:
  static constexpr std::int8_t of_topic = 2, of_broker = 4;
  using Ids = std::initializer_list<std::int32_t>;

  void SetUp() override {
    set_metadata_version(30);
    apply(topic("t", 1));
  }
  void set(std::int8_t type, std::string_view name, std::optional<std::string_view> value) {
    apply(records::ConfigRecord{type, name, "min.insync.replicas", value});
  }
  void put(std::int32_t index, Ids replicas, Ids isr, std::int32_t leader, Ids adding = {}) {
    records::PartitionRecord record = partition(1, index, replicas, leader);
    record.isr = ids(isr);
    record.adding_replicas = ids(adding);
    apply(record);
  }
  std::string counts() {
    EXPECT_EQ(check_min_isr(image_), std::nullopt);
    const MinIsrCounts& found = image_.topics().min_isr().counts();
    return std::to_string(found.below) + " below, " + std::to_string(found.at) + " at, " +
           std::to_string(found.assumed) + " assumed";
  }
};

TEST_F(MinIsrTest, TheTopicComesFirstThenTheLeaderThenTheCluster) {
  put(0, {1, 2, 3}, {1}, 1);
  put(1, {2, 1, 3}, {2, 1}, 2);
  EXPECT_EQ(counts(), "0 below, 1 at, 2 assumed");
  set(of_broker, "2", "3");
  EXPECT_EQ(counts(), "1 below, 1 at, 1 assumed");
  set(of_broker, "", " 2 ");
  EXPECT_EQ(counts(), "2 below, 0 at, 0 assumed");
  set(of_broker, "01", "1");
  set(of_broker, "3", "1");
  EXPECT_EQ(counts(), "2 below, 0 at, 0 assumed") << "neither is the config of a leader";
  set(of_topic, "t", "2");
  EXPECT_EQ(counts(), "1 below, 1 at, 0 assumed");
  set(of_topic, "t", "many");
  EXPECT_EQ(counts(), "0 below, 1 at, 0 assumed");
  set(of_topic, "t", std::nullopt);
  set(of_broker, "2", std::nullopt);
  EXPECT_EQ(counts(), "1 below, 1 at, 0 assumed");
}

TEST_F(MinIsrTest, FullIsrsAndOfflinePartitionsDoNotCount) {
  set(of_topic, "t", "2");
  put(0, {1}, {1}, 1);
  put(1, {1, 2}, {1, 2}, 1);
  put(2, {1, 2, 3}, {1}, -1);
  EXPECT_EQ(counts(), "0 below, 0 at, 0 assumed");
  EXPECT_EQ(image_.topics().min_isr_of(at(1, 0)).needed, 1u);
}

TEST_F(MinIsrTest, AMoveCountsOnlyIfItsNewReplicasRaiseTheMinimum) {
  put(0, {1, 2}, {1}, 1, {2});
  put(1, {1, 2, 3}, {1, 2}, 1, {3});
  EXPECT_EQ(counts(), "0 below, 0 at, 0 assumed");
  set(of_topic, "t", "2");
  EXPECT_EQ(counts(), "1 below, 0 at, 0 assumed");
  put(1, {1, 2, 4, 3}, {1, 2}, 1, {3});
  EXPECT_EQ(counts(), "1 below, 1 at, 0 assumed");
}

TEST_F(MinIsrTest, AConfigCanComeBeforeItsTopicAndEndsWithIt) {
  set(of_topic, "early", "3");
  apply(topic("early", 2));
  records::PartitionRecord record = partition(2, 0, {1, 2, 3}, 1);
  record.isr = ids({1, 2});
  apply(record);
  const Offset before = image_.last_offset();
  apply(records::RemoveTopicRecord{topic_id(2)});
  apply(topic("early", 2));
  apply(record);
  EXPECT_EQ(counts(), "0 below, 0 at, 1 assumed");
  image_.revert_to(before);
  EXPECT_EQ(counts(), "1 below, 0 at, 0 assumed");
}

// The random logs of random_log_test.cc rarely have a minimum near the size of an ISR, and never one for a broker.
TEST_F(MinIsrTest, RandomChangesAbortsAndUndoKeepTheCounts) {
  Prng prng(7);
  const auto any = [&](std::uint64_t count) { return static_cast<std::int32_t>(prng.below(count)); };
  std::set<std::string> seen;
  for (int step = 0; step < 3000; ++step) {
    const std::int32_t choice = any(40), number = 1 + any(3);
    const auto id = static_cast<std::uint64_t>(number);
    const std::string name = number == 1 ? "t" : "t" + std::to_string(number), value = std::to_string(1 + any(4));
    const auto config = any(3) == 0 ? std::nullopt : std::optional<std::string_view>(value);
    if (choice < 4) {
      set(of_topic, name, config);
    } else if (choice < 8) {
      set(of_broker, any(2) == 0 ? "" : std::to_string(number), config);
    } else if (choice < 10) {
      if (!image_.in_transaction()) apply(records::BeginTransactionRecord{});
      else if (any(2) == 0) apply(records::AbortTransactionRecord{});
      else apply(records::EndTransactionRecord{});
    } else if (choice == 10) {
      next_.value = std::max<std::int64_t>(1, next_.value - 1 - any(20));
      image_.revert_to(Offset{next_.value - 1});
    } else if (image_.topics().find(name) == nullptr) {
      apply(topic(name, id));
    } else if (choice == 11) {
      apply(records::RemoveTopicRecord{topic_id(id)});
    } else {
      records::PartitionRecord record = partition(id, any(6), {1, 2, 3, 4}, any(8) == 0 ? -1 : 1 + any(3));
      record.isr = ids({});
      for (std::int32_t broker = 1 + any(4); broker > 0; --broker) record.isr.push_back(arena_, node(broker));
      if (any(4) == 0) record.adding_replicas = ids({4});
      apply(record);
    }
    seen.insert(counts());
    ASSERT_EQ(check_indexes(image_.topics()), std::nullopt);
    ASSERT_FALSE(HasFailure()) << "step " << step;
  }
  EXPECT_GT(seen.size(), 100u);
}

}  // namespace
}  // namespace hayward::core::testing
