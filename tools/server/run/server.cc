#include "tools/server/run/server.h"

#include <linux/magic.h>
#include <sys/vfs.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>

#include "engine/base/address_of.h"
#include "engine/base/prng.h"
#include "engine/core/effect.h"
#include "engine/core/node/node.h"
#include "engine/core/node/own_incarnation.h"
#include "engine/core/node/requests/served_apis.h"
#include "engine/host/driver/driver.h"
#include "engine/host/ring/backend.h"
#include "engine/host/ring/deadline_timer.h"
#include "engine/host/shard/shard_thread.h"
#include "log/io/names.h"
#include "log/log.h"
#include "net/inbound/server.h"
#include "net/outbound/broker_probes.h"
#include "net/outbound/peers.h"
#include "net/system/resolver.h"
#include "tools/server/monitor/disk_space.h"
#include "tools/server/monitor/http_settings.h"
#include "tools/server/monitor/monitor.h"
#include "tools/server/process/build_name.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/hidden_texts.h"
#include "tools/server/process/other_processes.h"
#include "tools/server/process/random_seed.h"
#include "tools/server/process/report_error.h"
#include "tools/server/run/connection_limits.h"
#include "tools/server/run/directories.h"
#include "tools/server/run/log_doubts.h"
#include "tools/server/run/log_output.h"
#include "tools/server/run/log_presence.h"
#include "tools/server/run/login_tracker.h"
#include "tools/server/run/lost_replicas.h"
#include "tools/server/run/node_settings.h"
#include "tools/server/run/operator_log.h"
#include "tools/server/run/prepared_net.h"
#include "tools/server/run/service_manager.h"
#include "tools/server/run/shard_count.h"
#include "tools/server/run/shard_threads.h"
#include "tools/server/run/stop_signal.h"

namespace hayward::tools {

namespace {

using Level = core::LogLevel;

// The value of LogOptions::separate_sync for this log directory.
//
// The log normally writes and syncs in one operation (RWF_DSYNC). The kernel leaves it to each file system to obey that
// flag, and reports no error if it is ignored. FUSE with direct_io ignores it. So the log relies on the flag only on
// file systems that are known to obey it, and calls fsync on all others.
bool needs_separate_sync(const std::string& directory) {
  constexpr std::uint32_t zfs_magic = 0x2fc12fc1;
  struct statfs found{};
  // The folder of the partition can be a link to another file system.
  const std::string partition = log::join_path(directory, log::partition_directory_name);
  if (::statfs(partition.c_str(), &found) != 0 && ::statfs(directory.c_str(), &found) != 0) return true;
  switch (static_cast<std::uint32_t>(found.f_type)) {
    case EXT4_SUPER_MAGIC:
    case XFS_SUPER_MAGIC:
    case BTRFS_SUPER_MAGIC:
    case F2FS_SUPER_MAGIC:
    case TMPFS_MAGIC:
    case zfs_magic: return false;
    default: return true;
  }
}

// Chooses the level of a note about the settings or the stored metadata. People stop reading warnings that come at
// each healthy start, so a note is a warning only if somebody should act. The harmless notes are listed by their
// words, so that a new or changed note is a warning until somebody decides otherwise.
core::LogLevel level_of_note(std::string_view note) {
  constexpr std::string_view harmless[] = {
      "these keys have no effect in Hayward: ",
      "these keys are for brokers and have no effect on a controller: ",
      "only the broker obeys these keys: ",
      "these options of the JVM have no effect in Hayward: ",
      "Hayward does not have this config provider, and no value uses it",
      "KAFKA_LOG_DIRS is not set; using the metadata in ",
      "quorum-state is missing; this node has its vote from the copy",  // Strimzi deletes the file at each start
      ". Nothing needs to be done",
  };
  const bool is_harmless = std::ranges::any_of(harmless, [&](std::string_view words) { return note.contains(words); });
  return is_harmless && !note.contains("did you mean") ? core::LogLevel::info : core::LogLevel::warn;
}

// Moves the controller's events (engine/core/node/events/event_log.h) to the operator's log. It does so on a timer and
// in small portions, so a response has left before the text of its event is made. Runs on shard 0.
class EventWriter {
 public:
  EventWriter(ring::Port& port, core::Node& node, OperatorLog& out)
      : port_(port), node_(node), out_(out), timer_(port, on_timer, this) {}

