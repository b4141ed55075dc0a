// See explain.h.
#include "tools/commands/history/explain/explain.h"

#include <map>

#include "engine/base/counted.h"
#include "engine/base/parse_number.h"
#include "schemas/records/clear_elr_record.h"
#include "schemas/records/frame.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/records/partition_record.h"
#include "tools/commands/history/listing.h"
#include "tools/lib/base/stop.h"
#include "tools/server/monitor/topics/diagnosis.h"
#include "tools/server/monitor/topics/phrases.h"

namespace hayward::tools::explain {
namespace {

using core::Image;
using core::Partition;

std::string name_of(NodeId broker) { return fmt::format("broker {}", broker.value); }
std::string name_of(const Image& image, const Partition& p) {
  return fmt::format("{}-{}", image.topics().topic_of(p).name, p.index.value);
}

std::string state_of(const Partition& p) {
  std::string text =
      fmt::format("{}, replicas {}, ISR {}", p.has_leader() ? fmt::format("leader {}", p.leader.value) : "offline",
                  ids_or_none(p.replicas()), ids_or_none(p.isr()));
  if (!p.elr().empty()) text += ", eligible " + ids_or_none(p.elr());
  if (p.is_reassigning())
    text += ", adding " + ids_or_none(p.adding_replicas()) + ", removing " + ids_or_none(p.removing_replicas());
  if (p.leader_recovery_state == core::LeaderRecoveryState::recovering) text += ", after an unclean election";
  return text;
}

std::string state_of(const core::BrokerRegistration* broker) {
  if (broker == nullptr) return "not registered";
  return fmt::format("{}{}, broker epoch {}, {}", broker_state_text(broker->fenced, broker->in_controlled_shutdown),
                     broker->all_dirs_cordoned ? ", cordoned" : "", broker->epoch.value,
                     counted(broker->log_dirs.size(), "online directory", "online directories"));
}

Finding examine(const Image& image, const Partition& p) {
  const Diagnosis diagnosis = diagnose(image, p);
  return {name_of(image, p),    state_of(p),
          diagnosis.offline,    diagnosis.remedy,
          advice_of(diagnosis), diagnosis.offline ? std::nullopt : std::optional(diagnosis.min_isr),
          diagnosis.isr_remedy};
}

class Inquiry {
 public:
  explicit Inquiry(Question question) : question_(std::move(question)) {}

  Answer run(const recovery::Copy& copy) {
    answer_.history_start = copy.snapshot_end();
    auto metadata = replay(copy);
    // A topic's own name can end with a number, so the whole name is tried first.
    const std::string asked = question_.topic;
    if (const std::size_t dash = asked.rfind('-'); states_.empty() && dash != asked.npos) {
      index_ = parse_number<std::int32_t>(asked.substr(dash + 1));
      question_.topic = asked.substr(0, dash);
      if (index_) metadata = replay(copy);
    }
    if (states_.empty()) {
      const std::string subject = asked.empty() ? name_of(question_.broker) : "topic or partition \"" + asked + '"';
      throw Stop(exit_usage, "there is no {} in the metadata from offset {} to {}", subject,
                 answer_.history_start.value, copy.end.value);
    }
    const Image& image = metadata->image;
    if (asked.empty()) examine_broker(image);
    for (const Partition* p : partitions(image)) answer_.findings.push_back(examine(image, *p));
    if (answer_.findings.empty()) answer_.findings.push_back({asked, "deleted", false, {}, {}});
    return std::move(answer_);
  }

 private:
  std::unique_ptr<recovery::Metadata> replay(const recovery::Copy& copy) {
    history::Listing listing([&](const history::Change& change) { note(change); });
    history::Walk walk(copy, {}, listing);
    const auto observer = [&](Image& image, Bytes record, Offset offset, std::int64_t time_ms) {
      offset_ = offset;
      time_ms_ = time_ms;
      observe(image, record);
    };
    auto metadata = std::make_unique<recovery::Metadata>(copy, observer, walk.preview());
    walk.finish(*metadata);
    return metadata;
  }

  void note(const history::Change& change) {
    const auto* config = std::get_if<history::ConfigItem>(&change.item);
    const std::string* topic = history::topic_of(change.item);
    if (topic == nullptr || *topic != question_.topic) return;
    if (config == nullptr && !std::holds_alternative<history::TopicItem>(change.item)) return;
    answer_.config_changes.push_back(change);
    if (answer_.config_changes.size() <= question_.most_events) return;
    answer_.config_changes.pop_front();
    ++answer_.omitted_config_changes;
  }

