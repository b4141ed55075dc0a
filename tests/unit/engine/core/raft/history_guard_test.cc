// R24: a follower that hears of a second leader in its epoch.
#include <gtest/gtest.h>

#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"
#include "tests/node_machine/machine.h"

namespace hayward::core {
namespace {

TEST(HistoryConflict, ANodeFetchesWithoutItsIdUntilItsLeaderHasTheComparedBatch) {
  Machine source({.format = Format::static_voters});
  source.boot_and_start();
  const BatchPtr batch = source.disk.batches.front();

  Arena arena;
  std::map<int, NodeId> open_fetches;  // the replica id in them, by peer
  Machine machine({.format = Format::static_voters, .voters = 3});
  machine.watch = [&](const Effect& effect) {
    const auto* send = std::get_if<SendToPeer>(&effect);
    if (send == nullptr || send->api_key != messages::FetchRequest::api_key) return;
    messages::FetchRequest request;
    Reader reader(send->body);
    ASSERT_TRUE(decode(reader, send->api_version, arena, request));
    open_fetches[send->peer.value] = request.replica_state.replica_id;
  };
  const auto id_sent_to = [&](int peer) {
    for (int ms = 0; ms < 5000 && !open_fetches.contains(peer); ++ms) machine.advance_time_ms(1);
    return open_fetches.at(peer);
  };
  const auto answer_as_leader = [&](int peer, Bytes records) {
    id_sent_to(peer);
    open_fetches.erase(peer);
    messages::FetchResponse response;
    auto& topic = response.responses.push_back(arena);
    topic.topic_id = metadata_topic_id;
    auto& partition = topic.partitions.push_back(arena);
    partition.current_leader = {NodeId{peer}, batch->epoch};
    partition.high_watermark = Offset{batch->last.value + 1};
    partition.records = records;
    machine.send_response_from_peer(NodeId{peer}, response);
    machine.finish_all_writes();
  };
  machine.boot_and_start();
  EXPECT_EQ(id_sent_to(3), NodeId{1});
  answer_as_leader(2, {});
  answer_as_leader(2, batch->bytes);
  ASSERT_EQ(machine.disk.batches.size(), 1u);
  EXPECT_EQ(id_sent_to(2), NodeId{1});

  open_fetches.erase(2);
  machine.fail_request_to_peer(NodeId{2}, messages::FetchRequest::api_key, true);
  answer_as_leader(3, {});
  answer_as_leader(2, {});  // this fetch was sent before the conflict
  EXPECT_EQ(id_sent_to(2), no_node);
  EXPECT_EQ(id_sent_to(3), no_node);

  answer_as_leader(2, batch->bytes);
  EXPECT_EQ(id_sent_to(2), NodeId{1});
}

}  // namespace
}  // namespace hayward::core
