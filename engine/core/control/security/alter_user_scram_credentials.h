// AlterUserScramCredentials (51): sets and removes the SCRAM credentials of users. Brokers use them to authenticate
// clients.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <map>
#include <optional>
#include <string_view>

#include "engine/core/control/request/api_error.h"
#include "engine/core/control/request/context.h"
#include "engine/core/control/request/list_walks.h"
#include "engine/core/image/record_list.h"
#include "schemas/messages/alter_user_scram_credentials_request.h"
#include "schemas/messages/alter_user_scram_credentials_response.h"

namespace hayward::core {

// The response has one result per user; results without error come first. A user with an error is not changed. Errors:
// - unsupported_version: metadata.version is below 11
// - unacceptable_credential: the name is empty, or the iterations are outside [4096, 16384]
// - unsupported_sasl_mechanism
// - resource_not_found: the credential to remove does not exist
// - duplicate_resource: the request names the user more than once
// - unknown_server_error: the salted password is empty
messages::AlterUserScramCredentialsResponse alter_user_scram_credentials(
    const HandlerContext& context, const messages::AlterUserScramCredentialsRequest& request, RecordList& records);

// The same in steps (node/requests/walk_in_parts.h). Collects the changes of a request by user, and then creates the
// records and the response. The image must not change until the response is encoded.
class ScramAlterations {
 public:
  using Request = messages::AlterUserScramCredentialsRequest;
  using Response = messages::AlterUserScramCredentialsResponse;
  static constexpr auto list = &Response::results;
  static constexpr bool repeats_items = true;

  ScramAlterations(const HandlerContext& context, const Request& request, Arena& arena);
  // Returns true when the response and the records are complete, or when there are too many records.
  bool step(const HandlerContext& context, WalkBudget& budget, RecordList& records);

  Response response;

 private:
  struct Change {
    const Request::ScramCredentialDeletion* deletion = nullptr;
    const Request::ScramCredentialUpsertion* upsertion = nullptr;
    ErrorCode error = ErrorCode::none;
    std::optional<std::string_view> error_text{};
  };
  using Changes = std::map<std::string_view, Change>;

  bool collect(const HandlerContext& context, WalkBudget& budget);
  bool add_records(WalkBudget& budget, RecordList& records);
  bool answer(WalkBudget& budget);
  void add(std::string_view user, const Change& wanted, const std::optional<ApiError>& fault);
  Change failed(const ApiError& fault);

  const Request& request_;
  Arena& arena_;
  Changes changes_;
  ListPosition<const Array<Request::ScramCredentialDeletion>> deletions_;
  ListPosition<const Array<Request::ScramCredentialUpsertion>> upsertions_;
  ListPosition<Changes> removed_, stored_, successes_, failures_;
};

}  // namespace hayward::core