  // Call this after every loop iteration.
  void update() {
    if (timer_.deadline_ns() <= soon_ns_) return;
    const MonoTime due = node_.events_due();
    if (due.ns >= timer_.deadline_ns()) return;
    soon_ns_ = port_.now_ns() + delay_ns;
    timer_.set_if_earlier(std::max(due.ns, soon_ns_));
  }
  // Writes all events and summaries now.
  void flush() { write(mono_never, SIZE_MAX); }

 private:
  static constexpr std::int64_t delay_ns = 5'000'000;
  static constexpr std::size_t lines_per_turn = 32;

  static void on_timer(void* owner) {
    auto& self = *static_cast<EventWriter*>(owner);
    self.write(MonoTime{self.port_.now_ns()}, lines_per_turn);
  }
  void write(MonoTime now, std::size_t most) {
    for (const core::events::Line& line : node_.take_events(now, most)) out_.event(line);
  }

  ring::Port& port_;
  core::Node& node_;
  OperatorLog& out_;
  std::int64_t soon_ns_ = 0;  // no new event can move the timer before this time
  ring::DeadlineTimer timer_;
};

// All parts of a running controller, in the order in which they are created. The destructor first stops the threads of
// the other shards and then the ring, because both still use the other parts.
class Controller {
 public:
  Controller(const config::ServerConfig& config, const std::optional<HttpSettings>& http, OperatorLog& out,
             ParentJvm* jvm)
      : config_(config), http_(http), out_(out), jvm_(jvm) {}
  ~Controller() {
    threads_.reset();
    if (monitor_) monitor_->stop();
    port_.reset();
  }

  // Opens everything and starts to serve. Returns exit_ok, or another exit code after an error line on standard error.
  int open(bool accept_data_loss) {
    prepare_monitor();
    if (const int code = read_directories()) return code;
    // open_log() can repair the log and remove damaged records. Find mistakes in the settings before that, so that a
    // start with wrong settings does not change the log.
    if (const int code = prepare_net()) return code;
    if (const int code = open_ring()) return code;
    if (const int code = open_log(accept_data_loss)) return code;
    if (const int code = jvm_ == nullptr ? open_listeners() : exit_ok) return code;
    if (const int code = load_node()) return code;
    if (jvm_ != nullptr) {
      // A port that listens in vain for seconds would hold up the brokers that look for the leader.
      jvm_->wait_until_allowed(log_->state(), node_->image());
      if (const int code = open_listeners()) return code;
    }
    return serve();
  }

  int run() {
    systemd_ = std::make_unique<ServiceManager>(*port_);
    stop_ = std::make_unique<StopSignal>(*port_, jvm_ != nullptr ? ParentJvm::stop_signals() : stop_signals(), [this] {
      systemd_->stopping();
      out_.line(Level::info, jvm_ != nullptr ? "the JVM is ending, stopping" : "received SIGTERM or SIGINT, stopping");
      driver_->stop();
    });
    prepared_.certificates->watch();
    // A new thread is bound to the same core as the thread that creates it. So bind this thread only now, after it has
    // created most of the helper threads: they should be free to use any core.
    if (core_ >= 0 && shard::pin_to_core(core_) != 0) {
      return report_error(exit_unavailable, "hayward.shards.pin: core " + std::to_string(core_) + " is not available");
    }
    events_ = std::make_unique<EventWriter>(*port_, *node_, out_);
    driver_->start();
    systemd_->ready();
    announce_start();
    while (driver_->run_once(true)) {
      announce_start();
      follow_settings();
      follow_log_level();
      events_->update();
      if (monitor_) monitor_->update();
    }
    events_->flush();
    if (driver_->outcome() == driver::Driver::Outcome::stopped) {
      out_.line(Level::info, "stopped");
      return exit_ok;
    }
    return report_error(exit_failed, driver_->failure());
  }

