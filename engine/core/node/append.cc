// See append.h.
#include "engine/core/node/append.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/counted.h"
#include "engine/core/image/invariants.h"
#include "engine/core/node/brokers/late_brokers.h"
#include "engine/core/node/events/event_notes.h"
#include "engine/core/node/replay.h"
#include "schemas/records/frame.h"

namespace hayward::core {
namespace {

// The maximum number of bytes that a record needs in addition to its value: for lengths, deltas and counts.
constexpr std::size_t max_record_overhead = 20;

// The setting internal.metadata.max.batch.size.in.bytes can only lower Kafka's limit. Kafka's tests use it.
std::size_t largest_batch(const NodeState& node) {
  return std::min(static_cast<std::size_t>(std::max(node.config.max_batch_bytes, 0)), max_batch_bytes);
}

bool fits_one_batch(const NodeState& node, const RecordList& records) {
  return batch_format::records_at + records.total_bytes() + records.size() * max_record_overhead <= largest_batch(node);
}

void append_batch(NodeState& node, BatchBuilder batch, BatchKind kind, const Time& now, Effects& out) {
  auto encoded = std::make_shared<EncodedBatch>();
  encoded->base = node.raft.log.end();
  encoded->last = Offset{batch.next_offset().value - 1};
  encoded->epoch = node.raft.quorum.epoch();
  encoded->append_wall_ms = now.wall_ms;
  encoded->control = kind == BatchKind::control;
  encoded->bytes = batch.finish();
  // A leader whose image is behind can only append control batches. They are replayed with the batches before them.
  if (image_is_ready(node)) {
    if (encoded->control) node.image.advance(encoded->last);
    node.snapshots.writer.appended(encoded->bytes.size());
    node.note_timestamp(encoded->last, now.wall_ms);
    node.image_end = Offset{encoded->last.value + 1};
  }
  out.push_back(Append{encoded});
  raft::Context context = node.raft_context(now, out);
  raft::batch_appended(context, std::move(encoded));
}

// Whether each record fits into a batch.
std::expected<void, Unstorable> check_sizes(std::span<const Bytes> frames) {
  for (const Bytes frame : frames) {
    if (BatchBuilder::can_hold(frame.size())) continue;
    const records::RecordInfo* type =
        records::find_record_type(static_cast<std::int32_t>(records::parse_frame(frame)->type));
    return std::unexpected(Unstorable{"a " + std::string(type->name) + "Record takes " + counted(frame.size(), "byte") +
                                          ", and a batch may take " + std::to_string(max_batch_bytes),
                                      false});
  }
  return {};
}

// The warning lasts as long as the alert. If the only replica has returned, there is nothing to save, so it is short.
void count_elections(NodeState& node, const ElectionCounts& elections, const Time& now) {
  node.elections += elections;
  if (elections.unclean == 0) return;
  if (now.mono >= node.unclean_warning_end) node.recent_unclean_elections = 0;
  node.recent_unclean_elections += elections.unclean;
  const MonoTime end = now.mono + ms_to_ns(elections.had_choice ? 600'000 : 60'000);
  node.unclean_warning_end = std::max(node.unclean_warning_end, end);
}

// Replays the next records into the image, which checks them. Returns true when all are replayed. After an error,
// progress.next is the refused record, and the records before it are still in the image.
std::expected<bool, Unstorable> replay(NodeState& node, std::span<const Bytes> frames, OwnReplay& progress,
                                       WalkBudget& budget, const Time& now) {
  for (; progress.next < frames.size(); ++progress.next) {
    if (budget.spent()) return false;
    const Offset offset{node.raft.log.end().value + static_cast<std::int64_t>(progress.next)};
    const events::RecordWatch watch(events::scene_of(node), frames[progress.next], offset, progress.elections);
    const auto complete = node.image.replay_part(frames[progress.next], offset, budget, &progress.elections);
    if (!complete) {
      // The controller has encoded this record itself. The body of such a record is malformed only if it contains a
      // text from the request that is too long. This is not a mistake in Hayward's code.
      const ReplayError& error = complete.error();
      const bool by_mistake = error.found != records::name(records::FrameError::malformed_body);
      return std::unexpected(Unstorable{error.to_string(), by_mistake, error.expected == valid_partition});
    }
    if (!*complete) return false;
    watch.replayed(progress.elections);
  }
  count_elections(node, progress.elections, now);
  return true;
}

// The first call of replay(), with at most `work` for its budget. After an error the image is unchanged.
std::expected<bool, Unstorable> begin_replay(NodeState& node, std::span<const Bytes> frames, OwnReplay& progress,
                                             std::size_t work, const Time& now) {
  HAYWARD_ASSERT(image_is_ready(node), "records are decided from an image that has the whole log");
  if (auto fitting = check_sizes(frames); !fitting) return std::unexpected(std::move(fitting.error()));
  if (frames.size() > work) return false;  // deciding on so many records was enough for this step
  WalkBudget budget(work);
  auto complete = replay(node, frames, progress, budget, now);
  if (!complete) node.image.revert_to(Offset{node.raft.log.end().value - 1});
  return complete;
}

std::size_t usual_batch_size(std::span<const Bytes> frames) {
  constexpr std::size_t usual_overhead = 10;  // enough for a record below 8 KiB
  std::size_t bytes = batch_format::records_at;
  for (const Bytes frame : frames.first(std::min(frames.size(), max_records_per_batch)))
    bytes += frame.size() + usual_overhead;
  return bytes;
}

void append_replayed(NodeState& node, std::span<const Bytes> frames, bool atomic, const Time& now, Effects& out) {
  if (frames.empty()) return;
  node.events.appended(now.wall_ms);
  BatchBuilder batch(node.raft.log.end(), node.raft.quorum.epoch(), now.wall_ms);
  batch.reserve(std::min(usual_batch_size(frames), largest_batch(node)));
  for (const Bytes frame : frames) {
    const bool full = static_cast<std::size_t>(batch.count()) == max_records_per_batch ||
                      batch.size() + batch.size_of_next(frame.size()) > largest_batch(node);
    if (!atomic && full && !batch.empty()) {
      append_batch(node, std::move(batch), BatchKind::data, now, out);
      batch = BatchBuilder(node.raft.log.end(), node.raft.quorum.epoch(), now.wall_ms);
    }
    batch.add(std::nullopt, frame);
  }
  append_batch(node, std::move(batch), BatchKind::data, now, out);
}

// Appends the records, except those that would break a partition.
std::expected<void, Unstorable> append_valid_records(NodeState& node, std::vector<Bytes> frames, const Time& now,
                                                     Effects& out) {
  OwnReplay progress;
  WalkBudget unlimited(SIZE_MAX);
  events::begin_change(node, nullptr, now);
  for (;;) {
    auto complete = replay(node, frames, progress, unlimited, now);
    if (complete) break;
    if (!complete.error().breaks_partition) return std::unexpected(std::move(complete.error()));
    out.push_back(LogLine{
        LogLevel::error,
        "left a partition unchanged because of an error in Hayward, please report it: " + complete.error().reason});
    frames.erase(frames.begin() + static_cast<std::ptrdiff_t>(progress.next));
  }
  append_replayed(node, frames, false, now, out);
  return {};
}

// Clients may repeat requests that are too large. So log only one of them per minute, but log every error of Hayward
// itself.
void log_refusal(NodeState& node, const Unstorable& refused, const Time& now, Effects& out) {
  constexpr std::int64_t every_ms = 60'000;
  if (refused.by_mistake) {
    out.push_back(LogLine{LogLevel::error,
                          "refused a request because of an error in Hayward, please report it: " + refused.reason});
  } else if (now.mono >= node.next_refusal_log) {
    node.next_refusal_log = now.mono + ms_to_ns(every_ms);
    out.push_back(
        LogLine{LogLevel::warn, "refused a request, because its records cannot be stored: " + refused.reason});
  }
}

std::vector<Bytes> frames_of(const RecordList& records) {
  std::vector<Bytes> frames;
  frames.reserve(records.size());
  for (std::size_t i = 0; i < records.size(); ++i) frames.push_back(records[i]);
  return frames;
}

}  // namespace

RecordList new_records(const NodeState& node) {
  const Features& features = node.image.features();
  RecordList records(node.raft.log.end(), features.metadata_version().value_or(minimum_metadata_version),
                     features.elr_enabled());
  return records;
}

HandlerContext handler_context(NodeState& node, const RequestContext& request) {
  return {node.image,
          node.config,
          request,
          node.raft.log.end(),
          node.arena,
          node.prng,
          node.authorizer,
          node.brokers.work.ineligible(),
          node.brokers.work.lost_directories(),
          node.brokers.work.unregistering(),
          /*mutation_quota=*/nullptr,
          &node.denied,
          &node.topic_defaults,
          &node.topic_rules,
          awaited_brokers_for_elections(node),
          node.brokers.lives.copied_directories()};
}

std::expected<void, Unstorable> append_frames(NodeState& node, std::span<const Bytes> frames, const Time& now,
                                              Effects& out, bool atomic) {
  if (frames.empty()) return {};
  events::begin_change(node, nullptr, now);
  OwnReplay progress;
  if (auto complete = begin_replay(node, frames, progress, SIZE_MAX, now); !complete)
    return std::unexpected(std::move(complete.error()));
  append_replayed(node, frames, atomic, now, out);
  return {};
}

ErrorCode append_records(NodeState& node, const RecordList& records, const Time& now, Effects& out, Pace pace,
                         const RequestContext* request) {
  if (records.empty()) return ErrorCode::none;
  events::begin_change(node, request, now);
  // If atomic records do not fit into one batch, refuse them. A transaction of several batches would not be safe: if a
  // new leader aborts it, and a Java broker reads the abort together with later records, the broker applies the aborted
  // records.
  const std::vector<Bytes> frames = frames_of(records);
  if (records.atomic() && !fits_one_batch(node, records) && check_sizes(frames)) return ErrorCode::policy_violation;
  OwnReplay progress;
  const auto complete =
      begin_replay(node, frames, progress, pace == Pace::in_steps ? node.config.records_per_step : SIZE_MAX, now);
  if (!complete) {
    log_refusal(node, complete.error(), now, out);
    return ErrorCode::unknown_server_error;
  }
  if (*complete) {
    append_replayed(node, frames, records.atomic(), now, out);
  } else {
    node.image_work.change = std::make_unique<LargeChange>(LargeChange{records, {}, progress});
    node.image_work.change->frames = frames_of(node.image_work.change->records);
  }
  return ErrorCode::none;
}

void continue_large_change(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  const auto complete = replay(node, node.image_work.change->frames, node.image_work.change->progress, budget, now);
  if (complete && !*complete) return;
  budget.take_all();  // building the batch takes the rest of the step
  const std::unique_ptr<LargeChange> change = std::move(node.image_work.change);
  if (complete) {
    append_replayed(node, change->frames, change->records.atomic(), now, out);
  } else {
    log_refusal(node, complete.error(), now, out);
    begin_undo(node, node.raft.log.end());
  }
  for (WaitingRequest& waiting : node.waiting.take(WaitFor::replay)) {
    waiting.end = node.raft.log.end();
    if (!complete) node.sent_errors.add(waiting.refusal_errors);
    if (complete) node.waiting.add(WaitFor::commit, std::move(waiting));
    else out.push_back(Reply{waiting.connection, std::move(waiting.refusal)});
  }
}

void append_own_records(NodeState& node, std::span<const Bytes> frames, const Time& now, Effects& out) {
  auto appended = append_frames(node, frames, now, out);
  if (!appended && appended.error().breaks_partition)
    appended = append_valid_records(node, {frames.begin(), frames.end()}, now, out);
  if (!appended) node.fail("the controller cannot store its own record: " + appended.error().reason, out);
}

void append_own_records(NodeState& node, const RecordList& records, const Time& now, Effects& out) {
  append_own_records(node, frames_of(records), now, out);
}

void append_control_batch(NodeState& node, BatchBuilder batch, const Time& now, Effects& out) {
  HAYWARD_ASSERT(!is_amid_a_request(node), "nothing is appended in the middle of a request");
  append_batch(node, std::move(batch), BatchKind::control, now, out);
}

}  // namespace hayward::core
