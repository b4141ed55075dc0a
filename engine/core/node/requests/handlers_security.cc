// See handlers.h: requests about SASL, SCRAM credentials, ACLs and delegation tokens.
#include "engine/core/authorizer/authorizer.h"
#include "engine/core/control/security/alter_delegation_token.h"
#include "engine/core/control/security/alter_user_scram_credentials.h"
#include "engine/core/control/security/create_acls.h"
#include "engine/core/control/security/create_delegation_token.h"
#include "engine/core/control/security/delete_acls.h"
#include "engine/core/control/security/describe_acls.h"
#include "engine/core/node/requests/handlers.h"
#include "engine/core/node/requests/served_apis.h"
#include "engine/core/node/requests/walk_in_parts.h"

namespace hayward::core {
namespace {

using namespace messages;

// As in Kafka, if both SECURITY_DISABLED and NOT_CONTROLLER apply, the response has SECURITY_DISABLED.
template <class Request>
std::optional<Outcome> decode_acl_change(HandlerCall& call, Request& request) {
  if (auto refused = decode_request(call, request)) return refused;
  if (!is_readable(request)) return malformed_request();
  if (!call.node.authorizer.enabled()) return refuse_request(call, request, ErrorCode::security_disabled);
  if (!call.is_active()) return refuse_request(call, request, ErrorCode::not_controller);
  return std::nullopt;
}

// A request names its token only by the HMAC, which is not stored. So a new leader must compute the HMACs of all tokens
// before it can handle the first request.
class AfterOlderHmacs final : public RequestParts {
 public:
  static bool is_needed(const NodeState& node) {
    return node.config.delegation_token_secret_key && !node.token_hmacs.has_all_tokens() &&
           node.image.delegation_tokens().all().size() > node.config.tokens_per_step;
  }
  bool next(HandlerCall& call, Outcome& outcome) override {
    NodeState& node = call.node;
    WalkBudget budget(node.config.tokens_per_step);
    const std::string& key = *node.config.delegation_token_secret_key;
    if (call.is_active() && !node.token_hmacs.add_older(node.image.delegation_tokens(), key, budget)) return false;
    outcome = find_handler(call.context.api_key)(call);
    return true;
  }
};

// Renews or expires a delegation token. As in Kafka, if both DELEGATION_TOKEN_REQUEST_NOT_ALLOWED and NOT_CONTROLLER
// apply, the response has DELEGATION_TOKEN_REQUEST_NOT_ALLOWED.
template <class Request, class Decide>
Outcome change_token(HandlerCall& call, Decide&& decide) {
  Request request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  if (!may_use_tokens(call.context)) {
    auto response = error_response(request, ErrorCode::delegation_token_request_not_allowed, call.node.arena);
    response.expiry_timestamp_ms = -1;
    return outcome_with(call, response, WaitFor::nothing);
  }
  if (!call.is_active()) return refuse_request(call, request, ErrorCode::not_controller);
  if (AfterOlderHmacs::is_needed(call.node)) return continue_in_parts(std::make_unique<AfterOlderHmacs>());
  return encode_and_append(call, request, decide(call.handler(), call.node.token_hmacs, request, call.records));
}

// A client that tries SASL on a listener without SASL gets a clear error.
template <class Request>
Outcome refuse_sasl(HandlerCall& call) {
  Request request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  return refuse_request(call, request, ErrorCode::illegal_sasl_state);
}

}  // namespace

Outcome handle_sasl_handshake(HandlerCall& call) { return refuse_sasl<SaslHandshakeRequest>(call); }
Outcome handle_sasl_authenticate(HandlerCall& call) { return refuse_sasl<SaslAuthenticateRequest>(call); }

Outcome handle_alter_user_scram_credentials(HandlerCall& call) {
  return change_listed_metadata<ScramAlterations>(call, alter_user_scram_credentials);
}

Outcome handle_create_acls(HandlerCall& call) {
  CreateAclsRequest request;
  if (auto refused = decode_acl_change(call, request)) return std::move(*refused);
  if (request.creations.size() > max_records_per_user_operation)
    return walk_in_parts<AclCreation, Walked::image>(call.node.config.records_per_step);
  return decide_and_append(call, request, create_acls, checks_size_itself);
}
Outcome handle_delete_acls(HandlerCall& call) {
  DeleteAclsRequest request;
  if (auto refused = decode_acl_change(call, request)) return std::move(*refused);
  const std::size_t per_step = call.node.config.records_per_step;
  constexpr std::size_t filters_at_once = 10;  // each of them can visit all ACLs
  if (call.node.image.acls().all().size() > per_step || request.filters.size() > filters_at_once)
    return walk_in_parts<AclDeletion, Walked::image>(per_step);
  return decide_and_append(call, request, delete_acls, checks_size_itself);
}
Outcome handle_describe_acls(HandlerCall& call) {
  DescribeAclsRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  if (!is_readable(request)) return malformed_request();
  const std::size_t per_step = call.node.config.records_per_step;
  if (call.node.authorizer.acls().size() > per_step) return walk_in_parts<AclListing, Walked::frozen_view>(per_step);
  return outcome_with(call, describe_acls(call.handler(), request), WaitFor::nothing);
}

Outcome handle_create_delegation_token(HandlerCall& call) {
  CreateDelegationTokenRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  const HandlerContext context = call.handler();
  ErrorCode error = check_token_request(context, request);
  if (error == ErrorCode::none && !call.is_active()) error = ErrorCode::not_controller;
  if (error != ErrorCode::none) {
    Outcome outcome = outcome_with(call, refuse_token(context, request, error), WaitFor::nothing);
    outcome.not_controller = error == ErrorCode::not_controller;
    return outcome;
  }
  return encode_and_append(call, request,
                           create_delegation_token(context, call.node.token_hmacs, request, call.records));
}
Outcome handle_renew_delegation_token(HandlerCall& call) {
  return change_token<RenewDelegationTokenRequest>(call, renew_delegation_token);
}
Outcome handle_expire_delegation_token(HandlerCall& call) {
  return change_token<ExpireDelegationTokenRequest>(call, expire_delegation_token);
}

}  // namespace hayward::core
