// See plan.h.
#include "tools/commands/recovery/plan.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "engine/base/prng.h"
#include "engine/core/raft/voters/voters_record.h"
#include "log/io/names.h"
#include "schemas/batch/control.h"
#include "schemas/runtime/assert.h"
#include "tools/commands/recovery/install.h"
#include "tools/lib/base/epoch_gap.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/client/addresses.h"
#include "tools/lib/log_copy/broker_copy.h"
#include "tools/server/config/listeners.h"
#include "tools/server/process/random_seed.h"

namespace hayward::tools::recovery {
namespace {

// The container image has no shell that could expand `folder/*`.
std::vector<std::string> entries_of(const fs::path& folder, fs::file_type type) {
  std::vector<std::string> paths;
  for (const auto& entry : fs::directory_iterator(folder)) {
    const std::string name = entry.path().filename().string();
    if (!name.starts_with('.') && name != "lost+found" && entry.status().type() == type) paths.push_back(entry.path());
  }
  std::ranges::sort(paths);
  return paths;
}

// A folder that is no copy itself stands for the folders in it.
std::vector<std::string> copies_in(const std::vector<std::string>& paths) {
  const auto is_copy = [](const fs::path& path) {
    return fs::weakly_canonical(path).filename() == log::partition_directory_name ||
           fs::exists(path / log::partition_directory_name) || fs::exists(path / log::meta_properties_name) ||
           fs::exists(path / backup_properties_name);
  };
  std::vector<std::string> copies;
  for (const std::string& path : paths) {
    std::vector<std::string> inner;
    if (fs::is_directory(path) && !is_copy(path)) inner = entries_of(path, fs::file_type::directory);
    if (inner.empty()) copies.push_back(path);
    copies.insert(copies.end(), inner.begin(), inner.end());
  }
  return copies;
}

std::vector<std::string> listings_in(const std::string& path) {
  if (!fs::is_directory(path)) return {path};
  std::vector<std::string> files = entries_of(path, fs::file_type::regular);
  if (files.empty()) refuse("{}: expected listings, found no file", path);
  return files;
}

class Planner {
 public:
  Planner(const RecoverOptions& options, const config::ServerConfig& config)
      : options_(options),
        config_(config),
        node_(config.node),
        log_(config.log),
        own_folder_(log_.metadata_dir / log::partition_directory_name) {}

  Plan run(const AskBrokers& ask) {
    if (!options_.cluster_id.empty()) check_cluster("--cluster-id", options_.cluster_id);
    check_own_directories();
    read_copies();
    choose_newest();
    Metadata metadata(plan_.newest());
    plan_.topics = metadata.image.topics().all().size();
    plan_.dynamic = !metadata.voters.empty();
    plan_.voters = plan_.dynamic ? metadata.voters : node_.static_voters;
    const auto is_broker = [&](const core::Voter& voter) {
      return metadata.image.cluster().broker(voter.id) != nullptr;
    };
    plan_.has_broker = config_.has_broker || std::ranges::any_of(plan_.voters, is_broker);
    plan_.has_listings = !options_.listings.empty();
    collect_addresses(metadata.image);
    std::vector<Listing> listings;
    for (const std::string& named : options_.listings) {
      for (const std::string& path : listings_in(named)) {
        listings.push_back(read_listing(path));
        check_cluster(path, listings.back().cluster_id);
      }
    }
    std::vector<const core::BrokerRegistration*> brokers;  // those with listings are stopped
    for (const auto& entry : metadata.image.cluster().brokers())
      if (listings.empty()) brokers.push_back(&entry.second);
    plan_.brokers = ask(plan_, brokers);
    check_forks(metadata.image, comparison_, plan_);
    check_witnesses(metadata.image, comparison_, listings, options_.without_brokers, plan_);
    if (config_.has_broker && listings.empty() && !plan_.quorum_runs)
      check_own_broker(metadata.image, config_, options_.without_brokers, plan_);
    warn_of_other_voters();
    if (options_.standalone) become_only_voter();
    else keep_voters();
    choose_epoch();
    if (options_.standalone || !listings.empty()) begin_epoch();
    if (!listings.empty()) adopt_replicas(listings, metadata.image, options_.unclean_by_default, plan_);
    if (fs::exists(own_folder_)) plan_.old_log = place_for_old_log(work_directory(config_)).string();
    HAYWARD_ASSERT(std::ranges::count(plan_.voters, node_.node_id, &core::Voter::id) > 0, "this node can lead");
    for (const Copy& copy : plan_.copies) HAYWARD_ASSERT(plan_.epoch > copy.epoch, "no epoch is used twice");
    HAYWARD_ASSERT(plan_.batches.empty() == (plan_.end == plan_.newest().end), "only the batches move the end");
    return std::move(plan_);
  }

