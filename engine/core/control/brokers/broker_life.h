// A broker's life, as the active controller sees it: one record, its stages, and the transitions between them.
// It is not in the log, so it begins anew with each active controller. Runs on shard 0.
//
// A broker is fenced when it asks for that (broker_heartbeat.h), and otherwise in one of two ways:
//   - Its lease expires, because no heartbeat has come for one session. See judge_expiry() for the only exception.
//   - There is evidence that its process has ended (broker_watch.h), and others can take over (early_fence.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "engine/base/time.h"
#include "engine/core/control/brokers/early_fence.h"
#include "engine/core/types.h"

namespace hayward::core {

// After a failover, each unfenced broker begins as `late`. All others begin as `unleased`.
enum class Stage : std::uint8_t {
  unleased,      // it has sent no heartbeat yet, or its lease has expired
  late,          // it may not have found this controller, and would not learn that it leads; so elections avoid it
  fetching,      // it has sent no heartbeat either, but it has fetched metadata from this controller
  overdue,       // Java's controller would have fenced it; new partitions and shutdowns no longer wait for it
  heard,         // its heartbeats renew its lease
  fenced_early,  // its lease goes on, to keep out another broker that has the same id by mistake
  crashed,       // that lease has expired too
  stopped,       // it has been allowed to stop, and gets no new lease, so that its next process can register
};

enum class Cause : std::uint8_t {
  fetch,      // of metadata, unless another process has tried to register with its id
  contest,    // another process tries that, so the fetch may have been its own
  heartbeat,  // after an early fence, only one that has arrived later; it shows that the fence was a mistake
  grant,      // follows the heartbeat, unless the broker is still being removed from its ISRs
  extension,  // the lease has run out, but judge_expiry() extends it
  expiry,     // the lease has run out for good
  evidence,   // of a crash
  shutdown,   // follows the heartbeat whose response allows the broker to stop
};

constexpr Stage next_stage(Stage stage, Cause cause) {
  using enum Stage;
  constexpr std::nullopt_t stays = std::nullopt;
  // clang-format off
  constexpr std::optional<Stage> transitions[][8] = {
      //                  fetch     contest  heartbeat  grant  extension  expiry    evidence      shutdown
      /* unleased     */ {stays,    stays,   stays,     heard, stays,     stays,    stays,        stopped},
      /* late         */ {fetching, stays,   heard,     stays, overdue,   unleased, fenced_early, stays},
      /* fetching     */ {stays,    late,    heard,     stays, overdue,   unleased, fenced_early, stays},
      /* overdue      */ {stays,    stays,   heard,     stays, stays,     unleased, fenced_early, stays},
      /* heard        */ {stays,    stays,   stays,     stays, stays,     unleased, fenced_early, stopped},
      /* fenced_early */ {stays,    stays,   heard,     stays, stays,     crashed,  stays,        stays},
      /* crashed      */ {stays,    stays,   unleased,  stays, stays,     stays,    stays,        stays},
      /* stopped      */ {stays,    stays,   stays,     stays, stays,     stays,    stays,        stays},
  };
  // clang-format on
  return transitions[std::to_underlying(stage)][std::to_underlying(cause)].value_or(stage);
}

inline constexpr MonoTime no_sign{INT64_MIN};

// After a failover. The result has the unit of the session.
constexpr std::int64_t longest_first_lease(std::int64_t session) { return (max_reconnect_sessions + 1) * session; }

struct BrokerLife {
  BrokerEpoch epoch{-1};
  Stage stage = Stage::unleased;       // only BrokerLives changes it
  MonoTime last_contact{};             // of the last heartbeat, or else of the failover
  MonoTime contested_at = no_sign;     // when another process last tried to register with this id
  Offset metadata_offset = no_offset;  // the highest offset that the broker has reported; never decreases (KIP-631)
  Offset shutdown_offset = no_offset;  // of the last record of its controlled shutdown, while that is in progress
  std::uint64_t ignored_heartbeats = 0;

  // While it is late (node/brokers/late_brokers.h).
  struct Probes {
    std::optional<Endpoint> last;
    MonoTime answered_at = no_sign;
    std::uint32_t unanswered = 0;  // rounds; each of them moves on to another listener or address
    bool is_unanswered = false;
  } probes{};

  // After evidence of a crash (node/fence_crashed.h).
  struct Crash {
    CrashEvidence::Kind kind;
    MonoTime at;
    bool replaceable = false;  // a new process with the same log directories need not wait for the lease
  };
  std::optional<CrashSuspect> suspect{};  // the decision is under way
  std::optional<Crash> crash{};           // the decision was a fence, or would have been in the mode `observe`
  bool fenced_by_mistake = false;         // so only the lease may fence this process again

  // Whether it applies new metadata (node/brokers/stalled_brokers.h). This leads to a warning, and never to a fence.
  struct Progress {
    Offset offset = no_offset;
    MonoTime heard_at{};
    std::int64_t standing_ns = 0;  // for this long, its heartbeats have named `offset` although the log has more
    bool is_stalled = false;
  } progress{};

  bool is_late() const { return stage == Stage::late || stage == Stage::fetching || stage == Stage::overdue; }
  bool has_session() const { return is_late() || stage == Stage::heard; }
  bool has_lease() const { return has_session() || stage == Stage::fenced_early; }
  bool is_fenced_early() const { return stage == Stage::fenced_early || stage == Stage::crashed; }
  bool in_controlled_shutdown() const { return shutdown_offset != no_offset; }
};

// What the controller knows when a broker's lease has run out.
struct Expiry {
  MonoTime now;
  MonoTime activated_at;
  std::int64_t session_ns = 0;
  MonoTime session_began;  // since then, the controller has been able to listen for one session
  MonoTime fetched_at = no_sign;
  bool may_have_missed_change = false;  // of its role in a partition (invariant L15)
};

struct LeaseVerdict {
  enum class Action : std::uint8_t { none, extend, fence };
  Action action = Action::none;
  MonoTime until{};      // the end of an extended lease
  std::string reason{};  // why a late broker is fenced
};

// A broker cannot be told who leads. It asks the controllers at random, also a dead one, and its JVM keeps the old
// address of a restarted pod for 30 s. So a healthy broker can be much later than its first lease after a failover
// allows. Within longest_first_lease(), two other signs of life therefore count like a heartbeat (invariant L13):
//   - a fetch of metadata, because a broker looks for the leader separately for its fetches and its heartbeats;
//   - its answer to a probe, unless it may have missed a change of its role, for which writes would wait.
// Neither names an incarnation, so they prove nothing once a second process has the broker's id. An open watch
// connection is no sign of life, because a frozen JVM and a proxy also keep it open.
LeaseVerdict judge_expiry(const BrokerLife& life, const Expiry& expiry);

}  // namespace hayward::core
