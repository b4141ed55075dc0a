// Peers that answer every request immediately but never usefully: with each of Kafka's errors, with empty or
// contradictory content, or by closing the connection. This node must not send requests to them in a busy loop, and
// must report the problem without flooding its log (invariant R19).
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/core/raft/state/rpc_context.h"
#include "schemas/messages/add_raft_voter_response.h"
#include "schemas/messages/api_versions_response.h"
#include "schemas/messages/begin_quorum_epoch_request.h"
#include "schemas/messages/begin_quorum_epoch_response.h"
#include "schemas/messages/controller_registration_response.h"
#include "schemas/messages/end_quorum_epoch_response.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/fetch_snapshot_response.h"
#include "schemas/messages/remove_raft_voter_response.h"
#include "schemas/messages/update_raft_voter_response.h"
#include "schemas/messages/vote_response.h"
#include "tests/node_machine/bootstrap_checkpoint.h"
#include "tests/node_machine/machine.h"

namespace hayward::core {
namespace {

using namespace messages;

constexpr std::int64_t warm_up_ms = 7'000;
constexpr std::int64_t measured_ms = 10'000;
// This limit applies to each API and peer. A node that has lost an election begins the next election after 50 to 150
// ms, so about 10 Vote requests per second are normal.
constexpr double max_requests_per_second = 15;
// The log has one line for each new epoch. It repeats other lines only once a minute.
constexpr double max_lines_per_second = 10;

enum class Broken { nothing, closed, refused, unreadable, no_partition };
enum class Claim { nobody, the_peer, the_next_epoch };
enum class Fetched { nothing, nothing_in_time, old_snapshot, new_snapshot, same_end, older_end, garbage };

// How all peers answer.
struct Answers {
  std::string name;
  Broken broken = Broken::nothing;
  ErrorCode error = ErrorCode::none;            // in every response
  ErrorCode partition_error = ErrorCode::none;  // in every response that has partitions
  Claim claim = Claim::the_peer;                // the leader that the responses name
  Fetched fetched = Fetched::nothing;
  bool votes = false;  // the peers vote for this node, but do not follow it
};

class Peers {
 public:
  Peers(Machine& machine, Answers answers) : machine_(machine), answers_(std::move(answers)) {
    machine_.watch = [this](const Effect& effect) { see(effect); };
  }

  void run_ms(std::int64_t ms) {
    for (std::int64_t i = 0; i < ms && machine_.failure().empty(); ++i) {
      machine_.advance_time_ms(1);
      machine_.finish_all_writes();
      for (std::size_t n = asked_.size(); n > 0; --n) {
        auto [at, send] = std::move(asked_.front());
        asked_.pop_front();
        if (at > machine_.now().mono) {
          asked_.emplace_back(at, std::move(send));
          continue;
        }
        reply(send);
        machine_.finish_all_writes();
      }
    }
  }
  void forget_counts() {
    sent.clear();
    lines.clear();
  }

  std::map<std::pair<int, int>, int> sent;  // number of requests, by peer and API
  std::vector<std::string> lines;

 private:
  void see(const Effect& effect) {
    if (const auto* send = std::get_if<SendToPeer>(&effect)) {
      ++sent[{send->peer.value, send->api_key}];
      const bool waits = send->api_key == FetchResponse::api_key && answers_.fetched == Fetched::nothing_in_time;
      asked_.emplace_back(machine_.now().mono + ms_to_ns(waits ? 500 : 0), *send);
    } else if (const auto* line = std::get_if<LogLine>(&effect)) {
      lines.push_back(line->text);
    } else if (const auto* part = std::get_if<WriteSnapshotPart>(&effect)) {
      ADD_FAILURE() << "the peers send no snapshots, but this node writes one at position " << part->position;
    }
  }

  void reply(const SendToPeer& send) {
    PeerReply reply{.peer = send.peer,
                    .api_key = send.api_key,
                    .api_version = send.api_version,
                    .token = send.token,
                    .failed = false,
                    .refused = false,
                    .highest_version = -1,
                    .body = {}};
    const Buffer body = body_for(send);
    reply.body = body;
    reply.refused = answers_.broken == Broken::refused;
    reply.failed = reply.refused || answers_.broken == Broken::closed;
    if (reply.failed) reply.body = {};
    machine_.step(reply);
  }

