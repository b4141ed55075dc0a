// CreateAcls (30): adds ACLs.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <cstddef>
#include <vector>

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
// - policy_violation, for all valid ACLs: there are more than 10,000 of them
messages::CreateAclsResponse create_acls(const HandlerContext& context, const messages::CreateAclsRequest& request,
                                         RecordList& records);

// Returns Kafka's error if this ACL cannot be created.
std::optional<ApiError> check_new_acl(const Acl& acl, MetadataVersion version);

// Returns Kafka's error if a new ACL must not have this host.
std::optional<ApiError> check_acl_host(const std::string& host, MetadataVersion version);

// CreateAcls with more ACLs than one change may create. That succeeds if most of them exist already, as when
// MirrorMaker repeats all ACLs of its source. A walk (node/requests/walk_in_parts.h) answers the existing ones in
// steps, and its last step gives the others to create_acls(). The image must not change until the response is encoded.
class ManyAclCreations {
 public:
  using Request = messages::CreateAclsRequest;
  using Response = messages::CreateAclsResponse;
  static constexpr auto list = &Response::results;
  static constexpr bool repeats_items = true;

  ManyAclCreations(const HandlerContext& context, const Request& request, Arena& arena);
  // Returns true when the response and the records are complete.
  bool step(const HandlerContext& context, WalkBudget& budget, RecordList& records);

  Response response;

 private:
  void create(const std::vector<std::size_t>& positions, RecordList& records);
  void refuse_all();

  const Request& request_;
  const KeptContext kept_;
  std::vector<std::size_t> new_acls_;  // their positions in the request
};

}  // namespace hayward::core
