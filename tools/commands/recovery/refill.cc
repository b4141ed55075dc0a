// See refill.h.
#include "tools/commands/recovery/refill.h"

#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "engine/base/prng.h"
#include "log/io/names.h"
#include "schemas/runtime/assert.h"
#include "tools/commands/recovery/confirm_leader.h"
#include "tools/commands/recovery/install.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/base/wait.h"
#include "tools/lib/client/addresses.h"
#include "tools/lib/client/lost_metadata.h"
#include "tools/lib/client/metadata_fetch.h"
#include "tools/lib/client/node_role.h"
#include "tools/lib/log_copy/backup.h"
#include "tools/lib/log_copy/backup_source.h"
#include "tools/lib/log_copy/private_copy.h"
#include "tools/server/process/random_seed.h"

namespace hayward::tools::recovery {
namespace {

// The leader's log is first copied to this folder of the metadata directory.
constexpr const char* download_name = "unfinished-refill";
constexpr int one_voter_ms = 2000;

[[noreturn]] void refuse_dynamic_quorum(NodeId self) {
  refuse(
      "expected a voter of a static quorum (controller.quorum.voters, kraft.version 0), found none. A dynamic quorum "
      "tells a new disk from the old one: run `hayward quorum remove {}`, format the node with "
      "--no-initial-controllers, start it, and run `hayward quorum add`",
      self.value);
}

// Every voter names its epoch when it refuses a fetch of an older epoch. Such a fetch changes nothing.
std::expected<Epoch, std::string> epoch_at(const std::string& address, const std::string& cluster_id,
                                           const ClientSecurity& security) {
  constexpr std::int16_t version = 17;
  auto client = Client::connect(address, one_voter_ms, security);
  if (!client) return std::unexpected(client.error().line);
  Arena arena;
  auto request = metadata_fetch(Epoch{0}, Offset{0}, Epoch{0}, arena);
  if (!cluster_id.empty()) request.cluster_id = cluster_id;
  const auto answer = fetch_metadata(*client, request, version);
  if (!answer) return std::unexpected(answer.error());
  ErrorCode error = answer->error_code;
  if (error == ErrorCode::none && answer->partition) {
    const auto& partition = *answer->partition;
    if (partition.current_leader.leader_epoch >= Epoch{0}) return partition.current_leader.leader_epoch;
    error = partition.error_code;
  }
  const bool denied = error == ErrorCode::cluster_authorization_failed;
  return std::unexpected(fmt::format("{}: expected an epoch, found {}{}", address, name(error),
                                     denied ? "; this needs the right CLUSTER_ACTION on the cluster" : ""));
}

class Refill {
 public:
  Refill(const RefillOptions& options, const config::ServerConfig& config)
      : options_(options), config_(config), self_(config.node.node_id), directory_(config.log.metadata_dir) {
    result_.cluster_id = options.cluster_id;
    search_.security = options.security;
    search_.timeout_ms = options.timeout_ms;
  }

  Refilled run() {
    read_voters();
    auto lock = lock_if_used(directory_);
    for (const fs::path& directory : config_.log.log_dirs) check_directory(directory);
    repeat_until_timeout([this] { return confirm_leader(); });
    if (fs::exists(directory_ / log::partition_directory_name)) {
      read_old_log();
      result_.old_log = place_for_old_log(work_directory(config_)).string();
    }
    if (options_.dry_run) {
      fetch_and_check(PrivateCopy());
      return result_;
    }
    lock_for_writing(directory_, lock);
    if (config_.has_broker) make_directories(work_directory(config_));
    const PrivateCopy download(work_directory(config_) / download_name);
    fetch_and_check(download);
    install_copy();
    return result_;
  }

 private:
  // `step` returns an objection that time can end, or else an empty text. Its first try can take long.
  void repeat_until_timeout(const std::function<std::string()>& step) const {
    std::string objection = step();
    if (objection.empty()) return;
    const auto notice = say_if_slow(objection + ". Trying again");
    for (Wait wait(std::chrono::milliseconds(options_.timeout_ms), std::chrono::milliseconds(100)); !objection.empty();
         objection = step()) {
      if (!wait.again()) refuse("{}", objection);
    }
  }

  bool is_assumed_down(const std::string& address) const {
    return std::ranges::count(options_.assumed_down, address) > 0;
  }

  void read_voters() {
    for (const core::Voter& voter : config_.node.static_voters) {
      const std::string address = address_of(voter.endpoints.at(0));
      if (voter.id == self_) {
        own_address_ = address;
        continue;
      }
      others_.push_back({voter.id, address, Epoch{0}, is_assumed_down(address)});
      search_.servers += (search_.servers.empty() ? "" : ",") + address;
    }
    if (own_address_.empty()) refuse_dynamic_quorum(self_);
    if (others_.size() < 2) {
      refuse(
          "expected at least three voters, found {}, so there is no leader without this node. Use `hayward recover` "
          "(docs/operating/recovery.md)",
          others_.size() + 1);
    }
  }

  void check_cluster(const std::string& source, const std::string& id) {
    if (result_.cluster_id.empty()) result_.cluster_id = id;
    if (!id.empty() && id != result_.cluster_id)
      refuse("{}: expected the cluster id {}, found {}", source, result_.cluster_id, id);
  }

  void check_directory(const fs::path& directory) {
    const auto meta = check_log_directory(directory, config_);
    if (!meta) return;
    check_cluster(directory, meta->cluster_id.value_or(""));
    if (meta->cluster_id == "") has_empty_id_ = true;
    if (directory == directory_) directory_id_ = meta->directory_id;
  }