 private:
  void check_cluster(const std::string& path, const std::string& id) {
    if (!cluster_source_) {
      plan_.cluster_id = id;
      cluster_source_ = path;
    }
    if (id != plan_.cluster_id)
      refuse("{}: expected the cluster id {} as in {}, found {}", path, shown_cluster_id(plan_.cluster_id),
             *cluster_source_, shown_cluster_id(id));
  }

  void check_own_directories() {
    plan_.directory_id = DirectoryId{Prng(random_seed()).uuid()};
    for (const fs::path& directory : log_.log_dirs) {
      const auto meta = check_log_directory(directory, config_);
      if (!meta) continue;
      if (meta->cluster_id) check_cluster(directory, *meta->cluster_id);
      if (directory != log_.metadata_dir) continue;
      own_cluster_ = meta->cluster_id;
      plan_.directory_id = meta->directory_id.value_or(plan_.directory_id);
    }
  }

  void read_copies() {
    try {
      Copy own = options_.ignore_own_log ? Copy{} : read_log(own_folder_);
      own.node = node_.node_id;
      own.cluster_id = own_cluster_.value_or("");
      if (!options_.ignore_own_log && own_cluster_) add_copy_of_its_broker(own);
      if (own.end > Offset{0}) plan_.copies.push_back(std::move(own));
    } catch (const Stop& stop) {
      refuse("{}. Add --ignore-own-log to set this log aside, and to use only the other copies", stop.what());
    }
    for (const std::string& path : copies_in(options_.copies)) {
      try {
        Copy copy = read_copy(path, AtBreak::end);
        if (fs::is_directory(path)) add_copy_of_its_broker(copy);
        plan_.copies.push_back(std::move(copy));
      } catch (const Stop& stop) {
        refuse("{}. Copy it again, or leave it out", stop.what());
      }
      check_cluster(path, plan_.copies.back().cluster_id);
    }
    if (plan_.copies.empty() || !cluster_source_)
      refuse("expected a copy of the metadata log with its cluster id, found none. Name the copies with --from");
    for (const Copy& copy : plan_.copies)
      check_flaws(copy, {.torn_end = options_.accept_torn_end, .has_break = options_.accept_break}, plan_.warnings);
  }

  // The broker of a combined node fetches from the leader, so it can know more than the voter beside it.
  void add_copy_of_its_broker(const Copy& voter) {
    const fs::path directory = voter.folder.parent_path();
    const auto ahead = find_copy_ahead(directory, voter.epoch, voter.end);
    if (!ahead) return;
    if (ahead->intact) {
      Copy& copy = plan_.copies.emplace_back(*ahead->intact);
      copy.cluster_id = voter.cluster_id;
      copy.node = voter.node;
      return;
    }
    plan_.damaged_copies.push_back({voter.node, directory / log::combined_directory_name, ahead->epoch, ahead->end});
  }

  void choose_newest() {
    std::iter_swap(plan_.copies.begin(), std::ranges::max_element(plan_.copies, {}, [](const Copy& copy) {
                     return std::pair(copy.epoch, copy.end);
                   }));
    plan_.end = plan_.newest().end;
    comparison_ = compare_histories(plan_.newest(), plan_.copies);
    // Only with the exact place can the brokers tell whether they have applied a record after it.
    for (const Fork& fork : comparison_.forks)
      if (!fork.is_exact) refuse_histories(plan_.newest(), *fork.copy, fork.at, "");
    const auto& too_old = comparison_.too_old;
    if (plan_.newest().folder == own_folder_ && !own_cluster_ && too_old.size() + 1 == plan_.copies.size())
      refuse(
          "{} has no meta.properties, and no offset in common with another copy. Restore that file, or add "
          "--ignore-own-log",
          log_.metadata_dir.string());
    for (const Copy* copy : too_old)
      plan_.warnings.push_back(copy->folder.string() +
                               " ends before the newest copy begins. Their histories were not compared.");
    if (!options_.ignore_own_log || !fs::exists(own_folder_)) return;
    plan_.warnings.emplace_back("The log of this node is ignored. Changes that only it has do not come back.");
    if (const Offset flushed = flushed_end(own_folder_); flushed > plan_.end)
      plan_.warnings.push_back(
          fmt::format("The ignored log reached offset {}, the newest copy only {}.", flushed.value, plan_.end.value));
  }

  void collect_addresses(const core::Image& image) {
    const auto add = [&](const std::vector<core::Endpoint>& endpoints) {
      for (const auto& endpoint : endpoints)
        if (!config::is_wildcard(endpoint.host)) plan_.addresses.insert(address_of(endpoint));
    };
    add(node_.bootstrap_servers);
    for (const auto& voter : plan_.voters) add(voter.endpoints);
    for (const auto& entry : image.cluster().controllers()) add(entry.second.endpoints);
  }

