// CreateAcls (30): adds ACLs.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "engine/core/control/request/api_error.h"
#include "engine/core/control/request/context.h"
#include "engine/core/control/request/list_walks.h"
#include "engine/core/image/record_list.h"
#include "engine/core/image/security.h"
#include "schemas/messages/create_acls_request.h"
#include "schemas/messages/create_acls_response.h"

namespace hayward::core {

// False if the request has a code of 0 (UNKNOWN). Kafka cannot parse such a request and closes the connection.
bool is_readable(const messages::CreateAclsRequest& request);

// The response has one result per ACL, in the order of the request. If an ACL exists already, or occurs earlier in the
// request, its result is a success, but no record is written. Errors:
// - invalid_request: an unknown code, an empty name, a wrong name for the cluster resource, a principal without ':'
// - unknown_server_error, for all ACLs: the request uses ANY or MATCH, which are only valid in filters
// - policy_violation, for all valid ACLs: more than 10,000 of them are new
messages::CreateAclsResponse create_acls(const HandlerContext& context, const messages::CreateAclsRequest& request,
                                         RecordList& records);

// Returns Kafka's error if this ACL cannot be created.
std::optional<ApiError> check_new_acl(const Acl& acl, MetadataVersion version);

// Returns Kafka's error if a new ACL must not have this host.
std::optional<ApiError> check_acl_host(const std::string& host, MetadataVersion version);

// create_acls() in steps (node/requests/walk_in_parts.h). MirrorMaker repeats all ACLs of its source, most of which
// exist already. The image must not change until the response is encoded.
class AclCreation {
 public:
  using Request = messages::CreateAclsRequest;
  using Response = messages::CreateAclsResponse;
  static constexpr auto list = &Response::results;
  static constexpr bool repeats_items = true;

  AclCreation(const HandlerContext& context, const Request& request, Arena& arena);
  // Returns true when the response and the records are complete.
  bool step(const HandlerContext& context, WalkBudget& budget, RecordList& records);

  Response response;

 private:
  ApiError create(const HandlerContext& context, const Acl& acl, RecordList& records);

  const Request& request_;
  Arena& arena_;
  const bool has_filter_;
  ListPosition<const Array<Request::AclCreation>> position_;
  std::set<Acl> created_;
};

}  // namespace hayward::core
