// See status_model.h.
#include "tools/server/monitor/status_model.h"

#include <fmt/format.h>

#include <algorithm>

#include "engine/core/control/brokers/broker_watch.h"
#include "engine/core/image/min_isr_effects.h"
#include "engine/core/raft/guards/disk_watch.h"
#include "tools/server/monitor/topics/phrases.h"

namespace hayward::tools {
namespace {

// Returns for example ", for example in orders and payments".
std::string examples(std::span<const std::string_view> topics, std::size_t most) {
  topics = topics.first(std::min(topics.size(), most));
  return topics.empty() ? "" : ", for example in " + enumeration({topics.begin(), topics.end()}, topics.size());
}

std::string troubled_examples(const core::Report& report, bool offline) {
  constexpr std::size_t most = 3;
  std::vector<std::string_view> topics;
  for (const core::Report::TroubledPartition& partition : report.troubled_partitions) {
    if (offline == (partition.leader_id == no_node) && std::ranges::count(topics, partition.topic) == 0)
      topics.push_back(partition.topic);
  }
  return examples(topics, most);
}

std::string amount(std::int64_t count, std::string_view word) {
  return readable_count(static_cast<std::size_t>(count), word);
}

class ProblemList {
 public:
  explicit ProblemList(const core::Report& report) : report_(report) {}

  std::vector<Problem> find(std::span<const ReplicaView> voters) && {
    if (report_.open_write_ms >= core::raft::stalled_write_ms)
      severe("quorum",
             fmt::format("a write to the disk of this node has taken {} s so far", report_.open_write_ms / 1000));
    for (const std::string_view text : report_.problems) severe("quorum", std::string(text));
    if (report_.unapplied_records > 0) {
      warn("quorum", "topics and brokers are not known yet: " + amount(report_.unapplied_records, "record") +
                         " of the log will be applied when a leader has confirmed them");
    }
    if (report_.knows_metadata) add_metadata();
    for (const ReplicaView& voter : voters) add_voter(voter);
    return std::move(problems_);
  }

 private:
  void severe(std::string_view kind, std::string text) { problems_.push_back({true, kind, std::move(text)}); }
  void warn(std::string_view kind, std::string text) { problems_.push_back({false, kind, std::move(text)}); }

  void add_metadata() {
    add_outages();
    // A leader is often missing for a moment. That becomes a problem only when the quorum has one.
    if (is_stale(report_) && !report_.problems.empty())
      warn("stale", "the figures of brokers and partitions are stale, because no leader confirms them");
    add_replicas();
    add_leftovers();
  }

  void add_outages() {
    constexpr std::size_t most_topics = 5;
    if (report_.offline_count > 0)
      severe("offline",
             amount(report_.offline_count, "partition") + " without a leader" + troubled_examples(report_, true));
    if (report_.below_min_isr_count > 0) {
      std::string text = "producers with acks=all cannot write to " + amount(report_.below_min_isr_count, "partition") +
                         " below the minimum ISR" + examples(report_.topics_below_min_isr, most_topics) +
                         ". Consumers get no new records there, even those written with acks=1";
      for (const std::string_view topic : report_.topics_below_min_isr) text += core::stopped_work_text(topic);
      severe("below_min_isr", std::move(text));
    }
  }

  // Each rolling restart brings partitions to their minimum ISR, so that is only a part of the warning about replicas.
  std::string margin_text() const {
    std::string text;
    if (report_.at_min_isr_count > 0)
      text += ". With one replica less, " + amount(report_.at_min_isr_count, "partition") +
              " at the minimum ISR would stop " + std::string(core::stopped_clients);
    if (report_.assumed_min_isr_count > 0) {
      text += ". For " + amount(report_.assumed_min_isr_count, "partition") +
              ", min.insync.replicas=1 is only assumed: if the brokers' files set more, " +
              std::string(core::stopped_clients) + " may be stopped already";
    }
    return text;
  }

  void add_replicas() {
    if (report_.recent_unclean_elections > 0)
      warn("unclean", amount(report_.recent_unclean_elections, "partition") +
                          " may have lost records by a recent unclean election");
    std::vector<NodeId> fenced;
    for (const core::Report::Broker& broker : report_.brokers) {
      if (broker.fenced) fenced.push_back(broker.id);
    }
    if (!fenced.empty())
      warn("fenced", broker_names(fenced) + (fenced.size() == 1 ? " is" : " are") + " fenced: stopped or unreachable");
    if (report_.lagging_replica_count > 0) {
      warn("not_in_sync", amount(report_.lagging_replica_count, "replica") + " not in sync on " +
                              broker_names(report_.lagging_brokers) + troubled_examples(report_, false) +
                              margin_text());
    }
  }

  void add_leftovers() {
    // Tools set a throttle shortly before a move, and remove it some time after it.
    if (report_.forgotten_throttle_count > 0 && report_.moving_count <= 0 && !report_.has_moving_mark) {
      warn("throttles", "replication is throttled in " + amount(report_.forgotten_throttle_count, "topic") +
                            ", although no partition is moving. `hayward replicas status` shows the throttles");
    }
    if (count_faulty_rules(report_) > 0) warn("rules", "a rule for topics or another config of Hayward is faulty");
  }

  void add_voter(const ReplicaView& voter) {
    if (voter.is_stalled_leader() && voter.id != report_.node_id) {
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

std::vector<Problem> find_problems(const core::Report& report, std::span<const ReplicaView> voters) {
  return ProblemList(report).find(voters);
}

std::size_t count_faulty_rules(const core::Report& report) {
  const auto is_faulty = [](const core::Report::TopicRule& rule) { return !rule.problem.empty(); };
  return static_cast<std::size_t>(std::ranges::count_if(report.topic_rules, is_faulty));
}

std::string_view role_text(const core::Report& report) { return report.is_active ? "active controller" : "standby"; }

bool is_late(const core::Report::Broker& broker, std::int64_t session_ms) {
  return session_ms > 0 && broker.lease_age_ms > session_ms * 3 / 5 && !broker.fenced && !broker.in_controlled_shutdown;
}

std::string_view state_text(const core::Report::Broker& broker, std::int64_t session_ms) {
  return is_late(broker, session_ms) ? "heartbeat late"
                                     : broker_state_text(broker.fenced, broker.in_controlled_shutdown);
}

std::string unwatched_text(std::size_t brokers, std::string_view tried, std::int8_t missing_proof) {
  const auto missing = static_cast<core::MissingProof>(missing_proof);
  const char* its = brokers == 1 ? "its" : "their";
  if (missing == core::MissingProof::of_connections)
    return fmt::format(
        "not watched: {} traffic passes through a proxy, or {} socket.receive.buffer.bytes is negative or very large",
        its, its);
  if (missing == core::MissingProof::of_port) return fmt::format("not watched: a proxy seems to answer at {}", tried);
  return tried.empty() ? fmt::format("not watched: {} address is not known yet", its)
                       : fmt::format("not watched: no connection to a port of {} own at {}", its, tried);
}

}  // namespace hayward::tools
