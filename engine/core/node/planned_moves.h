// The job that runs all planned moves of leaderships (control/partitions/planned_move.h). In each step, they take
// turns.
//
// Moves are only in memory, because each has a cause that the next active controller finds, also one of Java: a
// stopping broker asks again, a client repeats its refused request, and marks and preferred leaders are in the log.
// Runs on shard 0 of the active controller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "engine/core/control/partitions/planned_move.h"
#include "engine/core/control/request/context.h"
#include "engine/core/effect.h"
#include "schemas/messages/elect_leaders_request.h"

namespace hayward::core {

struct NodeState;

class PlannedMoves {
 public:
  // The first step of a new move needs no pause.
  void add(PlannedMove move);
  // Takes over the preferred elections of a request if they need steps, or a broker that has not found this controller
  // yet. Returns the number of the move, and the response must then wait in WaitFor::planned_move. As in Kafka, the
  // elections also happen if the client leaves.
  std::optional<std::uint64_t> add_request(const HandlerContext& context, const messages::ElectLeadersRequest& request,
                                           const RecordList& decided);
  bool has_room_for_request() const;
  std::size_t count(PlannedMove::Kind kind) const;
  bool is_stopping(BrokerIncarnation broker) const;

  bool has_turn() const { return turn_ < moves_.size(); }
  void take_turn(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);
  // Call this when Timer::planned_moves has expired.
  void begin_step();
  // Drops all moves. Their requests are handled again.
  void cancel(NodeState& node);

 private:
  struct Entry {
    PlannedMove move;
    std::uint64_t number = 0;
    RequestContext request{};  // for the event log; it has no views, so its client id is kept beside it
    std::string client_id{};
    bool was_refused = false;  // the records of a step could not be appended
  };

  PlannedMove::Progress advance(Entry& entry, NodeState& node, WalkBudget& budget, const Time& now, Effects& out);

  std::deque<Entry> moves_;
  std::size_t turn_ = 0;  // the moves before this one are done with the present step
  std::uint64_t added_ = 0;
};

}  // namespace hayward::core
