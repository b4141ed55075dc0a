#include "tests/sim/cluster/machine.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "engine/core/node/own_incarnation.h"
#include "engine/core/node/requests/served_apis.h"
#include "log/formats/flush_mark.h"
#include "log/io/names.h"
#include "log/store/format_directory.h"
#include "tests/sim/cluster/names.h"

namespace hayward::sim {
namespace {

constexpr std::string_view directory = "/m";

// Controller N has the name host-N.
class HostNames final : public net::Resolver {
 public:
  void resolve(const std::string& host, std::uint16_t port, Done done) override {
    if (!host.starts_with(host_prefix)) return done({});
    const auto number = static_cast<Host>(std::stoi(host.substr(host_prefix.size())));
    const sockaddr_in place = SimNetwork::address(number, port);
    net::Addresses addresses(1);
    std::memcpy(&addresses[0].storage, &place, sizeof place);
    addresses[0].length = sizeof place;
    done(addresses);
  }
};

// Simulated work takes no time. This lets time pass between two steps of a job, so that other things can happen there.
void delay_next_step(const Time& now, Prng& prng, core::Effects& effects) {
  for (core::Effect& effect : effects) {
    auto* timer = std::get_if<core::ArmTimer>(&effect);
    if (timer == nullptr || timer->at > now.mono) continue;
    timer->at = now.mono + static_cast<std::int64_t>(prng.below(prng.chance(1, 50) ? 50'000'000 : 2'000'000));
  }
}

}  // namespace

Machine::Machine(SimClock& clock, SimNetwork& network, core::NodeConfig config, log::LogOptions logs,
                 std::uint16_t shards, std::uint64_t seed, MachineWatch& watch)
    : clock_(clock),
      network_(network),
      config_(std::move(config)),
      log_options_(std::move(logs)),
      shard_count_(shards),
      watch_(&watch),
      prng_(seed),
      disk_(prng_.next()),
      resolver_(std::make_unique<HostNames>()) {
  log_options_.directory = directory;
  disk_.put_directory(directory);
}

Machine::~Machine() {
  watch_ = &unwatched;  // a world destroys its judge before its machines
  if (port_) end(Loss::process);
}

void Machine::format(const std::vector<core::Voter>& voters) {
  const std::string folder = log::join_path(directory, log::partition_directory_name);
  const Buffer checkpoint = log::first_snapshot(1, voters, config_.bootstrap_records, clock_.wall_ms());
  disk_.put(log::join_path(folder, log::snapshot_file_name(core::bootstrap_snapshot)), as_text(checkpoint));
}

void Machine::flip_any_bit(SimFile& file, std::uint64_t size) {
  const std::uint64_t offset = prng_.below(size);
  file.flip_bit(offset, static_cast<unsigned>(prng_.below(8)));
}

void Machine::damage_log(bool misdirected) {
  const std::string folder = log::join_path(directory, log::partition_directory_name);
  const std::string marks = disk_.content(log::join_path(folder, log::flush_mark_name));
  const auto mark = log::decode_flush_mark(as_bytes(marks));
  if (!mark || mark->position == 0) return;
  SimFile* file = disk_.file(log::join_path(folder, log::segment_file_name(mark->segment_base, log::log_suffix)));
  if (file == nullptr) return;
  constexpr std::size_t sector = SimFile::sector_bytes;
  if (misdirected) {
    const std::uint64_t sectors = static_cast<std::uint64_t>(mark->position) / sector;
    if (sectors < 2) return;
    const std::uint64_t right = prng_.below(sectors);
    const std::uint64_t wrong = (right + 1 + prng_.below(sectors - 1)) % sectors;
    Buffer content(sector);
    file->read(right * sector, content);
    file->write(wrong * sector, content);
    file->write(right * sector, Buffer(sector));
    file->sync();
    log_is_damaged_ = true;
    return;
  }
  flip_any_bit(*file, static_cast<std::uint64_t>(mark->position));
  log_is_damaged_ = true;
}

std::string Machine::damage_file(bool only_snapshot) {
  const std::string folder = log::join_path(directory, log::partition_directory_name);
  std::vector<std::string> names, files;
  std::string snapshot;
  disk_.list(folder, names);
  for (const std::string& name : names) {
    if (log::parse_snapshot_file_name(name)) snapshot = name;  // the names are sorted, so the last one is the newest
    const bool is_small = name == log::quorum_state_name || name == log::quorum_state_copy_name ||
                          name == log::flush_mark_name || name == log::epoch_checkpoint_name ||
                          name == log::partition_metadata_name;
    if (is_small && !only_snapshot) files.push_back(name);
  }
  if (!snapshot.empty()) files.push_back(snapshot);
  if (files.empty()) return "";
  const std::string& name = files[prng_.below(files.size())];
  const std::string path = log::join_path(folder, name);
  const std::string content = disk_.content(path);
  if (content.empty()) return "";
  damaged_file_ = path;
  intact_content_ = content;
  // Kafka's quorum-state has no checksum, so the controller might not notice one wrong digit. To make the damage
  // noticeable, this overwrites the whole file with zeros.
  if (name == log::quorum_state_name) disk_.put(path, std::string(content.size(), '\0'));
  else flip_any_bit(*disk_.file(path), content.size());
  return name;
}

bool Machine::restore_file() {
  if (damaged_file_.empty() || !failure_.contains(damaged_file_)) return false;
  disk_.put(std::exchange(damaged_file_, ""), intact_content_);
  return true;
}

void Machine::empty_disk() {
  disk_.wipe();
  disk_.put_directory(directory);
}

void Machine::start(const SimFaults& faults) {
  ++processes_;
  failure_.clear();
  pauses_ = {};
  again_ns_ = SimPort::never;
  refused_damage_ = false;
  config_.incarnation_id = core::hayward_incarnation(prng_.uuid());
  if (is_java) config_.incarnation_id.value.hi ^= 0xC000;  // from version 8 of a UUID to version 4
  config_.random_seed = prng_.next();
  port_ = std::make_unique<SimPort>(clock_, disk_, prng_.next(), faults);
  port_->attach(network_, static_cast<Host>(id()), {.entries = 64, .recv_buffers = 8, .recv_buffer_bytes = 4096});
  set_clock_error(clock_error_ms_);
  recovery_.emplace(recover());
  recovery_->start();
}

log::Task<bool> Machine::recover() {
  log::LogOptions options = log_options_;
  options.accept_data_loss = std::exchange(accepts_data_loss_, false);
  auto opened = co_await log::Log::recover(*port_, options);
  if (!opened) {
    failure_ = opened.error().to_line();
    refused_damage_ = opened.error().kind == log::LogError::Kind::damaged;
    co_return false;
  }
  log_is_damaged_ = false;
  log_ = std::move(*opened);
  for (const std::string& note : log_->notes()) watch_->line(*this, core::LogLevel::info, note);
  node_ = std::make_unique<core::Node>(config_, log_->state());
  std::vector<Buffer> batches;
  const auto loaded = co_await log_->replay([this](Bytes batch) { return node_->load_snapshot(batch); },
                                            [this, &batches](Bytes batch) {
                                              batches.emplace_back(batch.begin(), batch.end());
                                              return node_->load_batch(batch);
                                            });
  if (!loaded) failure_ = loaded.error().to_line();
  else if (const auto reason = node_->why_not_startable()) failure_ = *reason;
  if (!failure_.empty()) co_return false;
  damaged_file_.clear();
  watch_->recovered(*this, log_->state(), batches);
  co_return true;
}

// Does the same as Controller::load_node() and serve() in tools/server.
void Machine::serve() {
  driver::Controller controller{[this](const Time& now, core::Effects& out) {
                                  node_->start(now, out);
                                  watch_->after(*this, nullptr, out);
                                },
                                [this](const Time& now, const core::Event& event, core::Effects& out) {
                                  watch_->before(*this, event);
                                  node_->step(now, event, out);
                                  if (config_.records_per_step < core::WorkLimits{}.records_per_step)
                                    delay_next_step(now, prng_, out);
                                  watch_->after(*this, &event, out);
                                }};
  controller.queue_is_full = [this] { return node_->queue_is_full(); };
  const auto write_line = [this](core::LogLevel level, const std::string& text) { watch_->line(*this, level, text); };
  const driver::Settings settings{.session_timeout_ms = config_.broker_session_timeout_ms,
                                  .fetch_timeout_ms = config_.fetch_timeout_ms,
                                  .shards = shard_count_,
                                  .limits = config_,
                                  .max_watch_connections = 100};
  driver_ = std::make_unique<driver::Driver>(*port_, settings, log_->state().end, std::move(controller), write_line);
  net_ = std::make_unique<net::Server>(*port_, net::ServerConfig{}, core::served_apis(), net_events(), write_line);
  if (shard_count_ > 1) {
    shards_ = std::make_unique<MachineShards>(
        clock_, network_, disk_, static_cast<Host>(id()), settings, *port_, prng_, write_line,
        MachineShards::Events{
            .iteration_begins = [this](auto shard) { watch_->iteration_begins(*this, shard); },
            .iteration_ended = [this](auto shard) { watch_->iteration_ended(*this, shard); },
            .arrived = [this](const core::Request& request) { watch_->arrived(*this, request); },
            .handled = [this](auto shard, const core::Request& request) { watch_->handled(*this, shard, request); },
            .expired = [this](const core::BrokerIncarnation& broker) { watch_->expired(*this, broker); }});
  }
  set_clock_error(clock_error_ms_);
  net::PeersConfig peers;
  peers.client_id = "raft-client-" + std::to_string(id());
  peers_ = std::make_unique<net::Peers>(*port_, *resolver_, peers, driver_->peer_events(), write_line);
  probes_ = std::make_unique<net::BrokerProbes>(*port_, *resolver_, /*at_once=*/4, driver_->probe_events());
  log_->start(driver_->log_events());
  driver_->attach({*log_, *net_, peers_.get(), shards_ ? &shards_->set() : nullptr, probes_.get()});
  const sockaddr_in at = SimNetwork::address(static_cast<Host>(id()), tcp_port);
  const Fd listener = port_->make_listener(reinterpret_cast<const sockaddr*>(&at), sizeof at, 50);
  net_->listen({{.name = "CONTROLLER", .fd = listener, .port = tcp_port}});
  driver_->start();
}

driver::NetEvents Machine::net_events() {
  driver::NetEvents events = driver_->net_events();
  events.arrived = [this, renew = std::move(events.arrived)](const core::Request& request) {
    watch_->arrived(*this, request);
    renew(request);
  };
  if (shard_count_ == 1) return events;
  events.request = [this, handle = std::move(events.request)](const core::Request& request) {
    watch_->handled(*this, 0, request);
    handle(request);
  };
  events.handed_over = [this, pass_on = std::move(events.handed_over)](driver::Handover&& handover) {
    shards_->move_socket(*port_, handover);
    pass_on(std::move(handover));
  };
  return events;
}

void Machine::pause_until(std::int64_t until_ns) {
  for (std::uint16_t shard = 0; shard < (shards_ ? shard_count_ : 1); ++shard) pause_shard(shard, until_ns);
}

void Machine::pause_shard(std::uint16_t shard, std::int64_t until_ns) {
  if (shard == 0) pauses_.pause(clock_.now_ns(), until_ns);
  else shards_->pause(shard, until_ns);
}

void Machine::set_clock_error(std::int64_t error_ms) {
  clock_error_ms_ = error_ms;
  if (!exists()) return;
  for (SimPort* port : ports()) port->clock_error_ms = error_ms;
}

std::vector<SimPort*> Machine::ports() {
  std::vector<SimPort*> all{port_.get()};
  while (shards_ && all.size() < shard_count_) all.push_back(&shards_->port(static_cast<std::uint16_t>(all.size())));
  return all;
}

std::uint64_t Machine::unhandled_request_bytes() const {
  std::uint64_t bytes = net_->stats().buffered_bytes;
  for (std::uint16_t shard = 1; shards_ && shard < shard_count_; ++shard)
    bytes += shards_->net(shard).stats().buffered_bytes;
  return bytes;
}

std::uint64_t Machine::fetches_by_shards() const {
  std::uint64_t fetches = 0;
  for (std::uint16_t shard = 1; shards_ && shard < shard_count_; ++shard)
    fetches += shards_->at(shard).fetches().answered();
  return fetches;
}

Machine::Outcome Machine::run() {
  if (shards_ && shards_->next_due_ns() <= clock_.now_ns()) {
    shards_->run();
    return Outcome::running;
  }
  pauses_.resume(clock_.now_ns(), config_.broker_session_timeout_ms * ms);
  if (!driver_) {
    port_->run_once(false);
    if (!recovery_->done()) return Outcome::running;
    if (!recovery_->take()) return Outcome::failed;
    recovery_.reset();
    serve();
    return Outcome::running;
  }
  watch_->iteration_begins(*this, 0);
  const bool runs = driver_->run_once(false);
  watch_->iteration_ended(*this, 0);
  const bool busy = driver_->leases().is_reading_queued_input() ||
                    (shards_ && (shards_->set().has_expired_leases_to_report() || shards_->set().has_mail()));
  again_ns_ = busy ? clock_.now_ns() + next_iteration_ns : SimPort::never;
  if (runs) return Outcome::running;
  failure_ = driver_->failure();
  return driver_->outcome() == driver::Driver::Outcome::stopped ? Outcome::stopped : Outcome::failed;
}

std::int64_t Machine::next_due_ns() const {
  if (!port_) return SimPort::never;
  const std::int64_t due_ns = std::max(std::min(port_->next_due_ns(), again_ns_), pauses_.until_ns());
  return shards_ ? std::min(due_ns, shards_->next_due_ns()) : due_ns;
}

std::uint64_t Machine::disk_errors() const {
  const FaultCounts& counts = port_->counts();
  return counts.read_errors + counts.read_flips + counts.write_errors + counts.no_space + counts.sync_errors +
         counts.metadata_errors;
}

std::uint64_t Machine::trace() {
  if (!exists()) return earlier_trace_;
  ContentHash hash;
  hash.add(earlier_trace_);
  for (const SimPort* port : ports()) hash.add(port->trace());
  return hash.value();
}

void Machine::stop() {
  if (driver_) driver_->stop();
}

void Machine::end(Loss loss) {
  earlier_trace_ = trace();
  for (SimPort* port : ports()) port->crash_now();
  while (recovery_ && !recovery_->done()) port_->run_once(false);
  recovery_.reset();
  probes_.reset();
  peers_.reset();
  net_.reset();
  shards_.reset();
  log_.reset();
  driver_.reset();
  node_.reset();
  port_.reset();
  if (loss == Loss::power) disk_.crash();
}

}  // namespace hayward::sim
