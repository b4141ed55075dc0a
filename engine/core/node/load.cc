// See load.h.
#include "engine/core/node/load.h"

#include <utility>
#include <variant>

#include "engine/core/image/features.h"
#include "engine/core/node/bootstrap.h"
#include "engine/core/node/unversioned_log.h"
#include "engine/core/raft/state/control_records.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/batch/control.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/frame.h"

namespace hayward::core {
namespace {

using Result = std::expected<void, std::string>;

std::string at(Offset offset) { return " at offset " + std::to_string(offset.value); }

std::string fault(std::string_view where, Offset offset, BatchError error) {
  return std::string(where) + at(offset) + ": expected a valid record batch, found " + std::string(name(error));
}

// Stores the new voters or the new kraft.version, which are valid from offset `key` on. For a record in the log, `key`
// is its own offset. For a record in a snapshot, `key` is the last offset of the snapshot.
Result load_control(NodeState& node, const ControlRecord& record, Offset key, Offset offset) {
  if (const auto* version = std::get_if<records::KRaftVersionRecord>(&record)) {
    if (version->kraft_version < 0 || version->kraft_version > raft::max_kraft_version) {
      return std::unexpected("record KRaftVersionRecord" + at(offset) + ": expected kraft.version 0 or 1, found " +
                             std::to_string(version->kraft_version));
    }
    if (!node.raft.voters.add_kraft_version(key, version->kraft_version)) {
      return std::unexpected("record KRaftVersionRecord" + at(offset) +
                             ": expected only one such record in a snapshot, found a second one");
    }
  } else if (const auto* voters = std::get_if<records::VotersRecord>(&record)) {
    if (!node.raft.voters.add_voters(key, raft::from_record(*voters))) {
      return std::unexpected("record VotersRecord" + at(offset) +
                             ": expected only one such record in a snapshot, found a second one");
    }
  }
  return {};
}

template <class LoadControl, class LoadData>
Result for_each_record(NodeState& node, std::string_view where, const BatchHeader& header, Bytes batch,
                       LoadControl&& load_control_record, LoadData&& load_data_record) {
  RecordIterator records(header, batch);
  while (const auto record = records.next()) {
    if (header.is_control()) {
      const auto control = decode_control(*record, node.arena);
      if (!control) return std::unexpected(fault(where, record->offset, control.error()));
      if (Result loaded = load_control_record(*control, record->offset); !loaded) return loaded;
      node.arena.reset();
    } else {
      if (!record->value)
        return std::unexpected(std::string(where) + at(record->offset) + ": expected a value, found null");
      if (Result loaded = load_data_record(*record->value, record->offset); !loaded) return loaded;
    }
  }
  if (records.error()) return std::unexpected(fault(where, header.base_offset, *records.error()));
  return {};
}

// Uncommitted records are replayed later, when they are committed. But if one of them contains an unsupported feature
// level, the node must not start, because it would fail later anyway.
Result check_feature(const NodeState& node, Bytes value, Offset offset) {
  const auto frame = records::parse_frame(value);
  if (!frame || frame->type != records::RecordType::feature_level) return {};
  Arena arena;
  const auto record = records::decode_body<records::FeatureLevelRecord>(*frame, arena);
  if (!record) return {};
  const auto fault = unsupported_level(record->name, record->feature_level, node.config.unstable_feature_versions);
  if (!fault) return {};
  return std::unexpected(ReplayError{offset, "FeatureLevelRecord", fault->expected, fault->found}.to_string());
}

std::string to_text(const raft::VoterSet& voters) {
  std::string text = "[";
  for (const Voter& voter : voters.all()) {
    if (text.size() > 1) text += ", ";
    text += std::to_string(voter.id.value);
    if (!voter.directory.is_zero()) text += " in directory " + voter.directory.to_string();
  }
  return text + "]";
}

}  // namespace

Result load_snapshot_batch(NodeState& node, Bytes batch) {
  const auto header = parse_batch_header(batch);
  if (!header) return std::unexpected(fault("snapshot batch", no_offset, header.error()));
  const SnapshotId id = node.raft.log.snapshots().empty() ? bootstrap_snapshot : node.raft.log.snapshots().back().id;
  const Offset last{id.end.value - 1};
  node.load_position = node.image_end = node.raft.committed = node.applied_commit = id.end;
  node.raft.voters.note_committed(id.end);
  node.image.set_committed(last);  // a snapshot contains only committed records
  const auto load_data = [&](Bytes value, Offset offset) -> Result {
    if (id == bootstrap_snapshot) {
      if (node.config.bootstrap_records.empty()) node.bootstrap_records.emplace_back(value.begin(), value.end());
      return {};
    }
    node.migration.follow(value);
    node.loaded_migration = node.migration;
    if (auto replayed = node.image.replay(value, last, ReplaySource::snapshot); !replayed) {
      return std::unexpected("snapshot, its own offset " + std::to_string(offset.value) + ": " +
                             replayed.error().to_string());
    }
    return {};
  };
  const auto load_control_record = [&](const ControlRecord& record, Offset offset) -> Result {
    if (const auto* snapshot_header = std::get_if<records::SnapshotHeaderRecord>(&record)) {
      node.note_timestamp(last, snapshot_header->last_contained_log_timestamp);
    }
    return load_control(node, record, last, offset);
  };
  return for_each_record(node, "snapshot batch", *header, batch, load_control_record, load_data);
}

Result load_log_batch(NodeState& node, Bytes batch) {
  const auto header = parse_batch_header(batch);
  if (!header) return std::unexpected(fault("log batch", node.load_position, header.error()));
  if (node.load_position == no_offset) node.load_position = node.raft.log.start();
  if (header->base_offset != node.load_position) {
    return std::unexpected("log batch: expected base offset " + std::to_string(node.load_position.value) + ", found " +
                           std::to_string(header->base_offset.value));
  }
  // If this node is the only voter, all records on stable storage are committed. Otherwise the batch waits until it is
  // known to be committed.
  const bool committed = node.raft.uncommitted.batches().empty() && node.raft.quorum.is_only_voter();
  if (committed) node.image.set_committed(header->last_offset());
  const auto load_data = [&](Bytes value, Offset offset) -> Result {
    node.loaded_migration.follow(value);
    if (!committed) return check_feature(node, value, offset);
    node.migration = node.loaded_migration;
    if (auto replayed = node.image.replay(value, offset); !replayed)
      return std::unexpected(replayed.error().to_string());
    return {};
  };
  const auto load_control_record = [&](const ControlRecord& record, Offset offset) -> Result {
    if (committed) node.image.advance(offset);
    return load_control(node, record, offset, offset);
  };
  if (Result loaded = for_each_record(node, "log batch", *header, batch, load_control_record, load_data); !loaded) {
    return loaded;
  }
  node.load_position = Offset{header->last_offset().value + 1};
  if (!committed) {
    node.raft.uncommitted.add(raft::copy_of(*header, batch));  // replayed after its commit
    return {};
  }
  node.image_end = node.raft.committed = node.applied_commit = node.load_position;
  node.raft.voters.note_committed(node.raft.committed);
  node.note_timestamp(header->last_offset(), header->max_timestamp_ms);
  node.snapshots.writer.appended(batch.size());
  return {};
}

std::optional<std::string> why_not_startable(const NodeState& node) {
  const Offset loaded = node.load_position == no_offset ? node.raft.log.start() : node.load_position;
  if (loaded != node.raft.log.end()) {
    return "expected the log to be loaded up to offset " + std::to_string(node.raft.log.end().value) + ", found " +
           std::to_string(loaded.value);
  }
  if (loaded.value > raft::max_log_end) {
    return "expected a log that ends at offset " + std::to_string(raft::max_log_end) + " or before, found " +
           std::to_string(loaded.value);
  }
  const raft::VoterSet& voters = node.raft.voters.last();
  if (voters.size() == 0 && node.config.bootstrap_servers.empty()) {
    return "no voters are known: expected controller.quorum.voters, or a directory that was formatted with a voter set";
  }
  // A node that is not a voter must fetch the log from another node. There is no other node if the only voter has the
  // id of this node, but a different directory id.
  const bool alone = voters.size() == 1 && voters.find(node.config.node_id) != nullptr;
  if (!voters.has(node.raft.quorum.self()) && alone) {
    return "node " + std::to_string(node.config.node_id.value) + " in directory " +
           node.config.directory_id.to_string() + " is not in the voter set " + to_text(voters);
  }
  const bool empty = node.raft.log.end() == Offset{0} && node.raft.log.latest_snapshot() == nullptr;
  if (empty && node.raft.quorum.is_voter()) {
    const auto bootstrap = make_bootstrap(node.config, node.bootstrap_records);
    if (!bootstrap) return "the records for an empty log: " + bootstrap.error();
  }
  if (node.loaded_migration.is_unfinished()) return unfinished_migration;
  return refuse_unversioned_log(node);
}

}  // namespace hayward::core
