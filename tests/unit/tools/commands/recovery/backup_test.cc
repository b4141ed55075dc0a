// `hayward backup` against a leader that behaves as Java's does, and against power cuts.
#include "tools/lib/log_copy/backup.h"

#include <gtest/gtest.h>
#include <poll.h>

#include <algorithm>
#include <csignal>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "log/io/names.h"
#include "schemas/messages/api_keys.h"
#include "schemas/messages/api_versions_response.h"
#include "schemas/messages/describe_cluster_response.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/fetch_snapshot_request.h"
#include "schemas/messages/fetch_snapshot_response.h"
#include "schemas/messages/request_header.h"
#include "schemas/runtime/assert.h"
#include "schemas/runtime/codec.h"
#include "tests/sim/seeds.h"
#include "tests/unit/reserved_port.h"
#include "tests/unit/temporary_folder.h"
#include "tests/unit/tools/commands/recovery/model_log.h"
#include "tests/unit/tools/commands/recovery/power_cuts.h"

namespace hayward::tools::recovery {
namespace {

struct LeaderState {
  ModelLog log;
  Offset high_watermark = log.end();
  Offset log_start{0};     // if it is above 0, a snapshot ends there
  Offset snapshot_end{0};  // of the newest snapshot
  std::string cluster_id = "model";
  bool tells_cluster_id = true;  // Java tells it only to users with the right ALTER
  std::size_t fetch_bytes = 1 << 20;
  int uncommitted_answers = 0;  // how many responses had records above the high watermark

  // Each time that a fetch has all committed records and was sent the others, the next of these steps happens. After
  // the last one, the leader denies all fetches, which ends `backup --follow`.
  std::optional<std::deque<std::function<void(LeaderState&)>>> script;

  void commit() { high_watermark = log.end(); }
  void take_snapshot() { snapshot_end = high_watermark; }
  void delete_old_records() { log_start = snapshot_end; }
};

// A leader on a local port that answers as Java's KafkaRaftClient does. Unlike Hayward's, it also sends observers the
// records above its high watermark, which the next leader may replace.
class JavaLeader {
 public:
  JavaLeader();
  ~JavaLeader();
  JavaLeader(const JavaLeader&) = delete;
  JavaLeader& operator=(const JavaLeader&) = delete;

  std::string address() const { return "127.0.0.1:" + std::to_string(port_.number()); }
  void change(const std::function<void(LeaderState&)>& change);
  LeaderState state();

 private:
  void serve();
  bool answer_one(int fd);
  Buffer answer(Bytes frame);
  messages::FetchResponse::PartitionData fetch(const messages::FetchRequest::FetchPartition& asked, Arena& arena);