  void warn_of_other_voters() {
    const auto has_copy = [&](NodeId id) { return std::ranges::count(plan_.copies, id, &Copy::node) > 0; };
    std::vector<std::int32_t> voters;
    for (const auto& voter : plan_.voters)
      if (voter.id != node_.node_id && !has_copy(voter.id)) voters.push_back(voter.id.value);
    if (voters.size() == 1)
      plan_.warnings.push_back(
          fmt::format("There is no copy from voter {}. It must never start on its old log.", voters.front()));
    else if (!voters.empty())
      plan_.warnings.push_back(fmt::format(
          "There is no copy from the voters {}. They must never start on their old logs.", fmt::join(voters, ",")));
  }

  void keep_voters() {
    const auto self = std::ranges::find(plan_.voters, node_.node_id, &core::Voter::id);
    if (self == plan_.voters.end())
      refuse("expected the id of a voter, found node.id {}. {}", node_.node_id.value,
             plan_.dynamic ? "Use the settings of an old voter, or add --standalone"
                           : "The quorum is static, so controller.quorum.voters must name this node");
    if (!plan_.dynamic) return;
    if (log_.metadata_dir_has_partitions && plan_.directory_id != self->directory)
      refuse(
          "{}: expected the disk of this voter, found a new one. With the old directory id, its broker would seem to "
          "have its old replicas. Add --standalone, if possible on a node that has its disk",
          log_.metadata_dir.string());
    plan_.directory_id = self->directory;
    const std::string address = address_of(node_.advertised.at(0));
    if (std::ranges::count(self->endpoints, address, address_of<core::Endpoint>) == 0)
      plan_.warnings.push_back("The voters do not know this node as " + address +
                               ". If its old address is gone, use --standalone.");
  }

  void become_only_voter() {
    if (!plan_.dynamic)
      refuse(
          "--standalone: expected a dynamic quorum, found a static one. Leave the option out, and name the new voters "
          "in controller.quorum.voters");
    core::Voter self;
    self.id = node_.node_id;
    // The requests of the old voters name the old directory id, so this node refuses them.
    // But the id must stay if it also says where the replicas of a broker are.
    if (!log_.metadata_dir_has_partitions) plan_.directory_id = DirectoryId{Prng(random_seed()).uuid()};
    self.directory = plan_.directory_id;
    self.endpoints = node_.advertised;
    for (const auto& endpoint : self.endpoints)
      if (config::is_wildcard(endpoint.host))
        refuse("expected a host for the listener {}, found none. Set advertised.listeners", endpoint.listener);
    plan_.voters = {self};
    plan_.warnings.emplace_back(
        "Use --standalone on this node only. If a majority of the old voters starts again, it can elect a second "
        "leader.");
  }

  // Each voter gets an epoch of its own. Raft takes batches with the same offset and epoch for equal, and those that
  // two voters append here can differ.
  void choose_epoch() {
    Epoch highest = heard_epoch(own_folder_);
    for (const Copy& copy : plan_.copies) highest = std::max({highest, copy.epoch, heard_epoch(copy.folder)});
    check_room_above(highest);
    const auto rank =
        std::ranges::count_if(plan_.voters, [&](const core::Voter& voter) { return voter.id < node_.node_id; });
    plan_.epoch =
        Epoch{(highest.value / recovery_epoch_gap + 2) * recovery_epoch_gap + static_cast<std::int32_t>(rank)};
  }

  // Appended batches keep the time of the last record, so the log still shows when a quorum last ran.
  void begin_epoch() {
    Arena arena;
    BatchBuilder batch(plan_.end, plan_.epoch, plan_.newest().time_ms, BatchKind::control);
    records::LeaderChangeMessage change;
    change.leader_id = node_.node_id;
    for (const auto& voter : plan_.voters) change.voters.push_back(arena).voter_id = voter.id;
    change.granting_voters.push_back(arena).voter_id = node_.node_id;
    add_control(batch, change);
    if (options_.standalone) add_control(batch, core::raft::to_record(plan_.voters, arena));
    plan_.end = batch.next_offset();
    plan_.batches.push_back(batch.finish());
  }

  const RecoverOptions& options_;
  const config::ServerConfig& config_;
  const core::NodeConfig& node_;
  const config::LogSettings& log_;
  fs::path own_folder_;
  std::optional<std::string> own_cluster_;
  std::optional<std::string> cluster_source_;  // where the cluster id of the plan is from
  Plan plan_;
  Comparison comparison_;  // points into plan_.copies
};

}  // namespace

Plan make_plan(const RecoverOptions& options, const config::ServerConfig& config, const AskBrokers& ask) {
  return Planner(options, config).run(ask);
}

}  // namespace hayward::tools::recovery
