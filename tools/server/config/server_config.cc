#include "tools/server/config/server_config.h"

#include <algorithm>
#include <set>

#include "engine/base/secret_parts.h"
#include "engine/core/control/configs/switches.h"
#include "net/system/address_order.h"
#include "tools/server/config/authorizer_config.h"
#include "tools/server/config/jmx_exporter.h"
#include "tools/server/config/key_checks.h"
#include "tools/server/config/listener_config.h"
#include "tools/server/config/listeners.h"
#include "tools/server/config/misplaced_secrets.h"
#include "tools/server/config/providers/resolve_variables.h"
#include "tools/server/config/security/jvm_checks.h"
#include "tools/server/config/security/jvm_options.h"
#include "tools/server/config/security/plugins.h"
#include "tools/server/config/settings.h"
#include "tools/server/config/text.h"
#include "tools/server/process/read_file.h"

namespace hayward::config {
namespace {

// Operators write the largest number to say "never". A century has the same effect, and fits into nanoseconds.
constexpr std::int64_t century_ms = std::int64_t{1000} * 60 * 60 * 24 * 365 * 100;

net::AddressOrder read_address_order() {
  if (lower(find_java_property("java.net.preferIPv4Stack")) == "true") return net::AddressOrder::ipv4_only;
  const std::string ipv6 = lower(find_java_property("java.net.preferIPv6Addresses"));
  // Java ignores the option if no interface has an IPv6 address. A container's /etc/hosts can still name ::1 then.
  if ((ipv6 != "true" && ipv6 != "system") || tools::read_file("/proc/net/if_inet6").value_or("").empty())
    return net::AddressOrder::ipv4_first;
  return ipv6 == "true" ? net::AddressOrder::ipv6_first : net::AddressOrder::system;
}

void read_identity(Settings& s, Roles roles, core::NodeConfig& node) {
  if (roles == Roles::other) {
    s.faults.push_back("process.roles: expected controller, found \"" + s.text("process.roles") +
                       "\"; Hayward is a controller only, brokers stay Kafka's");
  }
  if (!s.given("node.id")) s.faults.push_back("node.id: expected a number of 0 or more, found nothing");
  s.integer("node.id", node.node_id.value);
  std::int32_t legacy = node.node_id.value;
  if (s.given("broker.id")) s.integer("broker.id", legacy);
  if (legacy != node.node_id.value) {
    s.faults.push_back("broker.id: expected the same as node.id (" + std::to_string(node.node_id.value) + "), found " +
                       std::to_string(legacy) + "; remove broker.id");
  }
}

void read_quorum(Settings& s, core::NodeConfig& node, NetSettings& net, const std::string& controller_listener) {
  const auto voters = parse_voters("controller.quorum.voters", plain_addresses(s.text("controller.quorum.voters")),
                                   controller_listener);
  const auto servers = parse_servers("controller.quorum.bootstrap.servers",
                                     plain_addresses(s.text("controller.quorum.bootstrap.servers")));
  if (!voters) s.faults.push_back(voters.error());
  if (!servers) s.faults.push_back(servers.error());
  if (!voters || !servers) return;
  node.static_voters = *voters;
  node.bootstrap_servers = *servers;
  if (voters->empty() && servers->empty()) {
    s.faults.push_back(
        "controller.quorum.bootstrap.servers: expected host:port of the controllers (or "
        "controller.quorum.voters), found neither");
  }
  if (!voters->empty() && std::ranges::none_of(*voters, [&](const auto& v) { return v.id == node.node_id; })) {
    s.faults.push_back("controller.quorum.voters: expected node.id " + std::to_string(node.node_id.value) +
                       " among the voters, found \"" + s.text("controller.quorum.voters") + "\"");
  }
  std::set<NodeId> ids;
  for (const auto& voter : *voters) {
    if (!ids.insert(voter.id).second)
      s.faults.push_back("controller.quorum.voters: expected each id once, found " + std::to_string(voter.id.value) +
                         " twice");
  }
  node.auto_join = s.boolean("controller.quorum.auto.join.enable");
  node.fast_failover = s.boolean("hayward.quorum.fast.failover");
  s.integer("controller.quorum.election.timeout.ms", node.election_timeout_ms);
  s.integer("controller.quorum.fetch.timeout.ms", node.fetch_timeout_ms);
  s.integer("controller.quorum.fetch.max.bytes", node.fetch_max_bytes);
  s.integer("controller.quorum.fetch.snapshot.max.bytes", node.fetch_snapshot_max_bytes);
  s.integer("controller.quorum.request.timeout.ms", net.peer_request_timeout_ms);
}

void read_controller(Settings& s, core::NodeConfig& node) {
  s.integer("broker.session.timeout.ms", node.broker_session_timeout_ms);
  if (node.broker_session_timeout_ms < 1)
    s.faults.push_back("broker.session.timeout.ms: expected a number of 1 or more, found " +
                       std::to_string(node.broker_session_timeout_ms));
  s.integer("broker.heartbeat.interval.ms", node.broker_heartbeat_interval_ms);
  s.integer("controller.quorum.append.linger.ms", node.linger_ms);
  s.integer("metadata.max.idle.interval.ms", node.max_idle_interval_ms);
  s.integer("internal.metadata.max.batch.size.in.bytes", node.max_batch_bytes);
  s.integer("metadata.log.max.record.bytes.between.snapshots", node.snapshot_bytes);
  s.integer("metadata.log.max.snapshot.interval.ms", node.snapshot_interval_ms);
  s.integer("num.partitions", node.num_partitions);
  s.integer("default.replication.factor", node.default_replication_factor);
  s.integer("unclean.leader.election.interval.ms", node.unclean_election_interval_ms);
  s.integer("controller.quota.window.num", node.mutation_quota_samples);
  s.integer("controller.quota.window.size.seconds", node.mutation_quota_sample_s);
  s.integer("leader.imbalance.check.interval.seconds", node.leader_imbalance_check_interval_s);
  node.leader_imbalance_check_interval_s = std::min(node.leader_imbalance_check_interval_s, century_ms / 1000);
  node.snapshot_interval_ms = std::min(node.snapshot_interval_ms, century_ms);
  node.crash_detection =
      core::parse_crash_detection(s.text("hayward.broker.crash.detection")).value_or(node.crash_detection);
  node.spread_leaders = s.boolean("hayward.leader.election.spread");
  node.delete_topic_enable = s.boolean("delete.topic.enable");
  node.auto_leader_rebalance_enable = s.boolean("auto.leader.rebalance.enable");
  node.unstable_feature_versions = s.boolean("unstable.feature.versions.enable");
}

// Adds a directory to the list. If the list has it in another spelling, such as "/a/" for "/a", this one replaces it.
void add_directory(std::vector<std::filesystem::path>& directories, const std::filesystem::path& directory) {
  const auto same = std::ranges::find_if(directories, [&](const std::filesystem::path& other) {
    std::error_code ignored;
    return other / "" == directory / "" || std::filesystem::equivalent(other, directory, ignored);
  });
  if (same == directories.end()) directories.push_back(directory);
  else *same = directory;
}

// `path` need not exist yet. Returns INT64_MAX if the size of its volume is unknown.
std::int64_t tenth_of_volume(std::filesystem::path path) {
  std::error_code error;
  path = std::filesystem::absolute(path, error);
  while (!std::filesystem::exists(path, error) && !error && path.has_relative_path()) path = path.parent_path();
  const std::uintmax_t capacity = std::filesystem::space(path, error).capacity;
  return error || capacity == 0 ? INT64_MAX : static_cast<std::int64_t>(capacity / 10);
}

// An operator who has set a retention expects that the records are then gone.
void read_history(Settings& s, LogSettings& log) {
  s.integer("hayward.history.ms", log.history_ms);
  s.integer("hayward.history.bytes", log.history_bytes);
  if (s.given("hayward.history.bytes")) return;
  log.history_bytes = std::min(log.history_bytes, tenth_of_volume(log.metadata_dir / "__cluster_metadata-0"));
  const bool is_limited =
      s.given("metadata.max.retention.bytes") || (log.retention_ms >= 0 && log.retention_ms / 2 < log.history_ms);
  if (is_limited && !s.given("hayward.history.ms")) log.history_bytes = 0;
}

void read_log(Settings& s, bool has_broker, LogSettings& log) {
  const std::string dirs = s.given("log.dirs") ? s.text("log.dirs") : s.text("log.dir");
  for (const auto& dir : split_list(dirs)) add_directory(log.log_dirs, dir);
  if (log.log_dirs.empty()) {
    s.faults.push_back("log.dirs: expected at least one directory, found none");
    return;
  }
  log.metadata_dir = s.given("metadata.log.dir") ? std::filesystem::path(s.text("metadata.log.dir")) : log.log_dirs[0];
  if (log.metadata_dir.empty())
    s.faults.push_back("metadata.log.dir: expected a directory, found none; name one, or remove the key");
  if (has_broker) log.broker_dirs = log.log_dirs;
  add_directory(log.log_dirs, log.metadata_dir);
  log.metadata_dir_has_partitions = log.log_dirs.size() == log.broker_dirs.size();
  s.integer("metadata.log.segment.bytes", log.segment_bytes);
  if (s.given("internal.metadata.log.segment.bytes"))
    s.integer("internal.metadata.log.segment.bytes", log.segment_bytes);
  s.integer("metadata.log.segment.ms", log.segment_ms);
  s.integer("metadata.max.retention.bytes", log.retention_bytes);
  s.integer("metadata.max.retention.ms", log.retention_ms);
  read_history(s, log);
  s.integer("hayward.set.aside.ms", log.set_aside_ms);
  s.integer("hayward.set.aside.bytes", log.set_aside_bytes);
  if (!s.given("hayward.set.aside.bytes"))
    log.set_aside_bytes = std::min(log.set_aside_bytes, tenth_of_volume(log.metadata_dir / "__cluster_metadata-0"));
  s.integer("internal.metadata.delete.delay.millis", log.delete_delay_ms);
  log.delete_delay_ms = std::min(log.delete_delay_ms, century_ms);
}

ring::Backend read_backend(const Settings& s) {
  const std::string name = s.text("hayward.io.backend");
  if (name == "io_uring") return ring::Backend::io_uring;
  return name == "epoll" ? ring::Backend::epoll : ring::Backend::automatic;
}

void read_sockets(Settings& s, NetSettings& net) {
  s.integer("socket.listen.backlog.size", net.backlog);
  s.integer("socket.send.buffer.bytes", net.send_buffer_bytes);
  s.integer("socket.receive.buffer.bytes", net.receive_buffer_bytes);
  s.integer("socket.request.max.bytes", net.request_max_bytes);
  s.integer("connections.max.idle.ms", net.idle_ms);
  if (net.idle_ms < 0 || net.idle_ms > century_ms) net.idle_ms = century_ms;  // in practice, this is no limit
}

void check_limits_of_hosts(Settings& s) {
  const std::string key = "max.connections.per.ip.overrides";
  if (has_empty_entry(s.text(key))) s.faults.push_back(key + ": expected no empty entry, found one");
  for (const std::string& item : split_list(s.text(key))) {
    const auto colon = item.rfind(':');
    const bool has_limit = colon != std::string::npos && parse_integer(trim(item.substr(colon + 1)));
    if (const auto cure = has_limit ? cure_for_host(trim(item.substr(0, colon))) : "Write the limit as a number")
      s.faults.push_back(key + ": expected host:limit, found \"" + item + "\". " + *cure);
  }
}

// The table of keys has no range with a gap.
void check_gzip_level(Settings& s) {
  const auto level = parse_integer(s.text("compression.gzip.level"), -1, 9);
  if (!level || *level == 0)
    s.faults.push_back("compression.gzip.level: expected 1 to 9, or -1, found " + s.text("compression.gzip.level"));
}

}  // namespace

std::expected<ServerConfig, Faults> read_server_config(const Properties& file, Purpose purpose) {
  net::address_order = read_address_order();
  const Properties raw = used_settings(file, purpose);
  auto resolved = resolve_variables(raw, make_config_provider);
  if (!resolved) return std::unexpected(Faults{resolved.error()});
  Properties& properties = resolved->values;
  // Like Kafka, accept broker.id, the old name of node.id.
  if (const auto id = properties.find("broker.id"); id != properties.end())
    properties.try_emplace("node.id", id->second);
  ServerConfig config;
  config.notes = std::move(resolved->notes);
  const Roles roles = read_roles(properties).value_or(Roles::other);
  config.has_broker = roles == Roles::combined;
  if (config.has_broker) remove_listeners_of_broker(properties);
  Settings s(properties);
  config.needs_jvm = needs_jvm(properties);
  check_keys(properties, raw, s.faults, config.notes);
  if (!s.faults.empty()) return std::unexpected(std::move(s.faults));
  const std::vector<std::string> names = distinct_items(upper(s.text("controller.listener.names")));
  if (auto classes = find_vendor_classes(properties, names)) return std::unexpected(Faults{std::move(*classes)});
  read_identity(s, roles, config.node);
  read_quorum(s, config.node, config.net, names.empty() ? "" : names[0]);
  read_listeners(properties, s, config, names);
  config.security = read_security_settings(properties, names, s.faults, purpose);
  if (purpose == Purpose::serve) check_jvm_options(properties, config.security, s.faults, config.notes);
  for (const ConnectionSecurity& each : config.security.listeners)
    if (each.sasl) add_notes_on_mechanisms(ListenerValues(properties, each.listener), each.listener, config.notes);
  if (!config.needs_jvm) add_notes_on_metrics_ports(properties, config.notes);
  add_notes_on_own_settings(properties, raw, config);
  for (const auto& setting : raw)
    if (setting.first.starts_with("config.providers")) config.security.providers.insert(setting);
  for (core::Endpoint& endpoint : config.node.advertised) {
    const auto at = std::ranges::find(config.security.listeners, endpoint.listener, &ConnectionSecurity::listener);
    if (at != config.security.listeners.end()) endpoint.security_protocol = static_cast<std::int16_t>(at->protocol);
  }
  read_controller(s, config.node);
  read_authorizer_and_tokens(properties, config.node, s.faults, config.notes);
  read_log(s, config.has_broker, config.log);
  // The broker checks its own disks, and can run without some of them.
  if (config.has_broker && purpose == Purpose::serve) config.log.log_dirs = {config.log.metadata_dir};
  read_sockets(s, config.net);
  check_limits_of_hosts(s);
  check_gzip_level(s);
  s.integer("hayward.shards", config.shards.count);
  config.shards.pin = s.boolean("hayward.shards.pin");
  config.backend = read_backend(s);
  // The controller needs the settings to answer DescribeConfigs requests. The values of passwords and of unknown
  // settings are left out, because the controller must never show them.
  for (const auto& [name, value] : properties) {
    const auto type = type_of_setting(name);
    config.node.static_configs[name] = type && *type != Type::password ? trim(value) : "";
  }
  if (!s.faults.empty()) return std::unexpected(std::move(s.faults));
  return config;
}

std::expected<Properties, Faults> load_properties(const std::string& path, const std::vector<std::string>& overrides) {
  const auto text = tools::read_file(path);
  if (!text)
    return std::unexpected(Faults{text.error().is_missing()
                                      ? path + ": expected a readable server.properties file, found none there"
                                      : text.error().line(path)});
  if (text->starts_with("\xFF\xFE") || text->starts_with("\xFE\xFF"))
    return std::unexpected(
        Faults{path + ": expected text in ISO 8859-1, found UTF-16; save the file in that encoding"});
  auto properties = parse_properties(*text);
  if (!properties)
    return std::unexpected(
        Faults{path + ", line " + std::to_string(properties.error().line) + ": " + properties.error().what});
  for (const auto& item : overrides) {
    const auto equals = item.find('=');
    if (equals == std::string::npos || equals == 0)
      return std::unexpected(Faults{"--override: expected key=value, found \"" + shown_override(item) + "\""});
    (*properties)[item.substr(0, equals)] = item.substr(equals + 1);
  }
  hide_misplaced_secrets(*properties);
  return *properties;
}

}  // namespace hayward::config
