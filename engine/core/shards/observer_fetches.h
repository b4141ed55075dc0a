// Answers the brokers' fetches of the metadata log on the shard of the broker's connection, without the controller.
// Uses what the controller has published about the leader, and the committed batches, which are encoded once and shared
// by all shards. Handles a fetch only if the broker has a lease on this shard, is not a voter, has already fetched in
// the current leader epoch, and needs no batch older than those in memory. The controller answers all other fetches. It
// does not matter who answers: the controller would send the same response as this shard.
// With many brokers, fetches that are due take turns in a queue. Each iteration of the loop answers one slice of it
// with the newest records, so that a heartbeat never waits for a thousand responses (see also FetchPace). Owner: the
// shard that owns the brokers. Any shard except shard 0.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/batch.h"
#include "engine/base/batch_window.h"
#include "engine/base/time.h"
#include "engine/core/event.h"
#include "engine/core/limits.h"
#include "engine/core/shard_effects.h"
#include "engine/core/shards/fetch_pieces.h"
#include "engine/core/shards/lease_table.h"
#include "engine/core/types.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// Returns the id of the replica that sends this fetch (negative for a consumer); nullopt if `request` is not a
// well-formed Fetch.
std::optional<NodeId> fetching_replica(const Request& request);

// Decides when a shard with many brokers sends its next slice of Fetch responses.
//
// A response costs about the same, whether it has one small batch or twenty. If topics are created all the time, a
// shard that answers as fast as it can is always busy. So it rests between slices, and each broker gets several commits
// at once. It never rests while a broker lacks a record that clients may be waiting for, such as a fencing or a new
// leader, or while the responses are large anyway. A commit after a quiet time is not held back either.
class FetchPace {
 public:
  explicit FetchPace(const WorkLimits& limits) : limits_(limits) {}

  void committed(const EncodedBatch& batch);
  // `lowest` is the lowest offset that a queued fetch asks for. The result may be in the past.
  MonoTime next_slice(Offset lowest) const { return lowest <= last_urgent_ ? last_slice_ : rest_until_; }
  void sent(std::size_t responses, std::size_t brokers, MonoTime now);

 private:
  const WorkLimits limits_;
  Offset last_urgent_ = no_offset;
  std::size_t routine_bytes_ = 0;  // committed after last_urgent_
  MonoTime last_slice_{};
  MonoTime rest_until_{};
};

class ObserverFetches {
 public:
  // An encoded response. If `records` is empty, `head` is the whole response. Otherwise the response consists of
  // `head`, the total size of `records` (a varint, as in Kafka's compact types), `records`, and `tail`.
  struct Answer {
    ConnectionId connection;
    Buffer head;
    SharedBytes records;
    Buffer tail;
  };
  using Answers = std::vector<Answer>;

  explicit ObserverFetches(const LeaseTable& leases, const WorkLimits& limits = {})
      : leases_(leases), limits_(limits), pace_(limits), pieces_(limits) {}

  // Applies what the controller has published. `batches` are the batches committed since the last call, without gaps.
  // `begin` matters only when the controller starts to publish: the first published batch begins at this offset.
  // Appends to `out` the responses that are now due. If the leadership ends or the voters change, all waiting fetches
  // are answered with the previous leader and high watermark.
  void publish(const PublishLog& published, Offset begin, std::span<const BatchPtr> batches, Answers& out);

  // Returns true if this shard answers `request`, either now (the response is appended to `out`) or later. `log_end` is
  // the end (exclusive) of the log as far as this shard knows.
  bool take(const Request& request, Offset log_end, const Time& now, Answers& out);
  // Answers the fetches whose maximum wait time has passed, and a slice of the queue. Call this in each iteration.
  void answer_due(MonoTime now, Answers& out);
  // Returns mono_never if no fetch is waiting. The result may be in the past.
  MonoTime next_deadline() const;
  // Call this when the connection has closed.
  void forget(ConnectionId connection);

  // Returns the newest fetch state of each observer that has fetched since the last call; nullopt if there is none.
  std::optional<ObserverContacts> take_contacts();
  bool has_contacts() const { return !contacts_.empty(); }
  // Whether the controller waits for one of them, so that they must be reported at once.
  bool has_awaited_contact() const {
    return std::ranges::any_of(awaited_, [this](NodeId broker) { return contacts_.contains(broker); });
  }

  std::uint64_t answered() const { return answered_; }
  std::uint64_t encoded() const { return encoded_; }

 private:
  struct Call {
    NodeId replica;
    ConnectionId connection;
    std::int32_t correlation_id = 0;
    std::int16_t version = 0;
    std::string_view listener;  // a name from the configuration, valid until the process ends
    Offset fetch_offset;
    std::int32_t max_bytes = 0;
  };
  struct Waiting {
    Call call;
    MonoTime deadline;
  };
  // What responses have in common until the next publish(): everything but the correlation id and the batches.
  struct Envelope {
    std::int16_t version = 0;
    std::string_view listener;
    Buffer head;
    Buffer tail;
  };

  // Returns the requested partition if this shard can answer the fetch (see the conditions at the top of this file).
  const messages::FetchRequest::FetchPartition* find_answerable_partition(const messages::FetchRequest& fetch,
                                                                          NodeId replica) const;
  void add(std::span<const BatchPtr> batches);
  void drop_oldest();
  void answer(const Call& call, Answers& out);
  const Envelope& envelope_for(const Call& call);
  bool has_many_brokers() const { return leases_.size() > limits_.unpaced_brokers; }
  void answer_in_turn(const Call& call, Answers& out);
  void answer_queued(const Call& call, Answers& out);
  void answer_first_queued(Answers& out);
  bool is_awaited(const Call& call) const { return std::ranges::count(awaited_, call.replica) > 0; }
  MonoTime next_slice() const;
  void answer_all(Answers& out);

  const LeaseTable& leases_;
  const WorkLimits limits_;
  FetchPace pace_;
  FetchPieces pieces_;
  std::shared_ptr<const LeaderFacts> leader_;  // null while the controller publishes nothing
  Offset high_watermark_{0};
  Offset log_start_{0};
  std::vector<NodeId> awaited_;  // their fetches never wait for their turn
  BatchWindow window_;
  Offset window_begin_{0};  // the window contains every committed batch from this offset on
  std::map<ConnectionId, Waiting> waiting_;
  std::set<std::pair<MonoTime, ConnectionId>> by_deadline_;
  std::deque<Call> queue_;                        // may contain closed connections; the net ignores responses to them
  std::map<Offset, std::size_t> queued_offsets_;  // how many fetches of the queue ask for each offset
  std::vector<Envelope> envelopes_;
  std::map<NodeId, ObserverContact> contacts_;
  Arena arena_;
  std::uint64_t answered_ = 0;
  std::uint64_t encoded_ = 0;
};

}  // namespace hayward::core
