// What a QuorumWorld does with the events and effects of its controllers, and with the messages on the network.
// Owner: QuorumWorld.
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "engine/core/image/image.h"
#include "engine/core/image/invariants.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_snapshot_request.h"
#include "tests/sim/quorum/quorum_world.h"

namespace hayward::sim {
namespace {

Buffer joined(const Buffer& head, Bytes slice, const Buffer& tail, bool compact_length) {
  Buffer length(10);
  Writer writer(length);
  writer.write_count(static_cast<std::int64_t>(slice.size()), compact_length);
  length.resize(writer.written());
  Buffer all = head;
  all.insert(all.end(), length.begin(), length.end());
  all.insert(all.end(), slice.begin(), slice.end());
  all.insert(all.end(), tail.begin(), tail.end());
  return all;
}

}  // namespace

Network::Events QuorumWorld::network_events() {
  Network::Events events;
  events.arrived = [this](const Network::Call& call, std::uint32_t connection) {
    const core::SendToPeer& request = call.request;
    Requester requester{.id = call.from, .api_key = request.api_key, .version = request.api_version, .mark = {}};
    ask(*controllers_.at(call.to), connection, request.api_key, request.api_version, request.body,
        std::move(requester));
  };
  events.answered = [this](const Network::Call& call, bool failed, bool refused, Bytes body) {
    auto input = std::make_unique<Controller::Input>();
    input->bytes.assign(body.begin(), body.end());
    input->event = core::PeerReply{.peer = call.request.peer,
                                   .api_key = call.request.api_key,
                                   .api_version = call.request.api_version,
                                   .token = call.request.token,
                                   .failed = failed,
                                   .refused = refused,
                                   .highest_version = -1,
                                   .body = input->bytes};
    controllers_.at(call.from)->inputs.push_back(std::move(input));
  };
  events.closed = [this](Id to, std::uint32_t connection) {
    auto input = std::make_unique<Controller::Input>();
    input->event = core::ConnectionClosed{{connection, 1, 0}};
    controllers_.at(to)->inputs.push_back(std::move(input));
  };
  events.process = [this](Id id) {
    const auto at = controllers_.find(id);
    return at == controllers_.end() || !at->second->node ? 0 : at->second->process;
  };
  return events;
}

// Reports a fetch to the oracle when the process handles it. If the process was paused, the fetch may have arrived much
// earlier.
void QuorumWorld::note_contact(const Controller& controller, const core::Event& event) {
  const auto* request = std::get_if<core::Request>(&event);
  if (request == nullptr) return;
  const Id id = controller.config.node_id.value;
  const auto requester = requesters_.find({id, request->connection.slot});
  if (requester == requesters_.end() || requester->second.id == 0) return;
  if (request->api_key == messages::FetchRequest::api_key ||
      request->api_key == messages::FetchSnapshotRequest::api_key) {
    oracle_.fetch_received(id, requester->second.id, now_ns_);
  }
}

void QuorumWorld::handle_event(Controller& controller, const core::Event& event) {
  ++counters_.events;
  trace_.add(static_cast<std::uint64_t>(now_ns_));
  trace_.add(event.index());
  trace_.add(static_cast<std::uint64_t>(controller.config.node_id.value));
  if (std::getenv("HAYWARD_TRACE") != nullptr) {
    std::fprintf(stderr, "%lld c%d event %zu\n", static_cast<long long>(now_ns_ / 1000),
                 controller.config.node_id.value, event.index());
  }
  note_contact(controller, event);
  core::Effects effects;
  controller.node->step({{now_ns_}, now_ns_ / ms}, event, effects);
  // Apply the changes of the log first, so that the oracle knows them when it checks the messages.
  for (core::Effect& effect : effects) {
    if (std::holds_alternative<core::Append>(effect) || std::holds_alternative<core::Truncate>(effect))
      carry_out(controller, effect);
  }
  observe(controller);
  for (core::Effect& effect : effects) {
    if (!controller.node) break;
    if (!std::holds_alternative<core::Append>(effect) && !std::holds_alternative<core::Truncate>(effect))
      carry_out(controller, effect);
  }
}

std::map<Id, DiskView> QuorumWorld::disks() const {
  std::map<Id, DiskView> views;
  for (const auto& [id, controller] : controllers_) {
    views[id] = {&controller->log.batches(), controller->log.flushed_end(), controller->log.start()};
  }
  return views;
}

void QuorumWorld::observe(Controller& controller) {
  const core::NodeView view = controller.node->view();
  const core::Image& image = controller.node->image();
  ObservedNode observed;
  observed.id = controller.config.node_id.value;
  observed.incarnation = controller.process;
  observed.epoch = view.epoch;
  observed.leader = view.leader;
  observed.is_leader = view.leader == controller.config.node_id;
  observed.high_watermark = view.high_watermark;
  observed.log_end = view.log_end;
  observed.image_offset = view.image_is_whole ? image.last_offset() : no_offset;
  if (!observed.is_leader && view.image_is_whole && image.last_offset().value != controller.image_offset) {
    controller.image_offset = image.last_offset().value;
    controller.image_hash = image.hash();
    if (auto failure = core::check(image); failure && !failure_) failure_ = *failure;
  }
  if (observed.is_leader) controller.image_offset = -1;
  observed.image_hash = controller.image_hash;
  oracle_.event_handled(observed, disks(), now_ns_);
}

void QuorumWorld::carry_out(Controller& controller, core::Effect& effect) {
  const Id id = controller.config.node_id.value;
  std::visit(
      core::Overloaded{
          [&](core::Append& append) {
            trace_.add(append.batch->bytes);
            controller.log.append(append.batch, now_ns_);
          },
          [&](core::PersistQuorumState& persist) { controller.log.persist(persist.state, persist.token, now_ns_); },
          [&](core::Truncate& cut) {
            ++counters_.truncations;
            oracle_.truncated(id, controller.node->view().leader == controller.config.node_id, cut.end, disks().at(id));
            controller.log.truncate(cut.end);
          },
          [&](core::Reply& answer) { reply(controller, answer.connection, answer.bytes); },
          [&](core::ReplyWithRecords& records) {
            const Buffer slice = controller.log.read(records.from, records.to, records.max_bytes);
            reply(controller, records.connection, joined(records.head, slice, records.tail, records.compact_length));
          },
          [&](core::ReplyWithSnapshotBytes& chunk) {
            const Buffer slice = controller.log.read_snapshot(chunk.id, chunk.position, chunk.length);
            reply(controller, chunk.connection, joined(chunk.head, slice, chunk.tail, true));
          },
          [&](core::SendToPeer& send) {
            trace_.add(send.body);
            oracle_.request_sent(id, id_of(send), send.api_key, send.api_version, send.body,
                                 controller.log.flushed_end());
            network_.send(id, std::move(send), now_ns_);
          },
          [&](core::WriteSnapshot& snapshot) { controller.log.write_snapshot(snapshot, now_ns_); },
          [&](core::WriteSnapshotPart& part) {
            counters_.snapshots_loaded += part.last;
            controller.log.write_snapshot_part(std::move(part), now_ns_);
          },
          [&](core::ArmTimer& timer) { controller.timer_ns = timer.at.ns; },
          [&](core::Fail& failed) {
            if (!failure_) failure_ = "controller " + std::to_string(id) + ": " + failed.reason;
          },
          [&](core::LogLine& line) {
            if (std::getenv("HAYWARD_TRACE") != nullptr) {
              std::fprintf(stderr, "%lld c%d %s\n", static_cast<long long>(now_ns_ / 1000), id, line.text.c_str());
            }
            if (line.level == core::LogLevel::error && !failure_)
              failure_ = "controller " + std::to_string(id) + ": " + line.text;
          },
          [&](core::Stopped&) {
            crash(controller);
            controller.restart_ns = now_ns_ + pick(100, 2000) * ms;
          },
          [](core::CloseConnection&) {}, [](core::ShardEffect auto&) {},  // these simulated controllers have no brokers
      },
      effect);
}

void QuorumWorld::ask(Controller& controller, std::uint32_t connection, std::int16_t key, std::int16_t version,
                      Bytes body, Requester requester) {
  const Id id = controller.config.node_id.value;
  requester.anonymous = is_anonymous_fetch(key, version, body);
  requesters_[{id, connection}] = std::move(requester);
  auto input = std::make_unique<Controller::Input>();
  input->bytes.assign(body.begin(), body.end());
  input->listener = "CONTROLLER";
  core::Request request;
  request.connection = {connection, 1, 0};
  request.api_key = key;
  request.api_version = version;
  request.correlation_id = 7;
  request.client_id = "sim";
  request.body = input->bytes;
  request.arrival = {now_ns_};
  request.listener = input->listener;
  input->event = request;
  controller.inputs.push_back(std::move(input));
}

void QuorumWorld::reply(Controller& controller, core::ConnectionId connection, Bytes frame) {
  const Id id = controller.config.node_id.value;
  const auto at = requesters_.find({id, connection.slot});
  if (at == requesters_.end()) return;  // the second response to a duplicated request
  const Requester requester = std::move(at->second);
  requesters_.erase(at);
  const Bytes body = response_body(frame, requester.api_key, requester.version);
  trace_.add(body);
  if (requester.id != 0) {
    oracle_.response_sent(id, requester.anonymous ? 0 : requester.id, requester.api_key, requester.version, body);
    network_.answer(id, connection.slot, Buffer(body.begin(), body.end()), now_ns_);
    return;
  }
  client_answered(requester, body);
}

}  // namespace hayward::sim
