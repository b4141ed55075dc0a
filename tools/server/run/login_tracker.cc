#include "tools/server/run/login_tracker.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "engine/core/image/image.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/records/delegation_token_record.h"
#include "schemas/records/frame.h"
#include "schemas/records/remove_delegation_token_record.h"
#include "schemas/records/remove_user_scram_credential_record.h"
#include "schemas/records/user_scram_credential_record.h"

namespace hayward::tools {
namespace {

Buffer copy_of(Bytes bytes) { return {bytes.begin(), bytes.end()}; }

bool concerns_logins(records::RecordType type) {
  using enum records::RecordType;
  return type == user_scram_credential || type == remove_user_scram_credential || type == delegation_token ||
         type == remove_delegation_token;
}

// The changes in a transaction become valid only at its end, or never.
bool ends_transaction(records::RecordType type) {
  return type == records::RecordType::end_transaction || type == records::RecordType::abort_transaction;
}

bool has_record(Bytes batch, bool (*is_wanted)(records::RecordType)) {
  const auto header = parse_batch_header(batch);
  if (!header || header->is_control()) return false;
  RecordIterator records(*header, batch);
  while (const auto record = records.next()) {
    const auto frame = records::parse_frame(record->value.value_or(Bytes{}));
    if (frame && is_wanted(frame->type)) return true;
  }
  return false;
}

core::DelegationToken token_of(const records::DelegationTokenRecord& record) {
  return {.token_id = std::string(record.token_id),
          .owner = std::string(record.owner),
          .requester = std::string(record.requester),
          .renewers = {record.renewers.begin(), record.renewers.end()},
          .issue_timestamp_ms = record.issue_timestamp,
          .max_timestamp_ms = record.max_timestamp,
          .expiration_timestamp_ms = record.expiration_timestamp};
}

}  // namespace

void LoginTracker::apply_record(Bytes value, net::sasl::KnownLogins& to) {
  const auto frame = records::parse_frame(value);
  if (!frame) return;  // the controller reports malformed records
  if (frame->type == records::RecordType::user_scram_credential) {
    if (const auto record = records::decode_body<records::UserScramCredentialRecord>(*frame, arena_)) {
      to.users[{std::string(record->name), record->mechanism}] = {.salt = copy_of(record->salt),
                                                                  .stored_key = copy_of(record->stored_key),
                                                                  .server_key = copy_of(record->server_key),
                                                                  .iterations = record->iterations};
    }
  } else if (frame->type == records::RecordType::remove_user_scram_credential) {
    if (const auto record = records::decode_body<records::RemoveUserScramCredentialRecord>(*frame, arena_)) {
      to.users.erase({std::string(record->name), record->mechanism});
    }
  } else if (frame->type == records::RecordType::delegation_token) {
    if (const auto record = records::decode_body<records::DelegationTokenRecord>(*frame, arena_))
      to.tokens[std::string(record->token_id)] = token_of(*record);
  } else if (frame->type == records::RecordType::remove_delegation_token) {
    if (const auto record = records::decode_body<records::RemoveDelegationTokenRecord>(*frame, arena_))
      to.tokens.erase(std::string(record->token_id));
  }
  arena_.reset();
}

void LoginTracker::apply_batch(Bytes batch, net::sasl::KnownLogins& to) {
  const auto header = parse_batch_header(batch);
  if (!header || header->is_control()) return;
  RecordIterator records(*header, batch);
  while (const auto record = records.next()) apply_record(record->value.value_or(Bytes{}), to);
}

void LoginTracker::load_record(Bytes value) { apply_record(value, local_); }
void LoginTracker::load_batch(Bytes batch) { apply_batch(batch, local_); }

void LoginTracker::loaded(Offset log_end) {
  changes_.push_back({log_end});
  local_.tokens.clear();  // no controller logs in with a token, so tokens can wait for their commit
  store_->set(std::exchange(local_, {}));
}

void LoginTracker::follow(const core::Node& node, const core::Effects& effects) {
  for (const core::Effect& effect : effects) {
    if (const auto* append = std::get_if<core::Append>(&effect)) {
      const Offset end{append->batch->last.value + 1};
      const Bytes bytes = append->batch->bytes;
      if (has_record(bytes, ends_transaction)) changes_.push_back({end});
      else if (has_record(bytes, concerns_logins)) changes_.push_back({end, append->batch});
    } else if (const auto* truncate = std::get_if<core::Truncate>(&effect)) {
      for (Change& change : changes_) {
        if (change.end > truncate->end) change = {truncate->end};
      }
    } else if (const auto* part = std::get_if<core::WriteSnapshotPart>(&effect)) {
      if (part->last) changes_.assign(1, {part->id.end});  // the snapshot replaces the whole log
    }
  }
  // As long as the image has no metadata.version, it does not contain the bootstrap records either. During this time,
  // keep the credentials from the local files.
  if ((changes_.empty() && is_confirmed_) || !node.image().features().metadata_version()) return;
  // The bootstrap records may not be committed yet. Without their users, the controllers could never commit them.
  if (!std::exchange(has_metadata_, true)) changes_.assign(1, {std::ranges::max(changes_, {}, &Change::end).end});
  const core::NodeView view = node.view();
  if (!view.image_is_whole && !view.active) return;
  const Offset committed = view.applied_commit;
  if (publish(node.image(), committed)) has_published_ = true;
  if (caught_up_at_ == no_offset) caught_up_at_ = view.caught_up_commit;
  const bool has_caught_up = has_published_ && caught_up_at_ != no_offset && caught_up_at_ <= committed;
  if (has_caught_up && !std::exchange(is_confirmed_, true)) store_->confirm();
}

bool LoginTracker::publish(const core::Image& image, Offset committed) {
  const auto is_committed = [&](const Change& change) { return change.end <= committed; };
  if (std::ranges::none_of(changes_, is_committed)) return false;
  // An uncommitted change without a batch counts, too: it may end a transaction that has the committed records.
  if (image.in_transaction() || std::ranges::any_of(changes_, [](const Change& change) { return !change.batch; })) {
    const auto [scram, tokens] = image.committed_logins();
    store_->set({scram.all(), tokens.all()});
  } else {
    store_->change([&](net::sasl::KnownLogins& known) {
      for (const Change& change : changes_) {
        if (is_committed(change)) apply_batch(change.batch->bytes, known);
      }
    });
  }
  std::erase_if(changes_, is_committed);
  return true;
}

}  // namespace hayward::tools
