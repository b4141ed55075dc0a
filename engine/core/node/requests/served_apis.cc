// See served_apis.h. One table lists the supported APIs, their handlers, and the access rights that callers need.
#include "engine/core/node/requests/served_apis.h"

#include <algorithm>
#include <array>

#include "engine/core/control/request/access.h"
#include "engine/core/node/requests/handlers.h"
#include "schemas/messages/api_keys.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

using messages::ApiKey;

struct Row {
  ApiKey key;
  Handler handler;  // nullptr: handle_request() calls fetch() or fetch_snapshot()
  Access access;    // the same as in Kafka's ControllerApis
};

constexpr Access anyone = Access::open();
constexpr Access rights_for_each_item = Access::checked_for_each_item();
constexpr Access needs_cluster_action = Access::cluster(AclOperation::cluster_action);
constexpr Access needs_alter_configs = Access::cluster(AclOperation::alter_configs);
constexpr Access needs_alter = Access::cluster(AclOperation::alter);
constexpr Access needs_describe = Access::cluster(AclOperation::describe);

constexpr Row rows[] = {
    {ApiKey::fetch, nullptr, needs_cluster_action},
    {ApiKey::sasl_handshake, handle_sasl_handshake, anyone},
    {ApiKey::api_versions, handle_api_versions, anyone},
    {ApiKey::create_topics, handle_create_topics, rights_for_each_item},
    {ApiKey::delete_topics, handle_delete_topics, rights_for_each_item},
    {ApiKey::describe_acls, handle_describe_acls, needs_describe},
    {ApiKey::create_acls, handle_create_acls, needs_alter},
    {ApiKey::delete_acls, handle_delete_acls, needs_alter},
    {ApiKey::describe_configs, handle_describe_configs, rights_for_each_item},
    {ApiKey::alter_configs, handle_alter_configs, rights_for_each_item},
    {ApiKey::sasl_authenticate, handle_sasl_authenticate, anyone},
    {ApiKey::create_partitions, handle_create_partitions, rights_for_each_item},
    {ApiKey::create_delegation_token, handle_create_delegation_token, rights_for_each_item},
    {ApiKey::renew_delegation_token, handle_renew_delegation_token, anyone},
    {ApiKey::expire_delegation_token, handle_expire_delegation_token, anyone},
    {ApiKey::elect_leaders, handle_elect_leaders, needs_alter},
    {ApiKey::incremental_alter_configs, handle_incremental_alter_configs, rights_for_each_item},
    {ApiKey::alter_partition_reassignments, handle_alter_partition_reassignments, needs_alter},
    {ApiKey::list_partition_reassignments, handle_list_partition_reassignments, needs_describe},
    {ApiKey::alter_client_quotas, handle_alter_client_quotas, needs_alter_configs},
    {ApiKey::alter_user_scram_credentials, handle_alter_user_scram_credentials, needs_alter},
    {ApiKey::vote, handle_vote, needs_cluster_action},
    {ApiKey::begin_quorum_epoch, handle_begin_quorum_epoch, needs_cluster_action},
    {ApiKey::end_quorum_epoch, handle_end_quorum_epoch, needs_cluster_action},
    {ApiKey::describe_quorum, handle_describe_quorum, needs_describe},
    {ApiKey::alter_partition, handle_alter_partition, needs_cluster_action},
    {ApiKey::update_features, handle_update_features, needs_alter},
    {ApiKey::envelope, handle_envelope, needs_cluster_action},
    {ApiKey::fetch_snapshot, nullptr, needs_cluster_action},
    {ApiKey::describe_cluster, handle_describe_cluster, rights_for_each_item},
    {ApiKey::broker_registration, handle_broker_registration, needs_cluster_action},
    {ApiKey::broker_heartbeat, handle_broker_heartbeat, needs_cluster_action},
    {ApiKey::unregister_broker, handle_unregister_broker, needs_alter},
    {ApiKey::allocate_producer_ids, handle_allocate_producer_ids, needs_cluster_action},
    {ApiKey::controller_registration, handle_controller_registration, needs_cluster_action},
    {ApiKey::assign_replicas_to_dirs, handle_assign_replicas_to_dirs, needs_cluster_action},
    {ApiKey::add_raft_voter, handle_add_raft_voter, needs_alter},
    {ApiKey::remove_raft_voter, handle_remove_raft_voter, needs_alter},
    {ApiKey::update_raft_voter, handle_update_raft_voter, needs_cluster_action},
    {ApiKey::unregister_controller, handle_unregister_controller, needs_alter},
    {ApiKey::hayward_status, handle_status, needs_describe},
    {ApiKey::hayward_transfer, handle_transfer, needs_alter},
    {ApiKey::hayward_broker_addresses, handle_broker_addresses, needs_cluster_action},
};

constexpr auto apis = [] {
  std::array<ServedApi, std::size(rows)> result{};
  for (std::size_t i = 0; i < result.size(); ++i) {
    const messages::ApiInfo& info = *messages::find_api(static_cast<std::int16_t>(rows[i].key));
    result[i] = {info.key, info.min_version, info.max_version, info.first_flexible_version,
                 info.key < hayward_status_key};
  }
  return result;
}();
static_assert(std::is_sorted(apis.begin(), apis.end(),
                             [](const ServedApi& a, const ServedApi& b) { return a.key < b.key; }));

}  // namespace

std::span<const ServedApi> served_apis() { return apis; }

const ServedApi* find_served(std::int16_t api_key) {
  const auto at = std::lower_bound(apis.begin(), apis.end(), api_key,
                                   [](const ServedApi& api, std::int16_t key) { return api.key < key; });
  return at == apis.end() || at->key != api_key ? nullptr : &*at;
}

Handler find_handler(std::int16_t api_key) {
  const ServedApi* api = find_served(api_key);
  return api == nullptr ? nullptr : rows[api - apis.data()].handler;
}

Access access_of(std::int16_t api_key) {
  const ServedApi* api = find_served(api_key);
  HAYWARD_ASSERT(api != nullptr, "only supported APIs have access rights");
  return rows[api - apis.data()].access;
}

}  // namespace hayward::core
