// See report.h.
#include "tools/commands/watch/report.h"

#include <fmt/format.h>

#include <ranges>

#include "tools/lib/base/time_text.h"
#include "tools/server/monitor/topics/phrases.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools::watch {
namespace {

struct Words {
  const char *name, *text;
};
// The rows are in the order of their enums.
constexpr auto causes = std::to_array({"fence", "registration", "return", "shutdown", "unregistration"});
constexpr auto ports = std::to_array<Words>({
    {"closed", "its port had closed"},
    {"open", "its port was open, as in a pause or a shutdown"},
    {"silent", "its machine had stopped answering"},
    {"shutting_down", "its controlled shutdown had ended"},
    {"unknown", "its port was not watched, or the record arrived late"},
});
constexpr auto reasons = std::to_array<Words>({
    {"unexplained", "no reason is known. Please report these lines"},
    {"restarted", "a restarted broker may have lost records, so Hayward takes it out of its ISRs, as Kafka 4 does"},
    {"demoted", "Java ignores the mark hayward.demote"},
    {"stopping", "a broker has returned during its shutdown, and Hayward neither elects it nor keeps it in an ISR"},
    {"failed_directory", "Hayward elects no replica in a directory that the same heartbeat reports as failed"},
    {"new_disk", "Hayward elects a replica that has lost its disk only if no other replica can have records"},
    {"reassignment", "Hayward would already have ended this reassignment, because its new replicas were in sync"},
    {"outdated_elr", "Hayward removes former replicas from the ELR, and clears it while the feature is off"},
    {"many_offline", "with so many offline partitions, Hayward leaves this unclean election to its periodic scan"},
    {"interrupted", "a failover or the end of the log has interrupted the controller"},
    {"slices", "Hayward's controller has made the changes in slices, between other records"},
    {"failover", "after a failover, Hayward's controller prefers the brokers that have found it"},
    {"unclean_setting", "the result is right if the controller's file has unclean.leader.election.enable=true"},
    {"spread_setting", "the result is right if the controller's file has hayward.leader.election.spread=true"},
});
static_assert(causes.size() == Counts<Cause>().numbers.size() && ports.size() == Counts<PortState>().numbers.size() &&
              reasons.size() == Counts<Reason>().numbers.size());

template <class Kind>
auto all() {
  return std::views::iota(0, int{std::to_underlying(Kind::count_)}) |
         std::views::transform([](int value) { return static_cast<Kind>(value); });
}
const Words& words_of(PortState port) { return ports[std::to_underlying(port)]; }
const Words& words_of(Reason reason) { return reasons[std::to_underlying(reason)]; }

std::string_view verdict_of(Reason reason) {
  return reason == Reason::unexplained ? "unexplained" : is_judged(reason) ? "deliberate" : "not_judged";
}
constexpr std::array<std::string_view, 4> verdicts = {"equal", "deliberate", "unexplained", "not_judged"};
std::uint64_t partitions_with(std::string_view verdict, const Decisions& decisions) {
  std::uint64_t count = verdict == "equal" ? decisions.equal : 0;
  for (const Reason reason : all<Reason>()) count += verdict_of(reason) == verdict ? decisions.unequal[reason] : 0;
  return count;
}

std::string seconds(std::int64_t ms) { return fmt::format("{:.1f}", static_cast<double>(ms) / 1000); }

std::string crash_summary(const Crashes& crashes, std::string_view who) {
  if (!crashes.has_reached_a_port)
    return "The command has reached no broker's port, so it knows nothing about crashes.";
  const std::uint64_t closed = crashes.fences[PortState::closed], unknown = crashes.fences[PortState::unknown];
  const std::uint64_t others = crashes.fences.sum() - closed - unknown;
  std::string text = fmt::format("{} fenced no broker whose port was seen to close.", who);
  if (closed > 0) {
    const std::string least = seconds(crashes.least_ms), most = seconds(crashes.most_ms);
    text = fmt::format("{} fenced {} whose {} had closed {} s earlier.", who, readable_count(closed, "broker"),
                       closed == 1 ? "port" : "ports", least == most ? most : least + " to " + most);
  }
  if (others > 0) text += fmt::format(" {} had no closed port.", readable_count(others, "other fence"));
  if (unknown > 0) text += fmt::format(" For {}, the port is not known.", readable_count(unknown, "fence"));
  if (crashes.went_on == 0) return text + " No port closed while its broker went on.";
  return text + fmt::format(" {} closed while {} went on.", readable_count(crashes.went_on, "port"),
                            crashes.went_on == 1 ? "its broker" : "their brokers");
}

std::string decision_summary(const Decisions& decisions, std::string_view who) {
  // A registration is a part of a return.
  const auto operations =
      std::max<std::uint64_t>(decisions.operations.sum() - decisions.operations[Cause::registration], 1);
  if (decisions.operations.sum() == 0)
    return "No broker was fenced, returned or shut down, so there is no decision to compare.";
  std::string text =
      fmt::format("Hayward would have decided as {} did for {} of {}, in {} {}.", who, readable_number(decisions.equal),
                  readable_count(decisions.equal + decisions.unequal.sum(), "partition"), readable_number(operations),
                  operations == 1 ? "fence, return or shutdown" : "fences, returns and shutdowns");
  for (const auto& [verdict, words] : {std::pair{"deliberate", " It differs on purpose for {}."},
                                       {"unexplained", " It differs without a known reason for {}."},
                                       {"not_judged", " {} could not be judged."}}) {
    if (const std::uint64_t count = partitions_with(verdict, decisions); count > 0)
      text += fmt::format(fmt::runtime(words), readable_count(count, "partition"));
  }
  return text;
}

std::string reach_summary(const Crashes& crashes) {
  std::vector<NodeId> ids;
  ids.reserve(crashes.unreachable.size());
  for (const BrokerPort& port : crashes.unreachable) ids.push_back(port.broker);
  return fmt::format(
      "The command watches the ports of {}{}. It cannot see the brokers' own connections, so the controller's real "
      "rule is stricter: it also needs those to end, and proof that no proxy is between.",
      readable_count(crashes.watched, "broker"), ids.empty() ? "" : ", and cannot reach " + broker_names(ids));
}

std::string roles_text(const Roles& roles) {
  return fmt::format("leader {}, ISR {}, ELR {}", roles.leader == no_node ? "none" : std::to_string(roles.leader.value),
                     ids_or_none(roles.isr), ids_or_none(roles.elr));
}

std::string differences_text(const Decisions& decisions) {
  std::string text;
  for (const Reason reason : all<Reason>()) {
    std::uint64_t left = decisions.unequal[reason];
    if (left == 0) continue;
    const char* heading = !is_judged(reason)              ? "Not judged"
                          : reason == Reason::unexplained ? "Different"
                                                          : "Deliberate";
    text += fmt::format("\n{}, {}: {}.\n", heading, readable_count(left, "partition"), words_of(reason).text);
    Offset operation = no_offset;
    for (const Difference& each : decisions.listed) {
      if (each.reason != reason) continue;
      if (std::exchange(operation, each.at.offset) != each.at.offset)
        text += fmt::format("  {}  {} of broker {}, offset {}\n", recovery::utc_text(each.at.time_ms),
                            causes[std::to_underlying(each.cause)], each.broker.value, operation.value);
      text += terminal::format("    {}-{} had {}. The log has {}. Hayward: {}.\n", each.topic, each.partition.value,
                               roles_text(each.before), roles_text(each.written), roles_text(each.decided));
      --left;
    }
    if (left > 0 && is_judged(reason))
      text += fmt::format("  and {} more; `hayward watch --from` lists all\n", readable_number(left));
  }
  return text;
}

std::string crashes_text(const Crashes& crashes) {
  std::string text;
  const auto add_heading = [&](std::string_view heading, std::size_t listed, std::uint64_t count) {
    if (listed > 0)
      text += fmt::format("\n{}{}:\n", heading, listed < count ? fmt::format(", the last {}", listed) : "");
  };
  const auto add_ports = [&](std::string_view heading, const auto& listed, std::uint64_t count) {
    add_heading(heading, listed.size(), count);
    for (const BrokerPort& port : listed)
      text += terminal::format("  {}  broker {} at {}\n", recovery::utc_text(port.since_ms), port.broker.value,
                               port.address.empty() ? "no address" : port.address);
  };
  add_heading("Fences", crashes.last_fences.size(), crashes.fences.sum());
  for (const Fence& fence : crashes.last_fences) {
    text += fmt::format("  {}  broker {}, offset {}: {}{}{}\n", recovery::utc_text(fence.at.time_ms),
                        fence.broker.value, fence.at.offset.value, words_of(fence.port).text,
                        fence.earlier_ms > 0 ? " " + seconds(fence.earlier_ms) + " s earlier" : "",
                        fence.spans_failover ? ", which includes a failover or an outage of the controllers" : "");
  }
  add_ports("Ports that closed while their broker went on", crashes.last_went_on, crashes.went_on);
  add_ports("Ports that cannot be reached", crashes.unreachable, 0);
  return text;
}

void add_stamp(Stamp at, Json& json) { json.key("offset").value(at.offset.value).key("time_ms").value(at.time_ms); }

void add_decisions(const Decisions& decisions, Json& json) {
  json.key("decisions").begin_object().key("operations").begin_object();
  for (const Cause cause : all<Cause>()) json.key(causes[std::to_underlying(cause)]).value(decisions.operations[cause]);
  json.end_object();
  for (const std::string_view verdict : verdicts) json.key(verdict).value(partitions_with(verdict, decisions));
  json.key("other_changes").value(decisions.other_changes).key("reasons").begin_array();
  for (const Reason reason : all<Reason>()) {
    if (decisions.unequal[reason] == 0) continue;
    json.begin_object().key("reason").value(words_of(reason).name).key("verdict").value(verdict_of(reason));
    json.key("partitions").value(decisions.unequal[reason]).key("text").value(words_of(reason).text).end_object();
  }
  json.end_array().key("differences").begin_array();
  for (const Difference& each : decisions.listed) {
    add_stamp(each.at, json.begin_object());
    json.key("operation").value(causes[std::to_underlying(each.cause)]).key("broker").value(each.broker.value);
    json.key("topic").value(each.topic).key("partition").value(each.partition.value);
    for (const auto& [key, roles] :
         {std::pair{"before", &each.before}, {"written", &each.written}, {"hayward", &each.decided}}) {
      json.key(key).begin_object().key("leader").value(roles->leader.value);
      json.key("isr").array(roles->isr).key("elr").array(roles->elr).end_object();
    }
    json.key("reason").value(words_of(each.reason).name).end_object();
  }
  json.end_array().end_object();
}

void add_crashes(const Crashes& crashes, Json& json) {
  const auto add_ports = [&](std::string_view key, const auto& listed) {
    json.key(key).begin_array();
    for (const BrokerPort& port : listed) {
      json.begin_object().key("broker").value(port.broker.value).key("address").value(port.address);
      json.key("time_ms").value(port.since_ms).end_object();
    }
    json.end_array();
  };
  json.key("crashes").begin_object().key("fences").begin_object();
  for (const PortState port : all<PortState>()) json.key(words_of(port).name).value(crashes.fences[port]);
  json.end_object().key("last_fences").begin_array();
  for (const Fence& fence : crashes.last_fences) {
    add_stamp(fence.at, json.begin_object());
    json.key("broker").value(fence.broker.value).key("port").value(words_of(fence.port).name);
    json.key("earlier_ms").value(fence.earlier_ms > 0 ? std::optional(fence.earlier_ms) : std::nullopt);
    json.key("spans_failover").value(fence.spans_failover).end_object();
  }
  json.end_array().key("went_on").value(crashes.went_on).key("watched").value(crashes.watched);
  add_ports("last_went_on", crashes.last_went_on);
  add_ports("unreachable", crashes.unreachable);
  json.end_object();
}

}  // namespace

