// `hayward status`: shows the quorum, the brokers with their leases, and the log offsets of a running controller.
// Owner: tools. Runs on the main thread.
#include <fmt/format.h>

#include <cinttypes>
#include <cstdio>
#include <ctime>

#include "engine/base/json.h"
#include "schemas/messages/hayward_status_request.h"
#include "schemas/messages/hayward_status_response.h"
#include "tools/client/client.h"
#include "tools/commands/commands.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/report_error.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

using Status = messages::HaywardStatusResponse;
using Certificates = std::vector<key_store::CertificateInfo>;

struct StatusOptions {
  std::string controller = "127.0.0.1:9093";
  int timeout_ms = 5000;
  bool json = false;
  std::string command_config;
};

const char* broker_state(const Status::Broker& broker) {
  if (broker.fenced) return "fenced";
  return broker.in_controlled_shutdown ? "shutting down" : "unfenced";
}

std::string age(std::int64_t ms) { return ms < 0 ? "none" : fmt::format("{:.1f} s", static_cast<double>(ms) / 1000); }
std::string ago(std::int64_t ms) { return ms < 0 ? "unknown" : age(ms) + " ago"; }

void print_metadata(const Status& s) {
  if (s.unapplied_records > 0) {
    terminal::print("metadata:  not known yet: {} records of the log are applied when a leader has confirmed them\n",
                    s.unapplied_records);
    return;
  }
  terminal::print("metadata:  version {}, {} topics, {} partitions\n", s.metadata_version, s.topic_count,
                  s.partition_count);
  if (s.offline_count > 0) {
    terminal::print("offline:   {} of {} partitions; `hayward explain TOPIC-N` says why\n", s.offline_count,
                    s.partition_count);
    for (const auto& partition : s.offline_partitions) terminal::print("           {}\n", partition);
    if (s.offline_partitions.empty()) terminal::print("           their names need the right DESCRIBE on the topics\n");
    else if (std::ssize(s.offline_partitions) < s.offline_count) terminal::print("           and others\n");
  }
  terminal::print("brokers:   {}\n", s.brokers.size());
  for (const auto& b : s.brokers) {
    terminal::print(
        "           {:>6} {:<13} {}:{}  epoch {}, last heartbeat {}, leads {} of {} replicas, metadata offset {}",
        b.id.value, broker_state(b), b.host, b.port, b.epoch.value, ago(b.lease_age_ms), b.leader_count,
        b.replica_count, b.metadata_offset.value);
    if (b.cordoned_count > 0) terminal::print(", {} of {} directories cordoned", b.cordoned_count, b.directory_count);
    terminal::print("\n");
  }
}

void print_text(const Status& s, const Certificates& certificates) {
  terminal::print("node {} of cluster {}, Hayward {}, up {}\n", s.node_id.value, s.cluster_id, s.version,
                  age(s.uptime_ms));
  terminal::print("role:      {}\n", s.is_active ? "active controller" : "standby");
  for (const auto& problem : s.problems) terminal::print("PROBLEM:   {}\n", problem);
  if (s.leader_id == no_node) terminal::print("quorum:    no leader, epoch {}\n", s.epoch.value);
  else terminal::print("quorum:    leader {}, epoch {}\n", s.leader_id.value, s.epoch.value);
  for (const auto& v : s.voters)
    terminal::print("           voter {} at {}:{}, log end {}, directory {}\n", v.id.value, v.host, v.port,
                    v.log_end_offset.value, v.directory_id.to_string());
  for (const auto& o : s.observers)
    terminal::print("           observer {}, log end {}, fetched {}\n", o.id.value, o.log_end_offset.value,
                    ago(o.last_fetch_age_ms));
  terminal::print("log:       {} to {}, flushed {}, committed {}\n", s.log_start_offset.value, s.log_end_offset.value,
                  s.flushed_offset.value, s.high_watermark.value);
  for (const auto& snapshot : s.snapshots)
    terminal::print("           snapshot {}-{}, {} bytes\n", snapshot.end_offset.value, snapshot.epoch.value,
                    snapshot.size);
  print_metadata(s);
  for (const auto& certificate : certificates)
    terminal::print("certificate: {}, {}\n", certificate.subject,
                    key_store::expiry_text(certificate.expires_s, std::time(nullptr)));
}

void add_certificates(Json& json, const Certificates& certificates) {
  json.key("certificates").begin_array();
  for (const auto& certificate : certificates) {
    json.begin_object().key("subject").value(certificate.subject).key("expires_s").value(certificate.expires_s);
    json.end_object();
  }
  json.end_array();
}