  ReservedPort port_;
  std::mutex mutex_;
  LeaderState state_;
  std::thread thread_;
};

using messages::ApiKey;

template <class Response>
Buffer response_frame(const messages::RequestHeader& header, const Response& response) {
  const bool has_tags = header.request_api_key != static_cast<std::int16_t>(ApiKey::api_versions);
  const std::size_t header_bytes = has_tags ? 9 : 8;
  Buffer frame(header_bytes + encoded_size(response, header.request_api_version));
  Writer writer(frame);
  writer.write_i32(static_cast<std::int32_t>(frame.size() - 4));
  writer.write_i32(header.correlation_id);
  if (has_tags) writer.write_uvarint(0);
  encode(writer, response, header.request_api_version);
  return frame;
}

messages::ApiVersionsResponse java_versions(Arena& arena) {
  messages::ApiVersionsResponse response;
  for (const ApiKey key : {ApiKey::fetch, ApiKey::fetch_snapshot, ApiKey::describe_quorum, ApiKey::describe_cluster,
                           ApiKey::broker_heartbeat})
    response.api_keys.push_back(arena, {static_cast<std::int16_t>(key), 0, 17});
  return response;
}

messages::DescribeQuorumResponse quorum_of(const LeaderState& state, Arena& arena) {
  messages::DescribeQuorumResponse response;
  auto& partition = response.topics.push_back(arena).partitions.push_back(arena);
  partition.leader_id = model_voter;
  partition.leader_epoch = state.log.epoch();
  partition.high_watermark = state.high_watermark;
  partition.current_voters.push_back(arena, {model_voter, {}, state.log.end()});
  return response;
}

messages::DescribeClusterResponse cluster_of(const LeaderState& state) {
  messages::DescribeClusterResponse response;
  if (state.tells_cluster_id) response.cluster_id = state.cluster_id;
  else response.error_code = ErrorCode::cluster_authorization_failed;
  return response;
}

messages::FetchSnapshotResponse part_of_snapshot(const LeaderState& state,
                                                 const messages::FetchSnapshotRequest& request, Arena& arena) {
  const auto& asked = request.topics[0].partitions[0];
  const std::string whole = state.log.snapshot(asked.snapshot_id.end_offset);
  messages::FetchSnapshotResponse response;
  auto& part = response.topics.push_back(arena).partitions.push_back(arena);
  part.size = std::ssize(whole);
  part.position = asked.position;
  part.unaligned_records =
      as_bytes(arena.copy(whole.substr(static_cast<std::size_t>(asked.position), state.fetch_bytes)));
  return response;
}

bool receive_all(int fd, Buffer& buffer) {
  return ::recv(fd, buffer.data(), buffer.size(), MSG_WAITALL) == std::ssize(buffer);
}

JavaLeader::JavaLeader() {
  HAYWARD_ASSERT(::listen(port_.fd(), 16) == 0, "the port is reserved");
  thread_ = std::thread([this] { serve(); });
}

JavaLeader::~JavaLeader() {
  ::shutdown(port_.fd(), SHUT_RDWR);
  thread_.join();
}

void JavaLeader::change(const std::function<void(LeaderState&)>& change) {
  const std::scoped_lock lock(mutex_);
  change(state_);
}

LeaderState JavaLeader::state() {
  const std::scoped_lock lock(mutex_);
  return state_;
}

void JavaLeader::serve() {
  std::vector<pollfd> sockets{{port_.fd(), POLLIN, 0}};
  while (::poll(sockets.data(), sockets.size(), -1) < 0 || (sockets[0].revents & POLLHUP) == 0) {
    std::erase_if(sockets, [this](const pollfd& socket) {
      return socket.fd != port_.fd() && socket.revents != 0 && !answer_one(socket.fd);
    });
    if (sockets[0].revents != 0) sockets.push_back({::accept4(port_.fd(), nullptr, nullptr, SOCK_CLOEXEC), POLLIN, 0});
  }
  for (std::size_t i = 1; i < sockets.size(); ++i) ::close(sockets[i].fd);
}

// Closes the connection and returns false if the client has gone.
bool JavaLeader::answer_one(int fd) {
  if (Buffer size(4); receive_all(fd, size)) {
    if (Buffer frame(static_cast<std::size_t>(Reader(size).read_i32())); receive_all(fd, frame)) {
      const Buffer response = answer(frame);
      if (::send(fd, response.data(), response.size(), MSG_NOSIGNAL) == std::ssize(response)) return true;
    }
  }
  ::close(fd);
  return false;
}

Buffer JavaLeader::answer(Bytes frame) {
  const std::scoped_lock lock(mutex_);
  Arena arena;
  Reader reader(frame);
  const auto read = [&](auto message, std::int16_t version) {
    HAYWARD_ASSERT(decode(reader, version, arena, message), "the tools send valid requests");
    return message;
  };
  const auto header = read(messages::RequestHeader{}, 2);
  const auto key = static_cast<ApiKey>(header.request_api_key);
  if (key == ApiKey::api_versions) return response_frame(header, java_versions(arena));
  if (key == ApiKey::describe_quorum) return response_frame(header, quorum_of(state_, arena));
  if (key == ApiKey::describe_cluster) return response_frame(header, cluster_of(state_));
  if (key == ApiKey::fetch_snapshot) {
    const auto request = read(messages::FetchSnapshotRequest{}, header.request_api_version);
    return response_frame(header, part_of_snapshot(state_, request, arena));
  }
  const auto request = read(messages::FetchRequest{}, header.request_api_version);
  messages::FetchResponse response;
  if (request.cluster_id && *request.cluster_id != state_.cluster_id)
    response.error_code = ErrorCode::inconsistent_cluster_id;
  else response.responses.push_back(arena).partitions.push_back(arena, fetch(request.topics[0].partitions[0], arena));
  return response_frame(header, response);
}

messages::FetchResponse::PartitionData JavaLeader::fetch(const messages::FetchRequest::FetchPartition& asked,
                                                         Arena& arena) {
  const ModelLog& log = state_.log;
  const Offset offset = asked.fetch_offset, start = state_.log_start;
  const Epoch epoch = asked.last_fetched_epoch;
  messages::FetchResponse::PartitionData data;
  if (asked.current_leader_epoch != log.epoch()) {
    data.error_code = ErrorCode::fenced_leader_epoch;
    return data;
  }
  data.high_watermark = state_.high_watermark;
  data.log_start_offset = start;
  const Epoch first_epoch = start > Offset{0} ? log.snapshot_id(start).epoch : Epoch{0};
  const bool is_too_old = offset < start || epoch < first_epoch || (offset == start && epoch != first_epoch);
  if (state_.snapshot_end > Offset{0} && (offset == Offset{0} || is_too_old)) {
    data.snapshot_id = {state_.snapshot_end, log.snapshot_id(state_.snapshot_end).epoch};
    return data;
  }
  messages::FetchResponse::EpochEndOffset known;
  for (const ModelLog::Batch& batch : log.batches())
    if (batch.epoch <= epoch) known = {batch.epoch, batch.end};
  if (offset > Offset{0} && (known.epoch != epoch || known.end_offset < offset)) {
    data.diverging_epoch = known;
    return data;
  }
  // The limit can cut a batch in two.
  const std::string records = log.bytes(offset, log.end()).substr(0, state_.fetch_bytes);
  data.records = as_bytes(arena.copy(records));
  if (records.size() > log.bytes(offset, state_.high_watermark).size()) ++state_.uncommitted_answers;
  if (!state_.script || offset < state_.high_watermark) return data;
  if (state_.script->empty()) {
    data.error_code = ErrorCode::cluster_authorization_failed;
    return data;
  }
  state_.script->front()(state_);
  state_.script->pop_front();
  return data;
}

class BackupTest : public testing::Test {
 protected:
  BackupTest() {
    fs::create_directory(disk);
    options.directory = directory;
    options.search.servers = leader.address();
    options.search.timeout_ms = 60000;
    options.quiet = true;
  }
  ~BackupTest() override {
    for (const int number : {SIGTERM, SIGINT}) std::signal(number, SIG_DFL);
  }

