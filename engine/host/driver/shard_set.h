// Connects shard 0 with all other shards. Sends the controller's effects to the right shard and receives the mail of
// the other shards. Also implements NetPort for the driver: sends each response to the shard that has the connection.
// Owner: the server (tools/server). Runs on shard 0.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "engine/core/effect.h"
#include "engine/core/shards/cluster_access.h"
#include "engine/core/shards/deaf_time.h"
#include "engine/core/shards/remote_heartbeats.h"
#include "engine/host/driver/driver_settings.h"
#include "engine/host/driver/mail.h"
#include "engine/host/driver/ports.h"

namespace hayward::driver {

class ShardSet final : public NetPort {
 public:
  struct Other {
    ShardLink& link;
    std::function<void()> wake;
  };
  // `others` contains all shards except shard 0, in order. ShardSet writes `log_end`, and the other shards read it.
  ShardSet(const Settings& settings, std::vector<Other> others, SharedLogEnd& log_end);
  // `net` handles the client connections of shard 0.
  void attach(NetPort& net) { net_ = &net; }

  // Sends an effect that concerns leases or published state to the shard that needs it, or to all shards; returns false
  // for any other effect. Also keeps the batch of each Append, and sends it to all shards when it is committed.
  bool send(const core::Effect& effect);
  void set_log_end(Offset end) { log_end_.store(end.value, std::memory_order_relaxed); }
  // Handles a heartbeat that arrived at shard 0.
  void touch(const core::Request& request);
  void hand_over(Handover&& handover);
  // Returns the shard to which the connection of `request` belongs, or nullopt if that is shard 0. The connection of a
  // broker belongs to the shard with the broker's lease.
  std::optional<std::uint16_t> owner_of(const core::Request& request);

  // Receives the mail that the driver must handle. ShardSet itself handles the mail about connections and heartbeats.
  struct Receiver {
    std::function<void(core::Event)> event;
    std::function<void(const core::Request&)> request;
    std::function<void(core::Pause)> paused;
    std::function<void(const core::ConnectionNews&)> connection = {};  // only needed with crash detection
  };
  // Handles the mail of the other shards. Call this at the start of each loop iteration. Reports of expired leases, and
  // all later mail of the same shard, must wait for take_expired().
  void receive(MonoTime now, const Receiver& to);
  // Returns whether a report of expired leases is waiting. A report waits until shard 0 has handled the input that
  // arrived before the report, because this input may contain a heartbeat.
  bool has_expired_leases_to_report() const;
  // Returns whether unread mail has arrived.
  bool has_mail() const;
  // Returns the reports of expired leases that have waited long enough. If a heartbeat of a broker has arrived at shard
  // 0 in the meantime, or if the lease has lost time, the broker is removed from the report and gets a new lease. Call
  // this at the end of each loop iteration; `completions` is the number of completions that the iteration handled.
  std::vector<core::LeasesExpired> take_expired(unsigned completions, MonoTime now, const core::DeafTime& deaf_time);
  // Sends waiting mail. Call this at the end of each loop iteration. Returns false if some mail still does not fit into
  // its mailbox; then try again after mailbox_retry_ns.
  bool flush();

  // --- NetPort
  void reply(core::ConnectionId connection, Buffer bytes) override;
  void reply_with_copy(core::ConnectionId connection, Bytes bytes) override {
    net_->reply_with_copy(connection, bytes);
  }
  void reply_with_log_bytes(core::ConnectionId connection, Buffer head, LogBytes slice, Buffer tail,
                            bool compact_length) override;
  void close_connection(core::ConnectionId connection, const std::string& reason) override;
  void cut_off(core::ConnectionId connection) override;
  void adopt(Handover&& handover) override { hand_over(std::move(handover)); }
  void moved_connection_closed(const core::ClientAddress& address) override { net_->moved_connection_closed(address); }
  // Stops the nets of all shards.
  void stop(std::function<void()> done) override;

 private:
  // A waiting report of expired leases. Later mail of the same shard is not read until the report has been passed on.
  struct WaitingExpiry {
    MailedExpiry mail;
    bool just_arrived = true;  // the report arrived in the present loop iteration
    // True if shard 0 may have been paused. The report then waits until shard 0 has handled all its input, or until the
    // time `until`.
    bool drain = false;
    MonoTime until;
  };

  using Sender = Outbox<ToShard>;
  Sender& sender(std::uint16_t shard) { return *outboxes_[shard - 1u]; }
  Sender& owner(NodeId broker);
  std::optional<std::uint16_t> owner_of_fetch(const core::Request& request) const;
  void to_all(const core::Effect& effect);
  void publish_log(const core::PublishLog& news);
  void receive_one(ToController& mail, const Receiver& to, std::optional<WaitingExpiry>& waiting, MonoTime now);
  void touch(const Touch& touch);
  void net_stopped();

  const Settings settings_;
  std::vector<Other> others_;
  std::vector<std::unique_ptr<Sender>> outboxes_;
  SharedLogEnd& log_end_;
  NetPort* net_ = nullptr;
  core::ClusterAccess access_;  // decides which clients may send heartbeats
  core::RemoteHeartbeats remote_heartbeats_;
  // What the controller has published about its leadership; null while this node does not lead.
  std::shared_ptr<const core::LeaderFacts> leader_;
  std::deque<BatchPtr> uncommitted_;                            // uncommitted batches, appended since leader_ was set
  std::vector<std::optional<WaitingExpiry>> waiting_expiries_;  // one per shard in others_
  MonoTime last_iteration_end_{};
  std::size_t nets_running_ = 0;
  std::function<void()> stopped_;
};

}  // namespace hayward::driver
