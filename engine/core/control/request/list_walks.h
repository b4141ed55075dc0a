// Parts for a handler that goes through the list of a request in several steps (node/requests/walk_in_parts.h).
// Runs on shard 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "engine/core/control/request/context.h"
#include "engine/core/image/walk_budget.h"

namespace hayward::core {

// The context of a walk's first step, for all its steps. A lease can end during the walk. Its fence comes after the
// records of the walk, so the walk must not see it.
class KeptContext {
 public:
  KeptContext(const HandlerContext& first, Arena& arena)
      : request_(first.request),
        ineligible_(first.ineligible_brokers.begin(), first.ineligible_brokers.end()),
        lost_(first.lost_directories.begin(), first.lost_directories.end()),
        unregistering_(first.unregistering_brokers.begin(), first.unregistering_brokers.end()),
        context_{first.image,
                 first.config,
                 request_,
                 first.next_offset,
                 arena,
                 first.prng,
                 first.authorizer,
                 ineligible_,
                 lost_,
                 unregistering_,
                 /*mutation_quota=*/nullptr,
                 first.denied,
                 first.topic_defaults,
                 first.topic_rules,
                 first.awaited_brokers} {
    request_.listener = arena.copy(request_.listener);
    if (request_.client_id) request_.client_id = arena.copy(*request_.client_id);
  }
  KeptContext(const KeptContext&) = delete;
  KeptContext& operator=(const KeptContext&) = delete;

  const HandlerContext& get() const { return context_; }

 private:
  RequestContext request_;
  const std::vector<NodeId> ineligible_;
  const std::vector<LostDirectory> lost_;
  const std::vector<NodeId> unregistering_;
  const HandlerContext context_;
};

// Does all steps of a walk that changes metadata, for a short request.
template <class Walk>
typename Walk::Response walk_at_once(const HandlerContext& context, const typename Walk::Request& request,
                                     RecordList& records) {
  Walk walk(context, request, context.arena);
  WalkBudget unlimited(SIZE_MAX);
  walk.step(context, unlimited, records);
  return walk.response;
}

// A position in a list or a map. Nothing may be added to it after the first call.
template <class Items>
class ListPosition {
 public:
  // Calls `visit(item)` for the next items, until the budget is spent. Returns true at the end of the list.
  template <class Visit>
  bool walk(Items& items, WalkBudget& budget, Visit&& visit) {
    for (auto& at = next_ ? *next_ : next_.emplace(items.begin()); at != items.end(); ++at) {
      if (budget.spent()) return false;
      budget.charge(1);
      visit(*at);
    }
    return true;
  }

 private:
  std::optional<decltype(std::declval<Items&>().begin())> next_;
};

// A position in a list of topics, each of which has a list of partitions.
class ListedPartitions {
 public:
  // Calls `begin(topic)` for each topic, and then `visit(topic, partition)` for each item of `topic.*partitions`. Stops
  // when the budget is spent. Returns true at the end of the list.
  template <class List, class Member, class Begin, class Visit>
  bool walk(const List& topics, Member partitions, WalkBudget& budget, Begin&& begin, Visit&& visit) {
    for (; topic_ < topics.size(); ++topic_, done_ = 0) {
      const auto& topic = topics[topic_];
      for (; done_ <= (topic.*partitions).size(); ++done_) {
        if (budget.spent()) return false;
        budget.charge(1);
        if (done_ == 0) begin(topic);
        else visit(topic, (topic.*partitions)[done_ - 1]);
      }
    }
    return true;
  }

 private:
  std::size_t topic_ = 0;
  std::size_t done_ = 0;  // calls for this topic, including begin()
};

}  // namespace hayward::core
