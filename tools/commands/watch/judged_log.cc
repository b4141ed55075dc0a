// See judged_log.h.
#include "tools/commands/watch/judged_log.h"

#include <algorithm>
#include <ranges>

#include "engine/core/limits.h"
#include "engine/core/node/own_incarnation.h"
#include "schemas/batch/control.h"
#include "schemas/records/broker_registration_change_record.h"
#include "schemas/records/register_broker_record.h"
#include "schemas/records/unregister_broker_record.h"

namespace hayward::tools::watch {
namespace {

using records::RecordType;

// Java's controller fills larger batches before it divides an operation.
constexpr std::size_t smallest_part = core::WorkLimits().partitions_per_slice;

bool changes_partition(const records::Frame& frame) { return frame.type == RecordType::partition_change; }
bool is_no_op(const records::Frame& frame) { return frame.type == RecordType::no_op && !frame.body.empty(); }

// A record that cannot be decoded names no broker here, and its replay ends the command.
template <class Record>
std::optional<Record> record_in(std::span<const records::Frame> frames, std::size_t position, Arena& arena) {
  if (position >= frames.size() || std::to_underlying(frames[position].type) != Record::api_key) return std::nullopt;
  auto record = records::decode_body<Record>(frames[position], arena);
  return record ? std::optional(std::move(*record)) : std::nullopt;
}

bool comes_before_its_changes(Cause cause) { return cause == Cause::unfence || cause == Cause::shutdown; }

bool concerns(const Operation& operation, const Change& change) {
  if (change.before == nullptr) return false;
  if (operation.cause == Cause::registration) return true;  // the broker's epoch says where it begins
  if (operation.cause == Cause::unfence) return !change.before->has_leader();
  return std::ranges::any_of(operation.brokers, [&](const core::BrokerIncarnation& broker) {
    return change.before->in_isr(broker.id) ||
           (operation.cause == Cause::unregistration && change.before->in_elr(broker.id));
  });
}

}  // namespace

void JudgedLog::add_snapshot(const BatchHeader& header, Bytes batch) {
  metadata.add(name_, start_, core::ReplaySource::snapshot, header, batch);
}

void JudgedLog::add(const BatchHeader& header, Bytes batch) {
  if (header.last_offset() < start_) return;
  const std::size_t first = frames_.size();
  const Batch& kept = waiting_.emplace_back(header, Buffer(batch.begin(), batch.end()));
  constexpr records::Frame without_body{RecordType::no_op, 0, {}};
  for (RecordIterator iterator(header, kept.bytes); const auto record = iterator.next();) {
    const Bytes value = header.is_control() ? Bytes{} : record->value.value_or(Bytes{});
    frames_.push_back(records::parse_frame(value).value_or(without_body));
  }
  // No operation changes more partitions than there are.
  if (!may_go_on(first)) replay(false);
  else if (frames_.size() > 2 * metadata.image.topics().partition_count() + smallest_part) replay(true);
}

bool JudgedLog::may_go_on(std::size_t first_of_batch) const {
  const auto batch = std::span(frames_).subspan(first_of_batch);
  if (batch.size() >= smallest_part && std::ranges::all_of(batch.last(smallest_part - 1), changes_partition))
    return true;
  // Hayward's controller writes the record about the broker before its slices, and can write a no-op between them.
  if (batch.size() == 1 && is_no_op(batch.front()))
    return first_of_batch > 0 && !is_no_op(frames_[first_of_batch - 1]) && author().may_be_hayward;
  const auto last = batch.empty() ? std::nullopt : operation_of(frames_.size() - 1);
  return last && needs_slices(metadata.image, *last) && author().may_be_hayward;
}

void JudgedLog::replay(bool is_early) {
  std::size_t position = 0, next = 0;
  const recovery::Metadata::Preview preview = [&](const auto&, const BatchHeader& header, const BatchRecord& record) {
    const Stamp at{record.offset, header.max_timestamp_ms};
    if (header.is_control()) note_leader(record, at);
    else if (position >= next) next = look_at(position, at, is_early);
    ++position;
    if (hooks_.before) hooks_.before(metadata, header, record);
  };
  decisions_.other_changes += static_cast<std::uint64_t>(std::ranges::count_if(frames_, changes_partition));
  for (const auto& [header, bytes] : waiting_) {
    if (!decisions_.first) decisions_.first = Stamp{header.base_offset, header.max_timestamp_ms};
    metadata.add(name_, start_, core::ReplaySource::log, header, bytes, hooks_.after, preview);
    decisions_.last = {header.last_offset(), header.max_timestamp_ms};
    if (hooks_.after_batch) hooks_.after_batch(header);
  }
  frames_.clear();
  waiting_.clear();
}

void JudgedLog::note_leader(const BatchRecord& record, Stamp at) {
  Arena arena;
  const auto control = decode_control(record, arena);
  const auto* change = control ? std::get_if<records::LeaderChangeMessage>(&*control) : nullptr;
  if (change == nullptr) return;
  leader_ = change->leader_id;
  elected_ = at;
}

// A snapshot does not name the leader, so until the next election it can be any registered controller.
Author JudgedLog::author() const {
  const core::Cluster& cluster = metadata.image.cluster();
  bool has_java = false, has_hayward = false;
  for (const auto& [id, controller] : cluster.controllers()) {
    if (leader_ == no_node || id == leader_)
      (core::is_hayward(controller.incarnation_id) ? has_hayward : has_java) = true;
  }
  return {leader_, elected_, has_java || !has_hayward, has_hayward || !has_java};
}

std::size_t JudgedLog::position_of(std::int64_t offset) const {
  const std::int64_t base = waiting_.front().header.base_offset.value;
  return static_cast<std::size_t>(std::max(offset, base) - base);
}

std::size_t JudgedLog::end_of_changes(std::size_t from) const {
  while (from < frames_.size() && (changes_partition(frames_[from]) || is_no_op(frames_[from]))) ++from;
  return from;
}

std::vector<Change> JudgedLog::changes_in(std::size_t from, std::size_t end) const {
  std::vector<Change> changes;
  changes.reserve(end - from);
  for (; from < end; ++from) {
    if (changes_partition(frames_[from])) changes.emplace_back(metadata.image.topics(), frames_[from]);
  }
  sort_by_partition(changes);
  return changes;
}

// Returns the operation, without its changes, if the record at `position` is about a broker.
std::optional<Operation> JudgedLog::operation_of(std::size_t position) const {
  Arena arena;
  const core::Cluster& cluster = metadata.image.cluster();
  if (const auto record = record_in<records::RegisterBrokerRecord>(frames_, position, arena)) {
    const core::BrokerRegistration* old = cluster.broker(record->broker_id);
    if (old != nullptr && old->incarnation_id == record->incarnation_id) return std::nullopt;
    return Operation{Cause::registration, {{record->broker_id, record->broker_epoch}}, false};
  }
  if (const auto record = record_in<records::UnregisterBrokerRecord>(frames_, position, arena))
    return Operation{Cause::unregistration, {{record->broker_id, record->broker_epoch}}};
  const auto record = record_in<records::BrokerRegistrationChangeRecord>(frames_, position, arena);
  const core::BrokerRegistration* broker = record ? cluster.broker(record->broker_id) : nullptr;
  if (broker == nullptr) return std::nullopt;
  if (record->fenced > 0) return Operation{Cause::fence, {{broker->id, broker->epoch}}, !broker->fenced};
  if (record->fenced < 0) return Operation{Cause::unfence, {{broker->id, broker->epoch}}};
  if (record->in_controlled_shutdown > 0) return Operation{Cause::shutdown, {{broker->id, broker->epoch}}};
  return std::nullopt;
}

std::size_t JudgedLog::look_at(std::size_t position, Stamp at, bool is_early) {
  const std::size_t end = end_of_changes(position);
  std::optional<Operation> operation = operation_of(end);
  if (!operation) return std::max(end, position + 1);
  operation->at = at;
  operation->author = author();
  if (!comes_before_its_changes(operation->cause)) return judge_changes_before(std::move(*operation), position, end);
  return position < end ? end : judge_changes_after(std::move(*operation), end + 1, is_early);
}

// If the first changes belong to something else, this returns the position after them. Once they are replayed, it is
// called again.
std::size_t JudgedLog::judge_changes_before(Operation operation, std::size_t from, std::size_t end) {
  std::size_t next = end + 1;
  if (operation.cause == Cause::fence && operation.author.may_be_hayward) {
    for (std::optional<Operation> more; (more = operation_of(next)) && more->cause == Cause::fence; ++next) {
      if (more->is_news) operation.brokers.push_back(more->brokers.front());
      operation.is_news |= more->is_news;
    }
  }
  if (operation.cause == Cause::registration) {
    const std::size_t first = std::min(position_of(operation.brokers.front().epoch.value), end);
    if (first > from) return first;
  }
  operation.changes = changes_in(from, end);
  std::size_t after_repeated = from, after_foreign = from;
  for (auto change = operation.changes.begin(); change != operation.changes.end(); ++change) {
    const auto behind = static_cast<std::size_t>(change->frame - frames_.data()) + 1;
    if (change + 1 != operation.changes.end() && change[1].before == change->before)
      after_repeated = std::max(after_repeated, behind);
    if (!concerns(operation, *change)) after_foreign = std::max(after_foreign, behind);
  }
  if (after_repeated > from) return after_repeated;  // until then, the image does not show whom a change concerns
  if (after_foreign > from) return after_foreign;
  judge(metadata.image, operation, decisions_);
  return next;
}

std::size_t JudgedLog::judge_changes_after(Operation operation, std::size_t from, bool is_early) {
  const std::size_t last = end_of_changes(from);
  std::size_t end = last;
  const std::optional<Operation> next = operation_of(last);
  if (next && next->cause == Cause::registration)
    end = std::clamp(position_of(next->brokers.front().epoch.value), from, last);
  operation.changes = changes_in(from, end);
  const core::Partition* previous = nullptr;
  for (const Change& change : operation.changes) {
    if (std::exchange(previous, change.before) == change.before || !concerns(operation, change))
      end = std::min(end, static_cast<std::size_t>(change.frame - frames_.data()));
  }
  std::erase_if(operation.changes, [&](const Change& change) { return change.frame >= frames_.data() + end; });
  operation.may_be_cut = end < frames_.size() ? frames_[end].body.empty() : is_early;
  Arena arena;
  const auto report = record_in<records::BrokerRegistrationChangeRecord>(frames_, last, arena);
  if (report && report->broker_id == operation.brokers.front().id && !report->log_dirs.empty()) {
    operation.failed_directories = metadata.image.cluster().broker(report->broker_id)->log_dirs;
    std::erase_if(operation.failed_directories,
                  [&](DirectoryId directory) { return std::ranges::count(report->log_dirs, directory) > 0; });
  }
  judge(metadata.image, operation, decisions_);
  return end;
}

}  // namespace hayward::tools::watch
