// See delete_acls.h.
#include "engine/core/control/security/delete_acls.h"

#include <algorithm>
#include <set>
#include <string>

#include "engine/core/control/request/api_error.h"
#include "engine/core/control/security/acl_filter.h"
#include "engine/core/image/image.h"
#include "schemas/records/remove_access_control_entry_record.h"

namespace hayward::core {
namespace {

using messages::DeleteAclsRequest;
using messages::DeleteAclsResponse;
using Filter = DeleteAclsRequest::DeleteAclsFilter;
using FilterResult = DeleteAclsResponse::DeleteAclsFilterResult;

void set_filter_error(Arena& arena, const ApiError& fault, FilterResult& result) {
  result.error_code = fault.code;
  result.error_message = text_of(fault, arena);
}

DeleteAclsResponse all_failed(Arena& arena, const DeleteAclsRequest& request, const ApiError& fault) {
  DeleteAclsResponse response;
  for (std::size_t i = 0; i < request.filters.size(); ++i) {
    set_filter_error(arena, fault, response.filter_results.push_back(arena));
  }
  return response;
}

// The result refers to strings of the image. This is safe, because the response is encoded before the records remove
// the ACLs from the image.
void add_match(Arena& arena, const Acl& acl, FilterResult& result) {
  result.matching_acls.reserve(arena, 1);  // most filters of a long request match one ACL
  auto& match = result.matching_acls.push_back(arena);
  match.error_message = std::nullopt;
  match.resource_type = acl.resource_type;
  match.resource_name = acl.resource_name;
  match.pattern_type = acl.pattern_type;
  match.principal = acl.principal;
  match.host = acl.host;
  match.operation = acl.operation;
  match.permission_type = acl.permission_type;
}

}  // namespace

bool is_readable(const DeleteAclsRequest& request) {
  return std::ranges::none_of(request.filters, [](const Filter& f) { return filter_of(f).has_zero_code(); });
}

DeleteAclsResponse delete_acls(const HandlerContext& context, const DeleteAclsRequest& request, RecordList& records) {
  AclDeletion deletion(context, request, context.arena);
  WalkBudget unlimited(SIZE_MAX);
  deletion.step(context, unlimited, records);
  return deletion.response;
}

AclDeletion::AclDeletion(const HandlerContext&, const Request& request, Arena& arena)
    : request_(request), arena_(arena) {}

bool AclDeletion::step(const HandlerContext& context, WalkBudget& budget, RecordList& records) {
  while (search_ || response.filter_results.size() < request_.filters.size() ||
         (!sharing_filters_.empty() && !shared_search_has_begun_)) {
    if (budget.spent()) return false;
    if (!search_) {
      begin_next_search(context.image.acls());
      budget.charge(1);
    } else if (const auto fault = find_next_match(budget)) {
      response = all_failed(arena_, request_, *fault);
      return true;
    }
  }
  for (const Uuid& id : removed_) {
    records::RemoveAccessControlEntryRecord record;
    record.id = id;
    records.add(record);
  }
  records.set_atomic();
  return true;
}

void AclDeletion::begin_next_search(const Acls& acls) {
  const std::size_t position = response.filter_results.size();
  if (position == request_.filters.size()) {
    constexpr std::int8_t any_code = 1;
    shared_search_has_begun_ = true;
    search_.emplace(acls, AclFilter{any_code, std::nullopt, any_code, std::nullopt, std::nullopt, any_code, any_code});
    return;
  }
  const AclFilter filter = filter_of(request_.filters[position]);
  FilterResult& result = response.filter_results.push_back(arena_);
  result.error_message = std::nullopt;
  if (filter.has_unknown_pattern()) set_filter_error(arena_, invalid_request("Unknown patternFilter."), result);
  else if (filter.has_unknown_entry()) set_filter_error(arena_, invalid_request("Unknown entryFilter."), result);
  else if (filter.principal && !filter.resource_name) sharing_filters_.emplace(*filter.principal, position);
  else search_.emplace(acls, filter);
}

std::optional<ApiError> AclDeletion::find_next_match(WalkBudget& budget) {
  const Acls::Entry* match = search_->next(budget);
  if (match == nullptr) {
    if (search_->done()) search_.reset();
    return std::nullopt;
  }
  if (!shared_search_has_begun_) return remove(*match, response.filter_results.size() - 1);
  for (auto [at, end] = sharing_filters_.equal_range(match->second.principal); at != end; ++at) {
    budget.charge(1);
    if (!filter_of(request_.filters[at->second]).matches(match->second)) continue;
    if (auto fault = remove(*match, at->second)) return fault;
  }
  return std::nullopt;
}

std::optional<ApiError> AclDeletion::remove(const Acls::Entry& match, std::size_t filter) {
  constexpr std::size_t bytes_of_item = 256;  // in memory, with the room that its list has given up while growing
  if (removed_.size() >= max_records_per_user_operation) {
    return invalid_request("Cannot remove more than " + std::to_string(max_records_per_user_operation) +
                           " acls in a single delete operation.");
  }
  // Each filter that matches an ACL repeats it, so a small request could ask for gigabytes.
  response_bytes_ += bytes_of_item + text_bytes(match.second);
  if (response_bytes_ > max_joined_response_bytes) return too_many_records();
  add_match(arena_, match.second, response.filter_results[filter]);
  removed_.insert(match.first);
  return std::nullopt;
}

}  // namespace hayward::core