 private:
  // Operators look for the reason of an exit in the last line, so the error must not overtake the log's thread.
  int report_error(const auto&... error) {
    const bool is_written = out_.flush();
    const int code = tools::report_error(error...);
    // An orderly exit would wait for the blocked log, and keep the directory's lock.
    if (!is_written) std::_Exit(code);
    return code;
  }

  int read_directories() {
    const auto identity = read_identity(config_.log, config_.node.node_id);
    if (!identity) return report_error(exit_refused, identity.error());
    auto bootstrap = read_bootstrap_records(config_.log);
    if (!bootstrap) return report_error(exit_refused, bootstrap.error());
    identity_ = *identity;
    node_config_ = config_.node;
    node_config_.build_name = build_name();
    node_config_.cluster_id = identity->cluster_id;
    node_config_.directory_id = identity->directory_id;
    Prng prng(random_seed());
    node_config_.incarnation_id = core::hayward_incarnation(prng.uuid());
    node_config_.random_seed = prng.next();
    node_config_.bootstrap_source = bootstrap->empty() ? "the checkpoint 0-0" : "bootstrap.checkpoint";
    node_config_.bootstrap_records = std::move(*bootstrap);
    return exit_ok;
  }

  void prepare_monitor() {
    if (!http_ && jvm_ == nullptr) return;
    std::function<void(std::string)> show_in_jvm;
    if (jvm_ != nullptr) show_in_jvm = [this](std::string text) { jvm_->show_metrics(std::move(text)); };
    monitor_ = std::make_unique<Monitor>(
        shards_, Monitor::Facts{.last_events = [this] { return out_.last(); },
                                .limit_log = limit_log_,
                                .disclosure = disclosure_of(config_),
                                .add_disk_metrics = [this](MetricsText& text) { disk_->add_metrics(text); },
                                .lifetimes = [this] { return prepared_.certificates->lifetimes(); },
                                .show_in_jvm = std::move(show_in_jvm)});
  }

  int open_ring() {
    auto opened = ring::open_port({}, config_.backend);
    if (!opened) return report_error(exit_unavailable, opened.error().what);
    port_ = std::move(opened->port);
    std::string line = opened->backend == ring::Backend::io_uring ? "Hayward uses io_uring" : "Hayward uses epoll";
    if (!opened->why_not_uring.empty()) line += ", because " + opened->why_not_uring;
    else if (config_.backend != ring::Backend::automatic) line += ", as hayward.io.backend says";
    out_.line(Level::info, line);
    // If shard 0 uses epoll, the other shards use it too. Otherwise they try io_uring. With hayward.io.backend=auto,
    // a shard falls back to epoll if io_uring fails.
    shard_backend_ = opened->backend == ring::Backend::epoll ? ring::Backend::epoll : config_.backend;
    return exit_ok;
  }

  int open_log(bool accept_data_loss) {
    // Kafka's lock is free while the broker of a combined node starts or stops.
    const auto& directory = config_.log.metadata_dir;
    if (has_lock_holder(directory / log::own_lock_name) || (config_.has_broker && find_other_writer(directory)))
      return report_error(exit_refused, directory.string() + ": another process uses this directory. Stop it first");
    log::LogOptions options = log_options(config_.log, accept_data_loss);
    options.has_own_lock = jvm_ != nullptr;
    options.free_bytes = [this] { return disk_ ? disk_->free_bytes() : INT64_MAX; };
    auto log = log::Log::open(*port_, options);
    if (!log) return report_error(log.error());
    log_ = std::move(*log);
    disk_.emplace(directory / log::partition_directory_name);
    for (const auto& note : log_->notes()) out_.line(level_of_note(note), note);
    return exit_ok;
  }

  int prepare_net() {
    auto prepared = tools::prepare_net(config_, logins_.store(), write_line());
    if (!prepared) return report_error(exit_usage, prepared.error());
    prepared_ = std::move(*prepared);
    return exit_ok;
  }

