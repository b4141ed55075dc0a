// See describe_acls.h.
#include "engine/core/control/security/describe_acls.h"

namespace hayward::core {
namespace {

using messages::DescribeAclsRequest;
using messages::DescribeAclsResponse;

bool is_same_resource(const DescribeAclsResponse::DescribeAclsResource& resource, const Acl& acl) {
  return resource.resource_type == acl.resource_type && resource.resource_name == acl.resource_name &&
         resource.pattern_type == acl.pattern_type;
}

}  // namespace

bool is_readable(const DescribeAclsRequest& request) { return !filter_of(request).has_zero_code(); }

DescribeAclsResponse describe_acls(const HandlerContext& context, const DescribeAclsRequest& request) {
  AclListing listing(context, request, context.arena);
  WalkBudget unlimited(SIZE_MAX);
  listing.step(context, unlimited);
  return listing.response;
}

AclListing::AclListing(const HandlerContext& context, const Request& request, Arena& arena)
    : filter_(filter_of(request)), arena_(arena) {
  if (!context.authorizer.enabled()) {
    response.error_code = ErrorCode::security_disabled;
    response.error_message = "No Authorizer is configured on the broker";
  } else if (context.authorizer.rules().ready()) {
    acls_ = context.authorizer.freeze();
  }
}

bool AclListing::step(const HandlerContext&, WalkBudget& budget) {
  return acls_ == nullptr || acls_->walk(budget, [&](const Acl& acl, const AclIndex::Stored&) {
    if (!filter_.matches(acl)) return;
    add(acl);
    budget.charge(text_bytes(acl) / 256);  // copying so many bytes takes about as long as visiting an ACL
  });
}

// The texts are copied, because the ACL may be removed before the response is encoded.
void AclListing::add(const Acl& acl) {
  auto& resources = response.resources;
  if (resources.empty() || !is_same_resource(resources[resources.size() - 1], acl)) {
    auto& resource = resources.push_back(arena_);
    resource.resource_type = acl.resource_type;
    resource.resource_name = arena_.copy(acl.resource_name);
    resource.pattern_type = acl.pattern_type;
    resource.acls.reserve(arena_, 1);  // a list would begin with room for four, but many resources have only one ACL
  }
  auto& entry = resources[resources.size() - 1].acls.push_back(arena_);
  entry.principal = arena_.copy(acl.principal);
  entry.host = arena_.copy(acl.host);
  entry.operation = acl.operation;
  entry.permission_type = acl.permission_type;
}

}  // namespace hayward::core