  std::string run() {
    return stop_of([this] { back_up(options); });
  }
  void follow(const std::deque<std::function<void(LeaderState&)>>& script) {
    leader.change([&](LeaderState& state) { state.script = script; });
    options.follow = true;
    const std::string stop = run();
    EXPECT_TRUE(stop.contains("CLUSTER_AUTHORIZATION_FAILED")) << stop;
  }
  void commit_topics(int count) {
    leader.change([&](LeaderState& state) { state.high_watermark = state.log.add_topics(count).end(); });
  }
  Copy stored() const { return read_log(directory / log::partition_directory_name); }
  void expect_all_committed_records() {
    const LeaderState state = leader.state();
    const Copy copy = read_copy(directory);
    EXPECT_EQ(copy.end, state.high_watermark);
    EXPECT_TRUE(state.log.agrees_with(copy));
  }

  // `recover` must be able to use what is left as it is, because the same power cut may have ended the quorum.
  void expect_usable_after_cut(Offset before, const ModelLog& log) {
    Copy copy;
    ASSERT_EQ(stop_of([&] { copy = stored(); }), "");
    EXPECT_GE(copy.end, before);
    EXPECT_FALSE(copy.torn);
    EXPECT_TRUE(log.agrees_with(copy));
    if (copy.end == Offset{0}) return;
    EXPECT_EQ(stop_of([&] { const Metadata replayed(read_copy(directory)); }), "");
  }

