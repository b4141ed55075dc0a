// AlterClientQuotas (49): sets and removes the quotas of users, client ids and IP addresses.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <cstddef>
#include <map>

#include "engine/core/control/request/context.h"
#include "engine/core/control/request/list_walks.h"
#include "engine/core/image/quotas.h"
#include "engine/core/image/record_list.h"
#include "schemas/messages/alter_client_quotas_request.h"
#include "schemas/messages/alter_client_quotas_response.h"

namespace hayward::core {

// The response has one result per entity, in the order of the request. An entry with an error changes nothing, except
// in the last case below. The error is invalid_request in all of these cases:
// - The entity is empty, has an unknown type or an empty name, or combines an IP address with a user or client id.
// - The IP address is invalid. Unlike Kafka, host names other than localhost are invalid
//   (docs/reference/differences.md). But the quotas that an entity has can always be removed.
// - The entity type does not have this quota, or the value is out of range.
// - The entry lists a quota twice.
// - The request has two entries for the entity. As in Kafka, the first entry takes effect although the result is an
//   error.
messages::AlterClientQuotasResponse alter_client_quotas(const HandlerContext& context,
                                                        const messages::AlterClientQuotasRequest& request,
                                                        RecordList& records);

// The same in steps (node/requests/walk_in_parts.h). The image must not change until the response is encoded.
class QuotaAlteration {
 public:
  using Request = messages::AlterClientQuotasRequest;
  using Response = messages::AlterClientQuotasResponse;
  static constexpr auto list = &Response::entries;
  static constexpr bool repeats_items = true;

  QuotaAlteration(const HandlerContext& context, const Request& request, Arena& arena);
  // Returns true when the response and the records are complete, or when there are too many records.
  bool step(const HandlerContext& context, WalkBudget& budget, RecordList& records);

  Response response;

 private:
  using Entity = Array<Response::EntityData>;
  struct EntityOrder {
    bool operator()(const Entity& a, const Entity& b) const;
  };

  void add(const HandlerContext& context, const Request::EntryData& entry, RecordList& records);

  const Request& request_;
  Arena& arena_;
  ListPosition<const Array<Request::EntryData>> position_;
  std::map<Entity, std::size_t, EntityOrder> results_;  // their positions in the response
};

// Whether alter_client_quotas() would store this quota. The log can have others, which Hayward does not obey.
bool is_valid_quota(const QuotaEntity& entity, std::string_view key, double value);

}  // namespace hayward::core
