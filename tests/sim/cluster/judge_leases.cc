// The part of the Judge that checks the leases of brokers.
#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "engine/core/control/configs/switches.h"
#include "engine/core/shards/shard_of_broker.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/runtime/reader.h"
#include "tests/sim/cluster/judge.h"

namespace hayward::sim {

// Heartbeats renew a lease when they arrive, even if the controller handles them later.
void Judge::arrived(Machine& machine, const core::Request& request) {
  note_fetch(request);
  if (request.api_key != messages::BrokerHeartbeatRequest::api_key) return;
  Reader reader(request.body);
  core::BrokerIncarnation broker;
  broker.id = NodeId{reader.read_i32()};
  broker.epoch = BrokerEpoch{reader.read_i64()};
  const std::int64_t offset = reader.read_i64();
  if (!reader.ok()) return;  // not a heartbeat, but garbage
  Heard& heard = seen_[machine.id()].heard[broker];
  const BrokerView::Broker* known = committed_.broker(broker.id);
  if (known != nullptr && broker.epoch != known->epoch) story_.count("C9");
  if (offset < heard.metadata_offset) return;        // perhaps an older heartbeat that has arrived late
  if (request.arrival.ns < clock_.now_ns()) return;  // already reported by the connection's previous shard
  heard = {clock_.now_ns(), time_without_pauses_ns(machine, broker.id), offset, clock_.now_ns() - machine.paused_ns(0)};
}

std::int64_t Judge::time_without_pauses_ns(const Machine& machine, NodeId broker) const {
  return clock_.now_ns() - machine.paused_ns(core::shard_of_broker(broker, machine.shards()));
}

Judge::Silence Judge::silence_of(const Machine& machine, Seen& seen, const core::BrokerIncarnation& broker) const {
  Silence silence;
  if (const auto heard = seen.heard.find(broker); heard != seen.heard.end()) {
    silence.controller_awake_ns = heard->second.controller_awake_ns;
    silence.ns = clock_.now_ns() - heard->second.at_ns;
    silence.time_without_pauses_ns = time_without_pauses_ns(machine, broker.id) - heard->second.time_without_pauses_ns;
  }
  const std::uint16_t shard = core::shard_of_broker(broker.id, machine.shards());
  if (shard < seen.paused_at_activation.size()) {
    silence.awake_since_activation_ns =
        time_without_pauses_ns(machine, broker.id) - (seen.activated_ns - seen.paused_at_activation[shard]);
  }
  return silence;
}

// Stores how long the broker was silent until now. The node handles the end of the lease later, and a heartbeat that
// arrives in the meantime must not shorten the stored time.
void Judge::expired(Machine& machine, const core::BrokerIncarnation& broker) {
  Seen& seen = seen_[machine.id()];
  seen.expired[broker] = silence_of(machine, seen, broker);
}

// A broker's registration and heartbeats are handled on the shard that has its lease.
void Judge::handled(Machine& machine, std::uint16_t shard, const core::Request& request) {
  if (request.api_key != messages::BrokerHeartbeatRequest::api_key) return;
  story_.count("L6");
  Reader reader(request.body);
  const NodeId broker{reader.read_i32()};
  if (!reader.ok()) return;  // not a heartbeat, but garbage
  const std::uint16_t owner = core::shard_of_broker(broker, machine.shards());
  if (shard != owner)
    report("L6: shard " + std::to_string(shard) + " of " + text(machine.id()) + " handles a heartbeat of broker " +
           std::to_string(broker.value) + ", whose lease is on shard " + std::to_string(owner));
}

// L11: only evidence fences a broker before its lease ends. The evidence is compared with what has really happened.
void Judge::check_crashed(Machine& machine, const std::string& line) {
  if (!line.contains(") seems to have crashed: ") || line.contains("; waiting, because ")) return;
  const auto number_after = [&](std::string_view word) {
    return std::stoll(line.substr(line.find(word) + word.size()));
  };
  const core::BrokerIncarnation broker{NodeId{static_cast<std::int32_t>(number_after("broker "))},
                                       BrokerEpoch{number_after("(epoch ")}};
  const Verdict verdict = line.ends_with("; fencing it now")      ? Verdict::fence
                          : line.ends_with(" would fence it now") ? Verdict::observe
                                                                  : Verdict::wait_for_lease;
  decides(broker, verdict);
  if (verdict != Verdict::fence) return;
  story_.count("L11");
  expired_.insert(broker);
  const std::string claim =
      "L11: " + text(machine.id()) + " takes broker " + std::to_string(broker.id.value) + " for crashed, but ";
  using enum core::CrashDetection;
  const core::CrashDetection mode =
      core::switches_in_force(machine.config(), machine.node().image().configs()).crash_detection;
  const bool is_silent = line.contains("does not answer");
  if (mode == off || mode == observe || (is_silent && mode != silent))
    report(claim + "its settings do not allow this evidence");
  if (!is_silent && has_looked_alive(broker)) report(claim + "its kernel has not closed its port");
}

void Judge::check_expired(Machine& machine, Seen& seen, const core::LeasesExpired& expired) {
  if (expired.controller_epoch != machine.node().view().epoch) return;  // the controller ignores an outdated report
  for (const core::BrokerIncarnation& broker : expired.brokers) {
    story_.count("L1");
    expired_.insert(broker);
    const auto reported = seen.expired.find(broker);
    const Silence silence =
        reported == seen.expired.end() ? silence_of(machine, seen, broker) : seen.expired.extract(reported).mapped();
    const std::string who = "broker " + std::to_string(broker.id.value);
    if (story_.is_told) story_.tell(text(machine.id()) + " lets the session of " + who + " expire");
    if (clock_.jumped_ns() > clock_.now_ns() - session_ns_) story_.count("L8");
    if (silence.ns < session_ns_)
      report("L1: the session of " + who + " expires at " + text(machine.id()) + ", but its last heartbeat came " +
             std::to_string(silence.ns / 1'000'000) + " ms before");
    if (silence.time_without_pauses_ns < session_ns_)
      report("L4: the session of " + who + " expires at " + text(machine.id()) + " because the controller was paused");
    if (silence.controller_awake_ns && machine.node().view().active &&
        clock_.now_ns() - machine.paused_ns(0) - *silence.controller_awake_ns < session_ns_)
      report("L4: the session of " + who + " expires at " + text(machine.id()) + " because shard 0 was paused");
    if (silence.awake_since_activation_ns < session_ns_)
      report("L3: the session of " + who + " expires directly after " + text(machine.id()) + " has become active");
  }
}

}  // namespace hayward::sim
