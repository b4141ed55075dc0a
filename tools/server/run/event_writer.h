// Moves the controller's events (engine/core/node/events/event_log.h) to the operator's log. It does so on a timer and
// in small portions, so a response has left before the text of its event is made. Runs on shard 0.
#pragma once

#include <algorithm>

#include "engine/core/node/node.h"
#include "engine/host/ring/deadline_timer.h"
#include "tools/server/run/operator_log.h"

namespace hayward::tools {

class EventWriter {
 public:
  EventWriter(ring::Port& port, core::Node& node, OperatorLog& out)
      : port_(port), node_(node), out_(out), timer_(port, on_timer, this) {}

  // Call this after every loop iteration.
  void update() {
    if (timer_.deadline_ns() <= soon_ns_) return;
    const MonoTime due = node_.events_due();
    if (due.ns >= timer_.deadline_ns()) return;
    soon_ns_ = port_.now_ns() + delay_ns;
    timer_.set_if_earlier(std::max(due.ns, soon_ns_));
  }
  // Writes all events and summaries now.
  void flush() { write(mono_never, SIZE_MAX); }

 private:
  static constexpr std::int64_t delay_ns = 5'000'000;
  static constexpr std::size_t lines_per_turn = 32;

  static void on_timer(void* owner) {
    auto& self = *static_cast<EventWriter*>(owner);
    self.write(MonoTime{self.port_.now_ns()}, lines_per_turn);
  }
  void write(MonoTime now, std::size_t most) {
    for (const core::events::Line& line : node_.take_events(now, most)) out_.event(line);
  }

  ring::Port& port_;
  core::Node& node_;
  OperatorLog& out_;
  std::int64_t soon_ns_ = 0;  // no new event can move the timer before this time
  ring::DeadlineTimer timer_;
};

}  // namespace hayward::tools
