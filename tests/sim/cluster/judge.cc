#include "tests/sim/cluster/judge.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "engine/core/broker_alias.h"
#include "engine/core/image/image.h"
#include "engine/core/raft/requests/fetch.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_snapshot_request.h"
#include "schemas/messages/vote_request.h"
#include "tests/sim/cluster/coverage.h"
#include "tests/sim/cluster/names.h"

namespace hayward::sim {
namespace {

constexpr std::string_view client_prefix = "raft-client-";

Id controller_in(std::optional<std::string_view> client_id) {
  Id id = 0;
  if (client_id && client_id->starts_with(client_prefix))
    std::from_chars(client_id->data() + client_prefix.size(), client_id->data() + client_id->size(), id);
  return id;
}

std::string describe(const core::QuorumState& state) {
  return "epoch " + std::to_string(state.epoch.value) + ", leader " + std::to_string(state.leader.value) +
         ", vote for " + std::to_string(state.voted.value);
}

// The response as it would be if the log had returned no bytes.
Buffer without_records(const core::ReplyWithRecords& reply) {
  Buffer frame = reply.head;
  if (reply.compact_length) frame.push_back(std::byte{1});
  else frame.resize(frame.size() + sizeof(std::int32_t));
  frame.insert(frame.end(), reply.tail.begin(), reply.tail.end());
  return frame;
}

}  // namespace

bool Judge::can_spare_a_disk() {
  const PersistedState first = oracle_.persisted(disks_.begin()->first);
  return first.leader != no_node && std::ranges::all_of(disks_, [&](const auto& entry) {
           const PersistedState& state = oracle_.persisted(entry.first);
           return state.epoch == first.epoch && state.leader == first.leader && oracle_.is_up_to_date(entry.second);
         });
}

void Judge::disk_replaced(Id id) {
  seen_[id] = {};
  disks_[id] = seen_[id].log.view();
  oracle_.disk_replaced(id);
}

void Judge::recovered(Machine& machine, const core::LogState& state, const std::vector<Buffer>& batches) {
  Seen& seen = seen_[machine.id()];
  SeenLog found;
  found.begin(batches.empty() ? state.end : Offset{read_head(batches.front()).base});
  for (const Buffer& batch : batches) found.add(batch);
  if (seen.log.flushed() > Offset{0}) story_.count("S3");
  const auto lost = seen.log.find_lost_batch(found);
  if (lost && !seen.may_lose) report("S3: " + text(machine.id()) + ": " + *lost);
  if (lost) story_.count("S2");
  if (seen.recovery_interrupted) story_.count("S5");
  const core::QuorumState quorum = state.quorum_state.value_or(core::QuorumState{});
  if (seen.log.flushed() > Offset{0}) story_.count("S6");
  if (!seen.log.is_possible_after_restart(quorum))
    report("S6: " + text(machine.id()) + " has stored " + describe(*seen.log.quorum()) + ", but finds " +
           describe(quorum));
  const Offset refetch_to = lost ? std::max(seen.refetch_to, seen.log.flushed()) : seen.refetch_to;
  seen = {};
  found.begin(quorum);
  seen.log = std::move(found);
  seen.refetch_to = refetch_to;
  seen.loaded_snapshot = !state.snapshots.empty() && state.snapshots.back().id.end > Offset{0};
  disks_[machine.id()] = seen.log.view();
  oracle_.restarted(machine.id());
  oracle_.persisted(machine.id(), {quorum.epoch, quorum.leader, quorum.voted});
  if (quorum.voted != no_node) seen.voted = quorum.epoch;
  if (quorum.leader == machine.config().node_id) story_.count("R12");
}

void Judge::note_fetch(const core::Request& request) {
  if (request.api_key != messages::FetchRequest::api_key || controller_in(request.client_id) != 0) return;
  arena_.reset();
  messages::FetchRequest fetch;
  Reader reader(request.body);
  if (!decode(reader, request.api_version, arena_, fetch) || fetch.topics.empty() || fetch.topics[0].partitions.empty())
    return;
  const NodeId replica = core::raft::replica_id_of(fetch, request.api_version);
  const NodeId owner = core::node_with_alias(replica);
  Offset& fetched = fetched_[owner == no_node ? replica : owner];
  fetched = std::max(fetched, fetch.topics[0].partitions[0].fetch_offset);
}

void Judge::note_request(Machine& machine, Seen& seen, const core::Request& request) {
  const Id from = controller_in(request.client_id);
  Requester& requester = seen.requesters[request.connection];
  requester = {from, request.api_key, request.api_version, Epoch{-1}};
  // The garbage of a Stranger has no client id.
  if (const auto* api = messages::find_api(request.api_key); api != nullptr && !request.client_id.value_or("").empty())
    story_.count(api->name);
  if (registers && request.api_key == messages::BrokerRegistrationRequest::api_key) {
    const Offset log_end{std::max(machine.node().view().log_end.value, oracle_.log().end())};
    registers(NodeId{Reader(request.body).read_i32()}, log_end);
  }
  if (from != 0) note_vote_request(machine, request, requester);
  if (from != 0) note_resignation(machine, request);
  requester.anonymous = from != 0 && is_anonymous_fetch(request.api_key, request.api_version, request.body);
  if (from != 0 && (request.api_key == messages::FetchRequest::api_key ||
                    request.api_key == messages::FetchSnapshotRequest::api_key)) {
    oracle_.fetch_received(machine.id(), from, clock_.now_ns());
  }
}

// S2: a node that has lost flushed records does not vote until it has fetched them again.
void Judge::check_vote(Machine& machine, Seen& seen, const core::QuorumState& durable) {
  if (durable.voted == no_node || durable.epoch <= seen.voted) return;
  seen.voted = durable.epoch;
  if (durable.voted == machine.config().node_id) check_candidate(machine, seen, durable.epoch);
  if (seen.refetch_to > Offset{0})
    report("S2: " + text(machine.id()) + " votes, but it has lost records that it had flushed");
}

void Judge::before(Machine& machine, const core::Event& event) {
  Seen& seen = seen_[machine.id()];
  if (const auto* request = std::get_if<core::Request>(&event)) note_request(machine, seen, *request);
  if (const auto* closed = std::get_if<core::ConnectionClosed>(&event)) seen.requesters.erase(closed->connection);
  if (std::holds_alternative<core::SnapshotDamaged>(event)) story_.count("damaged snapshot that is not sent");
  if (const auto* expired = std::get_if<core::LeasesExpired>(&event)) check_expired(machine, seen, *expired);
  if (const auto* part = std::get_if<core::SnapshotPartWritten>(&event)) {
    if (part->installed) {
      seen.image_offset = -1;
      story_.count("snapshot of the leader installed");
      seen.loaded_snapshot = true;
      if (voters_changed_ns_ > seen.download_begun_ns) story_.count("snapshot installed while the voters changed");
    }
  }
  const auto durable = seen.log.note(event);
  if (seen.log.flushed() >= seen.refetch_to) seen.refetch_to = Offset{0};
  if (durable) {
    check_vote(machine, seen, *durable);
    story_.count("R4");
    if (durable->voted != no_node) {
      story_.count("R2");
      voted(machine);
    }
    oracle_.persisted(machine.id(), {durable->epoch, durable->leader, durable->voted});
  }
  disks_[machine.id()] = seen.log.view();
}

void Judge::after(Machine& machine, const core::Event* event, const core::Effects& effects) {
  Seen& seen = seen_[machine.id()];
  // The simulated time stands still while a timer is due, so such a busy loop would never end.
  seen.steps_at_once =
      std::exchange(seen.last_step_ns, clock_.now_ns()) == clock_.now_ns() ? seen.steps_at_once + 1 : 0;
  HAYWARD_ASSERT(seen.steps_at_once < 1'000'000, "a controller clears or moves each timer that has expired");
  // Update the log first, because the oracle needs it to check the messages.
  for (const core::Effect& effect : effects) {
    if (const auto* cut = std::get_if<core::Truncate>(&effect)) {
      story_.count("R8");
      if (story_.is_told) story_.tell(text(machine.id()) + " truncates its log at " + std::to_string(cut->end.value));
      oracle_.truncated(machine.id(), machine.node().view().leader == machine.config().node_id, cut->end,
                        seen.log.view());
    }
    const auto* part = std::get_if<core::WriteSnapshotPart>(&effect);
    if (part != nullptr && part->position == 0) {
      seen.download_begun_ns = clock_.now_ns();
      downloads();
    }
    const auto* persist = std::get_if<core::PersistQuorumState>(&effect);
    if (persist != nullptr && persist->state.voted != no_node) voted(machine);
    if (const auto* line = std::get_if<core::LogLine>(&effect)) check_crashed(machine, line->text);
    seen.log.note(effect);
  }
  disks_[machine.id()] = seen.log.view();
  observe(machine, seen);
  for (const core::Effect& effect : effects) check_message(machine, seen, effect);
  if (stepped) stepped(machine, event == nullptr, effects);
}

void Judge::observe(Machine& machine, Seen& seen) {
  const core::NodeView view = machine.node().view();
  const core::Image& image = machine.node().image();
  ObservedNode observed;
  observed.id = machine.id();
  observed.incarnation = machine.process();
  observed.epoch = view.epoch;
  observed.leader = view.leader;
  observed.is_leader = view.leader == machine.config().node_id;
  observed.high_watermark = view.high_watermark;
  observed.log_end = view.log_end;
  observed.image_offset = view.image_is_whole ? image.last_offset() : no_offset;
  if (!view.image_is_whole) story_.count(view.active ? "large change in steps" : "replay or undo in steps");
  if (observed.is_leader) {
    seen.image_offset = -1;
  } else if (view.image_is_whole && image.last_offset().value != seen.image_offset) {
    observe_image(machine, seen, image);
  }
  observed.image_hash = seen.image_hash;
  observe_role(machine, seen, view);
  const std::int64_t committed = oracle_.log().end();
  oracle_.event_handled(observed, disks_, clock_.now_ns());
  if (oracle_.log().end() == committed) return;
  story_.count("R7");
  story_.count("R10");
  if (disks_.size() > first_voters_.size())
    story_.count("R17");  // an observer may have the records, too, but must not count for the majority
  const std::vector<BatchPtr>& batches = *seen.log.view().batches;
  const auto first = std::ranges::lower_bound(batches, Offset{committed}, {}, [](const auto& b) { return b->base; });
  for (const BatchPtr& batch : std::ranges::subrange(first, batches.end())) {
    if (batch->last.value >= oracle_.log().end()) break;
    if (std::exchange(committed_epoch_, batch->epoch.value) != batch->epoch.value) story_.count("R9");
    committed_.apply(batch->bytes);
    if (commits) commits(*batch);
    if (batch->control && voters_in(batch->bytes)) {
      story_.count("R14");
      ++voter_sets_;
      voters_changed_ns_ = clock_.now_ns();
      if (story_.is_told) story_.tell("the voters have changed");
    }
  }
}

// Checks the image of a follower, if records can have changed it. At the same offset, all followers have equal images
// (invariant C14). So most checks run only for the first follower that reaches an offset.
void Judge::observe_image(Machine& machine, Seen& seen, const core::Image& image) {
  const Offset before{std::exchange(seen.image_offset, image.last_offset().value)};
  const bool has_other_past = before < Offset{0};
  if (!has_other_past && seen.log.has_only_no_ops(Offset{before.value + 1}, image.last_offset())) return;
  seen.image_hash = image.hash();
  for (const std::string_view rule : {"R5", "C1 - C8", "C14", "C15"}) story_.count(rule);
  if (const auto version = image.features().metadata_version();
      version && std::exchange(seen.metadata_version, version->level) != version->level)
    story_.count("C17");
  const bool is_new = image.last_offset() > newest_image_;
  if (is_new) newest_image_ = image.last_offset();
  if (is_new || has_other_past) {
    if (const auto broken = core::check(image)) report(text(machine.id()) + ": " + *broken);
  }
  if (is_new) {
    if (const auto broken = history_.observe(image)) report(text(machine.id()) + ": " + *broken);
  }
  if (image.in_transaction()) return;
  if (is_new || has_other_past) {
    story_.count("C16");
    for (const auto& [ordinal, topic] : image.topics().all()) {
      if (topic.name.starts_with("topic-") && topic.slots.size() != partitions_per_topic)
        report("C16: " + text(machine.id()) + " has only a part of topic " + topic.name);
    }
  }
  const std::uint64_t* other = seen.loaded_snapshot ? oracle_.image_hash(image.last_offset()) : nullptr;
  if (other == nullptr) return;
  seen.loaded_snapshot = false;
  story_.count("S7");
  if (*other != seen.image_hash)
    report("S7: " + text(machine.id()) + " has loaded a snapshot, and its image differs from that of the whole log");
}

void Judge::observe_role(Machine& machine, Seen& seen, const core::NodeView& view) {
  const bool leads = view.leader == machine.config().node_id;
  if (leads && seen.led != view.epoch) {
    seen.led = view.epoch;
    story_.count("R1");
    if (oracle_.log().end() > 0) story_.count("R6");
    if (story_.is_told) story_.tell(text(machine.id()) + " leads" + in_epoch(view.epoch));
  }
  if (view.epoch != seen.epoch || view.leader != seen.leader) story_.count("R18");  // the node itself checks R18
  seen.epoch = view.epoch;
  seen.leader = view.leader;
  if (std::exchange(seen.is_leader, leads) && !leads) {
    story_.count("C13");
    if (view.epoch == seen.led) story_.count("R16");  // the leader has resigned
  }
  std::int64_t paused_ns = 0;
  for (std::uint16_t shard = 0; shard < machine.shards(); ++shard) paused_ns += machine.paused_ns(shard);
  if (std::exchange(seen.paused_ns, paused_ns) != paused_ns && view.active) story_.count("L4");
  if (!std::exchange(seen.is_active, view.active) && view.active) {
    activated_ns_ = seen.activated_ns = clock_.now_ns();
    seen.paused_at_activation.clear();
    for (std::uint16_t shard = 0; shard < machine.shards(); ++shard)
      seen.paused_at_activation.push_back(machine.paused_ns(shard));
    if (std::ranges::any_of(committed_.brokers(), [](const auto& entry) { return !entry.second.fenced; }))
      story_.count("L3");
  }
}

void Judge::check_message(Machine& machine, Seen& seen, const core::Effect& effect) {
  if (const auto* send = std::get_if<core::SendToPeer>(&effect)) {
    story_.count("R3");
    if (send->api_key == messages::FetchRequest::api_key) story_.count("R11");
    if (send->api_key == messages::VoteRequest::api_key) vote_requested_ns_ = clock_.now_ns();
    oracle_.request_sent(machine.id(), id_of(*send), send->api_key, send->api_version, send->body, seen.log.flushed());
  } else if (const auto* reply = std::get_if<core::Reply>(&effect)) {
    check_response(machine, seen, reply->connection, reply->bytes);
  } else if (const auto* records = std::get_if<core::ReplyWithRecords>(&effect)) {
    check_response(machine, seen, records->connection, without_records(*records));
  } else if (const auto* snapshot = std::get_if<core::WriteSnapshot>(&effect); snapshot != nullptr && snapshot->ends) {
    story_.count("R13");
    if (snapshot->id.end.value > oracle_.log().end())
      report("R13: " + text(machine.id()) + " writes a snapshot with records that are not committed");
  }
}

void Judge::check_response(Machine& machine, Seen& seen, core::ConnectionId connection, Bytes frame) {
  const auto at = seen.requesters.find(connection);
  if (at == seen.requesters.end() || at->second.id == 0) return;
  const Requester& to = at->second;
  story_.count("P1 - P12");
  if (to.pre_vote >= Epoch{0}) check_pre_vote(machine, to, frame);
  oracle_.response_sent(machine.id(), to.anonymous ? 0 : to.id, to.api_key, to.version,
                        response_body(frame, to.api_key, to.version));
}

void Judge::line(Machine& machine, core::LogLevel level, const std::string& line) {
  if (story_.is_told) story_.tell(text(machine.id()) + " says: " + line);
  if (level == core::LogLevel::error && machine.disk_errors() == 0) report(text(machine.id()) + ": " + line);
}

}  // namespace hayward::sim
