// Tests that every record that a leader accepts can be read again, from the log and from a snapshot, and that a refused
// record changes nothing. The tests use random records of all types. Some of them are larger than Kafka can store.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "engine/core/node/append.h"
#include "engine/core/node/commit.h"
#include "engine/core/node/leadership.h"
#include "engine/core/raft/dispatch.h"
#include "engine/core/snapshots/snapshot_writer.h"
#include "log/io/batch_check.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/record_type.h"
#include "schemas/records/register_broker_record.h"
#include "schemas/records/topic_record.h"
#include "tests/conformance/codec.h"
#include "tests/node_machine/machine.h"

namespace hayward::core {
namespace {

constexpr Time now{{1'000'000'000}, 1'700'000'000'000};
constexpr int groups_per_seed = 250;
constexpr int groups_per_snapshot = 20;

// A quorum of one controller, which is the leader. All appended records are durable immediately.
class Leader {
 public:
  Leader() : state_(config(), LogState{}) {
    raft::Context context = state_.raft_context(now, out_);
    HAYWARD_ASSERT(raft::begin(context), "the first epoch begins");
    while (!state_.active) {
      HAYWARD_ASSERT(!state_.failed, "the leader starts");
      commit_all();
    }
  }

  // Appends the records and returns their batches. The result is empty if the leader refuses the records.
  std::vector<BatchPtr> append(std::span<const Buffer> frames) {
    out_.clear();
    const std::vector<Bytes> views(frames.begin(), frames.end());
    if (!append_frames(state_, views, now, out_)) {
      EXPECT_TRUE(out_.empty()) << "refused records must not have an effect";
      return {};
    }
    std::vector<BatchPtr> batches;
    for (const Effect& effect : out_) {
      if (const auto* append = std::get_if<Append>(&effect)) batches.push_back(append->batch);
    }
    commit_all();
    return batches;
  }

  Image& image() { return state_.image; }
  Offset log_end() const { return state_.raft.log.end(); }

 private:
  static NodeConfig config() {
    Machine machine({.format = Format::static_voters, .bootstrap_features = true});
    return machine.config;
  }

  // Carries out the effects of the last call, until all appended records are committed.
  void commit_all() {
    for (std::size_t i = 0; i < out_.size(); ++i) {
      if (const auto* persist = std::get_if<PersistQuorumState>(&out_[i])) state_.raft.quorum.persisted(persist->token);
    }
    raft::Context context = state_.raft_context(now, out_);
    raft::poll(context);
    apply_role_change(state_, now, out_);
    raft::flushed(context, state_.raft.log.end());
    process_commits(state_, now, out_);
  }

  NodeState state_;
  Effects out_;
};

// Reads a batch like a follower: checks that the batch is valid, and replays its records.
void load_batch(Bytes batch, Image& image, ReplaySource source, Offset snapshot_end) {
  const log::BatchCheck check = log::check_file_batch(batch, batch.size());
  ASSERT_EQ(check.outcome, log::BatchCheck::Outcome::valid)
      << "expected " << check.expected << ", found " << check.found;
  ASSERT_LE(batch.size(), max_batch_bytes) << "Kafka could not write this batch into its own snapshot";
  if (check.header.is_control()) return;
  RecordIterator records(check.header, batch);
  while (const auto record = records.next()) {
    const Offset offset = source == ReplaySource::snapshot ? snapshot_end : record->offset;
    const auto replayed = image.replay(*record->value, offset, source);
    ASSERT_TRUE(replayed.has_value()) << replayed.error().to_string();
  }
  ASSERT_FALSE(records.error().has_value());
}

void load_snapshot_of(Image& image, Image& into) {
  for (const Buffer& batch : write_snapshot(image, SnapshotMeta{.epoch = Epoch{1}, .voters = {}})) {
    ASSERT_NO_FATAL_FAILURE(load_batch(batch, into, ReplaySource::snapshot, image.last_offset()));
  }
  ASSERT_EQ(into.hash(), image.hash());
}

// Returns a record of this type with random content, in the form in which the log stores it.
Buffer random_record(conformance::Random& random, const conformance::Codec& codec, const records::RecordInfo& type) {
  Buffer body;
  codec.produce(random, type.max_version, body);
  Buffer frame(16);
  Writer writer(frame);
  writer.write_uvarint(records::frame_version);
  writer.write_uvarint(static_cast<std::uint64_t>(type.key));
  writer.write_uvarint(static_cast<std::uint64_t>(type.max_version));
  frame.resize(writer.written());
  frame.insert(frame.end(), body.begin(), body.end());
  random.arena().reset();
  return frame;
}

// Random members nearly always break the rules for a partition. A partition without leader, ISR and ELR keeps them.
template <class Record>
void remove_members(Buffer& frame) {
  const auto parsed = records::parse_frame(frame);
  if (!parsed || static_cast<std::int16_t>(parsed->type) != Record::api_key) return;
  Arena arena;
  auto record = records::decode_body<Record>(*parsed, arena);
  if (!record) return;
  record->leader = no_node;
  record->isr = record->eligible_leader_replicas = Array<NodeId>();
  Buffer changed;
  records::append_frame(changed, *record, Record::max_version);
  frame = std::move(changed);
}

// Records that create the brokers, topics and partitions to which the random records refer.
std::vector<Buffer> some_cluster() {
  std::vector<Buffer> frames;
  const auto add = [&](const auto& record) {
    records::append_frame(frames.emplace_back(), record, record.max_version);
  };
  for (std::int32_t id = 0; id < 5; ++id) {
    records::RegisterBrokerRecord record;
    record.broker_id = NodeId{id};
    record.broker_epoch = BrokerEpoch{1};
    add(record);
  }
  for (std::uint64_t id = 1; id <= 3; ++id) {
    const std::string name = "topic-" + std::to_string(id);
    add(records::TopicRecord{name, TopicId{Uuid{1, id}}});
    for (std::int32_t partition = 0; partition < 5; ++partition) {
      records::PartitionRecord record;
      record.partition_id = PartitionIndex{partition};
      record.topic_id = TopicId{Uuid{1, id}};
      add(record);
    }
  }
  return frames;
}

using Counts = std::map<std::string_view, int>;

// Chooses a random type of record. The leader refuses most random records of some types. So half of the calls choose a
// type of which no record has been accepted yet, if there is one.
const records::RecordInfo& choose_type(conformance::Random& random, const Counts& accepted) {
  if (random.below(2) == 0) {
    for (const records::RecordInfo& type : records::record_types) {
      if (!accepted.contains(type.name)) return type;
    }
  }
  return records::record_types[random.below(std::size(records::record_types))];
}

void append_random_records(std::uint64_t seed, Counts& accepted, Counts& refused) {
  conformance::Random random(seed, conformance::Values::related);
  Leader leader;
  ASSERT_FALSE(leader.append(some_cluster()).empty());
  Image follower;
  ASSERT_NO_FATAL_FAILURE(load_snapshot_of(leader.image(), follower));
  for (int i = 0; i < groups_per_seed; ++i) {
    std::vector<Buffer> frames;
    std::vector<std::string_view> names;
    for (std::uint64_t left = random.below(4) == 0 ? 3 : 1; left > 0; --left) {
      const records::RecordInfo& type = choose_type(random, accepted);
      const conformance::Codec* codec = conformance::find_codec(std::string(type.name) + "Record");
      ASSERT_NE(codec, nullptr) << type.name;
      frames.push_back(random_record(random, *codec, type));
      if (i % 4 != 0) {
        remove_members<records::PartitionRecord>(frames.back());
        remove_members<records::PartitionChangeRecord>(frames.back());
      }
      names.push_back(type.name);
    }
    SCOPED_TRACE(testing::PrintToString(names));
    const std::uint64_t before = leader.image().hash();
    const Offset end = leader.log_end();
    const std::vector<BatchPtr> batches = leader.append(frames);
    for (const std::string_view name : names) ++(batches.empty() ? refused : accepted)[name];
    if (batches.empty()) {
      ASSERT_EQ(leader.image().hash(), before);
      ASSERT_EQ(leader.log_end(), end);
      continue;
    }
    for (const BatchPtr& batch : batches) {
      ASSERT_NO_FATAL_FAILURE(load_batch(batch->bytes, follower, ReplaySource::log, no_offset));
    }
    ASSERT_EQ(follower.hash(), leader.image().hash());
    if (i % groups_per_snapshot == 0 && !leader.image().in_transaction()) {
      Image loaded;
      ASSERT_NO_FATAL_FAILURE(load_snapshot_of(leader.image(), loaded));
    }
  }
}

TEST(AcceptedRecords, EveryAcceptedRecordCanBeReadAgain) {  // C21
  Counts accepted;
  Counts refused;
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    ASSERT_NO_FATAL_FAILURE(append_random_records(seed, accepted, refused));
  }
  for (const records::RecordInfo& type : records::record_types) {
    EXPECT_GT(accepted[type.name], 0) << type.name << ", refused " << refused[type.name] << " times";
  }
}

}  // namespace
}  // namespace hayward::core