  Buffer body_for(const SendToPeer& send) {
    if (answers_.broken == Broken::unreadable) return Buffer(3, std::byte{0xff});
    switch (send.api_key) {
      case FetchResponse::api_key: return fetch(send);
      case FetchSnapshotResponse::api_key: return fetch_snapshot(send);
      case VoteResponse::api_key: return election<VoteResponse>(send);
      case BeginQuorumEpochResponse::api_key: return election<BeginQuorumEpochResponse>(send);
      case EndQuorumEpochResponse::api_key: return election<EndQuorumEpochResponse>(send);
      case ApiVersionsResponse::api_key: return plain<ApiVersionsResponse>(send);  // a probe of the leader
      case AddRaftVoterResponse::api_key: return plain<AddRaftVoterResponse>(send);
      case RemoveRaftVoterResponse::api_key: return plain<RemoveRaftVoterResponse>(send);
      case UpdateRaftVoterResponse::api_key: return plain<UpdateRaftVoterResponse>(send);
      case ControllerRegistrationResponse::api_key: return plain<ControllerRegistrationResponse>(send);
      default: ADD_FAILURE() << "this test has no response for API " << send.api_key; return {};
    }
  }

  template <class Response>
  static Buffer encoded(const SendToPeer& send, const Response& response) {
    Buffer body(encoded_size(response, send.api_version));
    Writer writer(body);
    encode(writer, response, send.api_version);
    return body;
  }
  template <class Response>
  Buffer plain(const SendToPeer& send) const {
    Response response;
    response.error_code = answers_.error;
    return encoded(send, response);
  }

  std::pair<NodeId, Epoch> leader(const SendToPeer& send) const {
    const Epoch epoch = machine_.node().view().epoch;
    const NodeId peer = send.peer < NodeId{0} ? NodeId{2} : send.peer;
    if (answers_.claim == Claim::nobody) return {no_node, epoch};
    return {peer, Epoch{epoch.value + (answers_.claim == Claim::the_next_epoch ? 1 : 0)}};
  }
  template <class Response>
  void add_endpoint(Response& response, NodeId node) {
    typename Response::NodeEndpoint endpoint;
    endpoint.node_id = node;
    endpoint.host = "host-x";
    endpoint.port = 9093;
    response.node_endpoints.push_back(arena_, endpoint);
  }

  template <class Response>
  Buffer election(const SendToPeer& send) {
    Response response;
    response.error_code = answers_.error;
    typename Response::PartitionData partition;
    partition.error_code = answers_.partition_error;
    if constexpr (requires { partition.vote_granted; }) partition.vote_granted = answers_.votes;
    std::tie(partition.leader_id, partition.leader_epoch) = leader(send);
    if (answers_.votes) partition.leader_id = no_node;
    if (answers_.broken != Broken::no_partition) raft::add_metadata_partition(response, partition, arena_);
    add_endpoint(response, partition.leader_id);
    return encoded(send, response);
  }

  // The first answers are correct, so that this node follows a leader and knows which records are committed.
  Buffer fetch(const SendToPeer& send) {
    const Answers given = answers_;
    if (++fetches_ <= 3 && answers_.broken == Broken::nothing && !answers_.votes) answers_ = {.name = "good"};
    Buffer body = fetch_answer(send);
    answers_ = given;
    return body;
  }
  Buffer fetch_answer(const SendToPeer& send) {
    FetchResponse response;
    response.error_code = answers_.error;
    FetchResponse::PartitionData partition;
    partition.error_code = answers_.partition_error;
    std::tie(partition.current_leader.leader_id, partition.current_leader.leader_epoch) = leader(send);
    const Offset end = machine_.disk.end();
    partition.high_watermark = end;
    const Epoch last_epoch{1};
    if (answers_.fetched == Fetched::old_snapshot) partition.snapshot_id = {Offset{1}, last_epoch};
    if (answers_.fetched == Fetched::new_snapshot) partition.snapshot_id = {Offset{end.value + 100}, last_epoch};
    if (answers_.fetched == Fetched::same_end) partition.diverging_epoch = {last_epoch, end};
    if (answers_.fetched == Fetched::older_end) partition.diverging_epoch = {Epoch{0}, Offset{0}};
    const Buffer garbage(100, std::byte{7});
    partition.records = answers_.fetched == Fetched::garbage ? Bytes(garbage) : Bytes{};
    FetchResponse::FetchableTopicResponse topic;
    topic.topic_id = metadata_topic_id;
    topic.partitions.push_back(arena_, partition);
    if (answers_.broken != Broken::no_partition) response.responses.push_back(arena_, topic);
    add_endpoint(response, partition.current_leader.leader_id);
    return encoded(send, response);
  }

  Buffer fetch_snapshot(const SendToPeer& send) {
    FetchSnapshotResponse response;
    response.error_code = answers_.error;
    FetchSnapshotResponse::PartitionSnapshot partition;
    partition.error_code = answers_.partition_error;
    std::tie(partition.current_leader.leader_id, partition.current_leader.leader_epoch) = leader(send);
    partition.unaligned_records = Bytes{};
    FetchSnapshotResponse::TopicSnapshot topic;
    topic.partitions.push_back(arena_, partition);
    response.topics.push_back(arena_, topic);
    return encoded(send, response);
  }