  int open_listeners() {
    auto listeners = net::open_listeners(prepared_.listeners);
    if (!listeners) return report_error(exit_unavailable, listeners.error());
    listeners_ = std::move(*listeners);
    for (net::OpenListener& listener : listeners_) listener.security = prepared_.securities.at(listener.name);
    return exit_ok;
  }

  int load_node() {
    node_ = std::make_unique<core::Node>(node_config_, log_->state());
    // If there is a snapshot, ignore the bootstrap records: they can contain users that were deleted later.
    const bool has_snapshot = std::ranges::any_of(
        log_->state().snapshots, [](const core::SnapshotInfo& each) { return each.id.end > Offset{0}; });
    if (!has_snapshot) {
      for (const Buffer& record : node_config_.bootstrap_records) logins_.load_record(record);
    }
    const bool has_logins =
        std::ranges::any_of(config_.security.listeners, [](const auto& listener) { return listener.sasl.has_value(); });
    const auto loaded = log_->replay_now(
        [this, has_logins](Bytes batch) {
          if (has_logins) logins_.load_batch(batch);
          doubts_.load_batch(batch);
          return node_->load_snapshot(batch);
        },
        [this, has_logins](Bytes batch) {
          if (has_logins) logins_.load_batch(batch);
          doubts_.load_batch(batch);
          return node_->load_batch(batch);
        });
    logins_.loaded(log_->state().end);
    if (!loaded) {
      log::LogError error = loaded.error();
      if (error.kind == log::LogError::Kind::record)
        error.advice = "To see the record, run: hayward inspect --records " + config_.log.metadata_dir.string();
      return report_error(error);
    }
    if (const auto reason = node_->why_not_startable()) return report_error(exit_refused, *reason);
    if (const auto stored = store_directory_ids(*port_, identity_); !stored) return report_error(stored.error());
    doubts_.loaded(5);
    driver::Controller controller{[this](const Time& now, core::Effects& out) { node_->start(now, out); },
                                  [this, has_logins](const Time& now, const core::Event& event, core::Effects& out) {
                                    node_->step(now, event, out);
                                    if (has_logins) logins_.follow(*node_, out);
                                    doubts_.follow(now.mono, out);
                                    for (const auto& refusal : node_->take_reached_limits())
                                      limit_log_->reached(refusal, now.mono.ns);
                                  }};
    controller.queue_is_full = [this] { return node_->queue_is_full(); };
    controller.only_surveys = [this] { return node_->only_surveys(); };
    settings_ = {.session_timeout_ms = node_config_.broker_session_timeout_ms,
                 .fetch_timeout_ms = node_config_.fetch_timeout_ms,
                 .shards = shards_,
                 .shard_metrics = monitor_ ? monitor_->shard_metrics.data() : nullptr,
                 .controller_metrics = monitor_ ? &monitor_->controller_metrics : nullptr,
                 .max_watch_connections = prepared_.most_watch_connections};
    driver_ =
        std::make_unique<driver::Driver>(*port_, settings_, log_->state().end, std::move(controller), write_line());
    return exit_ok;
  }

