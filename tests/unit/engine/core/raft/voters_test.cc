// Changes of the voter set with AddRaftVoter, RemoveRaftVoter and UpdateRaftVoter. The leader connects to a new address
// before it appends the address to the log. Each follower sends its own addresses to the leader with UpdateRaftVoter.
#include <gtest/gtest.h>

#include <algorithm>

#include "engine/core/node/requests/voter_probe.h"
#include "engine/core/raft/state/rpc_context.h"
#include "schemas/messages/add_raft_voter_response.h"
#include "schemas/messages/api_versions_response.h"
#include "schemas/messages/begin_quorum_epoch_request.h"
#include "schemas/messages/end_quorum_epoch_response.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/remove_raft_voter_response.h"
#include "schemas/messages/update_raft_voter_response.h"
#include "schemas/messages/vote_request.h"
#include "schemas/messages/vote_response.h"
#include "tests/node_machine/machine.h"
#include "tests/unit/engine/core/raft/voter_change_requests.h"

namespace hayward::core {
namespace {

using namespace messages;

class Voters : public testing::Test {
 protected:
  void SetUp() override { machine.boot_and_start(); }

  // The new voter fetches from the end of the log, so it has the complete log.
  void catch_up() {
    FetchRequest request;
    request.replica_state.replica_id = new_voter;
    FetchRequest::FetchTopic topic;
    topic.topic_id = metadata_topic_id;
    FetchRequest::FetchPartition partition;
    partition.fetch_offset = machine.disk.end();
    partition.current_leader_epoch = partition.last_fetched_epoch = machine.node().view().epoch;
    partition.replica_directory_id = new_voter_directory;
    topic.partitions.push_back(arena, partition);
    request.topics.push_back(arena, topic);
    machine.ask(2, request);
  }
  UpdateRaftVoterRequest update(std::string_view host) {
    return update_request(arena, machine.node().view().epoch, new_voter, host);
  }
  // The new voter answers at the address in the request, and supports kraft.version up to `highest`.
  void new_voter_answers(std::int16_t highest) {
    ApiVersionsResponse response;
    ApiVersionsResponse::SupportedFeatureKey feature;
    feature.name = "kraft.version";
    feature.max_version = highest;
    if (highest > 0) response.supported_features.push_back(arena, feature);
    machine.send_response_from_peer(probe_peer, response);
  }
  void add_second_voter() {
    catch_up();
    machine.ask(1, add_request(arena));
    new_voter_answers(1);
    machine.flush();
    catch_up();
    ASSERT_EQ(machine.answer<AddRaftVoterResponse>(1)->error_code, ErrorCode::none);
  }
  std::string last_batch() { return describe_batch(machine.disk.batches.back()->bytes); }

