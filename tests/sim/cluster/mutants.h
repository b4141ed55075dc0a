// The deliberate bugs (tests/mutants/mutant.h), each with a seed that finds it and the invariant that reports it.
// Owner: tests/sim/cluster.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "tests/mutants/mutant.h"
#include "tests/sim/cluster/cluster_world.h"

namespace hayward::sim {

struct KnownMutant {
  Mutant mutant;
  std::string_view name;
  std::string_view found_by;  // the id of the invariant whose check finds the bug
  std::uint64_t seed;         // the simulation that finds it
  // Half of the faults are of this kind, so that the simulation finds the bug sooner. The value count_ means that no
  // kind is preferred.
  Fault often = Fault::count_;
  Work work = Work::topics_only;

  // The invariants H1, H2, ... are checked in a HarmlessWorld, which needs only the seed.
  bool needs_harmless_world() const { return found_by.starts_with('H'); }
  bool needs_lost_world() const { return found_by.starts_with('G') && !needs_procedure_world(); }
  bool needs_procedure_world() const { return found_by == "G4" || found_by == "G5"; }
  bool needs_disk_world() const { return found_by == "C29"; }
  bool needs_crash_world() const {
    return found_by == "L12" || found_by == "L13" || found_by == "L14" || found_by == "L15" || found_by == "L16";
  }
  ClusterWorld::Options options(std::uint64_t for_seed) const {
    if (found_by == "B1") return ClusterWorld::options_with_combined_nodes(for_seed);
    // None of the bugs is in the probes of fast failover, and a simulation without them is faster.
    return {.seed = for_seed, .often = often, .work = work, .fast_failover = for_seed % 5 == 4};
  }
};

inline constexpr std::array known_mutants = {
    KnownMutant{Mutant::sends_before_sync, "sends_before_sync", "R3", 1},
    KnownMutant{Mutant::forgets_vote, "forgets_vote", "R2", 340, Fault::slow_network},
    KnownMutant{Mutant::commits_old_epoch, "commits_old_epoch", "R9", 5},
    KnownMutant{Mutant::fetches_before_flush, "fetches_before_flush", "R11", 1},
    KnownMutant{Mutant::truncates_to_high_watermark, "truncates_to_high_watermark", "R8", 9},
    KnownMutant{Mutant::changes_two_voters, "changes_two_voters", "R14", 1, Fault::change_voters},
    KnownMutant{Mutant::counts_removed_leader, "counts_removed_leader", "R10", 2, Fault::change_voters},
    KnownMutant{Mutant::keeps_uncommitted, "keeps_uncommitted", "C15", 1},
    KnownMutant{Mutant::answers_before_commit, "answers_before_commit", "C12", 2},
    KnownMutant{Mutant::admits_fenced_replica, "admits_fenced_replica", "C3", 1, Fault::broker_kill},
    KnownMutant{Mutant::grants_no_leases, "grants_no_leases", "L2", 10},
    KnownMutant{Mutant::ignores_failed_write, "ignores_failed_write", "S3", 1, Fault::write_error},
    KnownMutant{Mutant::ignores_short_write, "ignores_short_write", "S3", 2},
    KnownMutant{Mutant::counts_unflushed_leader, "counts_unflushed_leader", "R10", 1},
    KnownMutant{Mutant::lowers_high_watermark, "lowers_high_watermark", "R7", 14, Fault::old_disk},
    KnownMutant{Mutant::leads_epoch_again, "leads_epoch_again", "R12", 13},
    KnownMutant{Mutant::leads_without_majority, "leads_without_majority", "R16", 1, Fault::partition},
    KnownMutant{Mutant::votes_for_any_log, "votes_for_any_log", "R6", 17},
    KnownMutant{Mutant::forgets_epoch, "forgets_epoch", "R4", 1},
    KnownMutant{Mutant::names_asker_as_leader, "names_asker_as_leader", "P4", 4},
    KnownMutant{Mutant::ignores_divergence, "ignores_divergence", "V4", 3},
    KnownMutant{Mutant::applies_uncommitted, "applies_uncommitted", "C15", 1},
    KnownMutant{Mutant::snapshots_uncommitted, "snapshots_uncommitted", "R13", 1},
    KnownMutant{Mutant::snapshots_fenced_brokers, "snapshots_fenced_brokers", "C4", 1},
    KnownMutant{Mutant::answers_reads_early, "answers_reads_early", "C22", 308, Fault::partition},
    KnownMutant{Mutant::hides_damage, "hides_damage", "S3", 1, Fault::damaged_log},
    KnownMutant{Mutant::votes_after_loss, "votes_after_loss", "S2", 2, Fault::damaged_log},
    KnownMutant{Mutant::forgets_directory_sync, "forgets_directory_sync", "S6", 1, Fault::power_loss},
    KnownMutant{Mutant::sends_damaged_batches, "sends_damaged_batches", "S1", 10, Fault::flipped_bit},
    KnownMutant{Mutant::elects_fenced_leader, "elects_fenced_leader", "C4", 2},
    KnownMutant{Mutant::elects_outside_isr, "elects_outside_isr", "C1", 7},
    KnownMutant{Mutant::empties_isr, "empties_isr", "C3", 1},
    KnownMutant{Mutant::fences_one_by_one, "fences_one_by_one", "C4", 16, Fault::broker_kill},
    KnownMutant{Mutant::elects_no_returned_broker, "elects_no_returned_broker", "V5", 6},
    KnownMutant{Mutant::keeps_leader_epoch, "keeps_leader_epoch", "C5", 5},
    KnownMutant{Mutant::keeps_partition_epoch, "keeps_partition_epoch", "C7", 1},
    KnownMutant{Mutant::reuses_broker_epoch, "reuses_broker_epoch", "C8", 1},
    KnownMutant{Mutant::replaces_live_broker, "replaces_live_broker", "L7", 1, Fault::duplicate_broker},
    KnownMutant{Mutant::accepts_old_heartbeats, "accepts_old_heartbeats", "C9", 1},
    KnownMutant{Mutant::forgets_heartbeats, "forgets_heartbeats", "L1", 2},
    KnownMutant{Mutant::keeps_connections, "keeps_connections", "L6", 3},
    KnownMutant{Mutant::ignores_pauses, "ignores_pauses", "L4", 12, Fault::pause},
    KnownMutant{Mutant::ignores_stalls, "ignores_stalls", "L4", 2, Fault::pause_shard},
    KnownMutant{Mutant::grants_any_pre_vote, "grants_any_pre_vote", "R15", 24, Fault::partial_partition},
    KnownMutant{Mutant::skips_pre_vote, "skips_pre_vote", "R15", 1},
    KnownMutant{Mutant::forgets_leader_contact, "forgets_leader_contact", "V9", 1},
    KnownMutant{Mutant::counts_observers, "counts_observers", "R17", 379, Fault::change_voters},
    KnownMutant{Mutant::observers_start_elections, "observers_start_elections", "R18", 1, Fault::change_voters},
    KnownMutant{Mutant::replaces_in_place, "replaces_in_place", "S6", 84, Fault::power_loss},
    KnownMutant{Mutant::trusts_flush_mark, "trusts_flush_mark", "S3", 5, Fault::damaged_file},
    KnownMutant{Mutant::snapshots_without_configs, "snapshots_without_configs", "S7", 1},
    KnownMutant{Mutant::splits_atomic_records, "splits_atomic_records", "C16", 8},
    KnownMutant{Mutant::ignores_metadata_version, "ignores_metadata_version", "C17", 1},
    KnownMutant{Mutant::repeats_producer_ids, "repeats_producer_ids", "C18", 1},
    KnownMutant{Mutant::stops_brokers_early, "stops_brokers_early", "C19", 6, Fault::broker_shutdown},
    KnownMutant{Mutant::leaks_input, "leaks_input", "V8", 3, Fault::garbage},
    KnownMutant{Mutant::trusts_reset, "trusts_reset", "L11", 1, Fault::refusing_firewall},
    KnownMutant{Mutant::fences_after_failover, "fences_after_failover", "L3", 1},
    KnownMutant{Mutant::loses_responses, "loses_responses", "V2", 78, Fault::slow_disk},
    KnownMutant{Mutant::drops_batches_early, "drops_batches_early", "S1", 3, Fault::count_, Work::everything},
    KnownMutant{Mutant::confirms_lost_parts, "confirms_lost_parts", "C12", 48, Fault::partition, Work::reassignments},
    KnownMutant{Mutant::overlooks_old_tokens, "overlooks_old_tokens", "C23", 16, Fault::pause, Work::logins},
    KnownMutant{Mutant::refuses_huge_isr_change, "refuses_huge_isr_change", "V10", 8, Fault::count_, Work::everything},
    KnownMutant{Mutant::postpones_logins, "postpones_logins", "C23", 1, Fault::slow_disk, Work::logins},
    KnownMutant{Mutant::clears_needed_elr, "clears_needed_elr", "C24", 2, Fault::broker_kill, Work::min_isr},
    KnownMutant{Mutant::keeps_outdated_elr, "keeps_outdated_elr", "C2", 8, Fault::broker_kill, Work::min_isr},
    KnownMutant{Mutant::keeps_added_replicas, "keeps_added_replicas", "C25", 1, Fault::broker_kill,
                Work::reassignments},
    KnownMutant{Mutant::counts_removed_replicas, "counts_removed_replicas", "C25", 2, Fault::broker_kill,
                Work::reassignments},
    KnownMutant{Mutant::writes_transactions, "writes_transactions", "C16", 1, Fault::count_, Work::everything},
    KnownMutant{Mutant::trusts_unclean_replica, "trusts_unclean_replica", "C26", 1, Fault::broker_kill, Work::min_isr},
    KnownMutant{Mutant::leads_in_failed_directory, "leads_in_failed_directory", "C27", 2, Fault::broker_directory,
                Work::everything},
    KnownMutant{Mutant::fences_a_crowd, "fences_a_crowd", "H1", 3},
    KnownMutant{Mutant::keeps_first_topics_setting, "keeps_first_topics_setting", "L12", 50},
    KnownMutant{Mutant::ignores_late_brokers, "ignores_late_brokers", "L13", 1},
    KnownMutant{Mutant::trusts_open_connection, "trusts_open_connection", "L16", 2},
    KnownMutant{Mutant::trusts_second_process, "trusts_second_process", "L16", 7},
    KnownMutant{Mutant::forgets_earlier_changes, "forgets_earlier_changes", "L15", 3},
    KnownMutant{Mutant::lets_partitions_wait, "lets_partitions_wait", "L15", 3},
    KnownMutant{Mutant::trusts_new_disk, "trusts_new_disk", "C29", 2},
    KnownMutant{Mutant::trusts_early_report, "trusts_early_report", "C29", 2},
    KnownMutant{Mutant::trusts_any_move, "trusts_any_move", "C29", 7},
    KnownMutant{Mutant::trusts_returned_proxy, "trusts_returned_proxy", "H1", 7},
    KnownMutant{Mutant::trusts_any_port, "trusts_any_port", "L13", 1},
    KnownMutant{Mutant::trusts_port_alone, "trusts_port_alone", "L13", 10},
    KnownMutant{Mutant::keeps_old_connection, "keeps_old_connection", "L14", 5},
    KnownMutant{Mutant::lists_acls_at_once, "lists_acls_at_once", "H2", 23},
    KnownMutant{Mutant::follows_outsider, "follows_outsider", "H4", 2},
    KnownMutant{Mutant::believes_one_fetch, "believes_one_fetch", "H4", 6},
    KnownMutant{Mutant::ignores_start_of_epoch, "ignores_start_of_epoch", "G1", 22},
    KnownMutant{Mutant::keeps_broker_at_follower, "keeps_broker_at_follower", "G2", 13},
    KnownMutant{Mutant::names_second_leader, "names_second_leader", "G1", 4},
    KnownMutant{Mutant::grows_past_broker, "grows_past_broker", "G1", 37},
    KnownMutant{Mutant::guesses_commits, "guesses_commits", "G4", 16},
    KnownMutant{Mutant::trusts_order_of_epochs, "trusts_order_of_epochs", "G4", 9},
    KnownMutant{Mutant::empty_voters_go_ahead, "empty_voters_go_ahead", "G3", 3},
    KnownMutant{Mutant::trusts_log_at_start, "trusts_log_at_start", "B1", 2},
    KnownMutant{Mutant::trusts_end_of_short_log, "trusts_end_of_short_log", "B1", 29},
};

}  // namespace hayward::sim
