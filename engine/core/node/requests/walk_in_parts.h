// Handles a request whose work and response grow with the cluster, as a long request (long_requests.h). Unlike the
// requests of answer_in_parts.h, it has no independent items: the response shows one moment, and the records are one
// change. First a walk builds the response, then the response is encoded, and then the records are appended. Each step
// does as much of this as its budget allows.
//
// A walk over the image holds it from the first step to the last. Meanwhile other changes wait, as they do for one
// event of Kafka's controller, but votes, fetches and probes are answered.
// Runs on shard 0.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "engine/core/node/requests/request_steps.h"
#include "schemas/runtime/writer.h"

namespace hayward::core {

// Encodes a response whose last field is the long list `list`, item by item. It visits the items twice, first for their
// size, so that the buffer never has to be copied.
template <class Response, auto list>
class ResponseInSteps {
 public:
  ResponseInSteps(std::int32_t correlation_id, std::int16_t version, const Response& whole)
      : version_(version), flexible_(version >= Response::first_flexible_version), whole_(whole) {
    Response empty = whole;
    empty.*list = {};
    bytes_ = encode_response(correlation_id, version, empty);
    // The encodings with no item and with one item have a count of the same size.
    empty_size_ = encoded_size(empty, version);
    const std::size_t count_at = bytes_.size() - tail_bytes() - (flexible_ ? uvarint_size(1) : sizeof(std::int32_t));
    bytes_.resize(count_at + (flexible_ ? uvarint_size(count() + 1) : sizeof(std::int32_t)));
    Writer(MutableBytes(bytes_).subspan(count_at)).write_count(static_cast<std::int64_t>(count()), flexible_);
    size_ = bytes_.size() + tail_bytes();
  }

  // Call this before each step().
  void measure(WalkBudget& budget) {
    for (; measured_ < count() && !budget.spent(); ++measured_) {
      const std::size_t size = encoded_size(with_only(measured_), version_) - empty_size_;
      size_ += size;
      largest_ = std::max(largest_, size);
      budget.charge(1 + size / bytes_per_unit);
    }
  }
  std::size_t size() const { return size_; }

  // Returns the bytes of encode_response() when the last item is done.
  std::optional<Buffer> step(WalkBudget& budget) {
    if (measured_ < count()) return std::nullopt;
    bytes_.reserve(size_);
    one_.resize(empty_size_ + largest_);
    for (; encoded_ < count(); ++encoded_) {
      if (budget.spent()) return std::nullopt;
      Writer writer(one_);
      encode(writer, with_only(encoded_), version_);
      const Bytes item = Bytes(one_).subspan(empty_size_ - tail_bytes(), writer.written() - empty_size_);
      bytes_.insert(bytes_.end(), item.begin(), item.end());
      budget.charge(1 + item.size() / bytes_per_unit);
    }
    if (flexible_) bytes_.push_back(std::byte{0});  // no tagged fields
    HAYWARD_ASSERT(bytes_.size() == size_, "the response does not change while it is encoded");
    return std::move(bytes_);
  }

 private:
  static constexpr std::size_t bytes_per_unit = 256;

  std::size_t count() const { return (whole_.*list).size(); }
  std::size_t tail_bytes() const { return flexible_ ? 1 : 0; }
  Response with_only(std::size_t item) const {
    Response part = whole_;
    part.*list = {&(whole_.*list)[item], 1};
    return part;
  }

  const std::int16_t version_;
  const bool flexible_;
  const Response& whole_;
  Buffer bytes_;
  Buffer one_;                  // the body of a response with one item
  std::size_t largest_ = 0;     // the size of the largest item
  std::size_t empty_size_ = 0;  // of the body without items
  std::size_t size_ = 0;        // of the whole response, as far as it is measured
  std::size_t measured_ = 0;
  std::size_t encoded_ = 0;
};

// What a walk reads.
enum class Walked : std::uint8_t {
  image,       // of the active controller; the response waits for the commit
  frozen_view  // of committed state, which the walk keeps for itself; any node can answer
};

// `Walk` has these members:
// - Request and Response: the types of the messages; `list`: the last field of the response.
// - A constructor from a HandlerContext, the request, and the arena for the response. Only the last two stay valid.
// - bool step(const HandlerContext&, WalkBudget&): returns true when the member `response` is complete. A walk that
//   changes metadata also takes the RecordList.
// - Optional constants: `repeats_items` if the response answers a list in the request, `checks_size_itself` if the walk
//   may produce more than max_records_per_user_operation records, and `quota_error_since` as in ChangeRules.
template <class Walk, Walked walked>
class PartsOfWalk final : public RequestParts {
 public:
  using Request = typename Walk::Request;

