// Asks the brokers what their replicas of offline partitions contain. Each step asks about all partitions at once.
#include <algorithm>

#include "schemas/runtime/assert.h"
#include "tools/commands/replicas/elect/elect.h"

namespace hayward::tools::replicas {
namespace {

// Collects questions, each for the sake of one log.
class Questions {
 public:
  void add(const LogQuestion& question, ReplicaLog& log) {
    questions_.push_back(question);
    logs_.push_back(&log);
  }

  template <class Take>
  void ask(Admin& admin, LogPlace place, Take&& take) const {
    const std::vector<LogPosition> answers = admin.find_in_logs(place, questions_);
    HAYWARD_ASSERT(answers.size() == questions_.size(), "each question has an answer");
    for (std::size_t i = 0; i < answers.size(); ++i) take(questions_[i], *logs_[i], answers[i]);
  }

 private:
  std::vector<LogQuestion> questions_;
  std::vector<ReplicaLog*> logs_;
};

void read_last_epochs(Admin& admin, std::vector<Election>& elections) {
  struct Search {
    LogQuestion question;
    ReplicaLog* log;
    EpochSearch epochs;
  };
  Questions starts;
  for (Election& election : elections) {
    for (ReplicaLog& log : election.logs) {
      if (log.end.offset > 0) starts.add({election, log.broker}, log);
    }
  }
  std::vector<Search> searches;
  starts.ask(admin, LogPlace::start, [&](const LogQuestion& question, ReplicaLog& log, const LogPosition& start) {
    if (!start.is_found()) return;
    log.is_expired = start.offset >= log.end.offset;
    // If retention has deleted all records, every older epoch seems to reach the end of the log.
    if (!log.is_expired) searches.push_back({question, &log, {log.end.offset, log.end.epoch}});
    else if (start.epoch.value >= 0) log.last_epoch = start.epoch;
  });
  while (true) {
    std::erase_if(searches, [](const Search& search) { return search.epochs.is_done(); });
    if (searches.empty()) return;
    Questions round;
    for (Search& search : searches) {
      search.question.epoch = search.epochs.question();
      round.add(search.question, *search.log);
    }
    auto search = searches.begin();
    round.ask(admin, LogPlace::end_of_epoch, [&](const LogQuestion&, ReplicaLog& log, const LogPosition& end) {
      search->epochs.take(end);
      log.last_epoch = search->epochs.result();
      ++search;
    });
  }
}

// A follower will ask its new leader the same question, and cut its log there.
void read_discarded(Admin& admin, std::vector<Election>& elections) {
  Questions ends;
  for (Election& election : elections) {
    for (ReplicaLog& log : election.logs) {
      if (log.last_epoch && log.last_epoch != election.log_on(election.leader)->last_epoch)
        ends.add({election, election.leader, *log.last_epoch}, log);
    }
  }
  ends.ask(admin, LogPlace::end_of_epoch, [](const LogQuestion&, ReplicaLog& log, const LogPosition& end) {
    if (end.is_found()) log.discarded = std::max<std::int64_t>(0, log.end.offset - end.offset);
  });
}

}  // namespace

std::vector<Election> read_log_ends(Admin& admin, const Cluster& cluster, const std::vector<PartitionRef>& partitions) {
  std::vector<Election> elections;
  for (const PartitionRef& each : partitions) {
    Election& election = elections.emplace_back(Election{each});
    for (const NodeId id : each.partition->replicas) election.logs.push_back({id});
  }
  Questions ends;
  for (Election& election : elections) {
    for (ReplicaLog& log : election.logs) {
      const Broker::State state = cluster.find(log.broker)->state;
      if (state == Broker::State::up) ends.add({election, log.broker}, log);
      else if (state == Broker::State::fenced) log.state = ReplicaLog::State::fenced;
      else if (state == Broker::State::unregistered) log.state = ReplicaLog::State::unregistered;
    }
  }
  ends.ask(admin, LogPlace::end, [](const LogQuestion& question, ReplicaLog& log, const LogPosition& end) {
    log.end = end;
    // Until the controller knows of a failed disk, it could elect this replica.
    if (end.is_found()) log.state = ReplicaLog::State::readable;
    else if (end.result != LogPosition::Result::no_answer && contains(question.partition->offline, log.broker))
      log.state = ReplicaLog::State::no_disk;
  });
  return elections;
}

std::vector<Election> plan_elections(Admin& admin, const Cluster& cluster,
                                     const std::vector<PartitionRef>& partitions) {
  std::vector<Election> elections = read_log_ends(admin, cluster, partitions);
  read_last_epochs(admin, elections);
  for (Election& election : elections) choose_leader(cluster, election);
  read_discarded(admin, elections);
  return elections;
}

}  // namespace hayward::tools::replicas
