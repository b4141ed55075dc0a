// CreateAcls with more ACLs than one change may create. That succeeds if most of them exist already, as when
// MirrorMaker repeats all ACLs of its source. A walk (node/requests/walk_in_parts.h) answers the existing ones in
// steps, and its last step gives the others to create_acls(). The image must not change until the response is encoded.
// Runs on shard 0 of the active controller.
#pragma once

#include <cstddef>
#include <vector>

#include "engine/core/control/request/list_walks.h"
#include "engine/core/control/security/create_acls.h"

namespace hayward::core {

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
