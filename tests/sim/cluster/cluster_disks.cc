// The faults of the disks in a ClusterWorld: operations that fail, and disks that are damaged, old or empty after a
// restart. Owner: ClusterWorld.
#include "tests/sim/cluster/cluster_world.h"
#include "tests/sim/cluster/names.h"

namespace hayward::sim {

// From now on, some operations of the disk fail. note_faults() counts those that have failed.
void ClusterWorld::disturb_disk(Machine& machine, Fault kind) {
  if (!machine.serves()) return;
  // A controller reads its whole log at each start, but rarely reads the disk later. So half of the read errors occur
  // during a start.
  if (kind == Fault::read_error && prng_.chance(1, 2)) {
    unreadable_.insert(machine.id());
    return end(machine, Machine::Loss::process, pick(50, 1000));
  }
  SimFaults& faults = machine.port().faults();
  switch (kind) {
    case Fault::slow_disk:
      story_.count(name(kind));
      faults.sync_latency_ns = pick(50, 2000) * ms;
      break;
    case Fault::read_error: faults.read_error_ppm = 500'000; break;
    case Fault::flipped_bit: faults.read_flip_ppm = 500'000; break;
    case Fault::write_error: faults.write_error_ppm = 50'000; break;
    case Fault::sync_error: faults.sync_error_ppm = 50'000; break;
    case Fault::full_disk: faults.no_space_ppm = 50'000; break;
    default: faults.metadata_error_ppm = 50'000;
  }
  if (story_.is_told) story_.tell("FAULT: " + std::string(name(kind)) + ", possible at " + text(machine.id()));
  repair_disk_later(machine);
}

void ClusterWorld::repair_disk_later(Machine& machine) {
  plan(pick(500, 8000), [&machine] {
    if (!machine.exists()) return;
    SimFaults& repaired = machine.port().faults();
    repaired.sync_latency_ns = SimFaults{}.sync_latency_ns;
    repaired.read_error_ppm = repaired.read_flip_ppm = repaired.metadata_error_ppm = 0;
    repaired.write_error_ppm = repaired.sync_error_ppm = repaired.no_space_ppm = 0;
  });
}

// Cuts the power of a controller. Then damages its log, or replaces its disk by an old image or an empty disk. This
// happens only while every controller has all committed records. Otherwise, an old image or an empty disk could make
// the quorum lose acknowledged records, as docs/operating/recovery.md says. A node that has lost records because
// of a damaged log does not vote until it has fetched them again. So a log is damaged only if there are at least 3
// voters: without this node, the others are still a majority.
void ClusterWorld::spoil_disk(Machine& machine, Fault kind) {
  const auto backup = backups_.find(machine.id());
  const bool damages_log = kind == Fault::damaged_log || kind == Fault::misdirected_write;
  if (kind == Fault::damaged_file) return damage_file(machine);
  if (setting_.changing || setting_.voters < (damages_log ? 3 : 2)) return;
  if (kind == Fault::old_disk && backup == backups_.end()) return;
  for (const auto& each : machines_) {
    if (!each->serves() || each->has_damage()) return;  // otherwise, the only undamaged snapshot could be lost
  }
  if (!judge_.can_spare_a_disk()) return;
  if (story_.is_told) story_.tell("FAULT: " + std::string(name(kind)) + ": " + text(machine.id()));
  end(machine, Machine::Loss::power, pick(50, 3000));
  if (damages_log) {  // accept_data_loss() counts this fault when the controller has reported the damage
    damages_[machine.id()] = kind;
    return machine.damage_log(kind == Fault::misdirected_write);
  }
  story_.count(name(kind));
  judge_.disk_replaced(machine.id());
  if (kind == Fault::old_disk) {
    machine.disk() = backup->second;
  } else {
    machine.empty_disk();
    if (setting_.dynamic) machine.format(voter_set(ids_up_to(setting_.voters)));
  }
}

// Damages a file. At its next start, the controller repairs the file, or ends with an error message that names the
// file. After such an error, the operator restores the file. A snapshot may also be damaged while the controller runs.
// The controller must not send a damaged snapshot to other nodes.
void ClusterWorld::damage_file(Machine& machine) {
  if (!machine.serves() || machine.has_damage()) return;
  const bool runs_on = prng_.chance(1, 3);
  const Machine::Loss loss = prng_.chance(1, 2) ? Machine::Loss::process : Machine::Loss::power;
  if (!runs_on) end(machine, loss, pick(50, 1000));
  const std::string file = machine.damage_file(runs_on);
  if (file.empty()) return;
  story_.count(name(Fault::damaged_file));
  story_.count("S8");
  if (story_.is_told)
    story_.tell("FAULT: " + std::string(name(Fault::damaged_file)) + ": " + file + " of " + text(machine.id()));
}

// The controller could not start, because flushed records are damaged. The operator does what the error message says.
void ClusterWorld::accept_data_loss(Machine& machine) {
  story_.count(name(damages_[machine.id()]));
  judge_.loss_accepted(machine.id());
  machine.accept_data_loss();
}

void ClusterWorld::note_faults(Machine& machine) {
  const FaultCounts& counts = machine.port().counts();
  story_.count(name(Fault::read_error), counts.read_errors);
  story_.count(name(Fault::flipped_bit), counts.read_flips);
  story_.count(name(Fault::write_error), counts.write_errors);
  story_.count(name(Fault::sync_error), counts.sync_errors);
  story_.count(name(Fault::full_disk), counts.no_space);
  story_.count(name(Fault::file_error), counts.metadata_errors);
  story_.count("S1", counts.read_flips);
  if (machine.disk_errors() > 0) story_.count("S4");
  story_.count("full mailbox between shards", machine.full_mailboxes());
  for (SimPort* port : machine.ports()) {
    count_ring_faults(port->counts());
  }
}

void ClusterWorld::count_ring_faults(const FaultCounts& counts) {
  story_.count("interrupted read or write", counts.interrupted);
  story_.count("short write", counts.short_writes);
  story_.count("short read", counts.short_reads);
  story_.count("partial send", counts.partial_sends);
  story_.count("small receive", counts.small_receives);
  story_.count("no buffer for a receive", counts.no_buffers);
  story_.count("end of a multishot operation", counts.multishot_ends);
  story_.count("failed accept", counts.accept_errors);
  story_.count("late cancellation", counts.late_cancels);
  story_.count("operations that end in another order", counts.reordered);
}

}  // namespace hayward::sim
