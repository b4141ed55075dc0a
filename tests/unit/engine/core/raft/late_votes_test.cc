// A vote counts only in the election for which it was requested, however late it arrives.
#include <gtest/gtest.h>

#include <map>

#include "schemas/messages/end_quorum_epoch_request.h"
#include "schemas/messages/vote_request.h"
#include "schemas/messages/vote_response.h"
#include "tests/node_machine/machine.h"

namespace hayward::core {
namespace {

// Voter 3 answers late. Voter 2 grants each pre-vote and refuses each vote, so this node begins election after
// election.
class LateVotes : public testing::Test {
 protected:
  struct Asked {
    Epoch epoch;
    bool pre_vote = false;
  };

  LateVotes() {
    machine_.watch = [this](const Effect& effect) {
      const auto* send = std::get_if<SendToPeer>(&effect);
      if (send == nullptr || send->api_key != messages::VoteRequest::api_key) return;
      messages::VoteRequest request;
      Reader reader(send->body);
      ASSERT_TRUE(decode(reader, send->api_version, arena_, request));
      open_[send->peer.value] = {request.topics[0].partitions[0].replica_epoch,
                                 request.topics[0].partitions[0].pre_vote};
    };
    machine_.boot_and_start();
  }

  void answer(int peer, bool granted) {
    messages::VoteResponse response;
    auto& topic = response.topics.push_back(arena_);
    topic.topic_name = "__cluster_metadata";
    auto& partition = topic.partitions.push_back(arena_);
    partition.leader_id = no_node;
    partition.leader_epoch = open_.extract(peer).mapped().epoch;
    partition.vote_granted = granted;
    machine_.send_response_from_peer(NodeId{peer}, response);
    machine_.finish_all_writes();
  }
  bool is_asked_for_a_vote(int peer) const { return open_.contains(peer) && !open_.at(peer).pre_vote; }
  bool leads() { return machine_.node().view().leader == NodeId{1}; }

  // Grants the pre-votes of these peers until `done` is true.
  void run_until(std::initializer_list<int> peers, const std::function<bool()>& done) {
    for (int ms = 0; ms < 60'000 && !done(); ++ms) {
      machine_.advance_time_ms(1);
      machine_.finish_all_writes();
      for (const int peer : peers)
        if (open_.contains(peer) && open_.at(peer).pre_vote) answer(peer, true);
    }
    ASSERT_TRUE(done());
  }
  // Afterwards, this node is a candidate in a later epoch.
  void lose_the_election() {
    answer(2, false);
    run_until({2}, [&] { return is_asked_for_a_vote(2); });
  }

  Machine machine_{{.format = Format::static_voters, .voters = 3}};
  Arena arena_;
  std::map<int, Asked> open_;  // by peer
};

TEST_F(LateVotes, AVoteOfAnEarlierElectionDoesNotCount) {
  run_until({2, 3}, [&] { return is_asked_for_a_vote(2) && is_asked_for_a_vote(3); });
  lose_the_election();
  ASSERT_LT(open_.at(3).epoch, machine_.node().view().epoch);
  answer(3, true);
  ASSERT_FALSE(leads());
  run_until({}, [&] { return is_asked_for_a_vote(3); });
  answer(3, true);
  EXPECT_TRUE(leads());
}

TEST_F(LateVotes, APreVoteIsNoVote) {
  run_until({2, 3}, [&] { return is_asked_for_a_vote(2) && is_asked_for_a_vote(3); });
  answer(3, false);
  lose_the_election();
  ASSERT_TRUE(open_.at(3).pre_vote);
  answer(3, true);
  EXPECT_FALSE(leads());
}

TEST_F(LateVotes, ACandidateWithoutAnswersStaysInItsEpochForTheNextPreVote) {
  run_until({2, 3}, [&] { return is_asked_for_a_vote(2) && is_asked_for_a_vote(3); });
  const Epoch epoch = machine_.node().view().epoch;
  answer(2, false);
  run_until({}, [&] { return open_.contains(2); });
  EXPECT_TRUE(open_.at(2).pre_vote);
  EXPECT_EQ(machine_.node().view().epoch, epoch);
}

TEST_F(LateVotes, WithoutARefusalASlowVoteStillCounts) {
  run_until({2, 3}, [&] { return is_asked_for_a_vote(2) && is_asked_for_a_vote(3); });
  const std::int64_t timeout_ms = machine_.config.election_timeout_ms;
  machine_.advance_time_ms(timeout_ms * 3 / 4);
  answer(2, true);
  ASSERT_TRUE(leads());
}

// Two candidates have split the votes, and the third voter is dead.
TEST_F(LateVotes, AfterARefusalTheNextPreVoteBeginsEarly) {
  run_until({2, 3}, [&] { return is_asked_for_a_vote(2) && is_asked_for_a_vote(3); });
  answer(2, false);
  machine_.advance_time_ms(machine_.config.election_timeout_ms * 3 / 4);
  ASSERT_TRUE(open_.contains(2));
  EXPECT_TRUE(open_.at(2).pre_vote);
}

// The followers ignore a resignation in another name, and would wait for their timeouts.
TEST_F(LateVotes, TheWinnerResignsInItsOwnName) {
  run_until({2, 3}, [&] { return is_asked_for_a_vote(2) && is_asked_for_a_vote(3); });
  answer(2, true);
  ASSERT_TRUE(leads());
  std::vector<NodeId> named;
  machine_.watch = [&](const Effect& effect) {
    const auto* send = std::get_if<SendToPeer>(&effect);
    if (send == nullptr || send->api_key != messages::EndQuorumEpochRequest::api_key) return;
    messages::EndQuorumEpochRequest request;
    Reader reader(send->body);
    ASSERT_TRUE(decode(reader, send->api_version, arena_, request));
    named.push_back(request.topics[0].partitions[0].leader_id);
  };
  machine_.step(Stop{});
  answer(3, true);
  run_until({}, [&] { return !named.empty(); });
  EXPECT_EQ(named, std::vector{NodeId{1}});
}

}  // namespace
}  // namespace hayward::core
