// A follower downloads a snapshot from the leader, and the download is interrupted: the leader fails, or deletes the
// snapshot, or another leader is elected before the last part is written.
#include "engine/core/node/download/snapshot_download.h"

#include <gtest/gtest.h>

#include "engine/core/image/image.h"
#include "engine/core/raft/state/context.h"
#include "engine/core/raft/state/rpc_context.h"
#include "engine/core/snapshots/snapshot_writer.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/batch/batch_writer.h"
#include "schemas/batch/format.h"
#include "schemas/messages/begin_quorum_epoch_request.h"
#include "schemas/messages/end_quorum_epoch_request.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/fetch_snapshot_response.h"
#include "schemas/messages/vote_request.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/frame.h"
#include "schemas/records/user_scram_credential_record.h"
#include "tests/node_machine/machine.h"

namespace hayward::core {
namespace {

using namespace messages;
using Lines = std::vector<std::string>;

// Returns the last snapshot of another controller that has run for `ms`. A longer run gives a higher end offset.
std::pair<SnapshotId, Buffer> snapshot_after(std::int64_t ms) {
  Machine maker({.format = Format::static_voters, .snapshot_bytes = 1});
  maker.boot_and_start();
  maker.advance_time_ms(ms);
  maker.finish_all_writes();
  const Disk::Snapshot& made = maker.disk.snapshots.back();
  Buffer bytes;
  for (const Buffer& batch : made.batches) bytes.insert(bytes.end(), batch.begin(), batch.end());
  return {made.id, bytes};
}

class Download : public testing::Test {
 protected:
  Download() : machine({.voters = 3}) {
    machine.boot_and_start();
    first_fetch = led_by(2, 7);
    machine.fail_request_to_peer(NodeId{3}, FetchResponse::api_key,
                                 false);  // the node sent this fetch before it knew the leader
    machine.advance_time_ms(200);
    std::tie(id, bytes) = snapshot_after(500);
    half = static_cast<std::int64_t>(bytes.size() / 2);
  }

  // Returns two kinds of effects of the last event: Fetch and FetchSnapshot requests to other voters, and writes of a
  // part of the snapshot.
  Lines sent() {
    Lines lines;
    for (const Effect& effect : machine.effects()) {
      const auto* send = std::get_if<SendToPeer>(&effect);
      if (send != nullptr &&
          (send->api_key == FetchResponse::api_key || send->api_key == FetchSnapshotResponse::api_key)) {
        lines.push_back(describe(effect));
      }
      if (std::holds_alternative<WriteSnapshotPart>(effect)) lines.push_back(describe(effect));
    }
    return lines;
  }
  // Another voter becomes the leader.
  Lines led_by(int leader, int epoch) {
    BeginQuorumEpochRequest request;
    BeginQuorumEpochRequest::PartitionData partition;
    partition.leader_id = NodeId{leader};
    partition.leader_epoch = Epoch{epoch};
    raft::add_metadata_partition(request, partition, arena);
    request.leader_endpoints.push_back(arena, {"CONTROLLER", "host-x", 9093});
    machine.ask(1, request);
    machine.persist();
    return sent();
  }
  Lines redirected_by(int leader, SnapshotId snapshot) {
    FetchResponse::PartitionData partition;
    partition.snapshot_id = {snapshot.end, snapshot.epoch};
    partition.records = Bytes{};
    return fetched_from(leader, partition);
  }
  Lines fetched_from(int leader, FetchResponse::PartitionData partition) {
    partition.current_leader = {NodeId{leader}, machine.node().view().epoch};
    FetchResponse response;
    FetchResponse::FetchableTopicResponse topic;
    topic.topic_id = metadata_topic_id;
    topic.partitions.push_back(arena, partition);
    response.responses.push_back(arena, topic);
    machine.send_response_from_peer(NodeId{leader}, response);
    return sent();
  }
  Lines answered_by(int leader, FetchSnapshotResponse::PartitionSnapshot partition) {
    partition.current_leader = {NodeId{leader}, machine.node().view().epoch};
    FetchSnapshotResponse response;
    FetchSnapshotResponse::TopicSnapshot topic;
    topic.name = "__cluster_metadata";
    topic.partitions.push_back(arena, partition);
    response.topics.push_back(arena, topic);
    machine.send_response_from_peer(NodeId{leader}, response);
    return sent();
  }
  Lines piece_from(int leader, std::int64_t from, std::int64_t to) {
    FetchSnapshotResponse::PartitionSnapshot partition;
    partition.snapshot_id = {id.end, id.epoch};
    partition.size = static_cast<std::int64_t>(bytes.size());
    partition.position = from;
    partition.unaligned_records =
        Bytes(bytes).subspan(static_cast<std::size_t>(from), static_cast<std::size_t>(to - from));
    return answered_by(leader, partition);
  }
  Lines refused_by(int leader, ErrorCode error) {
    FetchSnapshotResponse::PartitionSnapshot partition;
    partition.error_code = error;
    partition.unaligned_records = Bytes{};
    return answered_by(leader, partition);
  }
  Lines confirm_part_written(bool last) {
    machine.step(SnapshotPartWritten{.id = id, .ok = true, .installed = last});
    return sent();
  }
  std::int64_t size() const { return static_cast<std::int64_t>(bytes.size()); }
  std::string named() const { return std::to_string(id.end.value) + "-" + std::to_string(id.epoch.value); }
  std::string asks(int leader, std::int64_t position) const {
    return "send to " + std::to_string(leader) + ": FetchSnapshot v1 " + named() + " from byte " +
           std::to_string(position);
  }
  std::string writes(std::int64_t from, std::int64_t to) const {
    return "write " + std::to_string(to - from) + " bytes of snapshot " + named() + " from " + std::to_string(from) +
           (to == size() ? ", the last" : "");
  }
  std::string fetches_on(int leader, int epoch) const {
    return "send to " + std::to_string(leader) + ": Fetch v18 from " + std::to_string(id.end.value) + " after epoch " +
           std::to_string(id.epoch.value) + ", in epoch " + std::to_string(epoch) + ", high watermark " +
           std::to_string(id.end.value);
  }
  static std::string begins_anew(int leader, int epoch) {
    return "send to " + std::to_string(leader) + ": Fetch v18 from 0 after epoch 0, in epoch " + std::to_string(epoch) +
           ", high watermark 0";
  }

