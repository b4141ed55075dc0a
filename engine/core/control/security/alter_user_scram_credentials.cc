// See alter_user_scram_credentials.h.
#include "engine/core/control/security/alter_user_scram_credentials.h"

#include <string>
#include <utility>

#include "engine/base/hmac.h"
#include "engine/core/image/image.h"
#include "schemas/records/remove_user_scram_credential_record.h"
#include "schemas/records/user_scram_credential_record.h"

namespace hayward::core {
namespace {

using messages::AlterUserScramCredentialsRequest;
using messages::AlterUserScramCredentialsResponse;
using Deletion = AlterUserScramCredentialsRequest::ScramCredentialDeletion;
using Upsertion = AlterUserScramCredentialsRequest::ScramCredentialUpsertion;

constexpr std::int8_t sha_256 = 1;
constexpr std::int8_t sha_512 = 2;
constexpr std::int32_t min_iterations = 4096;
constexpr std::int32_t max_iterations = 16384;

ApiError unacceptable_credential(std::string text) { return {ErrorCode::unacceptable_credential, std::move(text)}; }

std::optional<ApiError> check_credential(const HandlerContext& context, std::string_view user, std::int8_t mechanism) {
  const auto version = context.image.features().metadata_version();
  if (!version || !version->scram()) {
    return ApiError{ErrorCode::unsupported_version, "The current metadata.version does not support SCRAM"};
  }
  if (user.empty()) return unacceptable_credential("Username must not be empty");
  if (mechanism != sha_256 && mechanism != sha_512) {
    return ApiError{ErrorCode::unsupported_sasl_mechanism, "Unknown SCRAM mechanism"};
  }
  return std::nullopt;
}

std::optional<ApiError> check_deletion(const HandlerContext& context, const Deletion& deletion) {
  if (context.image.scram().find(deletion.name, deletion.mechanism) != nullptr) return std::nullopt;
  if (auto fault = check_credential(context, deletion.name, deletion.mechanism)) return fault;
  return ApiError{ErrorCode::resource_not_found, "Attempt to delete a user credential that does not exist"};
}

std::optional<ApiError> check_upsertion(const HandlerContext& context, const Upsertion& upsertion) {
  if (auto fault = check_credential(context, upsertion.name, upsertion.mechanism)) return fault;
  if (upsertion.iterations < min_iterations) return unacceptable_credential("Too few iterations");
  if (upsertion.iterations > max_iterations) return unacceptable_credential("Too many iterations");
  return std::nullopt;
}

void remove_credential(const Deletion& deletion, RecordList& records) {
  records::RemoveUserScramCredentialRecord record;
  record.name = deletion.name;
  record.mechanism = deletion.mechanism;
  records.add(record);
}

// Derives StoredKey and ServerKey from the salted password (RFC 5802). The salted password itself is not stored.
std::optional<ApiError> store_credential(const Upsertion& upsertion, RecordList& records) {
  if (upsertion.salted_password.empty()) return ApiError{ErrorCode::unknown_server_error, std::nullopt};
  const Hash hash = upsertion.mechanism == sha_256 ? Hash::sha256 : Hash::sha512;
  const Buffer client_key = hmac_of(hash, upsertion.salted_password, as_bytes("Client Key"));
  const Buffer stored_key = hash_of(hash, client_key);
  const Buffer server_key = hmac_of(hash, upsertion.salted_password, as_bytes("Server Key"));
  records::UserScramCredentialRecord record;
  record.name = upsertion.name;
  record.mechanism = upsertion.mechanism;
  record.salt = upsertion.salt;
  record.stored_key = stored_key;
  record.server_key = server_key;
  record.iterations = upsertion.iterations;
  records.add(record);
  return std::nullopt;
}

}  // namespace

AlterUserScramCredentialsResponse alter_user_scram_credentials(const HandlerContext& context,
                                                               const AlterUserScramCredentialsRequest& request,
                                                               RecordList& records) {
  return walk_at_once<ScramAlterations>(context, request, records);
}

ScramAlterations::ScramAlterations(const HandlerContext&, const Request& request, Arena& arena)
    : request_(request), arena_(arena) {
  response.results.reserve(arena, request.deletions.size() + request.upsertions.size());
}

bool ScramAlterations::step(const HandlerContext& context, WalkBudget& budget, RecordList& records) {
  records.set_atomic();
  if (records.size() > max_records_per_user_operation) return true;  // the caller refuses the request
  return collect(context, budget) && add_records(budget, records) && answer(budget);
}

bool ScramAlterations::collect(const HandlerContext& context, WalkBudget& budget) {
  const auto add_deletion = [&](const Deletion& deletion) {
    add(deletion.name, {.deletion = &deletion}, check_deletion(context, deletion));
  };
  const auto add_upsertion = [&](const Upsertion& upsertion) {
    add(upsertion.name, {.upsertion = &upsertion}, check_upsertion(context, upsertion));
  };
  return deletions_.walk(request_.deletions, budget, add_deletion) &&
         upsertions_.walk(request_.upsertions, budget, add_upsertion);
}

bool ScramAlterations::add_records(WalkBudget& budget, RecordList& records) {
  const auto remove = [&](const Changes::value_type& user) {
    if (user.second.deletion != nullptr) remove_credential(*user.second.deletion, records);
  };
  const auto store = [&](Changes::value_type& user) {
    if (user.second.upsertion == nullptr) return;
    if (const auto fault = store_credential(*user.second.upsertion, records)) user.second = failed(*fault);
  };
  return removed_.walk(changes_, budget, remove) && stored_.walk(changes_, budget, store);
}

bool ScramAlterations::answer(WalkBudget& budget) {
  const auto answer_if = [this](bool has_failed) {
    return [this, has_failed](const Changes::value_type& user) {
      const Change& change = user.second;
      if ((change.error != ErrorCode::none) == has_failed)
        response.results.push_back(arena_, {user.first, change.error, change.error_text});
    };
  };
  return successes_.walk(changes_, budget, answer_if(false)) && failures_.walk(changes_, budget, answer_if(true));
}

// The first error of a user is kept. A second change for the same user is an error.
void ScramAlterations::add(std::string_view user, const Change& wanted, const std::optional<ApiError>& fault) {
  const auto [at, first] = changes_.try_emplace(user);
  Change& change = at->second;
  if (change.error != ErrorCode::none) return;
  if (first) change = fault ? failed(*fault) : wanted;
  else
    change = failed({ErrorCode::duplicate_resource, "A user credential cannot be altered twice in the same request"});
}

ScramAlterations::Change ScramAlterations::failed(const ApiError& fault) {
  return {.error = fault.code, .error_text = text_of(fault, arena_)};
}

}  // namespace hayward::core
