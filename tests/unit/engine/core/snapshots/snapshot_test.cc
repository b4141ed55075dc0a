// Tests of the content of snapshots. Writing an image and loading the snapshot must give the same image.
#include <algorithm>
#include <string>

#include "engine/core/snapshots/snapshot_writer.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/batch/control.h"
#include "tests/unit/engine/core/image/random_log.h"

namespace hayward::core::testing {
namespace {

// The types of the records in a snapshot, in order.
struct Content {
  std::vector<std::int16_t> control_types;
  std::vector<records::RecordType> types;
  std::vector<std::size_t> data_batches;  // the number of records in each data batch
  bool starts_and_ends_with_control = false;
};

// Checks every batch and loads the snapshot into an empty image.
void load(const std::vector<Buffer>& batches, Epoch epoch, Image& into, Content& content) {
  std::int64_t next = 0;
  for (std::size_t i = 0; i < batches.size(); ++i) {
    const auto header = check_batch(batches[i]);
    ASSERT_TRUE(header.has_value());
    ASSERT_EQ(header->size(), batches[i].size());
    ASSERT_EQ(header->base_offset, Offset{next});
    ASSERT_EQ(header->epoch, epoch);
    next += header->record_count;
    if (!header->is_control()) content.data_batches.push_back(static_cast<std::size_t>(header->record_count));
    if (i == 0 || i + 1 == batches.size())
      content.starts_and_ends_with_control = header->is_control() && (i == 0 || content.starts_and_ends_with_control);
    RecordIterator records(*header, batches[i]);
    while (const auto record = records.next()) {
      if (header->is_control()) {
        Reader key(*record->key);
        key.read_i16();
        content.control_types.push_back(key.read_i16());
        continue;
      }
      content.types.push_back(records::parse_frame(*record->value)->type);
      const auto applied = into.replay(*record->value, Offset{99}, ReplaySource::snapshot);
      ASSERT_TRUE(applied.has_value()) << applied.error().to_string();
    }
    ASSERT_FALSE(records.error().has_value());
  }
}

const SnapshotMeta snapshot_meta{Epoch{3}, 111, 222, 0, {}};

class SnapshotRoundTrip : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(SnapshotRoundTrip, ALoadedSnapshotGivesTheSameImageAndTheSameBytes) {
  RandomLog log(GetParam());
  Image image;
  Offset next{0};
  const auto replay = [&](const Buffer& record) {
    ASSERT_TRUE(image.replay(record, next).has_value()) << next.value;
    ++next.value;
  };
  replay(frame(records::FeatureLevelRecord{"metadata.version", latest_metadata_version(false).level}));
  for (int step = 0; step < 3'000; ++step) replay(log.next(image));
  if (image.in_transaction()) replay(frame(records::EndTransactionRecord{}));
  // Enable ELR. Otherwise the snapshot would not contain the ELRs of partitions that have an ISR.
  replay(frame(records::FeatureLevelRecord{"eligible.leader.replicas.version", 1}));

  const std::vector<Buffer> batches = write_snapshot(image, snapshot_meta);
  Image loaded;
  Content content;
  load(batches, snapshot_meta.epoch, loaded, content);
  EXPECT_EQ(loaded.hash(), image.hash());
  EXPECT_EQ(write_snapshot(loaded, snapshot_meta), batches);
  EXPECT_EQ(loaded.features().changed_at(), Offset{99});
}

INSTANTIATE_TEST_SUITE_P(Seeds, SnapshotRoundTrip, ::testing::Range<std::uint64_t>(100, 108));

using SnapshotTest = ImageTest;

TEST_F(SnapshotTest, RecordsComeInKafkasOrder) {
  using records::RecordType;
  // Replay the records in an order that is roughly the opposite of Kafka's order.
  apply(records::DelegationTokenRecord{"User:a", "User:a", {}, 0, 0, 0, "t"});
  apply(records::UserScramCredentialRecord{"u", 1, {}, {}, {}, 4096});
  apply(records::AccessControlEntryRecord{Uuid{1, 1}, 2, "x", 3, "User:a", "*", 1, 1});
  apply(records::ProducerIdsRecord{node(1), BrokerEpoch{2}, 1000});
  records::ClientQuotaRecord quota;
  quota.entity.push_back(arena_, {"user", "a"});
  quota.key = "producer_byte_rate";
  apply(quota);
  apply(records::ConfigRecord{2, "b", "retention.ms", "1"});
  apply(topic("b", 2));
  apply(topic("a", 1));
  apply(partition(1, 0, {1}, 1));
  apply(partition(2, 1, {1}, 1));
  apply(partition(2, 0, {1}, 1));
  records::RegisterControllerRecord controller;
  controller.controller_id = node(3000);
  apply(controller);
  apply(broker(1));
  apply(records::FeatureLevelRecord{"group.version", 1});
  apply(records::FeatureLevelRecord{"eligible.leader.replicas.version", 1});
  set_metadata_version(30);

  Image loaded;
  Content content;
  const std::vector<Buffer> batches = write_snapshot(image_, snapshot_meta);
  load(batches, snapshot_meta.epoch, loaded, content);
  EXPECT_TRUE(content.starts_and_ends_with_control);
  EXPECT_EQ(content.control_types, (std::vector<std::int16_t>{3, 4}));
  EXPECT_EQ(content.types,
            (std::vector<RecordType>{RecordType::feature_level, RecordType::feature_level, RecordType::feature_level,
                                     RecordType::register_broker, RecordType::register_controller, RecordType::topic,
                                     RecordType::partition, RecordType::partition, RecordType::topic,
                                     RecordType::partition, RecordType::config, RecordType::client_quota,
                                     RecordType::producer_ids, RecordType::access_control_entry,
                                     RecordType::user_scram_credential, RecordType::delegation_token}));
  EXPECT_EQ(loaded.producer_ids(), (ProducerIds{no_node, BrokerEpoch{-1}, 1000}));
  EXPECT_EQ(loaded.hash(), image_.hash());
  // The first record is the metadata.version.
  const auto header = check_batch(batches[1]);
  RecordIterator records(*header, batches[1]);
  Arena arena;
  const auto first =
      records::decode_body<records::FeatureLevelRecord>(*records::parse_frame(*records.next()->value), arena);
  EXPECT_EQ(first->name, "metadata.version");
}

TEST_F(SnapshotTest, FromKraftVersion1TheHeaderHasTheVersionAndTheVoters) {
  SnapshotMeta dynamic = snapshot_meta;
  dynamic.kraft_version = 1;
  dynamic.voters.push_back({node(3000), dir_id(1), {{"CONTROLLER", "localhost", 9093, 0}}, 0, 1});
  const std::vector<Buffer> batches = write_snapshot(image_, dynamic);
  ASSERT_EQ(batches.size(), 2u);  // the image is empty, so there is no data batch
  const auto header = check_batch(batches[0]);
  ASSERT_TRUE(header.has_value());
  EXPECT_EQ(header->base_timestamp_ms, 222);
  RecordIterator records(*header, batches[0]);
  Arena arena;
  const auto first = decode_control(*records.next(), arena);
  EXPECT_EQ(std::get<records::SnapshotHeaderRecord>(*first).last_contained_log_timestamp, 111);
  const auto second = decode_control(*records.next(), arena);
  EXPECT_EQ(std::get<records::KRaftVersionRecord>(*second).kraft_version, 1);
  const auto third = decode_control(*records.next(), arena);
  const auto& voters = std::get<records::VotersRecord>(*third).voters;
  ASSERT_EQ(voters.size(), 1u);
  EXPECT_EQ(voters[0].voter_id, node(3000));
  EXPECT_EQ(voters[0].voter_directory_id, dir_id(1));
  EXPECT_EQ(voters[0].endpoints[0].port, 9093);
  EXPECT_EQ(voters[0].kraft_version_feature.max_supported_version, 1);
}

TEST_F(SnapshotTest, DataBatchesHoldAtMost1024Records) {
  set_metadata_version(30);
  for (std::uint64_t t = 1; t <= 2'100; ++t) apply(topic("t" + std::to_string(t), t));
  Image loaded;
  Content content;
  load(write_snapshot(image_, snapshot_meta), snapshot_meta.epoch, loaded, content);
  EXPECT_EQ(content.data_batches, (std::vector<std::size_t>{1024, 1024, 53}));
}

TEST_F(SnapshotTest, BatchesAreNotLargerThanTheSizeLimit) {  // cases.md row 62
  set_metadata_version(30);
  const std::string large(30'000, 'x');
  for (int i = 0; i < 600; ++i) apply(records::ConfigRecord{4, std::to_string(i), "key", large});
  const std::vector<Buffer> batches = write_snapshot(image_, snapshot_meta);
  EXPECT_EQ(batches.size(), 5u);  // the header, three data batches and the footer
  for (const Buffer& batch : batches) EXPECT_LE(batch.size(), max_batch_bytes);
}

TEST_F(SnapshotTest, IfElrIsDisabledSnapshotsHaveNoElrForPartitionsWithAnIsr) {
  set_metadata_version(30);
  apply(topic("a", 1));
  records::PartitionRecord record = partition(1, 0, {1, 2}, 1);
  record.isr = ids({1});
  record.eligible_leader_replicas = ids({2});
  apply(record);
  record.partition_id = PartitionIndex{1};
  record.isr = Array<NodeId>();
  record.leader = no_node;
  apply(record);
  Image loaded;
  Content content;
  load(write_snapshot(image_, snapshot_meta), snapshot_meta.epoch, loaded, content);
  EXPECT_TRUE(loaded.topics().partition(topic_id(1), PartitionIndex{0})->elr().empty());
  EXPECT_TRUE(loaded.topics().partition(topic_id(1), PartitionIndex{1})->in_elr(NodeId{2}));
}

TEST_F(SnapshotTest, IfElrIsDisabledAPartitionWithoutALeaderKeepsItsLastKnownLeader) {
  set_metadata_version(30);
  apply(topic("a", 1));
  records::PartitionRecord record = partition(1, 0, {1, 2}, 1);
  record.isr = record.last_known_elr = ids({1});
  record.leader = no_node;
  apply(record);
  Image loaded;
  Content content;
  load(write_snapshot(image_, snapshot_meta), snapshot_meta.epoch, loaded, content);
  EXPECT_EQ(loaded.hash(), image_.hash());
}

// A snapshot contains only the fields and records that the finalized metadata.version knows.
TEST_F(SnapshotTest, RecordVersionsMatchTheFinalizedMetadataVersion) {
  for (std::int16_t level = minimum_metadata_version.level; level <= latest_metadata_version(false).level; ++level) {
    Image image;
    Offset next{0};
    const auto replay = [&](Bytes bytes) {
      ASSERT_TRUE(image.replay(bytes, next).has_value());
      ++next.value;
    };
    replay(frame(records::FeatureLevelRecord{"metadata.version", level}));
    records::RegisterBrokerRecord registration = broker(1);
    registration.cordoned_log_dirs = dirs({1});
    replay(frame(registration));
    replay(frame(topic("a", 1)));
    records::PartitionRecord record = partition(1, 0, {1}, 1);
    record.directories = dirs({1});
    replay(frame(record));
    replay(frame(records::UserScramCredentialRecord{"u", 1, {}, {}, {}, 4096}));
    Image loaded;
    Content content;
    load(write_snapshot(image, snapshot_meta), snapshot_meta.epoch, loaded, content);
    const BrokerRegistration* found = loaded.cluster().broker(node(1));
    EXPECT_EQ(found->cordoned_log_dirs.has_value(), level >= 30);
    EXPECT_EQ(found->log_dirs.empty(), level < 17);
    EXPECT_EQ(loaded.topics().partition(topic_id(1), PartitionIndex{0})->directories()[0] == directory_migrating,
              level < 17);
    EXPECT_EQ(loaded.scram().all().empty(), level < 11);
  }
}

}  // namespace
}  // namespace hayward::core::testing
