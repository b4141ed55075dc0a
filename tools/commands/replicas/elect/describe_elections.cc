// Puts the plan of `hayward replicas elect` into words and into JSON.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "engine/base/counted.h"
#include "tools/commands/replicas/describe.h"
#include "tools/commands/replicas/elect/elect.h"

namespace hayward::tools::replicas {
namespace {

constexpr std::size_t shown_elections = 20;

struct Words {
  const char *key, *text;
};

Words words_of(ReplicaLog::State state) {
  using enum ReplicaLog::State;
  switch (state) {
    case readable: return {"readable", "is empty"};
    case unreadable: return {"unreadable", "does not tell what it has"};
    case fenced: return {"fenced", "is missing (fenced)"};
    case unregistered: return {"unregistered", "is missing (not registered)"};
    case no_disk: return {"no_disk", "is missing (it lacks the disk)"};
  }
  std::unreachable();
}

Words words_of(Election::Problem problem) {
  using enum Election::Problem;
  switch (problem) {
    case no_replica: return {"no_replica", "no replica is available"};
    case unreadable_log:
      return {
          "unreadable_log",
          "the logs cannot be compared for certain, because a broker that may be running does not tell what it has"};
    case unknown_epoch:
      return {
          "unknown_epoch",
          "the logs cannot be compared for certain, because a leader epoch is unknown, so only their lengths count"};
    case offline_directory:
      return {"offline_directory",
              "the best available replica is on a new or offline disk, so it may lack records, and Java's controller "
              "would pass it over"};
    case drops_replica:
      return {"drops_replica",
              "the order of the replicas must change, which removes those on unregistered brokers and lowers the "
              "replication factor"};
    case worse_successor:
      return {"worse_successor",
              "this controller would elect a worse replica, and the others would delete their records"};
  }
  std::unreachable();
}

std::string log_line(const ReplicaLog& log) {
  const std::string broker = fmt::format("    broker {} ", log.broker.value);
  if (log.end.offset <= 0) return broker + words_of(log.state).text;
  if (log.is_expired) return fmt::format("{}ends at offset {}, and its records have expired", broker, log.end.offset);
  return fmt::format("{}ends at offset {} in {}{}", broker, log.end.offset,
                     log.last_epoch ? fmt::format("leader epoch {}", log.last_epoch->value) : "an unknown leader epoch",
                     log.discarded == 0
                         ? ""
                         : fmt::format(", and will discard at least its last {}", counted(log.discarded, "offset")));
}

std::string election_line(const Election& election, bool force) {
  if (!election.may_run(force)) return fmt::format("  {}: stays offline", election.name());
  return fmt::format("  {}: elect broker {}; any records from offset {} on are lost", election.name(),
                     election.leader.value, election.log_on(election.leader)->end.offset);
}

// These lines cover all partitions, also those that a long plan does not show.
void show_losses(Session& session, const std::vector<Election>& elections) {
  std::set<NodeId> missing;
  std::map<std::string, std::vector<std::string>> notes;
  for (const Election& election : elections) {
    const auto note = [&](const std::string& text) { notes[text].push_back(election.name()); };
    for (const NodeId id : election.may_run(true) ? election.missing() : Nodes{}) missing.insert(id);
    if (!election.may_run(session.options.force)) {
      note("no election, because " + why_left_out(election));
      if (election.may_run(true) && election.log_on(election.leader)->end.offset == 0)
        note("--force would elect an empty replica, so all records would be lost, if there were any");
      continue;
    }
    for (const Election::Problem problem : election.problems) note(words_of(problem).text);
    if (election.log_on(election.leader)->end.offset == 0)
      note("the new leader is empty, so all records are lost, if there were any");
    if (std::ranges::any_of(election.logs, [](const ReplicaLog& log) { return log.discarded > 0; }))
      note("the logs have diverged, so a running replica will discard records of an older leader epoch");
  }
  for (const auto& [text, names] : notes) session.console.say(fmt::format("For {}: {}.", some_of(names), text));
  if (missing.empty()) return;
  session.console.say(
      fmt::format("If you can, start {} with the old disks instead. A missing replica may have more "
                  "records, also acknowledged ones, and deletes them when it returns after this election.",
                  brokers_text({missing.begin(), missing.end()})));
}

}  // namespace

void show_elections(Session& session, const Cluster& cluster, const std::vector<Election>& elections) {
  const Options& options = session.options;
  const auto runs = [&](const Election& election) { return election.may_run(options.force); };
  session.console.say(fmt::format("Plan for cluster {}: an unclean election for {} of {}.", cluster.id,
                                  std::ranges::count_if(elections, runs),
                                  counted(elections.size(), "offline partition")));
  const std::size_t shown = options.dry_run ? elections.size() : std::min(elections.size(), shown_elections);
  for (std::size_t i = 0; i < shown; ++i) {
    session.console.say(election_line(elections[i], options.force));
    for (const ReplicaLog& log : elections[i].logs) session.console.say(log_line(log));
  }
  if (shown < elections.size())
    session.console.say(fmt::format("  and {} more, which --dry-run shows", elections.size() - shown));
  show_losses(session, elections);
}

// Only the coordinator knows whether a transaction will still end, and find-hanging asks it. By default, that command
// ignores the last 15 minutes. The name of a topic can look like a flag, so it follows an equals sign.
void show_transaction(Session& session, const Election& election, std::int64_t producer, std::int64_t start) {
  const std::string tool = "    kafka-transactions.sh" + session.options.access_flags;
  const std::string place =
      fmt::format("--topic={} --partition {}", election.topic->name, election.partition->index.value);
  session.console.say(fmt::format(
      "Warning: {} has an open transaction of producer {} at offset {}, which stops read_committed consumers.",
      election.name(), producer, start));
  session.console.say(
      "  It may still end by itself. When __transaction_state is online, ask as an administrator whether it hangs:");
  session.console.say(fmt::format("{} find-hanging {} --max-transaction-timeout 0", tool, place));
  session.console.say(
      "  Only if it is listed, stop its producer and abort it. This discards its records, even if they were "
      "committed:");
  session.console.say(fmt::format("{} abort {} --start-offset {}", tool, place, start));
}

void add_elections(Json& json, const std::vector<Election>& elections, bool force) {
  json.key("plan").begin_object().key("elections").begin_array();
  for (const Election& election : elections) {
    add_name(json.begin_object(), election);
    json.key("leader").value(election.may_run(force) ? std::optional(election.leader.value) : std::nullopt);
    json.key("problems").begin_array();
    for (const Election::Problem problem : election.problems) json.value(words_of(problem).key);
    json.end_array().key("replicas").begin_array();
    for (const ReplicaLog& log : election.logs) {
      json.begin_object().key("broker").value(log.broker.value).key("state").value(words_of(log.state).key);
      json.key("end_offset").value(log.is_readable() ? std::optional(log.end.offset) : std::nullopt);
      json.key("leader_epoch").value(log.last_epoch ? std::optional(log.last_epoch->value) : std::nullopt);
      json.key("discarded_offsets").value(log.discarded).end_object();
    }
    json.end_array().end_object();
  }
  json.end_array().end_object();
}

std::string why_left_out(const Election& election) {
  const Election::Problem first = election.problems.at(0);
  if (first == Election::Problem::no_replica) {
    Nodes replicas = election.partition->replicas;
    std::ranges::sort(replicas);
    return fmt::format("{}. Start {} with the old disks", words_of(first).text, brokers_text(replicas));
  }
  if (first == Election::Problem::worse_successor)
    return fmt::format(
        "{}. It can also do that by itself, so stop {} now, before you start any broker. Then elect just these "
        "partitions, with --topic and --partition",
        words_of(first).text, brokers_text(election.rivals));
  std::vector<std::string> texts;
  texts.reserve(election.problems.size());
  for (const Election::Problem problem : election.problems) texts.emplace_back(words_of(problem).text);
  return fmt::format("{}. --force accepts this", fmt::join(texts, "; and "));
}

}  // namespace hayward::tools::replicas
