// See java_reader.h.
#include "tools/commands/status/java_reader.h"

#include <stdexcept>

#include "engine/base/parse_number.h"
#include "engine/core/control/configs/topic_matches.h"
#include "engine/core/metadata_version.h"
#include "engine/core/node/requests/status.h"
#include "engine/core/node/requests/status_of_moves.h"
#include "schemas/runtime/assert.h"
#include "tools/commands/status/rule_counts.h"

namespace hayward::tools::status {
namespace {

void set_unknown(Values& values) {
  values.epoch = Epoch{-1};
  values.log_start_offset = values.log_end_offset = values.flushed_offset = no_offset;
  values.uptime_ms = -1;
  values.topic_count = values.partition_count = -1;
}

void add_quorum_view(Report& report, const QuorumView& view) {
  Values& values = report.values;
  Arena& arena = *report.arena;
  values.cluster_id = arena.copy(view.cluster_id);
  values.leader_id = view.leader;
  values.epoch = view.epoch;
  values.high_watermark = Offset{view.high_watermark};
  for (const ReplicaView& voter : view.voters) {
    auto& row = values.voters.push_back(arena);
    const std::size_t colon = voter.address.rfind(':');
    row.id = voter.id;
    row.directory_id = voter.directory;
    row.host = arena.copy(voter.address.substr(0, colon));
    row.port = parse_number<std::uint16_t>(voter.address.substr(colon + 1)).value_or(0);
    row.log_end_offset = Offset{voter.log_end};
    if (voter.id != view.leader) row.last_fetch_age_ms = voter.fetched_ago_ms.value_or(-1);
    row.caught_up_age_ms = voter.caught_up_ago_ms.value_or(-1);
  }
  for (const ReplicaView& observer : view.observers) {
    auto& row = values.observers.push_back(arena);
    row.id = observer.id;
    row.log_end_offset = Offset{observer.log_end};
    row.last_fetch_age_ms = observer.fetched_ago_ms.value_or(-1);
  }
}

// Java does not tell its id. A standby that was reached under another name than its advertised one stays unknown.
void add_own_node(Report& report, const Leader& leader) {
  report.values.is_active = leader.address == report.address;
  for (const auto* group : {&leader.view.voters, &leader.view.observers}) {
    for (const ReplicaView& node : *group) {
      if (report.values.is_active ? node.id != leader.view.leader : node.address != report.address) continue;
      report.values.node_id = node.id;
      report.values.log_end_offset = Offset{node.log_end};
      return;
    }
  }
}

void add_rules(Report& report, const core::Image& image, const core::MovesReport& moves) {
  core::TopicRules rules;
  core::add_moves_and_rules(moves, rules.show({}, image.configs()), *report.arena, report.values);
  core::add_own_cluster_configs(image.configs(), *report.arena, report.values);
  for (const std::string_view name : core::topic_rule_keys) {
    const core::TopicRule* rule = rules.in_force(name, {}, image.configs());
    if (rule == nullptr || !rule->pattern) continue;
    core::TopicMatches count;
    for (int slice = 0; slice < slices_of_one_status && count.next; ++slice)
      core::count_matches(*rule->pattern, image.topics(), {}, count);
    report.rule_counts[std::string(name)] = {static_cast<std::int64_t>(count.matched),
                                             static_cast<std::int64_t>(count.checked)};
  }
}

void add_image(Report& report, const core::Image& image) {
  Values& values = report.values;
  Arena& arena = *report.arena;
  const auto& topics = image.topics();
  values.metadata_version = image.features().level(core::metadata_version_feature);
  core::Report of_image;
  core::add_metadata(image, of_image);
  core::add_partition_status(of_image, arena, values);
  add_rules(report, image, of_image.moves);
  for (const auto& [id, broker] : image.cluster().brokers()) {
    auto& row = values.brokers.push_back(arena);
    row.id = id;
    row.epoch = broker.epoch;
    row.fenced = broker.fenced;
    row.in_controlled_shutdown = broker.in_controlled_shutdown;
    if (!broker.endpoints.empty()) {
      row.host = arena.copy(broker.endpoints.front().host);
      row.port = broker.endpoints.front().port;
    }
    if (broker.rack) row.rack = arena.copy(*broker.rack);
    row.leader_count = static_cast<std::int32_t>(topics.led_by(id).size());
    row.replica_count = static_cast<std::int32_t>(topics.replica_of(id).size());
    row.directory_count = static_cast<std::int32_t>(broker.log_dirs.size());
    if (broker.cordoned_log_dirs) row.cordoned_count = static_cast<std::int32_t>(broker.cordoned_log_dirs->size());
  }
}

}  // namespace

void JavaReader::complete(Report& report, const LeaderSearchOptions& options) {
  HAYWARD_ASSERT(report.is_java(), "Hayward's own status is complete");
  set_unknown(report.values);
  if (const auto at = report.features.find(std::string(core::metadata_version_feature)); at != report.features.end())
    report.values.metadata_version = at->second;
  recovery::BackupOptions source;
  source.search = options;
  source.search.servers = report.address;
  for (const std::string& other : options.addresses()) {
    if (other != report.address) source.search.servers += "," + other;
  }
  const auto leader = find_leader(source.search);
  if (!leader) {
    report.values.is_active = false;
    report.values.problems.push_back(*report.arena, report.arena->copy(leader.error().line));
    report.why_no_metadata = "Java's controller tells it only through the leader of the quorum";
    return;
  }
  add_quorum_view(report, leader->view);
  add_own_node(report, *leader);
  if (!leader->told_cluster_id) {
    report.why_no_metadata = "the leader did not tell the cluster id, which needs the right ALTER on the cluster";
    return;
  }
  source.cluster_id = leader->view.cluster_id;
  source.search.servers = leader->address;
  add_metadata(report, source);
}

void JavaReader::add_metadata(Report& report, const recovery::BackupOptions& source) {
  try {
    if (copy_ == nullptr) copy_ = std::make_unique<recovery::PrivateCopy>();
    add_image(report, recovery::Metadata(copy_->fetch(source)).image);
  } catch (const std::runtime_error& error) {  // recovery::Stop, or an error of std::filesystem
    copy_.reset();                             // the next leader may have another history
    report.why_no_metadata = std::string("cannot read the metadata log: ") + error.what();
  }
}

}  // namespace hayward::tools::status
