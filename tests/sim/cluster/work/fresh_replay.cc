#include "tests/sim/cluster/work/fresh_replay.h"

#include "schemas/batch/batch_reader.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/register_broker_record.h"
#include "tests/sim/cluster/coverage.h"

namespace hayward::sim {
namespace {

template <class Record>
PartitionKey partition_in(const records::Frame& frame) {
  Arena arena;
  const Record record = records::decode_body<Record>(frame, arena).value_or(Record{});
  return {record.topic_id, record.partition_id};
}

}  // namespace

bool FreshReplay::apply(const EncodedBatch& batch) {
  const bool has_begun = image_.features().metadata_version().has_value() && !image_.in_transaction();
  bool has_changed = false;
  image_.set_committed(batch.last);
  RecordIterator records(*parse_batch_header(batch.bytes), batch.bytes);
  while (const auto record = batch.control ? std::nullopt : records.next()) {
    const Bytes value = record->value.value_or(Bytes{});
    const auto frame = records::parse_frame(value);
    if (!frame) judge_.report("C21: a committed record cannot be read");
    if (!frame || frame->type == records::RecordType::no_op) continue;
    has_changed = true;
    apply_record(*frame, value, record->offset);
  }
  image_.advance(batch.last);
  if (!has_changed) return false;
  // A new leader would have to abort the transaction, and Java's brokers can apply the records of an aborted one.
  if (has_begun && image_.in_transaction()) judge_.report("C16: only a part of a transaction is committed");
  if (const auto broken = core::check(image_)) judge_.report(*broken);
  return true;
}

void FreshReplay::apply_record(const records::Frame& frame, Bytes value, Offset offset) {
  using records::RecordType;
  story_.count(name_in_tally(frame.type));
  if (applying) applying(frame);
  std::optional<PartitionKey> key;
  if (frame.type == RecordType::partition) key = partition_in<records::PartitionRecord>(frame);
  if (frame.type == RecordType::partition_change) key = partition_in<records::PartitionChangeRecord>(frame);
  std::optional<core::Partition> before;
  if (key && partition(*key) != nullptr) before = *partition(*key);
  if (const auto replayed = image_.replay(value, offset); !replayed)
    return judge_.report("C21: a committed record cannot be replayed: " + replayed.error().to_string());
  if (key) changed(*key, before ? &*before : nullptr, *partition(*key));
  if (frame.type != RecordType::register_broker) return;
  Arena arena;
  registered(*image_.cluster().broker(records::decode_body<records::RegisterBrokerRecord>(frame, arena)->broker_id));
}

}  // namespace hayward::sim