  Machine machine;
  Arena arena;
  Lines first_fetch;
  SnapshotId id{};
  Buffer bytes;
  std::int64_t half = 0;
};

TEST_F(Download, ASnapshotIsDownloadedInParts) {
  EXPECT_EQ(first_fetch, Lines{begins_anew(2, 7)});
  EXPECT_EQ(redirected_by(2, id), Lines{asks(2, 0)});
  EXPECT_EQ(piece_from(2, 0, half), Lines{writes(0, half)});
  EXPECT_EQ(confirm_part_written(false), Lines{asks(2, half)});
  EXPECT_EQ(piece_from(2, half, size()), Lines{writes(half, size())});
  EXPECT_EQ(confirm_part_written(true), Lines{fetches_on(2, 7)});
}

// Older versions of Hayward accepted records far above Kafka's size limit. A follower must still be able to download a
// snapshot with such a record.
TEST_F(Download, AcceptsABatchFarAboveKafkasLimit) {
  const Buffer salt(20 << 20);
  records::UserScramCredentialRecord credential;
  credential.name = "alice";
  credential.mechanism = 1;
  credential.salt = salt;
  Buffer frames[2];
  records::append_frame(frames[0], records::FeatureLevelRecord{"metadata.version", 30}, 0);
  records::append_frame(frames[1], credential, 0);
  Image image;
  for (const Buffer& frame : frames) ASSERT_TRUE(image.replay(frame, Offset{0}).has_value());
  bytes.clear();
  for (const Buffer& batch : write_snapshot(image, {.epoch = id.epoch, .voters = {}})) {
    bytes.insert(bytes.end(), batch.begin(), batch.end());
  }
  redirected_by(2, id);
  EXPECT_EQ(piece_from(2, 0, 1 << 20), Lines{writes(0, 1 << 20)});
  EXPECT_EQ(confirm_part_written(false), Lines{asks(2, 1 << 20)});
  EXPECT_EQ(piece_from(2, 1 << 20, size()), Lines{writes(1 << 20, size())});
  EXPECT_EQ(confirm_part_written(true), Lines{fetches_on(2, 7)});
  EXPECT_EQ(machine.node().image().scram().all().size(), 1u);
}

TEST_F(Download, RefusesABatchThatIsLongerThanTheSnapshot) {
  bytes[batch_format::length_at + 1] = std::byte{1};  // now the batch claims to be 64 KiB longer than it is
  redirected_by(2, id);
  EXPECT_EQ(piece_from(2, 0, half), Lines{begins_anew(3, 7)});
}

TEST_F(Download, RefusesAPartThatWasNotRequested) {
  redirected_by(2, id);
  piece_from(2, 0, half);
  confirm_part_written(false);
  EXPECT_EQ(piece_from(2, half + 1, size()), Lines{begins_anew(3, 7)});
}

TEST_F(Download, RefusesABatchAfterTheFooter) {
  BatchHeader footer;
  for (std::size_t at = 0; at < bytes.size(); at += footer.size())
    footer = parse_batch_header(Bytes(bytes).subspan(at)).value();
  Buffer again(bytes.end() - static_cast<std::ptrdiff_t>(footer.size()), bytes.end());
  Writer(again).write_i64(footer.last_offset().value + 1);
  bytes.insert(bytes.end(), again.begin(), again.end());
  SnapshotDownload download(id, false);
  download.size = size();
  download.add(bytes);
  WalkBudget budget(SIZE_MAX);
  const auto replayed = download.replay(budget);
  ASSERT_FALSE(replayed.has_value());
  EXPECT_EQ(replayed.error(), "a batch after the end of the snapshot");
}

// cases.md row 56: if the follower accepted a damaged snapshot, it would replace its log with this snapshot, and could
// not start again.
TEST_F(Download, ASnapshotWithAnyDamagedByteIsRefused) {
  const auto is_accepted = [&](Bytes snapshot) {
    SnapshotDownload download(id, false);
    download.size = size();
    download.add(snapshot);
    WalkBudget budget(SIZE_MAX);
    return download.replay(budget).has_value() && download.is_complete();
  };
  EXPECT_TRUE(is_accepted(bytes));
  for (std::byte& byte : bytes) {
    byte ^= std::byte{1};
    EXPECT_FALSE(is_accepted(bytes)) << "byte " << &byte - bytes.data();
    byte ^= std::byte{1};
  }
}

// The next leader's snapshot may have the same id but other bytes, so the follower must not continue the old download.
TEST_F(Download, StartsAgainWithTheNextLeader) {
  redirected_by(2, id);
  piece_from(2, 0, half);
  confirm_part_written(false);
  EXPECT_EQ(led_by(3, 8), Lines{begins_anew(3, 8)});
  EXPECT_EQ(redirected_by(3, id), Lines{asks(3, 0)});
  EXPECT_EQ(piece_from(3, 0, size()), Lines{writes(0, size())});
  EXPECT_EQ(confirm_part_written(true), Lines{fetches_on(3, 8)});
}

// The follower does not fetch from the new leader before the last part is written.
TEST_F(Download, WaitsForAPartThatIsBeingWritten) {
  redirected_by(2, id);
  piece_from(2, 0, half);
  EXPECT_EQ(led_by(3, 8), Lines{});
  EXPECT_EQ(confirm_part_written(false), Lines{begins_anew(3, 8)});
  EXPECT_EQ(redirected_by(3, id), Lines{asks(3, 0)});
}

// If the follower fetched records while the snapshot replaces its log, it would acknowledge these records and then lose
// them (invariant R8).
TEST_F(Download, NothingIsFetchedWhileTheLogIsReplaced) {
  redirected_by(2, id);
  piece_from(2, 0, size());
  EXPECT_EQ(led_by(3, 8), Lines{});
  machine.advance_time_ms(100);
  EXPECT_EQ(sent(), Lines{});
  EXPECT_EQ(confirm_part_written(true), Lines{fetches_on(3, 8)});
}

// A node without a leader searches for one with Fetch requests. It must not send them while a snapshot replaces its
// log, because a leader may respond with records, and the node must not append records at this time. (Found by the
// simulated clusters: the controller ended with a failed assertion.)
TEST_F(Download, DoesNotSearchForALeaderWhileTheLogIsReplaced) {
  redirected_by(2, id);
  piece_from(2, 0, size());
  VoteRequest vote;
  VoteRequest::PartitionData candidate;
  candidate.replica_id = NodeId{3};
  candidate.replica_epoch = Epoch{8};
  candidate.last_offset = Offset{1'000'000};
  raft::add_metadata_partition(vote, candidate, arena);
  machine.ask(1, vote);
  machine.persist();
  EXPECT_EQ(machine.node().view().epoch, Epoch{8});
  EXPECT_EQ(sent(), Lines{});
  machine.advance_time_ms(100);
  EXPECT_EQ(sent(), Lines{});
  confirm_part_written(true);
  EXPECT_FALSE(sent().empty()) << "now the node searches";
}

class Superseded : public Download, public testing::WithParamInterface<ErrorCode> {};

// The leader has deleted the snapshot that the follower is downloading. The leader's next Fetch response names a newer
// snapshot.
TEST_P(Superseded, IfTheLeaderRefusesTheSnapshotANewerOneIsDownloaded) {
  redirected_by(2, id);
  piece_from(2, 0, half);
  confirm_part_written(false);
  refused_by(2, GetParam());
  machine.advance_time_ms(150);
  EXPECT_EQ(sent(), Lines{begins_anew(2, 7)});
  const SnapshotId older = id;
  std::tie(id, bytes) = snapshot_after(5000);
  ASSERT_LT(older, id);
  EXPECT_EQ(redirected_by(2, id), Lines{asks(2, 0)});
  EXPECT_EQ(piece_from(2, 0, size()), Lines{writes(0, size())});
  EXPECT_EQ(confirm_part_written(true), Lines{fetches_on(2, 7)});
}

INSTANTIATE_TEST_SUITE_P(Answers, Superseded,
                         testing::Values(ErrorCode::snapshot_not_found, ErrorCode::position_out_of_range,
                                         ErrorCode::unknown_server_error));

TEST_F(Download, TriesAgainAfterAWriteError) {
  redirected_by(2, id);
  piece_from(2, 0, half);
  machine.step(SnapshotPartWritten{.id = id, .ok = false, .installed = false});
  EXPECT_EQ(sent(), Lines{begins_anew(3, 7)})
      << "the follower asks the leader again after a pause, and another voter before that";
  machine.advance_time_ms(100);
  EXPECT_EQ(sent(), Lines{begins_anew(2, 7)});
  EXPECT_EQ(redirected_by(2, id), Lines{asks(2, 0)});
}

// A leader appends to its log, so a node must not be elected while a snapshot may replace that log.
class ElectionDuringDownload : public Download {
 protected:
  ElectionDuringDownload() {
    redirected_by(2, id);
    piece_from(2, 0, size());
    machine.watch = [this](const Effect& effect) {
      const auto* send = std::get_if<SendToPeer>(&effect);
      if (send != nullptr && send->api_key == VoteRequest::api_key) has_asked_for_votes = true;
    };
  }

