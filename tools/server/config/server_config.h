// ServerConfig: all settings of a controller, read from server.properties and checked as Kafka checks them at start.
// Owner: the command that runs. The controller, the log and the network code get copies of their parts at start.
#pragma once

#include <cstdint>
#include <expected>
#include <filesystem>
#include <string>
#include <vector>

#include "engine/base/properties.h"
#include "engine/core/start.h"
#include "engine/host/ring/backend.h"
#include "tools/server/config/security/connection_security.h"
#include "tools/server/config/used_settings.h"

namespace hayward::config {

struct Listener {
  std::string name;  // e.g. CONTROLLER
  std::string host;  // "": listens on all addresses
  std::uint16_t port = 0;
};

// Times are in milliseconds, sizes in bytes. The comment at each field names its key in server.properties.
struct LogSettings {
  std::filesystem::path metadata_dir;           // metadata.log.dir, or else the first of log.dirs
  std::vector<std::filesystem::path> log_dirs;  // log.dirs, or else log.dir; always contains metadata_dir
  std::int64_t segment_bytes = 1 << 30;         // metadata.log.segment.bytes
  std::int64_t segment_ms = 604800000;          // metadata.log.segment.ms
  std::int64_t retention_bytes = 104857600;     // metadata.max.retention.bytes
  std::int64_t retention_ms = 604800000;        // metadata.max.retention.ms
  std::int64_t delete_delay_ms = 60000;         // internal.metadata.delete.delay.millis
  std::int64_t set_aside_bytes = 2147483648;    // hayward.set.aside.bytes
  std::int64_t set_aside_ms = 604800000;        // hayward.set.aside.ms
  std::int64_t history_bytes = 0;               // hayward.history.bytes
  std::int64_t history_ms = 0;                  // hayward.history.ms
  bool metadata_dir_has_partitions = false;     // the node has a broker, and metadata_dir is one of its log.dirs

  std::vector<std::filesystem::path> broker_dirs;  // all log.dirs of a node with a broker, also for Purpose::serve
};

struct NetSettings {
  std::vector<Listener> listeners;  // `listeners`, with the first one of controller.listener.names moved to the front
  // socket.listen.backlog.size. Kafka's default of 50 is too small: when 300 brokers connect at the same time, the
  // kernel drops the first packet of many connections, and the brokers send this packet again only after a second.
  std::int32_t backlog = 4096;
  std::int32_t send_buffer_bytes = 102400;      // socket.send.buffer.bytes; -1: the system's default
  std::int32_t receive_buffer_bytes = 102400;   // socket.receive.buffer.bytes; -1: the system's default
  std::int32_t request_max_bytes = 104857600;   // socket.request.max.bytes
  std::int32_t peer_request_timeout_ms = 2000;  // controller.quorum.request.timeout.ms
  std::int64_t idle_ms = 600000;                // connections.max.idle.ms
  bool has_late_listeners = false;              // early.start.listeners leaves some out
};

struct ShardSettings {
  std::int32_t count = 0;  // hayward.shards; 0: chosen by the number of cores
  bool pin = false;        // hayward.shards.pin: bind each shard's thread to its own core
};

struct ServerConfig {
  core::NodeConfig node;  // the ids of the cluster and of the directory are added later, from the log directory
  LogSettings log;
  NetSettings net;
  ShardSettings shards;
  ring::Backend backend = ring::Backend::automatic;  // hayward.io.backend
  SecuritySettings security;
  bool has_broker = false;         // process.roles=broker,controller
  bool needs_jvm = false;          // for its broker, or for hayward.jmx.enable
  std::vector<std::string> notes;  // lines for the log at start, about keys that are unknown or have no effect
};

// The errors that prevent the start of the controller, one line each.
using Faults = std::vector<std::string>;

// First replaces the variables in `properties` by the values of the config providers, which can read files and the
// environment. Then reads the settings.
std::expected<ServerConfig, Faults> read_server_config(const Properties& properties, Purpose purpose = Purpose::serve);

// Reads the file at `path`. Each of `overrides`, a "key=value", replaces the value in the file. Variables such as
// ${env:NAME} stay as they are.
std::expected<Properties, Faults> load_properties(const std::string& path, const std::vector<std::string>& overrides);

// A step of read_server_config(), in own_settings.cc.
// `config` must have its node and its security settings. `raw` has the values before config providers replace them.
void add_notes_on_own_settings(const Properties& properties, const Properties& raw, ServerConfig& config);

}  // namespace hayward::config
