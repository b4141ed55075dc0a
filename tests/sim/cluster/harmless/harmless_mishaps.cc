// See harmless_world.h. This file makes the mishaps. Each function also plans the end of its mishap, and notes what the
// mishap may excuse.
#include <algorithm>
#include <utility>

#include "tests/sim/cluster/harmless/harmless_world.h"
#include "tests/sim/cluster/harmless/requests.h"
#include "tests/sim/cluster/names.h"

namespace hayward::sim {
namespace {

std::string for_ms(std::int64_t length_ms) { return " for " + std::to_string(length_ms) + " ms"; }

}  // namespace

void HarmlessWorld::begin(Mishap mishap) {
  switch (mishap) {
    case Mishap::broken_links: return break_links();
    case Mishap::slow_network: return slow_down_network();
    case Mishap::firewall_before_brokers: return refuse_before_brokers();
    case Mishap::firewall_before_controllers: return refuse_before_controllers();
    case Mishap::proxies_before_brokers: return restart_proxies();
    case Mishap::idle_connections: return close_idle_connections();
    case Mishap::stray_controller: return stop_or_start_stray();
    case Mishap::old_client: return send_as_old_client();
    case Mishap::leftover_connection: return leave_connection();
    case Mishap::disk_hiccup: return begin_disk_hiccup();
    case Mishap::controller_pause: return pause_controller();
    case Mishap::broker_pause: return pause_brokers();
    case Mishap::controller_restart: return restart_controller();
    case Mishap::broker_restart: return restart_broker();
    case Mishap::largest_reads: return read_everything();
    case Mishap::count_: return;
  }
}

void HarmlessWorld::happens(Mishap mishap, const std::string& details) {
  story_.count(name(mishap));
  story_.tell("MISHAP: " + std::string(name(mishap)) + ": " + details);
}

void HarmlessWorld::end_after(std::int64_t length_ms, std::function<void()> repair) {
  mishaps_end_ns_ = std::max(mishaps_end_ns_, clock_.now_ns() + length_ms * ms);
  plan(length_ms, std::move(repair));
}

// Of the fetch timeout of 2 s, a waiting fetch uses up to 500 ms. If mishaps overlap, a new connection may also lose
// its first packet, which costs another second.
std::int64_t HarmlessWorld::length_for_quorum_ms() {
  if (prng_.chance(1, 2)) return pick(1, Excuses::long_silence_ms - 1);
  return pick(Excuses::long_silence_ms, has_one_mishap_ ? 1300 : 350);
}

// Of the session of 9 s, the interval between two heartbeats uses 2 s, and a request without a response another 2 s.
std::int64_t HarmlessWorld::length_for_brokers_ms() { return prng_.chance(1, 2) ? pick(1, 300) : pick(300, 3000); }

Machine& HarmlessWorld::any_voter() {
  return *machines_[prng_.chance(1, 2) ? static_cast<std::size_t>(leader_.leader.value - 1)
                                       : prng_.below(machines_.size())];
}

// At least one broker, and perhaps all of them.
std::vector<BrokerHost*> HarmlessWorld::some_brokers() {
  std::vector<BrokerHost*> chosen;
  chosen.reserve(brokers_.size());
  for (const auto& broker : brokers_) chosen.push_back(broker.get());
  const std::size_t count = 1 + prng_.below(prng_.chance(1, 3) ? 2 : chosen.size());
  while (chosen.size() > count) chosen.erase(chosen.begin() + pick(0, std::ssize(chosen) - 1));
  return chosen;
}

// --- the network

// Breaks all links of one controller, the links between controllers and some brokers, or any single directions.
void HarmlessWorld::break_links() {
  std::vector<Host> hosts(setting_.voters.begin(), setting_.voters.end());
  for (const BrokerHost* broker : some_brokers()) hosts.push_back(broker->host());
  const std::uint64_t shape = prng_.below(3);
  const Id alone = any_voter().id();
  const std::int64_t length_ms = shape == 1 ? length_for_brokers_ms() : length_for_quorum_ms();
  std::set<std::pair<Id, Id>> between_voters;
  std::string details;
  for (const Host from : hosts) {
    for (const Host to : hosts) {
      if (from == to || (!is_voter(from) && !is_voter(to))) continue;
      const bool breaks = shape == 0   ? from == alone || to == alone
                          : shape == 1 ? is_voter(from) != is_voter(to)
                                       : prng_.chance(1, 3);
      if (!breaks) continue;
      network_.cut(from, to);
      end_after(length_ms, [this, from, to] { network_.heal(from, to); });
      if (is_voter(from) && is_voter(to)) between_voters.insert({{from, to}, {to, from}});
      details += std::to_string(from) + ">" + std::to_string(to) + " ";
    }
  }
  for (const auto& pair : between_voters) {
    judge_.excuses.links[pair].silent_ms += length_ms;
    judge_.excuses.links[pair].broken = true;
  }
  happens(Mishap::broken_links, "hosts " + details + "are cut" + for_ms(length_ms));
}

void HarmlessWorld::slow_down_network() {
  const std::int64_t latency_ms = pick(1, 50);
  const std::int64_t usual_ns = std::exchange(network_.max_latency_ns, latency_ms * ms);
  end_after(length_for_brokers_ms(), [this, usual_ns] { network_.max_latency_ns = usual_ns; });
  for (const Id follower : setting_.voters) {
    for (const Id leader : setting_.voters) judge_.excuses.links[{follower, leader}].silent_ms += 2 * latency_ms;
  }
  happens(Mishap::slow_network, "up to " + std::to_string(latency_ms) + " ms in each direction");
}

void HarmlessWorld::refuse(Host from, Host to, std::int64_t length_ms) {
  network_.refuse(from, to);
  end_after(length_ms, [this, from, to] { network_.admit(from, to); });
}

// The firewall reaches the brokers within some milliseconds. It may let their own new connections pass. Some firewalls
// end an old connection only at its next packet.
void HarmlessWorld::refuse_before_brokers() {
  const std::int64_t length_ms = length_for_brokers_ms();
  const std::int64_t spread_ms = prng_.chance(1, 2) ? 0 : 20;
  const std::int64_t most_until_reset_ms = prng_.chance(2, 3) ? 0 : std::min<std::int64_t>(length_ms, 500);
  const bool both_ways = prng_.chance(3, 4);
  std::string details;
  for (const BrokerHost* broker : some_brokers()) {
    details += " " + std::to_string(broker->broker().id().value);
    const std::int64_t until_reset_ms = pick(0, most_until_reset_ms);
    end_after(pick(0, spread_ms), [this, host = broker->host(), length_ms, until_reset_ms, both_ways] {
      for (const Id id : setting_.voters) {
        const auto voter = static_cast<Host>(id);
        refuse(voter, host, length_ms);
        if (both_ways) refuse(host, voter, length_ms);
        end_after(until_reset_ms, [this, voter, host] { network_.reset(voter, host); });
      }
    });
  }
  happens(Mishap::firewall_before_brokers, "brokers" + details + for_ms(length_ms) + (both_ways ? ", both ways" : "") +
                                               (most_until_reset_ms > 0 ? ", with late resets" : ""));
}

// The firewall stands before one controller or all of them, and stops all their peers or only some.
void HarmlessWorld::refuse_before_controllers() {
  // After several refusals, Java's controller waits up to 600 ms before it connects again.
  const std::int64_t length_ms = std::min<std::int64_t>(length_for_quorum_ms(), 900);
  const Id only = prng_.chance(3, 4) ? any_voter().id() : 0;
  const bool stops_all = prng_.chance(1, 2);
  std::vector<Host> peers(setting_.voters.begin(), setting_.voters.end());
  for (const auto& broker : brokers_) peers.push_back(broker->host());
  std::string details;
  for (const Id voter : setting_.voters) {
    for (const Host peer : peers) {
      if ((only != 0 && voter != only) || peer == voter || (!stops_all && prng_.chance(1, 2))) continue;
      refuse(peer, static_cast<Host>(voter), length_ms);
      network_.reset(peer, static_cast<Host>(voter));
      details += std::to_string(peer) + ">" + std::to_string(voter) + " ";
      if (!is_voter(peer)) continue;
      judge_.excuses.links[{peer, voter}].refused_ms = length_ms;
      judge_.excuses.links[{peer, voter}].reset = judge_.excuses.links[{voter, peer}].reset = true;
    }
  }
  happens(Mishap::firewall_before_controllers, "hosts " + details + "are refused" + for_ms(length_ms));
}

// Each of these proxies looks like a crash of its broker, but no broker is left as a witness. Together with another
// mishap, some brokers would come back long before the others.
void HarmlessWorld::restart_proxies() {
  if (!has_one_mishap_) return;
  const std::int64_t length_ms = length_for_brokers_ms();
  const std::int64_t spread_ms = length_ms > 300 ? 1000 : 0;  // slow proxies do not come back together
  for (const auto& broker : brokers_) {
    const std::int64_t until_ms = clock_.now_ns() / ms + 20 + length_ms + pick(0, spread_ms);
    end_after(pick(0, 20), [this, &host = *broker, until_ms] {
      host.set_front(BrokerHost::Front::stopped_proxy);
      host.broker().be_silent(until_ms);
      end_after(until_ms - clock_.now_ns() / ms, [&host] { host.set_front(BrokerHost::Front::nothing); });
    });
  }
  happens(Mishap::proxies_before_brokers, "all" + for_ms(length_ms));
}

// A broker closes an idle connection with FIN after connections.max.idle.ms. If the next one fails at the same moment,
// that is a crash as far as anyone can tell.
void HarmlessWorld::close_idle_connections() {
  if (!has_one_mishap_) return;
  for (const BrokerHost* broker : some_brokers()) network_.close_unaccepted(broker->host());
  happens(Mishap::idle_connections, "of some brokers");
}

// --- nodes and clients that do not belong here

void HarmlessWorld::stop_or_start_stray() {
  if (!stray_) return;
  happens(Mishap::stray_controller, stray_->exists() ? "it stops" : "it starts");
  if (stray_->exists()) stray_->stop();
  else stray_->start({});
}

void HarmlessWorld::hold_connection(Id controller, const Buffer& frame, std::int64_t length_ms) {
  users_.send(++last_connection_, frame, static_cast<Host>(controller));
  plan(length_ms, [this, connection = last_connection_] { users_.close(connection); });
}

// Most old clients send one request, and go away soon.
void HarmlessWorld::send_as_old_client() {
  const ModelBroker& living = any_broker().broker();
  const Id to = any_voter().id();
  if (prng_.chance(1, 3)) {
    const NodeId voter = any_voter().config().node_id;
    hold_connection(to, outdated_request(living.id(), living.epoch(), voter, leader_, prng_), pick(1, 1000));
    return happens(Mishap::old_client, "a request with an outdated epoch to " + text(to));
  }
  constexpr NodeId unknown{999};
  const NodeId sender = prng_.chance(2, 3) ? retired_->broker().id() : prng_.chance(1, 2) ? living.id() : unknown;
  const Buffer fetch = fetch_from_anywhere(sender, leader_, prng_);
  const std::int64_t times = prng_.chance(3, 4) ? 1 : pick(2, 6);
  constexpr std::int64_t between_ms = 500;
  for (std::int64_t i = 0; i < times; ++i)
    end_after(i * between_ms, [this, to, fetch] { hold_connection(to, fetch, pick(1, 1000)); });
  // The alarm may last 10 s. Other mishaps can delay the last request.
  if (times > 1) judge_.excuses.client_ahead_until_ns = clock_.now_ns() + (times * between_ms + 11'000) * ms;
  happens(Mishap::old_client,
          std::to_string(times) + " times a Fetch as broker " + std::to_string(sender.value) + " to " + text(to));
}

// A proxy keeps an old connection of a broker open. It closes the connection at any time, also in a later episode.
void HarmlessWorld::leave_connection() {
  const NodeId broker = any_broker().broker().id();
  const Id to = any_voter().id();
  const std::int64_t length_ms = prng_.chance(1, 2) ? pick(1, 1000) : pick(1000, 30'000);
  hold_connection(to, ordinary_fetch(broker, leader_), length_ms);
  happens(Mishap::leftover_connection,
          "of broker " + std::to_string(broker.value) + " at " + text(to) + for_ms(length_ms));
}

void HarmlessWorld::read_everything() {
  const Id to = any_voter().id();
  std::vector<Buffer> reads = largest_reads(topics_);
  if (prng_.chance(1, 2)) ask(to, std::move(reads));
  else
    for (Buffer& read : reads) ask(to, {std::move(read)});
  // Short steps also delay a probe. This alone is too little for an excuse.
  for (const Id other : setting_.voters) judge_.excuses.links[{other, to}].silent_ms += Excuses::long_silence_ms / 2;
  happens(Mishap::largest_reads, "at " + text(to));
}

// --- disks and processes

// Usually the disks share their storage, so they all hang, and return at about the same time.
void HarmlessWorld::begin_disk_hiccup() {
  const std::int64_t length_ms = has_one_mishap_ ? pick(50, 1300) : length_for_quorum_ms();
  const Machine* only = prng_.chance(1, 3) ? &any_voter() : nullptr;
  for (const auto& voter : machines_) {
    if (only == nullptr || only == voter.get()) stall_syncs(*voter, clock_.now_ns() + (length_ms + pick(0, 50)) * ms);
  }
  happens(Mishap::disk_hiccup,
          "no sync ends at " + (only != nullptr ? text(only->id()) : "any voter") + for_ms(length_ms));
}

void HarmlessWorld::stall_syncs(Machine& machine, std::int64_t until_ns) {
  const std::int64_t rest_ns = until_ns - clock_.now_ns();
  if (machine.exists()) {
    machine.port().faults().sync_stall_ppm = rest_ns > 0 ? 1'000'000 : 0;
    machine.port().faults().stall_ns = rest_ns;
  }
  if (rest_ns > 0) end_after(10, [this, &machine, until_ns] { stall_syncs(machine, until_ns); });
}

// Pauses the whole process, or one of its shards.
void HarmlessWorld::pause_controller() {
  Machine& machine = any_voter();
  if (!machine.serves()) return;
  const std::int64_t length_ms = length_for_quorum_ms();
  const bool whole = prng_.chance(1, 2);
  const auto shard = static_cast<std::uint16_t>(prng_.below(machine.shards()));
  if (whole) machine.pause_until(clock_.now_ns() + length_ms * ms);
  else machine.pause_shard(shard, clock_.now_ns() + length_ms * ms);
  end_after(length_ms, [] {});
  for (const Id other : setting_.voters) {
    if (whole || shard == 0) judge_.excuses.links[{other, machine.id()}].silent_ms += length_ms;
  }
  happens(Mishap::controller_pause,
          (whole ? "" : "shard " + std::to_string(shard) + " of ") + text(machine.id()) + for_ms(length_ms));
}

void HarmlessWorld::pause_brokers() {
  const std::int64_t length_ms = length_for_brokers_ms();
  std::string details;
  for (BrokerHost* host : some_brokers()) {
    host->broker().be_silent(clock_.now_ns() / ms + length_ms);
    details += " " + std::to_string(host->broker().id().value);
  }
  end_after(length_ms, [] {});
  happens(Mishap::broker_pause, "brokers" + details + for_ms(length_ms));
}

void HarmlessWorld::restart_controller() {
  Machine& machine = any_voter();
  judge_.excuses.restarted_controller = machine.id();
  happens(Mishap::controller_restart, text(machine.id()));
  machine.stop();
  is_stopping_ = true;
}

void HarmlessWorld::restart_broker() {
  ModelBroker& broker = any_broker().broker();
  judge_.excuses.restarted_broker = broker.id();
  happens(Mishap::broker_restart, "broker " + std::to_string(broker.id().value));
  broker.begin_shutdown(clock_.now_ns() / ms);
}

}  // namespace hayward::sim
