// See lost_replicas.h.
#include "tools/server/run/lost_replicas.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include "engine/core/node/report.h"
#include "log/formats/meta_properties.h"
#include "log/io/names.h"
#include "schemas/messages/assign_replicas_to_dirs_response.h"
#include "schemas/runtime/reader.h"
#include "schemas/runtime/writer.h"
#include "tools/server/process/read_file.h"
#include "tools/server/run/directories.h"

namespace hayward::tools {
namespace {

constexpr std::size_t partitions_per_report = 2250;  // like a broker
constexpr std::int64_t pause_between_reports_ns = 200'000'000;

// A broker creates this file after it has loaded its partitions, even if it has none, and its other files before that.
// With log.cleaner.enable=false, it is missing, so the folders alone decide.
constexpr const char* file_of_loaded_broker = "cleaner-offset-checkpoint";

bool is_partition_folder(const std::string& name) {
  const std::size_t dash = name.find_last_not_of("0123456789");
  return dash != std::string::npos && name[dash] == '-' && dash + 1 < name.size() &&
         name != log::partition_directory_name && name != log::combined_directory_name;
}

// nullopt: the directory cannot be read.
std::optional<std::set<std::string>> partition_folders(const std::filesystem::path& directory) {
  std::set<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (std::string name = at->path().filename(); is_partition_folder(name)) names.insert(std::move(name));
  }
  if (error) return std::nullopt;
  return names;
}

std::optional<DirectoryId> id_if_unused(const std::filesystem::path& directory) {
  if (std::error_code error; std::filesystem::exists(directory / file_of_loaded_broker, error) || error)
    return std::nullopt;
  const auto folders = partition_folders(directory);
  if (!folders || !folders->empty()) return std::nullopt;
  const std::string path = directory / log::meta_properties_name;
  const auto meta = log::parse_meta_properties(read_file(path).value_or(""), path);
  return meta ? meta->directory_id : std::nullopt;
}

// A leader's image is ahead of the commits, and any image can be behind them.
bool has_exactly_the_commits(const core::Node& node) {
  const core::NodeView view = node.view();
  return view.image_is_whole && view.applied_commit == view.caught_up_commit &&
         node.image().last_offset() < view.applied_commit;
}

// Empty if the leader has accepted the report. It refuses single partitions only if they have just been deleted or
// moved, and the next look at the image shows that.
std::string fault_of(const core::PeerReply& reply) {
  Arena arena;
  Reader reader(reply.body);
  messages::AssignReplicasToDirsResponse response;
  if (reply.failed || !decode(reader, reply.api_version, arena, response)) return "does not answer";
  // The broker registers at the same time, and thereby gets a new epoch.
  if (response.error_code == ErrorCode::none || response.error_code == ErrorCode::stale_broker_epoch) return "";
  return fmt::format("answers {}", name(response.error_code));
}

}  // namespace

UnusedDirectories find_unused_directories(const config::LogSettings& log) {
  UnusedDirectories unused;
  for (const auto& directory : log.broker_dirs) {
    if (const auto id = id_if_unused(directory)) unused.ids.push_back(*id);
  }
  if (unused.ids.empty()) return unused;
  for (const auto& directory : log.broker_dirs) {
    if (auto folders = partition_folders(directory)) unused.elsewhere.merge(*folders);
  }
  return unused;
}

std::vector<const core::Partition*> find_hidden_losses(const core::Image& image, NodeId broker,
                                                       const UnusedDirectories& unused) {
  const core::Topics& topics = image.topics();
  const core::BrokerRegistration* registration = image.cluster().broker(broker);
  const bool is_fenced = registration == nullptr || registration->fenced;
  std::vector<const core::Partition*> lost;
  for (const core::Partition& partition : topics.replica_of(broker)) {
    if (std::ranges::count(unused.ids, *partition.directory_of(broker)) == 0) continue;
    if (partition.replicas().size() == 1) continue;  // no other replica has records to lose
    // Such a replica must copy the records before it can join the ISR, and the broker's registration removes it from
    // the ELR, because an unused directory shows no clean shutdown.
    if (is_fenced && partition.has_leader() && !partition.in_isr(broker)) continue;
    if (!unused.elsewhere.contains(fmt::format("{}-{}", topics.topic_of(partition).name, partition.index.value)))
      lost.push_back(&partition);
  }
  return lost;
}

messages::AssignReplicasToDirsRequest loss_report(const core::Image& image, const core::BrokerRegistration& broker,
                                                  std::span<const core::Partition* const> lost, Arena& arena) {
  messages::AssignReplicasToDirsRequest request;
  request.broker_id = broker.id;
  request.broker_epoch = broker.epoch;
  auto& directory = request.directories.push_back(arena);
  directory.id = directory_lost;
  for (const core::Partition* partition : lost.first(std::min(lost.size(), partitions_per_report))) {
    auto& topic = directory.topics.push_back(arena);
    topic.topic_id = image.topics().topic_of(*partition).id;
    topic.partitions.push_back(arena).partition_index = partition->index;
  }
  return request;
}

LossReporter::LossReporter(const config::ServerConfig& config, ring::Port& port, net::Resolver& resolver,
                           net::PeersConfig peers, driver::LogLine log)
    : config_(config.node),
      unused_(find_unused_directories(config.log)),
      log_(std::move(log)),
      peers_(port, resolver, std::move(peers), {.replied = [this](const core::PeerReply& reply) { on_reply(reply); }},
             log_) {}

bool LossReporter::finish(const core::Node& node, const Time& now) {
  if (unused_.ids.empty()) return true;
  if (is_asking_ || now.mono.ns < next_look_ns_ || !has_exactly_the_commits(node)) return false;
  next_look_ns_ = now.mono.ns + pause_between_reports_ns;
  const auto lost = find_hidden_losses(node.image(), config_.node_id, unused_);
  if (lost.empty()) return true;
  if (!std::exchange(has_warned_, true)) {
    log_(core::LogLevel::warn,
         fmt::format("a log directory of this node is empty, but has the id of one that had replicas. The broker "
                     "starts when the active controller knows of the loss (partitions: {}). If a partition stays "
                     "offline, start the other brokers, and run `hayward replicas elect`",
                     lost.size()));
  }
  // If somebody has unregistered the broker, there is no epoch for the report until it has registered again.
  if (const core::BrokerRegistration* broker = node.image().cluster().broker(config_.node_id)) {
    Arena arena;
    send(node.report(now), loss_report(node.image(), *broker, lost, arena));
  }
  return false;
}

void LossReporter::send(const core::Report& report, const messages::AssignReplicasToDirsRequest& request) {
  if (!report.is_active && !report.leader_endpoint) return;
  Buffer body(encoded_size(request, 0));
  Writer writer(body);
  encode(writer, request, 0);
  is_asking_ = true;
  peers_.send({.peer = report.known_leader,
               .endpoint = report.is_active ? own_endpoint(config_) : *report.leader_endpoint,
               .api_key = messages::AssignReplicasToDirsRequest::api_key,
               .body = std::move(body)});
}

void LossReporter::on_reply(const core::PeerReply& reply) {
  is_asking_ = false;
  const std::string fault = fault_of(reply);
  if (std::exchange(last_fault_, fault) == fault || fault.empty()) return;
  log_(core::LogLevel::warn,
       fmt::format("the broker waits, because controller {} {} when this node reports its lost replicas; trying again",
                   reply.peer.value, fault));
}

}  // namespace hayward::tools
