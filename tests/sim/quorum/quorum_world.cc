// See quorum_world.h. This file runs the processes and the clock. quorum_events.cc handles events and effects,
// quorum_faults.cc makes the faults.
#include "tests/sim/quorum/quorum_world.h"

#include <algorithm>
#include <utility>

#include "schemas/batch/batch_reader.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/frame.h"
#include "tests/node_machine/bootstrap_checkpoint.h"

namespace hayward::sim {
namespace {

constexpr std::string_view cluster_id = "kVZkUoYoQ2q1n0xq1m0Pxw";

core::Endpoint endpoint_of(Id id) { return {"CONTROLLER", std::string(host_prefix) + std::to_string(id), 9093, 0}; }

std::vector<Id> ids_up_to(int voters) {
  std::vector<Id> ids;
  for (Id id = 1; id <= voters; ++id) ids.push_back(id);
  return ids;
}

}  // namespace

void QuorumCounters::add(const QuorumCounters& other) {
  for (auto counter :
       {&QuorumCounters::events,        &QuorumCounters::crashes,        &QuorumCounters::pauses,
        &QuorumCounters::partitions,    &QuorumCounters::one_way,        &QuorumCounters::bad_networks,
        &QuorumCounters::slow_disks,    &QuorumCounters::stops,          &QuorumCounters::elections,
        &QuorumCounters::truncations,   &QuorumCounters::refused_dials,  &QuorumCounters::timeouts,
        &QuorumCounters::duplicates,    &QuorumCounters::resets,         &QuorumCounters::drops,
        &QuorumCounters::acknowledged,  &QuorumCounters::refused_writes, &QuorumCounters::snapshots_loaded,
        &QuorumCounters::records,       &QuorumCounters::voters_added,   &QuorumCounters::voters_removed,
        &QuorumCounters::hanging_disks, &QuorumCounters::transfers}) {
    this->*counter += other.*counter;
  }
}

QuorumWorld::QuorumWorld(const Options& options)
    : options_(options),
      prng_(options.seed),
      oracle_(ids_up_to(options.voters), options.fetch_timeout_ms * ms),
      network_(prng_.next(), network_events()) {
  for (const Id id : ids_up_to(options.voters + (options.changing ? 1 : 0))) {
    controllers_[id] = std::make_unique<Controller>(config_of(id), prng_.next());
    if (options.dynamic) put_bootstrap_snapshot(*controllers_[id]);
  }
}

core::NodeConfig QuorumWorld::config_of(Id id) const {
  core::NodeConfig config;
  config.node_id = NodeId{id};
  config.cluster_id = cluster_id;
  config.directory_id = directory_of(id);
  config.advertised = {endpoint_of(id)};
  if (!options_.dynamic) {
    for (const Id voter : ids_up_to(options_.voters)) {
      config.static_voters.push_back({NodeId{voter}, {}, {endpoint_of(voter)}, 0, 1});
    }
  }
  if (options_.changing) {
    for (const Id server : ids_up_to(options_.voters + 1)) config.bootstrap_servers.push_back(endpoint_of(server));
    config.auto_join = options_.seed % 4 == 0;
  }
  config.fetch_timeout_ms = options_.fetch_timeout_ms;
  config.fast_failover = id <= options_.fast_failover_up_to;
  config.snapshot_bytes = options_.snapshot_bytes;
  if (config.snapshot_bytes < config.fetch_snapshot_max_bytes)
    config.fetch_snapshot_max_bytes = 300;  // so that a snapshot needs several requests
  config.random_seed = options_.seed * 100 + static_cast<std::uint64_t>(id);
  records::FeatureLevelRecord level;
  level.name = "metadata.version";
  level.feature_level = 33;
  records::append_frame(config.bootstrap_records.emplace_back(), level, 0);
  return config;
}

void QuorumWorld::put_bootstrap_snapshot(Controller& controller) {
  std::vector<core::Voter> voters;
  for (const Id id : ids_up_to(options_.voters))
    voters.push_back({NodeId{id}, directory_of(id), {endpoint_of(id)}, 0, 1});
  core::WriteSnapshot snapshot{{Offset{0}, Epoch{0}}, 0, core::bootstrap_checkpoint(voters)};
  controller.log.write_snapshot(std::move(snapshot), 0);
  controller.log.take_completions(INT64_MAX);
}

void QuorumWorld::load(Controller& controller) {
  const auto note = [&](const std::expected<void, std::string>& loaded) {
    if (!loaded && !failure_)
      failure_ = "controller " + std::to_string(controller.config.node_id.value) + ": " + loaded.error();
  };
  const core::LogState state = controller.log.state();
  Offset from = state.start;
  if (const auto* snapshot = controller.log.newest_snapshot()) {
    for (const Buffer& piece : *snapshot) {  // a piece may contain several batches
      for (Bytes left = piece; !left.empty();) {
        const std::size_t size = parse_batch_header(left)->size();
        note(controller.node->load_snapshot(left.first(size)));
        left = left.subspan(size);
      }
    }
    from = state.snapshots.back().id.end;
  }
  for (const BatchPtr& batch : controller.log.batches()) {
    if (batch->base >= from) note(controller.node->load_batch(batch->bytes));
  }
}

void QuorumWorld::start(Controller& controller) {
  controller.restart_ns = INT64_MAX;
  controller.process = ++processes_;
  controller.config.random_seed += 1000;  // so that a restarted node gets different random numbers
  controller.config.incarnation_id = IncarnationId{Uuid{0x1c, controller.process}};
  controller.node = std::make_unique<core::Node>(controller.config, controller.log.state());
  controller.image_offset = -1;
  oracle_.restarted(controller.config.node_id.value);
  load(controller);
  core::Effects effects;
  controller.node->start({{now_ns_}, now_ns_ / ms}, effects);
  for (core::Effect& effect : effects) carry_out(controller, effect);
}

void QuorumWorld::crash(Controller& controller) {
  const Id id = controller.config.node_id.value;
  network_.process_ended(id, now_ns_);
  controller.node.reset();
  controller.log.crash();
  controller.inputs.clear();
  controller.timer_ns = INT64_MAX;
  controller.paused_until_ns = 0;
  std::erase_if(requesters_, [&](const auto& entry) { return entry.first.first == id; });
}

void QuorumWorld::stop(Controller& controller) {
  auto input = std::make_unique<Controller::Input>();
  input->event = core::Stop{};
  controller.inputs.push_back(std::move(input));
  ++counters_.stops;
}

std::int64_t QuorumWorld::pick(std::int64_t low, std::int64_t high) {
  return low + static_cast<std::int64_t>(prng_.below(static_cast<std::uint64_t>(high - low + 1)));
}

std::int64_t QuorumWorld::next_ns() const {
  std::int64_t next = std::min({network_.next_ns(), next_write_ns_, next_change_ns_, next_fault_ns_, repair_ns_});
  for (const auto& [id, controller] : controllers_) {
    next = std::min(next, controller->restart_ns);
    if (!controller->node) continue;
    const std::int64_t written_ns = std::max(controller->log.next_completion_ns(), controller->disk_hangs_until_ns);
    std::int64_t wake = std::min(controller->timer_ns, written_ns);
    if (!controller->inputs.empty()) wake = now_ns_;
    next = std::min(next, std::max(wake, controller->paused_until_ns));
  }
  return std::max(next, now_ns_ + 1);
}

std::optional<std::string> QuorumWorld::violation() const { return failure_ ? failure_ : oracle_.violation(); }

std::optional<std::string> QuorumWorld::run() {
  for (auto& [id, controller] : controllers_) start(*controller);
  next_fault_ns_ = now_ns_ + pick(2000, 4000) * ms;
  if (options_.changing) next_change_ns_ = next_fault_ns_;
  const std::int64_t healing_ns = now_ns_ + options_.faults_ms * ms;
  const std::int64_t end_ns = healing_ns + 20'000 * ms;
  while (now_ns_ < end_ns) {
    if (!healing_ && now_ns_ >= healing_ns) heal();
    now_ns_ = std::min(next_ns(), end_ns);
    run_due_faults_and_repairs();
    if (auto failure = violation()) return "at " + std::to_string(now_ns_ / ms) + " ms: " + *failure;
  }
  counters_.elections = oracle_.leaders();
  counters_.records = static_cast<std::uint64_t>(oracle_.log().end());
  counters_.drops = network_.dropped;
  counters_.duplicates = network_.duplicated;
  counters_.resets = network_.reset;
  counters_.refused_dials = network_.refused;
  counters_.timeouts = network_.timed_out;
  return check_healed();
}

void QuorumWorld::run_due_faults_and_repairs() {
  if (now_ns_ >= next_fault_ns_) fault();
  if (now_ns_ >= repair_ns_) {
    repair_ns_ = INT64_MAX;
    network_.unblock_all();
    network_.faults = {};
    for (auto& [id, controller] : controllers_) controller->log.set_latency(100'000, 2 * ms);
  }
  if (now_ns_ >= next_write_ns_) write_something();
  if (now_ns_ >= next_change_ns_) change_voters();
  network_.deliver(now_ns_);
  for (auto& [id, controller] : controllers_) {
    if (now_ns_ >= controller->restart_ns) start(*controller);
    if (controller->node && now_ns_ >= controller->paused_until_ns) run_inputs(*controller);
  }
}

void QuorumWorld::run_inputs(Controller& controller) {
  const auto add = [&](core::Event event) {
    auto input = std::make_unique<Controller::Input>();
    input->event = std::move(event);
    controller.inputs.push_back(std::move(input));
  };
  std::vector<core::Event> written;
  if (now_ns_ >= controller.disk_hangs_until_ns) written = controller.log.take_completions(now_ns_);
  for (core::Event& event : written) {
    if (std::holds_alternative<core::QuorumStatePersisted>(event)) {
      const core::QuorumState& state = *controller.log.quorum_state();
      oracle_.persisted(controller.config.node_id.value, {state.epoch, state.leader, state.voted});
    }
    add(std::move(event));
  }
  if (controller.timer_ns <= now_ns_) {
    controller.timer_ns = INT64_MAX;
    add(core::Tick{});
  }
  while (!controller.inputs.empty() && controller.node) {
    const std::unique_ptr<Controller::Input> input = std::move(controller.inputs.front());
    controller.inputs.pop_front();
    handle_event(controller, input->event);
  }
}

}  // namespace hayward::sim
