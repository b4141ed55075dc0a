// A node that fails while it handles an event must not send any messages afterwards: its vote may not be on stable
// storage (invariant R3), and its image may contain half of a change.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "engine/core/raft/state/rpc_context.h"
#include "schemas/batch/batch_writer.h"
#include "schemas/messages/begin_quorum_epoch_request.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/records/frame.h"
#include "schemas/records/remove_topic_record.h"
#include "tests/node_machine/machine.h"

namespace hayward::core {
namespace {

using namespace messages;

// A batch whose record cannot be applied. A follower notices this only after the commit.
BatchPtr removal_of_unknown_topic() {
  records::RemoveTopicRecord removal;
  removal.topic_id = TopicId{Uuid{9, 9}};
  Buffer frame;
  records::append_frame(frame, removal, 0);
  BatchBuilder batch(Offset{0}, Epoch{1}, 1000);
  batch.add(std::nullopt, frame);
  auto encoded = std::make_shared<EncodedBatch>();
  encoded->epoch = Epoch{1};
  encoded->bytes = batch.finish();
  return encoded;
}

TEST(FailedNode, SendsNothingBeforeItsVoteIsDurable) {
  Machine machine({.voters = 3});
  Arena arena;
  const BatchPtr batch = removal_of_unknown_topic();
  machine.disk.quorum_state.emplace().epoch = Epoch{1};
  NodeId asked = no_node;  // the voter to which this node has sent a fetch, to find the leader
  machine.watch = [&](const Effect& effect) {
    if (const auto* send = std::get_if<SendToPeer>(&effect)) asked = send->peer;
  };
  machine.boot_and_start();
  ASSERT_NE(asked, no_node);

  // The voter `asked` announces that it is the leader. The response to BeginQuorumEpoch waits until quorum-state is
  // durable.
  BeginQuorumEpochRequest begin;
  BeginQuorumEpochRequest::PartitionData claim;
  claim.leader_id = asked;
  claim.leader_epoch = Epoch{1};
  raft::add_metadata_partition(begin, claim, arena);
  begin.leader_endpoints.push_back(arena, {"CONTROLLER", "host-x", 9093});
  machine.ask(1, begin);
  ASSERT_FALSE(machine.answered(1));

  // Quorum-state is not durable yet when the response to the fetch commits the record. Machine checks that the node
  // sends no messages.
  FetchResponse response;
  FetchResponse::PartitionData partition;
  partition.current_leader = {asked, Epoch{1}};
  partition.high_watermark = Offset{1};
  partition.records = Bytes(batch->bytes);
  FetchResponse::FetchableTopicResponse topic;
  topic.topic_id = metadata_topic_id;
  topic.partitions.push_back(arena, partition);
  response.responses.push_back(arena, topic);
  machine.send_response_from_peer(asked, response);
  EXPECT_NE(machine.failure().find("cannot be applied"), std::string::npos) << machine.failure();
  EXPECT_FALSE(machine.answered(1));
}

}  // namespace
}  // namespace hayward::core