  // A damaged log proves nothing, so it counts as empty.
  void read_old_log() {
    try {
      old_ = read_log(directory_ / log::partition_directory_name);
      old_.node = self_;
    } catch (const Stop&) {
      return;
    }
    // Only a majority can begin an epoch, and a leader has all records of its own.
    if (std::pair(old_.epoch, old_.end) > std::pair(result_.epoch, result_.end)) refuse_leaders_log();
  }

  bool copy_continues_old_log() const {
    if (old_.end == Offset{0}) return true;
    const std::vector<Copy> logs{old_};
    try {
      return std::ranges::none_of(compare_histories(copy_, logs).forks, [this](const Fork& fork) {
        return shows_commit(fork, config_.node.fetch_timeout_ms);
      });
    } catch (const Stop&) {
      return false;  // they have different histories
    }
  }

  [[noreturn]] void refuse_leaders_log() const {
    refuse(
        "expected a leader that is not behind the log of this node, found that it lacks records up to offset {} of "
        "epoch {}. If the others have started on empty or old disks, use `hayward recover` "
        "(docs/operating/recovery.md). If this log is the wrong one, move its folder __cluster_metadata-0 away",
        old_.end.value, old_.epoch.value);
  }

  std::string confirm_leader() {
    // A process that hangs can still have a vote or a fetch to send.
    if (!is_assumed_down(own_address_) && Client::connect(own_address_, one_voter_ms, {})) {
      return fmt::format(
          "expected that node {0} is stopped, found that {1} accepts connections. Stop it. If that is no controller, "
          "for example a proxy, add --assume-down {1}",
          self_.value, own_address_);
    }
    auto found = find_leader(search_);
    if (!found) throw Stop(exit_unavailable, found.error().line);
    check_cluster(found->address, find_role(search_, *found, self_).cluster_id);
    const auto [leader, alarms] = choose_source(search_, std::move(*found));
    const QuorumView& view = leader.view;
    for (const std::string& alarm : alarms) {
      if (!is_about_few_brokers(alarm)) refuse("the leader's log may be the wrong one. The controllers show {}", alarm);
    }
    if (std::ranges::any_of(view.voters, [](const ReplicaView& voter) { return !voter.directory.is_zero(); }))
      refuse_dynamic_quorum(self_);
    for (VoterEpoch& other : others_) other.epoch = epoch_at(other.address, result_.cluster_id, options_.security);
    leader_address_ = leader.address;
    result_.leader = view.leader;
    result_.epoch = view.epoch;
    result_.end = Offset{view.log_end};
    return objection_to_refilling(view, self_, others_);
  }

  // A backup takes only committed records. A committed record of a later leader follows all that were ever committed
  // before it, so an election during the copy does no harm.
  std::string copy_log(const fs::path& target) {
    BackupOptions backup;
    backup.directory = target;
    backup.cluster_id = result_.cluster_id;
    backup.search = search_;
    backup.search.servers = leader_address_ + "," + search_.servers;
    backup.quiet = backup.is_temporary = true;
    const mode_t mask = ::umask(077);  // back_up() sets this mask, but the node's files get the usual one
    back_up(backup);
    ::umask(mask);
    copy_ = read_copy(target);
    if (covers_confirmed_log()) return {};
    return fmt::format(
        "expected that the leader commits its log up to offset {} of epoch {}, found offset {} of epoch {}. Check the "
        "other voters with `hayward quorum status`",
        result_.end.value, result_.epoch.value, copy_.end.value, copy_.epoch.value);
  }

  bool covers_confirmed_log() const {
    return std::pair(copy_.epoch, copy_.end) >= std::pair(result_.epoch, result_.end);
  }

  void fetch_and_check(const PrivateCopy& download) {
    repeat_until_timeout([&] { return copy_log(download.path()); });
    if (!copy_continues_old_log()) refuse_leaders_log();
    if (!Metadata(copy_).voters.empty()) refuse_dynamic_quorum(self_);  // kraft.version was raised during the copy
    if (has_empty_id_ && !copy_.cluster_id.empty())
      refuse("expected directories with the cluster id {}, found one with an empty id", copy_.cluster_id);
  }

  void install_copy() {
    HAYWARD_ASSERT(covers_confirmed_log(), "a refilled voter has all that it has acknowledged");
    Plan plan;
    plan.cluster_id = result_.cluster_id = copy_.cluster_id;
    plan.copies = {copy_};
    plan.voters = config_.node.static_voters;
    plan.directory_id = directory_id_.value_or(DirectoryId{Prng(random_seed()).uuid()});
    plan.epoch = result_.epoch = copy_.epoch;
    plan.end = result_.end = copy_.end;
    install(plan, config_);
  }

  const RefillOptions& options_;
  const config::ServerConfig& config_;
  NodeId self_;
  fs::path directory_;
  std::optional<DirectoryId> directory_id_;
  std::string own_address_, leader_address_;
  std::vector<VoterEpoch> others_;
  LeaderSearchOptions search_;
  Copy old_, copy_;
  bool has_empty_id_ = false;  // a directory was formatted with it; elsewhere, an empty id means an unknown one
  Refilled result_;
};

}  // namespace

Refilled refill(const RefillOptions& options, const config::ServerConfig& config) {
  return Refill(options, config).run();
}

}  // namespace hayward::tools::recovery
