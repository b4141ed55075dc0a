// Batches with a correct checksum, but with records that Hayward cannot use. A later release could write them.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "engine/core/node/download/snapshot_download.h"
#include "schemas/batch/batch_writer.h"
#include "schemas/batch/control.h"
#include "schemas/records/unregister_broker_record.h"
#include "tests/node_machine/machine.h"

namespace hayward::core {
namespace {

constexpr SnapshotId snapshot{Offset{5}, Epoch{1}};

struct Unusable {
  BatchKind kind;
  void (*add)(BatchBuilder&);
  std::string named;  // a part of the error

  // The batch, between the header and the footer of a snapshot.
  std::vector<Buffer> in_snapshot() const {
    BatchBuilder header(Offset{0}, snapshot.epoch, 1, BatchKind::control), batch(Offset{1}, snapshot.epoch, 1, kind);
    add_control(header, records::SnapshotHeaderRecord{});
    add(batch);
    BatchBuilder footer(batch.next_offset(), snapshot.epoch, 1, BatchKind::control);
    add_control(footer, records::SnapshotFooterRecord{});
    return {header.finish(), batch.finish(), footer.finish()};
  }
};

void add_kraft_version(BatchBuilder& batch, std::int16_t level) {
  records::KRaftVersionRecord record;
  record.kraft_version = level;
  add_control(batch, record);
}

const Unusable unusable[] = {
    {BatchKind::control, [](BatchBuilder& batch) { add_kraft_version(batch, 2); }, "kraft.version"},
    {BatchKind::control, [](BatchBuilder& batch) { batch.add(Buffer{{}, {}, {}, std::byte{99}}, Buffer(2)); },
     "control"},
    {BatchKind::data, [](BatchBuilder& batch) { batch.add(records::UnregisterBrokerRecord{}, 0); }, "UnregisterBroker"},
};

std::string error_at_start(const Unusable& batch) {
  Machine machine;
  machine.disk.snapshots.push_back({snapshot, batch.in_snapshot()});
  machine.disk.start = machine.disk.flushed = snapshot.end;
  const auto booted = machine.boot();
  return booted ? "no error" : booted.error();
}

TEST(UnusableRecords, InASnapshotTheyStopTheStart) {
  for (const Unusable& batch : unusable) EXPECT_PRED_FORMAT2(testing::IsSubstring, batch.named, error_at_start(batch));
}

TEST(UnusableRecords, ASnapshotHasOnlyOneVersionAndOneSetOfVoters) {
  const auto versions = [](BatchBuilder& batch) {
    for (int i = 0; i < 2; ++i) add_kraft_version(batch, 1);
  };
  const auto voters = [](BatchBuilder& batch) {
    for (int i = 0; i < 2; ++i) add_control(batch, records::VotersRecord{});
  };
  for (const auto add : {+versions, +voters})
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "found a second one", error_at_start({BatchKind::control, add, ""}));
}

// A follower that installed such a snapshot could not start again.
TEST(UnusableRecords, TheLeadersSnapshotIsRefused) {
  for (const Unusable& batch : unusable) {
    Buffer bytes;
    for (const Buffer& each : batch.in_snapshot()) bytes.insert(bytes.end(), each.begin(), each.end());
    SnapshotDownload download(snapshot, false);
    download.size = std::ssize(bytes);
    download.add(bytes);
    WalkBudget budget(SIZE_MAX);
    const auto replayed = download.replay(budget);
    ASSERT_FALSE(replayed.has_value()) << batch.named;
    EXPECT_PRED_FORMAT2(testing::IsSubstring, batch.named, replayed.error());
  }
}

}  // namespace
}  // namespace hayward::core
