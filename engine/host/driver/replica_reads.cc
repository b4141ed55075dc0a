// See replica_reads.h. A call of the net can close a connection, which calls forget() and add(). So no loop here calls
// the net while it iterates over a member.
#include "engine/host/driver/replica_reads.h"

#include <algorithm>
#include <utility>

#include "engine/core/shards/observer_fetches.h"

namespace hayward::driver {
namespace {

// Other shards do not report that they have sent a response, so a full budget is checked at this interval.
constexpr std::int64_t budget_poll_ns = ms_to_ns(1);

core::ConnectionId connection_of(const ReplicaReads::Read& read) {
  return std::visit([](const auto& reply) { return reply.connection; }, read);
}

template <class Item>
Item take_first(std::deque<Item>& queue) {
  Item first = std::move(queue.front());
  queue.pop_front();
  return first;
}

}  // namespace

void ReplicaReads::note_sender(const core::Request& request) {
  if (request.api_key != messages::FetchRequest::api_key || fetchers_.contains(request.connection)) return;
  if (const auto replica = core::fetching_replica(request)) fetchers_.emplace(request.connection, *replica);
}

void ReplicaReads::add(Read read) {
  if (std::visit([](const auto& reply) { return reply.for_voter; }, read)) return start(std::move(read), 0);
  if (is_in_memory(read)) for_memory_.push_back(std::move(read));
  else for_disk_.push_back(std::move(read));
  serve_from_memory();
  serve_from_disk();
}

void ReplicaReads::forget(core::ConnectionId connection) {
  fetchers_.erase(connection);
  std::erase_if(for_disk_, [&](const Read& waiting) { return connection_of(waiting) == connection; });
}

std::int64_t ReplicaReads::end_iteration() {
  serve_from_memory();
  serve_from_disk();
  slice_answers_ = slice_bytes_ = 0;
  if (!for_disk_.empty() && free_bytes() == 0) disconnect_stalled();
  if (!for_memory_.empty()) return port_.now_ns();
  return for_disk_.empty() || running_ > 0 ? INT64_MAX : port_.now_ns() + budget_poll_ns;
}

void ReplicaReads::stop() {
  while (!for_memory_.empty()) {
    slice_answers_ = slice_bytes_ = 0;
    serve_from_memory();
  }
  disconnect_waiting("this controller shuts down");
}

core::FetchPieces::Fetch ReplicaReads::fetch_of(const core::ReplyWithRecords& records) const {
  const auto at = fetchers_.find(records.connection);
  return {at == fetchers_.end() ? no_node : at->second, records.connection, records.from, records.to,
          static_cast<std::size_t>(records.max_bytes)};
}

bool ReplicaReads::is_in_memory(const Read& read) const {
  const auto* records = std::get_if<core::ReplyWithRecords>(&read);
  return records != nullptr && (records->from >= records->to || log_->has_in_memory(records->from));
}

bool ReplicaReads::slice_has_room() const {
  return slice_answers_ < limits_.fetches_per_slice && slice_bytes_ < limits_.fetch_bytes_per_slice;
}

void ReplicaReads::serve_from_memory() {
  // The first response does not need room, so that large responses to voters cannot hold the others back.
  while (!for_memory_.empty() && (slice_answers_ == 0 || slice_has_room())) {
    ++slice_answers_;
    Read read = take_first(for_memory_);
    if (is_in_memory(read)) start(std::move(read), 0);
    else for_disk_.push_back(std::move(read));
  }
}

void ReplicaReads::serve_from_disk() {
  while (!for_disk_.empty() && running_ < limits_.catch_up_reads) {
    const std::size_t share = grant_to_first();
    if (share == 0) return;
    start(take_first(for_disk_), share);
  }
}

std::size_t ReplicaReads::grant_to_first() {
  const std::size_t room = free_bytes();
  if (room == 0) return 0;
  if (const auto* records = std::get_if<core::ReplyWithRecords>(&for_disk_.front())) {
    const std::size_t wanted = pieces_.most_bytes(fetch_of(*records), 1);
    if (wanted > 0 && wanted <= room / (for_disk_.size() + 1)) return wanted;
  }
  // With multiples of one size, the replicas ask for the same pieces of a snapshot, and the log can share them.
  const std::size_t unit = limits_.min_catch_up_piece_bytes;
  return std::clamp(room / (for_disk_.size() + limits_.catch_up_reads) / unit * unit, unit,
                    limits_.max_catch_up_piece_bytes);
}

std::size_t ReplicaReads::free_bytes() {
  std::erase_if(loans_, [](const Loan& loan) { return loan.memory.expired(); });
  std::size_t used = reserved_bytes_;
  for (const Loan& loan : loans_) used += loan.bytes;
  return limits_.catch_up_bytes - std::min(used, limits_.catch_up_bytes);
}

void ReplicaReads::start(Read read, std::size_t reserved) {
  if (reserved > 0) ++running_;
  reserved_bytes_ += reserved;
  if (auto* records = std::get_if<core::ReplyWithRecords>(&read)) read_records(std::move(*records), reserved);
  else read_file(std::get<core::ReplyWithSnapshotBytes>(std::move(read)), reserved);
}

void ReplicaReads::read_records(core::ReplyWithRecords records, std::size_t reserved) {
  const core::FetchPieces::Fetch fetch = fetch_of(records);
  // Voters have no budget, and start an election if a fetch takes too long. So they read small pieces from the disk.
  std::size_t limit = fetch.asked_bytes;
  if (reserved > 0) limit = std::min(reserved, pieces_.most_bytes(fetch, 1));
  else if (!records.for_voter) limit = pieces_.most_bytes(fetch, records.observers);
  else if (!log_->has_in_memory(fetch.from)) limit = std::min(limit, limits_.max_catch_up_piece_bytes);
  auto done = [this, fetch, limit, reserved, reply = std::move(records)](bool ok, LogBytes slice) mutable {
    if (!end_read(reply.connection, reserved, ok, slice)) return;
    pieces_.finish(fetch, limit, slice, reply.head);
    net_->reply_with_log_bytes(reply.connection, std::move(reply.head), std::move(slice), std::move(reply.tail),
                               reply.compact_length);
  };
  if (fetch.from >= fetch.to) done(true, {});
  else log_->read(fetch.from, fetch.to, static_cast<std::int32_t>(limit), std::move(done));
}

void ReplicaReads::read_file(core::ReplyWithSnapshotBytes piece, std::size_t reserved) {
  const std::int32_t length = reserved > 0 ? std::min(piece.length, static_cast<std::int32_t>(reserved)) : piece.length;
  auto done = [this, connection = piece.connection, reserved, head = std::move(piece.head),
               tail = std::move(piece.tail)](bool ok, LogBytes slice) mutable {
    if (end_read(connection, reserved, ok, slice))
      net_->reply_with_log_bytes(connection, std::move(head), std::move(slice), std::move(tail), true);
  };
  if (length <= 0) done(true, {});
  else if (piece.history_file) log_->read_history(*piece.history_file, piece.position, length, std::move(done));
  else log_->read_snapshot(piece.id, piece.position, length, std::move(done));
}

bool ReplicaReads::end_read(core::ConnectionId connection, std::size_t reserved, bool ok, const LogBytes& slice) {
  const std::size_t bytes = slice.size();
  slice_bytes_ += bytes;
  if (reserved > 0) {
    --running_;
    reserved_bytes_ -= reserved;
    loans_.push_back({connection, slice.owner, bytes, port_.now_ns(), false});
  }
  if (!ok) net_->close_connection(connection, "the requested part of the log no longer exists");
  return ok;
}

void ReplicaReads::disconnect_stalled() {
  const std::int64_t now_ns = port_.now_ns();
  std::vector<core::ConnectionId> stalled;
  std::size_t slow_bytes = 0;
  for (Loan& loan : loans_) {
    if (now_ns - loan.since_ns > patience_ns_ / 2) slow_bytes += loan.bytes;
    if (now_ns - loan.since_ns > patience_ns_ && !std::exchange(loan.recalled, true))
      stalled.push_back(loan.connection);
  }
  // If the queue has stood still, it may be full of replicas that have stalled, too, and each group of them would block
  // it for another timeout. Those that are alive connect again.
  if (!stalled.empty() && slow_bytes >= limits_.catch_up_bytes)
    disconnect_waiting("other replicas have kept the memory for catching up; this one must ask again");
  for (const core::ConnectionId connection : stalled) net_->cut_off(connection);
}

void ReplicaReads::disconnect_waiting(const std::string& reason) {
  for (const Read& waiting : std::exchange(for_disk_, {})) net_->close_connection(connection_of(waiting), reason);
}

}  // namespace hayward::driver
