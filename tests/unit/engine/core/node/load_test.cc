// Errors while loading a snapshot or a log are reported as one line of text.
#include <gtest/gtest.h>

#include "engine/core/image/image.h"
#include "schemas/batch/batch_writer.h"
#include "schemas/batch/control.h"
#include "schemas/records/broker_registration_change_record.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/topic_record.h"
#include "schemas/records/unregister_broker_record.h"
#include "tests/node_machine/machine.h"
#include "tests/unit/engine/core/node/samples.h"

namespace hayward::core {
namespace {

// Appends the batch to the log without the checks of the controller, as if another program had written it.
void put(Machine& machine, BatchBuilder builder) {
  auto batch = std::make_shared<EncodedBatch>();
  batch->base = machine.disk.end();
  batch->last = Offset{builder.next_offset().value - 1};
  batch->epoch = Epoch{1};
  batch->bytes = builder.finish();
  machine.disk.batches.push_back(batch);
  machine.disk.flushed = machine.disk.end();
}

TEST(Load, TheErrorNamesARecordThatCannotBeApplied) {  // cases.md row 67
  Machine machine;
  machine.boot_and_start();
  const std::int64_t offset = machine.disk.end().value;
  BatchBuilder builder(machine.disk.end(), Epoch{1}, 1);
  records::UnregisterBrokerRecord record;
  record.broker_id = NodeId{3};
  record.broker_epoch = BrokerEpoch{9};
  builder.add(record, 0);
  put(machine, std::move(builder));
  const auto booted = machine.boot();
  ASSERT_FALSE(booted);
  EXPECT_NE(booted.error().find("UnregisterBroker"), std::string::npos) << booted.error();
  EXPECT_NE(booted.error().find("offset " + std::to_string(offset)), std::string::npos) << booted.error();
  EXPECT_EQ(booted.error().find('\n'), std::string::npos);
}

TEST(Load, TheErrorNamesTheEpochsThatDoNotMatch) {  // cases.md row 67
  Machine machine;
  machine.boot_and_start();
  start_broker(machine);
  machine.finish_all_writes();
  const BrokerRegistration& broker = machine.node().image().cluster().brokers().begin()->second;
  BatchBuilder builder(machine.disk.end(), Epoch{1}, 1);
  records::BrokerRegistrationChangeRecord record;
  record.broker_id = broker.id;
  record.broker_epoch = BrokerEpoch{broker.epoch.value + 1000};
  record.fenced = 1;
  builder.add(record, 1);
  const std::string epochs[] = {std::to_string(broker.epoch.value), std::to_string(record.broker_epoch.value)};
  put(machine, std::move(builder));
  const auto booted = machine.boot();
  ASSERT_FALSE(booted);
  EXPECT_NE(booted.error().find("BrokerRegistrationChange"), std::string::npos) << booted.error();
  for (const std::string& told : epochs) EXPECT_NE(booted.error().find(told), std::string::npos) << booted.error();
}

// No checksum covers the end offset of a snapshot, which is only in the name of its file.
TEST(Load, ASnapshotAtTheLastOffsetStopsTheStart) {
  Machine machine({.snapshot_bytes = 1});
  machine.boot_and_start();
  machine.advance_time_ms(500);
  machine.finish_all_writes();
  machine.disk.batches.clear();
  machine.disk.start = machine.disk.flushed = machine.disk.snapshots.back().id.end = Offset{INT64_MAX};
  ASSERT_TRUE(machine.boot());
  machine.start();
  EXPECT_EQ(machine.failure(),
            "expected a log that ends at offset 4611686018427387904 or before, found 9223372036854775807");
}

// cases.md row 61: the tools of Kafka 4.4 write the bootstrap records into the 0-0 checkpoint, older tools into a
// separate file. The controller reads both and writes the records into the empty log.
TEST(Load, BootstrapRecordsAreReadFromTheFirstCheckpoint) {
  Machine machine;
  machine.config.bootstrap_records.clear();
  BatchBuilder builder(Offset{0}, Epoch{0}, 1);
  records::FeatureLevelRecord level;
  level.name = "metadata.version";
  level.feature_level = 26;
  builder.add(level, 0);
  auto& batches = machine.disk.snapshots.at(0).batches;
  batches.insert(batches.begin() + 1, builder.finish());
  machine.boot_and_start();
  EXPECT_EQ(machine.failure(), "");
  ASSERT_TRUE(machine.node().view().active);
  std::string log;
  for (const BatchPtr& batch : machine.disk.batches) log += describe_batch(batch->bytes) + "\n";
  EXPECT_NE(log.find("metadata.version=26"), std::string::npos) << log;
}

// Level 34 of metadata.version belongs to a later release of Kafka. If the log contains this level, the node must
// report the error before it starts. This must also work with several voters, although the node then replays its log
// only after the start, when it knows the high watermark.
TEST(Load, ANewerMetadataVersionIsReportedBeforeTheStart) {
  records::FeatureLevelRecord level;
  level.name = "metadata.version";
  level.feature_level = 34;
  const std::string expected = "expected a level of metadata.version from 7 to 33 (4.4-IV2), found 34";

  for (const int voters : {1, 3}) {
    Machine raised({.format = Format::static_voters, .voters = voters});
    BatchBuilder builder(Offset{0}, Epoch{1}, 1);
    builder.add(level, 0);
    put(raised, std::move(builder));
    const auto booted = raised.boot();
    ASSERT_FALSE(booted) << voters;
    EXPECT_NE(booted.error().find(expected), std::string::npos) << booted.error();

    Machine formatted({.format = Format::static_voters, .metadata_version = 34, .voters = voters});
    ASSERT_TRUE(formatted.boot());
    EXPECT_NE(formatted.node().why_not_startable().value_or("").find(expected), std::string::npos) << voters;
  }
}

TEST(Load, AnUnstableMetadataVersionRunsIfItIsEnabled) {
  Machine machine({.metadata_version = 34});
  machine.config.unstable_feature_versions = true;
  machine.boot_and_start();
  ASSERT_EQ(machine.failure(), "");
  machine.restart_and_start();
  EXPECT_TRUE(machine.node().view().active);
  EXPECT_EQ(machine.node().image().features().level("metadata.version"), 34);
}

TEST(Load, MetadataWithoutAVersionIsRefusedUntilTheLogHasOne) {
  for (const int voters : {1, 3}) {
    Machine machine({.format = Format::static_voters, .voters = voters});
    BatchBuilder old(Offset{0}, Epoch{1}, 1);
    records::TopicRecord topic;
    topic.name = "old";
    topic.topic_id = TopicId{Uuid{7, 7}};
    old.add(topic, 0);
    put(machine, std::move(old));
    ASSERT_TRUE(machine.boot());
    machine.start();
    EXPECT_TRUE(machine.failure().contains("found metadata without any")) << voters << machine.failure();
    EXPECT_EQ(machine.disk.end(), Offset{1});
    EXPECT_FALSE(machine.disk.quorum_state);

    BatchBuilder upgrade(Offset{1}, Epoch{1}, 1);
    upgrade.add(records::FeatureLevelRecord{"metadata.version", 7}, 0);
    put(machine, std::move(upgrade));
    ASSERT_TRUE(machine.boot());
    EXPECT_EQ(machine.node().why_not_startable(), std::nullopt);
  }
}

TEST(Load, TheMinimumIsrOfTheFileBecomesAPlainNumberInTheLog) {
  for (const char* value : {"2", "2 ", "\t+02\t"}) {
    Machine machine({.bootstrap_features = true});
    machine.config.static_configs["min.insync.replicas"] = value;
    machine.boot_and_start();
    EXPECT_EQ(machine.node().image().configs().of(ConfigResourceType::broker, "").at("min.insync.replicas"), "2");
  }
}

TEST(Load, AGapInTheLogIsReported) {
  Machine machine;
  machine.boot_and_start();
  machine.disk.batches.erase(machine.disk.batches.begin() + 1);
  const auto booted = machine.boot();
  ASSERT_FALSE(booted);
  EXPECT_NE(booted.error().find("expected base offset"), std::string::npos) << booted.error();
}

TEST(Load, AMissingEndOfTheLogIsReported) {
  Machine machine;
  machine.boot_and_start();
  LogState state = machine.disk.state();
  Node node(machine.config, state);
  Effects effects;
  node.start(machine.now(), effects);
  ASSERT_EQ(effects.size(), 1u);
  EXPECT_NE(describe(effects[0]).find("expected the log to be loaded up to"), std::string::npos);
}

TEST(Load, AnUnknownKraftVersionIsReported) {
  Machine machine;
  machine.boot_and_start();
  BatchBuilder builder(machine.disk.end(), Epoch{1}, 1, BatchKind::control);
  records::KRaftVersionRecord record;
  record.kraft_version = 2;
  add_control(builder, record);
  put(machine, std::move(builder));
  const auto booted = machine.boot();
  ASSERT_FALSE(booted);
  EXPECT_NE(booted.error().find("KRaftVersion"), std::string::npos);
}

TEST(Load, DamagedBatchesDoNotCrashTheNode) {
  Machine machine({.bootstrap_features = true});
  machine.boot_and_start();
  const std::vector<BatchPtr> whole = machine.disk.batches;
  for (std::size_t i = 0; i < whole.size(); ++i) {
    for (std::size_t at = 0; at < whole[i]->bytes.size(); ++at) {
      auto damaged = std::make_shared<EncodedBatch>(*whole[i]);
      damaged->bytes[at] ^= std::byte{0x55};
      machine.disk.batches = whole;
      machine.disk.batches[i] = damaged;
      (void)machine.boot();  // may succeed, because the node itself does not check the CRC
    }
  }
}

}  // namespace
}  // namespace hayward::core
