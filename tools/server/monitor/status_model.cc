// See status_model.h.
#include "tools/server/monitor/status_model.h"

#include <fmt/format.h>

#include <algorithm>

#include "engine/core/image/min_isr_effects.h"
#include "engine/core/raft/guards/disk_watch.h"
#include "tools/server/monitor/moves_and_rules.h"
#include "tools/server/monitor/topics/phrases.h"

namespace hayward::tools {
namespace {

// Returns for example ", for example in orders and payments".
std::string examples(std::vector<std::string> topics, std::size_t most) {
  topics.resize(std::min(topics.size(), most));
  return topics.empty() ? "" : ", for example in " + enumeration(topics, topics.size());
}

std::string troubled_examples(const core::Report& report, bool offline) {
  constexpr std::size_t most = 3;
  std::vector<std::string> topics;
  for (const core::Report::Partition& partition : report.troubled) {
    if (offline == (partition.leader == no_node) && std::ranges::count(topics, partition.topic) == 0)
      topics.push_back(partition.topic);
  }
  return examples(std::move(topics), most);
}

std::string partitions_text(std::int64_t count) { return readable_count(static_cast<std::size_t>(count), "partition"); }

class ProblemList {
 public:
  explicit ProblemList(const core::Report& report) : report_(report) {}

  std::vector<Problem> find(std::span<const std::string> of_quorum, std::span<const ReplicaView> voters) && {
    if (report_.open_write_ms >= core::raft::stalled_write_ms)
      severe("quorum",
             fmt::format("a write to the disk of this node has taken {} s so far", report_.open_write_ms / 1000));
    for (const std::string& text : of_quorum) severe("quorum", text);
    if (report_.unapplied_records > 0) {
      warn("quorum", "topics and brokers are not known yet: " +
                         readable_count(static_cast<std::size_t>(report_.unapplied_records), "record") +
                         " of the log will be applied when a leader has confirmed them");
    }
    if (report_.knows_metadata()) add_metadata(!of_quorum.empty());
    for (const ReplicaView& voter : voters) add_voter(voter);
    return std::move(problems_);
  }

 private:
  void severe(std::string_view kind, std::string text) { problems_.push_back({true, kind, std::move(text)}); }
  void warn(std::string_view kind, std::string text) { problems_.push_back({false, kind, std::move(text)}); }

  void add_metadata(bool quorum_has_problem) {
    add_outages();
    // A leader is often missing for a moment. That becomes a problem only when the quorum has one.
    if (is_stale(report_) && quorum_has_problem)
      warn("stale", "the figures of brokers and partitions are stale, because no leader confirms them");
    add_replicas();
    add_leftovers();
  }

  void add_outages() {
    constexpr std::size_t most_topics = 5;
    if (report_.offline > 0)
      severe("offline",
             readable_count(report_.offline, "partition") + " without a leader" + troubled_examples(report_, true));
    if (report_.min_isr.below > 0) {
      std::string text = "producers with acks=all cannot write to " + partitions_text(report_.min_isr.below) +
                         " below the minimum ISR" + examples(report_.topics_below_min_isr, most_topics) +
                         ". Consumers get no new records there, even those written with acks=1";
      for (const std::string& topic : report_.topics_below_min_isr) text += core::stopped_work_text(topic);
      severe("below_min_isr", std::move(text));
    }
  }

  // Each rolling restart brings partitions to their minimum ISR, so that is only a part of the warning about replicas.
  std::string margin_text() const {
    std::string text;
    if (report_.min_isr.at > 0)
      text += ". With one replica less, " + partitions_text(report_.min_isr.at) + " at the minimum ISR would stop " +
              std::string(core::stopped_clients);
    if (report_.min_isr.assumed > 0) {
      text += ". For " + partitions_text(report_.min_isr.assumed) +
              ", min.insync.replicas=1 is only assumed: if the brokers' files set more, " +
              std::string(core::stopped_clients) + " may be stopped already";
    }
    return text;
  }

  void add_replicas() {
    if (report_.recent_unclean_elections > 0)
      warn("unclean", readable_count(report_.recent_unclean_elections, "partition") +
                          " may have lost records by a recent unclean election");
    std::vector<NodeId> fenced;
    for (const core::Report::Broker& broker : report_.brokers) {
      if (broker.fenced) fenced.push_back(broker.id);
    }
    if (!fenced.empty())
      warn("fenced", broker_names(fenced) + (fenced.size() == 1 ? " is" : " are") + " fenced: stopped or unreachable");
    if (report_.lagging_replicas > 0) {
      warn("not_in_sync", readable_count(report_.lagging_replicas, "replica") + " not in sync on " +
                              broker_names(report_.behind) + troubled_examples(report_, false) + margin_text());
    }
  }

