#include "tools/commands/quorum/history.h"

#include <fmt/format.h>

#include <algorithm>

#include "engine/base/counted.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/batch/control.h"
#include "schemas/messages/fetch_response.h"
#include "tools/lib/base/epoch_gap.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/client/metadata_fetch.h"

namespace hayward::tools {
namespace {

constexpr std::int16_t fetch_version = 17;  // supported by every controller from Kafka 3.9 on
// If a new leader wrote its first record within this time after the old leader's last record, the old leader probably
// handed the leadership over. A healthy leader writes a record at least every 500 ms (NoOpRecord), and an orderly stop
// hands the leadership over immediately. A leader that stops without notice is replaced after a fetch timeout (2 s by
// default).
constexpr std::int64_t handed_over_ms = 1500;

using FetchedPartition = messages::FetchResponse::PartitionData;

// Where a fetch begins. To find the start of epoch 7, send a fetch with `last_epoch` 6: the leader then answers with
// the offset at which epoch 6 ends.
struct FetchPosition {
  std::int64_t offset;
  Epoch last_epoch;
};

FetchedPartition fetch(Client& leader, const QuorumView& view, FetchPosition position) {
  Arena arena;
  auto request = metadata_fetch(view.epoch, Offset{position.offset}, position.last_epoch, arena);
  if (!view.cluster_id.empty()) request.cluster_id = view.cluster_id;
  const auto answer = or_stop(fetch_metadata(leader, request, fetch_version), exit_unavailable);
  if (answer.error_code != ErrorCode::none) refuse("the log: {}", name(answer.error_code));
  if (!answer.partition) refuse("the log: expected one partition in the answer");
  if (answer.partition->error_code != ErrorCode::none) refuse("the log: {}", name(answer.partition->error_code));
  return *answer.partition;
}

std::vector<NodeId> ids(const auto& voters) {
  std::vector<NodeId> result;
  for (const auto& v : voters) result.push_back(v.voter_id);
  std::ranges::sort(result);
  return result;
}

// The LeaderChange record at offset `start`, and the time since the last record of the previous epoch.
std::optional<LeaderChange> find_change(const FetchedPartition& partition, std::int64_t start) {
  Bytes bytes = partition.records.value_or(Bytes{});
  std::optional<std::int64_t> before_ms;
  while (const auto header = check_batch(bytes)) {
    if (header->base_offset.value < start) before_ms = header->max_timestamp_ms;
    if (header->base_offset.value == start) {
      RecordIterator records(*header, bytes);
      const auto record = records.next();
      Arena arena;
      const auto control =
          record && header->is_control() ? decode_control(*record, arena) : std::unexpected(BatchError::control_type);
      const auto* change = control ? std::get_if<records::LeaderChangeMessage>(&*control) : nullptr;
      if (change == nullptr) return std::nullopt;
      LeaderChange found{
          header->epoch,      change->leader_id, start, header->max_timestamp_ms, {}, ids(change->granting_voters),
          ids(change->voters)};
      if (before_ms) found.quiet_ms = std::max<std::int64_t>(0, found.time_ms - *before_ms);
      return found;
    }
    bytes = bytes.subspan(header->size());
  }
  return std::nullopt;
}

std::optional<LeaderChange> change_at(Client& leader, const QuorumView& view, FetchPosition at) {
  if (at.offset > 0) {  // also fetch the previous batch; the response is empty if the log begins at this offset
    if (auto change = find_change(fetch(leader, view, {at.offset - 1, at.last_epoch}), at.offset)) return change;
  }
  return find_change(fetch(leader, view, at), at.offset);
}

std::string seconds(std::int64_t ms) { return fmt::format("{:.1f} s", static_cast<double>(ms) / 1000); }

}  // namespace

std::vector<LeaderChange> read_history(Client& leader, const QuorumView& view, std::size_t count) {
  std::vector<LeaderChange> history;
  Epoch epoch = view.epoch;
  std::int64_t beyond = view.log_end;
  while (history.size() < count && epoch.value > 0 && beyond > 0) {
    const auto [before, start] = fetch(leader, view, {beyond, Epoch{epoch.value - 1}}).diverging_epoch;
    if (start.value < 0 || start.value >= beyond) break;  // the log no longer has the start of this epoch
    const auto change = change_at(leader, view, {start.value, Epoch{std::max(before.value, 0)}});
    if (!change) break;
    history.push_back(*change);
    epoch = before;
    beyond = start.value;
  }
  return history;
}

std::string why_changed(const QuorumView& view, const std::vector<LeaderChange>& history) {
  if (history.empty()) return {};
  const LeaderChange& now = history[0];
  if (history.size() < 2) return now.offset == 0 ? "it is the first leader of this log" : "";
  const LeaderChange& before = history[1];
  if (now.epoch.value - before.epoch.value > recovery_epoch_gap)
    return "the quorum was probably rebuilt by `hayward recover`";
  const std::string failed = now.epoch.value - before.epoch.value > 1
                                 ? fmt::format(", after {} without a winner",
                                               now.epoch.value - before.epoch.value - 1 == 1
                                                   ? "an election"
                                                   : counted(now.epoch.value - before.epoch.value - 1, "election"))
                                 : std::string();
  if (before.leader == now.leader)
    return "it also led before: it was restarted, had lost the connection to a majority, or a transfer failed" + failed;
  const ReplicaView* former = view.find(before.leader);
  if (former == nullptr || !former->voter)
    return fmt::format("{} led before and is no longer a voter", before.leader.value) + failed;
  if (former->state == ReplicaState::silent) {
    return fmt::format("{} led before; it is down or unreachable", before.leader.value) + failed;
  }
  if (!now.quiet_ms) return fmt::format("{} led before", before.leader.value) + failed;
  if (*now.quiet_ms <= handed_over_ms) {
    return fmt::format(
               "{} led before and was replaced within {}: it was probably stopped or handed over, or its process ended",
               before.leader.value, seconds(*now.quiet_ms)) +
           failed;
  }
  // A leader also writes nothing while it hands over, and the log does not show a transfer.
  return fmt::format(
             "{} led before and had written nothing for {}: a transfer was slow, or it hung, crashed or was "
             "unreachable",
             before.leader.value, seconds(*now.quiet_ms)) +
         failed;
}

}  // namespace hayward::tools