  Machine machine;
  Arena arena;
};

TEST_F(Voters, TheLeaderAddsAVoterThatAnswersAndRespondsAfterTheCommit) {
  catch_up();
  const Offset end = machine.disk.end();
  machine.ask(1, add_request(arena));
  EXPECT_FALSE(machine.answered(1));
  EXPECT_EQ(machine.disk.end(), end) << "the leader must wait until the new voter answers";
  new_voter_answers(1);
  EXPECT_EQ(last_batch(), "Voters 1@CONTROLLER://host-1:9093 2@CONTROLLER://host-2:9093");
  machine.flush();
  EXPECT_FALSE(machine.answered(1)) << "two voters need both for a majority";
  catch_up();
  EXPECT_EQ(machine.answer<AddRaftVoterResponse>(1)->error_code, ErrorCode::none);
}

TEST_F(Voters, AnUnreachableOrTooOldVoterIsNotAdded) {
  catch_up();
  const Offset end = machine.disk.end();
  machine.ask(1, add_request(arena));
  machine.fail_request_to_peer(probe_peer, ApiVersionsResponse::api_key, true);
  EXPECT_EQ(machine.answer<AddRaftVoterResponse>(1)->error_code, ErrorCode::request_timed_out);
  machine.ask(1, add_request(arena));
  new_voter_answers(0);
  EXPECT_EQ(machine.answer<AddRaftVoterResponse>(1)->error_code, ErrorCode::invalid_request)
      << "the new voter supports only kraft.version 0";
  EXPECT_EQ(machine.disk.end(), end);
}

TEST_F(Voters, TheLeaderWaitsOneSecondForANewVoterToAnswer) {
  catch_up();
  machine.ask(1, add_request(arena));
  machine.advance_time_ms(900);
  EXPECT_FALSE(machine.answered(1));
  machine.advance_time_ms(200);
  EXPECT_EQ(machine.answer<AddRaftVoterResponse>(1)->error_code, ErrorCode::request_timed_out);
}

TEST_F(Voters, AReplicaThatLagsIsNotAdded) {
  machine.ask(1, add_request(arena));
  new_voter_answers(1);
  EXPECT_EQ(machine.answer<AddRaftVoterResponse>(1)->error_code, ErrorCode::request_timed_out);
  EXPECT_EQ(machine.node().view().log_end, machine.disk.end());
}

TEST_F(Voters, OnlyOneChangeIsPossibleAtATime) {
  catch_up();
  machine.ask(1, add_request(arena));
  machine.ask(3, add_request(arena));
  EXPECT_EQ(machine.answer<AddRaftVoterResponse>(3)->error_code, ErrorCode::request_timed_out);
  new_voter_answers(1);
  machine.ask(3, remove_request(new_voter, new_voter_directory));  // the first change is not committed yet
  EXPECT_EQ(machine.answer<RemoveRaftVoterResponse>(3)->error_code, ErrorCode::request_timed_out);
}

TEST_F(Voters, WithoutAckWhenCommittedTheRequestIsAnsweredAfterTheAppend) {
  catch_up();
  AddRaftVoterRequest request = add_request(arena);
  request.ack_when_committed = false;
  machine.ask(1, request);
  new_voter_answers(1);
  EXPECT_EQ(machine.answer<AddRaftVoterResponse>(1)->error_code, ErrorCode::none);
  EXPECT_EQ(last_batch(), "Voters 1@CONTROLLER://host-1:9093 2@CONTROLLER://host-2:9093");
}

TEST_F(Voters, ALeaderThatRemovesItselfResignsWhenTheRemovalIsCommitted) {
  add_second_voter();
  machine.ask(1, remove_request(NodeId{1}, machine.config.directory_id));
  EXPECT_EQ(last_batch(), "Voters 2@CONTROLLER://host-2:9093");
  machine.flush();
  EXPECT_FALSE(machine.answered(1)) << "the leader's own disk does not count any more";
  EXPECT_EQ(machine.node().view().leader, NodeId{1});
  catch_up();
  EXPECT_EQ(machine.answer<RemoveRaftVoterResponse>(1)->error_code, ErrorCode::none);
  EXPECT_FALSE(machine.node().view().active);
}

class AutoJoiningVoters : public Voters {
 protected:
  AutoJoiningVoters() { machine.config.auto_join = true; }
};

// If a removed leader joined again by itself, it would still be a voter when the operator stops it. The other voters
// could then be too few for a majority.
TEST_F(AutoJoiningVoters, ARemovedLeaderDoesNotJoinAgain) {
  add_second_voter();
  machine.ask(1, remove_request(NodeId{1}, machine.config.directory_id));
  machine.flush();
  catch_up();
  ASSERT_FALSE(machine.node().view().active);
  BeginQuorumEpochRequest begin;
  BeginQuorumEpochRequest::PartitionData claim;
  claim.leader_id = new_voter;
  claim.leader_epoch = Epoch{machine.node().view().epoch.value + 1};
  raft::add_metadata_partition(begin, claim, arena);
  begin.leader_endpoints.push_back(arena, {"CONTROLLER", "host-2", 9093});
  machine.ask(3, begin);
  machine.finish_all_writes();
  ASSERT_EQ(machine.node().view().leader, new_voter);
  FetchResponse response;
  FetchResponse::PartitionData fetched;
  fetched.high_watermark = machine.disk.end();
  FetchResponse::FetchableTopicResponse topic;
  topic.topic_id = metadata_topic_id;
  topic.partitions.push_back(arena, fetched);
  response.responses.push_back(arena, topic);
  for (int i = 0; i < 10; ++i) {
    machine.send_response_from_peer(new_voter, response);
    for (const Effect& effect : machine.effects()) {
      const auto* send = std::get_if<SendToPeer>(&effect);
      EXPECT_FALSE(send != nullptr && send->api_key == AddRaftVoterRequest::api_key);
    }
    machine.advance_time_ms(300);
  }
  EXPECT_EQ(machine.node().view().leader, new_voter);
}

// The other voter does not have the record of the removal yet, so it still needs the vote of the removed leader. It
// does not get this vote, because its log is shorter. So only the removed leader can win an election.
TEST_F(Voters, ARemovedLeaderCanBeElectedAgainUntilTheRemovalIsCommitted) {
  add_second_voter();
  machine.ask(1, remove_request(NodeId{1}, machine.config.directory_id));
  machine.flush();
  ASSERT_TRUE(machine.restart());
  machine.start();
  machine.finish_all_writes();
  EndQuorumEpochResponse end_quorum_epoch;
  raft::add_metadata_partition(end_quorum_epoch, {}, arena);
  machine.send_response_from_peer(new_voter, end_quorum_epoch);
  const auto asks_for_vote = [&] {
    return std::ranges::any_of(machine.effects(), [](const Effect& effect) {
      const auto* send = std::get_if<SendToPeer>(&effect);
      return send != nullptr && send->api_key == VoteRequest::api_key && send->peer == new_voter;
    });
  };
  bool has_asked = false;
  for (int i = 0; i < 50 && !has_asked; ++i) {
    machine.advance_time_ms(100);
    has_asked = asks_for_vote();
    machine.finish_all_writes();
  }
  ASSERT_TRUE(has_asked);
  VoteResponse vote;
  VoteResponse::PartitionData partition;
  partition.leader_id = no_node;
  partition.leader_epoch = machine.node().view().epoch;
  partition.vote_granted = true;
  raft::add_metadata_partition(vote, partition, arena);
  machine.send_response_from_peer(new_voter, vote);  // the pre-vote
  machine.finish_all_writes();
  vote.topics[0].partitions[0].leader_epoch = machine.node().view().epoch;
  machine.send_response_from_peer(new_voter, vote);
  machine.finish_all_writes();
  EXPECT_EQ(machine.node().view().leader, NodeId{1});
  EXPECT_EQ(last_batch(), "LeaderChange v0 leader 1 voters [2]")
      << "R14: the leader must not add itself again, or two changes of the voters would be open";
}

// cases.md row 82: the leader does not append the address of a voter that it cannot reach.
TEST_F(Voters, AnUnreachableAddressIsNotAppendedToTheLog) {
  add_second_voter();
  const Offset end = machine.disk.end();
  machine.ask(1, update("nowhere"));
  machine.fail_request_to_peer(probe_peer, ApiVersionsResponse::api_key, true);
  EXPECT_EQ(machine.answer<UpdateRaftVoterResponse>(1)->error_code, ErrorCode::request_timed_out);
  EXPECT_EQ(machine.disk.end(), end);
  machine.ask(1, update("host-3"));
  new_voter_answers(1);
  EXPECT_EQ(last_batch(), "Voters 1@CONTROLLER://host-1:9093 2@CONTROLLER://host-3:9093");
  EXPECT_EQ(machine.answer<UpdateRaftVoterResponse>(1)->error_code, ErrorCode::none)
      << "a Java voter sends the Fetch that commits this record only after the response";
  machine.flush();
  catch_up();
  // An update that changes nothing needs no record.
  const Offset now = machine.disk.end();
  machine.ask(1, update("host-3"));
  machine.flush();
  EXPECT_EQ(machine.answer<UpdateRaftVoterResponse>(1)->error_code, ErrorCode::none);
  EXPECT_EQ(machine.disk.end(), now);
}

// Node 1 of three configured voters, as a follower of node 2.
class Follower : public testing::Test {
 protected:
  void follow() {
    ASSERT_TRUE(machine.boot());
    machine.start();
    BeginQuorumEpochRequest request;
    BeginQuorumEpochRequest::PartitionData partition;
    partition.leader_id = NodeId{2};
    partition.leader_epoch = Epoch{5};
    raft::add_metadata_partition(request, partition, arena);
    request.leader_endpoints.push_back(arena, {"CONTROLLER", "host-2", 9093});
    machine.ask(1, request);
    machine.finish_all_writes();
    fetched();
  }
  void fetched() {
    FetchResponse response;
    FetchResponse::PartitionData fetched;
    fetched.high_watermark = Offset{0};
    FetchResponse::FetchableTopicResponse fetched_topic;
    fetched_topic.topic_id = metadata_topic_id;
    fetched_topic.partitions.push_back(arena, fetched);
    response.responses.push_back(arena, fetched_topic);
    machine.send_response_from_peer(NodeId{2}, response);
  }
  bool asks(std::int16_t api_key) {
    return std::ranges::any_of(machine.effects(), [&](const Effect& effect) {
      const auto* send = std::get_if<SendToPeer>(&effect);
      return send != nullptr && send->api_key == api_key;
    });
  }
  Arena arena;
  Machine machine{{.voters = 3}};
};

// cases.md row 89: the leader needs the addresses of all voters to raise kraft.version.
TEST_F(Follower, SendsItsAddressesOnceToEachLeader) {
  follow();
  EXPECT_TRUE(asks(UpdateRaftVoterRequest::api_key));
  machine.send_response_from_peer(NodeId{2}, UpdateRaftVoterResponse{});
  machine.advance_time_ms(1900);
  EXPECT_FALSE(asks(UpdateRaftVoterRequest::api_key));
}

TEST_F(Follower, SendsItsAddressesAgainAfterARefusal) {
  follow();
  UpdateRaftVoterResponse refused;
  refused.error_code = ErrorCode::request_timed_out;
  machine.send_response_from_peer(NodeId{2}, refused);
  EXPECT_FALSE(asks(UpdateRaftVoterRequest::api_key));
  machine.advance_time_ms(1500);
  EXPECT_FALSE(asks(UpdateRaftVoterRequest::api_key));
  fetched();
  machine.advance_time_ms(600);
  EXPECT_TRUE(asks(UpdateRaftVoterRequest::api_key));
}

TEST_F(Follower, WarnsOnlyIfItsAddressesAreRefusedTwice) {
  const auto refusal_is_logged = [&] {
    UpdateRaftVoterResponse refused;
    refused.error_code = ErrorCode::request_timed_out;
    machine.send_response_from_peer(NodeId{2}, refused);
    return std::ranges::any_of(machine.effects(), [](const Effect& effect) {
      const auto* line = std::get_if<LogLine>(&effect);
      return line != nullptr && line->text.contains("does not store the addresses");
    });
  };
  follow();
  EXPECT_FALSE(refusal_is_logged());
  machine.advance_time_ms(1500);
  fetched();
  machine.advance_time_ms(600);
  EXPECT_TRUE(refusal_is_logged());
}

}  // namespace
}  // namespace hayward::core
