// The common part of the three APIs for delegation tokens: permissions, records, and the search for a token by its
// HMAC. The HMAC is the password of a token. It is not stored: it can be computed from the token's id and the secret
// key.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "engine/core/control/request/context.h"
#include "engine/core/image/record_list.h"
#include "engine/core/image/security.h"
#include "engine/core/image/walk_budget.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/error_code.h"

namespace hayward::core {

// Caches the HMACs of all tokens, so that a request does not have to compute them again to find its token. Must be
// empty when this node becomes the active controller.
class TokenHmacs {
 public:
  // Returns the HMAC-SHA-512 of a token's id.
  const Buffer& of(const std::string& token_id, std::string_view secret_key);
  // Returns nullptr if no token in `tokens` has this HMAC.
  const DelegationToken* find(Bytes hmac, const DelegationTokens& tokens, std::string_view secret_key);
  // Adds some of the tokens that were created before this node became active; later ones are added when they are
  // created. Returns true if none is missing any more. find() adds all that are still missing at once.
  bool add_older(const DelegationTokens& tokens, std::string_view secret_key, WalkBudget& budget);
  bool has_all_tokens() const { return has_all_tokens_; }
  // Frees the memory of tokens that are no longer in `tokens`.
  void erase_removed(const DelegationTokens& tokens);

 private:
  bool has_all_tokens_ = false;
  std::string next_older_;  // the id at which add_older() continues
  std::map<std::string, Buffer> by_id_;
  std::map<Buffer, std::string> by_hmac_;
};

// Returns the principal as text, for example "User:alice".
std::string to_text(const Principal& principal);

// Whether the client is authenticated well enough for requests about tokens. Kafka excludes clients that authenticated
// with a token, and clients that have neither a certificate nor a login. The client of a forwarded request counts as
// logged in, because the broker has authenticated it.
bool may_use_tokens(const RequestContext& request);

// Errors: delegation_token_auth_disabled (delegation.token.secret.key is not set) and unsupported_version
// (metadata.version is below 14).
ErrorCode check_tokens_enabled(const HandlerContext& context);

// Whether `principal` is the owner or a renewer of the token.
bool may_change_token(const DelegationToken& token, const Principal& principal);
bool is_expired(const DelegationToken& token, std::int64_t now_ms);

// Returns now_ms + duration_ms, or the maximum value if the sum would overflow. `duration_ms` must not be negative.
std::int64_t time_after(std::int64_t now_ms, std::int64_t duration_ms);

void add_token_record(const HandlerContext& context, const DelegationToken& token, RecordList& records);
void add_token_removal(std::string_view token_id, RecordList& records);

// Removes up to `limit` expired tokens. Returns true if there are more expired tokens than `limit`.
bool sweep_expired_tokens(const HandlerContext& context, std::size_t limit, RecordList& records);

}  // namespace hayward::core
