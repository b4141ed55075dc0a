// Handles a long request in parts (long_requests.h). The items of the request are independent of each other. So each
// part is handled like a request of its own, and the responses are joined into one.
// Owner: the node. Runs on shard 0.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "engine/core/node/requests/request_steps.h"
#include "schemas/runtime/writer.h"

namespace hayward::core {

// Joins encoded responses into one. They differ only in one list, which is the last field of the message.
template <class Response>
class JoinedResponse {
 public:
  // Adds an encoded response whose list has `items` items.
  void add(std::int16_t version, const Buffer& response, std::size_t items) {
    // A response with an empty list. It consists of the fields before the list, the list, and the tagged fields.
    if (head_.empty()) head_ = encode_response(0, version, Response{});
    flexible_ = version >= Response::first_flexible_version;
    const std::size_t tail = flexible_ ? 1 : 0;
    const std::size_t count_before = flexible_ ? uvarint_size(1) : sizeof(std::int32_t);
    const std::size_t count_now = flexible_ ? uvarint_size(items + 1) : sizeof(std::int32_t);
    list_at_ = head_.size() - tail - count_before;
    const auto from = response.begin() + static_cast<std::ptrdiff_t>(list_at_ + count_now);
    items_.insert(items_.end(), from, response.end() - static_cast<std::ptrdiff_t>(tail));
    count_ += items;
  }
  std::size_t size() const { return items_.size(); }

  // Returns the whole response. It begins with the correlation id.
  Buffer finish(std::int32_t correlation_id) {
    Buffer head(list_at_ + (flexible_ ? uvarint_size(count_ + 1) : sizeof(std::int32_t)));
    std::copy_n(head_.begin(), list_at_, head.begin());
    Writer(head).write_i32(correlation_id);
    Writer(MutableBytes(head).subspan(list_at_)).write_count(static_cast<std::int64_t>(count_), flexible_);
    items_.insert(items_.begin(), head.begin(), head.end());
    if (flexible_) items_.push_back(std::byte{0});  // no tagged fields
    return std::move(items_);
  }

 private:
  Buffer head_;
  Buffer items_;
  std::size_t list_at_ = 0;
  std::size_t count_ = 0;
  bool flexible_ = true;
};

// `Api` splits and handles the request. It has these members:
// - Request and Response: the types of the messages.
// - bool take(const HandlerCall&, const Request& whole, Request& part): puts the next items of `whole` into `part`.
//   Returns false if no items are left.
// - Outcome handle(HandlerCall&, const Request& part, std::size_t& items): handles `part`, and sets `items` to the
//   number of items in the response.
template <class Api>
class PartsOf final : public RequestParts {
 public:
  bool next(HandlerCall& call, Outcome& outcome) override {
    if (!begun_) {
      begun_ = true;
      Reader reader(call.body);
      decode(reader, call.context.api_version, arena_, whole_);  // cannot fail: it was decoded before
    }
    typename Api::Request part;
    if (api_.take(call, whole_, part)) {
      std::size_t items = 0;
      outcome = api_.handle(call, part, items);
      if (outcome.wait == WaitFor::nothing) return true;  // only errors are sent immediately; they end the request
      joined_.add(call.context.api_version, outcome.response, items);
      errors_.add(outcome.errors);
      if (joined_.size() <= max_joined_response_bytes) return false;
      outcome = refuse_at_limit(call, whole_, Limit::response_size);
      return true;
    }
    outcome = {};
    outcome.response = joined_.finish(call.correlation_id);
    outcome.errors = std::move(errors_);
    return true;
  }

 private:
  bool begun_ = false;
  Arena arena_;
  typename Api::Request whole_;
  Api api_;
  JoinedResponse<typename Api::Response> joined_;
  ErrorCounts errors_;
};

// Handles the request in parts, the first one in the next Tick.
template <class Api>
Outcome handle_in_parts() {
  return continue_in_parts(std::make_unique<PartsOf<Api>>());
}

}  // namespace hayward::core
