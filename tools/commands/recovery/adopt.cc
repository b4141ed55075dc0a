// Makes old metadata agree with the disks of the stopped brokers.
//
// Old metadata destroys data in several ways. Brokers set aside replicas that it does not assign to them. A replica
// that has fallen behind can lead, and the others then cut their logs. A producer id that is given out twice makes new
// batches look like repeats. So the appended records describe a cluster in which all brokers have stopped, each
// partition is where its data is, its newest replica was the last leader, and all counters are far ahead.
// Runs on the main thread.
#include <algorithm>
#include <limits>
#include <map>
#include <tuple>

#include "engine/base/counted.h"
#include "engine/core/image/record_list.h"
#include "schemas/batch/batch_writer.h"
#include "schemas/records/abort_transaction_record.h"
#include "schemas/records/broker_registration_change_record.h"
#include "schemas/records/config_record.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/producer_ids_record.h"
#include "schemas/records/remove_topic_record.h"
#include "schemas/records/topic_record.h"
#include "schemas/runtime/assert.h"
#include "tools/commands/recovery/plan.h"
#include "tools/lib/base/stop.h"
#include "tools/server/config/text.h"

namespace hayward::tools::recovery {
namespace {

constexpr std::int32_t partition_epoch_gap = 100'000;
constexpr std::int64_t producer_id_gap = 1'000'000'000'000;
constexpr std::size_t adopted_batch_bytes = max_batch_bytes / 2;
constexpr const char* unclean_key = "unclean.leader.election.enable";

template <class T>
T far_ahead(T value, T gap) {
  if (value > std::numeric_limits<T>::max() - 2 * gap)
    refuse("expected room for a higher epoch or producer id, found {}", value);
  return value + gap;
}

bool says_true(const std::string* value) { return value != nullptr && config::upper(*value).contains("TRUE"); }

using Holders = std::vector<const Replica*>;
struct FoundTopic {
  TopicId id;
  std::map<std::int32_t, Holders> partitions;
};

// Returns nullptr if there is no replica. One that retention has emptied has no epoch, so only its end counts: all
// records below it were deleted on purpose, and their offsets must not be used again.
const Replica* newest_replica(const Holders& holders) {
  const auto by_epoch = [](const Replica* one) { return std::tuple(one->epoch, one->end, !one->gap); };
  const Replica* newest = holders.empty() ? nullptr : std::ranges::max(holders, {}, by_epoch);
  for (const Replica* replica : holders)
    if (replica->epoch < 0 && replica->end > newest->end) newest = replica;
  return newest;
}

class Adoption {
 public:
  Adoption(core::Image& image, bool unclean_by_default, Plan& plan)
      : image_(image), plan_(plan), records_(plan.end, image.features()), unclean_(unclean_by_default) {}

  void run(const std::vector<Listing>& listings) {
    HAYWARD_ASSERT(!listings.empty(), "without listings, every partition would look lost");
    if (image_.in_transaction()) {
      const Offset offset = records_.add(records::AbortTransactionRecord{});
      if (const auto done = image_.replay(records_[0], offset); !done) refuse("{}", done.error().to_string());
    }
    if (!image_.features().metadata_version()) refuse("expected a metadata.version in the newest copy, found none");
    for (const auto& entry : image_.configs().all())
      if (entry.first.type == core::ConfigResourceType::broker)
        unclean_ |= says_true(image_.configs().value(entry.first.type, entry.first.name, unclean_key));
    for (const Listing& listing : listings) add_listing(listing);
    for (const auto& entry : image_.topics().all())
      found_.try_emplace(entry.second.name, FoundTopic{entry.second.id, {}});
    std::set<TopicId> ids;
    for (auto& [topic, found] : found_) {
      if (!ids.insert(found.id).second)
        refuse("expected one name for the topic id {}, found {} and another", found.id.to_string(), topic);
      write_topic(topic, found);
    }
    fence_brokers();
    records_.add(records::ProducerIdsRecord{
        listings.front().broker, BrokerEpoch{-1},
        far_ahead(std::max(producer_id_, image_.producer_ids().next_producer_id), producer_id_gap)});
    make_batches();
    // Raft would replace the batches of one voter by those of another, and a leader that fails meanwhile leaves only a
    // part.
    if (plan_.voters.size() > 1) plan_.copy_to_others = true;
    plan_.warnings.emplace_back(
        "Configs, ACLs, quotas, credentials, tokens and feature levels are those of the copy. "
        "If a retention was raised or an access was revoked since, do it again before the brokers start.");
    if (!plan_.adopted.empty()) warn_of_lost_configs();
    if (records_.elr_enabled())
      plan_.warnings.emplace_back(
          "With Java's controllers, change min.insync.replicas only after all partitions have a leader.");
  }

