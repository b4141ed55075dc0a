// Changes that concern too many partitions for one event. They are made in slices, and the node handles other events
// between two slices. Most of them are changes of brokers, for example fencing a broker with many partitions. If
// several brokers must be removed from ISRs at the same time, each slice removes all of them. The partition changes
// come before the record that changes the broker's registration; only unfencing has the opposite order. This list of
// changes is not in the log. A new active controller finds unfinished changes in the image, or begins them again when
// the broker's lease expires or its next heartbeat or registration arrives.
// Owner: the node. Runs on shard 0 of the active controller.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "engine/core/control/request/context.h"
#include "engine/core/image/cluster.h"
#include "engine/core/image/record_list.h"
#include "engine/core/types.h"

namespace hayward::core {

// A change of one broker that is made in slices. If two changes remove the same broker from ISRs, the kind that comes
// later in this enum replaces the other.
enum class BrokerChangeKind : std::uint8_t {
  none,
  elect_leaders,        // the broker was unfenced: elect leaders for partitions without a leader
  remove_from_isrs,     // the broker is already fenced, but still in ISRs
  controlled_shutdown,  // remove the broker from all ISRs
  fence,                // remove the broker from all ISRs, then fence it
  unclean_restart,      // the broker may have lost records: remove it from all ISRs and ELRs before it registers again
  unregister,           // remove the broker from all ISRs, then remove its registration
};

// Stands for the epoch of a broker that is not registered.
inline constexpr BrokerEpoch no_broker_epoch{-1};

class PendingBrokerChanges {
 public:
  void add(BrokerChangeKind kind, BrokerIncarnation broker);
  // Fences the broker, and begins with the partitions that it leads, because nobody can even read them.
  void add_crashed(BrokerIncarnation broker);
  // Removes the broker from the ISRs of partitions in these offline directories, then removes the directories from its
  // registration.
  void add_offline_directories(BrokerIncarnation broker, std::span<const DirectoryId> directories);
  // Finishes reassignments whose new replicas are all in the ISR.
  void add_reassignments() { reassigning_ = true; }
  void clear();
  // Removes changes that are no longer valid, because the broker has unregistered, restarted or changed its state.
  void drop_outdated(const Cluster& cluster);

  bool idle() const { return leaving_.empty() && offline_.empty() && unfenced_.empty() && !reassigning_; }
  bool is_removing_brokers() const { return !leaving_.empty(); }
  // The value for HandlerContext::ineligible_brokers, in ascending order.
  std::span<const NodeId> ineligible() const { return ineligible_; }
  // The value for HandlerContext::unregistering_brokers, in ascending order.
  std::span<const NodeId> unregistering() const { return unregistering_; }
  // The value for HandlerContext::lost_directories, in ascending order.
  std::span<const LostDirectory> lost_directories() const { return lost_directories_; }

  // The changes that one slice has completed.
  struct SliceResult {
    std::vector<BrokerIncarnation> drained;  // brokers whose controlled shutdown has removed them from all ISRs
    std::vector<BrokerIncarnation> unregistered;
    bool registrations = false;  // the slice has written a record that changes a broker's registration
  };
  // Adds the records of the next slice, which covers at most `max_partitions` partitions. The caller must replay these
  // records before the next call, and must repeat the call until idle() is true.
  // A fence or a controlled shutdown that fits into one batch is not divided.
  SliceResult slice(const HandlerContext& context, std::size_t max_partitions, RecordList& records);

 private:
  struct Leaving {
    BrokerEpoch epoch;
    BrokerChangeKind kind;
  };
  struct OfflineDirectories {
    BrokerEpoch epoch;
    std::vector<DirectoryId> directories;  // ascending
    std::uint32_t next_slot = 0;
  };
  bool can_leave_in_one_batch(const HandlerContext& context) const;
  SliceResult remove_leaving_brokers(const HandlerContext& context, std::size_t max_partitions, RecordList& records);
  SliceResult remove_offline_directories(const HandlerContext& context, std::size_t max_partitions,
                                         RecordList& records);
  void elect_leaders(const HandlerContext& context, std::size_t max_partitions, RecordList& records);
  void finish_reassignments(const HandlerContext& context, std::size_t max_partitions, RecordList& records);
  // Computes the lists that HandlerContext needs.
  void update_lists();
  void add_to_lists(NodeId id, BrokerChangeKind kind);

  std::map<NodeId, Leaving> leaving_;             // brokers that are being removed from ISRs
  std::map<NodeId, OfflineDirectories> offline_;  // brokers with offline directories
  std::set<NodeId> unfenced_;                     // unfenced brokers that can now lead their leaderless partitions
  bool reassigning_ = false;                      // whether there may be reassignments to finish
  // The leaving brokers whose partitions are still to be visited. The slices take the first brokers_per_slice of them,
  // and then the next group, so that the cost of a slice does not depend on the number of brokers.
  std::set<NodeId> unvisited_;
  std::optional<std::uint64_t> checked_at_;  // Cluster::broker_changes() when nothing was outdated
  std::vector<NodeId> clean_;                // the leaving brokers, divided as ChangedBrokers needs them
  std::vector<NodeId> unclean_;
  std::vector<NodeId> ineligible_;
  std::vector<NodeId> unregistering_;
  std::vector<LostDirectory> lost_directories_;
  // The slots at which the next slice of each kind begins. A slot is the position of a partition in the image.
  std::optional<std::uint32_t> next_led_slot_;  // nullopt: no partitions come before the others
  std::uint32_t next_leaving_slot_ = 0;
  std::uint32_t next_election_slot_ = 0;
  std::uint32_t next_reassignment_slot_ = 0;
};

// Whether one event may change this number of partitions.
inline bool fits_one_slice(const HandlerContext& context, std::size_t partitions) {
  return partitions <= context.config.partitions_per_slice;
}
// Whether the broker is currently being removed from ISRs in slices.
inline bool is_being_removed_from_isrs(const HandlerContext& context, NodeId broker) {
  return std::ranges::binary_search(context.ineligible_brokers, broker);
}

}  // namespace hayward::core
