// Deliberate bugs. A test switches one on and expects the simulator to find it; this shows that the simulator would
// also find such a bug if someone made it by mistake. Only builds with HAYWARD_MUTANTS contain these bugs: they compile
// copies of the product's files, with the changes in patches/ (see Mutants.cmake). Owner: tests/sim/cluster. Runs on
// any shard.
#pragma once

#include <cstdint>

namespace hayward {

enum class Mutant : std::uint8_t {
  none,
  sends_before_sync,            // sends votes before quorum-state is on disk
  forgets_vote,                 // a restarted node may vote again in the same epoch
  commits_old_epoch,            // a leader commits records of earlier epochs before a record of its own epoch
  fetches_before_flush,         // a follower's next fetch acknowledges records that are not on its disk
  truncates_to_high_watermark,  // a follower truncates to the high watermark, not to the diverging offset (KIP-101)
  changes_two_voters,           // a change of the voters does not wait for the previous change
  counts_removed_leader,        // a leader that is no longer a voter counts itself for the majority
  answers_before_commit,        // a client gets its response before the records are committed
  grants_no_leases,             // a new controller grants no leases, so it does not notice dead brokers (KAFKA-18138)
  admits_fenced_replica,        // a fenced broker can join an ISR (KAFKA-13916)
  ignores_failed_write,         // the log goes on after a failed write or sync (fsyncgate)
  ignores_short_write,          // after a short write, the log does not write the rest
  keeps_uncommitted,            // a former leader keeps changes that are not committed (KAFKA-17608)
  counts_unflushed_leader,      // a leader counts itself for the majority before the records are on its own disk
  lowers_high_watermark,        // a voter that has lost records makes the high watermark fall
  leads_epoch_again,            // a restarted leader continues in the same epoch (KAFKA-10527)
  leads_without_majority,       // a leader does not resign when the other voters no longer fetch from it
  votes_for_any_log,            // a voter also votes for a candidate that lacks records
  forgets_epoch,                // a restarted node takes its epoch from the log, and not from quorum-state
  names_asker_as_leader,        // a restarted leader asks for votes, and a voter replies "you are already the leader"
  ignores_divergence,           // a leader sends records to a follower whose log differs
  applies_uncommitted,          // the image of a follower has records that can still be lost
  snapshots_uncommitted,        // a snapshot has records that can still be lost
  snapshots_fenced_brokers,     // a snapshot contains every broker as fenced, even if it is not
  answers_reads_early,          // a response such as "the topic exists" is sent before the topic is committed
  hides_damage,                 // a node drops damaged records that were flushed, and does not report the data loss
  votes_after_loss,             // a node votes before it has fetched its lost records again
  forgets_directory_sync,       // a file that was replaced can have its old content after a power failure
  sends_damaged_batches,        // batches are read from the disk and sent without a check
  elects_fenced_leader,         // a fenced broker can lead
  elects_outside_isr,           // a replica that lacks records can lead
  empties_isr,                  // the last member leaves the ISR
  fences_one_by_one,            // when one of two dead brokers is fenced, the other becomes leader (KAFKA-13173)
  elects_no_returned_broker,    // a broker that returns does not lead its partitions again
  keeps_leader_epoch,           // a new partition leader has the leader epoch of the previous leader
  keeps_partition_epoch,        // a change of a partition does not raise its partition epoch
  reuses_broker_epoch,          // a restarted broker has the epoch of its previous process
  replaces_live_broker,         // a second process takes over the id of a live broker
  accepts_old_heartbeats,       // the controller accepts a heartbeat with an old broker epoch
  forgets_heartbeats,           // a heartbeat does not renew the lease
  ignores_pauses,               // brokers are fenced because the controller itself paused (KAFKA-15019)
  ignores_stalls,               // brokers are fenced because shard 0 alone stood still
  keeps_connections,            // the connection of a broker is not moved to the shard that holds its lease
  grants_any_pre_vote,          // a follower grants pre-votes although it has contact with its leader
  skips_pre_vote,               // a candidate does not ask whether it could win
  forgets_leader_contact,       // a follower starts elections although its leader answers
  counts_observers,             // an observer counts for the majority
  observers_start_elections,    // an observer starts an election
  replaces_in_place,            // a file is overwritten instead of replaced by a new one
  trusts_flush_mark,            // the checksum of the flush mark is not checked
  snapshots_without_configs,    // a snapshot has no configs
  splits_atomic_records,        // records that belong together are written without a transaction
  ignores_metadata_version,     // new partitions have directories even if metadata.version does not allow them
  repeats_producer_ids,         // blocks of producer ids overlap
  stops_brokers_early,          // a broker may stop before the other brokers know the new leaders of its partitions
  leaks_input,                  // received data still counts as buffered after its connection has closed
  trusts_reset,                // a connection that a firewall has reset counts like one that a dying process has closed
  fences_after_failover,       // a new leader fences brokers that have not sent it a heartbeat yet
  loses_responses,             // if two responses can be sent at the same time, only the second one is sent
  drops_batches_early,         // a shard forgets committed batches before it has sent them to the waiting brokers
  confirms_lost_parts,         // a replaced leader reports success for a request that it has handled in parts
  overlooks_old_tokens,        // a new leader does not find a delegation token that another leader has created
  refuses_huge_isr_change,     // an AlterPartition request with very many partitions is refused
  postpones_logins,            // a changed login is not used as long as further changes are uncommitted
  clears_needed_elr,           // a change of min.insync.replicas clears the ELR of a partition without a leader
  keeps_outdated_elr,          // disabling ELR keeps the ELRs, which are wrong when it is enabled again
  keeps_added_replicas,        // cancelling a reassignment with a second target keeps the replicas of the first one
  counts_removed_replicas,     // new partitions also get as many replicas as a reassignment is removing
  writes_transactions,         // an atomic operation that does not fit into a batch becomes a transaction
  trusts_unclean_replica,      // a broker stays in the ELR after an unclean shutdown
  loses_log_behind_snapshot,   // damage below the end of the newest snapshot also loses the records behind it
  leads_in_failed_directory,   // a broker keeps leading its partitions in a log directory that has failed
  fences_a_crowd,              // an early fence needs no witness, so all brokers behind one proxy are fenced
  keeps_first_topics_setting,  // the decision on an early fence takes the setting of the first topic for all topics
  ignores_late_brokers,        // a broker that answers probes gets no more time to find the new leader
  trusts_open_connection,   // an open connection counts as a sign of life, although a frozen broker or a proxy keeps it
                            // open
  trusts_second_process,    // the fetches of a restarted broker extend the lease of its previous process
  forgets_earlier_changes,  // a probe counts, although the broker has missed a change under an earlier leader
  lets_partitions_wait,     // a late broker keeps its lease, although a partition has changed and waits for it
  trusts_new_disk,          // a replica that was created anew on another disk is elected like the old one
  trusts_early_report,      // a new disk that is reported under the epoch of the previous process counts as a move
  trusts_any_move,          // a new process that lacks a disk can report its empty logs as moved to its other disks
  trusts_returned_proxy,    // the first broker whose proxy is back is a witness against the others
  trusts_any_port,          // a closed port is a crash, although the handshakes show a proxy
  trusts_port_alone,        // a closed port is a crash, although the broker has had no connection that could end
  keeps_old_connection,     // a connection of a broker's earlier life hides its crash
  lists_acls_at_once,       // DescribeAcls sorts and lists all ACLs in one step
  follows_outsider,         // a voter takes the epoch of a leader outside its voters without a comparison
  believes_one_fetch,       // one Fetch beyond the end of the log raises the alarm that a broker is ahead
  ignores_start_of_epoch,   // a broker's last record may have an epoch that begins later in the leader's log
  keeps_broker_at_follower,  // a follower does not send on a broker that knows a higher epoch
  names_second_leader,       // a follower tells a broker that is ahead of another leader of its epoch
  grows_past_broker,         // a leader that reuses a broker's epoch writes no-ops past its offset
  guesses_commits,           // all records of a broker without a high watermark count as committed
  trusts_order_of_epochs,    // a leader's first batch of a lower epoch counts as another history
  empty_voters_go_ahead,     // empty voters elect each other although a broker has records
  trusts_log_at_start,       // a voter takes the commits that it knows at its start for all that there are
  trusts_end_of_short_log,   // a voter that is catching up takes the end of its own log for the end of the commits
  count_,
};

inline Mutant active_mutant = Mutant::none;
inline bool mutant(Mutant which) { return active_mutant == which; }

}  // namespace hayward
