// See lease_judge.h.
#include "tests/sim/broker_life/lease_judge.h"

#include <algorithm>

#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/broker_heartbeat_response.h"
#include "tests/sim/cluster/names.h"

namespace hayward::sim {
namespace {

using messages::BrokerHeartbeatRequest;

std::vector<LeaseOracle::Incarnation> incarnations(const core::LeasesExpired& mail) {
  std::vector<LeaseOracle::Incarnation> brokers;
  brokers.reserve(mail.brokers.size());
  for (const auto& broker : mail.brokers) brokers.push_back({broker.id, broker.epoch});
  return brokers;
}

}  // namespace

LeaseJudge::LeaseJudge(const SimClock& clock, Story& story, const core::NodeConfig& config, std::uint16_t shards,
                       std::uint64_t events_between_checks)
    : Judge(clock, story, {config.node_id.value}, config.fetch_timeout_ms * ms, config.broker_session_timeout_ms * ms),
      events_between_checks_(events_between_checks),
      leases_(config.broker_session_timeout_ms * ms, 10 * ms, shards, 60 * ms, [shards](NodeId id) {
        return shards == 1 ? std::size_t{0} : 1 + static_cast<std::size_t>(id.value) % (shards - 1u);
      }) {
  commits = [this](const EncodedBatch& batch) { leases_.committed(batch.bytes); };
  decides = [this](const core::BrokerIncarnation& broker, Verdict verdict) {
    if (verdict == Verdict::fence) leases_.broker_crashed({broker.id, broker.epoch});
  };
}

void LeaseJudge::recovered(Machine& machine, const core::LogState& state, const std::vector<Buffer>& batches) {
  Judge::recovered(machine, state, batches);
  std::erase_if(log_, [&](const BatchPtr& batch) { return batch->base >= state.end; });
  std::vector<Bytes> survives;
  survives.reserve(log_.size());
  for (const BatchPtr& batch : log_) survives.emplace_back(batch->bytes);
  leases_.restarted(survives, state.snapshots.empty() ? Offset{0} : state.snapshots.back().id.end, clock_.now_ns());
  arrived_.clear();
  unanswered_.clear();
}

void LeaseJudge::iteration_begins(Machine& /*machine*/, std::uint16_t shard) {
  leases_.iteration(shard, clock_.now_ns());
}

void LeaseJudge::iteration_ended(Machine& machine, std::uint16_t shard) {
  leases_.check_pauses(shard, machine.leases(shard).paused_ns());
  if (shard == 0) leases_.check_not_late(clock_.now_ns());
  if (const auto broken = leases_.violation()) report(*broken);
}

LeaseJudge::Arrival LeaseJudge::arrival_of(const core::Request& request) {
  return {request.arrival.ns, request.correlation_id, hash_of(request.body)};
}

void LeaseJudge::arrived(Machine& machine, const core::Request& request) {
  Judge::arrived(machine, request);
  if (request.api_key != BrokerHeartbeatRequest::api_key) return;
  if (arrived_.contains(arrival_of(request))) return;  // the connection's previous shard has reported it
  Reader reader(request.body);
  Arena arena;
  BrokerHeartbeatRequest heartbeat;
  if (!decode(reader, request.api_version, arena, heartbeat)) return report("a heartbeat cannot be decoded");
  LeaseOracle::Heartbeat& noted = arrived_[arrival_of(request)];
  noted = {.broker = {heartbeat.broker_id, heartbeat.broker_epoch},
           .offset = heartbeat.current_metadata_offset,
           .want_fence = heartbeat.want_fence,
           .want_shut_down = heartbeat.want_shut_down};
  leases_.arrived(request.connection.shard, noted, machine.node().view().log_end, clock_.now_ns());
}

void LeaseJudge::expired(Machine& machine, const core::BrokerIncarnation& broker) {
  Judge::expired(machine, broker);
  leases_.mailed({{broker.id, broker.epoch}}, clock_.now_ns());
}

void LeaseJudge::before(Machine& machine, const core::Event& event) {
  Judge::before(machine, event);
  if (const auto* request = std::get_if<core::Request>(&event)) {
    begin_request(*request);
  } else if (const auto* mail = std::get_if<core::LeasesExpired>(&event)) {
    if (machine.shards() == 1) leases_.mailed(incarnations(*mail), clock_.now_ns());
    leases_.expired(incarnations(*mail));
  } else if (const auto* contacts = std::get_if<core::BrokerContacts>(&event)) {
    for (const auto& contact : contacts->brokers)
      leases_.metadata_offset_reported({contact.broker.id, contact.broker.epoch}, contact.metadata_offset);
  }
}

void LeaseJudge::begin_request(const core::Request& request) {
  unanswered_.erase(request.connection);
  if (request.api_key != BrokerHeartbeatRequest::api_key) return;
  const auto heartbeat = arrived_.find(arrival_of(request));
  if (heartbeat == arrived_.end()) return report("L1: the node gets a heartbeat whose arrival no shard has noted");
  leases_.handled(unanswered_[request.connection] = heartbeat->second);
}

void LeaseJudge::after(Machine& machine, const core::Event* event, const core::Effects& effects) {
  Judge::after(machine, event, effects);
  std::vector<LeaseOracle::Incarnation> granted;
  bool activated = false;
  for (const core::Effect& effect : effects) {
    if (const auto* append = std::get_if<core::Append>(&effect))
      leases_.appended(log_.emplace_back(append->batch)->bytes, clock_.now_ns());
    if (std::holds_alternative<core::ResetLeases>(effect)) activated = true;
    if (const auto* grant = std::get_if<core::GrantLease>(&effect))
      granted.push_back({grant->broker.id, grant->broker.epoch});
  }
  const auto* request = std::get_if<core::Request>(event);
  if (request != nullptr && unanswered_.contains(request->connection))
    leases_.decided(unanswered_.at(request->connection));
  if (activated) leases_.activated(clock_.now_ns(), granted);
  if (const auto* mail = std::get_if<core::LeasesExpired>(event)) {
    std::vector<LeaseOracle::Incarnation> ended = incarnations(*mail);
    std::erase_if(ended, [&](const auto& broker) { return std::ranges::count(granted, broker) > 0; });
    leases_.expiry_handled(ended);
    for (const LeaseOracle::Incarnation& broker : granted) leases_.extended(broker, clock_.now_ns());
    if (!granted.empty()) story_.count("L13");
  }
  for (const core::Effect& effect : effects) {
    if (const auto* reply = std::get_if<core::Reply>(&effect)) check_reply(*reply);
  }
  if (++events_ % events_between_checks_ == 0) check_image(machine.node());
}

void LeaseJudge::check_reply(const core::Reply& reply) {
  const auto heartbeat = unanswered_.extract(reply.connection);
  if (!heartbeat) return;
  constexpr std::int16_t version = 2;  // of all heartbeats of a model broker
  Arena arena;
  Reader reader(response_body(reply.bytes, BrokerHeartbeatRequest::api_key, version));
  messages::BrokerHeartbeatResponse response;
  if (!decode(reader, version, arena, response)) return report("the response to a heartbeat cannot be decoded");
  if (heartbeat.mapped().must_be_unfenced) story_.count("L10");
  leases_.answered(heartbeat.mapped(), response.error_code, response.is_fenced);
}

// A crash can take back the records that are not flushed, so only an image without them enters the history.
void LeaseJudge::check_image(const core::Node& node) {
  if (const auto broken = core::check(node.image())) report(*broken);
  if (node.view().high_watermark != node.view().log_end || !node.view().active) return;
  if (const auto broken = images_.observe(node.image())) report(*broken);
}

}  // namespace hayward::sim