  // Starts the network and the threads of the other shards. After this, clients can connect.
  int serve() {
    const auto cores = config_.shards.pin ? cores_to_pin(shards_) : std::vector<int>(shards_, -1);
    core_ = cores[0];
    net::ServerConfig net = prepared_.server;
    net.metrics = settings_.shard_metrics;
    net.limit_log = limit_log_;
    net_ = std::make_unique<net::Server>(*port_, net, core::served_apis(), driver_->net_events(), write_line());
    if (shards_ > 1) {
      auto threads = ShardThreads::start(settings_, cores, shard_backend_, *port_, net, write_line());
      if (!threads) return report_error(exit_unavailable, threads.error());
      threads_ = std::move(*threads);
    }
    resolver_ = net::make_resolver(*port_);
    const net::PeersConfig peers_config{.client_id = "raft-client-" + std::to_string(node_config_.node_id.value),
                                        .request_timeout_ms = config_.net.peer_request_timeout_ms,
                                        .tls = prepared_.certificates->outgoing(),
                                        .sasl = prepared_.login,
                                        .metrics = monitor_ ? &monitor_->controller_metrics.peers : nullptr};
    peers_ = std::make_unique<net::Peers>(*port_, *resolver_, peers_config, driver_->peer_events(), write_line());
    if (jvm_ != nullptr && config_.has_broker) losses_.emplace(config_, *port_, *resolver_, peers_config, write_line());
    names_of_brokers_ = net::make_resolver(*port_);
    probes_ =
        std::make_unique<net::BrokerProbes>(*port_, *names_of_brokers_, prepared_.most_probes, driver_->probe_events());
    log_->start(driver_->log_events());
    presence_ = std::make_unique<LogPresence>(*port_, *log_);
    driver_->attach({*log_, *net_, peers_.get(), threads_ ? &threads_->set() : nullptr, probes_.get()});
    net_->listen(std::move(listeners_),
                 {.listener = node_config_.advertised.at(0).listener,
                  .exist = [this] { return node_->has_other_voters(); },
                  .are_connected = [this] { return node_->leads_all_voters({port_->now_ns()}); },
                  .have_sent = [this](const core::Request& request) { return node_->is_from_voter(request); }});
    out_.line(Level::info, "running on " + std::to_string(shards_) + (shards_ == 1 ? " shard" : " shards"));
    return monitor_ ? serve_http(peers_config) : exit_ok;
  }

  int serve_http(const net::PeersConfig& peers_config) {
    const auto begin_survey = [this](std::shared_ptr<core::Survey> survey) {
      node_->begin_survey(std::move(survey));
      driver_->request_tick();
    };
    const auto started = monitor_->start(http_, *port_, *resolver_, peers_config,
                                         {[this] { return node_->report(now()); }, begin_survey});
    if (!started) return report_error(exit_unavailable, started.error());
    if (!http_) return exit_ok;
    if (http_->only_metrics)
      out_.line(Level::info, "this node has no status page; for one, set hayward.http.listener=HOST:PORT");
    const std::string served = http_->only_metrics ? "health checks" : "status page";
    out_.line(Level::info, served + " and metrics on http://" + address_of(*http_));
    return exit_ok;
  }

  // Applies the settings of this node that have changed in the metadata. Call this between two events.
  void follow_settings() {
    const NodeSettings* settings = node_settings_.take_changed(*node_, node_config_.node_id);
    if (settings == nullptr) return;
    prepared_.certificates->set_node_settings(settings->own);
    ReadLimits read = read_connection_limits(prepared_.file_settings, *settings, prepared_.most_clients);
    for (const std::string& fault : read.faults) out_.line(Level::error, "ignored a limit for connections: " + fault);
    net_->set_limits(std::move(read.limits));
  }

  // Scripts wait for this line of Kafka. A controller logs it as soon as it listens, also without a quorum, but a
  // listener that is not in early.start.listeners first waits for the ACLs. If there is a JVM, that logs the line,
  // and its broker waits until this node has caught up, and has reported its lost replicas.
  void announce_start() {
    if (is_announced_) return;
    if (jvm_ != nullptr) {
      const Offset committed = node_->view().caught_up_commit;
      is_announced_ = committed != no_offset && (!losses_ || losses_->finish(*node_, now()));
      if (is_announced_) jvm_->tell_caught_up(committed);
      return;
    }
    if (config_.node.authorizer.enabled && config_.net.has_late_listeners && node_->view().applied_commit == no_offset)
      return;
    is_announced_ = true;
    out_.line(Level::info,
              "[KafkaRaftServer nodeId=" + std::to_string(node_config_.node_id.value) + "] Kafka Server started");
  }

  // Applies a new log level if a Kafka client has changed it.
  void follow_log_level() {
    const core::LogLevel level = node_->view().log_level;
    if (level == log_level_) return;
    out_.set_level(std::min({level, log_level_, Level::info}));  // the log says who has changed its level
    events_->flush();
    log_level_ = level;
    out_.line(Level::warn, "the level of the log is now " + std::string(core::name(level)));
    out_.set_level(level);
  }

  Time now() const { return {{port_->now_ns()}, port_->wall_ms()}; }

  driver::LogLine write_line() {
    return [this](Level level, const std::string& text) { out_.line(level, text); };
  }

