// See create_acls.h.
#include "engine/core/control/security/create_acls.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>

#include "engine/core/authorizer/acl_meaning.h"
#include "engine/core/authorizer/address_range.h"
#include "engine/core/control/request/api_error.h"
#include "engine/core/control/security/acl_filter.h"
#include "engine/core/image/image.h"
#include "engine/core/image/record_list.h"
#include "schemas/records/access_control_entry_record.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

using messages::CreateAclsRequest;
using messages::CreateAclsResponse;
using Creation = CreateAclsRequest::AclCreation;

Acl acl_of(const Creation& creation) {
  return {creation.resource_type,          std::string(creation.resource_name), creation.resource_pattern_type,
          std::string(creation.principal), std::string(creation.host),          creation.operation,
          creation.permission_type};
}

bool has_zero_code(const Creation& acl) {
  return acl.resource_type == 0 || acl.resource_pattern_type == 0 || acl.operation == 0 || acl.permission_type == 0;
}

// Whether the ACL uses a code that is only valid in filters.
bool has_filter_code(const Creation& acl) {
  return acl.resource_type == static_cast<std::int8_t>(ResourceType::any) ||
         acl.resource_pattern_type == static_cast<std::int8_t>(PatternType::any) ||
         acl.resource_pattern_type == static_cast<std::int8_t>(PatternType::match) ||
         acl.operation == static_cast<std::int8_t>(AclOperation::any) ||
         acl.permission_type == static_cast<std::int8_t>(AclPermission::any);
}

void add_record(const HandlerContext& context, const Acl& acl, RecordList& records) {
  records::AccessControlEntryRecord record;
  do record.id = context.prng.uuid();
  while (context.image.acls().find(record.id) != nullptr);
  record.resource_type = acl.resource_type;
  record.resource_name = acl.resource_name;
  record.pattern_type = acl.pattern_type;
  record.principal = acl.principal;
  record.host = acl.host;
  record.operation = acl.operation;
  record.permission_type = acl.permission_type;
  records.add(record);
}

}  // namespace

std::optional<ApiError> check_acl_host(const std::string& host, MetadataVersion version) {
  if (host.empty()) return invalid_request("Host pattern cannot be null or empty");
  if (host.find('/') == std::string::npos) return std::nullopt;
  if (!version.cidr_acls()) {
    return ApiError{ErrorCode::unsupported_version,
                    "CIDR-based ACL host patterns require metadata version 4.4-IV1 or higher."};
  }
  const auto range = AddressRange::parse(host);
  const std::string invalid = "Invalid CIDR notation '" + host + "': ";
  if (!range) return invalid_request(invalid + range.error());
  // Java brokers ignore such a rule unless they have the interface. This is Java's answer if it has none.
  if (meaning_of_host(host) == HostMeaning::range_of_interface)
    return invalid_request(invalid + "Could not parse [" + host.substr(0, host.find('/')) + "]");
  return std::nullopt;
}

std::optional<ApiError> check_new_acl(const Acl& acl, MetadataVersion version) {
  const bool is_cluster = acl.resource_type == static_cast<std::int8_t>(ResourceType::cluster);
  if (is_cluster && acl.resource_name != cluster_resource_name) {
    return invalid_request("The only valid name for the CLUSTER resource is " + std::string(cluster_resource_name));
  }
  if (acl.resource_name.empty()) return invalid_request("Invalid empty resource name");
  if (!is_known(static_cast<ResourceType>(acl.resource_type))) return invalid_request("Invalid resourceType UNKNOWN");
  if (!is_known(static_cast<PatternType>(acl.pattern_type))) return invalid_request("Invalid patternType UNKNOWN");
  if (!is_known(static_cast<AclOperation>(acl.operation))) return invalid_request("Invalid operation UNKNOWN");
  if (!is_known(static_cast<AclPermission>(acl.permission_type))) {
    return invalid_request("Invalid permissionType UNKNOWN");
  }
  if (acl.principal.find(':') != std::string::npos) return check_acl_host(acl.host, version);
  return invalid_request("Could not parse principal from `" + acl.principal +
                         "` (no colon is present separating the principal type from the principal name)");
}

bool is_readable(const CreateAclsRequest& request) { return std::ranges::none_of(request.creations, has_zero_code); }

CreateAclsResponse create_acls(const HandlerContext& context, const CreateAclsRequest& request, RecordList& records) {
  return walk_at_once<AclCreation>(context, request, records);
}

AclCreation::AclCreation(const HandlerContext&, const Request& request, Arena& arena)
    : request_(request), arena_(arena), has_filter_(std::ranges::any_of(request.creations, has_filter_code)) {
  response.results.reserve(arena, request.creations.size());
}

bool AclCreation::step(const HandlerContext& context, WalkBudget& budget, RecordList& records) {
  records.set_atomic();
  const bool is_complete = position_.walk(request_.creations, budget, [&](const Creation& creation) {
    const ApiError fault = create(context, acl_of(creation), records);
    auto& result = response.results.push_back(arena_);
    result.error_code = fault.code;
    if (fault.code != ErrorCode::none) result.error_message = text_of(fault, arena_);
  });
  if (!is_complete || records.size() <= max_records_per_user_operation) return is_complete;
  records.truncate(0);
  for (auto& result : response.results) {
    if (result.error_code == ErrorCode::none) result = {ErrorCode::policy_violation, excessively_large};
  }
  return true;
}

ApiError AclCreation::create(const HandlerContext& context, const Acl& acl, RecordList& records) {
  if (has_filter_) return {ErrorCode::unknown_server_error, std::nullopt};
  if (auto fault = check_new_acl(acl, records.metadata_version())) return *fault;
  if (records.size() > max_records_per_user_operation) return {};  // step() refuses all valid ACLs
  if (!context.image.acls().contains(acl) && created_.insert(acl).second) add_record(context, acl, records);
  return {};
}

}  // namespace hayward::core