void add_brokers(Json& json, const Status& s) {
  json.key("brokers").begin_array();
  for (const auto& b : s.brokers) {
    json.begin_object();
    json.key("id").value(b.id.value).key("epoch").value(b.epoch.value).key("state").value(broker_state(b));
    json.key("host").value(b.host).key("port").value(b.port).key("rack").value(b.rack);
    json.key("lease_age_ms").value(b.lease_age_ms).key("metadata_offset").value(b.metadata_offset.value);
    json.key("leaders").value(b.leader_count).key("replicas").value(b.replica_count);
    json.key("directories").value(b.directory_count).key("cordoned_directories").value(b.cordoned_count);
    json.end_object();
  }
  json.end_array();
}

void add_quorum(Json& json, const Status& s) {
  json.key("quorum").begin_object().key("leader").value(s.leader_id.value).key("epoch").value(s.epoch.value);
  json.key("voters").begin_array();
  for (const auto& v : s.voters) {
    json.begin_object().key("id").value(v.id.value).key("directory_id").value(v.directory_id.to_string());
    json.key("host").value(v.host).key("port").value(v.port).key("log_end").value(v.log_end_offset.value).end_object();
  }
  json.end_array().key("observers").begin_array();
  for (const auto& o : s.observers) {
    json.begin_object().key("id").value(o.id.value).key("log_end").value(o.log_end_offset.value);
    json.key("last_fetch_age_ms").value(o.last_fetch_age_ms).end_object();
  }
  json.end_array().end_object();
}

void print_json(const Status& s, const Certificates& certificates) {
  Json json;
  json.begin_object();
  json.key("node").value(s.node_id.value).key("cluster").value(s.cluster_id).key("version").value(s.version);
  json.key("uptime_ms").value(s.uptime_ms).key("active").value(s.is_active);
  add_quorum(json, s);
  json.key("log").begin_object().key("start").value(s.log_start_offset.value).key("end").value(s.log_end_offset.value);
  json.key("flushed").value(s.flushed_offset.value).key("high_watermark").value(s.high_watermark.value);
  json.key("snapshots").begin_array();
  for (const auto& snapshot : s.snapshots) {
    json.begin_object().key("end").value(snapshot.end_offset.value).key("epoch").value(snapshot.epoch.value);
    json.key("bytes").value(snapshot.size).end_object();
  }
  json.end_array().end_object();
  json.key("metadata").begin_object().key("version").value(s.metadata_version).key("topics").value(s.topic_count);
  json.key("partitions").value(s.partition_count).key("known").value(s.unapplied_records == 0);
  json.key("offline").value(s.offline_count).key("offline_partitions").begin_array();
  for (const auto& partition : s.offline_partitions) json.value(partition);
  json.end_array().end_object().key("problems").begin_array();
  for (const auto& problem : s.problems) json.value(problem);
  json.end_array();
  add_brokers(json, s);
  add_certificates(json, certificates);
  json.end_object();
  terminal::print("{}\n", json.text());
}

int status(const StatusOptions& options) {
  const auto security = load_client_security(options.command_config);
  if (!security) return report_error(exit_usage, security.error());
  auto client = Client::connect(options.controller, options.timeout_ms, *security);
  auto answer = client ? client->call<Status>(messages::HaywardStatusRequest{}, 0)
                       : std::expected<Status, std::string>(std::unexpected(client.error()));
  if (!answer) {
    return report_error(exit_unavailable, answer.error());
  }
  if (answer->error_code != ErrorCode::none) {
    return report_error(exit_unavailable,
                        fmt::format("expected a status, found {}. It needs the right DESCRIBE on the cluster. "
                                    "Before a controller has found a leader, only super.users have it",
                                    hayward::name(answer->error_code)));
  }
  const Certificates certificates = client->certificates();
  options.json ? print_json(*answer, certificates) : print_text(*answer, certificates);
  return exit_ok;
}

}  // namespace

void add_status(CLI::App& app, Command& chosen) {
  auto* command =
      app.add_subcommand("status", "Show the quorum, brokers, leases and log offsets of a running Hayward controller");
  auto options = std::make_shared<StatusOptions>();
  command
      ->add_option("--controller,--bootstrap-controller", options->controller, "host:port of the controller's listener")
      ->capture_default_str();
  command->add_option("--command-config", options->command_config, command_config_help);
  command->add_option("--timeout-ms", options->timeout_ms, "how long to wait for the response")->capture_default_str();
  command->add_flag("--json", options->json, "print one JSON object instead of text");
  command->callback([&chosen, options] { chosen = [options] { return status(*options); }; });
}

}  // namespace hayward::tools
