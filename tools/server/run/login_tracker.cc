#include "tools/server/run/login_tracker.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "engine/core/image/image.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/records/frame.h"
#include "schemas/records/remove_user_scram_credential_record.h"
#include "schemas/records/user_scram_credential_record.h"

namespace hayward::tools {
namespace {

Buffer copy_of(Bytes bytes) { return {bytes.begin(), bytes.end()}; }

// Whether a record of this type can change logins. This includes the end of a transaction, because the changes in a
// transaction become valid only at its end.
bool concerns_logins(records::RecordType type) {
  using enum records::RecordType;
  return type == end_transaction || type == user_scram_credential || type == remove_user_scram_credential ||
         type == delegation_token || type == remove_delegation_token;
}

bool concerns_logins(Bytes batch) {
  const auto header = parse_batch_header(batch);
  if (!header || header->is_control()) return false;
  RecordIterator records(*header, batch);
  while (const auto record = records.next()) {
    const auto frame = records::parse_frame(record->value.value_or(Bytes{}));
    if (frame && concerns_logins(frame->type)) return true;
  }
  return false;
}

bool is_written_since(Bytes batch, std::int64_t time_ms) {
  const auto header = parse_batch_header(batch);
  return header && header->base_timestamp_ms >= time_ms;
}

}  // namespace

void LoginTracker::load_record(Bytes value) {
  const auto frame = records::parse_frame(value);
  if (!frame) return;  // the controller reports malformed records
  if (frame->type == records::RecordType::user_scram_credential) {
    if (const auto record = records::decode_body<records::UserScramCredentialRecord>(*frame, arena_)) {
      local_.users[{std::string(record->name), record->mechanism}] = {.salt = copy_of(record->salt),
                                                                      .stored_key = copy_of(record->stored_key),
                                                                      .server_key = copy_of(record->server_key),
                                                                      .iterations = record->iterations};
    }
  } else if (frame->type == records::RecordType::remove_user_scram_credential) {
    if (const auto record = records::decode_body<records::RemoveUserScramCredentialRecord>(*frame, arena_)) {
      local_.users.erase({std::string(record->name), record->mechanism});
    }
  }
  arena_.reset();
}

void LoginTracker::load_batch(Bytes batch) {
  const auto header = parse_batch_header(batch);
  if (!header || header->is_control()) return;
  RecordIterator records(*header, batch);
  while (const auto record = records.next()) load_record(record->value.value_or(Bytes{}));
}

void LoginTracker::loaded(Offset log_end) {
  started_ms_ = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  changes_.push_back(log_end);
  store_->set(std::exchange(local_, {}));
}

void LoginTracker::follow(const core::Node& node, const core::Effects& effects) {
  for (const core::Effect& effect : effects) {
    if (const auto* append = std::get_if<core::Append>(&effect)) {
      const Offset end{append->batch->last.value + 1};
      if (!caught_up_at_ && is_written_since(append->batch->bytes, started_ms_)) caught_up_at_ = end;
      if (caught_up_at_ == end || concerns_logins(append->batch->bytes)) changes_.push_back(end);
    } else if (const auto* truncate = std::get_if<core::Truncate>(&effect)) {
      for (Offset& end : changes_) end = std::min(end, truncate->end);
      if (!is_confirmed_ && caught_up_at_ > truncate->end) caught_up_at_.reset();
    } else if (const auto* part = std::get_if<core::WriteSnapshotPart>(&effect)) {
      if (part->last) changes_.push_back(part->id.end);
    }
  }
  // As long as the image has no metadata.version, it does not contain the bootstrap records either. During this time,
  // keep the credentials from the local files.
  if (changes_.empty() || !node.image().features().metadata_version()) return;
  // The bootstrap records may not be committed yet. Without their users, the controllers could never commit them.
  if (!std::exchange(has_metadata_, true)) changes_.assign(1, std::ranges::max(changes_));
  const core::NodeView view = node.view();
  if (!view.image_is_whole && !view.active) return;
  const Offset committed = view.applied_commit;
  if (std::erase_if(changes_, [&](Offset end) { return end <= committed; }) == 0) return;
  const auto [scram, tokens] = node.image().committed_logins();
  store_->set({scram.all(), tokens.all()});
  if (caught_up_at_ && *caught_up_at_ <= committed && !std::exchange(is_confirmed_, true)) store_->confirm();
}

}  // namespace hayward::tools
