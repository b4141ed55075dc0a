// See create_many_acls.h.
#include "engine/core/control/security/create_many_acls.h"

#include <string>

#include "engine/core/image/image.h"
#include "engine/core/image/record_list.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {

ManyAclCreations::ManyAclCreations(const HandlerContext& context, const Request& request, Arena& arena)
    : request_(request), kept_(context, arena) {
  response.results.reserve(arena, request.creations.size());
}

bool ManyAclCreations::step(const HandlerContext& context, WalkBudget& budget, RecordList& records) {
  std::vector<std::size_t> existing;
  for (; response.results.size() < request_.creations.size() && !budget.spent(); budget.charge(1)) {
    const std::size_t position = response.results.size();
    const auto& wanted = request_.creations[position];
    Acl acl;
    acl.resource_type = wanted.resource_type;
    acl.resource_name = wanted.resource_name;
    acl.pattern_type = wanted.resource_pattern_type;
    acl.principal = wanted.principal;
    acl.host = wanted.host;
    acl.operation = wanted.operation;
    acl.permission_type = wanted.permission_type;
    (context.image.acls().contains(acl) ? existing : new_acls_).push_back(position);
    response.results.push_back(kept_.get().arena);
  }
  create(existing, records);  // checks them, as Kafka does
  HAYWARD_ASSERT(records.empty(), "an existing ACL needs no record");
  if (response.results.size() < request_.creations.size()) return false;
  if (new_acls_.size() > max_records_per_user_operation) refuse_all();
  else create(new_acls_, records);
  return true;
}

void ManyAclCreations::create(const std::vector<std::size_t>& positions, RecordList& records) {
  Arena scratch;
  Request part;
  part.creations.reserve(scratch, positions.size());
  for (const std::size_t position : positions) part.creations.push_back(scratch, request_.creations[position]);
  const Response answers = create_acls(kept_.get(), part, records);
  for (std::size_t i = 0; i < positions.size(); ++i) response.results[positions[i]] = answers.results[i];
}

void ManyAclCreations::refuse_all() {
  for (auto& result : response.results) {
    result.error_code = ErrorCode::policy_violation;
    result.error_message = excessively_large;
  }
}

}  // namespace hayward::core
