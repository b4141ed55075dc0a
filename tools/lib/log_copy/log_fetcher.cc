// See log_fetcher.h.
#include "tools/lib/log_copy/log_fetcher.h"

#include <thread>

#include "engine/core/raft/requests/fetch_snapshot.h"
#include "log/io/batch_check.h"
#include "schemas/messages/fetch_snapshot_response.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/client/metadata_fetch.h"

namespace hayward::tools::recovery {
namespace {

constexpr std::int16_t fetch_version = 17, fetch_snapshot_version = 1;
constexpr std::int32_t fetch_wait_ms = 500;

}  // namespace

std::optional<core::SnapshotId> offered_snapshot(const Fetched& fetched) {
  if (fetched.snapshot_id.end_offset <= Offset{0}) return std::nullopt;
  return core::SnapshotId{fetched.snapshot_id.end_offset, fetched.snapshot_id.epoch};
}

void LogFetcher::check_code(ErrorCode code) const {
  if (code == ErrorCode::inconsistent_cluster_id)
    refuse("{}expected the cluster id {}, found a leader with another", prefix_,
           shown_cluster_id(cluster_id.value_or("")));
  if (code == ErrorCode::cluster_authorization_failed)
    throw Stop(exit_failed, "expected the right CLUSTER_ACTION on the cluster, found CLUSTER_AUTHORIZATION_FAILED");
  if (code == ErrorCode::unknown_server_error)
    throw Stop(exit_unavailable, "the leader answered {}, as Hayward's does without the right CLUSTER_ACTION",
               name(code));
  if (code != ErrorCode::none) throw Stop(exit_unavailable, "the leader answered {}", name(code));
}

auto LogFetcher::checked_partition(const auto& partition) const {
  if (!partition) throw Stop(exit_unavailable, "expected one partition in the answer");
  check_code(partition->error_code);
  return *partition;
}

void LogFetcher::refuse_history() const {
  refuse(
      "{}expected a leader that has the records up to offset {} of epoch {}, found different histories. The quorum may "
      "have lost metadata. {}",
      prefix_, copy_.end.value, copy_.epoch.value, advice_);
}

std::expected<Client, ClientError> LogFetcher::connect(const Leader& leader, const LeaderSearchOptions& search) {
  auto client = Client::connect(leader.address, search.timeout_ms + fetch_wait_ms, search.security);
  if (!client) return client;
  leader_epoch_ = leader.view.epoch;
  check_history(*client);
  return client;
}

// A quorum that began again from nothing uses the same epochs and offsets, so the last batch itself is compared.
void LogFetcher::check_history(Client& client) const {
  if (leader_epoch_ < copy_.epoch)
    throw Stop(
        exit_unavailable,
        "expected a leader in epoch {} or later, found epoch {}. It was replaced, or the quorum has lost metadata",
        copy_.epoch.value, leader_epoch_.value);
  if (!copy_.last_crc) return;
  const Fetched fetched = fetch(client, Offset{copy_.end.value - 1}, copy_.epoch);
  if (const auto id = offered_snapshot(fetched)) {
    if (id->end.value < copy_.end.value - 1) refuse_history();
    return;
  }
  const auto header = check_batch(fetched.records.value_or(Bytes{}));
  if (!header) throw Stop(exit_unavailable, "the leader did not send the last batch of the copy");
  if (header->crc != copy_.last_crc || log::end_of(*header) != copy_.end) refuse_history();
}

Fetched LogFetcher::fetch(Client& client, Offset offset, Epoch last_epoch) const {
  Arena arena;
  auto request = metadata_fetch(leader_epoch_, offset, last_epoch, arena);
  request.cluster_id = cluster_id;
  request.max_wait_ms = fetch_wait_ms;
  const auto answer = or_stop(fetch_metadata(client, request, fetch_version), exit_unavailable);
  check_code(answer.error_code);
  Fetched fetched = checked_partition(answer.partition);
  if (fetched.diverging_epoch.end_offset != no_offset) refuse_history();
  return fetched;
}

std::optional<core::SnapshotId> LogFetcher::newer_snapshot(const Fetched& fetched) const {
  const auto id = offered_snapshot(fetched);
  if (id && (id->end <= copy_.end || id->epoch < copy_.epoch)) refuse_history();
  return id;
}

LogFetcher::Batches LogFetcher::committed_batches(const Fetched& fetched) const {
  const Bytes bytes = fetched.records.value_or(Bytes{});
  std::optional<BatchHeader> last;
  std::size_t size = 0;
  while (true) {
    const Offset next = last ? log::end_of(*last) : copy_.end;
    const Epoch epoch = last ? last->epoch : copy_.epoch;
    const auto header = check_batch(bytes.subspan(size));
    if (!header && header.error() == BatchError::truncated) break;
    if (!header || header->base_offset != next || header->epoch < epoch || header->epoch > leader_epoch_)
      throw Stop(exit_unavailable, "expected an intact batch at offset {} from the leader, found other bytes",
                 next.value);
    if (header->last_offset() >= fetched.high_watermark) break;
    size += header->size();
    last = *header;
  }
  if (!last) std::this_thread::sleep_for(std::chrono::milliseconds(5));
  return {bytes.first(size), last};
}

void LogFetcher::download(Client& client, core::SnapshotId id, const fs::path& name,
                          const std::function<void(Bytes)>& take) const {
  Arena arena;
  auto request = snapshot_fetch(leader_epoch_, id.end, id.epoch, 0, arena);
  request.cluster_id = cluster_id;
  auto& wanted = request.topics[0].partitions[0];
  for (std::int64_t size = 1; wanted.position < size;) {
    const auto answer =
        or_stop(client.call<messages::FetchSnapshotResponse>(request, fetch_snapshot_version), exit_unavailable);
    check_code(answer.error_code);
    const auto part = checked_partition(only_partition(answer.topics));
    const Bytes bytes = part.unaligned_records.value_or(Bytes{});
    if (bytes.empty() || part.position != wanted.position)
      throw Stop(exit_unavailable, "the leader sent a wrong part of its snapshot");
    take(bytes);
    wanted.position += std::ssize(bytes);
    size = part.size;
    show_progress("fetching the bytes of", name, wanted.position, size);
  }
}

Bytes LogFetcher::read_history(Client& client, const std::string& file, std::int64_t position) const {
  Arena arena;
  const std::string topic = std::string(core::raft::history_file_prefix) + file;
  auto request = snapshot_fetch(leader_epoch_, Offset{0}, Epoch{0}, position, arena);
  request.topics[0].name = topic;
  const auto answer =
      or_stop(client.call<messages::FetchSnapshotResponse>(request, fetch_snapshot_version), exit_unavailable);
  check_code(answer.error_code);
  return checked_partition(only_partition(answer.topics)).unaligned_records.value_or(Bytes{});
}

}  // namespace hayward::tools::recovery