  void expect_election_only_after(const SnapshotPartWritten& written) {
    constexpr std::int64_t longer_than_all_timeouts_ms = 10'000;
    machine.advance_time_ms(longer_than_all_timeouts_ms);
    EXPECT_FALSE(has_asked_for_votes);
    machine.step(written);
    machine.advance_time_ms(longer_than_all_timeouts_ms);
    EXPECT_TRUE(has_asked_for_votes);
  }
  void resigned(int leader, int epoch) {
    EndQuorumEpochRequest request;
    EndQuorumEpochRequest::PartitionData partition;
    partition.leader_id = NodeId{leader};
    partition.leader_epoch = Epoch{epoch};
    partition.preferred_candidates.push_back(arena, {machine.config.node_id, machine.config.directory_id});
    raft::add_metadata_partition(request, partition, arena);
    machine.ask(1, request);
    machine.finish_all_writes();
  }

  bool has_asked_for_votes = false;
};

TEST_F(ElectionDuringDownload, AFollowerOfASilentLeaderWaitsForTheWrite) {
  expect_election_only_after({.id = id, .ok = true, .installed = true});
}

TEST_F(ElectionDuringDownload, AFailedWriteEndsTheWait) {
  expect_election_only_after({.id = id, .ok = false, .installed = false});
}

TEST_F(ElectionDuringDownload, AChosenSuccessorWaitsForTheWrite) {
  resigned(2, 7);
  expect_election_only_after({.id = id, .ok = true, .installed = true});
}

TEST_F(ElectionDuringDownload, ANodeWithoutALeaderWaitsForTheWrite) {
  resigned(3, 8);
  ASSERT_EQ(machine.node().view().leader, no_node);
  expect_election_only_after({.id = id, .ok = true, .installed = true});
}

// After such a snapshot, the offset of the next batch would overflow.
TEST_F(Download, RefusesASnapshotAtTheLastOffset) {
  EXPECT_EQ(redirected_by(2, {Offset{INT64_MAX}, id.epoch}), Lines{begins_anew(3, 7)});
}

TEST_F(Download, RefusesABatchBeyondTheHighestLogEnd) {
  id.end = Offset{raft::max_log_end - 1};
  redirected_by(2, id);
  piece_from(2, 0, size());
  machine.disk.start = machine.disk.flushed = id.end;
  confirm_part_written(true);
  for (const std::int64_t base : {raft::max_log_end - 1, raft::max_log_end}) {
    BatchBuilder builder(Offset{base}, Epoch{7}, 1);
    builder.add(records::FeatureLevelRecord{"metadata.version", 30}, 0);
    const Buffer batch = builder.finish();
    FetchResponse::PartitionData partition;
    partition.records = Bytes(batch);
    fetched_from(2, partition);
    EXPECT_EQ(machine.node().view().log_end, Offset{raft::max_log_end});
    if (machine.disk.flushed < machine.disk.end()) machine.flush();
  }
}

// R13: a snapshot has the epoch of a record in the leader's log, so that epoch cannot be later than the leader's.
TEST_F(Download, RefusesASnapshotOfALaterEpoch) {
  EXPECT_EQ(redirected_by(2, {id.end, Epoch{8}}), Lines{begins_anew(3, 7)});
  machine.advance_time_ms(150);
  id.epoch = Epoch{7};
  EXPECT_EQ(redirected_by(2, id), Lines{asks(2, 0)});
}

}  // namespace
}  // namespace hayward::core
