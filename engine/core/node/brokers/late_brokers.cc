// See late_brokers.h.
#include "engine/core/node/brokers/late_brokers.h"

#include <algorithm>
#include <cstddef>
#include <string>

#include "engine/base/counted.h"
#include "engine/core/image/sorted_search.h"
#include "engine/core/node/node_state.h"

namespace hayward::core {
namespace {

// A broker closes an idle line, and a lost packet can end one. A new line is open within this time.
constexpr std::int64_t renewal_ns = ms_to_ns(3000);

std::int64_t longest_wait_ns(const NodeState& node) {
  return (max_reconnect_sessions + 1) * ms_to_ns(node.config.broker_session_timeout_ms);
}

// A Java leader tells no addresses, so the first leader after a migration has no lines. But if this node has just
// restarted beside a working leader, a silent broker is far more likely to have its old address than to be dead. That
// is not so after a restart of the whole quorum, because the same power cut may have ended brokers.
bool is_in_rolling_restart(const NodeState& node, MonoTime now) {
  return node.has_fetched && now - node.started < longest_wait_ns(node) &&
         node.brokers.watch.mode() != CrashDetection::off;
}

bool has_living_line(const BrokerWatch& watch, NodeId id, MonoTime now) {
  const LineNews::State line = watch.line_of(id);
  return line == LineNews::State::open || (line != LineNews::State::none && now - watch.line_ended_at(id) < renewal_ns);
}

// A broker looks for the leader twice, and its fetches often find it long before its heartbeats do.
bool holds_up_partition(const NodeState& node, NodeId id) {
  const raft::Leader* leader = node.raft.quorum.leading();
  const AwaitedBrokers& awaited = node.brokers.states.awaited();
  const auto has_old_metadata = [&](NodeId broker) {
    return awaited.has(broker) && (leader == nullptr || !leader->last_fetch_of(broker));
  };
  const auto can_serve = [&](NodeId other) {
    return node.image.cluster().is_active(other) && !contains_sorted(node.brokers.work.ineligible(), other) &&
           !has_old_metadata(other);
  };
  return has_old_metadata(id) && awaited.holds_up_partition(id, can_serve);
}

}  // namespace

AwaitedBrokers* awaited_brokers_for_elections(NodeState& node) {
  AwaitedBrokers& awaited = node.brokers.states.awaited();
  return !awaited.empty() && (node.has_fetched || node.brokers.watch.has_lines()) ? &awaited : nullptr;
}

bool LateBrokers::is_worth_waiting_for(const NodeState& node, BrokerIncarnation broker, MonoTime now) const {
  const BrokerStates& states = node.brokers.states;
  const BrokerState state = states.of(broker);
  const std::int64_t session_ns = ms_to_ns(node.config.broker_session_timeout_ms);
  if (!state.leased || !states.awaited().has(broker.id) || state.fenced_early()) return false;
  if (now - states.activated_at() >= longest_wait_ns(node)) return false;
  if (node.brokers.watch.line_of(broker.id) != LineNews::State::none)
    return has_living_line(node.brokers.watch, broker.id, now);
  return !has_seen_restart_ && (now + -session_ns < states.first_heartbeat_at() || is_in_rolling_restart(node, now));
}

LeasesExpired LateBrokers::review(NodeState& node, const LeasesExpired& expired, MonoTime now, Effects& out) {
  LeasesExpired rest{expired.controller_epoch, {}};
  if (expired.controller_epoch != node.raft.quorum.epoch()) return rest;
  const MonoTime activated_at = node.brokers.states.activated_at();
  const std::int64_t session_ns = ms_to_ns(node.config.broker_session_timeout_ms);
  // The lease grows in small steps, because the reason to wait can end at any time.
  const std::int64_t extra_ns = (now - activated_at) - session_ns + session_ns / 16;
  std::size_t new_ones = 0;
  NodeId example = no_node;
  for (const BrokerIncarnation& broker : expired.brokers) {
    if (!is_worth_waiting_for(node, broker, now)) {
      rest.brokers.push_back(broker);
      continue;
    }
    if (holds_up_partition(node, broker.id)) {
      out.push_back(
          LogLine{LogLevel::warn, "broker " + std::to_string(broker.id.value) +
                                      " has not found this controller, and one of its partitions has changed and "
                                      "waits for it; its session ends now"});
      rest.brokers.push_back(broker);
      continue;
    }
    out.push_back(GrantLease{broker, no_offset, activated_at, extra_ns});
    if (!node.brokers.states.awaited().is_overdue(broker.id) && new_ones++ == 0) example = broker.id;
    node.brokers.states.awaited().note_overdue(broker.id);
  }
  if (new_ones > 0) {
    const std::string who = "broker " + std::to_string(example.value) +
                            (new_ones > 1 ? " and " + counted(new_ones - 1, "other broker") + " have" : " has");
    out.push_back(LogLine{LogLevel::warn, who + " not found this controller yet; the first heartbeat may take up to " +
                                              std::to_string(longest_wait_ns(node) / ms_to_ns(1000)) +
                                              " s after a failover"});
  }
  return rest;
}

bool LateBrokers::is_replaced_by(const messages::BrokerRegistrationRequest& request, const NodeState& node) {
  const BrokerRegistration* old = node.image.cluster().broker(request.broker_id);
  if (request.cluster_id != node.config.cluster_id || old == nullptr || old->incarnation_id == request.incarnation_id ||
      !node.brokers.states.awaited().is_overdue(old->id))
    return false;
  replaced_.insert({old->id, old->epoch});
  return true;
}

LeasesExpired LateBrokers::take_given_up(const NodeState& node, MonoTime now, Effects& out) {
  LeasesExpired given_up{node.raft.quorum.epoch(), {}};
  if (replaced_.empty()) return given_up;
  const auto is_overdue = [&](const BrokerIncarnation& broker) {
    return node.brokers.states.awaited().is_overdue(broker.id);
  };
  has_seen_restart_ = has_seen_restart_ || std::ranges::any_of(replaced_, is_overdue);
  for (const auto& [id, registration] : node.image.cluster().brokers()) {
    const BrokerIncarnation broker{id, registration.epoch};
    if (!is_overdue(broker)) continue;
    const bool has_line = has_living_line(node.brokers.watch, id, now);
    if (!replaced_.contains(broker) && (has_line || !has_seen_restart_)) continue;
    given_up.brokers.push_back(broker);
    out.push_back(DropLease{id});
  }
  replaced_.clear();
  return given_up;
}

}  // namespace hayward::core
