// All changes of the metadata go through these functions: they replay the new records into the image and append them
// to the log. Responses about the change wait until the records are committed.
// Owner: the node. Runs on shard 0.
#pragma once

#include <expected>
#include <span>
#include <string>

#include "engine/base/time.h"
#include "engine/core/control/request/context.h"
#include "engine/core/effect.h"
#include "engine/core/image/record_list.h"
#include "engine/core/node/node_state.h"
#include "schemas/batch/batch_writer.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/error_code.h"

namespace hayward::core {

// Whether the records of a request may be replayed in several steps.
enum class Pace : std::uint8_t { at_once, in_steps };

// Returns an empty list. The caller adds records to it and appends them at the end of the log. The list encodes each
// record in the version that the finalized features allow.
RecordList new_records(const NodeState& node);
// `request` must live longer than the result.
HandlerContext handler_context(NodeState& node, const RequestContext& request);

// Replays the records and appends them. An atomic list becomes one batch. Other lists may become several batches. After
// an error nothing has changed:
// - POLICY_VIOLATION: an atomic list is too large for a batch.
// - UNKNOWN_SERVER_ERROR, as in Kafka: a record cannot be stored or replayed, for example because a text in it is too
//   long. The operator's log names the record.
// With Pace::in_steps, records that are too much work for one step become node.image_work.change. The response must
// then wait in WaitFor::replay. The event log names the caller of `request`.
ErrorCode append_records(NodeState& node, const RecordList& records, const Time& now, Effects& out,
                         Pace pace = Pace::at_once, const RequestContext* request = nullptr);

// The job that replays a large change. At the end, it appends the records and lets the response wait for their commit.
// If the image refuses a record, nothing is appended, the earlier records are undone, and the request is refused.
void continue_large_change(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);

// The reason why records cannot be appended.
struct Unstorable {
  std::string reason;
  bool by_mistake;                // true: a mistake in Hayward's code is the cause; false: the request is the cause
  bool breaks_partition = false;  // the record would break one of the invariants C1 to C4
};
// Replays and appends records that are already encoded. If `atomic` is set, they must fit into one batch.
std::expected<void, Unstorable> append_frames(NodeState& node, std::span<const Bytes> frames, const Time& now,
                                              Effects& out, bool atomic = false);

// Replays and appends records that the controller writes without a request. If a record cannot be stored, the node
// fails. Otherwise the controller would repeat the same work forever, without success. But a record that would break
// a partition is only logged and left out, so that one partition cannot keep a dead broker from being fenced.
void append_own_records(NodeState& node, std::span<const Bytes> frames, const Time& now, Effects& out);
void append_own_records(NodeState& node, const RecordList& records, const Time& now, Effects& out);

// For work that no request has caused: calls `add_records(context, records)` and appends the records that it adds.
template <class AddRecords>
void append_records_without_request(NodeState& node, const Time& now, Effects& out, AddRecords&& add_records) {
  RequestContext request;
  request.now = now;
  RecordList records = new_records(node);
  add_records(handler_context(node, request), records);
  append_own_records(node, records, now, out);
  node.arena.reset();
}

// Appends a control batch of this epoch. If the batch contains voters, the caller must already have added them to the
// voter history.
void append_control_batch(NodeState& node, BatchBuilder batch, const Time& now, Effects& out);

}  // namespace hayward::core
