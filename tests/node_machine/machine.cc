// See machine.h.
#include "tests/node_machine/machine.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "schemas/messages/api_keys.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/fetch_snapshot_response.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/frame.h"
#include "tests/node_machine/bootstrap_checkpoint.h"

namespace hayward::core {
namespace {

Buffer feature(std::string_view name, std::int16_t level) {
  records::FeatureLevelRecord record;
  record.name = name;
  record.feature_level = level;
  Buffer frame;
  records::append_frame(frame, record, 0);
  return frame;
}

// Returns true for an effect that other processes can see: a message, or data that the shards use in their responses.
bool is_visible_outside(const Effect& effect) {
  const auto* published = std::get_if<PublishLog>(&effect);
  return std::holds_alternative<Reply>(effect) || std::holds_alternative<ReplyWithRecords>(effect) ||
         std::holds_alternative<ReplyWithSnapshotBytes>(effect) || std::holds_alternative<SendToPeer>(effect) ||
         std::holds_alternative<PublishBroker>(effect) || std::holds_alternative<SignOfLife>(effect) ||
         (published != nullptr && published->leader != nullptr);
}

// Whether the last response on this connection can name an epoch or a vote.
bool names_epoch(Machine& machine, std::uint32_t slot) {
  using namespace messages;
  switch (static_cast<ApiKey>(machine.find_answer(slot)->api_key)) {
    case ApiKey::fetch: return !machine.answer<FetchResponse>(slot).value().responses.empty();
    case ApiKey::fetch_snapshot: return !machine.answer<FetchSnapshotResponse>(slot).value().topics.empty();
    case ApiKey::describe_quorum:
      return std::ranges::any_of(machine.answer<DescribeQuorumResponse>(slot).value().topics, [](const auto& topic) {
        return std::ranges::any_of(topic.partitions, [](const auto& each) { return each.leader_epoch > Epoch{0}; });
      });
    case ApiKey::vote:
    case ApiKey::begin_quorum_epoch:
    case ApiKey::end_quorum_epoch:
    case ApiKey::update_raft_voter:
    case ApiKey::hayward_status: return true;
    default: return false;
  }
}

}  // namespace

LogState Disk::state() const {
  LogState state;
  state.start = start;
  state.end = end();
  for (const BatchPtr& batch : batches) {
    if (state.epochs.empty() || state.epochs.back().epoch != batch->epoch)
      state.epochs.push_back({batch->epoch, batch->base});
  }
  for (const Snapshot& snapshot : snapshots) state.snapshots.push_back({snapshot.id, 100});
  state.quorum_state = quorum_state;
  state.refetch_to = refetch_to;
  return state;
}

Machine::Machine(const MachineOptions& options) {
  config.node_id = NodeId{1};
  config.fast_failover = true;  // the default of the server
  config.cluster_id = test_cluster;
  config.directory_id = DirectoryId{Uuid{0xd1, 0xd1}};
  config.incarnation_id = IncarnationId{Uuid{0x1c, 1}};
  config.advertised = {{"CONTROLLER", "host-1", 9093, 0}};
  config.linger_ms = 0;  // most tests expect each response with its commit
  config.bootstrap_source = "bootstrap.checkpoint";
  if (options.snapshot_bytes != config.snapshot_bytes)
    config.static_configs["metadata.log.max.record.bytes.between.snapshots"] = std::to_string(options.snapshot_bytes);
  config.snapshot_bytes = options.snapshot_bytes;
  config.snapshot_interval_ms = options.snapshot_interval_ms;
  config.bootstrap_records = {feature("metadata.version", options.metadata_version)};
  if (options.bootstrap_features) {
    for (const char* name : {"eligible.leader.replicas.version", "group.version", "share.version", "streams.version"}) {
      config.bootstrap_records.push_back(feature(name, 1));
    }
    config.bootstrap_records.push_back(feature("transaction.version", 2));
  }
  if (options.format == Format::static_voters || options.voters > 1) {
    for (int id = 1; id <= options.voters; ++id) {
      config.static_voters.push_back({NodeId{id}, {}, {{"CONTROLLER", "host-" + std::to_string(id), 9093, 0}}, 0, 1});
    }
  }
  if (config.static_voters.empty()) {
    disk.snapshots.push_back(
        {bootstrap_snapshot, bootstrap_checkpoint({{config.node_id, config.directory_id, config.advertised, 0, 1}})});
  }
}

std::expected<void, std::string> Machine::boot() {
  effects_.clear();
  answers_.clear();
  to_persist_.clear();
  to_write_.clear();
  asked_.clear();
  armed_ = mono_never;
  stopped_ = false;
  failure_.clear();
  node_ = std::make_unique<Node>(config, disk.state());
  Offset from = disk.start;
  if (!disk.snapshots.empty()) {
    for (const Buffer& batch : disk.snapshots.back().batches) {
      if (auto loaded = node_->load_snapshot(batch); !loaded) return loaded;
    }
    from = disk.snapshots.back().id.end;
  }
  for (const BatchPtr& batch : disk.batches) {
    if (batch->base < from) continue;
    if (auto loaded = node_->load_batch(batch->bytes); !loaded) return loaded;
  }
  return {};
}

std::expected<void, std::string> Machine::restart() {
  while (!disk.batches.empty() && disk.batches.back()->last >= disk.flushed) disk.batches.pop_back();
  return boot();
}

void Machine::boot_and_start() {
  HAYWARD_ASSERT(boot().has_value(), "the log of the test can be loaded");
  start();
  finish_all_writes();
}

void Machine::restart_and_start() {
  HAYWARD_ASSERT(restart().has_value(), "the log of the test can be loaded");
  start();
  finish_all_writes();
}

void Machine::start() {
  effects_.clear();
  node_->start(now_, effects_);
  carry_out();
}

void Machine::step(const Event& event) {
  effects_.clear();
  if (before_step) before_step();
  node_->step(now_, event, effects_);
  if (after_step) after_step();
  carry_out();
}

void Machine::flush() {
  disk.flushed = disk.end();
  step(Flushed{disk.flushed});
}

void Machine::persist() {
  HAYWARD_ASSERT(!to_persist_.empty(), "the node has asked to write quorum-state");
  const PersistQuorumState asked = to_persist_.front();
  to_persist_.erase(to_persist_.begin());
  disk.quorum_state = asked.state;
  step(QuorumStatePersisted{asked.token});
}

void Machine::finish_all_writes() {
  while (failure_.empty() && !stopped_) {
    if (!to_persist_.empty()) {
      persist();
    } else if (disk.flushed < disk.end()) {
      flush();
    } else if (!to_write_.empty()) {
      write_snapshot();
    } else if (node_->view().image_has_work) {
      step(Tick{});
    } else {
      break;
    }
  }
}

void Machine::write_snapshot() {
  WriteSnapshot order = std::move(to_write_.front());
  to_write_.erase(to_write_.begin());
  if (order.begins) part_ = {};
  part_.id = order.id;
  std::ranges::move(order.batches, std::back_inserter(part_.batches));
  if (!order.ends) return step(SnapshotChunkWritten{order.id});
  disk.snapshots.push_back(std::exchange(part_, {}));
  step(SnapshotWritten{order.id, true, 100});
}

void Machine::advance_time_ms(std::int64_t ms) {
  const MonoTime until = now_.mono + ms_to_ns(ms);
  const std::int64_t wall_end = now_.wall_ms + ms;
  Effects all;
  effects_.clear();
  while (armed_ <= until) {
    now_.wall_ms += (armed_ - now_.mono) / ms_to_ns(1);
    now_.mono = armed_;
    armed_ = mono_never;
    step(Tick{});
    all.insert(all.end(), effects_.begin(), effects_.end());
  }
  effects_ = std::move(all);
  now_ = {until, wall_end};
}

void Machine::send_encoded_request(std::uint32_t slot, std::int16_t api_key, std::int16_t version, Bytes body,
                                   bool cut) {
  Request request;
  request.connection = {slot, 1, 0};
  request.api_key = api_key;
  request.api_version = version;
  request.correlation_id = ++last_correlation_id_;
  request.client_id = client_id;
  request.body = body;
  request.cut = cut;
  request.arrival = now_.mono;
  request.listener = "CONTROLLER";
  answers_[slot] = {};
  answers_[slot].api_key = api_key;
  answers_[slot].version = version;
  answers_[slot].correlation_id = request.correlation_id;
  step(request);
}

const Machine::Answer* Machine::find_answer(std::uint32_t slot) const {
  const auto at = answers_.find(slot);
  return at == answers_.end() ? nullptr : &at->second;
}

SendToPeer Machine::take_request_to_peer(NodeId peer, std::int16_t api_key) {
  const auto at = std::find_if(asked_.begin(), asked_.end(),
                               [&](const SendToPeer& s) { return s.peer == peer && s.api_key == api_key; });
  HAYWARD_ASSERT(at != asked_.end(), "the node has sent this request");
  SendToPeer asked = std::move(*at);
  asked_.erase(at);
  return asked;
}

void Machine::fail_request_to_peer(NodeId peer, std::int16_t api_key, bool refused) {
  const SendToPeer asked = take_request_to_peer(peer, api_key);
  step(PeerReply{.peer = peer,
                 .api_key = asked.api_key,
                 .api_version = asked.api_version,
                 .token = asked.token,
                 .failed = true,
                 .refused = refused,
                 .highest_version = -1,
                 .body = {}});
}

void Machine::carry_out() {
  for (Effect& effect : effects_) {
    HAYWARD_ASSERT(failure_.empty() || !is_visible_outside(effect), "a failed node sends no messages");
    add_to_trace(trace_, effect);
    take(effect);
    if (!to_persist_.empty() && is_visible_outside(effect)) {
      const auto* reply = std::get_if<Reply>(&effect);
      HAYWARD_ASSERT(reply != nullptr && !names_epoch(*this, reply->connection.slot),
                     "R3: no message with an epoch before quorum-state is durable");
    }
    if (watch) watch(effect);
  }
}

Buffer Machine::records(const ReplyWithRecords& reply) const {
  Buffer bytes;
  for (const BatchPtr& batch : disk.batches) {
    if (batch->last < reply.from || batch->base >= reply.to) continue;
    const bool full = bytes.size() + batch->bytes.size() > static_cast<std::size_t>(reply.max_bytes);
    if (!bytes.empty() && full) break;
    bytes.insert(bytes.end(), batch->bytes.begin(), batch->bytes.end());
  }
  return bytes;
}

void Machine::store_answer(ConnectionId connection, const Buffer& head, Bytes slice, const Buffer& tail) {
  Buffer length(uvarint_size(slice.size() + 1));
  Writer(length).write_uvarint(slice.size() + 1);
  Buffer bytes = head;
  bytes.insert(bytes.end(), length.begin(), length.end());
  bytes.insert(bytes.end(), slice.begin(), slice.end());
  bytes.insert(bytes.end(), tail.begin(), tail.end());
  Answer& answer = answers_.at(connection.slot);
  answer.answered = true;
  answer.record_bytes = slice.size();
  answer.bytes = std::move(bytes);
}

void Machine::take(Effect& effect) {
  std::visit(
      Overloaded{
          [&](Append& append) {
            HAYWARD_ASSERT(append.batch->base == disk.end(), "batches come in offset order");
            disk.batches.push_back(append.batch);
          },
          [&](PersistQuorumState& persist_state) { to_persist_.push_back(persist_state); },
          [&](Reply& reply) {
            Answer& answer = answers_.at(reply.connection.slot);
            HAYWARD_ASSERT(!answer.answered, "a request has one response");
            answer.answered = true;
            answer.bytes = reply.bytes;
          },
          [&](ReplyWithRecords& reply) { store_answer(reply.connection, reply.head, records(reply), reply.tail); },
          [&](ReplyWithSnapshotBytes& reply) {
            const Buffer zeros(static_cast<std::size_t>(reply.length));
            store_answer(reply.connection, reply.head, zeros, reply.tail);
          },
          [&](CloseConnection& close) { answers_.at(close.connection.slot).closed = true; },
          [&](WriteSnapshot& write) { to_write_.push_back(write); },
          [&](SendToPeer& send) { asked_.push_back(send); },
          [&](Truncate& truncate) {
            while (!disk.batches.empty() && disk.batches.back()->base >= truncate.end) disk.batches.pop_back();
            disk.flushed = std::min(disk.flushed, truncate.end);
          },
          [&](ArmTimer& arm) { armed_ = arm.at; },
          [&](LogLine& line) {
            HAYWARD_ASSERT(line.text.find("an error in Hayward") == std::string::npos,
                           "no request leads to a record that cannot be applied");
          },
          [&](Fail& fail) { failure_ = fail.reason; },
          [&](Stopped&) { stopped_ = true; },
          [](WriteSnapshotPart&) {},  // tests of snapshot downloads send SnapshotPartWritten themselves
          [](WatchBroker&) {},
          [](ProbeBrokers&) {},
          [](ShardEffect auto&) {},
      },
      effect);
}

}  // namespace hayward::core
