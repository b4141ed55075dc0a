// See event_text.h.
#include "engine/core/node/events/event_text.h"

#include "engine/base/counted.h"
#include "engine/core/authorizer/acl_codes.h"
#include "engine/core/control/brokers/registration_checks.h"
#include "engine/core/control/configs/config_definition.h"
#include "engine/core/control/configs/secret_configs.h"
#include "engine/core/image/min_isr_effects.h"
#include "engine/core/metadata_version_text.h"
#include "engine/core/node/events/unsupported_levels.h"
#include "schemas/records/access_control_entry_record.h"
#include "schemas/records/broker_registration_change_record.h"
#include "schemas/records/client_quota_record.h"
#include "schemas/records/config_record.h"
#include "schemas/records/delegation_token_record.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/register_broker_record.h"
#include "schemas/records/register_controller_record.h"
#include "schemas/records/remove_access_control_entry_record.h"
#include "schemas/records/remove_delegation_token_record.h"
#include "schemas/records/remove_topic_record.h"
#include "schemas/records/remove_user_scram_credential_record.h"
#include "schemas/records/topic_record.h"
#include "schemas/records/unregister_broker_record.h"
#include "schemas/records/unregister_controller_record.h"
#include "schemas/records/user_scram_credential_record.h"

namespace hayward::core::events {
namespace {

using namespace records;
using std::to_string;

constexpr std::size_t max_copied_bytes = 1024;
constexpr std::size_t max_named_items = 8;

template <class Items, class Show>
std::string listed(const Items& items, const Show& show) {
  std::string text;
  for (std::size_t i = 0; i < std::min<std::size_t>(items.size(), max_named_items); ++i)
    text.append(i == 0 ? "" : ",").append(show(items[i]));
  if (items.size() > max_named_items) text += ",...";
  return text.empty() ? "none" : text;
}
std::string node_list(const std::vector<NodeId>& nodes) {
  return listed(nodes, [](NodeId id) { return to_string(id.value); });
}
std::string directory_list(std::span<const DirectoryId> directories) {
  return listed(directories, [](DirectoryId id) { return id.to_string(); });
}
std::string broker_name(NodeId id, BrokerEpoch epoch) {
  return "broker " + to_string(id.value) + " (epoch " + to_string(epoch.value) + ")";
}
std::string first_address(const auto& endpoints) {
  if (endpoints.empty()) return {};
  return " with host " + quote(endpoints[0].host) + " and port " + to_string(endpoints[0].port);
}
std::string credential_name(const auto& r) {
  if (r.mechanism != 1 && r.mechanism != 2) return "credential of user " + quote(r.name) + " for an unknown mechanism";
  return (r.mechanism == 1 ? "SCRAM-SHA-256 credential of user " : "SCRAM-SHA-512 credential of user ") + quote(r.name);
}
std::string acl_name(const auto& acl) {
  const bool allows = static_cast<AclPermission>(acl.permission_type) == AclPermission::allow;
  const bool prefixed = static_cast<PatternType>(acl.pattern_type) == PatternType::prefixed;
  return (allows ? "ACL that allows " : "ACL that denies ") + quote(acl.principal) + " from " + quote(acl.host) +
         " to " + std::string(core::name_of(static_cast<AclOperation>(acl.operation))) + " " +
         std::string(core::name_of(static_cast<ResourceType>(acl.resource_type))) +
         (prefixed ? " with the prefix " : " ") + quote(acl.resource_name);
}

std::string sentence(const RegisterBrokerRecord& r) {
  return broker_name(r.broker_id, r.broker_epoch) + " registered" + first_address(r.end_points) +
         (r.rack ? ", rack " + quote(*r.rack) : "");
}
std::string sentence(const UnregisterBrokerRecord& r) {
  return broker_name(r.broker_id, r.broker_epoch) + " was unregistered";
}
std::string sentence(const BrokerRegistrationChangeRecord& r) {
  return broker_name(r.broker_id, r.broker_epoch) +
         (r.log_dirs.empty() ? " changed its cordoned log directories to " + directory_list(r.cordoned_log_dirs)
                             : " lost a log directory, and still has " + directory_list(r.log_dirs));
}
std::string sentence(const RegisterControllerRecord& r) {
  return "controller " + to_string(r.controller_id.value) + " registered" + first_address(r.end_points);
}
std::string sentence(const UnregisterControllerRecord& r) {
  return "controller " + to_string(r.controller_id.value) + " was unregistered";
}
std::string sentence(const FeatureLevelRecord& r) {
  const bool has_name = r.name == metadata_version_feature;
  return "feature " + quote(r.name) + " was set to " +
         (has_name ? metadata_version_text(r.feature_level) : "level " + to_string(r.feature_level));
}
std::string sentence(const AccessControlEntryRecord& r) { return acl_name(r) + " was created"; }
std::string sentence(const UserScramCredentialRecord& r) { return credential_name(r) + " was set"; }
std::string sentence(const RemoveUserScramCredentialRecord& r) { return credential_name(r) + " was deleted"; }
std::string sentence(const DelegationTokenRecord& r) {
  return "delegation token " + quote(r.token_id) + " of " + quote(r.owner) + " is valid until " +
         to_string(r.expiration_timestamp) + " ms after 1970";
}
std::string sentence(const RemoveDelegationTokenRecord& r) {
  return "delegation token " + quote(r.token_id) + " was removed";
}
std::string sentence(const ClientQuotaRecord& r) {
  const auto entity = [](const auto& part) {
    return std::string(part.entity_type) + " " + (part.entity_name ? quote(*part.entity_name) : "<default>");
  };
  return "quota " + quote(r.key) + " of " + listed(r.entity, entity) +
         (r.remove ? " was deleted" : " was set to " + format_double(r.value));
}
std::string sentence(const ConfigRecord& r) {
  std::string owner = quote(r.resource_name);
  switch (static_cast<ConfigResourceType>(r.resource_type)) {
    case ConfigResourceType::topic: owner = "topic " + owner; break;
    case ConfigResourceType::group: owner = "group " + owner; break;
    case ConfigResourceType::client_metrics: owner = "client metrics " + owner; break;
    case ConfigResourceType::broker: owner = r.resource_name.empty() ? "all brokers" : "broker " + owner;
  }
  const std::string subject = "config " + quote(r.name) + " of " + owner;
  if (!r.value) return subject + " was deleted";
  return subject + " was set to " +
         (is_secret_config(r.resource_type, r.name, *r.value) ? std::string(hidden_text) : quote(*r.value));
}

template <class Record>
std::string sentence_of(const Frame& frame) {
  Arena arena;
  return sentence(decoded<Record>(frame, arena));
}

// A large record is described at once, because that is cheaper than a copy.
Text deferred(const Frame& frame, std::string (*show)(const Frame&)) {
  if (frame.body.size() > max_copied_bytes) return [text = show(frame)](std::size_t) { return text; };
  return [show, type = frame.type, version = frame.version,
          body = Buffer(frame.body.begin(), frame.body.end())](std::size_t) { return show({type, version, body}); };
}

Text topic_text(std::string_view topic, TopicId id, const char* what, std::size_t old_partitions) {
  return [own = std::string(topic), id, what, old_partitions](std::size_t added) {
    return "topic " + own + " (id " + id.to_string() + ") " + what + counted(old_partitions + added, "partition");
  };
}
Text topic_text(const Image& image, TopicId id, const char* what) {
  const Topic* topic = image.topics().find(id);
  return topic == nullptr ? topic_text("", id, what, 0) : topic_text(topic->name, id, what, topic->slots.size());
}

Text deleted_acl_text(const Acl* acl) {
  Acl copy;
  if (acl != nullptr) {
    const auto cut = [](const std::string& text) { return text.substr(0, max_quoted_bytes + 1); };
    copy = {acl->resource_type, cut(acl->resource_name), acl->pattern_type,   cut(acl->principal),
            cut(acl->host),     acl->operation,          acl->permission_type};
  }
  return [own = std::move(copy)](std::size_t) { return acl_name(own) + " was deleted"; };
}

// The brokers that the event of a partition names.
std::vector<NodeId> brokers_of(Kind kind, const Partition& p) {
  std::vector<NodeId> nodes;
  if (kind != Kind::offline && kind != Kind::reassignment) return nodes;
  for (const NodeId id : p.replicas()) {
    if (kind == Kind::offline ? p.in_isr(id) || p.in_elr(id) : !Partition::contains(p.removing_replicas(), id))
      nodes.push_back(id);
  }
  return nodes;
}

std::string invalid_part(const Image& image, const messages::BrokerRegistrationRequest& request) {
  if (has_too_many_items(request)) return "it has too many listeners, features or log directories";
  for (const DirectoryId directory : request.log_dirs) {
    const BrokerRegistration* owner = image.cluster().owner_of_dir(directory);
    if (owner != nullptr && owner->id != request.broker_id)
      return "its log directory " + directory.to_string() + " belongs to broker " + to_string(owner->id.value);
  }
  if (image.features().metadata_version().value_or(minimum_metadata_version).directory_assignment() &&
      check_log_dirs(image.cluster(), request) != ErrorCode::none)
    return "the ids of its log directories are missing, reserved or repeated";
  if (check_listeners(request) != ErrorCode::none) return "a listener has no name or an unknown protocol";
  return "it does not say which metadata.version it supports";
}

}  // namespace

Text record_text(const Image& image, const Frame& frame) {
  Arena arena;
  switch (frame.type) {
    case RecordType::topic: {
      const auto record = decoded<TopicRecord>(frame, arena);
      return topic_text(record.name, record.topic_id, "was created with ", 0);
    }
    case RecordType::partition:
      return topic_text(image, decoded<PartitionRecord>(frame, arena).topic_id, "was grown to ");
    case RecordType::remove_topic:
      return topic_text(image, decoded<RemoveTopicRecord>(frame, arena).topic_id, "was deleted with ");
    case RecordType::remove_access_control_entry:
      return deleted_acl_text(image.acls().find(decoded<RemoveAccessControlEntryRecord>(frame, arena).id));
    case RecordType::register_broker: return deferred(frame, sentence_of<RegisterBrokerRecord>);
    case RecordType::unregister_broker: return deferred(frame, sentence_of<UnregisterBrokerRecord>);
    case RecordType::broker_registration_change: return deferred(frame, sentence_of<BrokerRegistrationChangeRecord>);
    case RecordType::register_controller: return deferred(frame, sentence_of<RegisterControllerRecord>);
    case RecordType::unregister_controller: return deferred(frame, sentence_of<UnregisterControllerRecord>);
    case RecordType::feature_level: return deferred(frame, sentence_of<FeatureLevelRecord>);
    case RecordType::access_control_entry: return deferred(frame, sentence_of<AccessControlEntryRecord>);
    case RecordType::user_scram_credential: return deferred(frame, sentence_of<UserScramCredentialRecord>);
    case RecordType::remove_user_scram_credential: return deferred(frame, sentence_of<RemoveUserScramCredentialRecord>);
    case RecordType::delegation_token: return deferred(frame, sentence_of<DelegationTokenRecord>);
    case RecordType::remove_delegation_token: return deferred(frame, sentence_of<RemoveDelegationTokenRecord>);
    case RecordType::client_quota: return deferred(frame, sentence_of<ClientQuotaRecord>);
    case RecordType::config: return deferred(frame, sentence_of<ConfigRecord>);
    default: HAYWARD_ASSERT(false, "each record that has an event has a text"); return {};
  }
}

Text partition_text(Kind kind, const Image& image, const Frame& frame) {
  Arena arena;
  const auto record = decoded<PartitionChangeRecord>(frame, arena);
  const Partition& p = *image.topics().partition(record.topic_id, record.partition_id);
  return [kind, topic = std::string(image.topics().topic_of(p).name), index = p.index, leader = p.leader,
          moves = p.is_reassigning(), nodes = brokers_of(kind, p)](std::size_t) {
    const std::string subject = "partition " + topic + "-" + to_string(index.value), id = to_string(leader.value);
    switch (kind) {
      case Kind::offline:
        return subject + " went offline: " +
               (nodes.empty() ? "no replica is sure to have all committed messages"
                              : "the replicas with all committed messages are not available (on broker " +
                                    node_list(nodes) + ")");
      case Kind::online: return subject + " came online with leader " + id;
      case Kind::unclean: return subject + " got leader " + id + " by an unclean election, and may have lost messages";
      case Kind::elected: return subject + " got leader " + id;
      default: return subject + (moves ? " is being reassigned to " : " now has the replicas ") + node_list(nodes);
    }
  };
}

Text min_isr_text(const Image& image, const Frame& frame, std::int64_t more_below) {
  const std::string_view effect =
      more_below > 0 ? ", so producers with acks=all fail, and consumers get no new records" : "";
  if (frame.type != RecordType::partition && frame.type != RecordType::partition_change) {
    return [more_below, effect](std::size_t) {
      return "after a change of min.insync.replicas, " +
             counted(std::abs(more_below), "partition is", "partitions are") +
             (more_below > 0 ? " below" : " no longer below") + " the minimum ISR" + std::string(effect);
    };
  }
  Reader reader(frame.body);
  const PartitionIndex index{reader.read_i32()};  // all versions of both records begin with the index and the topic
  const Partition& p = *image.topics().partition(TopicId{reader.read_uuid()}, index);
  return [more_below, effect, index, topic = std::string(image.topics().topic_of(p).name), in_sync = p.isr().size(),
          needed = image.topics().min_isr_of(p).needed](std::size_t) {
    return "partition " + topic + "-" + to_string(index.value) +
           (more_below > 0 ? " fell below its minimum ISR" : " has its minimum ISR again") + " (" + to_string(in_sync) +
           " in sync, " + to_string(needed) + " needed)" + std::string(effect) +
           (more_below > 0 ? stopped_work_text(topic) : "");
  };
}

Text broker_text(const BrokerRegistration& broker, const char* what) {
  return [id = broker.id, epoch = broker.epoch, what](std::size_t) { return broker_name(id, epoch) + " " + what; };
}

std::string refusal_reason(const NodeState& node, const messages::BrokerRegistrationRequest& request, ErrorCode error) {
  switch (error) {
    case ErrorCode::inconsistent_cluster_id:
      return "expected the cluster id " + quote(node.config.cluster_id) + ", found " + quote(request.cluster_id);
    case ErrorCode::duplicate_broker_registration: {
      const BrokerRegistration* old = node.image.cluster().broker(request.broker_id);
      if (old == nullptr || !node.brokers.lives.of({old->id, old->epoch}).has_lease())
        return "its previous process is still being removed from its partitions";
      return "another process with this id still has a lease, and had registered" + first_address(old->endpoints);
    }
    case ErrorCode::unsupported_version:
      return explain_unsupported_levels(node.image.features(), node.raft.voters.kraft_version(), request);
    case ErrorCode::invalid_registration: return invalid_part(node.image, request);
    case ErrorCode::broker_id_not_registered: return "it is a ZooKeeper broker";
    default: return request.broker_id < NodeId{0} ? "its id is negative" : "it cannot register now";
  }
}

}  // namespace hayward::core::events
