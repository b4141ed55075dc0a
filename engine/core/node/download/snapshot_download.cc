// See snapshot_download.h.
#include "engine/core/node/download/snapshot_download.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <variant>

#include "engine/core/node/jobs.h"
#include "engine/core/node/node_state.h"
#include "engine/core/raft/requests/peer_answer.h"
#include "engine/core/raft/state/context.h"
#include "engine/core/raft/state/control_records.h"
#include "schemas/batch/control.h"
#include "schemas/messages/fetch_snapshot_request.h"
#include "schemas/messages/fetch_snapshot_response.h"

namespace hayward::core {
namespace {

using messages::FetchSnapshotRequest;
using messages::FetchSnapshotResponse;

void drop_download(NodeState& node) {
  if (node.snapshots.download) node.image.discard(std::move(node.snapshots.download->image()));
  node.snapshots.download.reset();
}

void cancel_download(NodeState& node) {
  drop_download(node);
  if (auto* follower = node.raft.quorum.as<raft::Follower>()) follower->wanted_snapshot.reset();
}

bool send_request(NodeState& node, const Time& now, Effects& out) {
  raft::Context context = node.raft_context(now, out);
  const raft::Follower& follower = *node.raft.quorum.as<raft::Follower>();
  FetchSnapshotRequest request;
  request.cluster_id = node.config.cluster_id;
  request.replica_id = node.config.node_id;
  request.max_bytes = node.config.fetch_snapshot_max_bytes;
  FetchSnapshotRequest::PartitionSnapshot partition;
  partition.partition = raft::metadata_partition;
  partition.current_leader_epoch = node.raft.quorum.epoch();
  partition.snapshot_id = {node.snapshots.download->id().end, node.snapshots.download->id().epoch};
  partition.position = node.snapshots.download->position();
  partition.replica_directory_id = node.config.directory_id;
  FetchSnapshotRequest::TopicSnapshot topic;
  topic.name = raft::metadata_topic;
  topic.partitions.push_back(node.arena, partition);
  request.topics.push_back(node.arena, topic);
  return raft::send(context, follower.leader, follower.leader_endpoints, raft::Lane::fetches, request);
}

// Keeps the part for load_downloaded_part(). Returns an error text if the part is invalid.
std::expected<void, std::string> accept_part(NodeState& node, const FetchSnapshotResponse::PartitionSnapshot& p) {
  SnapshotDownload& download = *node.snapshots.download;
  const Bytes bytes = p.unaligned_records.value_or(Bytes{});
  const std::int64_t end = p.position + static_cast<std::int64_t>(bytes.size());
  const bool is_next = SnapshotId{p.snapshot_id.end_offset, p.snapshot_id.epoch} == download.id() &&
                       p.position == download.position() && (download.size == 0 || p.size == download.size);
  if (!is_next || bytes.empty() || end > p.size) return std::unexpected("the leader sent other bytes than requested");
  download.size = p.size;
  download.add(bytes);
  download.part = WriteSnapshotPart{download.id(), p.position, Buffer(bytes.begin(), bytes.end()), end == p.size, 0};
  return {};
}

// Sends a Fetch after a pause. Its response says whether this follower still needs a snapshot, and which one.
void retry_with_fetch(NodeState& node, NodeId leader, const std::string& why, const Time& now, Effects& out) {
  raft::Context context = node.raft_context(now, out);
  context.warn_about(leader, FetchSnapshotRequest::api_key,
                     "the snapshot of " + raft::name_of(leader) + " at offset " +
                         std::to_string(node.snapshots.download->id().end.value) + " could not be loaded: " + why +
                         "; trying again");
  node.raft.peer_requests.note_result(leader, raft::Lane::fetches, raft::RequestResult::nothing, node.raft.committed,
                                      now.mono, node.raft.prng);
  cancel_download(node);
}

// Replaces the ACLs in the authorizer by the ACLs of the snapshot.
void refresh_authorizer(NodeState& node, Effects& out) {
  node.image.forget_committed_acls();
  const bool about_cluster = node.authorizer.replace(node.image.acls());
  if (node.authorizer.catch_up({}) || about_cluster) {
    out.push_back(PublishClusterAccess{node.authorizer.published()});
  }
}

// Called when the snapshot has replaced the log on the disk. Replaces the state in memory by the content of the
// snapshot.
void install(NodeState& node, const Time& now, Effects& out) {
  SnapshotDownload& download = *node.snapshots.download;
  const SnapshotId id = download.id();
  out.push_back(LogLine{LogLevel::info,
                        "loaded the leader's snapshot: the log begins at offset " + std::to_string(id.end.value)});
  node.raft.log.replaced_by({id, download.size});
  node.raft.uncommitted.clear();
  node.raft.voters.replaced_by(Offset{id.end.value - 1}, download.voters(), download.kraft_version());
  node.snapshots.writer.drop();
  node.image_work = {};
  node.image.take(std::move(download.image()));
  node.image.advance(Offset{id.end.value - 1});
  refresh_authorizer(node, out);
  node.brokers.watch.follow_all(node.brokers.watch.mode(), out);
  node.image_end = id.end;
  node.migration = download.migration();
  node.note_timestamp(node.image.last_offset(), download.last_contained_wall_ms());
  raft::Context context = node.raft_context(now, out);
  raft::commit_up_to(context, id.end);
  node.snapshots.download.reset();
  cancel_download(node);
}

}  // namespace

void SnapshotDownload::add(Bytes bytes) {
  position_ += static_cast<std::int64_t>(bytes.size());
  rest_.insert(rest_.end(), bytes.begin(), bytes.end());
}

std::expected<bool, std::string> SnapshotDownload::replay(WalkBudget& budget) {
  Bytes left = rest_;
  bool done = true;
  while (left.size() >= batch_format::records_at) {
    done = !budget.spent();
    if (!done) break;
    const auto header = check_batch(left);
    if (!header && header.error() == BatchError::truncated) {
      const std::int64_t begins_at = position_ - static_cast<std::int64_t>(left.size());
      if (static_cast<std::int64_t>(parse_batch_header(left)->size()) <= size - begins_at)
        break;  // the rest of the batch is in the next part
      return std::unexpected("a batch that is longer than the rest of the snapshot");
    }
    if (!header) return std::unexpected("expected a valid record batch, found " + std::string(name(header.error())));
    if (auto loaded = load(*header, left.first(header->size())); !loaded) return std::unexpected(loaded.error());
    budget.charge(static_cast<std::size_t>(header->last_offset().value - header->base_offset.value) + 1);
    left = left.subspan(header->size());
  }
  rest_.erase(rest_.begin(), rest_.end() - static_cast<std::ptrdiff_t>(left.size()));
  return done;
}

std::expected<void, std::string> SnapshotDownload::load(const BatchHeader& header, Bytes batch) {
  // Check the offset and the epoch of the batch, because its checksum does not cover them.
  if (header.base_offset != next_ || header.epoch != id_.epoch) {
    return std::unexpected("expected a batch at offset " + std::to_string(next_.value) + " of epoch " +
                           std::to_string(id_.epoch.value) + ", found offset " +
                           std::to_string(header.base_offset.value) + " of epoch " +
                           std::to_string(header.epoch.value));
  }
  if (saw_footer_) return std::unexpected("a batch after the end of the snapshot");
  next_ = Offset{header.last_offset().value + 1};
  const Offset last{id_.end.value - 1};
  RecordIterator records(header, batch);
  while (const auto record = records.next()) {
    if (!header.is_control()) {
      const auto replayed = image_.replay(record->value.value_or(Bytes{}), last, ReplaySource::snapshot);
      if (!replayed) return std::unexpected(replayed.error().to_string());
      migration_.follow(record->value.value_or(Bytes{}));
      continue;
    }
    const auto control = decode_control(*record, arena_);
    if (!control) return std::unexpected(std::string(name(control.error())));
    if (const auto* head = std::get_if<records::SnapshotHeaderRecord>(&*control)) {
      last_contained_wall_ms_ = head->last_contained_log_timestamp;
    } else if (const auto* version = std::get_if<records::KRaftVersionRecord>(&*control)) {
      kraft_version_ = version->kraft_version;
    } else if (const auto* voters = std::get_if<records::VotersRecord>(&*control)) {
      voters_ = raft::from_record(*voters);
    } else if (std::holds_alternative<records::SnapshotFooterRecord>(*control)) {
      saw_footer_ = true;
    }
    arena_.reset();
  }
  if (records.error()) return std::unexpected(std::string(name(*records.error())));
  if (kraft_version_ < 0 || kraft_version_ > raft::max_kraft_version) {
    return std::unexpected("kraft.version " + std::to_string(kraft_version_));
  }
  return {};
}

MonoTime poll_download(NodeState& node, const Time& now, Effects& out) {
  const auto* follower = node.raft.quorum.as<raft::Follower>();
  const bool wanted = follower != nullptr && follower->wanted_snapshot && !node.stopping;
  if (node.snapshots.download && (!wanted || node.snapshots.download->id() != *follower->wanted_snapshot)) {
    if (node.snapshots.download->writing) return mono_never;  // wait until the part is written
    drop_download(node);
  }
  if (!wanted) return mono_never;
  if (!node.snapshots.download) {
    node.snapshots.download =
        std::make_unique<SnapshotDownload>(*follower->wanted_snapshot, node.config.unstable_feature_versions);
  }
  if (node.snapshots.download->writing || node.snapshots.download->part) return mono_never;
  const MonoTime free_at = node.raft.peer_requests.next_request_time(follower->leader, raft::Lane::fetches);
  if (now.mono < free_at) return free_at;
  send_request(node, now, out);
  node.arena.reset();
  return mono_never;
}

void download_answered(NodeState& node, const PeerReply& reply, const Time& now, Effects& out) {
  raft::Context context = node.raft_context(now, out);
  const auto request = node.raft.peer_requests.answered(reply, now.mono, node.raft.prng);
  if (!request || reply.failed) return;
  const auto response = raft::read_answer<FetchSnapshotResponse>(context, reply);
  const auto* p = response ? raft::only_partition(response->topics) : nullptr;
  if (p != nullptr) {
    raft::note_leader(context, p->current_leader.leader_epoch, p->current_leader.leader_id,
                      raft::endpoints_of(context, *response, p->current_leader.leader_id));
  }
  auto* follower = node.raft.quorum.as<raft::Follower>();
  const bool current = follower != nullptr && follower->leader == reply.peer &&
                       request->epoch == node.raft.quorum.epoch() && node.snapshots.download &&
                       !node.snapshots.download->writing && !node.snapshots.download->part;
  if (!current) return;
  // Handle all errors in the same way, because a Java leader sends the same error for every cause.
  if (p == nullptr || p->error_code != ErrorCode::none) {
    return retry_with_fetch(node, reply.peer, "the leader " + raft::describe_response(response, p), now, out);
  }
  if (const auto taken = accept_part(node, *p); !taken)
    return retry_with_fetch(node, reply.peer, taken.error(), now, out);
  start_job(Job::download, node, now, out);
}

void load_downloaded_part(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  auto* follower = node.raft.quorum.as<raft::Follower>();
  if (follower == nullptr) return cancel_download(node);
  SnapshotDownload& download = *node.snapshots.download;
  const auto done = download.replay(budget);
  if (!done) return retry_with_fetch(node, follower->leader, done.error(), now, out);
  if (!*done) return;
  WriteSnapshotPart part = *std::exchange(download.part, std::nullopt);
  if (part.last && !download.is_complete())
    return retry_with_fetch(node, follower->leader, "the snapshot ends too early", now, out);
  part.last_contained_wall_ms = download.last_contained_wall_ms();
  download.writing = true;
  node.raft.log.set_loading(true);
  out.push_back(std::move(part));
  follower->fetch_deadline = node.raft_context(now, out).fetch_timeout();
  follower->fetched = true;
}

void download_written(NodeState& node, const SnapshotPartWritten& written, const Time& now, Effects& out) {
  if (!node.snapshots.download || !node.snapshots.download->writing || node.snapshots.download->id() != written.id)
    return;
  node.snapshots.download->writing = false;
  node.raft.log.set_loading(false);
  auto* follower = node.raft.quorum.as<raft::Follower>();
  if (follower != nullptr)
    follower->fetch_deadline =
        node.raft_context(now, out).fetch_timeout();  // restart the timeout: this node sent no request during the write
  if (written.ok && written.installed) install(node, now, out);
  else if (!written.ok && follower != nullptr)
    retry_with_fetch(node, follower->leader, "a part could not be written", now, out);
  else if (!written.ok) cancel_download(node);
}

}  // namespace hayward::core
