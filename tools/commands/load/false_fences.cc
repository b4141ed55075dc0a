// See false_fences.h.
#include "tools/commands/load/false_fences.h"

#include <algorithm>
#include <optional>

#include "schemas/batch/batch_reader.h"
#include "schemas/records/broker_registration_change_record.h"
#include "schemas/records/frame.h"
#include "tools/lib/client/client.h"
#include "tools/lib/client/metadata_fetch.h"

namespace hayward::tools {
namespace {

// Applies the complete batches that begin before `end`. Returns the offset behind them, or `next` if there are none.
Offset apply_batches(FalseFences& fences, Bytes batches, Offset next, Offset end) {
  while (const auto header = parse_batch_header(batches)) {
    if (header->size() > batches.size() || header->base_offset >= end) break;
    RecordIterator records(*header, batches);
    while (const auto record = records.next()) {
      if (record->value && !header->is_control()) fences.apply(*record->value);
    }
    next = Offset{header->last_offset().value + 1};
    batches = batches.subspan(header->size());
  }
  return next;
}

}  // namespace

FalseFences::FalseFences(std::span<const Footprint::Life> lives) {
  for (const Footprint::Life& life : lives) lives_[{life.id, life.epoch}].killed = life.killed;
}

// All metadata versions of Kafka 4 fence with this record.
void FalseFences::apply(Bytes value) {
  const auto frame = records::parse_frame(value);
  if (!frame || frame->type != records::RecordType::broker_registration_change) return;
  arena_.reset();
  const auto change = records::decode_body<records::BrokerRegistrationChangeRecord>(*frame, arena_);
  if (change && change->fenced != 0) set_fenced(change->broker_id, change->broker_epoch, change->fenced > 0);
}

// The last fence of a killed broker is right. Earlier ones are not: a heartbeat has undone them, so it was alive.
void FalseFences::set_fenced(NodeId broker, BrokerEpoch epoch, bool fenced) {
  const auto life = lives_.find({broker, epoch});
  if (life == lives_.end() || std::exchange(life->second.fenced, fenced) == fenced) return;
  if (life->second.killed ? !fenced : fenced) ++count_;
}

std::expected<std::uint64_t, std::string> count_false_fences(const ControllerAccess& access,
                                                             const FoundController& controller,
                                                             std::span<const Footprint::Life> lives) {
  if (lives.empty()) return 0;
  auto client = Client::connect(controller.address, access.timeout_ms, access.security);
  if (!client) return std::unexpected(client.error().line);
  FalseFences fences(lives);
  // A broker's epoch is an offset at or shortly before its registration.
  Offset next{std::ranges::min(lives, {}, &Footprint::Life::epoch).epoch.value};
  std::optional<Offset> end;
  Epoch epoch{0};
  Arena arena;
  while (!end || next < *end) {
    arena.reset();
    auto request = metadata_fetch(epoch, next, epoch, arena);
    request.max_wait_ms = 0;
    const auto response = fetch_metadata(*client, request, controller.fetch_version);
    if (!response) return std::unexpected(response.error());
    if (!response->partition)
      return std::unexpected("expected the metadata log, found " + std::string(name(response->error_code)));
    const auto& partition = *response->partition;
    if (epoch == Epoch{0} && partition.current_leader.leader_epoch > epoch) {
      epoch = partition.current_leader.leader_epoch;
      continue;
    }
    if (partition.error_code != ErrorCode::none)
      return std::unexpected("expected the metadata log, found " + std::string(name(partition.error_code)));
    if (partition.snapshot_id.end_offset.value >= 0)
      return std::unexpected("the controller has already deleted a part of the metadata log of this run");
    if (!end) end = partition.high_watermark;
    const Offset before = std::exchange(next, apply_batches(fences, partition.records.value_or(Bytes{}), next, *end));
    if (next <= before) return std::unexpected("expected more records of the metadata log, found none");
  }
  return fences.count();
}

}  // namespace hayward::tools