std::vector<std::string> summary_of(const Findings& findings) {
  const Decisions& decisions = findings.decisions;
  const bool is_java = decisions.only_by_java && decisions.operations.sum() > 0;
  std::vector<std::string> lines;
  if (findings.crashes) lines.push_back(crash_summary(*findings.crashes, is_java ? "Java" : "The controller"));
  lines.push_back(decision_summary(decisions, is_java ? "Java" : "the controller"));
  if (!findings.trouble.empty()) lines.push_back("The report is not up to date, because " + findings.trouble);
  if (decisions.missed_records > 0)
    lines.push_back(fmt::format("{} could not be judged, because the leader's log had moved past the command.",
                                readable_count(static_cast<std::size_t>(decisions.missed_records), "record")));
  if (findings.crashes) lines.push_back(reach_summary(*findings.crashes));
  if (decisions.first) {
    lines.push_back(fmt::format("The decisions are those in the offsets {} to {}, from {} to {}.",
                                decisions.first->offset.value, decisions.last.offset.value,
                                recovery::utc_text(decisions.first->time_ms),
                                recovery::utc_text(decisions.last.time_ms)));
  }
  if (decisions.other_changes > 0)
    lines.back() += fmt::format(" That leaves out {} of partitions, such as those that leaders and admins ask for.",
                                readable_count(decisions.other_changes, "other change"));
  return lines;
}

