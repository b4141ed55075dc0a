// Fetches the metadata log like a broker, as an observer of the quorum. Each fetch waits at the controller until there
// are new records. When the log no longer holds the wanted offset, the observer loads a snapshot first.
// Owner: `hayward load`. Must outlive its port. Only one thread may use it.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "schemas/messages/fetch_response.h"
#include "schemas/messages/fetch_snapshot_response.h"
#include "schemas/runtime/ids.h"
#include "tools/commands/load/connection.h"

namespace hayward::tools {

// Receives the records that an observer has fetched.
class ObserverSink {
 public:
  // Complete batches of the log or of a snapshot, in order. `batches` is valid until the call returns.
  virtual void on_batches(Bytes batches) = 0;
  struct Fetched {
    Offset high_watermark;     // all records below it are committed
    std::int64_t sent_ns = 0;  // when the fetch was sent
    std::int64_t arrival_ns = 0;
    bool caught_up = false;  // no new records, and the observer has read everything below the high watermark
  };
  // Called after each fetch, after on_batches().
  virtual void on_fetched(const Fetched& fetched) = 0;

 protected:
  ~ObserverSink() = default;
};

// Settings of an observer's fetches.
struct FetchSettings {
  std::string cluster_id;
  // Version of the Fetch requests. From version 18 on, a request contains the high watermark that the observer knows,
  // so the controller can answer as soon as it has a higher one.
  std::int16_t version = 17;
};

class Observer;

// Real brokers have machines of their own, but these share a thread. So when a commit has woken a thousand observers,
// only a few of them fetch again in each iteration of the loop, and heartbeats do not wait for the others.
class FetchQueue {
 public:
  explicit FetchQueue(ring::Port& port);
  void add(Observer& observer);

 private:
  void send_some();

  ring::Port& port_;
  std::deque<Observer*> waiting_;
  ring::Operation next_iteration_;
};

class Observer final : private ConnectionUser {
 public:
  // `sink` and `queue` may be nullptr.
  Observer(ring::Port& port, LoadConnection& connection, NodeId id, const FetchSettings& terms, ObserverSink* sink,
           FetchQueue* queue = nullptr);
  // Starts to fetch, or continues at the last position. Fetches whenever the connection is ready.
  void start();
  void stop();
  // Does nothing unless the observer runs and its connection is free.
  void fetch();
  // `epoch` is that of the record before `next`.
  void skip_to(Offset next, Epoch epoch) { next_ = next, last_epoch_ = leader_epoch_ = epoch; }
  // The last offset that was read; no_offset if there is none.
  Offset last_read() const { return Offset{next_.value - 1}; }

 private:
  void on_ready(LoadConnection&) override { fetch(); }
  void on_response(LoadConnection& connection, Bytes payload) override;
  void on_lost(LoadConnection&) override {}
  void fetch_log();
  void fetch_snapshot();
  void handle(const messages::FetchResponse& response);
  void handle_records(Bytes records, Offset high_watermark);
  void handle_snapshot(const messages::FetchSnapshotResponse& response);
  void begin_snapshot(Offset end, Epoch epoch);
  void retry_later();
  void send(Bytes frame, Skimmer::Kind kind);

  ring::Port& port_;
  LoadConnection& connection_;
  NodeId id_;
  std::string cluster_id_;
  std::int16_t version_;
  ObserverSink* sink_;
  FetchQueue* queue_;
  bool running_ = false;
  bool in_snapshot_ = false;
  Offset next_{0};
  Epoch last_epoch_{0};    // epoch of the last record that was read
  Epoch leader_epoch_{0};  // as the controller reported it
  Offset high_watermark_{0};
  Offset snapshot_end_{0};
  Epoch snapshot_epoch_{0};
  std::int64_t snapshot_position_ = 0;
  std::optional<ObserverSink::Fetched> fetched_;  // given to the sink after the next fetch was sent
  Bytes fetched_batches_;
  Buffer snapshot_rest_;  // the beginning of an incomplete batch
  std::int64_t sent_ns_ = 0;
  std::int32_t correlation_id_ = 0;
  Skimmer skimmer_;  // used if there is no sink
  ring::Operation pause_;
};

}  // namespace hayward::tools