  Machine& machine_;
  Answers answers_;
  Arena arena_;
  std::deque<std::pair<MonoTime, SendToPeer>> asked_;
  int fetches_ = 0;
};

// A log with a finalized metadata.version, in which this node is not registered yet.
void write_log(Machine& machine) {
  Machine maker({.format = Format::static_voters});
  maker.boot_and_start();
  machine.disk.batches = maker.disk.batches;
  machine.disk.flushed = machine.disk.end();
  machine.config.incarnation_id = IncarnationId{Uuid{0x1c, 2}};
}

void expect_no_flood(Machine& machine, const Answers& answers) {
  SCOPED_TRACE(answers.name);
  Peers peers(machine, answers);
  machine.boot_and_start();
  peers.run_ms(warm_up_ms);
  const std::size_t first_lines = peers.lines.size();
  peers.forget_counts();
  peers.run_ms(measured_ms);
  EXPECT_EQ(machine.failure(), "");
  const double seconds = static_cast<double>(measured_ms) / 1000;
  for (const auto& [key, count] : peers.sent) {
    EXPECT_LE(count / seconds, max_requests_per_second)
        << "requests per second with API " << key.second << " to node " << key.first;
  }
  EXPECT_LE(static_cast<double>(peers.lines.size()) / seconds, max_lines_per_second) << peers.lines.back();
  const bool normal = answers.fetched == Fetched::nothing_in_time && answers.error == ErrorCode::none;
  if (!normal) {
    EXPECT_GT(first_lines + peers.lines.size(), 0u) << "the log does not report the problem";
  }
  machine.watch = nullptr;
}

std::vector<Answers> all_answers() {
  std::vector<Answers> all;
  for (int code = -1; code <= 133; ++code) {
    const auto error = static_cast<ErrorCode>(code);
    if (error == ErrorCode::none) continue;
    const std::string name = std::string(hayward::name(error)) + " ";
    all.push_back({.name = name + "in every response", .error = error, .partition_error = error});
    all.push_back(
        {.name = name + "for the partition, without a leader", .partition_error = error, .claim = Claim::nobody});
    all.push_back({.name = name + "while fetches succeed", .error = error, .fetched = Fetched::nothing_in_time});
  }
  for (const auto& [broken, name] : {std::pair{Broken::closed, "the connection is closed"},
                                     {Broken::refused, "the connection is refused"},
                                     {Broken::unreadable, "the response cannot be decoded"},
                                     {Broken::no_partition, "the response has no partition"}}) {
    all.push_back({.name = name, .broken = broken});
  }
  for (const auto& [fetched, name] : {std::pair{Fetched::nothing, "no records, without waiting"},
                                      {Fetched::nothing_in_time, "no records, after the maximum wait time"},
                                      {Fetched::old_snapshot, "a snapshot below the committed offset"},
                                      {Fetched::new_snapshot, "a snapshot that the peer does not send"},
                                      {Fetched::same_end, "a log that diverges at its end"},
                                      {Fetched::older_end, "a log that diverges below the committed offset"},
                                      {Fetched::garbage, "random bytes as records"}}) {
    all.push_back({.name = name, .fetched = fetched});
    all.push_back({.name = std::string(name) + ", votes granted", .fetched = fetched, .votes = true});
  }
  all.push_back({.name = "a new epoch in every response", .claim = Claim::the_next_epoch});
  return all;
}

TEST(UselessAnswers, UselessAnswersDoNotMakeAVoterFloodItsPeersOrItsLog) {
  for (const Answers& answers : all_answers()) {
    Machine machine({.voters = 3});
    write_log(machine);
    expect_no_flood(machine, answers);
  }
}

// The observer finds the quorum with controller.quorum.bootstrap.servers and tries to become a voter.
TEST(UselessAnswers, UselessAnswersDoNotMakeAnObserverFloodItsPeersOrItsLog) {
  for (const Answers& answers : all_answers()) {
    Machine machine;
    write_log(machine);
    const std::vector<Endpoint> at{{"CONTROLLER", "host-2", 9093, 0}};
    machine.disk.snapshots = {
        {raft::bootstrap_snapshot, bootstrap_checkpoint({{NodeId{2}, DirectoryId{Uuid{0xd1, 2}}, at, 0, 1},
                                                         {NodeId{3}, DirectoryId{Uuid{0xd1, 3}}, at, 0, 1}})}};
    machine.config.bootstrap_servers = {{"CONTROLLER", "host-2", 9093, 0}, {"CONTROLLER", "host-3", 9093, 0}};
    machine.config.auto_join = true;
    expect_no_flood(machine, answers);
  }
}

}  // namespace
}  // namespace hayward::core