std::string report_text(const Findings& findings) {
  std::string text = findings.cluster_id.empty() ? "" : terminal::format("Cluster {}\n\n", findings.cluster_id);
  for (const std::string& line : summary_of(findings)) text += terminal::format("{}\n", line);
  if (findings.crashes) text += crashes_text(*findings.crashes);
  return text + differences_text(findings.decisions);
}

std::string report_json(const Findings& findings, const std::string& error) {
  const Decisions& decisions = findings.decisions;
  Json json;
  json.begin_object().key("done").value(error.empty());
  if (!error.empty()) json.key("error").value(error);
  json.key("cluster_id").value(findings.cluster_id).key("summary").array(summary_of(findings));
  for (const auto& [key, at] : {std::pair{"first", decisions.first.value_or(Stamp{})}, {"last", decisions.last}}) {
    add_stamp(at, json.key(key).begin_object());
    json.end_object();
  }
  json.key("missed_records").value(decisions.missed_records);
  add_decisions(decisions, json);
  if (findings.crashes) add_crashes(*findings.crashes, json);
  else json.key("crashes").null();
  return json.end_object().take() + "\n";
}

void add_metrics(const Findings& findings, MetricsText& text) {
  const Crashes& crashes = *findings.crashes;
  text.family("hayward_watch_partitions_total", "counter", "Decisions about partitions, compared with Hayward's");
  for (const std::string_view verdict : verdicts)
    text.sample(partitions_with(verdict, findings.decisions), label("verdict", verdict));
  text.counter("hayward_watch_missed_records_total", "Records that the leader had deleted before they were fetched",
               findings.decisions.missed_records);
  text.family("hayward_watch_fences_total", "counter", "Fences of brokers, by the state of the broker's port");
  for (const PortState port : all<PortState>()) text.sample(crashes.fences[port], label("port", words_of(port).name));
  text.counter("hayward_watch_went_on_total", "Ports that closed while their broker went on", crashes.went_on);
  text.gauge("hayward_watch_unreachable_brokers", "Unfenced brokers whose port the command cannot reach",
             crashes.unreachable.size());
}

}  // namespace hayward::tools::watch
