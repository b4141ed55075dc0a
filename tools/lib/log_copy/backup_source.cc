// See backup_source.h.
#include "tools/lib/log_copy/backup_source.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <tuple>

#include "schemas/batch/batch_reader.h"
#include "tools/lib/client/lost_metadata.h"
#include "tools/lib/client/metadata_fetch.h"

namespace hayward::tools::recovery {
namespace {

constexpr int witness_ms = 1000;

struct BatchAtOffset {
  std::optional<std::tuple<Offset, Epoch, std::uint32_t>> identity;
  bool only_in_snapshot = false;
};

// A fetch with the leader's own epoch gets the batch at any offset of its log.
BatchAtOffset batch_of(Leader& leader, Offset offset) {
  constexpr std::int16_t version = 17;
  Arena arena;
  const auto request = metadata_fetch(leader.view.epoch, offset, leader.view.epoch, arena);
  const auto answer = fetch_metadata(leader.client, request, version);
  if (!answer || !answer->partition) return {};
  const auto& fetched = *answer->partition;
  const auto header = check_batch(fetched.records.value_or(Bytes{}));
  if (!header) return {.identity = std::nullopt, .only_in_snapshot = fetched.snapshot_id.end_offset > offset};
  return {.identity = std::tuple(header->base_offset, header->epoch, header->crc)};
}

// Compares the last record that both have committed. Returns nullopt if that is not possible.
std::optional<bool> have_one_history(Leader& first, Leader& second) {
  const bool first_is_shorter = first.view.high_watermark < second.view.high_watermark;
  Leader& shorter = first_is_shorter ? first : second;
  Leader& longer = first_is_shorter ? second : first;
  const Offset last{shorter.view.high_watermark - 1};
  const BatchAtOffset of_shorter = batch_of(shorter, last), of_longer = batch_of(longer, last);
  if (of_shorter.identity && of_longer.identity) return of_shorter.identity == of_longer.identity;
  // Only an earlier leader can be so far behind.
  if (of_shorter.identity && of_longer.only_in_snapshot && shorter.view.epoch >= longer.view.epoch &&
      shorter.view.high_watermark < longer.view.high_watermark)
    return false;
  return std::nullopt;
}

std::string describe_leader(const Leader& leader) {
  return fmt::format("{} at {} (epoch {}, offset {})", leader.view.leader.value, leader.address,
                     leader.view.epoch.value, leader.view.high_watermark);
}

}  // namespace

BackupSource choose_source(const LeaderSearchOptions& search, Leader found) {
  const std::vector<std::string> addresses = search.addresses();
  std::set<std::string> witnesses;  // they have answered, so asking them for alarms takes no time
  std::vector<Leader> leaders;
  leaders.push_back(std::move(found));
  for (const std::string& address : std::set(addresses.begin(), addresses.end())) {
    if (address == leaders.front().address) continue;
    auto client = Client::connect(address, witness_ms, search.security);
    if (!client) continue;
    std::string fault;
    auto view = describe_quorum(*client, search.patience_ms, fault);
    if (view && view->high_watermark > 0) leaders.push_back({std::move(*client), address, std::move(*view)});
    else if (view || view.error() != ErrorCode::network_exception) witnesses.insert(address);
  }
  Leader& newest = *std::ranges::max_element(leaders, {}, [](const Leader& leader) { return leader.view.epoch; });
  std::vector<std::string> alarms;
  for (Leader& other : leaders) {
    if (&other == &newest) continue;
    const auto same = have_one_history(newest, other);
    if (!same.has_value()) witnesses.insert(other.address);  // find_lost_metadata() watches whether both commit
    else if (!*same)
      alarms.push_back(fmt::format("two histories: the leaders {} and {} have committed different records",
                                   describe_leader(newest), describe_leader(other)));
  }
  LeaderSearchOptions others = search;
  others.servers = fmt::format("{}", fmt::join(witnesses, ","));
  witnesses.insert(newest.address);
  for (auto* group : {&newest.view.voters, &newest.view.observers})
    for (ReplicaView& replica : *group) replica.answers = witnesses.contains(replica.address);
  for (std::string& alarm : find_lost_metadata(others, &newest)) alarms.push_back(std::move(alarm));
  return {std::move(newest), std::move(alarms)};
}

std::string why_no_successor(const core::Image& earlier, const core::Image& later) {
  bool related = false;
  for (const auto& [id, broker] : earlier.cluster().brokers()) {
    const auto* same = later.cluster().broker(id);
    if (same == nullptr) continue;
    if (same->epoch < broker.epoch) return fmt::format("an older registration of broker {}", id.value);
    related = true;
  }
  for (const auto& [ordinal, topic] : earlier.topics().all()) {
    if (later.topics().find(topic.id) == nullptr) continue;
    related = true;
    for (const std::uint32_t slot : topic.slots) {
      const core::Partition& partition = earlier.topics().at_slot(slot);
      const core::Partition* same = later.topics().partition(topic.id, partition.index);
      if (same == nullptr || same->partition_epoch < partition.partition_epoch)
        return fmt::format("an older state of {}-{}", topic.name, partition.index.value);
    }
  }
  return related || earlier.cluster().brokers().empty() ? "" : "none of the backup's brokers and topics";
}

}  // namespace hayward::tools::recovery
