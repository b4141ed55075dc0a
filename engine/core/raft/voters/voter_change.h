// The checks that AddRaftVoter, RemoveRaftVoter and UpdateRaftVoter have in common. The error messages are the same as
// Kafka's.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "engine/base/text.h"
#include "engine/core/raft/state/rpc_context.h"
#include "schemas/runtime/error_code.h"

namespace hayward::core::raft {

struct VoterChangeCheck {
  ErrorCode error = ErrorCode::none;
  std::string message;  // empty if Kafka sends no text with this error
};

// Whether this leader can change the voter set now. Returns request_timed_out if no record of its epoch is committed
// yet, or if the previous change of the voter set is not committed yet. Returns unsupported_version if kraft.version is
// 0. `verb` is "adding", "removing" or "updating".
VoterChangeCheck check_voter_change(const StateView& view, std::string_view verb);

// Checks that the cluster id matches, that this node is the leader, and that the request has a valid voter id and
// directory id. `api` is "Add" or "Remove".
VoterChangeCheck check_voter_request(const StateView& view, std::optional<std::string_view> cluster_id,
                                     const ReplicaKey& voter, std::string_view api);

// Formats a key as Kafka does: "ReplicaKey(id=2, directoryId=...)".
std::string key_text(const ReplicaKey& key);
// Formats the keys of all voters as Kafka does.
std::string keys_text(const VoterSet& voters);

template <class Response>
Response voter_change_response(const RequestInfo& call, const VoterChangeCheck& check) {
  Response response;
  response.error_code = check.error;
  if (!check.message.empty()) response.error_message = call.arena.copy(check.message);
  return response;
}

// Whether all listeners have names, and together take at most 64 KiB. Names are required because a Java process exits
// when it reads a voter that has a listener without a name, and exits again after each restart. The size is limited
// because the first batch of every epoch and of every snapshot contains the listeners of all voters, and must stay far
// below the size limit of a batch (max_batch_bytes).
template <class Listeners>
bool are_storable(const Listeners& listeners) {
  constexpr std::size_t max_bytes = 64 << 10;
  std::size_t bytes = 0;
  for (const auto& listener : listeners) {
    if (trim(listener.name).empty()) return false;
    bytes += listener.name.size() + listener.host.size() + 16;
  }
  return bytes <= max_bytes;
}

// Whether `listeners` include the leader's first listener, on which the controllers reach each other.
template <class Listeners>
bool has_default_listener(const StateView& view, const Listeners& listeners) {
  if (view.config.advertised.empty()) return false;
  for (const auto& listener : listeners) {
    if (listener.name == view.config.advertised.front().listener && !listener.host.empty()) return true;
  }
  return false;
}

}  // namespace hayward::core::raft
