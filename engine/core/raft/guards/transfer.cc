// See transfer.h.
#include "engine/core/raft/guards/transfer.h"

#include <algorithm>
#include <string>

#include "engine/core/raft/state/context.h"
#include "engine/core/raft/voters/voter_change.h"
#include "schemas/runtime/assert.h"

namespace hayward::core::raft {
namespace {

// The last responses to fetches must arrive before the resignation, which uses other connections. A voter that gets
// them afterwards believes that the leader is back.
constexpr std::int64_t last_responses_ms = 50;
// How long the chosen voter waits for the news if another voter does not answer.
constexpr std::int64_t others_first_ms = 50;

bool keeps_up(const Context& context, const VoterProgress& progress) {
  const std::int64_t timeout_ns = ms_to_ns(context.config.fetch_timeout_ms);
  return progress.last_caught_up && context.now.mono - progress.last_fetch < timeout_ns &&
         progress.last_fetch - *progress.last_caught_up < timeout_ns;
}

void resign_in_favour_of(Context& context, NodeId successor) {
  context.log_line(LogLevel::info, "no longer leader of epoch " + std::to_string(context.quorum.epoch().value) +
                                       ": handing over to " + name_of(successor));
  context.quorum.resign(context.election_timeout());
  Resigned& resigned = *context.quorum.as<Resigned>();
  std::erase_if(resigned.successors, [&](const ReplicaKey& voter) { return voter.id != successor; });
  HAYWARD_ASSERT(resigned.successors.size() == 1, "the chosen voter is one of the other voters");
  resigned.others_first_until = context.after_ms(others_first_ms);
  context.quorum.note_resignation({context.quorum.epoch(), context.quorum.self().id, true});
}

}  // namespace

VoterChangeCheck begin_transfer(Context& context, Epoch epoch, NodeId to) {
  if (const ErrorCode error = check_leader_request(context.view(), epoch); error != ErrorCode::none) return {error, ""};
  Leader& leader = *context.quorum.leading();
  const VoterProgress* progress = leader.voter(to);
  if (progress == nullptr) {
    return {ErrorCode::voter_not_found, "Expected one of the other voters, found " + name_of(to) + "."};
  }
  if (leader.transfer) return {ErrorCode::request_timed_out, "Another transfer is under way."};
  if (context.voters.last_offset() >= leader.high_watermark()) {
    return {ErrorCode::request_timed_out, "A change of the voters is not committed yet."};
  }
  if (!keeps_up(context, *progress)) {
    return {ErrorCode::request_timed_out, "The voter has not caught up with the leader's log."};
  }
  leader.transfer = Transfer{.to = to, .give_up_at = context.fetch_timeout()};
  return {};
}

MonoTime poll_transfer(Context& context) {
  Leader& leader = *context.quorum.leading();
  if (!leader.transfer) return mono_never;
  Transfer& transfer = *leader.transfer;
  const MonoTime now = context.now.mono;
  if (now >= transfer.give_up_at) {
    context.log_line(LogLevel::warn, "this node stays the leader: " + name_of(transfer.to) +
                                         " has not caught up within controller.quorum.fetch.timeout.ms");
    leader.transfer.reset();
    return mono_never;
  }
  const VoterProgress* progress = leader.voter(transfer.to);
  if (progress == nullptr || std::min(progress->end, leader.high_watermark()) < context.log.end()) {
    transfer.resign_at = mono_never;
    return transfer.give_up_at;
  }
  transfer.resign_at = std::min(transfer.resign_at, context.after_ms(last_responses_ms));
  // The voter must hear of the resignation at once, or another voter starts the election.
  const MonoTime at =
      std::max(transfer.resign_at, context.peer_requests.next_request_time(transfer.to, Lane::requests));
  if (now < at) return std::min(at, transfer.give_up_at);
  resign_in_favour_of(context, transfer.to);
  return now;
}

}  // namespace hayward::core::raft
