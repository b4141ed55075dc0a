// See reader.h.
#include "tools/commands/status/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <thread>
#include <utility>

#include "engine/base/address_of.h"
#include "engine/base/counted.h"
#include "engine/core/control/configs/topic_matches.h"
#include "engine/core/metadata_version.h"
#include "schemas/messages/hayward_status_request.h"
#include "schemas/runtime/assert.h"
#include "tools/lib/client/addresses.h"
#include "tools/lib/client/lost_metadata.h"
#include "tools/lib/log_copy/log_report.h"

namespace hayward::tools::status {
namespace {

using messages::HaywardStatusResponse;

std::unexpected<std::string> status_refused(const std::string& address, ErrorCode error) {
  return std::unexpected(
      fmt::format("{}: expected a status, found {}. It needs the right DESCRIBE on the cluster. "
                  "Before a controller has found a leader, only super.users have it",
                  address, hayward::name(error)));
}

std::expected<void, std::string> ask_hayward(Report& report) {
  const auto answer = report.client->call<HaywardStatusResponse>(messages::HaywardStatusRequest{}, 0);
  if (!answer) return std::unexpected(answer.error());
  if (answer->error_code != ErrorCode::none) return status_refused(report.address, answer->error_code);
  core::Report& values = report.values;
  static_cast<HaywardStatusResponse&>(values) = *answer;
  if (answer->unapplied_records > 0) {
    report.why_no_metadata =
        counted(answer->unapplied_records, "record of the log is applied when a leader has confirmed it",
                "records of the log are applied when a leader has confirmed them");
  } else if (answer->log_end_offset == Offset{0}) {
    report.why_no_metadata = "the log of this node is empty";
  }
  values.knows_metadata = report.why_no_metadata.empty();
  if (!values.knows_metadata) values.below_min_isr_count = values.at_min_isr_count = values.assumed_min_isr_count = -1;
  return {};
}

// The rest takes longer, so it is only read for the controller that is shown.
std::expected<void, std::string> ask_whether_java_leads(Report& report) {
  std::string fault;
  const auto view = describe_quorum(*report.client, 0, fault);
  if (!fault.empty()) return std::unexpected(fault);
  if (!view && view.error() == ErrorCode::cluster_authorization_failed)
    return status_refused(report.address, view.error());
  report.values.is_active = view.has_value();
  return {};
}

std::expected<Report, std::string> ask_controller(const std::string& address, int timeout_ms,
                                                  const ClientSecurity& security) {
  auto client = Client::connect(address, timeout_ms, security);
  if (!client) return std::unexpected(client.error().line);
  const auto peer = client->peer();
  if (!peer) return std::unexpected(peer.error());
  if (peer->implementation() == Implementation::no_controller) {
    return std::unexpected(address +
                           ": expected a controller's listener, found a broker's; the broker's setting "
                           "controller.quorum.bootstrap.servers or controller.quorum.voters names the controllers");
  }
  Report report;
  report.address = address;
  report.implementation = peer->implementation();
  report.features = peer->features();
  report.certificates = client->certificates();
  report.client = std::make_unique<Client>(std::move(*client));
  const auto asked = report.is_java() ? ask_whether_java_leads(report) : ask_hayward(report);
  if (!asked) return std::unexpected(asked.error());
  return report;
}

void set_unknown(core::Report& values) {
  values.epoch = Epoch{-1};
  values.log_start_offset = values.log_end_offset = values.flushed_offset = no_offset;
  values.uptime_ms = -1;
  values.topic_count = values.partition_count = -1;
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

void add_image(core::Report& values, const core::Image& image) {
  core::TopicRules rules;
  core::add_metadata(image, rules, {}, values);
  for (core::Report::TopicRule& row : values.topic_rules) {
    if (!row.can_be_counted) continue;
    const core::TopicRule* rule = rules.in_force(row.name, {}, image.configs());
    core::TopicMatches count;
    for (int slice = 0; slice < slices_of_one_status && count.next; ++slice)
      core::count_matches(*rule->pattern, image.topics(), {}, count);
    row.matched_topics = static_cast<std::int64_t>(count.matched);
    row.checked_topics = static_cast<std::int64_t>(count.checked);
  }
}

// Only the active controller detects crashes, and a standby's setting can differ from it.
std::string_view crash_detection_of(const Report& report) {
  if (report.java_leads) return "off";
  if (report.of_leader != nullptr) return crash_detection_of(*report.of_leader);
  return report.values.is_active ? report.values.crash_detection : "";
}

}  // namespace

std::expected<Report, std::string> StatusReader::choose() {
  const auto notice = announce_search("a controller", options_.servers);
  std::optional<Report> chosen;
  std::vector<std::string> errors;
  for (const std::string& address : addresses_) {
    auto report = ask_controller(address, options_.timeout_of_one_ms(), options_.security);
    if (!report) {
      errors.push_back(report.error());
      continue;
    }
    const bool is_active = report->values.is_active;
    if (!chosen || is_active) chosen = std::move(*report);
    if (is_active) break;
  }
  if (!chosen) return std::unexpected(options_.with_sources(join_address_errors(errors)));
  if (const auto found = std::ranges::find(addresses_, chosen->address); found != addresses_.end())
    std::rotate(addresses_.begin(), found, found + 1);
  return std::move(*chosen);
}

void StatusReader::ask_leader(Report& of_standby) const {
  constexpr int leader_ms = 500;  // the report is useful without its answer
  const core::Report& values = of_standby.values;
  const auto leader =
      std::ranges::find_if(values.voters, [&](const auto& voter) { return voter.id == values.leader_id; });
  if (leader == values.voters.end() || leader->id == values.node_id) return;
  const std::string address = address_of(*leader);
  auto its = ask_controller(address, std::min(leader_ms, options_.timeout_ms), options_.security);
  if (!its) return;
  if (its->is_java()) of_standby.java_leads = its->values.is_active;
  else if (its->values.cluster_id == values.cluster_id)
    of_standby.of_leader = std::make_unique<Report>(std::move(*its));
}

std::expected<Report, std::string> StatusReader::complete(Report report) {
  if (report.is_java()) java_.complete(report, options_, cluster_id_);
  else ask_leader(report);
  report.values.crash_detection = crash_detection_of(report);
  const std::string_view found = report.values.cluster_id;
  if (cluster_id_.empty() || found.empty() || found == cluster_id_) return report;
  return std::unexpected(
      options_.with_sources(fmt::format("{}: expected the cluster {}, found {}", report.address, cluster_id_, found)));
}

std::expected<Report, std::string> StatusReader::read() {
  auto report = choose();
  if (!report) return report;
  return complete(std::move(*report));
}

std::expected<Report, std::string> StatusReader::read_active() {
  auto leader = find_leader(options_);
  if (!leader) return std::unexpected(leader.error().line);
  probe(leader->view, options_.security, false);  // only the controllers that answer are asked for alarms
  for (const std::string& alarm : find_lost_metadata(options_, &*leader)) {
    if (!is_about_few_brokers(alarm)) return std::unexpected(alarm);
  }
  std::vector<NodeId> unreachable;
  for (const ReplicaView& voter : leader->view.voters)
    if (voter.answers == false) unreachable.push_back(voter.id);
  if (!unreachable.empty()) std::this_thread::sleep_for(std::chrono::milliseconds(unreachable_ms));
  auto report = ask_controller(leader->address, options_.timeout_ms, options_.security);
  if (!report) return report;
  report->unreachable_voters = std::move(unreachable);
  if (!report->values.is_active)
    return std::unexpected(report->address + ": expected the active controller, found a standby; try again");
  return complete(std::move(*report));
}

void count_rule_matches(Report& report, const LeaderSearchOptions& options, int most_slices) {
  auto& rules = report.values.topic_rules;
  if (report.is_java() || !report.why_no_metadata.empty()) return;
  if (std::ranges::none_of(rules, &core::Report::TopicRule::can_be_counted)) return;
  // Another request on the report's own connection would overwrite the texts of the report.
  auto client = Client::connect(report.address, options.timeout_of_one_ms(), options.security);
  if (!client) return;
  for (core::Report::TopicRule& rule : rules) {
    if (!rule.can_be_counted) continue;
    messages::HaywardStatusRequest request;
    request.rule_to_count = rule.name;
    for (int slice = 0; slice < most_slices && request.first_topic_to_count >= 0; ++slice) {
      const auto answer = client->call<HaywardStatusResponse>(request, 0);
      if (!answer || answer->checked_topics < 0) break;
      if (slice == 0) rule.matched_topics = rule.checked_topics = 0;
      rule.matched_topics += answer->matched_topics;
      rule.checked_topics += answer->checked_topics;
      request.first_topic_to_count = answer->next_topic_to_count;
    }
  }
}

void JavaReader::complete(Report& report, const LeaderSearchOptions& options, const std::string& cluster_id) {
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
  auto leader = find_leader(source.search);
  if (!leader) {
    report.values.is_active = false;
    report.values.problems.push_back(*report.values.arena, report.values.arena->copy(leader.error().line));
    report.why_no_metadata = "Java's controller tells it only through the leader of the quorum";
    return;
  }
  recovery::add_quorum_view(leader->view, report.values);
  add_own_node(report, *leader);
  const auto peer = leader->client.peer();
  report.java_leads = peer && peer->implementation() == Implementation::java;
  if (!leader->told_cluster_id && cluster_id.empty()) {
    report.why_no_metadata = "the leader tells the cluster id only to users with the right ALTER. Add --cluster-id";
    return;
  }
  if (!leader->told_cluster_id && leads_cluster(*leader, cluster_id) == false) {
    report.values.cluster_id = "another";
    return;
  }
  source.cluster_id = leader->told_cluster_id ? leader->view.cluster_id : cluster_id;
  source.search.servers = leader->address;
  add_metadata(report, source);
}

void JavaReader::add_metadata(Report& report, const recovery::BackupOptions& source) {
  try {
    if (copy_ == nullptr) copy_ = std::make_unique<recovery::PrivateCopy>();
    add_image(report.values, recovery::Metadata(copy_->fetch(source)).image);
    report.values.cluster_id = report.values.arena->copy(source.cluster_id);  // the leader has accepted it
  } catch (const std::runtime_error& error) {                                 // Stop, or an error of std::filesystem
    copy_.reset();  // the next leader may have another history
    report.why_no_metadata = std::string("cannot read the metadata log: ") + error.what();
  }
}

}  // namespace hayward::tools::status