  // Brings the backup up to date, with power cuts at each step.
  void check_power_cuts() {
    const Files start = read_files_in(disk);
    const Offset before = stored().end;
    const ModelLog log = leader.state().log;
    std::set<Files> left;
    for (const std::uint64_t seed : sim::Seeds::scaled(1)) {
      put_files(disk, start);
      left.merge(PowerCuts(disk, seed).during([&] { EXPECT_EQ(run(), ""); }));
    }
    EXPECT_GT(left.size(), 10U);
    for (const Files& files : left) {
      put_files(disk, files);
      expect_usable_after_cut(before, log);
      ASSERT_EQ(run(), "");
      expect_all_committed_records();
      if (HasFailure()) return;
    }
    check_success_is_durable(start);
  }

  // A killed command leaves changes that the next one can see, although they are not on the disk yet.
  void check_success_is_durable(const Files& start) {
    bool was_killed = true;
    for (int sync = 1; was_killed && !HasFailure(); ++sync) {
      SCOPED_TRACE("killed before sync " + std::to_string(sync));
      put_files(disk, start);
      PowerCuts cuts(disk, 1);
      was_killed = cuts.kill_before_sync(sync, [&] { back_up(options); });
      cuts.kill_before_sync(INT32_MAX, [&] { back_up(options); });
      for (const Files& files : cuts.now()) {
        put_files(disk, files);
        expect_all_committed_records();
      }
    }
  }

