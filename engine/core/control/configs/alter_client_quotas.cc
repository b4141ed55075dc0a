// See alter_client_quotas.h.
#include "engine/core/control/configs/alter_client_quotas.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>

#include "engine/core/authorizer/address_text.h"
#include "engine/core/control/request/api_error.h"
#include "engine/core/image/image.h"
#include "schemas/records/client_quota_record.h"

namespace hayward::core {
namespace {

using messages::AlterClientQuotasRequest;
using messages::AlterClientQuotasResponse;
using Entry = AlterClientQuotasRequest::EntryData;

constexpr std::string_view user_type = "user";
constexpr std::string_view client_id_type = "client-id";
constexpr std::string_view ip_type = "ip";

enum class QuotaType : std::uint8_t { int32, int64, number };
struct QuotaKey {
  std::string_view name;
  QuotaType type;
};
constexpr QuotaKey user_and_client_keys[] = {{"producer_byte_rate", QuotaType::int64},
                                             {"consumer_byte_rate", QuotaType::int64},
                                             {"request_percentage", QuotaType::number},
                                             {"controller_mutation_rate", QuotaType::number}};
constexpr QuotaKey ip_keys[] = {{"connection_creation_rate", QuotaType::int32}};

// If an entry lists an entity type twice, the last name counts.
QuotaEntity entity_of(const Entry& entry) {
  QuotaEntity entity;
  for (const auto& part : entry.entity) {
    std::optional<std::string> name;
    if (part.entity_name) name = std::string(*part.entity_name);
    entity[std::string(part.entity_type)] = std::move(name);
  }
  return entity;
}

// The text that ClientQuotaEntity.toString() returns in Kafka. Error texts contain it.
std::string entity_text(const QuotaEntity& entity) {
  std::string text = "ClientQuotaEntity(entries={";
  for (const auto& [type, name] : entity) {
    if (!text.ends_with('{')) text += ", ";
    text.append(type).append("=").append(name.value_or("null"));
  }
  return text + "})";
}

bool is_ip_address(std::string_view text) {
  const auto parsed = parse_address(text);
  return parsed && !parsed->names_interface();
}

std::optional<ApiError> check_entity(const QuotaEntity& entity, bool accepts_any_host = false) {
  if (entity.empty()) return invalid_request("Invalid empty client quota entity");
  for (const auto& [type, name] : entity) {
    if (type != user_type && type != client_id_type && type != ip_type) {
      return invalid_request("Unhandled client quota entity type: " + type);
    }
    if (name && name->empty()) return invalid_request("Empty " + type + " not supported");
  }
  const auto ip = entity.find(std::string(ip_type));
  if (ip == entity.end()) return std::nullopt;
  if (entity.size() > 1) {  // the error text has the same typo as Kafka's: "shouldnot"
    return invalid_request("Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId");
  }
  if (!accepts_any_host && ip->second && *ip->second != "localhost" && !is_ip_address(*ip->second)) {
    return invalid_request(*ip->second + " is not a valid IP or resolvable host.");
  }
  return std::nullopt;
}

std::optional<ApiError> check_quota(std::span<const QuotaKey> keys, std::string_view name, double value) {
  const auto key = std::ranges::find(keys, name, &QuotaKey::name);
  const std::string text(name);
  if (key == keys.end()) return invalid_request("Invalid configuration key " + text);
  if (!std::isfinite(value)) return invalid_request("Quota " + text + " must be a finite number");
  if (value <= 0.0) return invalid_request("Quota " + text + " must be greater than 0");
  if (key->type == QuotaType::number) return std::nullopt;
  const bool is_int = key->type == QuotaType::int32;
  if (value > (is_int ? 2147483647.0 : 9223372036854775807.0)) {
    return invalid_request("Proposed value for " + text + " is too large for " + (is_int ? "an INT." : "a LONG."));
  }
  constexpr double tolerance = 1e-6;
  if (std::fabs(std::fmod(value, 1.0)) > tolerance) {
    return invalid_request(text + " cannot be a fractional value.");
  }
  return std::nullopt;
}

// Compares like Double.equals() in Java: NaN equals NaN.
bool equals_in_java(double a, double b) { return a == b || (std::isnan(a) && std::isnan(b)); }

using Quotas = std::map<std::string_view, std::optional<double>>;  // nullopt: remove the quota

void add_record(const QuotaEntity& entity, std::string_view key, std::optional<double> value, Arena& arena,
                RecordList& records) {
  records::ClientQuotaRecord record;
  for (const auto& [type, name] : entity) {
    auto& part = record.entity.push_back(arena);
    part.entity_type = type;
    part.entity_name = std::nullopt;
    if (name) part.entity_name = *name;
  }
  record.key = key;
  record.value = value.value_or(0.0);
  record.remove = !value;
  records.add(record);
}

// Adds the records for one entity, unless there is an error.
ApiError change_quotas(const HandlerContext& context, const QuotaEntity& entity, const Quotas& quotas,
                       RecordList& records) {
  const QuotaMap& present = context.image.client_quotas().of(entity);
  const auto is_changed = [&](const Quotas::value_type& quota) {
    const auto at = present.find(quota.first);
    return quota.second ? at == present.end() || !equals_in_java(at->second, *quota.second) : at != present.end();
  };
  // Java can have stored an entity that we would refuse, such as a host name. Its quotas can be repeated and removed.
  const auto is_new_value = [&](const Quotas::value_type& quota) { return quota.second && is_changed(quota); };
  const bool has_new_value = std::ranges::any_of(quotas, is_new_value);
  if (present.empty() || has_new_value) {
    if (auto fault = check_entity(entity, !has_new_value)) return *fault;
  }
  const bool is_ip = entity.contains(std::string(ip_type));
  const std::span<const QuotaKey> keys = is_ip ? std::span<const QuotaKey>(ip_keys) : user_and_client_keys;
  for (const auto& [key, value] : quotas) {
    if (!value) continue;
    if (auto fault = check_quota(keys, key, *value)) return *fault;
  }
  for (const auto& quota : quotas) {
    if (is_changed(quota)) add_record(entity, quota.first, quota.second, context.arena, records);
  }
  return {};
}

}  // namespace

bool is_valid_quota(const QuotaEntity& entity, std::string_view key, double value) {
  using Keys = std::span<const QuotaKey>;
  const Keys keys = entity.contains(std::string(ip_type)) ? Keys(ip_keys) : Keys(user_and_client_keys);
  return !check_entity(entity) && !check_quota(keys, key, value);
}

AlterClientQuotasResponse alter_client_quotas(const HandlerContext& context, const AlterClientQuotasRequest& request,
                                              RecordList& records) {
  return walk_at_once<QuotaAlteration>(context, request, records);
}

QuotaAlteration::QuotaAlteration(const HandlerContext&, const Request& request, Arena& arena)
    : request_(request), arena_(arena) {
  response.entries.reserve(arena, request.entries.size());
}

bool QuotaAlteration::step(const HandlerContext& context, WalkBudget& budget, RecordList& records) {
  records.set_atomic();
  const bool is_complete = position_.walk(request_.entries, budget, [&](const Entry& entry) {
    budget.charge(entry.entity.size() + entry.ops.size());
    add(context, entry, records);
  });
  if (records.size() > max_records_per_user_operation) return true;  // the caller refuses the request
  if (is_complete && request_.validate_only) records.truncate(0);
  return is_complete;
}

bool QuotaAlteration::EntityOrder::operator()(const Entity& a, const Entity& b) const {
  const auto key = [](const Response::EntityData& part) { return std::tie(part.entity_type, part.entity_name); };
  return std::ranges::lexicographical_compare(a, b, std::less<>{}, key, key);
}

void QuotaAlteration::add(const HandlerContext& context, const Entry& entry, RecordList& records) {
  const QuotaEntity entity = entity_of(entry);
  Entity parts;
  parts.reserve(arena_, entity.size());
  for (const auto& [type, name] : entity)
    parts.push_back(arena_, {arena_.copy(type), name ? std::optional(arena_.copy(*name)) : std::nullopt});
  const auto [position, first] = results_.try_emplace(parts, response.entries.size());
  if (first) response.entries.push_back(arena_).entity = parts;
  Quotas quotas;
  bool is_duplicate = !first;
  for (const auto& op : entry.ops) {
    const auto value = op.remove ? std::nullopt : std::optional(op.value);
    if (!quotas.emplace(op.key, value).second) is_duplicate = true;
  }
  // If an entry lists the same quota twice, Kafka answers with the error message for a duplicate entity, and so do we.
  const ApiError fault = is_duplicate ? invalid_request("Ignoring duplicate entity " + entity_text(entity))
                                      : change_quotas(context, entity, quotas, records);
  auto& result = response.entries[position->second];
  result.error_code = fault.code;
  result.error_message = text_of(fault, arena_);
}

}  // namespace hayward::core
