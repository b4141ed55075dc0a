// See broker_watch.h.
#include "engine/core/control/brokers/broker_watch.h"

#include <algorithm>
#include <vector>

#include "engine/core/effect.h"
#include "engine/core/image/cluster.h"

namespace hayward::core {
namespace {

using Kind = ConnectionNews::Kind;
using State = WatchNews::State;

// An outage does not reach all brokers at the same moment. After this time, those behind it are no longer witnesses.
constexpr std::int64_t settle_ns = ms_to_ns(50);
// A living broker fetches twice a second.
constexpr std::int64_t without_requests_ns = ms_to_ns(1000);
// The connections of one process end together, but a FIN can be late.
constexpr std::int64_t ending_together_ns = ms_to_ns(500);
// The voter of a combined node ends first, because the kernel frees a JVM's memory before it closes its connections.
constexpr std::int64_t ending_with_leader_ns = ms_to_ns(5000);
constexpr std::size_t max_links = 8;
constexpr int failures_without_contact = 3;

std::vector<std::uint16_t> ports_of(const BrokerRegistration& broker) {
  std::vector<std::uint16_t> ports;
  for (const Endpoint& endpoint : broker.endpoints) {
    if (endpoint.port != 0) ports.push_back(endpoint.port);
  }
  return ports;
}

// A broker that has not found this controller yet has no connection and sends no request, although it may be healthy.
// So the watch connection alone must prove more: a full backlog also leaves an attempt unanswered, and so does a lost
// packet.
bool is_enough_without_contact(const WatchNews& news) {
  return news.state == State::closed ? news.was_refused : news.failures >= failures_without_contact;
}

}  // namespace

bool BrokerWatch::Known::is_connected() const { return std::ranges::any_of(links, &Link::is_newest); }

const BrokerWatch::Link* BrokerWatch::Known::last(Kind kind) const {
  const auto is_of_kind = [kind](const Link& link) { return link.opened.kind == kind; };
  const auto found = std::find_if(links.rbegin(), links.rend(), is_of_kind);
  return found == links.rend() ? nullptr : &*found;
}

// The voter of a combined node fetches from the broker's address too, with the scale of the heartbeats. So any
// connection for fetches can be the proof, and not only the newest.
void BrokerWatch::Known::compare_scales() {
  for (Link& heartbeats : links) {
    if (heartbeats.opened.kind != Kind::heartbeats) continue;
    heartbeats.proven_scale = no_window_scale;
    for (const Link& link : links) {
      const ConnectionNews& other = link.opened;
      if (other.kind == Kind::fetches && other.address == heartbeats.opened.address &&
          other.window_scale < heartbeats.opened.window_scale)
        heartbeats.proven_scale = other.window_scale;
    }
  }
}

const BrokerWatch::Known* BrokerWatch::find(NodeId id) const {
  const auto found = brokers_.find(id);
  return found == brokers_.end() ? nullptr : &found->second;
}

// --- which watch connections are wanted

void BrokerWatch::follow_all(CrashDetection mode, Effects& out) {
  mode_ = mode;
  std::set<NodeId> ids;
  for (const auto& [id, known] : brokers_) ids.insert(id);
  for (const auto& [id, registration] : cluster_.brokers()) ids.insert(id);
  for (const NodeId id : ids) follow(id, out);
}

void BrokerWatch::follow(NodeId id, Effects& out) {
  const BrokerRegistration* broker = cluster_.broker(id);
  Known& known = brokers_[id];
  // A client that only sends heartbeats is a tool, and its registered ports mean nothing.
  const Link* heartbeats = known.last(Kind::heartbeats);
  if (broker != nullptr && heartbeats != nullptr && heartbeats->opened.broker.epoch == broker->epoch &&
      known.last(Kind::fetches) != nullptr) {
    known.address_epoch = broker->epoch;
    known.address = heartbeats->opened.address;
    known.proven_scale = heartbeats->proven_scale;
  }
  const bool is_wanted = broker != nullptr && !broker->fenced && mode_ != CrashDetection::off;
  std::optional<WatchBroker> watch;
  if (is_wanted && known.address_epoch == broker->epoch)
    watch = WatchBroker{{id, broker->epoch}, known.address, ports_of(*broker), counts_silence()};
  if (!is_wanted || (watch && known.proven_scale != no_window_scale)) without_address_.erase(id);
  else if (without_address_.insert(id).second) ++addresses_missed_;
  if (watch != known.watch) {
    out.push_back(watch.value_or(WatchBroker{.broker = {id, BrokerEpoch{-1}}}));
    set_news(known, {});
    known.watch = std::move(watch);
    known.is_settled = false;
  }
  if (broker == nullptr && known.links.empty()) brokers_.erase(id);
}

void BrokerWatch::learn_address(BrokerIncarnation broker, const ClientAddress& address, WindowScale proven_scale,
                                Effects& out) {
  const BrokerRegistration* registration = cluster_.broker(broker.id);
  if (registration == nullptr || registration->epoch != broker.epoch) return;
  Known& known = brokers_[broker.id];
  known.address_epoch = broker.epoch;
  known.address = address;
  known.proven_scale = proven_scale;
  follow(broker.id, out);
}

void BrokerWatch::note_end_of_leader(NodeId leader, MonoTime now) {
  if (const auto found = brokers_.find(leader); found != brokers_.end()) found->second.leader_ended_at = now;
}

void BrokerWatch::activate() {
  for (auto& [id, known] : brokers_) known.is_settled = known.has_doubted = false;
}

// --- news

void BrokerWatch::note(const ConnectionNews& news, MonoTime now, Effects& out) {
  const NodeId id = news.broker.id;
  const BrokerRegistration* broker = cluster_.broker(id);
  if (news.kind == Kind::heartbeats && broker != nullptr && news.broker.epoch < broker->epoch) return;
  if (news.kind == Kind::heartbeats || news.kind == Kind::fetches) open(brokers_[id], news, now);
  else close(brokers_[id], news, now);
  follow(id, out);
}

void BrokerWatch::open(Known& known, const ConnectionNews& news, MonoTime now) {
  if (!known.is_connected()) known.connected_at = now;
  forget(known, news.connection);
  for (Link& link : known.links) link.is_newest = link.is_newest && link.opened.kind != news.kind;
  // At most two links are the newest of their kind.
  if (known.links.size() == max_links)
    forget(known, std::ranges::find(known.links, false, &Link::is_newest)->opened.connection);
  known.links.push_back({news, now});
  known.compare_scales();  // not when a link closes, because the proof must outlast the broker
  if (news.kind == Kind::heartbeats) ++heartbeat_connections_;
  known.is_settled = false;
}

void BrokerWatch::forget(Known& known, ConnectionId connection) {
  const auto is_same = [connection](const Link& link) { return link.opened.connection == connection; };
  const auto found = std::ranges::find_if(known.links, is_same);
  if (found == known.links.end()) return;
  if (found->opened.kind == Kind::heartbeats) --heartbeat_connections_;
  known.links.erase(found);
}

void BrokerWatch::close(Known& known, const ConnectionNews& news, MonoTime now) {
  const bool was_connected = known.is_connected();
  forget(known, news.connection);
  if (was_connected && !known.is_connected()) known.gone_at = now;
}

bool BrokerWatch::note(const WatchNews& news, MonoTime now) {
  const auto found = brokers_.find(news.broker.id);
  if (found == brokers_.end()) return false;
  Known& known = found->second;
  if (!known.watch || known.watch->broker != news.broker) return false;
  // A container's address vanishes soon after its process, often before an election has ended. So a refusal counts
  // for as long as this end of the watch connection does, also if this voter has got it as a standby.
  const bool was_refused = news.was_refused || (known.news.was_refused && known.news.ended_at == news.ended_at);
  set_news(known, news);
  known.news.was_refused = was_refused;
  if (news.state == State::open) {
    known.watch_opened_at = now;
    known.is_settled = known.has_doubted = false;
  }
  return true;
}

void BrokerWatch::set_news(Known& known, const WatchNews& news) {
  if (known.watch && news.port != known.news.port) {
    const auto old = watched_endpoints_.find({known.watch->address, known.news.port});
    if (old != watched_endpoints_.end() && --old->second == 0) watched_endpoints_.erase(old);
    if (news.port != 0) ++watched_endpoints_[{known.watch->address, news.port}];
  }
  known.news = news;
}

// --- what is known

// Behind NAT or a proxy, the heartbeats of several brokers come from one address. If their ports are equal, too, the
// watch connections reach the same process, and say nothing about any one of them.
WatchNews::State BrokerWatch::state_of(NodeId id) const {
  const Known* known = find(id);
  if (known == nullptr || !known->watch || known->news.state == State::none) return State::none;
  return watched_endpoints_.at({known->watch->address, known->news.port}) > 1 ? State::none : known->news.state;
}

MissingProof BrokerWatch::missing_proof(NodeId id) const {
  const Known& known = brokers_.at(id);
  if (known.proven_scale == no_window_scale) return MissingProof::of_connections;
  return known.news.window_scale == known.proven_scale ? MissingProof::none : MissingProof::of_port;
}

bool BrokerWatch::has_address(BrokerIncarnation broker) const {
  const Known* known = find(broker.id);
  return known != nullptr && known->address_epoch == broker.epoch;
}

// Proxies that stop together do not come back at the same moment, so a broker that is merely back proves nothing. It
// must have kept its connection for heartbeats all the time. After a failover, it can only have kept its watch
// connection.
bool BrokerWatch::was_spared(NodeId id, const CrashEvidence& evidence) const {
  const Known* known = find(id);
  if (known == nullptr || known->links.empty() || known->links.front().since > evidence.tried_at) return false;
  const Link* heartbeats = known->last(Kind::heartbeats);
  if (heartbeats != nullptr && heartbeats->is_newest && heartbeats->since <= evidence.since) return true;
  return state_of(id) == State::open && known->watch_opened_at <= evidence.since;
}

// --- evidence

// A proxy before the port alone may have Kafka's buffer size, and so its scale. But it cannot end the broker's own
// connections. If the broker has none to this controller, only the end of its node's voter can take their place.
std::string_view BrokerWatch::doubt_about_end(NodeId id) const {
  if (missing_proof(id) != MissingProof::none) return "its connections may end in a proxy";
  const Known& known = brokers_.at(id);
  const MonoTime ended_at = known.news.ended_at;
  if (known.connected_at <= ended_at && known.gone_at >= ended_at + -ending_together_ns) return "";
  if (known.leader_ended_at >= ended_at + -ending_with_leader_ns) return "";
  return "it had no connection to this controller, so a proxy may have closed the port";
}

std::optional<CrashEvidence> BrokerWatch::evidence_of_watch(NodeId id, bool is_awaited, MonoTime now) const {
  const Known* known = find(id);
  if (known == nullptr || !known->watch) return std::nullopt;
  const WatchNews& news = known->news;
  if (news.failures == 0 || now - news.ended_at < settle_ns) return std::nullopt;
  if (is_awaited && !is_enough_without_contact(news)) return std::nullopt;
  const bool is_silent = news.state == State::silent && counts_silence();
  const CrashEvidence evidence{
      .broker = news.broker,
      .kind = is_silent ? CrashEvidence::Kind::silent : CrashEvidence::Kind::closed,
      .since = news.ended_at,
      .tried_at = news.tried_at,
      .quiet_from = is_silent ? now + -without_requests_ns : std::max(news.ended_at, known->gone_at),
      .address = known->watch->address,
      .port = news.port,
      .doubt = is_silent ? "" : doubt_about_end(id)};
  return still_holds(evidence) ? std::optional(evidence) : std::nullopt;
}

bool BrokerWatch::still_holds(const CrashEvidence& evidence) const {
  const NodeId id = evidence.broker.id;
  const Known* known = find(id);
  if (known == nullptr || !known->watch || known->watch->broker != evidence.broker || known->is_settled) return false;
  if (evidence.kind == CrashEvidence::Kind::silent) return state_of(id) == State::silent;
  return state_of(id) == State::closed && !known->is_connected();
}

void BrokerWatch::settle(NodeId id) { brokers_.at(id).is_settled = true; }

bool BrokerWatch::take_first_doubt(NodeId id) { return !std::exchange(brokers_.at(id).has_doubted, true); }

}  // namespace hayward::core
