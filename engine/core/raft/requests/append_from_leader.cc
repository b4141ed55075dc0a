// See append_from_leader.h.
#include "engine/core/raft/requests/append_from_leader.h"

#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "engine/core/raft/state/context.h"
#include "engine/core/raft/state/control_records.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/batch/control.h"
#include "schemas/messages/fetch_request.h"

namespace hayward::core::raft {
namespace {

// Applies the voters and the kraft.version of a control batch. Returns an error text if the batch is invalid.
std::optional<std::string> apply_control(Context& context, const BatchHeader& header, Bytes batch) {
  RecordIterator records(header, batch);
  while (const auto record = records.next()) {
    const auto control = decode_control(*record, context.arena);
    if (!control) return std::string(name(control.error()));
    if (const auto* version = std::get_if<records::KRaftVersionRecord>(&*control)) {
      if (version->kraft_version < 0 || version->kraft_version > max_kraft_version) {
        return "kraft.version " + std::to_string(version->kraft_version);
      }
      if (!context.voters.add_kraft_version(record->offset, version->kraft_version))
        return "a KRaftVersion record that is out of order";
    } else if (const auto* voters = std::get_if<records::VotersRecord>(&*control)) {
      if (!context.voters.add_voters(record->offset, from_record(*voters)))
        return "a Voters record that is out of order";
    }
  }
  if (records.error()) return std::string(name(*records.error()));
  return std::nullopt;
}

// Returns the reason why this batch cannot be appended to the log, or nullopt if it can.
std::optional<std::string> find_fault(const Context& context, const std::expected<BatchHeader, BatchError>& header) {
  if (!header) return std::string(name(header.error()));
  if (header->base_offset != context.log.end()) return "base offset " + std::to_string(header->base_offset.value);
  if (header->last_offset().value >= max_log_end) return "last offset " + std::to_string(header->last_offset().value);
  if (header->is_compressed()) return "compressed records";
  if (header->epoch < context.log.last_epoch() || header->epoch > context.quorum.epoch()) {
    return "leader epoch " + std::to_string(header->epoch.value);
  }
  return std::nullopt;
}

void append(Context& context, BatchPtr batch) {
  context.out.push_back(Append{batch});
  batch_appended(context, std::move(batch));
}

}  // namespace

bool append_from_leader(Context& context, Bytes records) {
  bool any = false;
  while (!records.empty()) {
    const auto header = check_batch(records);
    if (!header && header.error() == BatchError::truncated && any) break;
    std::optional<std::string> fault = find_fault(context, header);
    if (!fault && header->is_control()) {
      fault = apply_control(context, *header, records);
      if (fault) context.voters.truncated(context.log.end());
    }
    if (fault) {
      const NodeId leader = context.quorum.leader();
      context.warn_about(leader, messages::FetchRequest::api_key,
                         name_of(leader) + " sent an invalid batch for offset " +
                             std::to_string(context.log.end().value) + ": " + *fault);
      return any;
    }
    append(context, copy_of(*header, records.first(header->size())));
    records = records.subspan(header->size());
    any = true;
  }
  return true;
}

}  // namespace hayward::core::raft
