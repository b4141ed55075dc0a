// Sends the requests of an undo to the active controller; see RunningQuorum in apply.h.
#include <chrono>
#include <thread>

#include "engine/core/control/configs/config_changes.h"
#include "engine/host/ring/wall_clock.h"
#include "schemas/messages/alter_client_quotas_request.h"
#include "schemas/messages/alter_client_quotas_response.h"
#include "schemas/messages/create_acls_request.h"
#include "schemas/messages/create_acls_response.h"
#include "schemas/messages/delete_acls_request.h"
#include "schemas/messages/delete_acls_response.h"
#include "schemas/messages/describe_configs_request.h"
#include "schemas/messages/describe_configs_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "schemas/runtime/assert.h"
#include "tools/commands/history/undo/apply.h"
#include "tools/commands/history/words.h"

namespace hayward::tools::history {
namespace {

using Refusals = UndoTarget::Refusals;

// `items` has those of each entry of the request, by the key that `key_of` finds in a result.
template <class Key>
Refusals refusals_in(const auto& results, std::map<Key, Group> items, const auto& key_of) {
  Refusals refusals;
  for (const auto& result : results) {
    const auto answered = items.extract(key_of(result));
    const ErrorCode code = result.error_code;
    if (code == ErrorCode::none || answered.empty()) continue;
    const std::string text =
        fmt::format("the controller answers {} {}", name(code), as_word(result.error_message.value_or("")));
    if (code == ErrorCode::not_controller || code == ErrorCode::request_timed_out) throw Stop(exit_unavailable, text);
    for (const Restoration* each : answered.mapped()) refusals[each] = text;
  }
  if (!items.empty()) throw Stop(exit_unavailable, "the controller has answered only a part of the request");
  return refusals;
}

Refusals refusals_in_order(const auto& results, const Group& items) {
  std::map<std::size_t, Group> by_place;
  for (std::size_t i = 0; i < items.size(); ++i) by_place[i] = {items[i]};
  std::size_t place = 0;
  return refusals_in(results, std::move(by_place), [&](const auto&) { return place++; });
}

Refusals alter_configs(Quorum& quorum, const Group& items, bool only_validate) {
  std::map<core::ConfigResource, Group> resources;
  for (Restoration* each : items) resources[std::get<ConfigItem>(each->item).resource].push_back(each);
  Arena arena;
  messages::IncrementalAlterConfigsRequest request;
  request.validate_only = only_validate;
  for (const auto& [resource, group] : resources) {
    auto& entry = request.resources.push_back(arena);
    entry.resource_type = static_cast<std::int8_t>(resource.type);
    entry.resource_name = resource.name;
    for (const Restoration* each : group) {
      auto& config = entry.configs.push_back(arena);
      config.name = std::get<ConfigItem>(each->item).key;
      config.config_operation =
          static_cast<std::int8_t>(exists(each->value) ? core::ConfigOperation::set : core::ConfigOperation::remove);
      if (exists(each->value)) config.value = std::get<std::string>(each->value);
    }
  }
  const auto response = quorum.ask<messages::IncrementalAlterConfigsResponse>(request, 1);
  return refusals_in(response.responses, std::move(resources), [](const auto& result) {
    return core::ConfigResource{static_cast<core::ConfigResourceType>(result.resource_type),
                                std::string(result.resource_name)};
  });
}

Refusals alter_quotas(Quorum& quorum, const Group& items, bool only_validate) {
  std::map<core::QuotaEntity, Group> entities;
  for (Restoration* each : items) entities[std::get<QuotaItem>(each->item).entity].push_back(each);
  Arena arena;
  messages::AlterClientQuotasRequest request;
  request.validate_only = only_validate;
  for (const auto& [entity, group] : entities) {
    auto& entry = request.entries.push_back(arena);
    for (const auto& [type, name] : entity)
      entry.entity.push_back(arena, {type, std::optional<std::string_view>(name)});
    for (const Restoration* each : group) {
      const auto* quota = std::get_if<double>(&each->value);
      entry.ops.push_back(arena,
                          {std::get<QuotaItem>(each->item).key, quota != nullptr ? *quota : 0, quota == nullptr});
    }
  }
  const auto response = quorum.ask<messages::AlterClientQuotasResponse>(request, 1);
  return refusals_in(response.entries, std::move(entities), [](const auto& result) {
    core::QuotaEntity entity;
    for (const auto& part : result.entity)
      entity[std::string(part.entity_type)] = std::optional<std::string>(part.entity_name);
    return entity;
  });
}

// A creation and a filter have the same fields. With all of them set, a filter matches only equal ACLs.
void add_acls(auto& entries, const Group& items, Arena& arena) {
  for (const Restoration* each : items) {
    const auto& acl = std::get<core::Acl>(each->item);
    entries.push_back(arena, {acl.resource_type, acl.resource_name, acl.pattern_type, acl.principal, acl.host,
                              acl.operation, acl.permission_type});
  }
}

Refusals send_once(Quorum& quorum, const Group& items, bool only_validate) {
  if (std::holds_alternative<ConfigItem>(items.front()->item)) return alter_configs(quorum, items, only_validate);
  if (std::holds_alternative<QuotaItem>(items.front()->item)) return alter_quotas(quorum, items, only_validate);
  HAYWARD_ASSERT(!only_validate, "a request for ACLs always has its effect");
  Arena arena;
  if (exists(items.front()->value)) {
    messages::CreateAclsRequest request;
    add_acls(request.creations, items, arena);
    return refusals_in_order(quorum.ask<messages::CreateAclsResponse>(request, 3).results, items);
  }
  messages::DeleteAclsRequest request;
  add_acls(request.filters, items, arena);
  return refusals_in_order(quorum.ask<messages::DeleteAclsResponse>(request, 3).filter_results, items);
}

}  // namespace

RunningQuorum::RunningQuorum(recovery::BackupOptions source, const recovery::PrivateCopy& copy,
                             const std::string& cluster_id)
    : source_(std::move(source)), copy_(copy), quorum_(source_.search, cluster_id) {
  source_.cluster_id = cluster_id;
  source_.older_records = {};
  source_.search.probe = false;
}

std::int64_t RunningQuorum::clock_lead_ms() {
  const std::int64_t before_ms = ring::system_wall_ms();
  quorum_.forget_leader();
  const std::int64_t leaders_ms = std::max<std::int64_t>(quorum_.leader().view.now_ms, 0);
  return leaders_ms - std::clamp(leaders_ms, before_ms, std::max(before_ms, ring::system_wall_ms()));
}

void RunningQuorum::announce() { announce_cluster(source_.search, source_.cluster_id, quorum_.leader().address); }

bool RunningQuorum::may_allow_everyone() {
  constexpr std::string_view any_key = "node.id";  // it shows that the controller tells its settings
  const std::array<std::string_view, 2> keys{"allow.everyone.if.no.acl.found", any_key};
  const std::string id = std::to_string(quorum_.leader().view.leader.value);
  Arena arena;
  messages::DescribeConfigsRequest request;
  request.resources.push_back(
      arena, {static_cast<std::int8_t>(core::ConfigResourceType::broker), id, Array<std::string_view>(keys)});
  const auto response = try_step([&] { return quorum_.ask<messages::DescribeConfigsResponse>(request, 4); });
  if (!response || response->results.size() != 1) return true;
  const auto& configs = response->results[0].configs;
  return configs.empty() ||
         std::ranges::any_of(configs, [&](const auto& each) { return each.name == keys[0] && each.value != "false"; });
}

std::unique_ptr<recovery::Metadata> RunningQuorum::read() {
  quorum_.forget_leader();  // the user can take longer than an idle connection or a leader lasts
  source_.search.servers = quorum_.known().servers;
  return std::make_unique<recovery::Metadata>(copy_.fetch(source_));
}

Refusals RunningQuorum::send(const Group& items, bool only_validate) {
  Refusals refusals;
  quorum_.repeat([&] { refusals = send_once(quorum_, items, only_validate); });
  return refusals;
}

// An idle broker learns of a commit with its next fetch, which waits for half a second at most.
void RunningQuorum::pause() { std::this_thread::sleep_for(std::chrono::seconds(1)); }

}  // namespace hayward::tools::history