 private:
  // A broker's disk does not have the configs of its topics.
  void warn_of_lost_configs() {
    const std::string* min_isr = image_.configs().value(core::ConfigResourceType::broker, "", "min.insync.replicas");
    plan_.warnings.push_back(fmt::format(
        "Adopted topics have {}. If a topic had a higher value, set it again, or acks=all waits for fewer replicas "
        "than before.",
        min_isr ? "min.insync.replicas=" + *min_isr + ", the default of the cluster"
                : "min.insync.replicas=1, unless the brokers' own settings have another value"));
    plan_.warnings.emplace_back(
        "If an adopted topic used tiered storage, set remote.storage.enable=true on it before the brokers start. "
        "Otherwise they move its start past all records that are only in remote storage. The controllers accept this "
        "config only with remote.log.storage.system.enable=true.");
  }

  void add_listing(const Listing& listing) {
    const std::int32_t broker = listing.broker.value;
    if (!listed_.insert(listing.broker).second)
      refuse("expected one listing of broker {} with all its directories, found two", broker);
    if (listing.time_ms < plan_.newest().time_ms)
      refuse(
          "the listing of broker {} is older than the last record of the newest copy. Check the clocks, and list its "
          "replicas again",
          broker);
    for (const Replica& replica : listing.replicas) {
      FoundTopic& found = found_.try_emplace(replica.topic, FoundTopic{replica.topic_id, {}}).first->second;
      if (found.id != replica.topic_id)
        refuse(
            "expected one id for the topic {}, found {} and, on broker {}, {}. Move the folders of the deleted topic "
            "away, and list again",
            replica.topic, found.id.to_string(), broker, replica.topic_id.to_string());
      Holders& holders = found.partitions[replica.partition];
      if (std::ranges::count(holders, listing.broker, &Replica::broker) > 0)
        refuse("expected one replica of {}-{} on broker {}, found two", replica.topic, replica.partition, broker);
      holders.push_back(&replica);
      if (replica.gap)
        plan_.warnings.push_back(fmt::format(
            "On broker {}, records of {}-{} from offset {} on are missing or damaged, and the broker will not notice. "
            "Unless compaction removed them, move that folder away if another broker has them, and list again.",
            broker, replica.topic, replica.partition, *replica.gap));
      producer_id_ = std::max(producer_id_, replica.producer_id);
    }
  }

  void write_topic(const std::string& topic, FoundTopic& found) {
    const auto set = [&](std::string_view key, std::string_view value) {
      records_.add(records::ConfigRecord{static_cast<std::int8_t>(core::ConfigResourceType::topic), topic, key, value});
    };
    const core::Topic* known = image_.topics().find(topic);
    if (known != nullptr && known->id != found.id) {  // it was deleted and created again
      records_.add(records::RemoveTopicRecord{known->id});
      known = nullptr;
    }
    if (known == nullptr) {
      records_.add(records::TopicRecord{topic, found.id});
      set("retention.ms", "-1");
      set("retention.bytes", "-1");
      set("cleanup.policy", topic == "__consumer_offsets" || topic == "__transaction_state" ? "compact" : "delete");
      plan_.adopted.push_back(topic);
    }
    const std::string* own =
        known ? image_.configs().value(core::ConfigResourceType::topic, topic, unclean_key) : nullptr;
    if (own ? says_true(own) : unclean_) {
      set(unclean_key, "false");
      plan_.warnings.push_back("Unclean elections are turned off for " + topic +
                               ", or the first broker to start would lead it.");
    }
    std::int32_t count = known ? static_cast<std::int32_t>(known->slots.size()) : 0;
    Holders last;
    if (!found.partitions.empty()) {
      count = std::max(count, found.partitions.rbegin()->first + 1);
      last = found.partitions.rbegin()->second;
    }
    if (const auto absent = count - std::ssize(found.partitions); absent > 0)
      plan_.warnings.push_back(
          fmt::format("{} of {} of {} {} in no listing. They come back empty, or wait for a broker that was left out.",
                      absent, counted(count, "partition"), topic, absent == 1 ? "is" : "are"));
    for (std::int32_t index = 0; index < count; ++index)
      write_partition(found.id, PartitionIndex{index}, found.partitions[index], last);
  }

