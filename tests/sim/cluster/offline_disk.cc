// See offline_disk.h.
#include "tests/sim/cluster/offline_disk.h"

#include "engine/core/raft/voters/voters_record.h"
#include "log/formats/quorum_state.h"
#include "log/io/names.h"
#include "schemas/batch/control.h"

namespace hayward::sim {
namespace {

std::string in_log_folder(std::string_view name) {
  return log::join_path(log::join_path("/m", log::partition_directory_name), name);
}

}  // namespace

// A copy of the whole SimDisk would also have the locks of the running process.
SimDisk image_of(SimDisk& disk) {
  SimDisk image(1);
  image.put_directory("/m");
  std::vector<std::string> names;
  disk.list(log::join_path("/m", log::partition_directory_name), names);
  for (const std::string& name : names) image.put(in_log_folder(name), disk.content(in_log_folder(name)));
  return image;
}

void put_quorum_state(Machine& machine, Epoch epoch) {
  core::QuorumState state;
  state.epoch = epoch;
  for (const core::Voter& voter : machine.config().static_voters) state.voters.push_back(voter.id);
  state.kraft_version = state.voters.empty() ? 1 : 0;
  machine.disk().put(in_log_folder(log::quorum_state_name), log::render_quorum_state(state));
  machine.disk().put(in_log_folder(log::quorum_state_copy_name), log::render_quorum_state_copy(state));
}

void make_only_voter(Machine& machine, Epoch epoch, std::int64_t wall_ms) {
  SimClock clock;  // the cluster does not run meanwhile
  SimPort port(clock, machine.disk(), 1);
  const std::unique_ptr<log::Log> log = log::Log::open(port, machine.log_options()).value();

  const core::NodeConfig& config = machine.config();
  const std::vector<core::Voter> voters{{config.node_id, config.directory_id, config.advertised, 0, 1}};
  Arena arena;
  auto batch = std::make_shared<EncodedBatch>();
  batch->base = batch->last = log->state().end;
  batch->epoch = epoch;
  batch->control = true;
  BatchBuilder builder(batch->base, batch->epoch, wall_ms, BatchKind::control);
  add_control(builder, core::raft::to_record(voters, arena));
  batch->bytes = builder.finish();

  bool flushed = false;
  driver::LogEvents events;
  events.flushed = [&](Offset end) { flushed = end > batch->last; };
  log->start(events);
  log->append(batch);
  while (!flushed) port.run_once(true);
  bool closed = false;
  log->close([&] { closed = true; });
  while (!closed) port.run_once(true);
}

}  // namespace hayward::sim