  const config::ServerConfig& config_;
  const std::uint16_t shards_{shard_count(config_.shards)};
  int core_ = -1;                            // the core to which this thread is bound; -1: none
  const std::optional<HttpSettings>& http_;  // nullopt: hayward.http.listener is not set
  OperatorLog& out_;
  ParentJvm* const jvm_;  // null: this process runs alone
  bool is_announced_ = false;
  const std::shared_ptr<net::LimitLog> limit_log_ = std::make_shared<net::LimitLog>(write_line());
  Identity identity_;
  core::NodeConfig node_config_;
  driver::Settings settings_;
  core::LogLevel log_level_ = core::LogLevel::info;
  std::optional<DiskSpace> disk_;     // exists once the log is open
  std::unique_ptr<Monitor> monitor_;  // null: hayward.http.listener is not set, and there is no JVM
  std::unique_ptr<ring::Port> port_;
  ring::Backend shard_backend_ = ring::Backend::automatic;
  std::unique_ptr<ShardThreads> threads_;
  std::unique_ptr<log::Log> log_;
  std::unique_ptr<LogPresence> presence_;
  LoginTracker logins_;
  LogDoubts doubts_{config_, [this](bool severe, const std::string& text) {
                      out_.line(severe ? Level::error : level_of_note(text), text);
                    }};
  PreparedNet prepared_;
  CommittedSettings node_settings_;
  std::vector<net::OpenListener> listeners_;
  std::unique_ptr<core::Node> node_;
  std::unique_ptr<driver::Driver> driver_;
  std::unique_ptr<net::Server> net_;
  std::unique_ptr<net::Resolver> resolver_;
  std::unique_ptr<ServiceManager> systemd_;
  std::unique_ptr<net::Peers> peers_;
  std::optional<LossReporter> losses_;               // only beside a broker
  std::unique_ptr<net::Resolver> names_of_brokers_;  // they must not displace the last addresses of the voters
  std::unique_ptr<net::BrokerProbes> probes_;
  std::unique_ptr<StopSignal> stop_;
  std::unique_ptr<EventWriter> events_;
};

}  // namespace

sigset_t ParentJvm::stop_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, stop_signal);
  return signals;
}

log::LogOptions log_options(const config::LogSettings& settings, bool accept_data_loss) {
  log::LogOptions options;
  options.directory = settings.metadata_dir;
  options.segment_bytes = settings.segment_bytes;
  options.segment_ms = settings.segment_ms;
  options.retention_bytes = settings.retention_bytes;
  options.retention_ms = settings.retention_ms;
  options.delete_delay_ms = settings.delete_delay_ms;
  options.set_aside_bytes = settings.set_aside_bytes;
  options.set_aside_ms = settings.set_aside_ms;
  options.history_bytes = settings.history_bytes;
  options.history_ms = settings.history_ms;
  options.accept_data_loss = accept_data_loss;
  options.separate_sync = needs_separate_sync(options.directory);
  return options;
}

int run_server(const config::ServerConfig& config, bool accept_data_loss, ParentJvm* jvm) {
  prepare_signals();
  append_to_output_files();
  const auto http = read_http_settings(config.node.static_configs);
  if (!http) return report_error(exit_usage, http.error());
  const auto format = config.node.static_configs.find("hayward.log.format");
  const bool json = format != config.node.static_configs.end() && format->second == "json";
  OperatorLog out(json ? LogFormat::json : LogFormat::text, config.node.node_id, disclosure_of(config).events);
  out.line(Level::info, "Hayward " + std::string(build_name()) + ", node " + std::to_string(config.node.node_id.value));
  for (const auto& note : config.notes) out.line(level_of_note(note), without_secrets(note));
  if (const auto note = log_note_at_start(config.needs_jvm)) out.line(Level::info, *note);
  Controller controller(config, *http, out, jvm);
  if (const int code = controller.open(accept_data_loss)) return code;
  for (const auto& listener : config.net.listeners)
    out.line(Level::info, "ready on " + listener.name + "://" + address_of(listener));
  return controller.run();
}

}  // namespace hayward::tools
