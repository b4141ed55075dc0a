// A broker that knows more than the recovered log stops or loses data. So each registered broker must show that it
// knows no more: by its answer, or else by its copy or listing.
#include <fmt/ranges.h>

#include <algorithm>

#include "engine/base/counted.h"
#include "log/io/names.h"
#include "tools/commands/recovery/plan.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/log_copy/broker_copy.h"
#include "tools/server/process/read_file.h"

namespace hayward::tools::recovery {
namespace {

using BrokerIds = std::vector<std::int32_t>;

constexpr std::int64_t records_of_an_election = 3;

bool is_waived(const std::vector<std::string>& waived, NodeId id) {
  return std::ranges::count(waived, "all") + std::ranges::count(waived, std::to_string(id.value)) > 0;
}

const BrokerAnswer* answer_of(const Plan& plan, NodeId id) {
  const auto found = std::ranges::find(plan.brokers, id, &BrokerAnswer::broker);
  return found == plan.brokers.end() ? nullptr : &*found;
}

// The offset of a broker whose copy has a break belongs to another history.
bool has_comparable_offset(const Plan& plan, const BrokerAnswer& answer) {
  const auto is_its_broken_copy = [&](const Copy& copy) { return copy.node == answer.broker && copy.has_break; };
  return answer.end && std::ranges::none_of(plan.copies, is_its_broken_copy);
}

void check_brokers_ahead(const std::vector<std::string>& waived, Plan& plan) {
  const Offset end = plan.newest().end;
  BrokerIds ahead;
  const BrokerAnswer* furthest = nullptr;
  bool is_confirmed = true;
  for (const BrokerAnswer& answer : plan.brokers) {
    if (!has_comparable_offset(plan, answer) || answer.end <= end) continue;
    ahead.push_back(answer.broker.value);
    is_confirmed = is_confirmed && is_waived(waived, answer.broker);
    if (furthest == nullptr || answer.end > furthest->end) furthest = &answer;
  }
  if (furthest == nullptr) return;
  const Offset needed = furthest->end.value_or(end);
  const std::string loss = counted(static_cast<std::size_t>(needed.value - end.value), "record");
  if (!is_confirmed)
    refuse(
        "the newest copy is behind: it ends at offset {}, but broker {} at {} has applied {} more. Copy "
        "meta.properties and __cluster_metadata-0 of that broker, and add the copy to --from. To lose these records "
        "instead, see \"Only a backup is left\" in docs/operating/recovery.md (--replicas), or add --without-brokers "
        "{}",
        end.value, furthest->broker.value, furthest->address, loss, fmt::format("{}", fmt::join(ahead, ",")));
  plan.warnings.push_back(fmt::format(
      "This loses {} that broker {} has applied. Before you start a controller, stop the brokers {}. Later, follow "
      "\"Replace a broker's metadata log\" in docs/operating/recovery.md. They can lose data, such as newer topics.",
      loss, furthest->broker.value, fmt::join(ahead, ",")));
}

// An offset proves no common history: controllers on old or empty disks can have written a longer one of their own.
// But brokers that follow one leader end at about the same offset. So these are the offsets that count as proof: those
// directly before the end of a copy, and those around a broker whose own copy was compared.
std::set<Offset> offsets_in_history(const Comparison& comparison, const Plan& plan) {
  std::set<Offset> offsets;
  const auto add = [&](Offset end, std::int64_t beyond) {
    for (std::int64_t step = -records_of_an_election; step <= beyond; ++step) offsets.insert(Offset{end.value + step});
  };
  for (const Copy& copy : plan.copies) {
    if (std::ranges::count(comparison.too_old, &copy) > 0) continue;
    if (std::ranges::count(comparison.forks, &copy, &Fork::copy) == 0) add(copy.end, 0);
    const BrokerAnswer* answer = answer_of(plan, copy.node);
    if (answer != nullptr && has_comparable_offset(plan, *answer) && answer->end <= copy.end)
      add(answer->end.value_or(no_offset), records_of_an_election);
  }
  return offsets;
}

// Whether there are copies from this node, and none of them could be compared.
bool has_only_old_copies(const Comparison& comparison, const Plan& plan, NodeId node) {
  const auto old = std::ranges::count(comparison.too_old, node, &Copy::node);
  return old > 0 && old == std::ranges::count(plan.copies, node, &Copy::node);
}

// Such a broker may only have been cut off, but it may also have the right history.
void check_brokers_behind(const Comparison& comparison, const std::vector<std::string>& waived, Plan& plan) {
  const std::set<Offset> in_history = offsets_in_history(comparison, plan);
  BrokerIds behind, unconfirmed;
  for (const BrokerAnswer& answer : plan.brokers) {
    const bool is_behind = answer.end ? has_comparable_offset(plan, answer) && *answer.end <= plan.newest().end &&
                                            !in_history.contains(*answer.end)
                                      : has_only_old_copies(comparison, plan, answer.broker);
    if (is_behind) behind.push_back(answer.broker.value);
    if (is_behind && !is_waived(waived, answer.broker)) unconfirmed.push_back(answer.broker.value);
  }
  if (behind.empty()) return;
  const std::string text = fmt::format(
      "copy shows that broker {} has the history of the newest one. If controllers have run on old or empty disks, "
      "this plan loses the right history",
      fmt::join(unconfirmed.empty() ? behind : unconfirmed, " or "));
  if (unconfirmed.empty()) return plan.warnings.push_back("No " + text + ".");
  const bool is_too_old = has_only_old_copies(comparison, plan, NodeId{unconfirmed.front()});
  refuse("no {}. {}. If no controller has, you can add --without-brokers {}", text,
         is_too_old
             ? "The broker's copy ends before the newest one begins, so compare them with `hayward inspect --records`"
             : "Add a current copy from each such broker",
         fmt::format("{}", fmt::join(behind, ",")));
}

// Controllers that have started on empty disks write such a log, and then nobody is asked whether it is the right one.
void check_has_brokers(const core::Image& image, const std::vector<std::string>& waived, Plan& plan) {
  if (!image.cluster().brokers().empty()) return;
  if (!plan.quorum_runs && std::ranges::count(waived, "all") == 0)
    refuse(
        "the newest copy has no brokers, so it may be from controllers that have started on empty disks. Use a copy "
        "from a broker. If the cluster has none, add --without-brokers all");
  plan.warnings.emplace_back("The newest copy has no brokers. If the cluster had any, do not continue.");
}

void check_silent_brokers(const core::Image& image, const std::vector<Listing>& listings,
                          const std::vector<std::string>& waived, Plan& plan) {
  BrokerIds missing, left_out;
  for (const auto& entry : image.cluster().brokers()) {
    const NodeId id = entry.first;
    const BrokerAnswer* answer = answer_of(plan, id);
    const bool is_known =
        listings.empty() ? (answer != nullptr && answer->end) || std::ranges::count(plan.copies, id, &Copy::node) > 0
                         : std::ranges::count(listings, id, &Listing::broker) > 0;
    if (!is_known) (is_waived(waived, id) ? left_out : missing).push_back(id.value);
  }
  const char* kind = listings.empty() ? "copy" : "listing";
  if (!missing.empty()) {
    const BrokerAnswer* first = answer_of(plan, NodeId{missing.front()});
    const std::string advice =
        first == nullptr ? ""
                         : fmt::format(
                               " A running broker needs no copy, but broker {} does not answer ({}). If the brokers "
                               "have lost their metadata logs, stop them, and add --replicas with the output of "
                               "`hayward list-replicas`.",
                               missing.front(), first->error);
    refuse(
        "expected a {0} from every registered broker, found none from {1}. A broker that knows more than the "
        "recovered log stops or loses data.{2} If these brokers are gone for good, add --without-brokers {1}",
        kind, fmt::format("{}", fmt::join(missing, ",")), advice);
  }
  if (!left_out.empty())
    plan.warnings.push_back(
        fmt::format("There is no {} from the brokers {}. If one knows more than this log, it stops or loses data.",
                    kind, fmt::join(left_out, ",")));
}

// A directory that was forgotten looks like a disk that is gone, and its partitions would lose their newest replicas.
void check_listed_directories(const core::Image& image, const Listing& listing, const std::vector<std::string>& waived,
                              Plan& plan) {
  const auto* known = image.cluster().broker(listing.broker);
  // A directory without an id can be any of the registered ones.
  if (known == nullptr || std::ranges::count(listing.directories, directory_unassigned) > 0) return;
  for (const DirectoryId directory : known->log_dirs) {
    if (std::ranges::count(listing.directories, directory) > 0) continue;
    if (!is_waived(waived, listing.broker))
      refuse(
          "the listing of broker {0} lacks its directory {1}. List all of its log.dirs. If that disk is gone for good, "
          "add --without-brokers {0}",
          listing.broker.value, directory.to_string());
    plan.warnings.push_back(
        fmt::format("The listing of broker {} lacks its directory {}.", listing.broker.value, directory.to_string()));
  }
}

// Such a broker is stopped, so it cannot answer. And the copy of its voter says nothing about it.
void check_damaged_copies(const std::vector<std::string>& waived, Plan& plan) {
  const Copy& newest = plan.newest();
  for (const DamagedCopy& copy : plan.damaged_copies) {
    if (std::pair(copy.epoch, copy.end) <= std::pair(newest.epoch, newest.end)) continue;
    const std::string text =
        fmt::format("{} is damaged, so it is not used. It has records up to offset {}, but the newest copy ends at {}",
                    copy.place.string(), copy.end.value, newest.end.value);
    if (!is_waived(waived, copy.broker))
      refuse(
          "{}. Add a newer copy, or see \"Only a backup is left\" in docs/operating/recovery.md. To lose these "
          "records, add --without-brokers {}",
          text, copy.broker.value);
    plan.warnings.push_back(text + ".");
  }
}

// A broker applies only committed records.
bool was_committed(const Fork& fork, const Plan& plan) {
  const BrokerAnswer* answer = answer_of(plan, fork.copy->node);
  return shows_commit(fork) || (answer != nullptr && answer->end > fork.at);
}

// Returns an empty text if nothing shows that.
std::string why_own_broker_knows_more(const core::Image& image, const config::LogSettings& settings,
                                      const Copy& newest) {
  if (const auto folder = find_unknown_replica(settings.log_dirs, image))
    return "it lacks the topic of " + folder->string() + ", which the broker would delete";
  std::error_code ignored;
  const bool is_its_copy =
      fs::equivalent(newest.folder.parent_path(), settings.metadata_dir / log::combined_directory_name, ignored);
  const fs::path of_voter = settings.metadata_dir / log::partition_directory_name;
  const auto epochs =
      log::parse_epoch_checkpoint(read_file(of_voter / log::epoch_checkpoint_name).value_or(""), of_voter);
  if (is_its_copy && epochs && !epochs->empty() && epochs->back().epoch > newest.epoch)
    return fmt::format("it ends in epoch {}, but the voter's log has reached epoch {}", newest.epoch.value,
                       epochs->back().epoch.value);
  return "";
}

}  // namespace

void check_own_broker(const core::Image& image, const config::ServerConfig& config,
                      const std::vector<std::string>& waived, Plan& plan) {
  const std::string reason = why_own_broker_knows_more(image, config.log, plan.newest());
  if (reason.empty()) return;
  if (!is_waived(waived, config.node.node_id))
    refuse(
        "the newest copy seems outdated: {}. Use a newer copy, or see \"Only a backup is left\" in "
        "docs/operating/recovery.md. To go on anyway, for example because a topic was deleted while this broker was "
        "down, add --without-brokers {}",
        reason, config.node.node_id.value);
  plan.warnings.push_back("The newest copy seems outdated: " + reason + ".");
}

void check_forks(const core::Image& image, const Comparison& comparison, Plan& plan) {
  const auto is_witness = [&](const Copy& copy) {
    const bool is_broker = image.cluster().broker(copy.node) != nullptr &&
                           std::ranges::count(plan.voters, copy.node, &core::Voter::id) == 0;
    return (copy.is_backup() || is_broker) && std::ranges::count(comparison.too_old, &copy) == 0 &&
           std::ranges::count(comparison.forks, &copy, &Fork::copy) == 0;
  };
  for (const Fork& fork : comparison.forks) {
    const Copy& copy = *fork.copy;
    if (was_committed(fork, plan)) refuse_histories(plan.newest(), copy, fork.at, "");
    const auto has_followed = [&](const Copy& other) { return is_witness(other) && other.epoch > copy.epoch; };
    const auto witness = std::ranges::find_if(plan.copies, has_followed);
    if (witness == plan.copies.end())
      refuse_histories(plan.newest(), copy, fork.at,
                       "Either an election has replaced uncommitted records, or controllers have run on old disks. A "
                       "current backup or the copy of a running broker can show the first, so add one. ");
    plan.warnings.push_back(fmt::format(
        "{} ends with {} that a later leader has replaced, as {} shows. This is normal after an election. But "
        "if controllers have run on old or empty disks, these records are lost, so do not continue.",
        copy.folder.string(), counted(static_cast<std::size_t>(copy.end.value - fork.at.value), "record"),
        witness->folder.string()));
  }
}

void check_witnesses(const core::Image& image, const Comparison& comparison, const std::vector<Listing>& listings,
                     const std::vector<std::string>& waived, Plan& plan) {
  if (!plan.quorum_runs) check_brokers_ahead(waived, plan);
  if (!plan.quorum_runs && listings.empty()) check_damaged_copies(waived, plan);
  check_silent_brokers(image, listings, waived, plan);
  for (const Listing& listing : listings) check_listed_directories(image, listing, waived, plan);
  if (!plan.quorum_runs) check_brokers_behind(comparison, waived, plan);
  if (listings.empty()) check_has_brokers(image, waived, plan);
}

}  // namespace hayward::tools::recovery