  void add_leftovers() {
    // Tools set a throttle shortly before a move, and remove it some time after it.
    const core::MovesReport& moves = report_.moves;
    if (moves.forgotten_throttles > 0 && moves.moving == 0 && !moves.has_moving_mark) {
      warn("throttles", "replication is throttled in " + readable_count(moves.forgotten_throttles, "topic") +
                            ", although no partition is moving. `hayward replicas status` shows the throttles");
    }
    if (count_faulty_rules(report_) > 0) warn("rules", "a rule for topics or another config of Hayward is faulty");
  }

  void add_voter(const ReplicaView& voter) {
    if (voter.is_stalled_leader() && voter.id != report_.node) {
      warn("quorum", fmt::format("the leader {} has waited for its disk for {} s", voter.id.value,
                                 voter.caught_up_ago_ms.value_or(0) / 1000));
    }
    if (voter.state == ReplicaState::silent) warn("quorum", fmt::format("voter {} does not fetch", voter.id.value));
    if (voter.state == ReplicaState::behind) warn("quorum", fmt::format("voter {} is behind", voter.id.value));
  }

  const core::Report& report_;
  std::vector<Problem> problems_;
};

}  // namespace

std::vector<Problem> find_problems(const core::Report& report, std::span<const std::string> of_quorum,
                                   std::span<const ReplicaView> voters) {
  return ProblemList(report).find(of_quorum, voters);
}

void add_problems(Json& json, std::string_view key, std::span<const Problem> problems) {
  json.key(key).begin_array();
  for (const Problem& problem : problems) {
    json.begin_object().key("severe").value(problem.severe).key("text").value(problem.text);
    json.key("kind").value(problem.kind).end_object();
  }
  json.end_array();
}

std::string_view role_text(const core::Report& report) { return report.active ? "active controller" : "standby"; }

std::string_view state_text(const core::Report::Broker& broker, std::int64_t session_ms) {
  // Only the leader knows the age of a heartbeat, so no broker is late in the report of a follower.
  const bool is_late = session_ms > 0 && broker.lease_age_ms.value_or(0) > session_ms * 3 / 5;
  return is_late && !broker.fenced && !broker.shutting_down ? "heartbeat late"
                                                            : broker_state_text(broker.fenced, broker.shutting_down);
}

std::string unwatched_text(std::size_t brokers, std::string_view tried, core::MissingProof missing) {
  const char* its = brokers == 1 ? "its" : "their";
  if (missing == core::MissingProof::of_connections)
    return fmt::format(
        "not watched: {} traffic passes through a proxy, or {} socket.receive.buffer.bytes is negative or very large",
        its, its);
  if (missing == core::MissingProof::of_port) return fmt::format("not watched: a proxy seems to answer at {}", tried);
  return tried.empty() ? fmt::format("not watched: {} address is not known yet", its)
                       : fmt::format("not watched: no connection to a port of {} own at {}", its, tried);
}

void add_crash_detection(Json& json, const core::Report& report) {
  const auto or_null = [](const std::string& text) {
    return text.empty() ? std::nullopt : std::optional<std::string_view>(text);
  };
  json.key("crash_detection").begin_object().key("mode").value(or_null(report.crash_detection));
  json.key("unwatched").begin_array();
  for (const core::Report::Broker& broker : report.brokers) {
    if (!broker.unwatched_at) continue;
    json.begin_object().key("id").value(broker.id.value).key("tried").value(or_null(*broker.unwatched_at));
    json.key("text").value(unwatched_text(1, *broker.unwatched_at, broker.missing_proof)).end_object();
  }
  json.end_array().end_object();
}

void add_min_isr(Json& json, const core::Report& report) {
  json.key("min_isr").begin_object().key("below").value(report.min_isr.below).key("at").value(report.min_isr.at);
  json.key("assumed").value(report.min_isr.assumed).key("topics_below").array(report.topics_below_min_isr);
  json.key("topics_at").array(report.topics_at_min_isr);
  json.end_object();
}

}  // namespace hayward::tools
