// DescribeAcls (29): lists the ACLs that this node's authorizer uses. These are the committed ACLs.
// Owner: engine/core/control. Runs on shard 0.
#pragma once

#include <memory>

#include "engine/core/authorizer/authorizer.h"
#include "engine/core/control/request/context.h"
#include "engine/core/control/security/acl_filter.h"
#include "schemas/messages/describe_acls_request.h"
#include "schemas/messages/describe_acls_response.h"

namespace hayward::core {

// False if the request has a code of 0 (UNKNOWN). Kafka cannot parse such a request and closes the connection.
bool is_readable(const messages::DescribeAclsRequest& request);

// The response is grouped by resource, in ascending order. An unknown code in the filter matches no ACL. The error
// security_disabled means that no authorizer is configured.
messages::DescribeAclsResponse describe_acls(const HandlerContext& context,
                                             const messages::DescribeAclsRequest& request);

// The same in steps (node/requests/walk_in_parts.h). It lists the ACLs that were committed when it was made.
class AclListing {
 public:
  using Request = messages::DescribeAclsRequest;
  using Response = messages::DescribeAclsResponse;
  static constexpr auto list = &Response::resources;

  AclListing(const HandlerContext& context, const Request& request, Arena& arena);
  // Returns true when the response is complete.
  bool step(const HandlerContext& context, WalkBudget& budget);

  Response response;

 private:
  void add(const Acl& acl);

  AclFilter filter_;
  Arena& arena_;
  std::shared_ptr<FrozenAcls> acls_;  // null: there is nothing to list
};

}  // namespace hayward::core