  // The brokers with data, filled up to the old number of replicas. The old order says who is the preferred leader.
  std::vector<NodeId> place(const core::Partition* old, const Holders& holders) const {
    std::vector<NodeId> nodes;
    const auto before = old ? old->replicas() : std::span<const NodeId>();
    auto room = std::ssize(before) - std::ssize(holders);
    for (const NodeId node : before) {
      const bool holds = std::ranges::count(holders, node, &Replica::broker) > 0;
      if (holds || room > 0) nodes.push_back(node);
      if (!holds) --room;
    }
    for (const Replica* holder : holders)
      if (!core::Partition::contains(nodes, holder->broker)) nodes.push_back(holder->broker);
    return nodes;
  }

  // A partition that is known from nowhere goes to the brokers of its `sibling`.
  void write_partition(TopicId topic, PartitionIndex index, const Holders& holders, const Holders& sibling) {
    const core::Partition* old = image_.topics().partition(topic, index);
    std::vector<NodeId> nodes = place(old, old || !holders.empty() ? holders : sibling);
    if (nodes.empty())
      refuse("expected replicas for partition {} of topic {}, found none", index.value, topic.to_string());
    if (!old) std::ranges::rotate(nodes, nodes.begin() + index.value % std::ssize(nodes));
    Arena arena;
    records::PartitionRecord record;
    record.topic_id = topic;
    record.partition_id = index;
    Holders in_order;  // among equal replicas, the preferred leader wins
    NodeId leader = nodes.front();
    for (const NodeId node : nodes) {
      const auto at = std::ranges::find(holders, node, &Replica::broker);
      const Replica* replica = at == holders.end() ? nullptr : *at;
      record.replicas.push_back(arena, node);
      if (records_.metadata_version().directory_assignment())
        record.directories.push_back(arena, replica ? replica->directory : directory_unassigned);
      if (replica) in_order.push_back(replica);
      if (!listed_.contains(node)) leader = node;  // it may have the data that no other broker has
    }
    const Replica* newest = newest_replica(in_order);
    if (newest) leader = newest->broker;
    // This is what a controller writes when the last member of the ISR is fenced.
    if (records_.elr_enabled()) {
      record.eligible_leader_replicas = record.last_known_elr = Array<NodeId>{};
      record.eligible_leader_replicas.push_back(arena, leader);
      record.last_known_elr.push_back(arena, leader);
    } else {
      record.isr.push_back(arena, leader);
    }
    const std::int32_t epoch = std::max(newest ? newest->epoch : 0, old ? old->leader_epoch.value : 0);
    record.leader_epoch = LeaderEpoch{far_ahead(epoch, partition_epoch_gap)};
    record.partition_epoch =
        PartitionEpoch{far_ahead(std::max(epoch, old ? old->partition_epoch.value : 0), partition_epoch_gap)};
    records_.add(record);
  }

  void fence_brokers() {
    for (const auto& [id, broker] : image_.cluster().brokers()) {
      if (broker.fenced) continue;
      records::BrokerRegistrationChangeRecord record;
      record.broker_id = id;
      record.broker_epoch = broker.epoch;
      record.fenced = 1;
      records_.add(record);
    }
  }

  void make_batches() {
    for (std::size_t next = 0; next < records_.size();) {
      BatchBuilder batch(plan_.end, plan_.epoch, plan_.newest().time_ms);
      while (next < records_.size() && batch.size() < adopted_batch_bytes) batch.add(std::nullopt, records_[next++]);
      plan_.end = batch.next_offset();
      plan_.batches.push_back(batch.finish());
    }
  }

  core::Image& image_;
  Plan& plan_;
  core::RecordList records_;
  bool unclean_;
  std::set<NodeId> listed_;
  std::map<std::string, FoundTopic> found_;
  std::int64_t producer_id_ = 0;
};

}  // namespace

void adopt_replicas(const std::vector<Listing>& listings, core::Image& image, bool unclean_by_default, Plan& plan) {
  Adoption(image, unclean_by_default, plan).run(listings);
}

}  // namespace hayward::tools::recovery
