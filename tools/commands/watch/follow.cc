// See follow.h.
#include "tools/commands/watch/follow.h"

#include <thread>

#include "log/io/batch_check.h"
#include "tools/lib/client/quorum.h"
#include "tools/lib/log_copy/log_fetcher.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools::watch {
namespace {

constexpr std::int64_t between_views_ns = ms_to_ns(1000);
constexpr std::chrono::milliseconds between_searches(200);

class Follower {
 public:
  Follower(const LeaderSearchOptions& search, const std::string& cluster_id, WatchedCluster& cluster)
      : quorum_(search),
        cluster_(cluster),
        fetcher_(copy_, "", "The report ends here; start the command again to watch the present quorum") {
    if (!cluster_id.empty()) fetcher_.cluster_id = cluster_id;
  }

  [[noreturn]] void run(const std::function<void()>& on_start) {
    quorum_.repeat([this] {
      connect();
      while (!step()) {
      }
    });
    on_start();
    for (std::string last_problem;;) {
      try {
        if (!client_) connect();
        if (step()) last_problem.clear();
      } catch (const Stop& stop) {
        if (stop.exit_code == exit_refused) throw;
        client_.reset();
        quorum_.forget_leader();
        cluster_.note_trouble(without_secrets(stop.what()));
        if (std::exchange(last_problem, stop.what()) != stop.what()) report_error(0, "trying again: " + last_problem);
        std::this_thread::sleep_for(between_searches);
      }
    }
  }

 private:
  void connect() {
    const Leader& leader = quorum_.leader();
    QuorumView view = leader.view;
    if (leader.told_cluster_id && !fetcher_.cluster_id) fetcher_.cluster_id = view.cluster_id;
    if (leader.told_cluster_id && view.cluster_id != fetcher_.cluster_id)
      refuse("{}: expected the cluster id {}, found {}", leader.address, *fetcher_.cluster_id, view.cluster_id);
    auto client = fetcher_.connect(leader, quorum_.known());
    if (!client) throw Stop(exit_unavailable, client.error().line);
    client_.emplace(std::move(*client));
    view.cluster_id = fetcher_.cluster_id.value_or("");
    cluster_.note_quorum(std::move(view));
    quorum_.forget_leader();  // so that the connection of the search does not stay open
  }

  // Returns whether the cluster has all committed records.
  bool step() {
    const recovery::Fetched fetched = fetcher_.fetch(*client_, copy_.end, copy_.epoch);
    if (const auto id = fetcher_.newer_snapshot(fetched)) {
      load_snapshot(*id);
      return false;
    }
    if (const auto [batches, last] = fetcher_.committed_batches(fetched); last) {
      cluster_.add(batches);
      copy_.end = log::end_of(*last);
      copy_.epoch = last->epoch;
      copy_.last_crc = last->crc;
    }
    const bool is_current = fetched.high_watermark > Offset{0} && copy_.end >= fetched.high_watermark;
    if (is_current) cluster_.note_current(fetcher_.leader_epoch());
    if (const MonoTime now = time_now().mono; now >= view_due_) {
      view_due_ = now + between_views_ns;
      std::string fault;  // the next fetch has it too
      if (auto view = describe_quorum(*client_, quorum_.known().patience_ms, fault))
        cluster_.note_quorum(std::move(*view));
    }
    return is_current;
  }

  void load_snapshot(core::SnapshotId id) {
    auto log = cluster_.make_log(id.end);
    Buffer rest;
    fetcher_.download(*client_, id, "the leader's snapshot", [&](Bytes part) {
      rest.insert(rest.end(), part.begin(), part.end());
      Bytes unread = rest;
      while (const auto header = check_batch(unread)) {
        log->add_snapshot(*header, unread.first(header->size()));
        unread = unread.subspan(header->size());
      }
      rest.erase(rest.begin(), rest.end() - std::ssize(unread));
    });
    if (!rest.empty()) throw Stop(exit_unavailable, "expected intact batches in the leader's snapshot, found others");
    const bool is_first = copy_.end == Offset{0};
    if (!is_first && !cluster_.is_continued_by(log->metadata.image)) fetcher_.refuse_history();
    cluster_.use_log(std::move(log), is_first ? 0 : id.end.value - copy_.end.value);
    copy_.end = id.end;
    copy_.epoch = id.epoch;
    copy_.last_crc.reset();
  }

  Quorum quorum_;
  WatchedCluster& cluster_;
  recovery::Copy copy_;  // it has no files, and only says where the log ends
  recovery::LogFetcher fetcher_;
  std::optional<Client> client_;
  MonoTime view_due_{INT64_MIN};
};

}  // namespace

void follow(const LeaderSearchOptions& search, const std::string& cluster_id, WatchedCluster& cluster,
            const std::function<void()>& on_start) {
  Follower(search, cluster_id, cluster).run(on_start);
}

}  // namespace hayward::tools::watch