  const TemporaryFolder temporary;
  const fs::path disk = temporary.path_of("disk"), directory = disk / "new/backup";
  JavaLeader leader;
  BackupOptions options;
};

TEST_F(BackupTest, KeepsNoRecordThatTheNextLeaderReplaces) {
  leader.change([](LeaderState& state) { state.log.add_topics(3); });
  follow({[](LeaderState& state) { state.high_watermark = Offset{state.high_watermark.value + 1}; },
          [](LeaderState& state) { state.log.elect(state.high_watermark).add_topics(4); },
          [](LeaderState& state) { state.commit(); }, [](LeaderState& state) { state.log.add_topics(1); }});
  expect_all_committed_records();
  EXPECT_GE(leader.state().uncommitted_answers, 3);
}

TEST_F(BackupTest, HasExactlyTheCommittedRecordsOfRandomLeaders) {
  for (const std::uint64_t seed : sim::Seeds::scaled(10)) {
    Prng prng(seed);
    fs::remove_all(directory);
    leader.change([&](LeaderState& state) { (state = {}).fetch_bytes = 250 + prng.below(1000); });
    options.segment_bytes = 1 + static_cast<std::int64_t>(prng.below(2000));
    for (int round = 0; round < 20 && !HasFailure(); ++round) {
      leader.change([&](LeaderState& state) {
        const auto uncommitted_offset = [&] {
          const auto count = static_cast<std::uint64_t>(state.log.end().value - state.high_watermark.value);
          return Offset{state.high_watermark.value + static_cast<std::int64_t>(prng.below(count + 1))};
        };
        if (prng.chance(1, 3)) state.log.elect(uncommitted_offset());
        state.log.add_topics(static_cast<int>(prng.below(6)));
        state.high_watermark = uncommitted_offset();
        if (prng.chance(1, 4)) state.take_snapshot();
        if (prng.chance(1, 3)) state.delete_old_records();
      });
      ASSERT_EQ(run(), "");
      expect_all_committed_records();
    }
  }
}

TEST_F(BackupTest, FollowsFromANewDirectoryAfterItFellBehindTheRetention) {
  options.segment_bytes = 1;
  const auto take_snapshot = [](LeaderState& state) {
    state.high_watermark = state.log.add_topics(2).end();
    state.take_snapshot();
  };
  const auto delete_unfetched_records = [&](LeaderState& state) {
    take_snapshot(state);
    state.delete_old_records();
  };
  follow({take_snapshot, delete_unfetched_records, take_snapshot});
  expect_all_committed_records();
  EXPECT_TRUE(leader.state().log.agrees_with(read_copy(directory / "replaced.1")));
}

TEST_F(BackupTest, StaysAsItIsIfTheLeaderLacksCommittedRecords) {
  commit_topics(3);
  ASSERT_EQ(run(), "");
  const Files before = read_files_in(disk);
  leader.change([](LeaderState& state) { state.log.elect(Offset{state.log.end().value - 1}); });
  commit_topics(3);
  EXPECT_TRUE(run().contains("different histories"));
  EXPECT_EQ(read_files_in(disk), before);
}

TEST_F(BackupTest, ATemporaryCopyNeedsNoSyncForEachFetch) {
  options.is_temporary = true;
  leader.change([](LeaderState& state) { state.fetch_bytes = 250; });
  for (int run = 0; run < 2; ++run) {  // the second run continues the copy, as `status --watch` does
    commit_topics(200);
    EXPECT_FALSE(PowerCuts(disk, 1).kill_before_sync(30, [&] { back_up(options); }));
    expect_all_committed_records();
  }
  Files damaged = read_files_in(directory);
  std::string& segment = damaged.at("__cluster_metadata-0/00000000000000000000.log");
  segment[segment.size() * 3 / 4] ^= 1;
  put_files(directory, damaged);
  EXPECT_TRUE(stop_of([&] { read_copy(directory); }).contains("is damaged"));
}

TEST_F(BackupTest, RefusesDamageBeforeTheFlushMark) {
  commit_topics(20);
  ASSERT_EQ(run(), "");
  const Files intact = read_files_in(directory);
  const std::string name = "__cluster_metadata-0/00000000000000000000.log";
  for (const std::size_t position : {std::size_t{100}, intact.at(name).size() - 1}) {
    Files damaged = intact;
    damaged.at(name)[position] ^= 1;
    put_files(directory, damaged);
    EXPECT_TRUE(run().contains("is damaged"));
    EXPECT_EQ(read_files_in(directory), damaged);
  }
}

TEST_F(BackupTest, CopiesAClusterWithAnEmptyId) {
  leader.change([](LeaderState& state) { state.cluster_id.clear(); });
  ASSERT_EQ(run(), "");
  commit_topics(1);
  ASSERT_EQ(run(), "");
  expect_all_committed_records();
  leader.change([](LeaderState& state) { state.cluster_id = "other"; });
  EXPECT_TRUE(run().contains("expected the cluster id \"\", found other"));
}

TEST_F(BackupTest, AnIdThatIsNotToldIsNotEmpty) {
  leader.change([](LeaderState& state) {
    state.cluster_id.clear();
    state.tells_cluster_id = false;
  });
  options.has_cluster_id = true;
  ASSERT_EQ(run(), "");
  fs::remove_all(directory);
  leader.change([](LeaderState& state) { state.cluster_id = "hidden"; });
  EXPECT_TRUE(run().contains("found a leader with another"));
}

TEST_F(BackupTest, PowerCutInANewBackup) {
  commit_topics(25);
  leader.change([](LeaderState& state) { state.fetch_bytes = 1600; });
  check_power_cuts();
}

TEST_F(BackupTest, PowerCutWhileItAppendsANewEpoch) {
  ASSERT_EQ(run(), "");
  leader.change([](LeaderState& state) { state.log.elect(); });
  commit_topics(25);
  check_power_cuts();
}

TEST_F(BackupTest, PowerCutWhileASnapshotReplacesOldSegments) {
  options.segment_bytes = 1;
  for (int segment = 0; segment < 3; ++segment) {
    commit_topics(2);
    ASSERT_EQ(run(), "");
  }
  commit_topics(15);
  leader.change([](LeaderState& state) { state.take_snapshot(); });
  check_power_cuts();
  EXPECT_EQ(stored().snapshot_end(), stored().end);
}

TEST_F(BackupTest, PowerCutWhileItStartsAgainFromASnapshot) {
  ASSERT_EQ(run(), "");
  commit_topics(10);
  leader.change([](LeaderState& state) {
    state.take_snapshot();
    state.delete_old_records();
  });
  commit_topics(15);
  check_power_cuts();
  EXPECT_TRUE(fs::exists(directory / "replaced.1"));
}

}  // namespace
}  // namespace hayward::tools::recovery
