// The messages between shards. Two mailboxes, one in each direction, connect shard 0 with each of the other shards. The
// other shards send no mail to each other. If a mailbox is full, new messages wait in the sender's Outbox, so sending
// never blocks. The number of waiting messages is limited, because each connection has at most one request at a time.
// Owner: engine/host/driver. Each shard uses its own end of a mailbox.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/shards/broker_connections.h"
#include "engine/core/shards/deaf_time.h"
#include "engine/core/types.h"
#include "engine/host/driver/ports.h"
#include "engine/host/shard/mailbox.h"
#include "schemas/runtime/bytes.h"

namespace hayward::driver {

// A heartbeat that arrived at a shard which does not own the broker's lease.
struct Touch {
  core::BrokerIncarnation broker;
  Offset metadata_offset;
  MonoTime arrival;
};

// Expired leases, each with its recorded metadata offset and the time of its last heartbeat.
struct MailedExpiry {
  Epoch controller_epoch;
  std::vector<core::LeaseTable::Lease> leases;
};

// A request for the controller, with a copy of all data that it refers to.
struct MailedRequest {
  MailedRequest() = default;
  explicit MailedRequest(const core::Request& request);
  // The result refers to this object and is valid as long as this object exists and is not moved.
  core::Request view() const;

  core::Request request;  // its spans are invalid; use view()
  std::string client_id;
  Buffer body;
};

// The arguments of NetPort::reply_with_log_bytes.
struct LogBytesReply {
  core::ConnectionId connection;
  Buffer head;
  LogBytes slice;
  Buffer tail;
  bool compact_length = true;
};

// The effect PublishLog and the newly committed batches. The shards need both to answer the fetches of observers.
// `begin` matters only when the controller starts to publish: the first published batch begins at this offset.
struct CommittedBatches {
  core::PublishLog news;
  Offset begin{0};
  std::vector<BatchPtr> batches;
};

// See NetPort::cut_off.
struct CutOff {
  core::ConnectionId connection;
};

struct StopNet {};
struct NetStopped {};
// Reports to shard 0 that a connection has closed. Shard 0 had accepted this connection and moved it to another shard.
struct HandedOverEnded {
  core::ClientAddress address;
};

// In ToShard, core::Effect is always an effect on leases or published state, a Reply or a CloseConnection.
using ToShard =
    std::variant<std::monostate, core::Effect, LogBytesReply, CommittedBatches, Touch, Handover, StopNet, CutOff>;
using ToController =
    std::variant<std::monostate, MailedRequest, core::ConnectionClosed, core::BrokerContacts, core::ObserverContacts,
                 MailedExpiry, Touch, Handover, HandedOverEnded, NetStopped, core::ConnectionNews, core::Pause>;

// The sender's end of a mailbox.
template <class Mail>
class Outbox {
 public:
  // `wake` wakes the receiver's loop. It is called on the sender's thread.
  Outbox(shard::Mailbox<Mail>& box, std::function<void()> wake) : box_(box), wake_(std::move(wake)) {}

  void send(Mail mail) {
    if (waiting_.empty() && box_.push(std::move(mail))) pushed_ = true;
    else waiting_.push_back(std::move(mail));
  }
  // Call this at the end of each loop iteration. Sends the waiting mail, and wakes the receiver if it has new mail.
  // Returns false if some mail still does not fit; then try again after mailbox_retry_ns.
  bool flush() {
    while (!waiting_.empty() && box_.push(std::move(waiting_.front()))) {
      waiting_.pop_front();
      pushed_ = true;
    }
    if (std::exchange(pushed_, false)) wake_();
    return waiting_.empty();
  }

 private:
  shard::Mailbox<Mail>& box_;
  std::function<void()> wake_;
  std::deque<Mail> waiting_;
  bool pushed_ = false;
};

// The time until a sender tries a full mailbox again.
inline constexpr std::int64_t mailbox_retry_ns = ms_to_ns(1);

// The two mailboxes between shard 0 and another shard. Must outlive the threads of both shards.
struct ShardLink {
  static constexpr std::size_t capacity = 256;

  explicit ShardLink(std::size_t places = capacity) : to_shard(places), to_controller(places) {}

  shard::Mailbox<ToShard> to_shard;
  shard::Mailbox<ToController> to_controller;
};

// The end (exclusive) of the metadata log. Shard 0 writes it; the other shards need it to handle heartbeats.
using SharedLogEnd = std::atomic<std::int64_t>;

}  // namespace hayward::driver
