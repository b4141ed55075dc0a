// DeleteAcls (31): removes all ACLs that match the filters of a request.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "engine/core/control/request/api_error.h"
#include "engine/core/control/request/context.h"
#include "engine/core/control/security/acl_filter.h"
#include "engine/core/image/record_list.h"
#include "schemas/messages/delete_acls_request.h"
#include "schemas/messages/delete_acls_response.h"

namespace hayward::core {

// False if the request has a code of 0 (UNKNOWN). Kafka cannot parse such a request and closes the connection.
bool is_readable(const messages::DeleteAclsRequest& request);

// The response has one result per filter, in the order of the request, with the ACLs that the filter matched. Several
// filters can match the same ACL. Errors:
// - invalid_request: the filter has an unknown code
// - invalid_request, for all filters: the filters match more than 10,000 ACLs in total; nothing is removed
// - policy_violation, for all filters: the response is too large; nothing is removed
messages::DeleteAclsResponse delete_acls(const HandlerContext& context, const messages::DeleteAclsRequest& request,
                                         RecordList& records);

// The same in steps (node/requests/walk_in_parts.h). The image must not change until the response is encoded.
// No index finds the ACLs of a principal. So all filters with a principal and without a resource share one last search.
class AclDeletion {
 public:
  using Request = messages::DeleteAclsRequest;
  using Response = messages::DeleteAclsResponse;
  static constexpr auto list = &Response::filter_results;

  AclDeletion(const HandlerContext& context, const Request& request, Arena& arena);
  // Returns true when the response and the records are complete.
  bool step(const HandlerContext& context, WalkBudget& budget, RecordList& records);

  Response response;

 private:
  void begin_next_search(const Acls& acls);
  // These return the error if the whole request must fail.
  std::optional<ApiError> find_next_match(WalkBudget& budget);
  std::optional<ApiError> remove(const Acls::Entry& match, std::size_t filter);

  const Request& request_;
  Arena& arena_;
  std::optional<AclSearch> search_;  // the shared one, or for the last filter that has a result in the response
  std::multimap<std::string_view, std::size_t> sharing_filters_;  // their positions, by principal
  bool shared_search_has_begun_ = false;
  std::size_t response_bytes_ = 0;
  std::set<Uuid> removed_;
};

}  // namespace hayward::core
