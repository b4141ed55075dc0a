#include "tests/unit/tools/commands/recovery/model_log.h"

#include <algorithm>

#include "engine/core/raft/voters/voters_record.h"
#include "log/io/names.h"
#include "schemas/batch/control.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/register_broker_record.h"
#include "schemas/records/topic_record.h"

namespace hayward::tools::recovery {
namespace {

constexpr std::int64_t model_time_ms = 1'750'000'000'000;

void add_voters(BatchBuilder& batch) {
  const std::vector<core::Voter> voters{{model_voter, DirectoryId{Uuid{7, 7}}, {{"CONTROLLER", "127.0.0.1", 9093}}}};
  Arena arena;
  add_control(batch, core::raft::to_record(voters, arena));
}

}  // namespace

ModelLog::ModelLog() {
  BatchBuilder first(Offset{0}, Epoch{1}, model_time_ms, BatchKind::control);
  add_control(first, records::LeaderChangeMessage{});
  add_voters(first);
  append(first, Epoch{1});
  BatchBuilder second(end(), epoch(), model_time_ms);
  second.add(records::FeatureLevelRecord{"metadata.version", 25}, 0);
  for (const std::int32_t id : {1, 2}) {
    records::RegisterBrokerRecord broker;
    broker.broker_id = NodeId{id};
    broker.broker_epoch = BrokerEpoch{second.next_offset().value};
    second.add(broker, 3);
  }
  append(second, epoch());
}

void ModelLog::append(BatchBuilder& batch, Epoch epoch) {
  const Offset base = batches_.empty() ? Offset{0} : end(), next = batch.next_offset();
  batches_.push_back({base, next, epoch, batch.finish()});
}

ModelLog& ModelLog::elect(std::optional<Offset> kept) {
  const Epoch next{epoch().value + 1};
  std::erase_if(batches_, [&](const Batch& batch) { return kept && batch.end > *kept; });
  BatchBuilder batch(end(), next, model_time_ms + next.value, BatchKind::control);
  add_control(batch, records::LeaderChangeMessage{});
  append(batch, next);
  return *this;
}

ModelLog& ModelLog::add_topics(int count, std::int64_t later_ms) {
  for (int added = 0; added < count; ++added) {
    const std::string name = "topic-" + std::to_string(++topics_);
    BatchBuilder batch(end(), epoch(), model_time_ms + later_ms);
    batch.add(records::TopicRecord{name, TopicId{Uuid{1, static_cast<std::uint64_t>(topics_)}}}, 0);
    append(batch, epoch());
  }
  return *this;
}

std::string ModelLog::bytes(Offset from, Offset to) const {
  std::string all;
  for (const Batch& batch : batches_)
    if (batch.end > from && batch.base < to) all += as_text(batch.bytes);
  return all;
}

core::SnapshotId ModelLog::snapshot_id(Offset end) const {
  return {end, std::ranges::lower_bound(batches_, end, {}, &Batch::end)->epoch};
}

std::string ModelLog::snapshot(Offset end) const {
  const Epoch epoch = snapshot_id(end).epoch;
  BatchBuilder header(Offset{0}, epoch, model_time_ms, BatchKind::control);
  add_control(header, records::SnapshotHeaderRecord{});
  add_voters(header);
  BatchBuilder body(header.next_offset(), epoch, model_time_ms);
  for (const Batch& batch : batches_) {
    const BatchHeader parsed = check_batch(batch.bytes).value();
    if (batch.end > end || parsed.is_control()) continue;
    RecordIterator iterator(parsed, batch.bytes);
    while (const auto record = iterator.next()) body.add(std::nullopt, record->value.value());
  }
  BatchBuilder footer(body.next_offset(), epoch, model_time_ms, BatchKind::control);
  add_control(footer, records::SnapshotFooterRecord{});
  std::string all;
  for (BatchBuilder* batch : {&header, &body, &footer}) all += as_text(batch->finish());
  return all;
}

void ModelLog::write(const fs::path& directory, NodeId node, const std::string& cluster_id) const {
  const fs::path folder = directory / log::partition_directory_name;
  fs::create_directories(folder);
  const log::MetaProperties meta{1, cluster_id, node, DirectoryId{Uuid{7, 7}}};
  write_whole(directory / log::meta_properties_name, as_bytes(log::render_meta_properties(meta)));
  write_whole(folder / log::segment_file_name(Offset{0}, log::log_suffix), as_bytes(bytes(Offset{0}, end())));
}

bool ModelLog::agrees_with(const Copy& copy) const {
  if (copy.snapshot && read_whole(copy.path_of(*copy.snapshot)) != snapshot(copy.snapshot->end)) return false;
  std::string stored;
  for (const Segment& segment : copy.segments)
    stored += read_whole(segment.path).value().substr(0, static_cast<std::size_t>(segment.size));
  return copy.segments.empty() || stored.starts_with(bytes(copy.segments.front().base, copy.end));
}

}  // namespace hayward::tools::recovery
