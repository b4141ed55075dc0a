// See planned_moves.h.
#include "engine/core/node/planned_moves.h"

#include <algorithm>
#include <utility>

#include "engine/core/control/partitions/partition_changes.h"
#include "engine/core/control/topics/elect_leaders.h"
#include "engine/core/node/append.h"
#include "engine/core/node/periodic_work.h"

namespace hayward::core {
namespace {

// Each keeps its request and a list of partitions in memory. Further requests are served at once, as in Kafka.
constexpr std::size_t max_requested_moves = 4;

// A fence or a new process has ended the shutdown, or slices are completing it.
bool has_lost_its_broker(const PlannedMove& move, const NodeState& node) {
  if (move.kind() != PlannedMove::Kind::shutdown) return false;
  const BrokerIncarnation stopping = move.stopping_broker();
  const BrokerRegistration* broker = node.image.cluster().broker(stopping.id);
  return broker == nullptr || broker->epoch != stopping.epoch || broker->fenced ||
         std::ranges::binary_search(node.brokers.work.ineligible(), stopping.id);
}

// The response was made when the move began. If it is no longer true, handling the request again finds the errors.
void release_election(NodeState& node, std::uint64_t move, bool response_holds, MonoTime now, Effects& out) {
  std::erase_if(node.waiting.list(WaitFor::planned_move), [&](WaitingRequest& waiting) {
    if (waiting.move != move) return false;
    waiting.end = node.raft.log.end();
    node.waiting.add(response_holds ? WaitFor::commit : WaitFor::turn, std::move(waiting));
    return true;
  });
  node.waiting.send_committed(node.applied_commit, now, node.sent_errors, out);  // the last step may have had no record
}

}  // namespace

void PlannedMoves::add(PlannedMove move) { moves_.push_back({std::move(move), ++added_}); }

std::optional<std::uint64_t> PlannedMoves::add_request(const HandlerContext& context,
                                                       const messages::ElectLeadersRequest& request,
                                                       const RecordList& decided) {
  if (!elects_preferred_leaders(request) || !has_room_for_request()) return std::nullopt;
  const MonoTime deadline = PlannedMove::deadline_of_request(context.request.arrival, request.timeout_ms);
  const bool has_steps = needs_steps(context.config, decided.size()) && context.request.now.mono < deadline;
  if (!has_steps && context.awaited_brokers == nullptr) return std::nullopt;
  PlannedMove move = PlannedMove::requested_election(decided, deadline);
  if (!has_steps && !move.has_awaited_leader(Eligibility(context))) return std::nullopt;
  add(std::move(move));
  Entry& entry = moves_.back();
  entry.request = context.request;
  entry.request.listener = {};
  entry.client_id = std::exchange(entry.request.client_id, std::nullopt).value_or("");
  return entry.number;
}

bool PlannedMoves::has_room_for_request() const {
  return count(PlannedMove::Kind::requested_election) < max_requested_moves;
}

std::size_t PlannedMoves::count(PlannedMove::Kind kind) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(moves_, [kind](const Entry& entry) { return entry.move.kind() == kind; }));
}

bool PlannedMoves::is_stopping(BrokerIncarnation broker) const {
  return std::ranges::any_of(moves_, [broker](const Entry& entry) {
    return entry.move.kind() == PlannedMove::Kind::shutdown && entry.move.stopping_broker() == broker;
  });
}

PlannedMove::Progress PlannedMoves::advance(Entry& entry, NodeState& node, WalkBudget& budget, const Time& now,
                                            Effects& out) {
  RequestContext request = entry.request;
  request.client_id = entry.client_id;
  request.now = now;
  const HandlerContext context = handler_context(node, request);
  RecordList records = new_records(node);
  if (!entry.move.is_planned()) {
    PartitionChanges trial(context, records);
    entry.move.plan(budget, trial);
    if (!entry.move.is_planned()) return PlannedMove::Progress::out_of_budget;
    records.truncate(0);
  }
  PartitionChanges changes(context, records);
  // Kafka's automatic election puts 1,000 partitions into a batch. Neither the trial nor other jobs may make this one
  // smaller, because clients would then see the leaders change more often.
  WalkBudget batch(node.config.partitions_per_scan);
  const PlannedMove::Progress progress = entry.move.advance(now.mono, batch, changes);
  budget.charge(node.config.partitions_per_scan - batch.left());
  if (entry.move.kind() != PlannedMove::Kind::requested_election) append_own_records(node, records, now, out);
  else if (append_records(node, records, now, out, Pace::at_once, &request) != ErrorCode::none)
    entry.was_refused = true;
  return progress;
}

void PlannedMoves::take_turn(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  const auto entry = moves_.begin() + static_cast<std::ptrdiff_t>(turn_);
  if (has_lost_its_broker(entry->move, node)) {
    moves_.erase(entry);
    return;
  }
  if (!node.timers.is_set(Timer::planned_moves))
    node.timers.set(Timer::planned_moves, now.mono + pause_between_steps_ns());
  const PlannedMove::Progress progress = advance(*entry, node, budget, now, out);
  node.arena.reset();
  if (progress == PlannedMove::Progress::end_of_step) ++turn_;
  if (progress != PlannedMove::Progress::done || node.failed) return;
  switch (entry->move.kind()) {
    case PlannedMove::Kind::shutdown:
      node.brokers.work.add(BrokerChangeKind::controlled_shutdown, entry->move.stopping_broker());
      break;
    case PlannedMove::Kind::requested_election:
      release_election(node, entry->number, !entry->move.has_missed() && !entry->was_refused, now.mono, out);
      break;
    case PlannedMove::Kind::automatic_election: plan_preferred_elections(node, now); break;
    case PlannedMove::Kind::demotion: node.hand_over.pause_end = now.mono + ms_to_ns(HandOver::pause_ms); break;
  }
  moves_.erase(entry);
}

// The moves that still wait for their turn go first, so that none starves when the controller is slower than the steps.
void PlannedMoves::begin_step() {
  std::ranges::rotate(moves_, moves_.begin() + static_cast<std::ptrdiff_t>(std::exchange(turn_, 0)));
}

void PlannedMoves::cancel(NodeState& node) {
  *this = {};
  node.timers.clear(Timer::planned_moves);
  for (WaitingRequest& waiting : node.waiting.take(WaitFor::planned_move))
    node.waiting.add(WaitFor::turn, std::move(waiting));
}

}  // namespace hayward::core