  std::vector<const Partition*> partitions(const Image& image) const {
    std::vector<const Partition*> found;
    if (const auto* topic = image.topics().find(question_.topic))
      for (const auto slot : topic->slots)
        if (const Partition& p = image.topics().at_slot(slot); !index_ || p.index.value == *index_) found.push_back(&p);
    return found;
  }

  void note(const std::string& subject, const std::string& state) {
    if (std::exchange(states_[subject], state) == state) return;
    answer_.events.push_back({offset_, time_ms_, subject, state});
    if (answer_.events.size() <= question_.most_events) return;
    answer_.events.pop_front();
    ++answer_.omitted;
  }

  void note(const Image& image, const Partition& p) {
    note(name_of(image, p), state_of(p));
    present_.insert(name_of(image, p));
    brokers_.insert(p.replicas().begin(), p.replicas().end());
  }

  template <class Record>
  void observe_partition(const Image& image, const records::Frame& frame) {
    Arena arena;
    const auto record = records::decode_body<Record>(frame, arena);
    const Partition* p = record ? image.topics().partition(record->topic_id, record->partition_id) : nullptr;
    if (p && image.topics().topic_of(*p).name == question_.topic && (!index_ || p->index.value == *index_))
      note(image, *p);
  }

  // A wide topic has many partitions to describe, so the records of other topics must not count.
  bool may_change_whole_topic(const Image& image, const records::Frame& frame) const {
    using Type = records::RecordType;
    if (frame.type == Type::remove_topic) return image.topics().find(question_.topic) == nullptr;
    if (frame.type != Type::clear_elr) return frame.type == Type::abort_transaction;
    Arena arena;
    const auto record = records::decode_body<records::ClearElrRecord>(frame, arena);
    return record && (record->topic_name.empty() || record->topic_name == question_.topic);
  }

  void observe(Image& image, Bytes record) {
    using Type = records::RecordType;
    const auto frame = records::parse_frame(record);
    if (!frame || may_change_whole_topic(image, *frame)) {
      const auto before = std::exchange(present_, {});
      for (const Partition* p : partitions(image)) note(image, *p);
      for (const std::string& subject : before)
        if (!present_.contains(subject)) note(subject, "deleted");
      if (present_.empty()) brokers_.clear();
    } else if (frame->type == Type::partition) {
      observe_partition<records::PartitionRecord>(image, *frame);
    } else if (frame->type == Type::partition_change) {
      observe_partition<records::PartitionChangeRecord>(image, *frame);
    }
    for (const NodeId id : image.take_changed_brokers())
      if (id == question_.broker || brokers_.contains(id)) note(name_of(id), state_of(image.cluster().broker(id)));
  }

  void examine_broker(const Image& image) {
    const NodeId id = question_.broker;
    const auto& topics = image.topics();
    const auto* broker = image.cluster().broker(id);
    answer_.findings.push_back(
        {name_of(id),
         state_of(broker),
         broker == nullptr || broker->fenced,
         {},
         {fmt::format("Partitions: it has {}, is in the ISR of {}, and leads {}.", topics.replica_of(id).size(),
                      topics.in_isr_of(id).size(), topics.led_by(id).size())}});
    for (const Partition& p : topics.leaderless_of(id)) answer_.findings.push_back(examine(image, p));
    for (const Partition& p : topics.replica_of(id)) {
      if (!p.in_isr(id) && topics.min_isr_of(p).level == core::IsrLevel::below_minimum)
        answer_.findings.push_back(examine(image, p));
    }
  }

  Question question_;
  std::optional<std::int32_t> index_;
  std::map<std::string, std::string> states_;  // the last description of each subject
  std::set<std::string> present_;              // the chosen partitions that exist
  std::set<NodeId> brokers_;                   // that have had one of them
  Offset offset_{0};
  std::int64_t time_ms_ = 0;
  Answer answer_;
};

}  // namespace

Answer answer(const recovery::Copy& copy, const Question& question) {
  return Inquiry(question).run(recovery::from_the_start(copy));
}

}  // namespace hayward::tools::explain
