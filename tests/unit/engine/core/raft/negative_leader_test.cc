// A response names a leader with a negative id. As in Kafka, this means that the sender knows no leader. The ids from
// -2 downwards stand for bootstrap servers in this node, and the file quorum-state must not contain them.
#include <gtest/gtest.h>

#include "engine/core/raft/state/rpc_context.h"
#include "schemas/messages/fetch_response.h"
#include "tests/node_machine/machine.h"

namespace hayward::core {
namespace {

// Answers the fetch with which the node searches for the leader.
void name_leader_of_epoch_7(Machine& machine, NodeId peer, NodeId leader) {
  using messages::FetchResponse;
  Arena arena;
  FetchResponse::PartitionData partition;
  partition.error_code = ErrorCode::fenced_leader_epoch;
  partition.current_leader = {leader, Epoch{7}};
  FetchResponse::FetchableTopicResponse topic;
  topic.topic_id = metadata_topic_id;
  topic.partitions.push_back(arena, partition);
  FetchResponse::NodeEndpoint endpoint;
  endpoint.node_id = leader;
  endpoint.host = "host-x";
  endpoint.port = 9093;
  FetchResponse response;
  response.responses.push_back(arena, topic);
  response.node_endpoints.push_back(arena, endpoint);
  machine.send_response_from_peer(peer, response);
  machine.finish_all_writes();
}

TEST(NegativeLeader, OnlyTheEpochOfAVoterCounts) {
  Machine machine({.voters = 2});
  machine.boot_and_start();
  name_leader_of_epoch_7(machine, NodeId{2}, NodeId{-2});
  EXPECT_EQ(machine.node().view().epoch, Epoch{7});
  EXPECT_EQ(machine.node().view().leader, no_node);
  EXPECT_EQ(machine.disk.quorum_state.value().leader, no_node);
}

// R28: the epoch of a bootstrap server counts only together with a leader.
TEST(NegativeLeader, ABootstrapServerIsIgnored) {
  Machine machine({.voters = 2});
  machine.config.bootstrap_servers = {{"CONTROLLER", "host-x", 9093, 0}};
  machine.boot_and_start();
  const NodeId bootstrap_server{-2};
  name_leader_of_epoch_7(machine, bootstrap_server, bootstrap_server);
  EXPECT_EQ(machine.node().view().epoch, Epoch{0});
  EXPECT_EQ(machine.node().view().leader, no_node);
}

}  // namespace
}  // namespace hayward::core
