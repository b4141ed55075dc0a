// See reader.h.
#include "tools/commands/status/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "engine/base/counted.h"
#include "schemas/messages/hayward_status_request.h"
#include "tools/lib/client/addresses.h"
#include "tools/lib/client/lost_metadata.h"

namespace hayward::tools::status {
namespace {

std::unexpected<std::string> status_refused(const std::string& address, ErrorCode error) {
  return std::unexpected(
      fmt::format("{}: expected a status, found {}. It needs the right DESCRIBE on the cluster. "
                  "Before a controller has found a leader, only super.users have it",
                  address, hayward::name(error)));
}

std::expected<void, std::string> ask_hayward(Report& report) {
  const auto answer = report.client->call<Values>(messages::HaywardStatusRequest{}, 0);
  if (!answer) return std::unexpected(answer.error());
  if (answer->error_code != ErrorCode::none) return status_refused(report.address, answer->error_code);
  report.values = *answer;
  if (answer->unapplied_records > 0) {
    report.why_no_metadata =
        counted(answer->unapplied_records, "record of the log is applied when a leader has confirmed it",
                "records of the log are applied when a leader has confirmed them");
  } else if (answer->log_end_offset == Offset{0}) {
    report.why_no_metadata = "the log of this node is empty";
  }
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

}  // namespace

std::expected<Report, std::string> StatusReader::choose() {
  const auto notice = announce_search("a controller", options_.servers);
  std::optional<Report> chosen;
  std::string problems;
  for (const std::string& address : addresses_) {
    auto report = ask_controller(address, options_.timeout_of_one_ms(), options_.security);
    if (!report) {
      problems += (problems.empty() ? "" : ". ") + report.error();
      continue;
    }
    const bool is_active = report->values.is_active;
    if (!chosen || is_active) chosen = std::move(*report);
    if (is_active) break;
  }
  if (!chosen) return std::unexpected(options_.with_sources(problems));
  if (const auto found = std::ranges::find(addresses_, chosen->address); found != addresses_.end())
    std::rotate(addresses_.begin(), found, found + 1);
  return std::move(*chosen);
}

void StatusReader::complete(Report& report) {
  if (report.is_java()) return java_.complete(report, options_);
  constexpr int leader_ms = 500;  // the report is useful without its answer
  const Values& values = report.values;
  const auto leader =
      std::ranges::find_if(values.voters, [&](const auto& voter) { return voter.id == values.leader_id; });
  if (leader == values.voters.end() || leader->id == values.node_id) return;
  const std::string address = address_of({"", std::string(leader->host), static_cast<std::uint16_t>(leader->port)});
  auto its = ask_controller(address, std::min(leader_ms, options_.timeout_ms), options_.security);
  if (its && !its->is_java() && its->values.cluster_id == values.cluster_id)
    report.of_leader = std::make_unique<Report>(std::move(*its));
}

std::expected<Report, std::string> StatusReader::read() {
  auto report = choose();
  if (report) complete(*report);
  return report;
}

std::expected<Report, std::string> StatusReader::read_active() {
  auto leader = find_leader(options_);
  if (!leader) return std::unexpected(leader.error().line);
  probe(leader->view, options_.security, false);  // only the controllers that answer are asked for alarms
  for (const std::string& alarm : find_lost_metadata(options_, &*leader)) {
    if (!is_about_few_brokers(alarm)) return std::unexpected(alarm);
  }
  auto report = ask_controller(leader->address, options_.timeout_ms, options_.security);
  if (!report) return report;
  if (!report->values.is_active)
    return std::unexpected(report->address + ": expected the active controller, found a standby; try again");
  complete(*report);
  return report;
}

}  // namespace hayward::tools::status