  explicit PartsOfWalk(std::size_t per_step) : per_step_(per_step) {}
  // For a request that was decoded in steps. What it refers to must live longer than this object.
  PartsOfWalk(std::size_t per_step, const Request& decoded)
      : per_step_(per_step), is_decoded_(true), request_(decoded) {}

  bool holds_image() const override { return holds_image_; }

  bool next(HandlerCall& call, Outcome& outcome) override {
    if (!walk_) begin(call);
    holds_image_ = false;
    std::optional<Outcome> result = step(call);
    holds_image_ = !result && walked == Walked::image;
    if (!result) return false;
    outcome = std::move(*result);
    // An Envelope copies the response, so the memory of the walk is given back first.
    encoding_.reset();
    walk_.reset();
    arena_.reset();
    return true;
  }

 private:
  void begin(HandlerCall& call) {
    Reader reader(call.body);
    if (!is_decoded_) decode(reader, call.context.api_version, arena_, request_);  // cannot fail: it was decoded before
    decoded_bytes_ = arena_.bytes_used();
    walk_.emplace(call.handler(), request_, arena_);
    records_.emplace(call.records);
    if constexpr (requires { Walk::quota_error_since; })
      quota_.emplace(mutation_quota_of(call, Walk::quota_error_since));
    log_end_ = call.node.raft.log.end();
  }

  std::optional<Outcome> step(HandlerCall& call) {
    if (walked == Walked::image && !call.is_active()) return refuse_request(call, request_, ErrorCode::not_controller);
    WalkBudget budget(per_step_);
    if (!encoding_) {
      const bool is_complete = walk(call.handler(), budget);
      if (is_too_large(arena_.bytes_used() - decoded_bytes_))
        return refuse_at_limit(call, request_, Limit::response_size);
      if (!is_complete) return std::nullopt;
      constexpr bool checks_itself = requires { Walk::checks_size_itself; };
      if (!checks_itself && records_->size() > max_records_per_user_operation)
        return refuse_at_limit(call, request_, Limit::records);
      add_throttle_time(call, quota_, walk_->response);
      note_refused_items(call, request_, walk_->response);
      encoding_.emplace(call.correlation_id, call.context.api_version, walk_->response);
    }
    encoding_->measure(budget);
    if (is_too_large(encoding_->size())) return refuse_at_limit(call, request_, Limit::response_size);
    std::optional<Buffer> response = encoding_->step(budget);
    if (!response) return std::nullopt;
    Outcome outcome;
    outcome.response = std::move(*response);
    outcome.errors.add_errors_of(walk_->response);
    if (walked == Walked::frozen_view) {
      outcome.wait = WaitFor::nothing;
      return outcome;
    }
    HAYWARD_ASSERT(call.node.raft.log.end() == log_end_, "nothing is appended while a walk holds the image");
    call.records = std::move(*records_);
    call.pace = Pace::in_steps;
    return append_decided(call, request_, std::move(outcome));
  }

  // The size of the cluster does not limit a response that repeats the items of its request.
  static bool is_too_large(std::size_t response_bytes) {
    constexpr bool repeats_items = requires { Walk::repeats_items; };
    return repeats_items && response_bytes > max_joined_response_bytes;
  }

  bool walk(HandlerContext context, WalkBudget& budget) {
    if (quota_) context.mutation_quota = &*quota_;
    if constexpr (requires { walk_->step(context, budget); }) return walk_->step(context, budget);
    else return walk_->step(context, budget, *records_);
  }

  const std::size_t per_step_;
  const bool is_decoded_ = false;
  bool holds_image_ = false;
  Offset log_end_ = no_offset;  // at the first step
  Arena arena_;
  std::size_t decoded_bytes_ = 0;  // the request's part of `arena_`
  Request request_;
  std::optional<Walk> walk_;
  std::optional<RecordList> records_;
  std::optional<MutationQuota> quota_;
  std::optional<ResponseInSteps<typename Walk::Response, Walk::list>> encoding_;
};

template <class Walk, Walked walked>
Outcome walk_in_parts(std::size_t per_step) {
  return continue_in_parts(std::make_unique<PartsOfWalk<Walk, walked>>(per_step));
}

// Like change_metadata(), but a request with many items is a walk. `decide` does the same as the walk, in one step.
template <class Walk, class Decide>
Outcome change_listed_metadata(HandlerCall& call, Decide&& decide, const ChangeRules& rules = {}) {
  typename Walk::Request request;
  if (auto refused = decode_change(call, request)) return std::move(*refused);
  const std::size_t per_step = call.node.config.records_per_step;
  if (work_of(request) > per_step) return walk_in_parts<Walk, Walked::image>(per_step);
  return decide_and_append(call, request, decide, rules);
}

}  // namespace hayward::core
