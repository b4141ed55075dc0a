// See event_notes.h.
#include "engine/core/node/events/event_notes.h"

#include <string>
#include <utility>

#include "engine/base/counted.h"
#include "engine/core/control/configs/config_definition.h"
#include "engine/core/control/configs/secret_configs.h"
#include "engine/core/control/partitions/marked_brokers.h"
#include "engine/core/image/image.h"
#include "engine/core/metadata_version_text.h"
#include "engine/core/node/events/event_text.h"
#include "engine/core/node/events/rule_events.h"
#include "engine/core/node/node_state.h"
#include "schemas/messages/api_keys.h"
#include "schemas/records/broker_registration_change_record.h"
#include "schemas/records/client_quota_record.h"
#include "schemas/records/config_record.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/frame.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/unregister_broker_record.h"
#include "schemas/records/user_scram_credential_record.h"

namespace hayward::core::events {
namespace {

// --- the marks of brokers (marks.h); each note_ function is called before its record is replayed

struct MarkWords {
  std::string_view mark;
  const char* command;  // of `hayward replicas`
  const char* effect;
};
constexpr MarkWords mark_words[] = {
    {drain_mark, "drain", "gets no new partitions while enough other brokers exist"},
    {demote_mark, "demote", "leads only where no other replica can"},
};

constexpr const char* why_marks_get_lost =
    ", because AlterConfigs deletes all cluster-wide configs that it does not name";
constexpr const char* why_marks_end = ", because the broker is unregistered, and a new one may get its id";

void add_mark_event(const Scene& scene, Kind kind, Offset offset, const Caller& by, std::string text) {
  scene.events.add(kind, offset, by, [&]() -> Text { return [own = std::move(text)](std::size_t) { return own; }; });
}

// Returns who has asked for the unregistration of `broker`, if that is the cause of the present change. The last of
// several slices has no caller of its own.
const Caller* unregistering_caller(const EventLog& log, NodeId broker) {
  if (log.caller.api_key == static_cast<std::int16_t>(messages::ApiKey::unregister_broker)) return &log.caller;
  const auto asked = log.unregistering.find(broker);
  return log.caller.api_key < 0 && asked != log.unregistering.end() ? &asked->second : nullptr;
}

// An unregistration changes only one config of the broker itself, which is the cordon.
void note_removed_cordon(const Scene& scene, const records::ConfigRecord& record, Offset offset) {
  const auto id = parse_number<std::int32_t>(record.resource_name);
  const Caller* by = id ? unregistering_caller(scene.events, NodeId{*id}) : nullptr;
  if (by == nullptr) return;
  add_mark_event(scene, Kind::mark, offset, *by,
                 "the cordon of the drain of broker " + std::to_string(*id) + " was removed" + why_marks_end);
}

// For a ConfigRecord. Adds an event if the record sets or removes a mark.
void note_changed_mark(const Scene& scene, const records::Frame& frame, Offset offset) {
  // All versions begin with the type, so the many configs of topics are not decoded.
  if (Reader(frame.body).read_i8() != static_cast<std::int8_t>(ConfigResourceType::broker)) return;
  Arena arena;
  const auto record = decoded<records::ConfigRecord>(frame, arena);
  if (!record.resource_name.empty()) return note_removed_cordon(scene, record, offset);
  const bool existed = scene.image.configs().value(ConfigResourceType::broker, "", record.name) != nullptr;
  if (existed == record.value.has_value()) return;
  const Caller& by = scene.events.caller;
  const bool is_lost = existed && by.api_key == static_cast<std::int16_t>(messages::ApiKey::alter_configs);
  const auto add = [&](std::string text) {
    add_mark_event(scene, is_lost ? Kind::lost_mark : Kind::mark, offset, by, std::move(text));
  };
  const std::string mark = "the mark " + std::string(record.name);
  if (is_lost && record.name == moving_mark)
    add("the cluster lost " + mark + why_marks_get_lost + ": look for throttles with `hayward replicas status`");
  for (const MarkWords& words : mark_words) {
    const auto broker = marked_broker(words.mark, record.name);
    if (!broker) continue;
    const std::string id = std::to_string(broker->value);
    if (is_lost) {
      add("broker " + id + " lost " + mark + why_marks_get_lost + ": to set it again, run `hayward replicas " +
          words.command + " " + id + "`");
    } else if (existed) {
      const Caller* unregisters = unregistering_caller(scene.events, *broker);
      add_mark_event(scene, Kind::mark, offset, unregisters != nullptr ? *unregisters : by,
                     mark + " of broker " + id + " was removed" + (unregisters != nullptr ? why_marks_end : ""));
    } else {
      add("broker " + id + " got " + mark + ", so it " + words.effect);
    }
  }
}

// For a RegisterBrokerRecord. A mark belongs to an id, so it may have been meant for an earlier broker with this id.
void note_inherited_marks(const Scene& scene, const records::Frame& frame, Offset offset) {
  const NodeId broker{Reader(frame.body).read_i32()};  // all versions begin with the id
  for (const MarkWords& words : mark_words) {
    if (!MarkedBrokers(scene.image.configs(), words.mark).has(broker)) continue;
    const std::string id = std::to_string(broker.value);
    add_mark_event(scene, Kind::inherited_mark, offset, {},
                   "broker " + id + " registered with the mark " + mark_name(words.mark, broker) + ", so it " +
                       words.effect + ": if that is not wanted, run `hayward replicas restore " + id + "`");
  }
}

// For an UnregisterBrokerRecord. Adds an event for each mark that the records before it have not removed.
void note_kept_marks(const Scene& scene, NodeId broker, Offset offset, const Caller& by) {
  for (const MarkWords& words : mark_words) {
    if (!MarkedBrokers(scene.image.configs(), words.mark).has(broker)) continue;
    const std::string id = std::to_string(broker.value);
    add_mark_event(scene, Kind::mark, offset, by,
                   "broker " + id + " keeps the mark " + mark_name(words.mark, broker) +
                       ", because it was unregistered while it was active and had replicas: to remove the mark, run "
                       "`hayward replicas restore " +
                       id + "`");
  }
}

// --- the value that a record replaces

constexpr const char* not_set = "not set";

std::string replaced_by(const records::ConfigRecord& record, const Image& image) {
  const auto type = static_cast<ConfigResourceType>(record.resource_type);
  const std::string* value = image.configs().value(type, record.resource_name, record.name);
  if (value == nullptr) return not_set;
  return is_secret_config(record.resource_type, record.name, *value) ? std::string(hidden_text) : quote(*value);
}

std::string replaced_by(const records::ClientQuotaRecord& record, const Image& image) {
  QuotaEntity entity;
  for (const auto& part : record.entity)
    entity[std::string(part.entity_type)] = std::optional<std::string>(part.entity_name);
  const QuotaMap& quotas = image.client_quotas().of(entity);
  const auto at = quotas.find(record.key);
  return at == quotas.end() ? not_set : format_double(at->second);
}

std::string replaced_by(const records::FeatureLevelRecord& record, const Image& image) {
  const std::int16_t level = image.features().level(record.name);
  if (record.name != metadata_version_feature) return "level " + std::to_string(level);
  return level == 0 ? not_set : metadata_version_text(level);
}

std::string replaced_by(const records::UserScramCredentialRecord& record, const Image& image) {
  return image.scram().find(record.name, record.mechanism) == nullptr ? not_set : std::string(hidden_text);
}

// The first new partition of a topic stands for all.
std::string replaced_by(const records::PartitionRecord& record, const Image& image) {
  const Topic* topic = image.topics().find(record.topic_id);
  return topic == nullptr ? "" : counted(topic->slots.size(), "partition");
}

// The value that a record replaces, for the end of its event's line (event_log.h). With it, an operator can undo a
// change that was made by accident.
// `image` does not have the record yet. Returns "" if the record replaces nothing, or if its text already says what it
// removes. Secrets are hidden, and long texts are cut.
std::string old_value(const Image& image, const records::Frame& frame) {
  using Type = records::RecordType;
  Arena arena;
  switch (frame.type) {
    case Type::config: return replaced_by(decoded<records::ConfigRecord>(frame, arena), image);
    case Type::client_quota: return replaced_by(decoded<records::ClientQuotaRecord>(frame, arena), image);
    case Type::feature_level: return replaced_by(decoded<records::FeatureLevelRecord>(frame, arena), image);
    case Type::user_scram_credential:
      return replaced_by(decoded<records::UserScramCredentialRecord>(frame, arena), image);
    case Type::partition: return replaced_by(decoded<records::PartitionRecord>(frame, arena), image);
    default: return {};
  }
}

// --- the event of each record

bool is_caused_by(const Scene& scene, messages::ApiKey key) {
  return scene.events.caller.api_key == static_cast<std::int16_t>(key);
}

void note_broker_state(const Scene& scene, const records::Frame& frame, Offset offset) {
  Arena arena;
  const auto change = decoded<records::BrokerRegistrationChangeRecord>(frame, arena);
  const BrokerRegistration* broker = scene.image.cluster().broker(change.broker_id);
  if (broker == nullptr) return;
  const auto add = [&](Kind kind, const char* what) {
    scene.events.add(kind, offset, {}, [&] { return broker_text(*broker, what); });
  };
  if (change.fenced > 0 && !broker->fenced && scene.lives == nullptr) {
    if (broker->in_controlled_shutdown) add(Kind::shutdown, "was fenced during its controlled shutdown");
    else add(Kind::fenced, "was fenced");
  } else if (change.fenced > 0 && !broker->fenced) {
    // The record can come many slices after its cause, but the lease still shows this cause.
    const BrokerLife& life = scene.lives->of({broker->id, broker->epoch});
    if (life.is_fenced_early())
      add(Kind::fenced, life.crash->kind == CrashEvidence::Kind::silent
                            ? "was fenced: its machine does not answer"
                            : "was fenced: its connections were closed, as after a crash");
    else if (!life.has_lease()) add(Kind::fenced, "was fenced: no heartbeat came within broker.session.timeout.ms");
    else if (broker->in_controlled_shutdown) add(Kind::shutdown, "was fenced: its controlled shutdown has ended");
    else add(Kind::shutdown, "was fenced: it asked to shut down or to be fenced");
  }
  if (change.fenced < 0 && broker->fenced) add(Kind::unfenced, "was unfenced: it sends heartbeats and has caught up");
  if (change.in_controlled_shutdown > 0) add(Kind::shutdown, "began a controlled shutdown");
  const bool had_cordon = broker->cordoned_log_dirs && !broker->cordoned_log_dirs->empty();
  const bool changes_cordon = !change.cordoned_log_dirs.is_null() && (had_cordon || !change.cordoned_log_dirs.empty());
  if (changes_cordon || !change.log_dirs.empty()) {
    scene.events.add(changes_cordon ? Kind::cordon : Kind::failed_directory, offset, {},
                     [&] { return record_text(scene.image, frame); });
  }
}

void note_unregistration(const Scene& scene, const records::Frame& frame, Offset offset) {
  Arena arena;
  EventLog& log = scene.events;
  const NodeId broker = decoded<records::UnregisterBrokerRecord>(frame, arena).broker_id;
  const auto asked = log.unregistering.extract(broker);
  const Caller& by = asked && log.caller.api_key < 0 ? asked.mapped() : log.caller;
  log.add(Kind::unregistered, offset, by, [&] { return record_text(scene.image, frame); });
  note_kept_marks(scene, broker, offset, by);
}

void note_new_partition(const Scene& scene, const records::Frame& frame, Offset offset) {
  EventLog& log = scene.events;
  if (scene.lives == nullptr || is_caused_by(scene, messages::ApiKey::create_partitions)) {
    Reader reader(frame.body);
    reader.read_i32();  // all versions begin with the index and the topic
    const TopicId topic{reader.read_uuid()};
    const Topic* grown = std::exchange(log.growing, topic) != topic ? scene.image.topics().find(topic) : nullptr;
    if (grown != nullptr && !grown->slots.empty())
      log.add(
          Kind::topic_grown, offset, log.caller, [&] { return record_text(scene.image, frame); },
          [&] { return old_value(scene.image, frame); });
  }
  log.count_partition();
}

// The switch has no default, so that a new type of record does not compile without a decision about its event.
void note_record(const Scene& scene, const records::Frame& frame, Offset offset) {
  const auto add = [&](Kind kind) {
    scene.events.add(
        kind, offset, scene.events.caller, [&] { return record_text(scene.image, frame); },
        [&] { return old_value(scene.image, frame); });
  };
  using Type = records::RecordType;
  switch (frame.type) {
    case Type::register_broker: return add(Kind::registered);
    case Type::unregister_broker: return note_unregistration(scene, frame, offset);
    case Type::broker_registration_change: return note_broker_state(scene, frame, offset);
    case Type::topic: return add(Kind::topic_created);
    case Type::remove_topic: return add(Kind::topic_deleted);
    case Type::partition: return note_new_partition(scene, frame, offset);
    case Type::config: return add(Kind::config);
    case Type::client_quota: return add(Kind::quota);
    case Type::access_control_entry:
    case Type::remove_access_control_entry: return add(Kind::acl);
    case Type::user_scram_credential:
    case Type::remove_user_scram_credential: return add(Kind::credential);
    case Type::delegation_token:
    case Type::remove_delegation_token: return add(Kind::token);
    case Type::feature_level: return add(Kind::feature);
    case Type::register_controller:
    case Type::unregister_controller: return add(Kind::quorum);
    case Type::partition_change:  // see replayed()
    case Type::clear_elr:         // comes with a config
    case Type::producer_ids:
    case Type::no_op:
    case Type::begin_transaction:
    case Type::end_transaction:
    case Type::abort_transaction:
    case Type::fence_broker:  // Hayward never writes the last three
    case Type::unfence_broker:
    case Type::zk_migration_state: return;
  }
}

}  // namespace

void begin_change(NodeState& node, const RequestContext* request, const Time& now) {
  EventLog& log = node.events;
  log.settle(node.raft.committed, node.raft.log);
  log.prepare(now.mono, node.loggers.level_of_log());
  log.begin(node.raft.quorum.epoch());
  if (request != nullptr) log.caller.set(*request);
  else log.caller.api_key = -1;
}

Scene scene_of(NodeState& node) {
  return {node.events, node.image, node.topic_rules, node.config.static_configs, &node.brokers.lives};
}

RecordWatch::RecordWatch(const Scene& scene, Bytes record, Offset offset, const ElectionCounts& elections)
    : scene_(scene),
      record_(record),
      offset_(offset),
      unclean_(elections.unclean),
      min_isr_(scene.image.topics().min_isr().counts()) {
  const auto frame = records::parse_frame(record);
  if (!frame) return;
  changes_partition_ = frame->type == records::RecordType::partition_change;
  if (changes_partition_) {
    offline_ = scene.image.topics().leaderless().size();
    reassigning_ = scene.image.topics().reassigning().size();
  } else if (std::exchange(scene.events.last_seen, offset) != offset) {
    note_record(scene, *frame, offset);
    if (frame->type == records::RecordType::config) note_lost_rule(scene, *frame, offset);
    if (frame->type == records::RecordType::config) note_changed_mark(scene, *frame, offset);
    if (frame->type == records::RecordType::register_broker) note_inherited_marks(scene, *frame, offset);
  }
}

// A partition that goes offline or is deleted also leaves the counts, but it has not recovered.
void RecordWatch::note_min_isr() const {
  const Topics& topics = scene_.image.topics();
  const MinIsrCounts& now = topics.min_isr().counts();
  const std::int64_t more_below = now.below - min_isr_.below;
  if (more_below == 0 && now.at <= min_isr_.at) return;
  const auto add = [&](Kind kind) {
    scene_.events.add(kind, offset_, scene_.events.caller,
                      [&] { return min_isr_text(scene_.image, *records::parse_frame(record_), more_below); });
  };
  if (more_below > 0) return add(Kind::below_min_isr);
  if (!changes_partition_) {
    if (more_below < 0 && records::parse_frame(record_)->type == records::RecordType::config)
      add(Kind::min_isr_reached);
  } else if (topics.leaderless().size() == offline_) {
    add(more_below < 0 ? Kind::min_isr_reached : Kind::at_min_isr);
  }
}

void RecordWatch::replayed(const ElectionCounts& elections) const {
  if (!changes_partition_) return note_min_isr();
  const auto add = [&](Kind kind) {
    scene_.events.add(kind, offset_, scene_.events.caller,
                      [&] { return partition_text(kind, scene_.image, *records::parse_frame(record_)); });
  };
  const Topics& topics = scene_.image.topics();
  // One AlterPartition can add a replica to the ISR, end a reassignment, and make this replica the leader.
  const bool unclean = elections.unclean > unclean_ && !is_caused_by(scene_, messages::ApiKey::alter_partition);
  if (topics.leaderless().size() > offline_) add(Kind::offline);
  else if (unclean) add(Kind::unclean);
  else if (topics.leaderless().size() < offline_) add(Kind::online);
  else if (is_caused_by(scene_, messages::ApiKey::elect_leaders)) add(Kind::elected);
  if (topics.reassigning().size() != reassigning_ ||
      is_caused_by(scene_, messages::ApiKey::alter_partition_reassignments))
    add(Kind::reassignment);
  note_min_isr();
}

void note_request(NodeState& node, const RequestContext& request, Kind kind, Offset offset,
                  const std::function<std::string()>& describe, std::string_view old_value) {
  EventLog& log = node.events;
  Caller by;
  by.set(request);
  log.prepare(request.now.mono, node.loggers.level_of_log());
  if (offset != no_offset) log.begin(node.raft.quorum.epoch());
  log.add(
      kind, offset, by, [&]() -> Text { return [text = describe()](std::size_t) { return text; }; },
      [&] { return std::string(old_value); });
  if (offset != no_offset) log.appended(request.now.wall_ms);
}

void note_refusal(NodeState& node, const RequestContext& context, const messages::BrokerRegistrationRequest& request,
                  ErrorCode error) {
  if (error == ErrorCode::none) return;
  node.events.prepare(context.now.mono, node.loggers.level_of_log());
  if (!node.events.is_new_refusal(request.broker_id, error)) return;
  note_request(node, context, Kind::refused, no_offset, [&] {
    return "broker " + std::to_string(request.broker_id.value) + " was refused with " +
           std::string(hayward::name(error)) + ": " + refusal_reason(node, request, error);
  });
}

}  // namespace hayward::core::events
