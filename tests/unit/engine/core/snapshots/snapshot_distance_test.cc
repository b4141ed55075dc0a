// The distance between snapshots, counted in bytes and records. All sizes are a hundredth of the real ones.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "engine/core/snapshots/snapshotter.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/frame.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/topic_record.h"

namespace hayward::core::snapshot_distance {
namespace {

NodeConfig scaled_config() {
  NodeConfig config;
  config.snapshot_bytes /= 100;
  return config;
}

// An image, its log and its snapshots, on a disk that only counts.
class CountingDisk {
 public:
  explicit CountingDisk(const NodeConfig& config = scaled_config()) : snapshotter_(config) {
    snapshotter_.start(now.mono);
    records::FeatureLevelRecord level;
    level.name = "metadata.version";
    level.feature_level = 33;
    append(level, 0);
  }

  void create(std::uint64_t topics, std::int32_t partitions) {
    Arena arena;
    records::PartitionRecord partition;
    partition.leader = NodeId{1};
    for (const std::int32_t broker : {1, 2, 3}) {
      partition.replicas.push_back(arena, NodeId{broker});
      partition.isr.push_back(arena, NodeId{broker});
      partition.directories.push_back(arena, DirectoryId{Uuid{9, static_cast<std::uint64_t>(broker)}});
    }
    for (std::uint64_t i = 0; i < topics; ++i) {
      const std::string name = "topic-" + std::to_string(i);
      records::TopicRecord topic;
      topic.name = name;
      topic.topic_id = partition.topic_id = TopicId{Uuid{7, i}};
      append(topic, 0);
      for (std::int32_t index = 0; index < partitions; ++index) {
        partition.partition_id = PartitionIndex{index};
        append(partition, 1);
      }
    }
  }

  void change_leader(int times) {
    records::PartitionChangeRecord change;
    change.topic_id = TopicId{Uuid{7, 0}};
    change.partition_id = PartitionIndex{0};
    for (int i = 0; i < times; ++i) {
      change.leader = NodeId{2 + i % 2};
      append(change, 0);
    }
  }

  Time now{};
  std::int64_t log_bytes = 0;
  std::int64_t snapshot_bytes = 0;
  std::int64_t snapshots = 0;
  std::int64_t most_records_after_snapshot = 0;

 private:
  template <class Record>
  void append(const Record& record, std::int16_t version) {
    Buffer value;
    records::append_frame(value, record, version);
    const Offset offset = log_.end();
    image_.set_committed(offset);
    const auto replayed = image_.replay(value, offset);
    ASSERT_TRUE(replayed.has_value()) << replayed.error().to_string();
    log_.appended(Epoch{1}, offset, Offset{offset.value + 1});
    const std::size_t bytes = value.size() + 10;  // with what a batch adds to each record
    log_bytes += static_cast<std::int64_t>(bytes);
    snapshotter_.appended(bytes);
    most_records_after_snapshot = std::max(most_records_after_snapshot, ++records_after_snapshot_);
    if (snapshotter_.should_begin(now.mono, image_, log_)) write_snapshot();
  }

  void write_snapshot() {
    std::int64_t size = 0;
    do {
      Effects out;
      snapshotter_.encode(now, image_, log_, voters_, 0, 4096);
      snapshotter_.release(log_.end(), out);
      for (const Buffer& batch : std::get<WriteSnapshot>(out.at(0)).batches) size += std::ssize(batch);
      snapshotter_.chunk_written();
    } while (snapshotter_.wants_slice());
    snapshotter_.written(true);
    log_.snapshot_written({log_.end(), Epoch{1}}, size);
    snapshot_bytes += size;
    ++snapshots;
    records_after_snapshot_ = 0;
  }

  Image image_;
  raft::LogView log_{LogState{}};
  raft::VoterHistory voters_{std::vector<Voter>{}};
  Snapshotter snapshotter_;
  std::int64_t records_after_snapshot_ = 0;
};

TEST(SnapshotDistance, TenTimesThePartitionsWriteAtMostThirteenTimesTheBytes) {
  for (const std::int32_t partitions : {10, 1000}) {
    CountingDisk small;
    CountingDisk large;
    small.create(static_cast<std::uint64_t>(2000 / partitions), partitions);
    large.create(static_cast<std::uint64_t>(20'000 / partitions), partitions);
    EXPECT_EQ(small.snapshots, 1);
    EXPECT_EQ(large.snapshots, 4);
    EXPECT_LE(large.log_bytes + large.snapshot_bytes, 13 * (small.log_bytes + small.snapshot_bytes));
  }
}

TEST(SnapshotDistance, ASettingIsObeyedEvenIfItIsTheDefault) {
  NodeConfig config = scaled_config();
  config.static_configs["metadata.log.max.record.bytes.between.snapshots"] = std::to_string(config.snapshot_bytes);
  CountingDisk disk(config);
  disk.create(9, 1000);
  EXPECT_EQ(disk.snapshots, disk.log_bytes / config.snapshot_bytes);
}

TEST(SnapshotDistance, ARestartReplaysAtMostHalfAsManyChangesAsTheImageHasRecords) {
  CountingDisk disk;
  disk.create(20, 999);
  disk.change_leader(30'000);
  EXPECT_EQ(disk.most_records_after_snapshot, 10'000);
}

TEST(SnapshotDistance, TheTimeBetweenSnapshotsDoesNotGrow) {
  CountingDisk disk;
  disk.create(4, 1000);
  const std::int64_t before = disk.snapshots;
  disk.now.mono = disk.now.mono + ms_to_ns(NodeConfig{}.snapshot_interval_ms);
  disk.change_leader(1);
  EXPECT_EQ(disk.snapshots, before + 1);
}

}  // namespace
}  // namespace hayward::core::snapshot_distance
